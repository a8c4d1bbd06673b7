#!/usr/bin/env python3
"""The runbook's migration to AWS KMS: which KMS keys it may change, their key policy, and their key material."""

import concurrent.futures
import json
import re
import shutil
import time

import lab
from runbook_case import REGION, SOURCE, SmallEstate, login

ONE_KEY = "--to", "kms", "--filter", "attr.label=data"
POLICY = {"Version": "2012-10-17", "Statement": [{
    "Sid": "Two  spaces", "Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::111122223333:root"},
    "Action": "kms:*", "Resource": "*"}]}


class KmsKeyTest(SmallEstate):
    def setUp(self):
        super().setUp()
        self.make_plan(*ONE_KEY)

    def kms(self, *words):
        return self.estate.lab_command("kms", *words, "--region", REGION)

    def describe(self, arn):
        return self.kms("describe-key", "--key-id", arn).answer["KeyMetadata"]

    def only_key(self):
        key, = self.kms("list-keys").answer["Keys"]
        return key["KeyArn"]

    @lab.exhaustive
    def test_a_new_directory_finds_a_key_by_its_tags_but_must_adopt_it(self):
        self.migrate()
        row, = self.rows().values()
        self.kms("update-key-description", "--key-id", row["new-reference"], "--description", "Payments")
        # Create a decoy KMS key that is tagged with the same key reference, but with a different cluster ID.
        self.kms("create-key", "--origin", "EXTERNAL", "--tags", "TagKey=cloudhsm-cluster-id,TagValue=other",
                 f"TagKey=cloudhsm-key-reference,TagValue={row['old-reference']}")
        shutil.rmtree(self.book)
        self.make_plan(*ONE_KEY)
        output = self.migrate(status=1)
        self.assertEqual(self.count_calls("create-key") + self.count_calls("import"), 0)
        self.verify(self.follow_advice(output))
        self.assertEqual((list(self.rows().values()), self.count_calls("create-key")), ([row], 0))

    def test_someone_elses_empty_key_stays_empty(self):
        self.kms("create-key", "--origin", "EXTERNAL", "--tags", f"TagKey=cloudhsm-cluster-id,TagValue={SOURCE}",
                 f"TagKey=cloudhsm-key-reference,TagValue={self.plan['keys'][0]['key-reference']}")
        theirs = self.only_key()
        self.assertIn("pass --allow-duplicates", self.migrate(status=1).stderr)
        self.verify(self.migrate("--allow-duplicates"))
        self.assertEqual(self.describe(theirs)["KeyState"], "PendingImport")

    @lab.exhaustive
    def test_deleted_material_is_restored_only_if_the_key_is_named(self):
        self.migrate(status=137, env={"KILL_PATTERN": "get-parameters-for-import", "KILL_BEFORE": "2"})
        arn = self.only_key()
        self.kms("delete-imported-key-material", "--key-id", arn)
        for options in [], ["--repair", "all"]:
            output = self.migrate(*options, status=1)
            self.assertEqual(self.describe(arn)["KeyState"], "PendingImport")
        self.follow_advice(output)
        self.assertMigrated()

    @lab.exhaustive
    def test_the_second_import_keeps_the_expiration_time(self):
        self.migrate(status=137, env={"KILL_PATTERN": "get-parameters-for-import", "KILL_BEFORE": "1"})
        arn, reference = self.only_key(), self.plan["keys"][0]["key-reference"]
        self.estate.lab_command("clock", "set", "--time", "2040-01-01")
        self.assertTrue(self.kms_takes(("--key-id", arn), self.secrets(SOURCE, [self.before[reference]])[reference],
                                       "KEY_MATERIAL_EXPIRES", "--valid-to", "2040-06-01T00:00:00Z"))
        valid_to = self.describe(arn)["ValidTo"]
        self.verify(self.migrate(status=1), status=1)
        self.assertEqual((self.count_calls("import-key-material"), self.describe(arn)["ValidTo"]), (1, valid_to))

    @lab.exhaustive
    def test_the_key_policy_is_checked_and_applied(self):
        self.estate.write("policy.json", "{}")
        self.assertIn("no 'Statement'", self.migrate("--key-policy", "policy.json", status=1).stderr)
        self.assertEqual(self.count_calls("create-key"), 0)
        self.estate.write("policy.json", json.dumps(POLICY))
        self.migrate("--key-policy", "policy.json")
        applied = self.kms("get-key-policy", "--key-id", self.only_key(), "--policy-name", "default").answer["Policy"]
        self.assertEqual(json.loads(applied), POLICY)

    @lab.exhaustive
    def test_someone_elses_import_of_a_private_key_is_disclosed(self):
        self.estate.ask("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label", "public",
                        "--private-label", "signer", "--private-attributes", "sign=true", "--cluster-id", SOURCE,
                        as_user=login("user0"))
        self.make_plan("--to", "kms", "--filter", "attr.label=signer")
        self.assertNotIn("didn't create", self.migrate().stdout)
        theirs = self.only_key()
        self.forget_progress()
        self.estate.write("policy.json", json.dumps(POLICY))
        self.assertIn(f"--adopt {theirs}", self.migrate("--key-policy", "policy.json", status=1).stderr)
        for _ in "unfinished", "finished":
            self.assertRegex(self.migrate("--new-terms").stdout,
                             f"didn't create their KMS keys.*\n +key:0x\\w+ is in {theirs}")
            row, = self.rows().values()
            self.assertIn("didn't create the KMS key", row["detail"])
        self.migrate("--repair", f"key:{int(row['old-reference'], 16)}", "--allow-duplicates")
        self.assertNotEqual(self.rows()[row["old-reference"]]["new-reference"], theirs)

    @lab.exhaustive
    def test_an_interrupted_import_stays_revoked(self):
        for revocation in "delete-imported-key-material", "schedule-key-deletion":
            with self.subTest(revocation=revocation):
                self.setUp()
                self.migrate(status=130, env={"HOOK_PATTERN": "import-key-material", "AFTER": 'kill "$RUNBOOK"'})
                self.kms(revocation, "--key-id", self.only_key())
                output = self.migrate(status=1)
                self.assertEqual(self.count_calls("create-key") + self.count_calls("import"), 0)
                self.verify(self.follow_advice(output))

    @lab.exhaustive
    def test_material_is_not_imported_under_the_policy_of_an_earlier_run(self):
        self.migrate(status=137, env={"KILL_PATTERN": "create-key", "KILL_AFTER": "1"})
        arn, options = self.only_key(), ("--key-policy", "policy.json")
        self.estate.write("policy.json", json.dumps(POLICY))
        self.assertIn(f"--adopt {arn}", self.migrate(*options, status=1).stderr)
        self.assertEqual(self.describe(arn)["KeyState"], "PendingImport")
        self.kms("put-key-policy", "--key-id", arn, "--policy-name", "default", "--policy", json.dumps(POLICY))
        self.assertIn("didn't apply --key-policy", self.migrate(*options, "--adopt", arn).stdout)
        self.setUp()
        self.estate.write("policy.json", json.dumps(POLICY))
        self.migrate(*options, status=137, env={"KILL_PATTERN": "create-key", "KILL_AFTER": "1"})
        self.assertNotIn("didn't apply", self.migrate(*options).stdout)

    @lab.exhaustive
    def test_approvers_are_told_what_to_check_and_a_private_key_is_not_sent_as_a_signature(self):
        self.make_plan("--to", "kms", "--filter", "attr.label=guarded")
        self.estate.shell("mkdir none")
        token, signature = self.book / "approval" / "token.bin", self.book / "approval" / "user0.sig"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(self.migrate, "--signing-keys", "none", "--approval-timeout", "600", status=1)
            while not running.done() and not token.exists():
                time.sleep(0.05)
            request = (token.parent / "request.txt").read_text()
            reference, fingerprint = re.search(r"(?s)Wrapping key: (\w+).*SHA-256 (\w+)", request).groups()
            self.estate.ask("key", "generate-file", "--encoding", "pem", "--path", "FILE", "--filter",
                            f"key-reference={reference}", "--cluster-id", SOURCE, as_user=login("user0"))
            checks = [self.estate.shell(command.replace("aws kms", "localhsm kms")).stdout
                      for command in re.findall(": ((?:openssl|aws) .*)", request)]
            shutil.copyfile(f"{self.estate.home}/user-keys/{SOURCE}/user0.pem", signature)
        self.assertEqual((checks[0].split()[0], list(json.loads(checks[1]))[0]), (fingerprint, "Policy"))
        self.assertIn("user0.sig contains a private key", running.result().stderr)
        self.assertEqual(self.count_calls("key wrap"), 0)

    @lab.exhaustive
    def test_a_copied_token_proves_nothing(self):
        self.migrate(status=137, env={"KILL_PATTERN": "create-key", "KILL_AFTER": "1"})
        ours = self.only_key()
        tags = json.dumps(self.kms("list-resource-tags", "--key-id", ours).answer["Tags"])
        theirs = self.kms("create-key", "--origin", "EXTERNAL", "--tags", tags).answer["KeyMetadata"]["Arn"]
        self.assertIn("Several KMS keys have the tag", self.migrate(status=1).stderr)
        self.assertEqual(self.count_calls("import"), 0)
        self.migrate("--adopt", ours)
        self.assertEqual([self.describe(arn)["KeyState"] for arn in (ours, theirs)], ["Enabled", "PendingImport"])

    @lab.exhaustive
    def test_the_gate_blocks_a_bug_that_would_break_a_rule(self):
        self.migrate()
        reference = self.plan["keys"][0]["key-reference"]
        last_step = "self._kms_keys.find_earlier_keys()"
        for words, precondition, message in (
                (f"'delete', '--filter', 'key-reference={reference}'", "'', '', lambda: True", "isn't allowed to"),
                ("'set-attribute', '--filter', 'key-reference=0x1'", "'', '', lambda: True", "isn't allowed to"),
                ("'set-attribute'", f"'key:{reference}', '', lambda: True", "has already finished"),
                ("'set-attribute'", "'', 'It is so.', lambda: False", "precondition is not true: It is so.")):
            with self.subTest(words=words, precondition=precondition):
                call = f"self.source.account('user0').change('key', {words}, only_if=Precondition({precondition}))"
                self.edit_module("to_kms", last_step, call)
                last_step = call
                self.assertIn(message, self.migrate(status=1).stderr)
                self.assertEqual(self.count_calls("key delete") + self.count_calls("set-attribute"), 0)


if __name__ == "__main__":
    lab.main()
