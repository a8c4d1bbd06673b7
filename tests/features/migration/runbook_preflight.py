#!/usr/bin/env python3
"""Tests that migrate.sh compares the clusters with the plan before it changes anything, and then follows the plan."""

import json
import os
import random
import re
import shutil

import lab
import lists
from lab import PASSWORD
from runbook_case import REGION, REGISTERED, ROOT, SOURCE, Inventory, RunbookTest, SmallEstate, login

HSM = lists.hsm(1)["HsmId"]
NEW_KEY = "key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label"
CHANGES = "create-", "create ", "modify-cluster --cluster-id", "generate-as", "import", "replicate"


class DriftTest(SmallEstate):
    def on_source(self, user, *words):
        return self.estate.ask(*words, "--cluster-id", SOURCE, as_user=login(user))

    def assertUnchanged(self):
        self.assertEqual([text for text in CHANGES if self.count_calls(text)], [])

    @lab.exhaustive
    def test_preflight_reports_all_findings_and_changes_nothing(self):
        self.plan_to_other("data")
        self.assertIn("found no problems", self.migrate("--preflight").stdout)
        self.on_source("user2", *NEW_KEY, "late\x1b[0m")
        self.on_source("user1", "key", "delete", "--filter", "attr.label=shared")
        self.on_source("user0", "key", "set-attribute", "--filter", "attr.label=data", "--name", "sign", "--value",
                       "true")
        self.estate.make_users("late", cluster=SOURCE)
        self.on_source("late", *NEW_KEY, "unlisted")
        self.estate.make_users("user0", cluster=self.other)
        self.on_other("user0", *NEW_KEY, "data")
        output = self.migrate("--preflight", status=1).stdout
        for text in (r'"late\u001b[0m" of user2', '"unlisted"', '"shared" no longer exists',
                     '"data" has changed (sign)', "late is new", "Not checked: These users can't log in",
                     "destination has keys that are not"):
            self.assertIn(text, output)
        self.assertEqual(self.runbook_files(), self.planned_files)
        self.assertUnchanged()

    @lab.exhaustive
    def test_new_keys_stop_the_run_but_changed_keys_fail_individually(self):
        self.plan_to_other()
        self.on_source("user1", *NEW_KEY, "=late")
        self.assertIn("--allow-new-keys", self.migrate(status=1).stderr)
        self.assertUnchanged()
        self.on_source("user1", "key", "unshare", "--filter", "attr.label=shared", "--username", "user2", "--role",
                       "crypto-user")
        self.assertRegex(self.migrate("--allow-new-keys", status=1).stdout,
                         '- These keys are not in the plan.*\n.*"=late"')
        self.assertEqual(self.results(), {"data": "moved", "mac": "moved", "shared": "failed", "guarded": "moved",
                                          "'=late": "left"})

    def test_new_key_is_detected_in_the_key_list_of_a_shared_user(self):
        self.plan_to_other("data")
        self.on_source("user1", *NEW_KEY, "lent", "--share-crypto-users", "user0")
        self.assertIn('"lent"', self.migrate(status=1, credentials=f"crypto-user user0:{PASSWORD}\n").stderr)

    @lab.exhaustive
    def test_paginated_key_list_shows_new_public_keys_of_other_users(self):
        pair = "key generate-asymmetric-pair ec --curve secp256r1 --private-label {0} --public-label {0}"
        for number in range(25):
            self.on_source("user2", *pair.format(f"pair{number}").split())
        self.plan_to_other()
        self.on_source("user1", *pair.format("late").split())
        self.edit_module("accounts", "PAGE_SIZE = 500", "PAGE_SIZE = 20")
        alone = f"crypto-user user0:{PASSWORD}\n"
        output = self.migrate("--preflight", status=1, credentials=alone).stdout
        self.assertIn('"late"', output)
        self.assertNotIn("no longer exists", output)
        output = self.migrate("--allow-new-keys").stdout
        self.assertEqual({output.count(f'"pair{number}": The key was verified by comparing public keys.')
                          for number in range(25)}, {2})
        self.assertRegex(output, r"(?m)^Progress: The migration of 54 keys is \d+% complete, with about \d+ \w+ rem")

    @lab.exhaustive
    def test_keys_created_or_deleted_during_the_run_are_reported(self):
        self.plan_to_other("data")
        make = f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=user1:{PASSWORD} cloudhsm-cli {' '.join(NEW_KEY)} meanwhile"
        delete = (f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=user0:{PASSWORD} cloudhsm-cli key delete --filter "
                  f"attr.label=data --cluster-id {self.other}")
        result = self.migrate(status=1, env={"HOOK_PATTERN": "key delete",
                                             "BEFORE": f"{make} --cluster-id {SOURCE}; {delete}"})
        self.assertIn('"meanwhile" of user1', result.stderr)
        self.assertIn("no longer exists on the destination", result.stderr)
        self.verify(self.migrate("--allow-new-keys", "--repair", "all"))

    @lab.exhaustive
    def test_a_copy_that_is_changed_during_the_run_fails(self):
        self.plan_to_other("data")
        change = (f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=user0:{PASSWORD} cloudhsm-cli key set-attribute --filter "
                  f"attr.label=data --name derive --value true --cluster-id {self.other}")
        result = self.migrate(status=1, env={"HOOK_PATTERN": "key delete", "BEFORE": change})
        self.assertIn("has changed on the destination (derive)", result.stderr)
        self.verify(result, status=1)

    @lab.exhaustive
    def test_new_key_included_in_the_backup_is_not_an_error(self):
        self.make_plan("--to", "cluster", "--region", "eu-west-1")
        make = f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=user1:{PASSWORD} cloudhsm-cli {' '.join(NEW_KEY)} meanwhile"
        self.verify(self.migrate(env={"HOOK_PATTERN": "create-hsm", "BEFORE": make}))

    @lab.exhaustive
    def test_inconsistent_user_stops_the_run_without_a_login_attempt(self):
        self.plan_to_other("data")
        self.estate.lab_command("fault", "set", "--hsm-id", HSM, "--kind", "unreachable")
        self.assertIn("reach only 1 of the 2 HSMs", self.migrate(status=1).stderr)
        self.estate.make_users("half", cluster=SOURCE)
        self.estate.lab_command("fault", "clear")
        errors = self.migrate(status=1, credentials=f"{self.credentials}crypto-user half:{PASSWORD}\n").stderr
        self.assertRegex(errors, r"Stop: .* differ between the HSMs of the source.*\n +the user half")
        self.assertIn("missing from some HSMs. The runbook didn't try to log in", errors)
        self.assertEqual(self.count_calls("--username half"), 0)
        self.assertUnchanged()

    @lab.exhaustive
    def test_users_that_cannot_be_created_as_planned_fail_the_run(self):
        self.on_source("admin", "user", "create", "--username", "officer", "--role", "admin", "--password", PASSWORD)
        self.plan_to_other()
        self.on_other("admin", "user", "create", "--username", "user1", "--role", "admin", "--password", PASSWORD)
        errors = self.migrate(status=1, credentials=f"{self.credentials}admin officer:Typ0-here\n").stderr
        self.assertIn("officer: The source rejected this user's password", errors)
        self.assertIn("user1: The destination has a user with the same name but a different role", errors)
        self.assertEqual(self.count_calls("user create --username officer"), 0)

    def test_existing_inconsistent_user_on_the_destination_stops_the_run(self):
        self.plan_to_other("data")
        hsm = self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={self.other}", "--query",
                       "Clusters[0].Hsms[0].HsmId")
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "lost-write")
        self.estate.make_users("user0", cluster=self.other)
        self.estate.lab_command("fault", "clear")
        self.assertRegex(self.migrate(status=1).stderr, "Stop: .* differ between the HSMs of the destination")

    @lab.exhaustive
    def test_source_whose_mode_differs_from_the_plan_is_rejected(self):
        self.plan_to_other("data")
        self.plan["source"]["mode"] = "NON_FIPS"
        (self.book / "plan.json").write_text(json.dumps(self.plan))
        self.assertIn("expects the HSM type hsm2m.medium in NON_FIPS mode", self.migrate(status=1).stderr)

    @lab.exhaustive
    def test_quotas_and_permissions_are_checked_before_any_change(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.estate.lab_command("set", "quota-hsms", "--number", "4")
        self.estate.write("shims/aws", '#!/bin/sh\nPATH=${PATH#*:}\n'
                          '[ "$3" = --generate-cli-skeleton ] || echo "aws $*" >>"$CALLS"\n'
                          '[ "$2" != list-tags ] || { echo "An error occurred (AccessDenied)" >&2; exit 254; }\n'
                          'exec aws "$@"\n')
        errors = self.migrate(status=1).stderr
        self.assertIn("a quota of 5 HSMs in Region eu-west-1, but your quota is 4", errors)
        self.assertIn("the IAM permission cloudhsm:ListTags", errors)
        self.assertUnchanged()


class InPlaceTest(RunbookTest):
    @lab.exhaustive
    def test_unselected_keys_are_checked_and_a_resumed_run_uses_the_plan(self):
        inventory = Inventory(random.Random(7), users=2)
        inventory.add("data")
        inventory.add("other", "user1")
        self.make_estate(inventory)
        self.make_plan("--to", "cluster", "--filter", "attr.label=data")
        self.estate.run("configure-cli", "-a", lists.hsm(0)["EniIp"], check=True)
        lacking = self.credentials.replace(f"crypto-user user1:{PASSWORD}\n", "")
        self.assertIn("Not checked", self.migrate(status=1, credentials=lacking).stderr)
        change = "key", "set-attribute", "--filter", "attr.label=other", "--name", "sign", "--value"
        self.estate.ask(*change, "true", as_user=login("user1"))
        self.assertIn('"other" has changed', self.migrate("--allow-new-keys", status=1).stderr)
        self.assertEqual(self.count_calls("modify-cluster --cluster-id"), 0)
        self.estate.ask(*change, "false", as_user=login("user1"))
        self.migrate(status=137, env={"KILL_PATTERN": "modify-cluster --cluster-id", "KILL_AFTER": "1"})
        self.forget_progress()
        self.verify(self.migrate())
        self.assertEqual([row["proof"] for row in self.rows().values()], ["equal lists"])

    def test_preflight_stops_a_migration_that_would_lose_a_user(self):
        inventory = Inventory(random.Random(7), users=1)
        inventory.add("data")
        self.strict = "on"
        self.make_estate(inventory)
        self.make_plan("--to", "cluster")
        self.estate.lab_command("fault", "set", "--hsm-id", HSM, "--kind", "unreachable")
        self.estate.make_users("half")
        self.estate.lab_command("fault", "clear")
        self.assertRegex(self.migrate("--preflight", status=1).stdout,
                         r"Stop: .* differ between the HSMs of the source.*\n +the user half")
        self.aws("cloudhsmv2", "modify-cluster", "--cluster-id", SOURCE, "--hsm-type", "hsm2m.medium")
        self.assertNotIn("half", [user["username"] for user in self.estate.ask("user", "list")["users"]])
        self.assertIn("The migration lost the user half.", self.estate.lab_command("report", "--output", "text").stdout)

    @lab.exhaustive
    def test_key_labeled_inconsistent_passes_but_differing_labels_fail(self):
        inventory = Inventory(random.Random(7), users=1)
        inventory.add("inconsistent")
        self.make_estate(inventory)
        self.make_plan("--to", "cluster")
        self.migrate("--preflight")
        self.estate.lab_command("fault", "set", "--hsm-id", HSM, "--kind", "lost-write")
        for name in "data", "other":
            self.estate.ask("key", "set-attribute", "--filter", f"key-reference={inventory.keys[0]['key-reference']}",
                            "--name", "label", "--value", name, as_user=login("user0"))
            self.estate.lab_command("fault", "clear")
            self.estate.lab_command("fault", "set", "--hsm-id", lists.hsm(0)["HsmId"], "--kind", "lost-write")
        self.estate.lab_command("fault", "clear")
        self.assertIn("differ between the HSMs of the source", self.migrate("--preflight", status=1).stdout)

    def test_quorum_value_that_differs_between_hsms_is_detected(self):
        inventory = Inventory(random.Random(7), users=1)
        inventory.users.append(lists.user("officer", "admin"))
        for user in inventory.users:
            user["quorum"] = REGISTERED
        inventory.add("data")
        self.make_estate(inventory)
        self.make_plan("--to", "cluster")
        self.estate.lab_command("fault", "set", "--hsm-id", HSM, "--kind", "lost-write")
        self.estate.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2",
                        as_user=login("admin"))
        self.estate.lab_command("fault", "clear")
        self.assertRegex(self.migrate("--preflight", status=1).stdout, "HSMs of the source.*\n +the quorum values")

    @lab.exhaustive
    def test_password_mismatch_between_hsms_is_detected_or_noted_as_unchecked(self):
        inventory = Inventory(random.Random(7), users=2)
        inventory.add("data")
        self.make_estate(inventory)
        self.make_plan("--to", "cluster")
        self.assertIn("same password on every HSM: admin, user1.", self.migrate("--preflight").stdout)
        self.estate.lab_command("fault", "set", "--hsm-id", HSM, "--kind", "lost-write")
        self.estate.ask("user", "change-password", "--username", "user1", "--role", "crypto-user", "--password",
                        "0ther-pass", as_user=login("admin"))
        self.estate.lab_command("fault", "clear")
        changed = self.credentials.replace(f"user1:{PASSWORD}", "user1:0ther-pass")
        # Repeat the test, because the client randomly chooses which HSM to log in to first.
        for options in [], ["--single-commands"], [], ["--single-commands"]:
            self.assertRegex(self.migrate("--preflight", *options, status=1, credentials=changed).stdout,
                             "the password of user1|user1 can't log in")


class NewClusterTest(RunbookTest):
    def assertKeepsSecurityGroups(self, output, new_group):
        """Runs the printed command, with a shell function in place of the AWS CLI."""
        command = re.search(".*aws ec2 modify-instance-attribute .*", output)[0]
        for describe, expected in ("echo sg-ssh sg-source", f"{new_group} sg-ssh sg-source\n"), ("false", ""):
            aws = f'aws() {{ case $2 in describe-*) {describe} ;; *) echo "$@" ;; esac; }}'
            modified = self.estate.shell(f"{aws}\n{command}", check=False).stdout
            self.assertEqual(modified.rpartition("--groups ")[2], expected)

    @lab.exhaustive
    def test_a_finished_cluster_that_is_unreachable_is_reported_as_not_checked(self):
        inventory = Inventory(random.Random(8), 1, "hsm2m.medium")
        inventory.add("data")
        self.make_estate(inventory)
        self.make_plan("--to", "cluster")
        self.migrate()
        clone = self.new_cluster()
        unchecked = f"Not checked: cloudhsm-cli can't reach the destination, {clone}, .*"
        reachable = self.migrate("--preflight").stdout
        self.assertNotRegex(reachable, unchecked)
        self.estate.lab_command("fault", "set", "--kind", "unreachable", "--cluster-id", clone)
        unreachable = self.migrate("--preflight").stdout
        self.assertRegex(unreachable, unchecked + "security group")
        self.assertEqual(*(re.search(r"--approve (\w+)", page)[1] for page in (reachable, unreachable)))
        self.estate.lab_command("fault", "clear")
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", clone, check=True)
        result = self.migrate()
        self.assertRegex(result.stderr, unchecked + "doesn't include the destination")
        self.verify(result)

    @lab.exhaustive
    def test_new_cluster_matches_the_plan_if_the_client_has_no_cluster_id(self):
        inventory = Inventory(random.Random(8), 1, "hsm2m.medium")
        inventory.add("data")
        self.strict = "on"
        self.make_estate(inventory)
        tags = [{"Key": "team", "Value": "a b/c=d"}]
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", SOURCE, "--tag-list", json.dumps(tags),
                                "--region", REGION)
        self.aws("cloudhsmv2", "modify-cluster", "--cluster-id", SOURCE, "--backup-retention-policy",
                 "Type=DAYS,Value=365")
        self.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone", REGION + "a")
        self.make_plan("--to", "cluster", "--mode", "NON_FIPS")
        self.estate.run("configure-cli", "-a", lists.hsm(0)["EniIp"], check=True)
        os.chmod(self.estate.config_path(), 0o644)
        cut_off = "localhsm fault set --kind unreachable --cluster-id $(cat \"$BOOK\"/destination-*.txt)"
        env = {"BOOK": str(self.book), "HOOK_PATTERN": "initialize-cluster", "BEFORE": cut_off}
        output = self.migrate("--approval-timeout", "0", status=1, env=env).stdout
        cluster, = self.aws("cloudhsmv2", "describe-clusters", "--query", "Clusters[?Mode=='NON_FIPS']")
        self.assertKeepsSecurityGroups(output, cluster["SecurityGroup"])
        # Make the new cluster reachable while the runbook is waiting for it.
        self.verify(self.migrate(env={"HOOK_PATTERN": f"user list --cluster-id {cluster['ClusterId']}",
                                      "HOOK_TIMES": "2",
                                      "AFTER": "[ ! -e once ] || localhsm fault clear >&2; touch once"}))
        cluster, = self.aws("cloudhsmv2", "describe-clusters", "--query", "Clusters[?Mode=='NON_FIPS']")
        self.assertEqual((len(cluster["Hsms"]), cluster["BackupRetentionPolicy"]["Value"],
                          [tag for tag in cluster["TagList"] if tag["Key"] != "localhsm-migrate"]), (3, "365", tags))
        self.assertEqual(len(self.estate.config()["clusters"][1]["cluster"]["servers"]), 3)
        self.assertEqual(os.stat(self.estate.config_path()).st_mode & 0o777, 0o644)
        shutil.rmtree(self.book)
        self.assertEqual(len(self.keys(cluster["ClusterId"])), 1)


class FileTest(SmallEstate):
    @lab.exhaustive
    def test_a_second_copy_of_the_directory_replaces_the_failed_logins_of_the_first(self):
        self.plan_to_other("data")
        self.on_other("admin", "user", "create", "--username", "user0", "--role", "crypto-user", "--password",
                      "An0ther-Passw")
        workstation = self.estate.path("workstation")
        self.migrate(status=1)
        shutil.copytree(self.book, workstation)
        self.assertIn(b"user0", self.estate.read("workstation/lists-rehearsal/logins.json"))
        self.migrate("--destination-credentials", self.estate.write("other", "crypto-user user0:An0ther-Passw\n"))
        shutil.copytree(self.book, workstation, dirs_exist_ok=True)
        self.estate.lab_command("verify", "--plan", "workstation/plan.json", "--inventory",
                                "workstation/lists-rehearsal")

    @lab.exhaustive
    def test_existing_files_are_not_overwritten(self):
        self.plan_to_other("guarded")
        names = ["approval/user0.sig", "approval/token.json", "state/work/notes", "lists-rehearsal/source/gaps.json"]
        for name in names + ["result-rehearsal.csv"]:
            (self.book / name).parent.mkdir(parents=True, exist_ok=True)
            (self.book / name).write_text("mine\n")
        self.assertIn("Move or rename that file", self.migrate(status=1).stderr)
        (self.book / "result-rehearsal.csv").unlink()
        self.verify(self.migrate())
        self.assertEqual({(self.book / name).read_text() for name in names}, {"mine\n"})
        self.assertFalse((self.book / "approval-2").exists())

    @lab.exhaustive
    def test_collect_and_the_runbook_report_the_same_credentials_errors(self):
        self.plan_to_other("data")
        line = f"crypto-user user0:{PASSWORD}"
        for data in (f"\ufeff# who\r\n \t{line}\r\r\n".encode(), f"{line}\n".encode("utf-16"),
                     f"{line}é\n".encode("utf-16"), f"{line} # note\n".encode(), f"{line}\r{line}\r".encode(),
                     f"{line}\nadmin user0:0ther-pass\n".encode(), f"{line}\n{line.upper()}\n".encode(),
                     f"{line}\ncrypto-user USER0:0ther-pass\n".encode()):
            with self.subTest(data=data):
                self.estate.write("people", data)
                outputs = (self.estate.run("sh", str(ROOT / "scripts" / "collect"), "--plan", "--credentials",
                                           "people", "lists").stderr,
                           self.estate.run("bash", str(self.book / "migrate.sh"), "--rehearsal", "--credentials",
                                           "people").stderr)
                problems = ("line 1", "line 2", "UTF-8", "ROLE USERNAME:PASSWORD", "part of the password",
                            "a different password")
                self.assertEqual(*([text for text in problems if text in output] for output in outputs))


if __name__ == "__main__":
    lab.main()
