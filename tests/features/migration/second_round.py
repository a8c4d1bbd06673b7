#!/usr/bin/env python3
"""The second round of a migration: one key has been migrated, and a new plan in the same directory has all keys."""

import json
import pathlib
import random
import re
import shutil
import time

import lab
from lab import PASSWORD
from runbook_case import REGION, ROOT, SOURCE, Inventory, RunbookTest, advised_exclusion, login

ONE_KEY = "--filter", "attr.label=trial"
EXPIRED_AWS = """#!/bin/sh
[ "$1" = --version ] || { echo "An error occurred (ExpiredTokenException)" >&2; exit 254; }
PATH=${PATH#*:}
exec aws "$@"
"""


class Case(RunbookTest):
    def setUp(self):
        inventory = Inventory(random.Random(1), 1, "hsm2m.medium")
        inventory.users[1]["quorum"] = []
        inventory.add("trial")
        inventory.add("cards")
        self.make_estate(inventory)


class OptionsTest(Case):
    def policy(self, name):
        """Returns the option for a key policy whose statement has this name."""
        return "--key-policy", self.estate.write(f"{name}.json", json.dumps({"Version": "2012-10-17", "Statement": [{
            "Sid": name, "Effect": "Allow", "Action": "kms:*", "Resource": "*",
            "Principal": {"AWS": "arn:aws:iam::111122223333:root"}}]}))

    def approved(self, *options):
        page = self.migrate("--preflight", *options).stdout
        return *options, "--approve", re.search(r"pass --approve (\w+)", page)[1]

    def finish_first_round(self, *options, is_approved=False):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate(*(self.approved(*options) if is_approved else options))
        self.make_plan("--to", "kms")

    def stop_in_preflight(self, *options):
        shim = self.estate.read("shims/aws")
        self.estate.write("shims/aws", EXPIRED_AWS)
        self.assertIn("ExpiredTokenException", self.migrate(*options, status=1).stderr)
        self.estate.write("shims/aws", shim)

    def assertSecondKeyHasPolicy(self, name):
        keys = self.kms_keys()
        self.assertEqual(len(keys), 2)
        policy = self.aws("kms", "get-key-policy", "--key-id", *keys[max(keys)], "--policy-name", "default")["Policy"]
        self.assertEqual(json.loads(policy)["Statement"][0]["Sid"], name)

    def test_the_options_of_a_stopped_run_are_inherited(self):
        self.finish_first_round()
        self.stop_in_preflight(*self.approved(*self.policy("Signed")))
        self.assertIn("won't inherit this run's values of these options: --key-policy.",
                      self.migrate(*self.policy("Refused"), status=1).stderr)
        self.migrate()
        self.assertSecondKeyHasPolicy("Signed")

    def test_a_stopped_run_neither_replaces_an_accepted_option_nor_loses_its_own(self):
        self.finish_first_round(*self.policy("First"))
        self.stop_in_preflight(*self.policy("Second"))
        self.assertIn("Pass these options again: --key-policy.", self.migrate(status=1).stderr)
        self.migrate(*self.policy("Second"))
        self.assertSecondKeyHasPolicy("Second")

    def test_new_terms_replace_the_options_of_stopped_runs(self):
        self.finish_first_round()
        self.stop_in_preflight(*self.policy("Wrong"), "--approve", "0" * 32)
        self.stop_in_preflight(*self.policy("Right"), "--new-terms")
        self.migrate()
        self.assertSecondKeyHasPolicy("Right")

    def test_a_stopped_run_chooses_the_destination_only_until_a_cluster_is_created(self):
        self.make_plan("--to", "cluster", "--unrelated", *ONE_KEY)
        for when, status, announcement in (("KILL_BEFORE", 1, "inherits '--destination-cluster-id'"),
                                           ("KILL_AFTER", 0, "ignores the destination")):
            self.migrate("--new-terms", status=137, env={"KILL_PATTERN": "create-cluster", when: "1"})
            self.stop_in_preflight("--destination-cluster-id", "cluster-aaaaaaaaaaa")
            result = self.migrate(status=status, adds_ca=status == 0)
            self.assertIn(announcement, result.stdout + result.stderr)
        self.assertEqual(len(self.keys(self.new_cluster())), 1)

    def test_the_first_approval_stops_a_migration_but_not_a_dry_run(self):
        self.finish_first_round(is_approved=True)
        self.assertIn("kms create-key", self.migrate("--dry-run").stdout)
        for options in (), ("--dry-run", "--approve", "0" * 32):
            self.assertIn("differ from the terms", self.migrate(*options, status=1).stderr)
        self.assertEqual(len(self.kms_keys()), 1)


class LabelsTest(Case):
    def setUp(self):
        super().setUp()
        self.other = self.add_cluster()
        self.run_new_plan(*ONE_KEY)
        (self.copy,), self.original = self.keys(self.other), min(self.before)

    def run_new_plan(self, *options, status=0):
        self.make_plan("--destination-cluster-id", self.other, *options)
        return self.migrate(status=status)

    def change(self, cluster, reference, name, value):
        self.estate.ask("key", "set-attribute", "--filter", f"key-reference={reference}", "--name", name, "--value",
                        value, "--cluster-id", cluster, as_user=login("user0"))

    def test_after_a_rotation_by_label_the_retired_copy_is_changed_and_not_copied_again(self):
        retirement = ("label", " =retired"), ("encrypt", "false")
        for name, value in retirement:
            self.change(SOURCE, self.original, name, value)
        self.change(SOURCE, max(self.before), "label", "trial")
        result = self.run_new_plan(status=1)
        self.assertRegex(result.stderr, f"Stop: .* same labels as keys to migrate.*\n +{self.copy} ")
        self.change(self.other, self.copy, "label", "old")
        result = self.migrate(status=1)
        self.assertIn("Change the migrated key to match the original", result.stderr)
        self.assertNotIn("--repair", result.stdout + result.stderr)
        self.assertEqual(self.rows()[self.original]["label"], "' =retired")
        for name, value in retirement:
            self.change(self.other, self.copy, name, value)
        self.verify(self.migrate())
        self.assertMigrated()

    def test_a_new_hmac_key_with_a_reused_reference_is_migrated_from_a_new_directory(self):
        """The simulator doesn't reuse references, so this test changes the reference in the record instead."""
        old, new = (self.estate.ask("key", "generate-symmetric", "generic-secret", "--label", label, "--cluster-id",
                                    SOURCE, "--key-length-bytes", "32", as_user=login("user0"))["key"]["key-reference"]
                    for label in ("old", "new"))
        self.run_new_plan("--filter", "attr.label=old")
        record, = self.book.glob("state/finished-*")
        record.write_text(record.read_text().replace(old, new))
        self.assertIn("plan into a new directory", self.run_new_plan("--filter", "attr.label=new", status=1).stderr)
        shutil.rmtree(self.book)
        self.run_new_plan("--filter", "attr.label=new")
        self.assertEqual(self.rows()[new]["proof"], "witness")

    def test_a_deleted_copy_whose_reference_was_reused_is_migrated_from_a_new_directory(self):
        def generate(cluster, label):
            return self.estate.ask("key", "generate-symmetric", "generic-secret", "--label", label, "--cluster-id",
                                   cluster, "--key-length-bytes", "32", as_user=login("user0"))["key"]["key-reference"]

        original, stranger = generate(SOURCE, "seal"), generate(self.other, "stranger")
        self.run_new_plan("--filter", "attr.label=seal")
        copy = self.rows()[original]["new-reference"]
        self.estate.ask("key", "delete", "--filter", f"key-reference={copy}", "--cluster-id", self.other,
                        as_user=login("user0"))
        record, = self.book.glob("state/finished-*")
        record.write_text(record.read_text().replace(f" {copy} ", f" {stranger} "))
        self.assertRegex(self.run_new_plan("--filter", "attr.label=seal", status=1).stderr,
                         "if the copy was deleted, don't change .* plan into a new directory")
        shutil.rmtree(self.book)
        self.run_new_plan("--filter", "attr.label=seal")
        self.assertEqual(self.rows()[original]["proof"], "witness")
        self.assertNotEqual(self.rows()[original]["new-reference"], stranger)

    def test_a_replaced_key_can_be_relabeled_and_excluded(self):
        self.estate.ask("key", "generate-symmetric", "aes", "--label", "trial", "--key-length-bytes", "32",
                        "--cluster-id", self.other, as_user=login("user0"))
        errors = self.migrate(status=1).stderr
        advice = re.search(r"--leave-key KEY'.\n.*migrated key (0x\w+), original (0x\w+)", errors)
        self.change(self.other, advice[1], "label", "retired")
        self.verify(self.run_new_plan("--leave-key", advice[2]))


class QuorumAdviceTest(RunbookTest):
    def test_the_migration_is_complete_once_the_advice_is_followed_or_the_quorum_is_excluded(self):
        inventory = Inventory(random.Random(1), 1, "hsm2m.medium")
        inventory.add("trial")
        self.make_estate(inventory)
        self.estate.ask("user", "create", "--username", "officer", "--role", "admin", "--password", PASSWORD,
                        as_user=login("admin"))
        self.credentials += f"admin officer:{PASSWORD}\n"
        self.estate.lab_command("approve", "--register", f"admin:{PASSWORD}", "--register", f"officer:{PASSWORD}")
        services = ["user", "cluster", "quorum"]
        for service in services:
            self.estate.ask("quorum", "token-sign", "set-quorum-value", "--service", service, "--value", "2",
                            as_user=login("admin"))
        other = self.add_cluster()
        self.make_plan("--destination-cluster-id", other)
        self.migrate("--dry-run")
        approval = re.search(r"--approve \w+", self.migrate("--preflight").stdout)[0].split()
        output = self.migrate(*approval, status=1)
        self.assertIn("Migration incomplete. The keys were migrated", output.stdout)
        self.verify(output, status=1)
        commands = re.findall("(?m)quorum token-sign set-quorum-value .*$", output.stdout)
        self.assertEqual([command.split()[4] for command in commands], services)
        self.make_plan("--destination-cluster-id", other, *re.search("--leave-setting .*", output.stdout)[0].split())
        self.verify(self.migrate("--new-terms"))
        self.make_plan("--destination-cluster-id", other)
        for command in commands:
            self.estate.ask(*command.split(), "--cluster-id", other, as_user=login("admin"))
        self.verify(self.migrate())


class LeftBehindTest(RunbookTest):
    def setUp(self):
        inventory = Inventory(random.Random(1), 1, "hsm2m.medium")
        inventory.add("trial")
        inventory.add("cards")
        for label in "root", "seal":
            inventory.add(label, extractable=False)
        self.make_estate(inventory)
        self.other = self.add_cluster()

    def test_the_preflight_stops_and_prints_one_option(self):
        self.make_plan("--destination-cluster-id", self.other)
        output = self.migrate(status=1)
        self.assertRegex(output.stderr, 'extractable.*\n +0x\\w+ "root"\n +0x\\w+ "seal"\n')
        self.assertEqual(self.count_calls("user create"), 0)
        self.make_plan("--destination-cluster-id", self.other, *advised_exclusion(output))
        self.assertEqual(self.verify(self.migrate())["counts"]["key-outcomes"]["excluded"], 2)

    def test_a_filter_must_match_a_key(self):
        self.make_plan("--destination-cluster-id", self.other, "--filter", "attr.label=crads")
        self.assertIn("filter matches no key", self.migrate(status=1).stderr)

    def test_an_exclusion_does_not_cover_a_new_key_with_the_same_reference(self):
        """The simulator doesn't reuse references, so this test changes the plan's record of the old key instead."""
        self.make_plan("--destination-cluster-id", self.other, "--leave-key", "root", "seal")
        self.planned(False)[0]["key-type"] = "des3"
        (self.book / "plan.json").write_text(json.dumps(self.plan))
        self.assertRegex(self.migrate(status=1).stderr, 'has new keys.*\n.*"root" of user0\n')
        output = self.migrate("--allow-new-keys")
        counts = "2 of 5 keys were migrated, and 2 exist only on the source"
        self.assertIn(counts, output.stdout)
        self.assertIn(counts, self.verify(output)["summary"])

    def test_a_copy_that_is_deleted_during_the_run_fails_it(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate()
        (imported,), = self.kms_keys().values()
        self.estate.ask("key", "set-attribute", "--filter", "attr.label=trial", "--name", "extractable", "--value",
                        "false", "--cluster-id", SOURCE, as_user=login("user0"))
        self.make_plan("--to", "kms", "--leave-key", "root", "seal")
        output = self.migrate(status=1, env={
            "HOOK_PATTERN": "create-key",
            "BEFORE": f"localhsm kms schedule-key-deletion --region {REGION} --key-id {imported}"})
        self.assertEqual(advised_exclusion(output), ["--leave-key", min(self.before)])
        self.assertEqual([row["label"] for row in self.verify(output, status=1)["keys"] if row["fails"]], ["trial"])


class RehearsalTest(lab.LabTest):
    """The estate 'real' stands for an AWS account, in which an HMAC key has been migrated to an unrelated cluster."""

    def setUp(self):
        self.lab.cache_runbook_bytecode()
        self.real = lab.Estate(self.lab, "real")
        self.real.lab_command("set", "password-cost", "fast")
        self.real.lab_command("set", "lag", "none")
        self.source = self.real.up("source", "--crypto-user", f"alice:{PASSWORD}")["cluster-id"]
        self.other = self.real.up("other")["cluster-id"]
        self.people = self.real.write("people", f"admin admin:{PASSWORD}\ncrypto-user alice:{PASSWORD}\n")

    def on(self, cluster, line):
        return self.real.ask("key", *line.split(), "--cluster-id", cluster, as_user=lab.ALICE)

    def migrate(self, estate, book):
        return estate.run("localhsm", "run", "--", "bash", self.real.path(f"{book}/migrate.sh"), "--rehearsal",
                          "--credentials", self.people)

    def collect(self, directory):
        self.real.run("localhsm", "run", "--", "sh", str(ROOT / "scripts" / "collect"), "--cluster-id", self.source,
                      "--cluster-id", self.other, "--credentials", self.people, directory, check=True)

    def verify(self, inventory, *options):
        return self.real.run("localhsm", "verify", "--plan", "book/plan.json", "--inventory", inventory, *options)

    def test_a_twin_assumes_that_an_hmac_key_was_migrated_but_proves_nothing_about_the_real_key(self):
        generate = "generate-symmetric generic-secret --label mac --key-length-bytes 32"
        self.on(self.source, generate)
        self.real.lab_command("plan", self.source, self.other, "--runbook", "first")
        self.assertEqual(self.migrate(self.real, "first").status, 0)
        self.on(self.source, "delete --filter attr.label=mac")
        self.on(self.source, generate)
        self.collect("before")
        self.real.lab_command("plan", self.source, self.other, "--inventory", "before", "--runbook", "book")

        twin = lab.Estate(self.lab, "twin")
        twin.lab_command("set", "password-cost", "fast")
        notes = twin.lab_command("twin", self.real.path("before"), "--password", PASSWORD).data["differences"]
        self.assertIn("generic secret keys", [note["what"] for note in notes])
        result = self.migrate(twin, "book")
        self.assertEqual(result.status, 0, str(result))
        self.assertEqual(twin.ask("key", "list", "--cluster-id", self.other, as_user=lab.ALICE)["total_key_count"], 1)
        self.assertEqual(self.verify("book/lists-rehearsal").status, 0)

        shutil.copytree(self.real.path("before"), self.real.path("lists-rehearsal"))
        for inventory in "before", "lists-rehearsal":
            self.assertEqual([key["end"] for key in self.verify(inventory).data["keys"] if key["planned"]], ["gap"])
        results = list(pathlib.Path(self.real.path("book")).glob("*.csv"))
        self.assertEqual(len(results), 3)
        for path in *results, shutil.copy(results[0], self.real.path("renamed.csv")):
            self.assertRefused(self.verify("before", "--results", str(path)))
        shutil.copytree(self.real.path("book"), self.real.path("audit"), ignore=shutil.ignore_patterns("state"))
        without_state = self.real.run("localhsm", "verify", "--plan", "audit/plan.json", "--inventory", "before")
        self.assertEqual([key["end"] for key in without_state.data["keys"] if key["planned"]], ["gap"])

        self.on(self.other, "set-attribute --filter attr.label=mac --name label --value retired")
        self.assertEqual(self.migrate(self.real, "book").status, 0)
        self.collect("after")
        self.assertEqual(self.verify("after").status, 0)
        self.migrate(twin, "book")
        self.assertEqual(self.verify("book/lists-rehearsal-2").status, 0)


class EarlierCopiesTest(Case):
    def change(self, cluster, label, command="set-attribute --name extractable --value false"):
        self.estate.ask("key", *command.split(), "--filter", f"attr.label={label}", "--cluster-id", cluster,
                        as_user=login("user0"))

    def assertCounts(self, status, counts):
        """Asserts that the runbook and 'localhsm verify' agree, and returns the runbook's output."""
        result = self.migrate(status=status)
        self.assertIn(counts, result.stdout)
        self.assertIn(counts.replace(". ", "; "), self.verify(result, status)["summary"])
        return result.stdout

    def test_a_new_plan_for_a_new_cluster_compares_the_earlier_copies(self):
        self.estate.ask("key", "generate-symmetric", "generic-secret", "--label", "mac", "--key-length-bytes", "32",
                        as_user=login("user0"))
        self.make_plan("--to", "cluster", "--unrelated")
        self.migrate()
        other = self.new_cluster()
        self.change(SOURCE, "mac")
        self.change(SOURCE, "cards")
        self.change(SOURCE, "trial", "delete")
        self.make_plan("--to", "cluster", "--unrelated", "--leave-key", "cards")
        self.assertCounts(1, "0 of 2 keys were migrated. 1 key was excluded. 1 key failed")
        for label in "mac", "cards":
            self.change(other, label)
        self.assertRegex(self.assertCounts(0, "2 of 2 keys were migrated. 1 migrated key passed verification"),
                         "doesn't have their originals.*\n.*trial")
        self.make_plan("--destination-cluster-id", other)
        self.change(other, "cards", "delete")
        output = self.migrate(status=1)
        self.assertRegex(output.stderr, 'which the destination no longer has.\n +0x\\w+ "cards"\nStop')
        self.make_plan("--destination-cluster-id", other, *advised_exclusion(output))
        self.assertCounts(0, "1 key was excluded")

    def test_a_restored_copy_without_a_check_value_is_compared(self):
        self.estate.ask("key", "generate-symmetric", "generic-secret", "--label", "mac", "--key-length-bytes", "32",
                        as_user=login("user0"))
        self.make_plan("--to", "cluster")
        self.migrate()
        self.change(SOURCE, "mac")
        self.make_plan("--to", "cluster", *ONE_KEY)
        self.assertRegex(self.migrate().stdout, r'(?s)2 of 3 keys were migrated\. .*"mac" \(extractable')

    def test_a_kms_key_counts_as_a_copy_only_if_it_has_key_material(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate()
        (first,), = self.kms_keys().values()
        self.make_plan("--to", "kms", "--filter", "attr.label=cards")
        self.assertCounts(0, "2 of 2 keys were migrated. 1 migrated key passed verification")
        self.aws("kms", "delete-imported-key-material", "--key-id", first)
        self.make_plan("--to", "kms")
        self.assertCounts(1, "1 of 2 keys was migrated, and 1 exists only on the source")

    def test_a_kms_key_with_an_edited_description_is_still_a_copy(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate()
        (first,), = self.kms_keys().values()
        self.estate.lab_command("kms", "update-key-description", "--key-id", first, "--description", "Production",
                                "--region", REGION)
        self.make_plan("--to", "kms", "--filter", "attr.label=cards")
        self.assertCounts(0, "2 of 2 keys were migrated. 1 migrated key passed verification")

    def test_a_kms_key_is_not_a_copy_of_a_later_key_with_the_same_reference(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate()
        (arn,), = self.kms_keys().values()
        record, = (self.book / "state").glob("finished-*")
        recorded = record.read_text()
        self.change(SOURCE, "trial")
        self.change(SOURCE, "trial", "set-attribute --name label --value renamed")
        self.make_plan("--to", "kms", "--leave-key", "cards")
        passed = self.migrate()
        self.assertIn("1 of 2 keys was migrated", self.verify(passed)["summary"])
        # Only the records and the description show which key had the reference at the time of the import.
        for fingerprint in "0" * 16, "-":
            record.write_text(re.sub(r"(key:\w+) \w+", rf"\1 {fingerprint}", recorded))
            self.assertEqual(advised_exclusion(self.migrate(status=1)), ["--leave-key", min(self.before)])
            self.assertIn("0 of 2 keys were migrated", self.verify(passed, status=1)["summary"])
        label = "cl\u00e9 (100%): a/b"
        self.estate.ask("key", "set-attribute", "--filter", "attr.label=renamed", "--name", "label", "--value", label,
                        as_user=login("user0"))
        description = self.aws("kms", "describe-key", "--key-id", arn)["KeyMetadata"]["Description"]
        self.estate.lab_command("kms", "update-key-description", "--key-id", arn, "--region", REGION, "--description",
                                description.replace("trial", "cl%C3%A9 %28100%25%29%3A a%2Fb"))
        self.make_plan("--to", "kms", "--leave-key", "cards")
        self.assertCounts(0, "1 of 2 keys was migrated")

    def import_key_pair(self):
        """Imports the keys "private" and "public", but not "trial", and returns the ARN of the KMS key."""
        inventory = Inventory(random.Random(1), 1, "hsm2m.medium")
        inventory.add_pair("private", "secp256r1")
        inventory.keys[-1]["attributes"]["label"] = "public"
        inventory.add("trial")
        self.make_estate(inventory)
        self.make_plan("--to", "kms", "--leave-key", "trial")
        self.migrate()
        (pair,), = self.kms_keys().values()
        return pair

    def test_an_earlier_import_includes_the_public_key(self):
        pair = self.import_key_pair()
        self.change(SOURCE, "private")
        for options in (), ("--leave-key", "public"), ONE_KEY:
            self.make_plan("--to", "kms", *options)
            self.assertCounts(0, "3 of 3 keys were migrated. 3 migrated keys passed verification")
        self.aws("kms", "delete-imported-key-material", "--key-id", pair)
        self.assertCounts(0, "1 of 3 keys was migrated, and 2 exist only on the source")

    def assertOrphans(self, *arns):
        """Asserts that the migration passes, and that its summary and 'localhsm verify' name only these KMS keys."""
        result = self.migrate()
        self.assertEqual(re.findall(r"(arn:\S+), imported from key", result.stdout), list(arns))
        self.assertEqual(re.findall(r"(arn:\S+) was imported from key", json.dumps(self.verify(result))), list(arns))

    def test_an_enabled_kms_key_is_reported_once_its_original_is_in_neither_the_plan_nor_the_source(self):
        self.make_plan("--to", "kms")
        self.migrate()
        imported, = self.kms_keys()[min(self.before)]
        self.change(SOURCE, "trial", "delete")
        self.assertOrphans()
        self.make_plan("--to", "kms")
        self.assertOrphans(imported)
        self.estate.lab_command("kms", "disable-key", "--key-id", imported, "--region", REGION)
        self.assertOrphans()

    def test_a_key_pair_with_an_edited_description_is_reported_only_if_its_private_key_is_deleted(self):
        for deleted in "public", "private":
            pair = self.import_key_pair()
            self.estate.lab_command("kms", "update-key-description", "--key-id", pair, "--description", "Production",
                                    "--region", REGION)
            self.change(SOURCE, deleted, "delete")
            self.make_plan("--to", "kms", *ONE_KEY)
            self.assertOrphans(*[pair] if deleted == "private" else [])

    def test_an_expiring_key_pair_fails_only_while_the_plan_relies_on_its_private_key(self):
        target = "--key-id", self.import_key_pair()
        token = self.kms_parameters(target, "RSA_AES_KEY_WRAP_SHA_256")
        with self.wrapping(SOURCE, "kms.pem") as wrap:
            blob = wrap(*(key for key in self.before.values() if key["attributes"]["label"] == "private"), "rsa-aes")
        next_month = str(int(time.time()) + 30 * 86400)
        self.assertTrue(self.kms_imports(target, token, blob, "KEY_MATERIAL_EXPIRES", "--valid-to", next_month))
        self.change(SOURCE, "private")
        self.make_plan("--to", "kms")
        self.assertCounts(1, "1 key can't be migrated. 1 key failed")
        self.make_plan("--to", "kms", "--leave-key", "private")
        self.assertCounts(0, "1 key was excluded. 1 key can't be migrated")
        self.change(SOURCE, "private", "delete")
        self.make_plan("--to", "kms")
        self.assertIn("expires", self.assertCounts(0, "1 migrated key passed verification. 1 key can't be migrated"))

    def test_a_plan_for_another_region_reports_an_unfinished_import(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate(status=137, env={"KILL_PATTERN": "import-key-material", "KILL_AFTER": "1"})
        (imported,), = self.kms_keys().values()
        self.make_plan("--to", "kms", "--region", "us-west-2", "--filter", "attr.label=cards")
        self.assertRegex(self.assertCounts(0, "1 of 2 keys was migrated. 1 key might exist only on the source"),
                         f'"trial": {imported} in kms-{REGION}\n')

    def test_verify_reads_the_records_of_its_own_source(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate()
        self.make_plan("--to", "cluster", "--unrelated", "--filter", "attr.label=cards")
        self.migrate()
        inventory = str(self.book / "first-inventory")
        shutil.copytree(self.book / "lists-rehearsal", inventory)
        plan = shutil.copy(self.book / "plan.json", self.book / "first-plan.json")
        verify = ("localhsm", "verify", "--plan", str(plan), "--inventory", inventory)
        other = self.new_cluster()
        self.estate.lab_command("plan", "--source-cluster-id", other, "--to", "kms", "--region", "us-west-2",
                                "--runbook", str(self.book))
        self.migrate(adds_ca=False)
        result = self.estate.run(*verify, "--destination-cluster-id", other)
        self.assertEqual(re.findall(r"another destination \((.*?)\)", result.stdout), [f"kms-{REGION}"], str(result))

    def test_a_plan_for_another_destination_reports_the_earlier_copies(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate()
        (imported,), = self.kms_keys().values()
        self.change(SOURCE, "trial")
        self.make_plan("--to", "cluster", "--unrelated", "--leave-key", "trial")
        counts = "1 of 2 keys was migrated. 1 key might exist only on the source"
        self.assertRegex(self.assertCounts(0, counts), f'(?s)Don.t delete the source.*"trial": \\S*{imported} in kms-')
        other = self.new_cluster()
        self.make_plan("--to", "kms", *ONE_KEY)
        self.assertRegex(self.assertCounts(0, counts), f'"cards": 0x\\w+ in {other}')
        self.change(SOURCE, "cards", "delete")
        self.make_plan("--to", "kms")
        result = self.migrate()
        self.assertRegex(result.stdout, f"0x\\w+: 0x\\w+ in {other}")
        self.assertIn(f"another destination ({other})", json.dumps(self.verify(result, 0)))

    def test_a_rehearsal_that_a_snapshot_has_undone_leaves_no_other_destination(self):
        self.estate.lab_command("snapshot", "save", "before")
        for destination in ("cluster", "--unrelated"), ("kms",):
            self.make_plan("--to", *destination, *ONE_KEY)
            self.assertCounts(0, "1 of 2 keys was migrated, and 1 exists only on the source")
            self.estate.lab_command("snapshot", "load", "--replace", "before")


class AdminsTest(Case):
    def test_only_an_admin_that_the_runbook_created_needs_no_login(self):
        other = self.add_cluster()
        for cluster, name in (SOURCE, "ours"), (SOURCE, "theirs"), (other, "theirs"):
            self.estate.ask("user", "create", "--username", name, "--role", "admin", "--password", PASSWORD,
                            "--cluster-id", cluster, as_user=login("admin"))
        self.make_plan("--to", "cluster", "--unrelated", *ONE_KEY)
        first = self.migrate("--destination-cluster-id", other,
                             credentials=f"{self.credentials}admin ours:{PASSWORD}\n")
        self.make_plan("--to", "cluster", "--unrelated")
        second = self.migrate("--preflight", status=None, adds_ca=False)
        for result in first, second:
            self.assertEqual(re.findall(r"(\w+) \(admin\): UNCONFIRMED", result.stdout), ["theirs"], str(result))
        self.assertEqual(re.findall(r"Users +(.*): .*theirs", second.stdout), ["already on the destination"])


if __name__ == "__main__":
    lab.main()
