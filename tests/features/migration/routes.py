#!/usr/bin/env python3
"""Runs the runbook once for each migration method. More tests are in the suites 'thorough' and 'exhaustive'."""

import hashlib
import random
import re

import lab
from runbook_case import MOVING, REGION, SOURCE, Inventory, RunbookTest, login

READING = (r"^$|^\S+ (--version|interactive|login|quit|(user|key) '?list|cluster hsm-info)|--generate-cli-skeleton|"
           r"^\S+ (\S+ ){1,2}(describe-|list-|get-enforcement|get-public-key|get-key-policy)")


class RoutesTest(RunbookTest):
    def make_source(self, hsm_type="hsm2m.medium"):
        inventory = Inventory(random.Random(4), 1, hsm_type)
        inventory.users[1]["quorum"] = []
        inventory.add("data")
        inventory.add("trusted only", wrap_with_trusted=True)
        inventory.add_pair("pair", "secp256r1")
        self.make_estate(inventory)

    def assertMoves(self, routes, *options):
        self.make_plan(*options)
        self.assertEqual({row["route"] for row in self.plan["keys"]}, routes)
        self.assertLessEqual(routes, MOVING)
        output = self.migrate()
        self.assertMigrated()
        self.assertTrue(self.verify(output)["complete"])
        self.assertLogged()
        self.assertParsedBefore()

    def assertParsedBefore(self):
        """Asserts that the preflight checks had the AWS CLI parse each modifying call, with all of its options."""
        changes = [call.split()[1:] for call in self.calls if call.startswith("aws") and not re.search(READING, call)]
        parsed = [line.split() for line in self.estate.read("calls.parsed").decode().splitlines()] if changes else []
        for words in changes:
            options = {word for word in words if word.startswith("--")} - {"--query"}
            self.assertTrue(any(each[:2] == words[:2] and options <= set(each) for each in parsed), words)

    def assertLogged(self):
        """Asserts that the log records the tool versions, the file hashes, and every change with its result."""
        log, = (path.read_text() for path in self.book.glob("rehearsal-*.log"))
        self.assertRegex(log, r"\A(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ .*\n)+\Z")
        for name in "migrate.sh", "runbook/gate.py", "plan.json":
            self.assertIn(f"SHA-256 of {name}: {hashlib.sha256((self.book / name).read_bytes()).hexdigest()}", log)
        self.assertRegex(log, r"(?s)Python 3.*cloudhsm-cli \d.*/aws: [^\n]*localhsm \d.*OpenSSL \d.*status 0\n\Z")
        changes = re.findall(r"Z Change (\d+)(?:, as \w+)?: (\S+ \S+ \S+)", log.partition("preflight is over")[2])
        self.assertEqual([change for _, change in changes],
                         [" ".join(call.split()[:3]) for call in self.calls if not re.search(READING, call)])
        self.assertEqual(re.findall(r"Z Result (\d+): done", log), [number for number, _ in changes])
        self.assertNotRegex(log, f"{lab.PASSWORD[:-1]}|[A-Za-z0-9+]{{70}}|--data=(?!DATA)")

    def test_to_an_unrelated_cluster(self):
        self.make_source()
        self.assertMoves({"wrap", "trusted-wrap", "pem"}, "--destination-cluster-id", self.add_cluster())

    def test_to_a_clone_of_an_older_backup(self):
        self.make_source()
        hsm = self.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone", REGION + "a")["Hsm"]
        self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", SOURCE, "--hsm-id", hsm["HsmId"])
        clone = self.add_cluster("--source-backup-id", self.aws(
            "cloudhsmv2", "describe-backups", "--query", "max_by(Backups, &CreateTimestamp).BackupId"))
        self.estate.ask("key", "generate-symmetric", "aes", "--label", "late", "--key-length-bytes", "32",
                        "--cluster-id", SOURCE, as_user=login("user0"))
        self.assertMoves({"replicate"}, "--destination-cluster-id", clone, "--filter", "attr.label=late")

    def test_to_a_new_clone(self):
        self.make_source()
        self.assertMoves({"restore"}, "--to", "cluster", "--region", "us-west-2")

    def test_in_place(self):
        self.make_source("hsm1.medium")
        self.assertMoves({"in-place"}, "--to", "cluster")

    def test_to_kms(self):
        self.make_source()
        self.assertMoves({"kms"}, "--to", "kms", "--filter", "attr.label=data")


if __name__ == "__main__":
    lab.main()
