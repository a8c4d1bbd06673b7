#!/usr/bin/env python3
"""Tests the runbook when something happens a second time: another plan, operator, approval request, or login."""

import concurrent.futures
import json
import random
import re
import shlex
import shutil
import sys
import time

import lab
import lists
import recipes
from lab import PASSWORD
from runbook_case import REGION, ROOT, SOURCE, Inventory, RunbookTest, login
from terminal import Terminal

ONE_KEY = "--filter", "attr.label=data"
NEW_CLUSTER = "--to", "cluster", "--unrelated", *ONE_KEY
CUT_OFF = f"localhsm fault set --kind unreachable --cluster-id {SOURCE}"
BRIEF_OUTAGE = f"{CUT_OFF} >/dev/null; localhsm fault clear >/dev/null"


class Case(RunbookTest):
    frozen = None

    def setUp(self):
        if not self.frozen:
            inventory = Inventory(random.Random(2), 1, "hsm2m.medium")
            inventory.users[1]["quorum"] = []
            inventory.users.append(lists.user("ops", "admin"))
            inventory.add("data", wrap_with_trusted=True)
            inventory.add_pair("pair", decrypt=True)
            self.make_estate(inventory).freeze()
            type(self).frozen = self.estate, self.credentials
        self.estate, self.credentials = self.frozen
        self.estate.restore()

    def kill_before(self, pattern, *options, **more):
        return self.migrate(*options, status=137, env={"KILL_PATTERN": pattern, "KILL_BEFORE": "1"}, **more)

    def hsms(self, cluster):
        return self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={cluster}")["Clusters"][0]["Hsms"]

    def run_printed_deletion(self, output):
        self.estate.shell(re.search("localhsm run -- .* delete-hsm .*", output)[0])


class CloneTest(Case):
    @lab.exhaustive
    def test_the_temporary_hsm_of_an_earlier_plan_is_deleted(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.kill_before("delete-hsm")
        self.make_plan("--to", "cluster", "--region", "us-east-2")
        self.assertNotIn("temporary HSM", self.migrate().stdout.partition("Migration complete")[2])
        self.assertEqual(self.count_calls(f"create-hsm --cluster-id {SOURCE}"), 0)
        self.assertMigrated()

    @lab.exhaustive
    def test_a_new_plan_keeps_a_temporary_hsm_that_has_replaced_a_lost_one(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.kill_before("delete-hsm")
        self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", SOURCE, "--hsm-id", lists.hsm(1)["HsmId"])
        remaining = self.hsms(SOURCE)
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.assertIn("needs 2 active HSMs", self.migrate(status=1).stderr)
        self.make_plan("--to", "cluster", "--region", "us-east-2")
        self.assertIn("still has the temporary HSM", self.kill_before("copy-backup").stdout)
        self.assertEqual(self.hsms(SOURCE), remaining)

    @lab.exhaustive
    def test_an_address_from_an_earlier_plan_selects_no_hsm_for_deletion(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.migrate(status=137, env={"KILL_PATTERN": "create-hsm", "KILL_AFTER": "1"})
        self.make_plan("--to", "cluster", "--region", "us-east-2")
        output = self.kill_before("copy-backup").stdout
        self.assertEqual(len(self.hsms(SOURCE)), 3)
        self.run_printed_deletion(output)
        self.assertEqual([hsm["HsmId"] for hsm in self.hsms(SOURCE)], [lists.hsm(each)["HsmId"] for each in (0, 1)])

    @lab.exhaustive
    def test_a_plan_for_an_existing_clone_deletes_only_an_adopted_hsm(self):
        self.make_plan("--to", "cluster")
        self.kill_before("delete-hsm")
        extra, = {hsm["HsmId"] for hsm in self.hsms(SOURCE)} - {lists.hsm(each)["HsmId"] for each in (0, 1)}
        self.estate.lab_command("set", "quota-hsms", "--number", "9")
        self.make_plan("--destination-cluster-id", self.add_cluster("--clone-of", SOURCE))
        self.assertEqual(self.plan["source"]["hsms"], 2)
        self.assertIn("write any new plan to this directory", self.migrate("--preflight").stdout)
        self.assertIn(f"delete-hsm --cluster-id {SOURCE} --hsm-id {extra}", self.migrate().stdout)
        self.assertEqual((self.count_calls("delete-hsm"), len(self.hsms(SOURCE))), (0, 3))
        self.migrate("--adopt", extra)
        self.assertMigrated()

    @lab.exhaustive
    def test_a_plan_for_an_existing_clone_waits_for_the_temporary_hsm_of_an_earlier_plan(self):
        self.other = self.add_cluster("--clone-of", SOURCE)
        self.estate.lab_command("set", "quota-hsms", "--number", "9")
        self.make_plan("--to", "cluster")
        self.estate.lab_command("set", "lag", "realistic")
        self.migrate(status=130, env={"HOOK_PATTERN": "create-hsm", "AFTER": 'kill "$RUNBOOK"'})
        self.make_plan("--destination-cluster-id", self.other)
        self.assertIn("CREATE_IN_PROGRESS", [hsm["State"] for hsm in self.hsms(SOURCE)])
        self.assertIn("This run doesn't delete that HSM", self.migrate("--preflight").stdout)

    @lab.exhaustive
    def test_a_plan_in_a_copy_of_the_directory_does_not_count_the_temporary_hsm(self):
        self.make_plan("--to", "cluster")
        stopped = self.migrate(status=130, env={"HOOK_PATTERN": "create-hsm", "AFTER": 'kill "$RUNBOOK"'})
        self.assertRegex(stopped.stdout, "may still have the temporary HSM.*an up-to-date copy")
        copy = shutil.copytree(self.book, self.estate.path("copy"))
        plan = self.estate.lab_command("plan", "--source-cluster-id", SOURCE, "--to", "cluster", "--runbook", copy).data
        self.assertEqual((len(self.hsms(SOURCE)), plan["destination"]["hsms"]), (3, 2))

    @lab.exhaustive
    def test_a_new_plan_names_an_unfinished_cluster_without_examining_it(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        interrupt = {"HOOK_PATTERN": "create-cluster", "AFTER": 'kill "$RUNBOOK"'}
        self.migrate(status=130, env=interrupt)
        first, = self.aws("cloudhsmv2", "describe-clusters", region="us-west-2")["Clusters"]
        self.make_plan("--to", "cluster", "--region", "us-east-2")
        for status, env in (130, interrupt), (0, {}):
            result = self.migrate(status=status, env=env)
            self.assertRegex(result.stdout, f"other destinations.*\n +{first['ClusterId']}\n(?! )")
            self.assertEqual(self.count_calls("us-west-2"), 0)
        self.assertIn(f"another destination ({first['ClusterId']})", json.dumps(self.verify(result)))

    @lab.exhaustive
    def test_the_printed_commands_replace_the_addresses_of_deleted_hsms(self):
        self.estate.shell(recipes.CERTIFICATES)
        self.estate.ask("cluster", "mtls", "register-trust-anchor", "--path", "root.crt", as_user=login("admin"))
        self.estate.run("configure-cli", "--client-cert-hsm-tls-file", "ssl-client.pem", "--client-key-hsm-tls-file",
                        "ssl-client.key", check=True)
        self.make_plan("--to", "cluster")
        self.migrate()
        clone = self.new_cluster()
        for hsm in self.hsms(clone):
            self.aws("cloudhsmv2", "create-hsm", "--cluster-id", clone, "--availability-zone", hsm["AvailabilityZone"],
                     "--ip-address", re.sub(r"\d+$", "200", hsm["EniIp"]))
            self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", clone, "--hsm-id", hsm["HsmId"])
        before = self.estate.config()
        output = self.migrate("--approval-timeout", "0", status=1).stdout
        self.assertEqual(self.estate.config(), before)
        for command in re.findall("localhsm run -- .*configure-cli .*", output):
            self.estate.shell(command)
        self.migrate("--approval-timeout", "0")
        old, new = ({**config["clusters"][1]["cluster"], "servers": []} for config in (before, self.estate.config()))
        self.assertEqual(new, old)
        self.assertIn("client_key_hsm_tls_path", new)

    @lab.exhaustive
    def test_the_terms_name_the_backup_and_the_subnets_of_the_existing_clone(self):
        def terms(result):
            return re.findall(r"(?m)^. ((?:HSMs|Backup)  .*)", result.stdout)

        self.estate.lab_command("clock", "advance", "--by", "25h")
        backup = "--backup-id", self.aws("cloudhsmv2", "describe-backups")["Backups"][0]["BackupId"]
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        hsms_line, backup_line = terms(self.kill_before("create-hsm", *backup))
        self.assertEqual(terms(self.migrate("--preflight", *backup)), [hsms_line, backup_line])
        result = self.migrate("--preflight", "--backup-id", "backup-aaaaaaaaaaa", "--subnet-ids", "subnet-abcdef01")
        self.assertEqual(terms(result), [hsms_line])
        self.assertCountEqual(re.findall(r"ignores (\S+),", result.stdout), ["--backup-id", "--subnet-ids"])

    @lab.exhaustive
    def test_a_degraded_hsm_stops_the_run_and_is_replaced_in_its_zone(self):
        self.make_plan("--to", "cluster")
        self.migrate(status=137, env={"KILL_PATTERN": "create-hsm", "KILL_AFTER": "3"})
        clone = self.new_cluster()
        self.estate.lab_command("set", "lag", "realistic")  # Otherwise, AWS would replace the HSM at once.
        self.estate.lab_command("fault", "set", "--kind", "tamper", "--hsm-id", self.hsms(clone)[0]["HsmId"])
        stopped = self.migrate(status=1).stderr
        self.assertIn("is DEGRADED", stopped)
        self.estate.lab_command("set", "lag", "none")
        self.run_printed_deletion(stopped)
        self.migrate()
        self.assertEqual(len({hsm["AvailabilityZone"] for hsm in self.hsms(self.new_cluster())}), 2)


class NewClusterTest(Case):
    @lab.exhaustive
    def test_an_approved_run_resumes_while_the_cluster_is_being_created(self):
        self.make_plan(*NEW_CLUSTER)
        approval = "--approve", re.search(r"pass --approve (\w+)", self.migrate("--preflight").stdout)[1]
        self.estate.lab_command("set", "lag", "realistic")
        stopped = self.migrate(*approval, status=130,
                               env={"HOOK_PATTERN": "create-cluster", "AFTER": 'kill "$RUNBOOK"'})
        self.assertIn("is CREATE_IN_PROGRESS", stopped.stdout)
        self.migrate(*approval)
        self.assertMigrated()


class PlanHistoryTest(Case):
    @lab.exhaustive
    def test_plan_recognizes_a_change_and_a_completion_in_the_logs(self):
        """'localhsm plan' searches the logs for phrases, so rewording them would turn off its guard."""
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate(status=130, env={"HOOK_PATTERN": "create-key", "AFTER": 'kill "$RUNBOOK"'})
        refused = self.estate.run("localhsm", "plan", *NEW_CLUSTER, "--runbook", str(self.book))
        self.assertIn("unfinished migration from 'kms' to 'cluster'", refused.stdout)
        self.migrate()
        self.make_plan(*NEW_CLUSTER)


class FirstAdminTest(Case):
    def setUp(self):
        super().setUp()
        self.estate.ask("user", "change-password", "--username", "ops", "--role", "admin", "--password", "0ps-passw0rd",
                        as_user=login("admin"))
        self.credentials = self.credentials.replace(f"ops:{PASSWORD}", "ops:0ps-passw0rd")
        self.without_admin = self.credentials.replace(f"admin admin:{PASSWORD}\n", "")
        self.make_plan(*NEW_CLUSTER)

    def forget_password_owner(self):
        """Makes the directory look like that of an earlier release."""
        next(self.book.glob("state/*/activated-as")).unlink()

    @lab.exhaustive
    def test_a_rerun_does_not_try_the_password_of_another_admin(self):
        self.migrate(status=130, env={"HOOK_PATTERN": "user create", "AFTER": 'kill "$RUNBOOK"'})
        self.migrate("--dry-run", credentials=self.without_admin)
        self.assertEqual(self.count_calls("--username admin"), 0)
        self.forget_password_owner()
        self.migrate(credentials=self.without_admin)
        self.assertEqual(self.count_calls("--username admin"), 0)

    @lab.exhaustive
    def test_an_approved_run_resumes_with_the_password_that_it_borrowed(self):
        for status, signal in (130, "TERM"), (137, "KILL"):
            self.setUp()
            terms = self.migrate("--preflight", credentials=self.without_admin).stdout
            digest = re.search(r"pass --approve (\w+)", terms)
            self.migrate("--approve", digest[1], credentials=self.without_admin, status=status,
                         env={"HOOK_PATTERN": "cluster activate", "AFTER": f'kill -{signal} "$RUNBOOK"'})
            self.kill_before("user create", credentials=self.without_admin)
            self.forget_password_owner()
            self.migrate(credentials=self.without_admin)


class KmsTest(Case):
    def migrate_for(self, usage):
        """Returns the ARN of the KMS key that the results name for both keys of the pair."""
        self.make_plan("--to", "kms", "--filter", "attr.label=pair", "--key-usage", usage)
        self.verify(self.migrate())
        arn, = {row["new-reference"] for row in self.rows().values()}
        self.assertEqual(self.aws("kms", "describe-key", "--key-id", arn)["KeyMetadata"]["KeyUsage"], usage)
        return arn

    @lab.exhaustive
    def test_a_new_key_usage_gets_another_kms_key(self):
        self.assertNotEqual(self.migrate_for("SIGN_VERIFY"), self.migrate_for("ENCRYPT_DECRYPT"))

    @lab.exhaustive
    def test_each_key_usage_gets_one_kms_key_unless_the_key_was_revoked(self):
        signing_key = self.migrate_for("SIGN_VERIFY")
        self.migrate_for("ENCRYPT_DECRYPT")
        self.assertEqual(self.migrate_for("SIGN_VERIFY"), signing_key)
        self.estate.lab_command("kms", "disable-key", "--key-id", signing_key, "--region", REGION)
        self.make_plan("--to", "kms", "--filter", "attr.label=pair", "--key-usage", "ENCRYPT_DECRYPT")
        self.follow_advice(self.migrate(status=1))

    @lab.exhaustive
    def test_a_kms_key_is_a_copy_of_an_excluded_key_only_if_it_has_the_same_public_key(self):
        inventory = Inventory(random.Random(2), 1, "hsm2m.medium")
        inventory.add_pair("other", "secp256r1")
        inventory.add_pair("pair", "secp256r1")
        inventory.add("data")
        self.make_estate(inventory)
        key = "--key-id", self.migrate_for("SIGN_VERIFY")
        description = self.aws("kms", "describe-key", *key)["KeyMetadata"]["Description"]
        self.make_plan("--to", "kms", *ONE_KEY)
        self.assertIn("3 migrated keys passed verification", self.migrate().stdout)
        self.estate.lab_command("kms", "update-key-description", *key, "--region", REGION, "--description",
                                re.sub(r"0x\w+", inventory.keys[0]["key-reference"], description))
        # The KMS key never counts as a copy of "other". It counts for both keys of "pair" while any record names it.
        for pattern, counts in (("state/*/keys-kms", "3 of 5 keys were migrated, and 2 exist only on the source"),
                                ("state/finished-*", "1 of 5 keys was migrated, and 4 exist only on the source")):
            record, = self.book.glob(pattern)
            record.write_text(re.sub(f".* {key[1]}\\b.*\n", "", record.read_text()))
            result = self.migrate()
            self.assertIn(counts, result.stdout)
            self.assertIn(counts, self.verify(result)["summary"])

    @lab.exhaustive
    def test_a_refused_run_does_not_delete_an_adopted_key(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        theirs = self.estate.ask("key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label",
                                 "localhsm-migrate-user0", "--attributes", f"id=0x{'ab' * 24}",
                                 as_user=login("user0"))["key"]["key-reference"]
        self.assertIn("terms differ", self.migrate("--approve", "0" * 32, "--adopt", theirs, status=1).stderr)
        self.assertIn(theirs, self.keys(SOURCE))

    @lab.exhaustive
    def test_the_owner_and_the_admin_log_in_again_after_an_outage(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate(env={"HOOK_PATTERN": "key import pem|key wrap", "HOOK_TIMES": "4", "AFTER": BRIEF_OUTAGE})
        self.assertEqual(self.keys(SOURCE), self.before)

    @lab.exhaustive
    def test_the_transport_key_is_deleted_after_an_outage_that_outlasts_the_wait_for_a_login(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.edit_module("waiting", "HSM_ATTEMPTS = 22", "HSM_ATTEMPTS = 3")
        outage = f'case $(tail -n 1 "$CALLS") in *"key wrap"*) {CUT_OFF} ;; *) localhsm fault clear ;; esac'
        self.migrate(status=1, env={"HOOK_PATTERN": "key wrap|hsm-info", "HOOK_TIMES": "99", "BEFORE": outage})
        self.assertEqual(self.keys(SOURCE), self.before)


class ApprovalTest(RunbookTest):
    def await_request(self, running, number):
        """Returns the command that the run printed for a request. The first request has the number 0."""
        while not running.done():
            log = "".join(path.read_text() for path in self.book.glob("*.log"))
            commands = re.findall("(openssl pkeyutl -sign .*)\n", log)
            if len(commands) > number:
                return commands[number]
            time.sleep(0.05)
        raise AssertionError(running.result())

    def sign(self, command, *names):
        keys = shlex.quote(f"{self.estate.home}/user-keys/{SOURCE}")
        return [self.estate.shell(command.replace("PRIVATE_KEY", f"{keys}/{name}.pem").replace("USERNAME", name),
                                  check=False).status for name in names]

    def setUp(self):
        inventory = Inventory(random.Random(2), 3, "hsm2m.medium")
        inventory.add("guarded", "user0", ["user1", "user2"], quorum=2)
        self.make_estate(inventory).shell("mkdir none")
        self.make_plan("--to", "kms")

    @lab.exhaustive
    def test_approvals_work_if_the_client_rejects_the_command_that_tests_a_login(self):
        self.edit_module("client", '("key", "list", "--max-items", "1")', '("key", "list", "--starting-token", "bad")')
        self.migrate("--approval-timeout", "0", run_options=("--fail-on", "never"))

    @lab.exhaustive
    def test_a_printed_command_signs_only_its_request(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(self.migrate, "--signing-keys", "none", "--approval-timeout", "120")
            first = self.await_request(running, 0)
            self.sign(first, "user0", "user1")
            second = self.await_request(running, 1)
            self.assertEqual(self.sign(first, "user2"), [1])
            self.estate.shell(BRIEF_OUTAGE)  # The token ends with the login, so the run needs a third request.
            self.sign(second, "user0", "user1")
            third = self.await_request(running, 2)
            self.sign(third, "user0")
            self.sign(re.sub(r"-[0-9a-f]{16}\.", ".", third), "user0", "user1")  # Scripts use the fixed names.
        running.result()
        log, = self.book.glob("*.log")
        self.assertEqual(re.findall("Signed by: (.*)", log.read_text()), ["user0 user1"] * 2)
        self.assertFalse((self.book / "approval").exists())


class PromptTest(lab.LabTest):
    def test_input_is_discarded_only_after_a_timeout(self):
        code = ("from runbook.terminal import prompt; "
                "print([prompt('Passphrase: ', seconds, True) for seconds in (120, 120, 0)]); print([input()])")
        with Terminal([sys.executable, "-B", "-c", code], {}, ROOT / "scripts" / "migrate") as terminal:
            terminal.expect("Passphrase: ")
            terminal.send("one\ntwo\nunfinished")
            terminal.expect(r"\['one', 'two', None\]")
            terminal.line("next")
            self.assertEqual(terminal.expect(r"\['(\w+)'\]")[1], "next")


if __name__ == "__main__":
    lab.main()
