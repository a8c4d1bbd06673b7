#!/usr/bin/env python3
"""Tests in-place migration. Recent use of Client SDK 3 reverts it, and a rollback creates a backup first."""

import lab
import lists
from lab import ADMIN, ALICE, PASSWORD, LabTest


class InPlaceTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3")
        self.cluster = self.estate.clusters["source"]

    def use_key_mgmt_util(self):
        self.estate.run("key_mgmt_util", "singlecmd", "loginHSM", "-u", "CU", "-s", "alice", "-p", PASSWORD, "findKey",
                        check=True)

    def use_cloudhsm_mgmt_util(self):
        self.estate.run("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg", stdin="listUsers\nquit\n",
                        check=True)

    def advance(self, duration):
        self.estate.lab_command("clock", "advance", "--by", duration)

    def modify(self, hsm_type="hsm2m.medium"):
        return self.estate.lab_command("cloudhsmv2", "modify-cluster", "--cluster-id", self.cluster, "--hsm-type",
                                       hsm_type).answer["Cluster"]["State"]

    def expect(self, state, hsm_type, *, blames_sdk3):
        cluster, = self.estate.lab_command("cloudhsmv2", "describe-clusters", "--filters",
                                           f"clusterIds={self.cluster}").answer["Clusters"]
        self.assertEqual((cluster["State"], cluster["HsmType"], "SDK 3" in cluster.get("StateMessage", "")),
                         (state, hsm_type, blames_sdk3))
        if state == "ACTIVE":
            self.assertEqual([hsm["HsmType"] for hsm in cluster["Hsms"]], [hsm_type] * 2)

    def test_either_sdk3_tool_blocks_the_migration_for_seven_days(self):
        self.use_key_mgmt_util()
        self.assertEqual(self.modify(), "MODIFY_IN_PROGRESS")
        self.expect("ACTIVE", "hsm1.medium", blames_sdk3=True)
        self.estate.make_users("carol")
        self.advance("3d")
        self.use_cloudhsm_mgmt_util()
        self.advance("6d23h")
        self.modify()
        self.expect("ACTIVE", "hsm1.medium", blames_sdk3=True)
        self.advance("1h")
        self.estate.ask("user", "list")  # AWS also requires a recent client.
        self.modify()
        self.expect("ACTIVE", "hsm2m.medium", blames_sdk3=False)

    def test_seven_day_window_ends_when_the_migration_starts(self):
        self.estate.lab_command("set", "lag", "realistic")
        self.use_key_mgmt_util()
        self.advance("6d23h45m")
        self.modify()
        self.expect("MODIFY_IN_PROGRESS", "hsm1.medium", blames_sdk3=False)
        self.advance("30m")
        self.expect("PENDING_ROLLBACK", "hsm1.medium", blames_sdk3=True)
        self.advance("30m")
        self.expect("ACTIVE", "hsm1.medium", blames_sdk3=True)

    def test_sdk3_connection_during_the_migration_causes_a_rollback(self):
        self.estate.lab_command("set", "lag", "realistic")
        self.modify()
        self.advance("31m")
        self.estate.run("key_mgmt_util", "singlecmd", "listUsers")
        self.advance("2h")
        self.expect("ACTIVE", "hsm1.medium", blames_sdk3=True)

    def test_strict_mode_requires_a_client_in_the_last_seven_days(self):
        self.estate.lab_command("set", "strict", "on")
        self.estate.ask("user", "list")
        self.advance("7d1m")
        self.estate.lab_command("status")
        self.modify()
        self.expect("ACTIVE", "hsm1.medium", blames_sdk3=False)
        self.estate.ask("user", "list")
        self.advance("6d23h")
        self.modify()
        self.expect("ACTIVE", "hsm2m.medium", blames_sdk3=False)

    def test_new_twin_meets_the_recent_client_requirement(self):
        lists.write(self.estate.path("lists"), lists.example())
        self.estate.lab_command("twin", "lists", "--password", PASSWORD)
        self.estate.lab_command("set", "strict", "on")
        where = "--region", "eu-west-1"
        self.estate.lab_command("cloudhsmv2", "modify-cluster", *where, "--cluster-id", lists.CLUSTER, "--hsm-type",
                                "hsm2m.medium")
        twin, = self.estate.lab_command("cloudhsmv2", "describe-clusters", *where).answer["Clusters"]
        self.assertEqual((twin.get("StateMessage"), twin["HsmType"]), (None, "hsm2m.medium"))

    def test_sdk3_use_on_another_cluster_does_not_block_the_migration(self):
        self.use_key_mgmt_util()
        self.cluster = self.estate.up("clone", "--hsm-type", "hsm1.medium", "--source-backup-id",
                                      self.estate.newest_backup())["cluster-id"]
        self.modify()
        self.expect("ACTIVE", "hsm2m.medium", blames_sdk3=False)

    def test_key_lost_in_a_rollback_can_be_recovered_from_a_backup(self):
        self.modify()
        self.estate.ask("key", "generate-symmetric", "aes", "--label", "late", "--key-length-bytes", "32",
                        as_user=ALICE)
        self.modify("hsm1.medium")
        self.expect("ACTIVE", "hsm1.medium", blames_sdk3=False)
        backups = self.estate.lab_command("cloudhsmv2", "describe-backups").answer["Backups"]
        newest = max((each for each in backups if each["HsmType"] == "hsm2m.medium"),
                     key=lambda backup: backup["CreateTimestamp"])
        clone = self.estate.up("clone", "--hsm-type", "hsm2m.medium", "--source-backup-id",
                               newest["BackupId"])["cluster-id"]
        compare = ("compare", "--source-cluster-id", clone, "--destination-cluster-id", self.cluster)
        lost, = self.estate.lab_verdict(*compare).data["differences"]
        self.assertEqual(lost["label"], "late")
        self.estate.ask(*lost["command"].split(), as_user=ADMIN,
                        env={f"DESTINATION_{name}": value for name, value in ADMIN.items()})
        self.assertTrue(self.estate.lab_command(*compare).data["equal"])


if __name__ == "__main__":
    lab.main()
