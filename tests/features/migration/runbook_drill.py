#!/usr/bin/env python3
"""Runs migrate.sh under 'localhsm drill', which injects failures and alternative AWS behaviors.

usage: runbook_drill.py [--whole] [TEST...]

The runbook must never report success with a wrong result. If it can't finish, it must say what to do next.

By default, this test runs a few selected trials for four migration methods. --whole runs the default drill for every
method, which takes about an hour of CPU time. LOCALHSM_TEST_FULL_SIZE=1 uses more keys, and injects failures at every
change and every read.
"""

import json
import os
import random
import sys
import unittest

import lab
from runbook_case import REGION, SOURCE, Inventory, RunbookTest, ca_options, login

IS_FULL_SIZE = bool(os.environ.get("LOCALHSM_TEST_FULL_SIZE"))
IS_WHOLE = IS_FULL_SIZE or "--whole" in sys.argv
whole = unittest.skipUnless(IS_WHOLE, "it needs --whole")
RUNBOOK = "bash", "the user's runbook/migrate.sh", "--rehearsal", "--credentials", "people"
# Maps the name prefix of each trial that is allowed to get stuck to the advice that the runbook must then print. The
# drill waits six hours before a rerun, but the runbook recognizes its temporary HSM by its address for only one hour.
ADVICE = {"key-delete:": '"disable_key_availability_check": true', "guess:TRUSTED_RSA": "to a clone instead",
          "login:": "To try the same password again, delete", "CreateHsm:1:killed": "pass --adopt hsm-"}


class DrillTest(RunbookTest):
    strict = "on"

    def make_source(self, hsm_type="hsm2m.medium", **attributes):
        inventory = Inventory(random.Random(3), 2 if IS_FULL_SIZE else 1, hsm_type)
        for user in inventory.users:
            user["quorum"] = []
        inventory.add("data", **attributes)
        if IS_FULL_SIZE:
            inventory.add("mac", sharees=["user1"], key_type="generic-secret", wrap_with_trusted=True,
                          sign=True, verify=True, destroyable=False, modifiable=False)
            inventory.add_pair("pair", "secp256r1")
        self.make_estate(inventory)
        self.estate.write("people", self.credentials)

    def drill(self, *options, command=RUNBOOK):
        """Runs 'localhsm drill', checks the result of each trial, and returns the trials by name."""
        result = self.estate.run("localhsm", "drill", "--timeout", "20m", *options, "--", *command, timeout=36000)
        self.assertEqual(result.answer["error_code"], 0, str(result))
        trials = {trial["trial"]: trial for trial in result.data["trials"]}
        for name, trial in trials.items():
            with self.subTest(trial=name):
                report = json.dumps(trial, indent=1)
                self.assertEqual([run for run in trial["runs"] if run["timed-out"]], [], report)
                if trial["verdict"] == "silent":
                    self.assertReportsSecondBackupCopy(trial, report)
                elif trial["verdict"] not in ("same", "recovered"):
                    advice = [text for start, text in ADVICE.items() if name.startswith(start)]
                    self.assertEqual((trial["verdict"], len(advice)), ("stuck", 1), report)
                    self.assertIn(advice[0], trial["runs"][-1]["output"])
        return trials

    def assertReportsSecondBackupCopy(self, trial, report):
        """The runbook reuses a backup for only four hours, so a rerun can copy a new one. It must name both copies."""
        self.assertEqual([(each["subject"], each["detail"]) for each in trial["differences"]],
                         [(f"the new backup in Region us-west-2 (copied from a backup of {SOURCE})",
                           "exists twice instead of once")], report)
        summary = trial["runs"][-1]["output"].partition("Migration complete.")[2]
        self.assertRegex(summary, r"backups were copied to us-west-2.*\n +(backup-\w+)\n +(?!\1)backup-\w+\n(?! )")

    def drill_chosen(self, *chosen, command=RUNBOOK):
        """Runs a drill that includes the 'chosen' trials, and asserts that their injected failures occurred."""
        options = ["--all"] if IS_FULL_SIZE else [] if IS_WHOLE else ["--only", ",".join(chosen)]
        trials = self.drill(*options, command=command)
        self.assertEqual([name for name in chosen if not trials[name].get("fault-met", True)], [])
        return trials

    @lab.exhaustive
    def test_to_an_unrelated_cluster(self):
        self.make_source()
        self.make_plan("--destination-cluster-id", self.add_cluster())
        self.drill_chosen("user-create:1:lost-write", "key-generate:1:killed", "key-unwrap:1:lost-answer",
                          "key-delete:1:lost-write", "key-list:1:throttled")

    @lab.exhaustive
    @whole
    def test_to_a_new_unrelated_cluster(self):
        self.make_source()
        self.make_plan("--to", "cluster", "--mode", "NON_FIPS", "--filter", "attr.label=data")
        self.drill_chosen("InitializeCluster:1:killed", command=(*RUNBOOK, *ca_options(self.estate)))

    @lab.exhaustive
    def test_to_a_new_clone(self):
        self.make_source()
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.drill_chosen("CreateHsm:1:lost-answer", "CreateHsm:1:killed", "CopyBackupToRegion:1:lost-answer")

    @lab.exhaustive
    @whole
    def test_to_a_clone_that_is_missing_a_user_and_a_key(self):
        self.make_source()
        hsm = self.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone", REGION + "a")["Hsm"]
        self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", SOURCE, "--hsm-id", hsm["HsmId"])
        clone = self.add_cluster("--source-backup-id", self.aws(
            "cloudhsmv2", "describe-backups", "--query", "max_by(Backups, &CreateTimestamp).BackupId"))
        self.estate.make_users("late", cluster=SOURCE)
        self.estate.ask("key", "generate-symmetric", "aes", "--label", "late", "--key-length-bytes", "32",
                        "--cluster-id", SOURCE, as_user=login("late"))
        self.estate.write("people", f"{self.credentials}crypto-user late:{lab.PASSWORD}\n")
        self.make_plan("--destination-cluster-id", clone)
        self.drill_chosen("key-replicate:1:lost-write")

    @lab.exhaustive
    def test_in_place(self):
        self.make_source("hsm1.medium")
        self.make_plan("--to", "cluster")
        self.drill_chosen("ModifyCluster:1:killed", "user-list:1:unreachable")

    @lab.exhaustive
    def test_to_kms(self):
        self.make_source()
        self.make_plan("--to", "kms")
        self.drill_chosen("CreateKey:1:lost-answer", "ListKeys:1:throttled", "guess:KMS_CONSISTENCY")

    @lab.exhaustive
    def test_empty_kms_key_is_reported_if_rsa_keys_cannot_be_trusted(self):
        self.make_source(wrap_with_trusted=True)
        self.make_plan("--to", "kms", "--filter", "attr.label=data")
        trial, = self.drill("--only", "guess:TRUSTED_RSA").values()
        self.assertEqual(trial["verdict"], "stuck")
        self.assertRegex(trial["runs"][-1]["output"], r"may have no key material.*\n +arn:aws:kms:")

    def test_hsm_created_despite_an_internal_failure_is_deleted(self):
        self.make_source()
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.estate.write("shims/aws", """#!/bin/sh
            [ "$2 $3" != 'create-hsm --cluster-id' ] || [ -e failed ] || { localhsm "$@" >failed &&
                echo 'An error occurred (CloudHsmInternalFailureException)' >&2; exit 254; }
            exec localhsm "$@" """)
        self.migrate(status=1)
        self.migrate()
        self.assertMigrated()

    @lab.exhaustive
    def test_collect_is_read_only_and_independent_of_aws_assumptions(self):
        self.make_source()
        self.make_plan("--to", "kms")
        trials = self.drill(command=("sh", "the user's runbook/collect", "--region", REGION, "--credentials", "people",
                                     "collected"))
        self.assertEqual({trial["verdict"] for name, trial in trials.items() if name.startswith("guess:")}, {"same"})
        self.assertEqual([name for name in trials if name.endswith(":killed")], [])


if __name__ == "__main__":
    sys.argv = [word for word in sys.argv if word != "--whole"]
    lab.main()
