#!/usr/bin/env python3
"""Tests how backups, new HSMs, and in-place migrations treat a cluster whose HSMs have different contents.

In strict mode, they copy the most outdated HSM. Otherwise, they copy the HSM that lacks the least.
"""

import contextlib
import itertools
import json
import re

import lab
from lab import ADMIN, ALICE, PASSWORD, LabTest
from leniency_list import LENIENCIES

BEST_HSM = LENIENCIES["MERGED_BACKUP"]
CAROL = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"carol:{PASSWORD}"}
BACKUP, RESTORE = ["CN_BACKUP_BEGIN", "CN_BACKUP_END"], ["CN_RESTORE_BEGIN", "CN_RESTORE_END"]


class CopyTest(LabTest):
    def begin(self, strict, recipe="hsm1"):
        self.estate = self.lab.estate(recipe)
        self.cluster = self.estate.clusters["source"]
        self.estate.lab_command("set", "strict", strict)
        self.estate.lab_command("set", "journal", "on")

    def api(self, *words):
        return self.estate.lab_command("cloudhsmv2", *words).answer

    def hsms(self, cluster=None):
        found, = self.api("describe-clusters", "--filters", f"clusterIds={cluster or self.cluster}")["Clusters"]
        return [hsm["HsmId"] for hsm in found["Hsms"]]

    @contextlib.contextmanager
    def missed_by(self, index):
        hsm = self.hsms()[index]
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "lost-write")
        yield hsm
        self.estate.lab_command("fault", "clear")

    def make_key(self, label, user=ALICE):
        self.estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "32", as_user=user)

    def make_carol(self, index):
        """Creates the user carol and a key while HSM number 'index' is unreachable. Returns that HSM's ID."""
        hsm = self.hsms()[index]
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "unreachable")
        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        self.estate.make_users("carol")
        self.make_key("hers", CAROL)
        self.estate.lab_command("fault", "clear")
        return hsm

    def advance(self, duration):
        self.estate.lab_command("clock", "advance", "--by", duration)

    def join(self):
        return self.api("create-hsm", "--cluster-id", self.cluster, "--availability-zone",
                        self.estate.zone())["Hsm"]["HsmId"]

    def modify(self, hsm_type="hsm2m.medium"):
        self.api("modify-cluster", "--cluster-id", self.cluster, "--hsm-type", hsm_type)

    def clone(self):
        backups = self.api("describe-backups", "--filters", f"clusterIds={self.cluster}")["Backups"]
        newest = max(backups, key=lambda backup: backup["CreateTimestamp"])["BackupId"]
        return self.estate.up("clone", "--hsm-type", "hsm2m.medium", "--source-backup-id", newest)["cluster-id"]

    def coverage(self, username, cluster=None):
        users = self.estate.ask("user", "list", "--cluster-id", cluster or self.cluster)["users"]
        return {user["username"]: user["cluster-coverage"] for user in users}.get(username)

    def keys(self, cluster=None):
        keys = self.estate.ask("key", "list", "--verbose", "--cluster-id", cluster or self.cluster, as_user=ALICE)
        return {key["attributes"]["label"]: key["key-info"]["cluster-coverage"] for key in keys["matched_keys"]}

    def report(self):
        return self.estate.lab_command("report").data

    def lost(self, where):
        return [(row["kind"], row["name"]) for row in self.report()["migration"].get("lost", []) if row["in"] == where]

    def events(self, hsm, cluster=None):
        log = self.estate.lab_command("audit-log", "--cluster-id", cluster or self.cluster, "--hsm-id", hsm).data
        return [re.search(r"Opcode : (\w+)", event["message"])[1] for event in log["events"]]


class FinalState(CopyTest):
    def verdict(self):
        return self.report()["migration"]["verdict"]

    def set_password(self):
        self.estate.ask("user", "change-password", "--username", "bob", "--role", "crypto-user", "--password",
                        "Another1!", as_user=ADMIN)

    def test_a_loss_counts_until_it_is_repaired(self):
        for change in lambda: self.estate.make_users("carol"), self.set_password:
            self.begin("on")
            with self.missed_by(1):
                change()
            self.modify()
            self.assertEqual(self.verdict(), "lost")
            change()
            self.assertEqual(self.verdict(), "all-moved")
            # The rollback discards the repair, so the second migration starts without it.
            self.modify("hsm1.medium")
            self.modify()
            self.assertEqual(self.verdict(), "lost")
            self.modify("hsm1.medium")
            change()
            self.modify()
            self.assertEqual(self.verdict(), "all-moved")
            self.assertIn(f"An earlier in-place migration of {self.cluster} was rolled back.",
                          self.report()["migration"]["summary"])

    def test_a_repair_still_counts_after_an_hsm_is_added(self):
        for repair in self.set_password, lambda: self.estate.ask(
                "user", "delete", "--username", "bob", "--role", "crypto-user", as_user=ADMIN):
            self.begin("on")
            with self.missed_by(1):
                self.set_password()
            self.modify()
            repair()
            self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.cluster,
                                    "--availability-zone", "us-east-1a")
            self.assertEqual(self.verdict(), "all-moved")

    def test_a_user_can_be_repaired_in_two_attempts(self):
        self.begin("on")
        with self.missed_by(1):
            self.estate.make_users("carol")
        self.modify()
        with self.missed_by(1):
            self.estate.make_users("carol")
        self.assertEqual(self.verdict(), "lost")
        self.estate.make_users("carol")
        self.assertEqual(self.verdict(), "all-moved")

    def test_a_deleted_clones_loss_counts_only_while_its_own_clone_has_it(self):
        self.begin("on")
        self.estate.lab_command("set", "quota-hsms", "--number", "12")
        with self.missed_by(1):
            self.estate.make_users("carol")
        self.advance("1d")
        first = self.clone()
        second = self.estate.lab_command("up", "--clone-of", first).data["cluster-id"]
        self.estate.lab_command("down", first, "--yes")
        self.estate.make_users("carol", cluster=self.cluster)
        self.estate.lab_command("up", "--clone-of", self.cluster)
        self.assertEqual(self.verdict(), "lost")
        self.estate.lab_command("down", second, "--yes")
        self.assertEqual(self.verdict(), "all-moved")


class Strict(CopyTest):
    def test_migration_loses_a_user_missing_from_either_hsm(self):
        for index in range(2):
            with self.subTest(index):
                self.begin("on")
                hsm = self.make_carol(index)
                self.modify()
                self.assertIsNone(self.coverage("carol"))
                self.assertEqual(self.lost("in-place"), [("user", "carol"), ("key", "hers")])
                report = self.report()
                self.assertEqual({row["copied-hsm-id"] for row in report["migration"]["lost"]}, {hsm})
                self.assertEqual((report["migration"]["verdict"], report["leniencies"]), ("keys-deleted", []))
                self.assertNotIn("Strict mode rejects", self.estate.log())
                self.assertIn(f"is a copy of {hsm}, and is missing the user carol, the key 0x", self.estate.log())

    def test_migration_keeps_inconsistent_keys_of_consistent_users(self):
        for index in range(2):
            with self.subTest(index):
                self.begin("on")
                with self.missed_by(index):
                    self.make_key("late")
                self.modify()
                self.assertEqual(self.keys(), {"late": "full"})
                self.assertEqual((self.lost("in-place"), self.lost("backup")), ([], [("key", "late")]))
                self.assertEqual(self.report()["migration"]["verdict"], "all-moved")

    def test_new_hsms_copy_one_hsm_and_rollback_restores_no_lost_users(self):
        self.begin("on")
        with self.missed_by(0):
            self.estate.make_users("carol")
        with self.missed_by(1):
            self.estate.make_users("dave", "erin")
        self.estate.lab_command("set", "lag", "realistic")
        self.modify()
        self.advance("2h")
        self.assertEqual([self.coverage(name) for name in ("carol", "dave", "erin")], ["full", None, None])
        migration = self.report()["migration"]
        self.assertEqual((migration["verdict"], migration["summary"]),
                         ("lost", "The source had no keys to migrate. The migration lost the user dave. "
                                  "The full report lists 1 more item that was lost."))
        self.modify("hsm1.medium")
        self.advance("2h")
        self.assertEqual([self.coverage(name) for name in ("carol", "dave")], ["full", None])
        self.assertEqual(self.lost("rollback"), [("user", "dave"), ("user", "erin")])
        self.assertEqual(self.report()["migration"]["verdict"], "rolled-back")

    def test_migration_reverts_missed_password_and_key_changes(self):
        self.begin("on")
        label = "two\nlines 1 <b>"
        self.make_key(label)
        with self.missed_by(1):
            self.estate.ask("key", "set-attribute", "--filter", "attr.key-type=aes", "--name", "sign", "--value",
                            "false", as_user=ALICE)
            self.estate.ask("key", "share", "--filter", "attr.key-type=aes", "--username", "bob", "--role",
                            "crypto-user", as_user=ALICE)
            self.estate.ask("user", "change-password", "--username", "alice", "--role", "crypto-user", "--password",
                            "Another1!", as_user=ADMIN)
        self.modify()
        key, = self.estate.ask("key", "list", "--verbose", as_user=ALICE)["matched_keys"]
        self.assertEqual(key["key-info"]["shared-users"], [])
        self.assertEqual(self.lost("in-place"), [("password", "alice"), ("key-change", label)])
        self.assertIn(r"key <code>two\nlines 1 &lt;b&gt;</code>",
                      self.estate.lab_command("report", "--output", "html").stdout)

    def test_migration_restores_partially_deleted_users_and_keys(self):
        for index in range(2):
            with self.subTest(index):
                self.begin("on")
                self.make_key("old")
                with self.missed_by(index):
                    self.estate.ask("user", "delete", "--username", "bob", "--role", "crypto-user", as_user=ADMIN)
                    self.estate.ask("key", "delete", "--filter", "attr.label=old", as_user=ALICE)
                self.modify()
                self.assertEqual((self.coverage("bob"), self.keys()), ("full", {"old": "full"}))
                self.assertEqual(self.lost("in-place"), [("user-deletion", "bob"), ("key-deletion", "old")])
                self.assertIn("The migration restored the deleted user bob", self.report()["migration"]["summary"])

    def test_lost_wrap_with_trusted_change_is_reported(self):
        for index, is_journal_late in itertools.product(range(2), (False, True)):
            with self.subTest(index=index, is_journal_late=is_journal_late):
                self.begin("on")
                self.make_key("data")
                with self.missed_by(index):
                    self.estate.ask("key", "set-attribute", "--filter", "attr.label=data", "--name",
                                    "wrap-with-trusted", "--value", "true", as_user=ALICE)
                if is_journal_late:
                    self.estate.lab_command("set", "journal", "off")
                    self.estate.lab_command("set", "journal", "on")
                self.modify()
                self.assertIn("wrap-with-trusted=false", json.dumps(self.report()["migration"]))

    def test_restore_warns_if_strict_mode_changed_since_the_backup(self):
        for made, restored, coverage, warning in (("on", "off", None, "is missing the user carol"),
                                                  ("off", "on", "full", "while strict mode was off")):
            with self.subTest(made):
                self.begin(made)
                self.make_carol(1)
                self.advance("1d")
                self.estate.lab_command("set", "strict", restored)
                accepted = self.estate.log().count("set strict on")
                self.assertEqual(self.coverage("carol", self.clone()), coverage)
                self.assertIn(warning, self.estate.log())
                self.assertEqual(self.estate.log().count("set strict on"), accepted)

    def test_a_deleted_cluster_leaves_no_record_of_its_outage(self):
        query = "SELECT name FROM setting WHERE name LIKE 'served-since:%'"
        self.begin("on")
        for hsm in self.hsms():
            self.api("delete-hsm", "--cluster-id", self.cluster, "--hsm-id", hsm)
        hsm = self.join()
        self.assertEqual(len(self.estate.sql(query)), 1)
        self.api("delete-hsm", "--cluster-id", self.cluster, "--hsm-id", hsm)
        self.api("delete-cluster", "--cluster-id", self.cluster)
        self.assertEqual(self.estate.sql(query), [])

    def test_new_hsm_can_miss_a_quorum_value(self):
        self.begin("on", "quorum")
        with self.missed_by(1) as hsm:
            self.estate.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2",
                            as_user=ADMIN)
        self.join()
        self.assertEqual(self.lost("new-hsm"), [("quorum-value", "user")])
        self.assertEqual(self.events(hsm)[-2:], BACKUP)

    def test_new_hsm_can_miss_a_trust_anchor(self):
        self.begin("on", "certificates")
        with self.missed_by(1):
            self.estate.ask("cluster", "mtls", "register-trust-anchor", "--path", "root.crt", as_user=ADMIN)
        self.join()
        self.assertEqual(self.lost("new-hsm"), [("trust-anchor", "0x01")])

    def test_new_hsm_synchronizes_missing_keys_but_not_users(self):
        self.begin("on")
        with self.missed_by(1):
            self.estate.make_users("carol")
            self.make_key("late")
        first, _ = self.hsms()
        self.join()
        self.assertEqual(self.keys(), {"late": "full"})
        self.assertEqual(self.lost("new-hsm"), [("user", "carol")])
        self.api("delete-hsm", "--cluster-id", self.cluster, "--hsm-id", first)
        self.assertIsNone(self.coverage("carol"))

    def test_restore_reports_losses_of_a_backup_older_than_the_journal(self):
        self.begin("on")
        self.estate.lab_command("set", "journal", "off")
        with self.missed_by(1):
            self.estate.make_users("carol")
            self.make_key("late")
        self.api("delete-hsm", "--cluster-id", self.cluster, "--hsm-id", self.hsms()[1])
        self.estate.lab_command("set", "journal", "on")
        clone = self.clone()
        self.assertEqual((self.coverage("carol", clone), self.keys(clone)), (None, {}))
        self.assertEqual(self.lost("restore"), [("user", "carol"), ("key", "late")])


class Lenient(CopyTest):
    def assertNamed(self, commands):
        self.assertEqual(self.report()["leniencies"],
                         [{"leniency": BEST_HSM.what, "on-aws": BEST_HSM.aws, "commands": commands}])
        self.assertIn(f"{BEST_HSM.what} {BEST_HSM.aws}", self.estate.log())

    def test_migration_keeps_each_hsms_contents_and_reports_the_leniency(self):
        self.begin("off")
        self.make_carol(0)
        self.modify()
        self.assertEqual(self.coverage("carol"), "inconsistent")
        self.assertNamed(1)
        self.assertNotIn("lost", self.report()["migration"])

    def test_leniency_is_reported_for_a_periodic_backup_and_its_clone(self):
        self.begin("off")
        self.make_carol(1)
        self.advance("1d")
        self.assertNamed(1)
        self.assertEqual(self.coverage("carol", self.clone()), "full")
        self.assertNamed(2)

    def test_a_deleted_hsm_is_backed_up_unless_another_lacks_nothing(self):
        for index, has_own_user in itertools.product(range(2), (False, True)):
            with self.subTest(index=index, has_own_user=has_own_user):
                self.begin("off")
                with self.missed_by(index):
                    self.estate.make_users("carol", "dave")
                if has_own_user:
                    with self.missed_by(1 - index):
                        self.estate.make_users("erin")
                self.api("delete-hsm", "--cluster-id", self.cluster, "--hsm-id", self.hsms()[index])
                clone = self.clone()
                self.assertEqual([self.coverage(name, clone) for name in ("carol", "erin")],
                                 [None, "full"] if has_own_user else ["full", None])

    def test_leniency_is_reported_without_a_journal_entry(self):
        self.begin("off")
        self.make_carol(1)
        self.join()
        self.estate.sql("DELETE FROM journal")
        self.assertNamed(0)

    def test_no_leniency_is_reported_for_consistent_hsms(self):
        for strict in ("off", "on"):
            with self.subTest(strict):
                self.begin(strict)
                self.make_key("data")
                self.join()
                self.modify()
                self.clone()
                report = self.report()
                self.assertEqual((report["leniencies"], report["migration"].get("lost")), ([], None))
                self.assertNotIn(BEST_HSM.what, self.estate.log())

    def test_no_leniency_is_reported_after_repairs_or_per_hsm_changes(self):
        self.begin("off", "sdk3")
        with self.missed_by(0):
            self.estate.make_users("carol")
        self.estate.make_users("carol")
        self.estate.run("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg", check=True,
                        stdin=f"loginHSM CO admin {PASSWORD}\ncreateUser CU dave {PASSWORD}\ny\n"
                              "changePswd CU bob Another1!\ny\nquit\n")
        self.join()
        self.assertEqual((self.coverage("dave"), self.report()["leniencies"]), ("full", []))


class InPlace(CopyTest):
    def backups(self):
        return [backup["HsmType"] for backup in self.api("describe-backups")["Backups"]]

    def test_there_is_a_backup_before_each_hsm_and_one_at_the_end(self):
        for strict in ("off", "on"):
            with self.subTest(strict):
                self.begin(strict)
                before = self.backups()
                self.modify()
                self.assertCountEqual(self.backups(), [*before, "hsm1.medium", "hsm1.medium", "hsm2m.medium"])

    def test_late_rollback_restores_the_latest_backup_of_the_original_type(self):
        for index, coverage, lost in (0, "full", []), (1, None, [("user", "carol")]):
            with self.subTest(index):
                self.begin("off")
                with self.missed_by(index):
                    self.estate.make_users("carol")
                self.modify()
                self.modify("hsm1.medium")
                self.assertEqual((self.coverage("carol"), self.lost("rollback")), (coverage, lost))

    def test_a_connection_that_lasts_counts_as_use(self):
        self.begin("off")
        with lab.LiveSession(self.estate) as session:
            session.ask(f"login --username alice --role crypto-user --password {PASSWORD}")
            self.advance("8d")
            session.ask("key list")
        self.modify()
        self.assertEqual(self.api("describe-clusters")["Clusters"][0]["HsmType"], "hsm2m.medium")

    def test_a_lasting_connection_of_cloudhsm_mgmt_util_counts_as_use_of_sdk3(self):
        self.begin("off", "sdk3")
        self.estate.shell(f"""
            {{ echo 'loginHSM CO admin {PASSWORD}'
              until grep -qs 'loginHSM success on server 1' output; do sleep 0.1; done
              localhsm clock advance --by 8d >/dev/null
              printf 'listUsers\\nquit\\n'
            }} | cloudhsm_mgmt_util /opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg >output""")
        self.modify()
        self.assertIn("Client SDK 3", self.api("describe-clusters")["Clusters"][0]["StateMessage"])

    def test_early_rollback_restores_the_contents_of_each_hsm(self):
        for strict, index in (("on", 0), ("on", 1), ("off", 1)):
            with self.subTest(strict=strict, index=index):
                self.begin(strict)
                self.make_carol(index)
                users = self.estate.ask("user", "list")
                self.estate.lab_command("set", "lag", "realistic")
                self.modify()
                self.advance("31m")
                self.modify("hsm1.medium")
                self.advance("2h")
                self.assertEqual(self.estate.ask("user", "list"), users)
                self.estate.make_users("carol")
                self.assertEqual(self.estate.ask("key", "list", as_user=CAROL)["total_key_count"], 1)
                self.assertEqual(self.lost("in-place") + self.lost("rollback"), [])
                self.assertEqual(self.estate.sql("SELECT name FROM setting WHERE name LIKE 'own-backup:%'"), [])


class AuditLog(CopyTest):
    def count_backups(self):
        log = self.estate.lab_command("audit-log", "--cluster-id", self.cluster).data["events"]
        return [sum(opcode in event["message"] for event in log) for opcode in BACKUP]

    def test_each_backup_and_each_restore_is_logged(self):
        for strict in ("off", "on"):
            with self.subTest(strict):
                self.begin(strict)
                made = [self.join()]
                self.api("delete-hsm", "--cluster-id", self.cluster, "--hsm-id", made[0])
                self.estate.lab_command("fault", "set", "--hsm-id", self.hsms()[0], "--kind", "tamper")
                self.advance("2d")
                made += self.hsms()
                for hsm_type in ("hsm2m.medium", "hsm1.medium"):
                    self.modify(hsm_type)
                    made += self.hsms()
                self.assertEqual([self.events(hsm)[:2] for hsm in set(made)], [RESTORE] * 7)
                self.assertEqual(self.count_backups(), [len(self.api("describe-backups")["Backups"])] * 2)
                clone = self.clone()
                self.assertEqual([self.events(hsm, clone)[:2] for hsm in self.hsms(clone)], [RESTORE] * 2)


if __name__ == "__main__":
    lab.main()
