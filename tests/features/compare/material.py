#!/usr/bin/env python3
"""Tests that 'localhsm compare' matches wrapped keys with their originals, and that its repair commands work."""

import lab
from lab import PASSWORD, LabTest

RSA_AES = "--hash-function sha256 --mgf mgf1-sha256"
AES = "key generate-symmetric aes --key-length-bytes 32 --label"
TRANSPORT = ("transport-public", "transport-private")


class MovingTest(LabTest):
    """Provides two clusters and an RSA key pair for wrapping keys between them. Alice shares the pair with bob."""

    def prepare(self, recipe):
        self.estate = self.lab.estate(recipe)
        self.source, self.destination = (self.estate.clusters[name] for name in ("source", "destination"))
        self.must(self.destination,
                  "key generate-asymmetric-pair rsa --public-label transport-public --private-label transport-private "
                  "--modulus-size-bits 2048 --public-exponent 65537 --private-attributes unwrap=true "
                  "--share-crypto-users bob",
                  "key generate-file --encoding pem --path transport.pem --filter attr.label=transport-public")
        self.must(self.source, "key import pem --path transport.pem --label transport-public "
                               "--key-type-class rsa-public --attributes wrap=true")

    def must(self, cluster, *lines, user="alice"):
        """Runs the command lines in one session, asserts that they succeed, and returns each response's data."""
        role = "admin" if user == "admin" else "crypto-user"
        result = self.estate.session(f"login --username {user} --role {role} --password {PASSWORD}", *lines,
                                     words=["--cluster-id", cluster])
        self.assertEqual([answer["error_code"] for answer in result.answers], [0] * (1 + len(lines)), str(result))
        return [answer["data"] for answer in result.answers[1:]]

    def make(self, line):
        return self.must(self.source, line)[0]["key"]["key-reference"]

    def wrap(self, label):
        self.must(self.source, f"key wrap rsa-aes --payload-filter attr.label={label} "
                               f"--wrapping-filter attr.label=transport-public {RSA_AES} --path {label}.wrapped")

    def unwrap(self, wrapped, label, options="", *, kind="aes", user="alice"):
        """Unwraps a key into the destination cluster, and returns its new key reference."""
        line = (f"key unwrap rsa-aes --key-type-class {kind} --label {label} --filter attr.label=transport-private "
                f"{RSA_AES} --data-path {wrapped}.wrapped {options}")
        return self.must(self.destination, line, user=user)[0]["key"]["key-reference"]

    def move(self, label, options="", **more):
        self.wrap(label)
        return self.unwrap(label, label, options, **more)

    def compare(self, *words):
        return self.estate.lab_verdict("compare", "--source-cluster-id", self.source, "--destination-cluster-id",
                                       self.destination, "--delete", *words).data

    def differences(self, *words):
        return [each for each in self.compare(*words)["differences"] if each.get("label") not in TRANSPORT]

    def fix(self):
        """Runs each suggested command once, and returns the remaining differences."""
        for each in self.differences():
            if "command" in each:
                self.must(self.destination, each["command"], user=each.get("run-by", "admin"))
        left = self.differences()
        self.assertEqual([each for each in left if "command" in each], [])
        return left


class UnrelatedTest(MovingTest):
    def setUp(self):
        self.prepare("empty_strangers")

    def test_complete_migration_has_no_differences(self):
        self.must(self.source, f"{AES} data --share-crypto-users bob --attributes encrypt=true id=0x01",
                  "key generate-asymmetric-pair ec --curve secp256r1 --public-label pub --private-label priv",
                  "key generate-file --encoding pem --path pub.pem --filter attr.label=pub")
        self.move("data", "--share-crypto-users bob --attributes encrypt=true id=0x01")
        self.move("priv", kind="ec-private")
        self.must(self.destination, "key import pem --path pub.pem --label pub --key-type-class ec-public")
        for cluster, labels in ((self.source, TRANSPORT[:1]), (self.destination, TRANSPORT)):
            self.must(cluster, *(f"key delete --filter attr.label={label}" for label in labels))
        self.estate.lab_command("snapshot", "save", "now")
        for words in ([], ["--source-snapshot", "now"]):
            data = self.compare(*words)
            self.assertEqual((data["differences"], data["paired-by"], data["paired-keys"]), ([], "material", 3))

    def test_public_key_is_not_matched_with_its_private_key(self):
        only_there, = (each for each in self.compare()["differences"] if each["kind"] == "key")
        self.assertEqual((only_there["label"], only_there["source"]), ("transport-private", "absent"))

    def test_missing_key_suggests_the_plan_command(self):
        self.make(f"{AES} data")
        missing, = self.differences()
        self.assertIn(f"localhsm plan --source-cluster-id {self.source} --destination-cluster-id {self.destination}",
                      missing["reason"])

    def test_suggested_commands_fix_a_key_with_a_new_reference(self):
        old = self.make(f"{AES} data --share-crypto-users bob --attributes encrypt=true destroyable=false")
        self.wrap("data")
        new = self.unwrap("data", "other")
        self.must(self.source, f"key set-attribute --filter key-reference={old} --name trusted --value true",
                  user="admin")
        self.must(self.source, *(f"key set-attribute --filter key-reference={old} {change}" for change in (
            "--name wrap-with-trusted --value true", "--name modifiable --value false")))
        found = self.differences()
        self.assertEqual([each["member"] for each in found],
                         ["label", "encrypt", "destroyable", "trusted", "wrap-with-trusted", "modifiable", "bob"])
        self.assertEqual({(each["name"], each["destination-key-reference"]) for each in found}, {(old, new)})
        self.assertEqual(self.fix(), [])

    def test_key_with_a_different_owner_has_no_repair_command(self):
        self.make(f"{AES} data --share-crypto-users bob")
        self.wrap("data")
        self.unwrap("data", "data", user="bob")
        self.assertEqual([(each["kind"], "command" in each) for each in self.fix()],
                         [("owner", False), ("sharee", False)])

    def test_lost_key_quorum_values_are_reported(self):
        """Swaps the source and destination, because wrapping a key that has a quorum would require approvals."""
        self.make(f"{AES} data")
        self.move("data", "--share-crypto-users bob --manage-key-quorum-value 2 --use-key-quorum-value 2")
        self.source, self.destination = self.destination, self.source
        self.assertEqual([(each["member"], each["source"], each["destination"]) for each in self.fix()],
                         [("manage-key-quorum-value", "2", "0"), ("use-key-quorum-value", "2", "0")])

    def test_key_with_the_wrong_type_is_reported_and_kept_deletable(self):
        self.make("key generate-symmetric generic-secret --key-length-bytes 24 --label data "
                  "--attributes destroyable=false")
        self.move("data", kind="aes")
        wrong, held = self.fix()
        self.assertEqual((wrong["member"], wrong["source"], wrong["destination"]),
                         ("key-type", "generic-secret", "aes"))
        self.assertIn("--key-type-class", wrong["reason"])
        self.assertIn("Fix those differences first", held["reason"])

    def test_closest_copy_is_matched_and_other_copies_are_kept(self):
        old = self.make(f"{AES} data")
        self.wrap("data")
        extra = {self.unwrap("data", "other"), self.unwrap("data", "data", user="bob"),
                 self.unwrap("data", "data", "--attributes encrypt=true")}
        self.unwrap("data", "data")
        found = self.fix()
        self.assertEqual({(each["kind"], each["name"]) for each in found}, {("key", name) for name in extra})
        for each in found:
            self.assertIn(f"same key material as key {old}", each["reason"])
        # Without --delete, a key that only the destination has gets a warning instead of a command.
        self.make(f"{AES} unique")
        self.source, self.destination = self.destination, self.source
        reversed_ = self.estate.lab_verdict("compare", "--source-cluster-id", self.source, "--destination-cluster-id",
                                            self.destination).data["differences"]
        unique, = (each for each in reversed_ if each.get("label") == "unique")
        self.assertNotIn("command", unique)
        self.assertIn("would destroy the last copy", unique["reason"])


class ClonesTest(MovingTest):
    def test_clones_match_keys_by_reference_and_keep_a_wrapped_copy(self):
        self.prepare("hsm1_clones")
        old = self.make(f"{AES} data")
        new = self.move("data")
        self.assertEqual(self.compare()["paired-by"], "reference")
        found = {each["name"]: each for each in self.differences()}
        self.assertEqual(set(found), {old, new})
        self.assertIn("key replicate", found[old]["command"])
        self.assertNotIn("command", found[new])
        self.assertIn(f"same key material as key {old}", found[new]["reason"])


if __name__ == "__main__":
    lab.main()
