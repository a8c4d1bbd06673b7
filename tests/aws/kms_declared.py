#!/usr/bin/python3
"""Tests the KMS keys and custom key stores that 'localhsm apply' creates, including their use after a snapshot."""

import base64
import hmac
import json
import re
import unittest

from endpoint_case import EndpointTest
from lab import ADMIN, Estate
from recipes import DECLARED_KMS


class DeclaredCase(EndpointTest):
    def run_apply(self, document, **more):
        self.estate.write("kms.json", json.dumps(document))
        return self.estate.run("localhsm", "apply", "kms.json", **more)

    def apply(self, document, **more):
        """Applies the document twice, and asserts that the second run changes nothing.

        Returns a dictionary that maps the name of each created or changed item to its action.
        """
        first, second = (self.run_apply(document, **more) for _ in range(2))
        self.assertEqual((first.status, second.status), (0, 0), f"{first}{second}")
        self.assertEqual((second.data["created"], second.data["changed"]), (0, 0))
        self.assertEqual(first.data["kms"], second.data["kms"])
        self.made = first.data["kms"]
        return {item["name"]: item["action"] for item in first.data["items"] if item["action"] != "unchanged"}

    def conflict(self, document, place, text):
        before = self.kms.list_keys()["Keys"]
        result = self.run_apply(document)
        self.assertEqual(result.status, 1, str(result))
        self.assertIn(f"line 1, kms.{place}: ", result.data)
        self.assertIn(text, result.data)
        self.assertNotIn("Earlier changes", result.data)
        self.assertEqual(self.kms.list_keys()["Keys"], before)
        return result.data

    def follow(self, refusal, *more):
        """Runs the localhsm command that an error message suggests, and returns the parsed output."""
        return self.estate.lab_command(*re.search("'localhsm ([^']*)'", refusal)[1].split(), *more).answer

    def encrypt(self, alias):
        return self.kms.encrypt(KeyId=alias, Plaintext=b"text")["CiphertextBlob"]

    def assertDecrypts(self, alias, blob):
        self.assertEqual(self.kms.decrypt(KeyId=alias, CiphertextBlob=blob)["Plaintext"], b"text")


def keys(*declared):
    return {"kms": {"keys": declared}}


class KeysTest(DeclaredCase):
    def test_existing_key_is_updated_in_place(self):
        key = {"aliases": ["alias/a"], "description": "one", "tags": {"a": "1", "b": ""}, "enabled": False}
        self.assertEqual(self.apply(keys(key)), {"alias/a": "created"})
        made, = self.made["keys"]
        key = {"aliases": ["alias/b", "alias/a"], "description": "it's \"two\"", "tags": {"a": "2"},
               "rotation": True, "rotation-period-in-days": 90}
        self.assertEqual(self.apply(keys(key)), {"alias/b": "changed"})
        shown = self.kms.describe_key(KeyId="alias/b")["KeyMetadata"]
        self.assertEqual([shown[name] for name in ("KeyId", "Arn", "Description", "KeyState")],
                         [made["key-id"], made["arn"], key["description"], "Disabled"])
        tags = self.kms.list_resource_tags(KeyId=made["arn"])["Tags"]
        self.assertEqual({tag["TagKey"]: tag["TagValue"] for tag in tags}, {"a": "2", "b": ""})
        self.assertTrue(self.kms.get_key_rotation_status(KeyId=made["arn"])["KeyRotationEnabled"])
        self.assertEqual(self.apply(keys({**key, "rotation-period-in-days": 91})), {"alias/b": "changed"})
        self.apply(keys({"aliases": ["alias/a"], "enabled": True, "rotation": False}))
        self.assertFalse(self.kms.get_key_rotation_status(KeyId=made["arn"])["KeyRotationEnabled"])
        self.assertDecrypts("alias/b", self.encrypt("alias/a"))

    def test_ciphertext_decrypts_in_another_estate_from_the_same_file(self):
        material = base64.b64encode(bytes(range(32))).decode()
        first, twin = (f"{digit * 8}-4f50-4172-8394-a5b6c7d8e9f0" for digit in "12")
        document = keys({"key-id": first, "material": material},
                        {"key-id": twin, "aliases": ["alias/twin"], "material": material})
        self.assertEqual(self.apply(document), {first: "created", "alias/twin": "created"})
        self.assertEqual([key["key-id"] for key in self.made["keys"]], [first, twin])
        other = Estate(self.lab, self.id())
        other.write("kms.json", json.dumps(document))
        other.run("localhsm", "apply", "kms.json", check=True)
        blob = base64.b64decode(other.run("localhsm", "kms", "encrypt", "--key-id", first, "--plaintext", "dGV4dA==",
                                          "--query", "CiphertextBlob", "--output", "text", check=True).stdout)
        self.assertDecrypts(first, blob)
        self.refused("IncorrectKeyException", "", self.kms.decrypt, KeyId=twin, CiphertextBlob=blob)
        renamed = self.encrypt(twin)[:37] + blob[37:]
        self.refused("InvalidCiphertextException", None, self.kms.decrypt, CiphertextBlob=renamed)
        self.assertNotIn(self.make()[0], (first, twin))

    def test_multi_region_key_decrypts_in_another_region(self):
        key = {"key-id": "mrk-" + "5a" * 16, "material": base64.b64encode(bytes(range(32))).decode()}
        self.apply(keys(key, {"aliases": ["alias/everywhere"], "multi-region": True}))
        self.assertTrue(self.kms.describe_key(KeyId="alias/everywhere")["KeyMetadata"]["MultiRegion"])
        other = Estate(self.lab, self.id())
        other.write("kms.json", json.dumps(keys({**key, "region": "eu-west-1"})))
        other.run("localhsm", "apply", "kms.json", check=True)
        opened = other.lab_command("kms", "decrypt", "--region", "eu-west-1", "--ciphertext-blob",
                                   base64.b64encode(self.encrypt(key["key-id"])).decode())
        self.assertEqual(base64.b64decode(opened.answer["Plaintext"]), b"text")
        self.conflict(keys({"aliases": ["alias/everywhere"], "multi-region": False}), "keys[0].multi-region",
                      "cannot be changed")

    def test_a_primary_key_and_its_replica(self):
        key = "mrk-" + "6b" * 16
        primary = {"key-id": key, "aliases": ["alias/both"], "material": base64.b64encode(bytes(32)).decode()}
        replica = {**primary, "region": "eu-west-1"}
        self.conflict(keys(primary, {**replica, "material": base64.b64encode(b"x" * 32).decode()}),
                      "keys[1].material", "only the key material of its primary key")
        self.conflict(keys(primary, {**replica, "key-spec": "HMAC_256"}), "keys[1].key-spec", "cannot be changed")
        self.conflict(keys(primary, {**replica, "region": "cn-north-1"}), "keys[1].key-id", "not a valid Region")
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        self.apply(keys(primary, replica))
        self.apply(keys({**primary, "region": "us-west-2"}))
        for region in "eu-west-1", "us-west-2":
            opened = self.client("kms", region).decrypt(KeyId="alias/both", CiphertextBlob=self.encrypt(key))
            self.assertEqual(opened["Plaintext"], b"text")
        self.conflict(keys({"aliases": ["alias/both"]}, {"key-id": key}), "keys[1]", "the same key as keys[0]")
        self.kms.schedule_key_deletion(KeyId=key)
        self.conflict(keys({"key-id": key}), "keys[0]", "pending deletion")

    def test_key_in_the_creating_state_cannot_be_changed(self):
        key, _ = self.make(MultiRegion=True)
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        self.kms.replicate_key(KeyId=key, ReplicaRegion="eu-west-1")
        self.conflict(keys({"key-id": key, "region": "eu-west-1", "enabled": False}), "keys[0]", "Creating")

    def test_declared_ids_that_conflict(self):
        taken, free = (f"{digit * 8}-4f50-4172-8394-a5b6c7d8e9f0" for digit in "34")
        self.apply(keys({"key-id": taken, "aliases": ["alias/taken"]}))
        self.conflict(keys({"key-id": free, "aliases": ["alias/taken"]}), "keys[0].key-id", "cannot be changed")
        self.conflict(keys({"key-id": free}, {"key-id": free}), "keys[1].key-id", "twice")
        self.conflict(keys({"key-id": free, "multi-region": True}), "keys[0].key-id", "'mrk-' prefix")
        self.conflict(keys({"key-id": taken, "region": "eu-west-1"}), "keys[0].key-id", "in Region us-east-1")

    def test_key_material_is_imported_from_a_file(self):
        self.estate.shell("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-521 -out ec.pem && "
                          "openssl pkcs8 -topk8 -nocrypt -in ec.pem -outform DER -out ec.der")
        self.apply(keys({"aliases": ["alias/ec"], "key-spec": "ECC_NIST_P521", "key-usage": "SIGN_VERIFY",
                         "material-file": "ec.der"}))
        signed = self.kms.sign(KeyId="alias/ec", Message=b"text", SigningAlgorithm="ECDSA_SHA_512")
        self.estate.write("signature", signed["Signature"])
        self.estate.shell("printf text | openssl dgst -sha512 -prverify ec.pem -signature signature")

    def test_invalid_tags_and_too_many_aliases_are_rejected_before_any_change(self):
        self.conflict(keys({"aliases": ["alias/tagged"], "tags": {"a": "*"}}), "keys[0].tags.a", "TagException")
        self.conflict(keys({"aliases": [f"alias/many-{number}" for number in range(51)]}), "keys[0].aliases[50]",
                      "LimitExceededException")

    def test_material_can_be_reimported_but_not_replaced(self):
        document = keys({"aliases": ["alias/aes"], "material-env": "KEY"})
        env = {"KEY": base64.b64encode(b"k" * 32).decode()}
        self.apply(document, env=env)
        blob = self.encrypt("alias/aes")
        self.kms.delete_imported_key_material(KeyId=self.made["keys"][0]["key-id"])
        self.assertEqual(self.apply(document, env=env), {"alias/aes": "changed"})
        self.conflict(keys({"aliases": ["alias/aes"], "material": base64.b64encode(b"x" * 32).decode()}),
                      "keys[0].material", "IncorrectKeyMaterialException")
        self.assertDecrypts("alias/aes", blob)

    def test_a_rotated_key_needs_all_its_material(self):
        document = keys({"aliases": ["alias/rotated"], "material": base64.b64encode(bytes(32)).decode()})
        self.apply(document)
        key = self.made["keys"][0]["key-id"]
        given = self.kms.get_parameters_for_import(
            KeyId=key, WrappingAlgorithm="RSAES_OAEP_SHA_1", WrappingKeySpec="RSA_2048")
        self.estate.write("public", given["PublicKey"])
        self.estate.shell("openssl rand 32 | openssl pkeyutl -encrypt -pubin -keyform DER -inkey public "
                          "-pkeyopt rsa_padding_mode:oaep -out wrapped")
        with open(self.estate.path("wrapped"), "rb") as wrapped:
            self.call("ImportKeyMaterial", KeyId=key, ImportToken=given["ImportToken"], ImportType="NEW_KEY_MATERIAL",
                      EncryptedKeyMaterial=wrapped.read(), ExpirationModel="KEY_MATERIAL_DOES_NOT_EXPIRE")
        self.call("RotateKeyOnDemand", KeyId=key)
        self.assertEqual(self.apply(document), {})
        self.kms.delete_imported_key_material(KeyId=key)
        listed = self.follow(self.conflict(document, "keys[0].material", "some versions are missing"))
        self.assertIn("PENDING_IMPORT", [material["ImportState"] for material in listed["Rotations"]])

    def test_conflicts(self):
        self.apply(keys({"aliases": ["alias/x", "alias/y"]}, {"aliases": ["alias/z"]}))
        self.kms.schedule_key_deletion(KeyId=self.made["keys"][1]["key-id"])
        new, old = {"aliases": ["alias/new"]}, {"aliases": ["alias/x"]}
        for member, value in (("key-spec", "HMAC_256"), ("key-usage", "SIGN_VERIFY"), ("material", "AAAA")):
            self.conflict(keys(new, {**old, member: value}), f"keys[1].{member}", "cannot be changed")
        self.conflict(keys(new, {"aliases": ["alias/x", "alias/z"]}), "keys[1].aliases[1]", "already points to key")
        self.conflict(keys(new, old, {"aliases": ["alias/y"]}), "keys[2].aliases", "the same key")
        self.conflict(keys(new, {"aliases": ["alias/z"]}), "keys[1]", "pending deletion")

    def test_region(self):
        self.apply(keys(*({"aliases": ["alias/far"], "region": region} for region in ("eu-west-1", "us-west-2"))))
        shown = self.client("kms", "eu-west-1").describe_key(KeyId="alias/far")["KeyMetadata"]
        self.assertEqual(shown["Arn"], self.made["keys"][0]["arn"])
        self.refused("NotFoundException", "alias/far", self.kms.describe_key, KeyId="alias/far")


class KeyStoreTest(DeclaredCase):
    recipe = "declared"

    def setUp(self):
        with open(DECLARED_KMS, encoding="utf-8") as file:
            self.example = json.load(file)
        # Remove the imported key from the example, because importing it is the slowest step.
        self.imported = self.example["kms"]["keys"].pop()
        self.store, = self.example["kms"]["key-stores"]
        self.apply(self.example)

    def test_repeated_apply_does_not_lock_out_kmsuser(self):
        calls = self.estate.lab_command("api-log").stdout
        for _ in range(3):
            self.assertEqual(self.apply(self.example), {})
        self.assertEqual(self.estate.lab_command("api-log").stdout, calls)
        self.stop()
        self.start(self.port)
        self.assertDecrypts("alias/cards", self.encrypt("alias/cards"))

    def test_keys_can_be_added_to_a_disconnected_store(self):
        blob = self.encrypt("alias/cards")
        self.store["connected"] = False
        self.assertEqual(self.apply(self.example), {"store": "changed"})
        late = {"aliases": ["alias/late"], "key-store": "store"}
        self.example["kms"]["keys"].append(late)
        self.assertEqual(self.apply(self.example), {"alias/late": "created"})
        self.assertEqual(self.state("alias/late"), "Unavailable")
        late["enabled"] = False
        self.assertEqual(self.apply(self.example), {"alias/late": "untried"})
        self.store["connected"] = True
        self.assertEqual(self.apply(self.example), {"store": "changed", "alias/late": "changed"})
        self.assertEqual(self.state("alias/late"), "Disabled")
        self.assertDecrypts("alias/cards", blob)

    def test_failed_store_is_connected_again(self):
        store = self.made["key-stores"][0]["key-store-id"]
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.estate.cli("user", "change-password", "--username", "kmsuser", "--role", "crypto-user",
                        "--password", "0therPassword", as_user=ADMIN, check=True)
        self.kms.connect_custom_key_store(CustomKeyStoreId=store)
        self.assertEqual(self.apply(self.example), {"kmsuser": "changed", "store": "changed"})
        self.assertDecrypts("alias/cards", self.encrypt("alias/cards"))

    def test_conflicts(self):
        self.example["kms"]["keys"][0] = {"aliases": ["alias/orders"], "key-store": "store"}
        self.conflict(self.example, "keys[0].key-store", "cannot be changed")
        clusters = self.example["clusters"]
        clusters.append({**clusters[0], "name": "clone", "source": "vault"})
        for change, text in (({"name": "second"}, "CloudHsmClusterInUseException"),
                             ({"name": "second", "cluster": "clone"}, "CloudHsmClusterInUseException"),
                             ({"cluster": "clone"}, "can't move a key store")):
            self.conflict({"clusters": clusters, "kms": {"key-stores": [{**self.store, **change}]}},
                          "key-stores[0].cluster", text)

    def test_snapshot(self):
        self.example["kms"]["keys"].append(self.imported)
        self.apply(self.example)
        made = self.made
        blobs = {alias: self.encrypt(alias) for alias in ("alias/invoices", "alias/cards")}
        self.pass_time("181d")  # This is long enough to trigger an automatic key rotation.
        snapshot = self.estate.path("kms.snapshot")
        self.estate.lab_command("snapshot", "save", snapshot)
        self.stop()
        type(self).estate = Estate(self.lab, "elsewhere")
        self.estate.lab_command("snapshot", "load", snapshot, "--replace")
        self.start(self.port)
        store, = self.kms.describe_custom_key_stores()["CustomKeyStores"]
        self.assertEqual(store["ConnectionState"], "CONNECTED")
        for alias, blob in blobs.items():
            self.assertDecrypts(alias, blob)
        mac = self.kms.generate_mac(KeyId="alias/cookies", Message=b"text", MacAlgorithm="HMAC_SHA_256")["Mac"]
        self.assertEqual(mac, hmac.digest(base64.b64decode(self.imported["material"]), b"text", "sha256"))
        self.assertEqual(self.apply(self.example), {})
        self.assertEqual(self.made, made)


if __name__ == "__main__":
    unittest.main()
