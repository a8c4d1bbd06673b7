#!/usr/bin/env python3
"""Tests that the command journal records each command's changes, the number of HSMs affected, and the duration."""

import lab
import lists
from lab import ALICE, PASSWORD, LabTest

AES = ("key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label")
KMU = ("key_mgmt_util", "singlecmd", "loginHSM", "-u", "CU", "-s", "alice", "-p", PASSWORD)


class JournalEntries(LabTest):
    def begin(self, recipe):
        self.estate = self.lab.estate(recipe)
        self.estate.lab_command("set", "journal", "on")

    def report(self):
        return self.estate.lab_command("report").data

    def changes(self):
        return [[(change["what"], change.get("label"), change.get("hsms")) for change in command["changes"]]
                for command in self.report()["commands"][1:]]

    def seconds(self, *words):
        before = self.report()["seconds"]
        self.estate.run(*words)
        return self.report()["seconds"] - before

    def test_records_the_key_label_at_the_time_of_each_change(self):
        self.begin("hsm2m")
        self.estate.ask(*AES, "old", as_user=ALICE)
        self.estate.ask("key", "set-attribute", "--filter", "attr.label=old", "--name", "label", "--value", "new",
                        as_user=ALICE)
        self.estate.ask("key", "delete", "--filter", "attr.label=new", as_user=ALICE)
        self.estate.ask(*AES, "next", "--session", as_user=ALICE)
        self.assertEqual(self.changes(), [[("key generated", "old", 2)], [("attributes of a key changed", "new", 2)],
                                          [("key deleted", "new", 2)], [("key generated", "next", 1)]])

    def test_journal_of_an_earlier_release(self):
        """Earlier releases didn't record key labels in the journal."""
        self.begin("keys")
        self.estate.ask(*AES, "kept", as_user=ALICE)
        self.estate.ask("key", "delete", "--filter", "attr.label=data", as_user=ALICE)
        self.estate.sql("DELETE FROM journal_note")
        self.assertEqual(self.changes(), [[("key generated", "kept", 2)], [("key deleted", None, 2)]])

    def test_wrapping_a_key_is_recorded_without_an_hsm_count(self):
        self.begin("keys")
        self.estate.ask("key", "wrap", "aes-no-pad", "--payload-filter", "attr.label=data",
                        "--wrapping-filter", "attr.label=kek", as_user=ALICE)
        self.assertEqual(self.changes(), [[("key wrapped", "data", None)]])

    def test_mistyped_command_records_no_changes_or_time(self):
        self.begin("hsm2m")
        self.estate.session(lab.LOGIN_ALICE, " ".join(AES) + " x", "key lst", "key lst", "key lst")
        self.assertEqual(self.changes()[:5], [[], [("key generated", "x", 2)], [], [], []])
        self.assertEqual(self.report()["seconds"], 2)

    def test_repeated_unattributed_changes_do_not_inflate_the_hsm_count(self):
        self.begin("keys")
        for value in "true", "false":
            self.estate.ask("key", "set-attribute", "--filter", "attr.label=data", "--name", "encrypt",
                            "--value", value, as_user=ALICE)
        self.estate.sql("DELETE FROM journal")
        self.assertEqual([each["hsms"] for each in self.report()["changes-without-command"]], [2, 2])

    def test_estimated_duration_of_each_type_of_command(self):
        self.begin("sdk3")
        for seconds, *words in ((1, "cloudhsm-cli", "user", "list"), (0, "cloudhsm-cli", "user", "lst"),
                                (2, *KMU, "findKey"), (0, *KMU, "findKey", "-nonsense"),
                                (1, "localhsm", "kms", "create-key"), (1, "localhsm", "cloudhsmv2", "describe-backups"),
                                (0, "localhsm", "kms", "create-key", "--generate-cli-skeleton"),
                                (0, "localhsm", "kms", "describe-key"), (0, "localhsm", "status"),
                                (0, "localhsm", "clock", "advance", "--by", "1h"),
                                (0, "configure-cli", "--log-level", "debug")):
            self.assertEqual(self.seconds(*words), seconds, words)

    def test_simulator_commands_that_change_nothing_are_not_counted(self):
        self.begin("hsm2m")
        counted = ["set journal on", "clock advance --by 1m", "set lag none", "kms list-keys", "kms describe-key",
                   "--region eu-west-1 cloudhsmv2 describe-clusters"]
        for line in (*counted[1:], "status", "status --nonsense", "fault list", "clock show", "compare", "api-log",
                     "snapshot save saved", "snapshot load none", "fault set --kind nonsense", "set lag", "uptime"):
            self.estate.run("localhsm", *line.split())
        report = self.report()
        self.assertEqual([each["line"] for each in report["commands"] if each.get("counted", True)], counted)
        self.assertIn("status", [each["line"] for each in report["commands"]])
        refused = sum(each["status"] != 0 for each in report["commands"][:len(counted)])
        self.assertEqual(report["refused"], refused)
        page = " ".join(self.estate.lab_command("report", "--output", "text", "--all").stdout.split())
        self.assertIn(f"{len(counted)} commands, of which {refused} failed", page)
        self.assertNotIn("fault list", page)

    def test_hsm_hours(self):
        self.begin("hsm2m")
        cluster = "--cluster-id", self.estate.clusters["source"]
        hsm = self.estate.lab_command("cloudhsmv2", "create-hsm", *cluster, "--availability-zone", "us-east-1a").answer
        self.estate.lab_command("cloudhsmv2", "delete-hsm", *cluster, "--hsm-id", hsm["Hsm"]["HsmId"])
        lists.write(self.estate.path("lists"), lists.example())
        self.estate.lab_command("twin", "lists", "--password", PASSWORD)
        self.estate.lab_command("kms", "list-keys")
        self.assertAlmostEqual(self.report()["hsm-hours"], (3 * 313 + 3 * 120 + 4 * 1) / 3600, places=5)

    def test_a_rollback_replaces_only_new_hsms(self):
        self.begin("hsm1")
        self.estate.lab_command("set", "lag", "realistic")
        modify = "localhsm", "cloudhsmv2", "modify-cluster", "--cluster-id", self.estate.clusters["source"]
        for wait, hsms in ("31m", 1), ("2h", 2):
            self.assertEqual(self.seconds(*modify, "--hsm-type", "hsm2m.medium"), 2 * 1800)
            self.estate.lab_command("clock", "advance", "--by", wait)
            self.assertEqual(self.seconds(*modify, "--hsm-type", "hsm1.medium"), hsms * 1800)
            self.estate.lab_command("clock", "advance", "--by", "2h")

    def test_report_says_that_luna_changes_are_not_tracked(self):
        self.begin("luna")
        page = "localhsm", "report", "--output", "text"
        self.assertNotIn("doesn't track", self.estate.run(*page).stdout)
        self.estate.run("lunash", "hsm", "show", check=True)
        self.assertIn("doesn't track changes to CloudHSM Classic", self.estate.run(*page).stdout)

    def test_due_tasks_are_not_attributed_to_the_next_command(self):
        """The next command processes any tasks that are due, but their changes aren't attributed to that command."""
        self.begin("hsm2m")
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.estate.clusters["source"],
                                "--availability-zone", "us-east-1a")
        self.estate.lab_command("clock", "advance", "--by", "1h")
        self.estate.lab_command("status")
        self.assertEqual(self.changes(), [[], [("CreateHsm", None, None)], [], []])


if __name__ == "__main__":
    lab.main()
