#!/usr/bin/env python3
"""Tests HSM keys with known material, quorum values, and certificate storage in a declared estate."""

import base64
import hmac
import json
import os
import pathlib
import re
import shutil
import sys

from jsonschema import Draft202012Validator

import lab
import unavailable
from lab import LabTest
from recipes import DECLARED

SCHEMA = pathlib.Path(DECLARED).with_name("estate.schema.json")

# The AES-128 example of FIPS 197, appendix C.1.
AES_KEY = bytes(range(16))
PLAINTEXT = bytes.fromhex("00112233445566778899aabbccddeeff")
CIPHERTEXT = bytes.fromhex("69c4e0d86a7b0430d8cdb78070b4c55a")
HMAC_KEY = bytes(range(32, 72))
# The key of NIST SP 800-67, appendix B, and the first three bytes of an encrypted block of zeros.
DES3_KEY = bytes.fromhex("0123456789abcdef23456789abcdef01456789abcdef0123")
DES3_CHECK_VALUE = "0x4eba73"
GENERATE_DES3 = f"""import sys, PyKCS11
library = PyKCS11.PyKCS11Lib()
library.load(sys.argv[1])
session = library.openSession(library.getSlotList()[0], PyKCS11.CKF_RW_SESSION)
session.login("alice:{lab.PASSWORD}")
session.generateKey([(PyKCS11.CKA_LABEL, "a")], PyKCS11.Mechanism(PyKCS11.CKM_DES3_KEY_GEN))
"""


def encode(data):
    return base64.b64encode(data).decode()


def secret_key(key_type, fields):
    return {"key-type": key_type, "label": key_type, "owner": "alice", **fields}


def key_pair(key_type, fields, label=None):
    label = label or key_type
    return {"key-type": key_type, "private-label": label, "public-label": label, "owner": "alice", **fields}


def cluster(keys=(), fields=None):
    return {"name": "ci", "admin-password": lab.PASSWORD, "keys": list(keys),
            "users": [{"username": "alice", "role": "crypto-user", "password": lab.PASSWORD}], **(fields or {})}


class ApplyTest(LabTest):
    def setUp(self):
        super().setUp()
        self.estate = self.lab.estate("none")
        self.validator = Draft202012Validator(json.loads(SCHEMA.read_text(encoding="utf-8")))

    def run_apply(self, clusters, env=None):
        self.estate.write("estate.json", json.dumps({"clusters": clusters}))
        return self.estate.run("localhsm", "apply", "estate.json", env=env)

    def apply(self, *clusters, env=None):
        """Applies a valid document, and returns the numbers of created, changed, and unchanged items."""
        self.validator.validate({"clusters": list(clusters)})
        result = self.run_apply(clusters, env)
        self.assertEqual(result.status, 0, str(result))
        return result.data["created"], result.data["changed"], result.data["unchanged"]

    def assert_rejected(self, declared, message):
        result = self.run_apply([declared])
        self.assertEqual(result.status, 1, str(result))
        self.assertIn(message, result.data)

    def pkcs11_tool(self, *arguments, check=True):
        return self.estate.run("pkcs11-tool", "--module", os.environ["LOCALHSM_TEST_PKCS11"], "--login",
                               "--pin", f"alice:{lab.PASSWORD}", *arguments, check=check)

    def generate_ec(self, path, curve="P-256"):
        self.estate.shell(f"openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:{curve} -out {path}")


class IdentityTest(ApplyTest):
    AES = secret_key("aes", {"label": "same", "key-length-bytes": 32})
    PAIR = key_pair("ec", {"curve": "secp256r1"}, "same")

    def test_keys_with_one_label_are_distinguished_by_owner_and_class(self):
        users = [{"username": name, "role": "crypto-user", "password": lab.PASSWORD} for name in ("alice", "Bob")]
        keys = [self.AES, self.PAIR, {**self.AES, "owner": "BOB", "key-length-bytes": 16}]
        source = cluster(keys, {"users": users})
        clone = cluster(reversed(keys), {"users": users, "name": "clone", "source": "ci"})
        self.assertEqual(self.apply(source, clone), (12, 0, 0))
        self.assertEqual(self.apply(source, clone), (0, 0, 12))

    def test_key_that_is_declared_twice_is_rejected(self):
        for keys, key_class in (([self.AES, self.PAIR, self.AES], "secret-key"),
                                ([self.PAIR, {**self.PAIR, "public-label": "other"}], "private-key"),
                                ([self.PAIR, {**self.PAIR, "private-label": "other"}], "public-key")):
            self.assert_rejected(cluster(keys), f"already declares a {key_class} with the same label for user alice")
        self.assertFalse(os.path.exists(self.estate.database()))

    def test_copy_of_a_pair_needs_both_labels(self):
        for field in "private-label", "public-label":
            clone = cluster([{**self.PAIR, field: "other"}], {"name": "clone", "source": "ci"})
            result = self.run_apply([cluster([self.PAIR]), clone])
            self.assertEqual(result.status, 1, str(result))
            self.assertIn(f"clusters[1].keys[0].{field}: this field must be set to same", result.data)


class Des3Test(ApplyTest):
    HSM1 = {"hsm-type": "hsm1.medium"}

    def test_key_can_be_generated_or_imported_in_strict_mode(self):
        self.estate.lab_command("set", "strict", "on")
        keys = [secret_key("des3", {}), secret_key("des3", {"label": "known", "material": encode(DES3_KEY)})]
        for fields in self.HSM1, {"name": "new", "mode": "NON_FIPS"}:
            self.assertEqual(self.apply(cluster(keys, fields)), (4, 0, 0))
            self.assertEqual(self.apply(cluster(keys, fields)), (0, 0, 4))
        for each in self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]:
            found = self.estate.ask("key", "list", "--filter", "attr.key-type=3des", "--verbose", "--cluster-id",
                                    each["ClusterId"], as_user=lab.ALICE)["matched_keys"]
            values = {key["attributes"]["label"]: key["attributes"]["check-value"] for key in found}
            self.assertEqual((sorted(values), values["known"]), (["des3", "known"], DES3_CHECK_VALUE))

    def test_impossible_key_is_rejected_before_anything_is_created(self):
        self.assert_rejected(cluster([secret_key("des3", {})]), "'hsm-type' is hsm1.medium")
        too_short = cluster([secret_key("des3", {"key-length-bytes": 16})], self.HSM1)
        self.assertFalse(self.validator.is_valid({"clusters": [too_short]}))
        self.assert_rejected(too_short, "must be 24")
        self.assert_rejected(cluster([secret_key("des3", {"material": encode(AES_KEY)})], self.HSM1), "must be 24")
        self.assertFalse(os.path.exists(self.estate.database()))

    def test_attempts_to_generate_the_key_suggest_apply(self):
        unavailable.need_package("python3-pykcs11")
        self.apply(cluster(fields=self.HSM1))
        self.estate.lab_command("set", "strict", "on")
        self.estate.run("configure", "-a", "10.0.1.4", check=True)
        self.estate.write("generate.py", GENERATE_DES3)
        for line in ("cloudhsm-cli key generate-symmetric des3",
                     f"key_mgmt_util singlecmd loginHSM -u CU -s alice -p {lab.PASSWORD} genSymKey -t 21 -s 24 -l a",
                     f"localhsm run -- {sys.executable} generate.py {os.environ['LOCALHSM_TEST_PKCS11']}"):
            with self.subTest(line):
                result = self.estate.run(*line.split(), env={"LOCALHSM_ERROR_DETAIL": "1"})
                self.assertIn("'localhsm apply'", result.stderr)


class KnownKeyTest(ApplyTest):
    def test_secret_keys_produce_known_results(self):
        declared = cluster([
            secret_key("aes", {"material": encode(AES_KEY), "attributes": {"id": "0x01", "encrypt": True}}),
            secret_key("generic-secret", {"material-env": "KEY", "key-length-bytes": 40,
                                          "attributes": {"id": "0x02", "extractable": False}})])
        env = {"KEY": encode(HMAC_KEY)}
        self.assertEqual(self.apply(declared, env=env), (4, 0, 0))
        self.assertEqual(self.apply(declared, env=env), (0, 0, 4))

        self.estate.write("plain", PLAINTEXT)
        self.pkcs11_tool("--encrypt", "-m", "AES-ECB", "--id", "01", "-i", "plain", "-o", "encrypted")
        self.assertEqual(self.estate.read("encrypted"), CIPHERTEXT)
        self.pkcs11_tool("--sign", "-m", "SHA256-HMAC", "--id", "02", "-i", "plain", "-o", "mac")
        self.assertEqual(self.estate.read("mac"), hmac.digest(HMAC_KEY, PLAINTEXT, "sha256"))

        # This key has no key check value and isn't extractable, so no HSM command reveals the difference.
        declared["keys"][1] = secret_key("generic-secret", {"material": encode(HMAC_KEY[::-1])})
        declared["keys"].insert(0, secret_key("aes", {"label": "new", "key-length-bytes": 16}))
        self.assert_rejected(declared, "has this label, but its key material is different")
        self.assertEqual(self.estate.ask("key", "list", as_user=lab.ALICE)["total_key_count"], 2)

    def test_key_pairs_in_each_format(self):
        self.generate_ec("ec.pem")
        self.estate.shell("""set -e
            openssl genrsa -traditional -out rsa.pem 2048
            openssl genpkey -algorithm ed25519 -out ed25519.pem
            openssl pkcs8 -topk8 -nocrypt -in ec.pem -outform DER -out ec.der""")
        usage = {"private-attributes": {"sign": True}}
        keys = [key_pair("rsa", {"material-file": "rsa.pem", "public-exponent": 65537, **usage}),
                key_pair("ec", {"material": encode(self.estate.read("ec.der")), **usage}),
                key_pair("ec", {"material-file": "ed25519.pem", "curve": "ed25519"}, label="ed25519")]
        mode = {"mode": "NON_FIPS"}
        self.assertEqual(self.apply(cluster(keys, mode)), (5, 0, 0))

        for label in ("rsa", "ec", "ed25519"):
            self.estate.ask("key", "generate-file", "--encoding", "pem", "--path", f"{label}.pub", "--filter",
                            f"attr.label={label}", "attr.class=public-key", "attr.local=false", as_user=lab.ALICE)
            self.estate.shell(f"openssl pkey -in {label}.pem -pubout | cmp - {label}.pub")
        self.estate.write("plain", PLAINTEXT)
        signed = self.estate.ask("crypto", "sign", "rsa-pkcs", "--key-filter", "attr.label=rsa",
                                 "attr.class=private-key", "--hash-function", "sha256", "--data-path", "plain",
                                 as_user=lab.ALICE)
        self.estate.write("signature", base64.b64decode(signed["signature"]))
        self.estate.shell("openssl dgst -sha256 -prverify rsa.pem -signature signature plain")

        keys[1] = key_pair("ec", {"material-file": "ec.pem"})
        self.assertEqual(self.apply(cluster(keys, mode)), (0, 0, 5))
        self.generate_ec("ec.pem")
        self.assert_rejected(cluster(keys, mode), "has this label, but its key material is different")

        self.estate.ask("key", "generate-file", "--encoding", "reference-pem", "--path", "ec.pem", "--filter",
                        "attr.label=ec", "attr.class=private-key", as_user=lab.ALICE)
        self.assert_rejected(cluster(keys, mode), "material-file: the material is a reference to a key")

    def test_clone_has_the_same_key(self):
        keys = [secret_key("aes", {"material": encode(AES_KEY)})]
        clusters = cluster(keys), cluster(keys, {"name": "clone", "source": "ci"})
        self.apply(*clusters)
        self.assertEqual(self.apply(*clusters), (0, 0, 6))

    def test_encoded_text_is_rejected_and_each_remedy_works(self):
        def key(name, fields):
            return cluster([secret_key("generic-secret", {"label": name, **fields})])

        for name, text in (("hex", AES_KEY.hex()), ("colons", AES_KEY.hex(":")), ("hyphens", AES_KEY.hex("-")),
                           ("base64", encode(AES_KEY) + "\n"), ("quoted-hex", f'"{AES_KEY.hex()}"\n'),
                           ("quoted-base64", f'"{encode(AES_KEY)}"\n')):
            with self.subTest(name):
                self.estate.write(name, text)
                refusal = self.run_apply([key(name, {"material-file": name})])
                self.assertEqual(refusal.status, 1, str(refusal))
                convert, keep = re.findall("(?:with|run) '([^']*)'", refusal.data)
                if shutil.which(convert.split()[0]):  # The tests don't depend on xxd.
                    self.estate.shell(f"{convert} {name} >raw")
                    self.assertEqual(self.estate.read("raw"), AES_KEY)
                kept = self.estate.shell(f"{keep} {name}").stdout
                self.assertEqual(base64.b64decode(kept), text.encode())
                self.apply(key(name, {"material": kept}))
        self.estate.write("wide", AES_KEY.hex().encode("utf-16"))
        self.assert_rejected(key("wide", {"material-file": "wide"}), "first save the file as UTF-8")
        for name, text in ("unpadded", encode(AES_KEY).rstrip("=")), ("url-safe", "-_" + encode(bytes(range(24)))[2:]):
            self.estate.write(name, text + "\n")
            self.assert_rejected(key(name, {"material-file": name}), "is a multiple of 4. If the text itself")
        for name, text in (("phrase", "a secret, as text!"), ("words", "a-secret-that-has-many-words"),
                           ("uuid", "550e8400-e29b-41d4-a716-446655440000")):
            self.estate.write(name, text)
            self.apply(key(name, {"material-file": name}))
        self.apply(key("zeros", {"material": encode(bytes(24))}))

    def test_hexadecimal_material_of_a_kms_key_is_rejected(self):
        self.estate.write("estate.json", json.dumps({"kms": {"keys": [
            {"aliases": ["alias/mac"], "key-spec": "HMAC_256", "key-usage": "GENERATE_VERIFY_MAC",
             "material": bytes(range(32)).hex()}]}}))
        self.assertIn("appears to be hexadecimal", self.estate.run("localhsm", "apply", "estate.json").data)

    def test_invalid_material_is_rejected_before_any_change(self):
        self.generate_ec("ec.pem")
        self.generate_ec("p192.pem", "P-192")
        self.estate.shell("""set -e
            openssl genrsa -out rsa1024.pem 1024
            openssl genpkey -algorithm ed25519 -out ed25519.pem
            openssl pkey -in ec.pem -pubout -out public.pem
            openssl pkey -in ec.pem -aes128 -passout pass:secret -out encrypted.pem""")
        for key, message in (
                (secret_key("aes", {"material": "?"}), "material: the key material must be base64"),
                (secret_key("aes", {"material": bytes(range(16)).hex()}), "appears to be hexadecimal"),
                *((secret_key("generic-secret", {"material": text}), "appears to be hexadecimal") for text in (
                    AES_KEY.hex(" ", 4), " " + AES_KEY.hex(" "), AES_KEY.hex("\n", 8), AES_KEY.hex("\t", 2) + "\f",
                    " ".join(f"0x{byte:02x}" for byte in AES_KEY), "aa" * 20, AES_KEY[:8].hex(),
                    AES_KEY.hex("-"), "AABBCCDDEEFF" * 4)),
                (key_pair("ec", {"material": self.estate.read("ec.pem").decode()}), "path in 'material-file'"),
                (secret_key("aes", {"material": ""}), "material: the key material is empty"),
                (secret_key("aes", {"material": encode(AES_KEY + b"\n")}),
                 "is 17, but the value must be 16, 24 or 32"),
                (secret_key("aes", {"material": encode(AES_KEY), "key-length-bytes": 32}), "which has 16 bytes"),
                (secret_key("aes", {"material-env": "UNSET"}), "variable UNSET is not set"),
                (secret_key("aes", {"material-file": "absent"}), "No such file"),
                (secret_key("generic-secret", {"material": encode(bytes(801))}), "is 801, but"),
                (key_pair("rsa", {"material-file": "ec.pem"}), "must be an RSA private key"),
                (key_pair("rsa", {"material-file": "rsa1024.pem"}), "1024 bits long, but must be 2048 to 4096 bits"),
                (key_pair("ec", {"material-file": "p192.pem"}), "must be an EC private key"),
                (key_pair("ec", {"material": encode(b"\x30\x03abc")}), "must be an EC private key"),
                (key_pair("ec", {"material-file": "ec.pem", "curve": "secp384r1"}), "uses the curve secp256r1"),
                (key_pair("ec", {"material-file": "ed25519.pem"}), "in FIPS mode"),
                (key_pair("ec", {"material-file": "public.pem"}), "public key"),
                (key_pair("ec", {"material-file": "encrypted.pem"}), "encrypted")):
            with self.subTest(key=key):
                self.validator.validate({"clusters": [cluster([key])]})
                self.assert_rejected(cluster([key]), message)

        both = cluster([secret_key("aes", {"material": encode(AES_KEY), "material-file": "ec.pem"})])
        self.assertFalse(self.validator.is_valid({"clusters": [both]}))
        self.assert_rejected(both, "specify either the 'material' field or the 'material-file' field, not both")
        self.assertFalse(os.path.exists(self.estate.database()))


class QuorumOrderTest(ApplyTest):
    def declare(self, name="ci", **values):
        admins = [{"username": f"admin{number}", "role": "admin", "password": lab.PASSWORD} for number in (2, 3)]
        return cluster(fields={"name": name, "users": admins, "quorum-values": values})

    def test_user_value_above_the_quorum_value_is_rejected_before_any_change(self):
        self.estate.lab_command("set", "password-cost", "fast")
        self.assert_rejected(self.declare(user=3, quorum=2), "would be 3, but it can't exceed")
        self.assertEqual(self.estate.lab_command("status").data["clusters"], [])
        self.apply(self.declare(user=3))
        clone = {**self.declare("clone", user=3, quorum=2), "source": "ci"}
        for declared in [self.declare(quorum=2)], [self.declare(), clone]:
            refusal = self.run_apply(declared).data
            self.assertIn("would be 3, but it can't exceed", refusal)
            self.assertNotIn("Earlier changes", refusal)
        self.assertEqual(self.apply(self.declare(user=2, quorum=2))[:2], (0, 2))


class CloneTest(ApplyTest):
    CAROL = {"username": "carol", "role": "crypto-user", "password": lab.PASSWORD}

    def setUp(self):
        super().setUp()
        self.estate.lab_command("set", "password-cost", "fast")
        self.source = cluster([secret_key("aes", {"key-length-bytes": 16})],
                              {"admin-mfa": True, "quorum-values": {"user": 2, "quorum": 2}})
        self.source["users"].append({"username": "admin2", "role": "admin", "password": lab.PASSWORD})
        self.clone = {"name": "clone", "source": "ci", "admin-password": lab.PASSWORD, "users": [self.CAROL]}

    def assert_cloned(self):
        report = self.run_apply([self.source, self.clone]).data
        self.assertEqual([(item["cluster"], item["kind"]) for item in report["items"]],
                         [("ci", "cluster"), ("clone", "cluster"), *[("ci", "user")] * 3, ("ci", "key"),
                          *[("ci", "quorum-value")] * 2, ("clone", "user")])
        differences = self.estate.run("localhsm", "compare", "ci", "clone").data["differences"]
        self.assertEqual({each["kind"] for each in differences}, {"user"})
        self.assertEqual([each["name"] for each in differences if each["kind"] == "user"], ["carol"])
        self.assertEqual(self.apply(self.source, self.clone)[:2], (0, 0))

    def test_clone_has_the_users_and_keys_of_a_new_source_and_its_own_users(self):
        self.assert_cloned()

    def test_clone_can_be_added_to_a_source_that_already_has_a_quorum(self):
        self.apply(self.source)
        self.assert_cloned()

    def test_clone_that_contradicts_its_source_is_rejected_before_any_change(self):
        self.apply(self.source)
        for fields, message in (({"admin-password": "An0ther-Pass"}, "must match the admin password"),
                                ({"users": [{**self.CAROL, "username": "admin2"}]}, "has the role admin")):
            refusal = self.run_apply([self.source, {**self.clone, **fields}]).data
            self.assertIn(message, refusal)
            self.assertNotIn("Earlier changes", refusal)


class LostSourceTest(ApplyTest):
    def setUp(self):
        super().setUp()
        self.estate.lab_command("set", "password-cost", "fast")
        self.clusters = [cluster([secret_key("aes", {"key-length-bytes": 16})]),
                         cluster(fields={"name": "middle", "source": "ci"}),
                         cluster(fields={"name": "last", "source": "middle"})]

    def down(self, *names):
        for name in names:
            self.estate.lab_command("down", name, "--yes")

    def test_lost_source_is_refused_and_the_printed_command_restores_it(self):
        self.apply(*self.clusters)
        for lost in ["ci"], ["ci", "middle"]:
            self.down(*lost)
            refusal = self.run_apply(self.clusters).data
            self.assertIn("clusters[0]: cluster ci doesn't exist", refusal)
            self.estate.shell(re.search("run '(localhsm up .*)'", refusal)[1], env={"AWS_REGION": "eu-west-1"})
            self.apply(*self.clusters)
            self.estate.lab_command("compare", "ci", "last")

    def test_no_command_is_printed_if_the_hsm_types_differ(self):
        self.clusters[0]["hsm-type"] = "hsm1.medium"
        self.apply(*self.clusters[:2])
        self.down("ci")
        refusal = self.run_apply(self.clusters[:2]).data
        self.assertIn("Restore the cluster from its newest backup", refusal)
        self.assertNotIn("localhsm up", refusal)

    def test_command_restores_from_a_later_clone_that_has_the_sources_hsm_type(self):
        self.clusters[0]["hsm-type"] = "hsm1.medium"
        self.clusters[2].update({"hsm-type": "hsm1.medium", "source": "ci"})
        self.apply(*self.clusters)
        self.down("ci")
        self.estate.shell(re.search("from last, run '(localhsm up .*)'", self.run_apply(self.clusters).data)[1])
        self.apply(*self.clusters)
        self.estate.lab_command("compare", "ci", "last")

    def test_lost_middle_clone_is_refused_if_it_has_generated_a_key(self):
        self.clusters[1]["keys"] = [secret_key("aes", {"label": "own", "key-length-bytes": 16})]
        self.apply(*self.clusters)
        self.down("middle")
        self.assertIn("cluster middle doesn't exist", self.run_apply(self.clusters).data)

    def test_clusters_are_created_again_if_no_key_is_lost(self):
        self.apply(*self.clusters)
        for lost in ["middle"], ["last", "middle"], ["ci", "middle", "last"]:
            self.down(*lost)
            self.apply(*self.clusters)
            self.estate.lab_command("compare", "ci", "last")

    def test_error_for_a_clusters_region_names_a_command_that_works(self):
        refusal = self.run_apply([self.clusters[0], {**self.clusters[1], "region": "eu-west-1"}]).data
        self.apply(self.clusters[0])
        command = re.search("run '(localhsm up --clone-of .*)'", refusal)[1]
        self.estate.shell(command.replace("ID", "ci").replace("REGION", "eu-west-1"))
        abroad, = self.estate.lab_command("cloudhsmv2", "describe-clusters", "--region", "eu-west-1").answer["Clusters"]
        self.estate.lab_command("compare", "ci", abroad["ClusterId"])


class NewPasswordTest(ApplyTest):
    def setUp(self):
        super().setUp()
        self.estate.lab_command("set", "password-cost", "fast")
        self.second = {"username": "second", "role": "admin", "password": lab.PASSWORD}
        self.source = cluster(fields={"users": [{**self.second, "mfa": True}]})

    def registrations(self, name):
        cluster_id = self.estate.shell(f'eval "$(localhsm env)"; printf $LOCALHSM_CLUSTER_{name.upper()}').stdout
        user, = (each for each in self.estate.ask("user", "list", "--cluster-id", cluster_id)["users"]
                 if each["username"] == "second")
        return bool(user["mfa"]), bool(user["quorum"])

    def test_user_with_mfa_keeps_the_quorum_registration_in_a_clone(self):
        self.source["quorum-values"] = {"user": 2, "quorum": 2}
        clone = cluster(fields={"name": "copy", "source": "ci", "users": [{**self.second, "password": "An0ther-Pass"}]})
        self.apply(self.source, clone)
        self.assertEqual(self.registrations("copy"), (True, True))
        self.assertEqual(self.apply(self.source, clone)[:2], (0, 0))

    def test_user_with_mfa_keeps_the_quorum_registration_in_an_existing_cluster(self):
        self.apply(self.source)
        self.apply({**self.source, "users": [{**self.second, "password": "An0ther-Pass"}]})
        self.assertEqual(self.registrations("ci"), (True, True))

    def test_new_password_registers_no_other_user(self):
        self.apply({**self.source, "users": [self.second]})
        self.apply({**self.source, "users": [{**self.second, "password": "An0ther-Pass"}]})
        self.assertEqual(self.registrations("ci"), (False, False))


class CloneQuorumTest(ApplyTest):
    def setUp(self):
        super().setUp()
        self.estate.lab_command("set", "password-cost", "fast")
        admins = [{"username": f"admin{number}", "role": "admin", "password": lab.PASSWORD} for number in (2, 3)]
        self.source = cluster(fields={"hsms": 1, "users": admins, "quorum-values": {"user": 3, "cluster": 2}})

    def clone(self, name, values=None, source="ci"):
        return cluster(fields={"name": name, "source": source, "hsms": 1, "quorum-values": values or {}})

    def as_admin(self, name, *words):
        target = next(each for each in self.estate.lab_command("status").data["clusters"] if each["name"] == name)
        return self.estate.ask(*words, "--cluster-id", target["cluster-id"], as_user=lab.ADMIN)

    def values(self, name):
        values = self.as_admin(name, "quorum", "token-sign", "list-quorum-values")
        return values["user"], values["quorum"], values["cluster"]

    def test_omitted_values_are_inherited_but_user_never_exceeds_quorum(self):
        clusters = (self.source, self.clone("same"), self.clone("lower", {"quorum": 2}),
                    self.clone("higher", {"user": 3}, "lower"))
        self.apply(*clusters)
        self.assertEqual(self.apply(*clusters)[:2], (0, 0))
        self.assertEqual([self.values(each["name"]) for each in clusters[1:]], [(3, 1, 2), (2, 2, 2), (3, 3, 2)])
        clusters[1]["users"].append(CloneTest.CAROL)
        self.assertIn("requires approval from 3 admins", self.run_apply(clusters).data)

    def test_clone_that_declares_no_quorum_can_get_users_later(self):
        clone = self.clone("clone", {"user": 1})
        self.apply(self.source, clone)
        clone["users"].append(CloneTest.CAROL)
        self.assertEqual(self.apply(self.source, clone)[:2], (1, 0))

    def test_existing_clone_keeps_the_values_that_the_file_omits(self):
        self.apply(self.source, self.clone("clone", {"user": 1, "cluster": 1}))
        self.assertEqual(self.apply(self.source, self.clone("clone"))[:2], (0, 0))
        self.assertEqual(self.values("clone"), (1, 1, 1))

    def test_rejected_value_leaves_no_unfinished_clone(self):
        self.apply(self.source)
        clone = self.clone("clone", {"cluster": 5})
        clone["users"].append({**CloneTest.CAROL, "role": "admin"})
        refusal = self.run_apply([self.source, clone]).data
        self.assertEqual(refusal.count("clusters[1]"), 1, refusal)
        self.assertNotIn("Earlier changes", refusal)
        self.assertEqual(len(os.listdir(os.path.join(self.estate.home, "user-keys"))), 1)
        self.assertEqual(self.apply(self.source, {**clone, "quorum-values": {"cluster": 4}})[0], 3)
        self.assertEqual(self.values("clone"), (3, 1, 4))


class CertificateStorageTest(ApplyTest):
    def can_store_certificate(self):
        result = self.pkcs11_tool("--write-object", "certificate.der", "--type", "cert", check=False)
        return result.status == 0

    def test_option_enables_and_disables_certificate_storage(self):
        self.generate_ec("ec.pem")
        self.estate.shell("openssl req -new -x509 -key ec.pem -subj /CN=test -outform DER -out certificate.der")
        enabled, disabled = (cluster(fields={"certificate-storage": value}) for value in (True, False))

        self.assertEqual(self.apply(enabled), (2, 0, 0))
        self.assertEqual(self.apply(enabled), (0, 0, 2))
        self.assertEqual(self.apply(cluster()), (0, 0, 2))
        self.assertTrue(self.can_store_certificate())
        self.assertEqual(self.apply(disabled), (0, 1, 1))
        self.assertFalse(self.can_store_certificate())

        # After this command, the library reads its own configuration file.
        self.estate.run("configure-pkcs11", "--log-level", "info", check=True)
        self.assertEqual(self.apply(enabled), (0, 1, 1))
        self.assertTrue(self.can_store_certificate())

    def test_sdk3_tools_keep_their_cluster_in_a_rebuilt_estate(self):
        clusters = (cluster(fields={"certificate-storage": True, "users": []}),
                    cluster(fields={"name": "old", "hsm-type": "hsm1.medium"}))
        self.apply(*clusters)
        self.estate.shell("""
            address() {
                localhsm cloudhsmv2 describe-clusters --output text --query "Clusters[?HsmType=='$1'].Hsms[0].EniIp"
            }
            configure-pkcs11 -a "$(address hsm2m.medium)"
            configure -a "$(address hsm1.medium)"
            localhsm destroy --yes
            localhsm set password-cost fast""")
        self.assertEqual(self.apply(*clusters), (3, 0, 0))
        self.assertIn("alice", self.estate.shell("key_mgmt_util singlecmd listUsers").stdout)


if __name__ == "__main__":
    lab.main()
