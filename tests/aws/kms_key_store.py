#!/usr/bin/python3
"""Tests KMS custom key stores, for which KMS logs in to a CloudHSM cluster as kmsuser and stores its keys there."""

import base64
import json
import os
import signal
import unittest
from concurrent.futures import ThreadPoolExecutor

from endpoint_case import EndpointTest
from lab import ADMIN, LiveSession

PASSWORD = "kmsPswd123"
NO_HSMS = ("This KMS key is in an AWS CloudHSM cluster that does not contain any HSMs. The cluster must have at least "
           "one HSM. Add at least one HSM to the cluster and try the request again.")


class KeyStoreCase(EndpointTest):
    recipe = "hsm2m"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster = cls.estate.lab_command("status").data["clusters"][0]["cluster-id"]
        with open(os.path.join(cls.estate.client, "etc", "customerCA.crt"), encoding="utf-8") as file:
            cls.anchor = file.read()

    def setUp(self):
        self.set_password(PASSWORD)
        self.addCleanup(self.clean)

    def set_password(self, password):
        words = "--username", "kmsuser", "--role", "crypto-user", "--password", password
        if self.estate.cli("user", "create", *words, as_user=ADMIN).status != 0:
            self.estate.cli("user", "change-password", *words, as_user=ADMIN, check=True)

    def clean(self):
        """Deletes the test's key store and keys, because a cluster can have only one custom key store."""
        for store in self.kms.describe_custom_key_stores()["CustomKeyStores"]:
            self.ensure_disconnected(store["CustomKeyStoreId"])
            for key in self.kms.list_keys()["Keys"]:
                if self.state(key["KeyId"]) != "PendingDeletion":
                    self.kms.schedule_key_deletion(KeyId=key["KeyId"], PendingWindowInDays=7)
            self.pass_time("8d")
            self.kms.delete_custom_key_store(CustomKeyStoreId=store["CustomKeyStoreId"])

    def make_store(self, name="store", password=PASSWORD, **more):
        return self.kms.create_custom_key_store(**{
            "CustomKeyStoreName": name, "CloudHsmClusterId": self.cluster, "TrustAnchorCertificate": self.anchor,
            "KeyStorePassword": password, **more})["CustomKeyStoreId"]

    def connect(self, store):
        """Connects the key store, and returns the resulting connection state and error code."""
        self.kms.connect_custom_key_store(CustomKeyStoreId=store)
        shown, = self.kms.describe_custom_key_stores(CustomKeyStoreId=store)["CustomKeyStores"]
        return shown["ConnectionState"], shown.get("ConnectionErrorCode")

    def ensure_disconnected(self, store):
        shown, = self.kms.describe_custom_key_stores(CustomKeyStoreId=store)["CustomKeyStores"]
        if shown["ConnectionState"] != "DISCONNECTED":
            self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)

    def make_key(self, store):
        return self.make(Origin="AWS_CLOUDHSM", CustomKeyStoreId=store)

    def in_cluster(self, store, *words):
        """Runs a 'cloudhsm-cli key' command as kmsuser, and returns its data.

        KMS has changed the kmsuser password and is logged in, so this first disconnects the key store and resets the
        password.
        """
        self.ensure_disconnected(store)
        self.set_password("Another0ne")
        user = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": "kmsuser:Another0ne"}
        return self.estate.cli("key", *words, as_user=user, check=True).data


class ShrinkingClusterTest(KeyStoreCase):
    def test_the_cluster_loses_its_hsms_and_is_deleted(self):
        store, control = self.make_store(), self.client("cloudhsmv2")
        self.connect(store)
        key, _ = self.make_key(store)
        for hsm in control.describe_clusters()["Clusters"][0]["Hsms"]:
            self.kms.encrypt(KeyId=key, Plaintext=b"x")
            control.delete_hsm(ClusterId=self.cluster, HsmId=hsm["HsmId"])
            self.refused("CloudHsmClusterInvalidConfigurationException", "two Availability Zones", self.make_key,
                         store=store)
        # The first request finds the server's connection to the cluster broken, and the second has no connection.
        for _ in range(2):
            self.refused("KMSInvalidStateException", NO_HSMS, self.kms.encrypt, KeyId=key, Plaintext=b"x")
        hsm = control.create_hsm(ClusterId=self.cluster, AvailabilityZone="us-east-1a")["Hsm"]
        self.kms.encrypt(KeyId=key, Plaintext=b"x")
        control.delete_hsm(ClusterId=self.cluster, HsmId=hsm["HsmId"])
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.assertEqual(("FAILED", "INSUFFICIENT_CLOUDHSM_HSMS"), self.connect(store))
        control.delete_cluster(ClusterId=self.cluster)
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.assertEqual(("FAILED", "CLUSTER_NOT_FOUND"), self.connect(store))


class UnsteadyClusterTest(KeyStoreCase):
    def assert_keeps_working(self, store):
        """Each command logs in again, so an HSM that had another password would lock kmsuser out."""
        for _ in range(6):
            self.estate.lab_command("kms", "generate-random", "--number-of-bytes", "8", "--custom-key-store-id", store)
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.assertEqual(("CONNECTED", None), self.connect(store))

    def test_connecting_while_an_hsm_has_a_fault(self):
        store = self.make_store()
        hsm = self.client("cloudhsmv2").describe_clusters()["Clusters"][0]["Hsms"][1]["HsmId"]
        self.connect(store)
        key, _ = self.make_key(store)
        for kind in "unreachable", "lost-write", "refuses", "lost-answer":
            self.estate.lab_command("kms", "disconnect-custom-key-store", "--custom-key-store-id", store)
            self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", kind)
            self.estate.lab_command("kms", "connect-custom-key-store", "--custom-key-store-id", store)
            self.estate.lab_command("fault", "clear")
            # The server must notice that its login has ended, even if the password is the same.
            self.kms.encrypt(KeyId=key, Plaintext=b"x")
            self.assert_keeps_working(store)

    def test_connecting_while_an_hsm_joins(self):
        store = self.make_store()
        for wait in "1s", "3m":
            self.ensure_disconnected(store)
            self.estate.lab_command("set", "lag", "realistic")
            self.client("cloudhsmv2").create_hsm(ClusterId=self.cluster, AvailabilityZone="us-east-1a")
            self.pass_time(wait)
            self.connect(store)
            self.pass_time("1h")
            self.estate.lab_command("set", "lag", "none")
            self.assert_keeps_working(store)


class KeyStoreTest(KeyStoreCase):
    def test_commands_and_the_server_share_a_key_store(self):
        def kms(*words):
            return self.estate.run("localhsm", "kms", *words, "--output", "text", check=True).stdout.strip()

        store = kms("create-custom-key-store", "--custom-key-store-name", "store", "--key-store-password", PASSWORD,
                    "--cloud-hsm-cluster-id", self.cluster, "--trust-anchor-certificate", self.anchor)
        named = "--custom-key-store-id", store
        kms("connect-custom-key-store", *named)
        key = kms("create-key", "--origin", "AWS_CLOUDHSM", *named, "--query", "KeyMetadata.KeyId")
        blob = kms("encrypt", "--key-id", key, "--plaintext", "aGk=", "--query", "CiphertextBlob")
        for connect in (lambda: kms("connect-custom-key-store", *named), lambda: self.connect(store)):
            self.assertEqual(b"hi", self.kms.decrypt(CiphertextBlob=base64.b64decode(blob))["Plaintext"])
            self.assertEqual("aGk=", kms("decrypt", "--ciphertext-blob", blob, "--query", "Plaintext"))
            # Disconnecting must also log the server out, because a logged-in user's password can't be changed.
            kms("disconnect-custom-key-store", *named)
            self.set_password("Another0ne")
            kms("update-custom-key-store", *named, "--key-store-password", "Another0ne")
            connect()
        self.assertEqual(b"hi", self.kms.decrypt(CiphertextBlob=base64.b64decode(blob))["Plaintext"])

    def test_a_key_is_stored_in_the_cluster_and_needs_a_connection(self):
        store = self.make_store()
        self.refused("CustomKeyStoreInvalidStateException", "not connected", self.kms.create_key,
                     Origin="AWS_CLOUDHSM", CustomKeyStoreId=store)
        self.assertEqual(("CONNECTED", None), self.connect(store))
        login = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"kmsuser:{PASSWORD}"}
        self.assertNotEqual(0, self.estate.cli("key", "list", as_user=login).status)
        key, arn = self.make_key(store)
        metadata = self.kms.describe_key(KeyId=key)["KeyMetadata"]
        self.assertEqual(("AWS_CLOUDHSM", store, self.cluster),
                         (metadata["Origin"], metadata["CustomKeyStoreId"], metadata["CloudHsmClusterId"]))
        blob = self.kms.encrypt(KeyId=key, Plaintext=b"text", EncryptionContext={"a": "b"})["CiphertextBlob"]
        self.assertEqual(b"text", self.kms.decrypt(CiphertextBlob=blob, EncryptionContext={"a": "b"})["Plaintext"])
        self.refused("InvalidCiphertextException", None, self.kms.decrypt, CiphertextBlob=blob)
        made = self.kms.generate_data_key(KeyId=key, KeySpec="AES_256")
        self.assertEqual(made["Plaintext"], self.kms.decrypt(CiphertextBlob=made["CiphertextBlob"])["Plaintext"])
        self.refused("UnsupportedOperationException", "key pairs", self.kms.generate_data_key_pair, KeyId=key,
                     KeyPairSpec="ECC_NIST_P256")
        found, = self.in_cluster(store, "list", "--verbose")["matched_keys"]
        attributes = found["attributes"]
        self.assertEqual((arn, "aes", 32, False), (attributes["label"], attributes["key-type"],
                                                   attributes["key-length-bytes"], attributes["extractable"]))
        self.assertEqual("Unavailable", self.state(key))
        self.refused("KMSInvalidStateException", f"{arn} is unavailable.", self.kms.encrypt, KeyId=key, Plaintext=b"x")
        self.assertEqual(("FAILED", "INVALID_CREDENTIALS"), self.connect(store))
        self.refused("CustomKeyStoreInvalidStateException", "", self.kms.connect_custom_key_store,
                     CustomKeyStoreId=store)
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.kms.update_custom_key_store(CustomKeyStoreId=store, KeyStorePassword="Another0ne")
        self.assertEqual(("CONNECTED", None), self.connect(store))
        self.assertEqual(b"text", self.kms.decrypt(CiphertextBlob=blob, EncryptionContext={"a": "b"})["Plaintext"])
        self.refused("CustomKeyStoreInvalidStateException", "", self.kms.delete_custom_key_store,
                     CustomKeyStoreId=store)
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.refused("CustomKeyStoreHasCMKsException", "", self.kms.delete_custom_key_store, CustomKeyStoreId=store)

    def test_waiting_is_advised_only_if_the_store_of_an_unavailable_key_is_connecting(self):
        def refusal():
            return self.estate.run("localhsm", "kms", "decrypt", "--ciphertext-blob", "fileb://blob",
                                   env={"LOCALHSM_ERROR_DETAIL": "1"}).stderr

        store = self.make_store()
        self.connect(store)
        self.estate.write("blob", self.kms.encrypt(KeyId=self.make_key(store)[0], Plaintext=b"a")["CiphertextBlob"])
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        other = self.estate.lab_command("kms", "create-key", "--multi-region", "--region",
                                        "eu-west-1").answer["KeyMetadata"]["KeyId"]
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.pass_time, "1h")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        self.estate.lab_command("kms", "replicate-key", "--key-id", other, "--region", "eu-west-1",
                                "--replica-region", "us-east-1")
        self.assertIn("is unavailable", refusal())
        self.assertNotIn("wait", refusal())
        self.kms.connect_custom_key_store(CustomKeyStoreId=store)
        self.assertRegex(refusal(), f"{store} is still .* To wait")

    def test_store_stays_connected_after_a_server_restart(self):
        store = self.make_store()
        self.connect(store)
        key, _ = self.make_key(store)
        blob = self.kms.encrypt(KeyId=key, Plaintext=b"text")["CiphertextBlob"]
        self.stop(signal.SIGKILL)
        type(self).start(self.port)
        self.assertEqual(b"text", self.kms.decrypt(CiphertextBlob=blob)["Plaintext"])

    def test_unreachable_hsms_or_a_deleted_hsm_key_block_encryption(self):
        store = self.make_store()
        self.connect(store)
        key, arn = self.make_key(store)
        hsms = [hsm["hsm-id"] for hsm in self.estate.lab_command("status").data["clusters"][0]["hsms"]]
        for hsm in hsms:
            self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "unreachable")
        self.refused("KMSInvalidStateException", f"{arn} is unavailable: ", self.kms.encrypt, KeyId=key, Plaintext=b"x")
        for hsm in hsms:
            self.estate.lab_command("fault", "clear", "--hsm-id", hsm)
        self.kms.encrypt(KeyId=key, Plaintext=b"x")
        self.in_cluster(store, "delete", "--filter", f"attr.label={arn}")
        self.kms.update_custom_key_store(CustomKeyStoreId=store, KeyStorePassword="Another0ne")
        self.connect(store)
        self.refused("KMSInvalidStateException", f"{arn} is unavailable: ", self.kms.encrypt, KeyId=key, Plaintext=b"x")

    def test_tampered_database_is_an_internal_error_not_a_key_state(self):
        store = self.make_store()
        self.connect(store)
        key, _ = self.make_key(store)
        sealed = self.kms.encrypt(KeyId=key, Plaintext=b"x")["CiphertextBlob"]
        self.estate.sql("UPDATE hsm SET ip = ip || '0'")
        self.addCleanup(self.estate.sql, "UPDATE hsm SET ip = substr(ip, 1, length(ip) - 1)")
        self.refused("KMSInternalException", "altered from outside", self.kms.decrypt, CiphertextBlob=sealed)

    def test_an_edited_row_number_is_reported_as_damage(self):
        key = self.kms.create_key()["KeyMetadata"]["KeyId"]
        (number,), = self.estate.sql(f"SELECT number FROM kms WHERE name = '{key}'")
        self.estate.sql(f"UPDATE kms SET number = 0 WHERE number = {number}")
        self.addCleanup(self.estate.sql, f"UPDATE kms SET number = {number} WHERE number = 0")
        self.refused("KMSInternalException", "altered from outside", self.call, operation="RotateKeyOnDemand",
                     KeyId=key)

    def test_several_requests_wait_for_slow_hsms(self):
        """Runs concurrent requests against slow HSMs, so that ThreadSanitizer can detect races in the server."""
        def work(_):
            key = self.make_key(store)[0]
            blob = self.kms.encrypt(KeyId=key, Plaintext=key.encode())["CiphertextBlob"]
            self.assertEqual(key.encode(), self.kms.decrypt(CiphertextBlob=blob)["Plaintext"])

        store = self.make_store()
        self.connect(store)
        self.estate.lab_command("fault", "set", "--kind", "slow", "--delay", "20ms")
        self.addCleanup(self.estate.lab_command, "fault", "clear")
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(work, range(6)))

    def test_deletion_removes_the_material_while_connected(self):
        store = self.make_store()
        self.connect(store)
        arns = []
        for days in 7, 9:
            key, arn = self.make_key(store)
            self.kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=days)
            arns.append(arn)
        self.pass_time("8d")
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.pass_time("2d")
        labels = [key["attributes"]["label"] for key in self.in_cluster(store, "list")["matched_keys"]]
        self.assertEqual([False, True], [arn in labels for arn in arns])

    def test_store_creation_errors(self):
        make = self.make_store
        self.refused("CloudHsmClusterNotFoundException", "", make, CloudHsmClusterId="cluster-aaaaaaaaaaa")
        self.refused("IncorrectTrustAnchorException", "", make, TrustAnchorCertificate="x")
        store = make()
        self.assertEqual(store, make())
        self.refused("CustomKeyStoreNameInUseException", "", make, password="Another0ne")
        self.refused("CloudHsmClusterInUseException", "", make, name="other")
        self.refused("CustomKeyStoreNotFoundException", "", self.kms.connect_custom_key_store,
                     CustomKeyStoreId="cks-1234567890abcdef0")

    def test_longest_name_is_not_truncated(self):
        name = "n" * 256
        store = self.make_store(name)
        shown, = self.kms.describe_custom_key_stores(CustomKeyStoreName=name)["CustomKeyStores"]
        self.assertEqual((shown["CustomKeyStoreId"], shown["CustomKeyStoreName"]), (store, name))

    def test_random_bytes_need_a_connected_store(self):
        store = self.make_store()
        wanted = {"NumberOfBytes": 8, "CustomKeyStoreId": store}
        self.refused("CustomKeyStoreInvalidStateException", "not connected", self.kms.generate_random, **wanted)
        self.connect(store)
        self.assertEqual(8, len(self.kms.generate_random(**wanted)["Plaintext"]))

    def test_second_disconnect_is_rejected(self):
        store = self.make_store()
        self.connect(store)
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.refused("CustomKeyStoreInvalidStateException", "DISCONNECTED", self.kms.disconnect_custom_key_store,
                     CustomKeyStoreId=store)

    def test_key_has_no_rotation_status(self):
        store = self.make_store()
        self.connect(store)
        key, _ = self.make_key(store)
        self.refused("UnsupportedOperationException", "origin is AWS_CLOUDHSM", self.kms.get_key_rotation_status,
                     KeyId=key)

    def test_unsuitable_clusters_and_duplicate_names_are_rejected(self):
        subnet = self.estate.lab_command("status").data["subnets"][0]["subnet-id"]
        fresh = json.loads(self.estate.run(
            "localhsm", "cloudhsmv2", "create-cluster", "--hsm-type", "hsm2m.medium", "--mode", "FIPS", "--subnet-ids",
            subnet, check=True).stdout)["Cluster"]["ClusterId"]
        made = [self.estate.lab_command("up", "--admin-password", "Passw0rd!", "--hsms", n).data for n in ("1", "2")]
        small, other = (each["cluster-id"] for each in made)
        self.refused("CloudHsmClusterNotActiveException", "Cluster is not active.", self.make_store,
                     CloudHsmClusterId=fresh)
        self.refused("CloudHsmClusterInvalidConfigurationException", "two Availability Zones", self.make_store,
                     CloudHsmClusterId=small)
        store = self.make_store()
        self.refused("CloudHsmClusterNotRelatedException", other, self.kms.update_custom_key_store,
                     CustomKeyStoreId=store, CloudHsmClusterId=other)
        with open(made[1]["config"], encoding="utf-8") as file:
            anchor = json.load(file)["clusters"][-1]["cluster"]["hsm_ca_file"]
        with open(anchor, encoding="utf-8") as file:
            second = self.make_store("second", CloudHsmClusterId=other, TrustAnchorCertificate=file.read())
        self.refused("CustomKeyStoreNameInUseException", "", self.kms.update_custom_key_store,
                     CustomKeyStoreId=second, NewCustomKeyStoreName="store")
        self.connect(store)
        self.refused("CustomKeyStoreNameInUseException", "", self.make_store)
        # Remove the extra clusters from the client configuration, because the other tests expect only one.
        for cluster in (small, other):
            self.estate.run("configure-cli", "remove-cluster", "--cluster-id", cluster, check=True)

    def test_connect_fails_while_kmsuser_is_logged_in(self):
        store = self.make_store()
        with LiveSession(self.estate) as session:
            session.must(f"login --username kmsuser --role crypto-user --password {PASSWORD}")
            self.assertEqual(("FAILED", "USER_LOGGED_IN"), self.connect(store))
            session.must("logout")
        self.kms.disconnect_custom_key_store(CustomKeyStoreId=store)
        self.assertEqual(("CONNECTED", None), self.connect(store))

    def test_connect_fails_without_kmsuser(self):
        # A user who owns keys can't be deleted, so first remove the keys that earlier tests left in the cluster. KMS
        # leaves a key there if the key store is disconnected when the key is deleted.
        user = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"kmsuser:{PASSWORD}"}
        for key in self.estate.cli("key", "list", "--max-items", "100", as_user=user, check=True).data["matched_keys"]:
            self.estate.cli("key", "delete", "--filter", f"key-reference={key['key-reference']}", as_user=user,
                            check=True)
        self.estate.cli("user", "delete", "--username", "kmsuser", "--role", "crypto-user", as_user=ADMIN, check=True)
        store = self.make_store()
        self.assertEqual(("FAILED", "USER_NOT_FOUND"), self.connect(store))


if __name__ == "__main__":
    unittest.main(verbosity=2)
