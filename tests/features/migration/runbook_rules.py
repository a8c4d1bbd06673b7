#!/usr/bin/env python3
"""Tests the runbook's advice and options after someone else has changed the account. See also interference.py."""

import pathlib
import random
import re
import shutil

import lab
import lists
from lab import PASSWORD
from runbook_case import REGION, SOURCE, Inventory, RunbookTest, login

CLONE, NEW_CLUSTER = ("--to", "cluster", "--region", "us-west-2"), ("--to", "cluster", "--unrelated")
DELETE_HSM = (f"localhsm cloudhsmv2 delete-hsm --region {REGION} --cluster-id {SOURCE} "
              f"--hsm-id {lists.hsm(1)['HsmId']}")
AS_ADMIN = f"CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:{PASSWORD} cloudhsm-cli"
NEW_KEY = "key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label"


class Case(RunbookTest):
    frozen = None

    def setUp(self):
        if not self.frozen:
            inventory = Inventory(random.Random(2), 1, "hsm2m.medium")
            inventory.users[1]["quorum"] = []
            inventory.users.append(lists.user("officer", "admin"))
            inventory.add("data")
            self.make_estate(inventory).freeze()
            type(self).frozen = self.estate, self.credentials
        self.estate, self.credentials = self.frozen
        self.estate.restore()

    def hsms(self, cluster=SOURCE):
        return self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={cluster}")["Clusters"][0]["Hsms"]

    def add_hsm(self):
        return self.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone",
                        REGION + "a")["Hsm"]["HsmId"]

    def delete_officer(self, cluster):
        self.estate.ask("user", "delete", "--username", "officer", "--role", "admin", "--cluster-id", cluster,
                        as_user=login("admin"))

    def kill_at(self, pattern, when="KILL_AFTER"):
        self.migrate(status=137, env={"KILL_PATTERN": pattern, when: "1"})


class CloneTest(Case):
    def setUp(self):
        super().setUp()
        self.make_plan(*CLONE)

    @lab.exhaustive
    def test_the_source_keeps_two_hsms_if_someone_deletes_one(self):
        for pattern, hook, deletions in ("create-hsm", "AFTER", 0), ("delete-hsm", "BEFORE", 1):
            with self.subTest(pattern=pattern):
                self.setUp()
                output = self.migrate(status=1, env={"HOOK_PATTERN": pattern, hook: f"{DELETE_HSM} >/dev/null"})
                self.assertIn("add another HSM to the source", output.stderr)
                self.assertEqual((self.count_calls("delete-hsm"), len(self.hsms())), (deletions, 2))
        added = self.add_hsm()
        self.migrate()
        self.assertEqual({hsm["HsmId"] for hsm in self.hsms()}, {lists.hsm(0)["HsmId"], added})

    @lab.exhaustive
    def test_an_old_backup_is_not_restored(self):
        self.kill_at("create-cluster", "KILL_BEFORE")
        self.estate.lab_command("clock", "advance", "--by", "5h")
        self.estate.ask("user", "change-password", "--username", "officer", "--role", "admin", "--password",
                        "R0tated-pass", as_user=login("admin"))
        output = self.migrate(credentials=self.credentials.replace(f"officer:{PASSWORD}", "officer:R0tated-pass"))
        self.assertEqual(self.count_calls("delete-hsm"), 1)
        copies = [backup["BackupId"] for backup in self.aws("cloudhsmv2", "describe-backups",
                                                            region="us-west-2")["Backups"] if "SourceBackup" in backup]
        self.assertEqual(len(copies), 2)
        self.assertCountEqual(re.findall(r"(?m)^ +(backup-\w+)$", output.stdout), copies)

    @lab.exhaustive
    def test_an_old_address_does_not_identify_an_hsm(self):
        self.kill_at("create-hsm")
        self.estate.lab_command("clock", "advance", "--by", "2h")
        output = self.migrate(status=1)
        self.assertEqual(len(self.hsms()), 3)
        self.follow_advice(output)
        self.assertMigrated()

    @lab.exhaustive
    def test_the_wait_ends_if_the_new_hsm_or_backup_is_lost(self):
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.write("tamper.sh", f"""localhsm clock advance --by 30m
            localhsm fault set --kind tamper --hsm-id $(localhsm cloudhsmv2 describe-clusters --region {REGION} \\
                --query 'Clusters[0].Hsms[-1].HsmId' --output text)""")
        output = self.migrate(status=1, env={"HOOK_PATTERN": "create-hsm", "AFTER": "sh tamper.sh >/dev/null"})
        self.assertIn("has failed or was deleted", output.stderr)
        self.setUp()
        delete = ("localhsm cloudhsmv2 delete-backup --region us-west-2 --backup-id $(localhsm cloudhsmv2 "
                  "describe-backups --region us-west-2 --query 'Backups[0].BackupId' --output text) >/dev/null")
        output = self.migrate(status=1, env={"HOOK_PATTERN": "copy-backup-to-region", "AFTER": delete})
        self.assertIn("The backup has failed, was deleted", output.stderr)

    @lab.exhaustive
    def test_the_clone_does_not_inherit_a_transport_key(self):
        create = (f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=user0:{PASSWORD} cloudhsm-cli {' '.join(NEW_KEY)} "
                  f"localhsm-migrate-user0 --attributes id=0x{'ab' * 24}")
        for hook in {"HOOK_PATTERN": "create-hsm", "BEFORE": create}, {}:
            output = self.migrate(status=1, env=hook)
            self.assertIn("clone would inherit", output.stderr)
            self.assertEqual(self.count_calls("delete-hsm"), 0)
        self.follow_advice(output)
        self.assertMigrated()

    @lab.exhaustive
    def test_an_admin_who_was_deleted_from_the_source_must_be_deleted_from_the_clone(self):
        delete = f"{AS_ADMIN} user delete --username officer --role admin"
        output = self.migrate(status=1, env={"HOOK_PATTERN": "create-cluster", "BEFORE": delete})
        self.assertRegex(output.stdout, "can still log in to the clone.*\n +officer")
        self.delete_officer(self.new_cluster())
        self.verify(self.migrate())

    @lab.exhaustive
    def test_a_key_that_is_deleted_from_the_source_counts_only_if_it_was_finished(self):
        delete = (f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=user0:{PASSWORD} cloudhsm-cli key delete --filter "
                  f"attr.label=data --cluster-id {SOURCE}")
        for hook in {"HOOK_PATTERN": "create-cluster", "BEFORE": delete}, {}:
            output = self.migrate(status=1, env=hook)
            self.assertIn("delete it from the clone too", output.stderr)
            self.verify(output, status=1)
        self.setUp()
        self.migrate()
        self.estate.shell(delete)
        self.verify(self.migrate("--repair", "all"))
        self.assertEqual([row["proof"] for row in self.rows().values()], ["an earlier run"])

    @lab.exhaustive
    def test_a_failed_preflight_names_the_temporary_hsm(self):
        self.kill_at("create-hsm")
        extra, = {hsm["HsmId"] for hsm in self.hsms()} - {lists.hsm(number)["HsmId"] for number in range(2)}
        self.estate.ask(*NEW_KEY, "late", as_user=login("user0"))
        self.assertIn(f"temporary HSM {extra} in the source", self.migrate(status=1).stderr)

    @lab.exhaustive
    def test_directories_choose_different_addresses(self):
        addresses = (re.search(r"--ip-address (\S+)", self.migrate("--dry-run").stdout)[1] for _ in range(12))
        first = next(addresses)  # A dry run saves no token, so each one acts like a new directory.
        self.assertTrue(any(address != first for address in addresses))

    @lab.exhaustive
    def test_the_client_configuration_is_saved_before_it_is_changed(self):
        config = pathlib.Path(self.estate.config_path())
        original = config.read_text()
        output = self.migrate().stdout
        copy, = self.book.glob("state/client-*.cfg")
        self.assertIn(str(copy), output)
        self.assertEqual((copy.read_text(), config.read_text() != original), (original, True))

    def test_an_interrupted_run_reports_that_the_source_lost_an_hsm(self):
        output = self.migrate(status=130, env={"HOOK_PATTERN": "delete-hsm", "BEFORE": DELETE_HSM,
                                               "AFTER": 'kill "$RUNBOOK"'})
        self.assertIn("The source has only 1 active HSM, but needs 2.", output.stdout)

    @lab.exhaustive
    def test_a_wrong_ca_certificate_stops_the_run_before_anything_is_billed(self):
        self.estate.shell("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -keyout ca.key -out ca.crt "
                          "-addext keyUsage=digitalSignature 2>&1")
        self.assertIn("a different CA signed", self.migrate("--ca-cert", "ca.crt", status=1).stderr)
        self.assertEqual(self.count_calls("create-"), 0)
        self.make_plan(*NEW_CLUSTER)
        self.assertIn("can't issue a valid certificate",
                      self.migrate("--ca-cert", "ca.crt", "--ca-key", "ca.key", status=1).stderr)
        self.assertEqual(self.count_calls("create-"), 0)


class NewClusterTest(Case):
    def setUp(self):
        super().setUp()
        self.make_plan(*NEW_CLUSTER)

    @lab.exhaustive
    def test_another_directorys_cluster_is_used_only_if_it_is_adopted(self):
        self.kill_at("create-cluster")
        shutil.rmtree(self.book)
        self.make_plan(*NEW_CLUSTER)
        output = self.migrate(status=1)
        self.assertEqual(self.count_calls("create-"), 0)
        self.assertIn("create-cluster", self.migrate("--dry-run", "--allow-duplicates").stdout)
        self.follow_advice(output)
        self.assertMigrated()

    @lab.exhaustive
    def test_the_identity_certificates_are_saved(self):
        self.kill_at("initialize-cluster", "KILL_BEFORE")
        cluster, = self.aws("cloudhsmv2", "describe-clusters", "--filters", "states=UNINITIALIZED")["Clusters"]
        self.assertEqual(len(cluster["Certificates"]), 4)
        self.assertEqual({path.stem: path.read_text() for path in self.book.glob("identity-rehearsal/*")},
                         {f"{cluster['ClusterId']}_{name}": text for name, text in cluster["Certificates"].items()})

    @lab.exhaustive
    def test_a_new_plan_migrates_new_keys_and_repairs_only_what_is_named(self):
        self.migrate()
        cluster = self.new_cluster()
        self.delete_officer(cluster)
        self.estate.ask("key", "delete", "--filter", "attr.label=data", "--cluster-id", cluster, as_user=login("user0"))
        self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", cluster, "--hsm-id", self.hsms(cluster)[0]["HsmId"])
        self.follow_advice(self.migrate(status=1), status=1)
        self.assertEqual((len(self.hsms(cluster)), self.keys(cluster), self.count_calls("user create")), (2, {}, 0))
        self.estate.ask(*NEW_KEY, "late", "--cluster-id", SOURCE, as_user=login("user0"))
        self.make_plan("--destination-cluster-id", cluster)
        output = self.migrate(status=1)
        self.assertEqual([key["attributes"]["label"] for key in self.keys(cluster).values()], ["late"])
        self.assertEqual(self.count_calls("user create"), 0)
        self.follow_advice(output)
        self.assertMigrated()


class FinalCheckTest(Case):
    @lab.exhaustive
    def test_a_trust_anchor_that_is_added_during_the_run_fails_it(self):
        other = self.add_cluster()
        self.estate.shell("for name in old new; do openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$name "
                          "-keyout $name.key -out $name.crt 2>&1; done")
        register = f"{AS_ADMIN} cluster mtls register-trust-anchor --cluster-id"
        self.estate.shell(f"{register} {SOURCE} --path old.crt && {register} {other} --path old.crt")
        self.make_plan("--destination-cluster-id", other)
        output = self.migrate(status=1, env={"HOOK_PATTERN": "key unwrap",
                                             "BEFORE": f"{register} {SOURCE} --path new.crt"})
        self.assertIn("missing some of the source's mutual TLS trust anchors", output.stdout)
        self.verify(output, status=1)

    @lab.exhaustive
    def test_a_quorum_value_that_is_raised_during_the_run_fails_it(self):
        self.estate.lab_command("approve", "--register", f"admin:{PASSWORD}", "--register", f"officer:{PASSWORD}")
        self.make_plan(*CLONE)
        raise_value = f"{AS_ADMIN} quorum token-sign set-quorum-value --cluster-id {SOURCE} --service quorum --value 2"
        output = self.migrate(status=1, env={"HOOK_PATTERN": "create-cluster", "BEFORE": raise_value})
        self.assertIn("The quorum value of the 'quorum' service is lower on the destination", output.stdout)
        self.verify(output, status=1)

    @lab.exhaustive
    def test_the_final_inventory_must_cover_an_hsm_that_is_still_being_added(self):
        self.make_plan("--to", "kms")
        self.estate.lab_command("set", "lag", "realistic")
        add = f"localhsm cloudhsmv2 create-hsm --region {REGION} --cluster-id {SOURCE} --availability-zone {REGION}a"
        output = self.migrate(status=1, env={"HOOK_PATTERN": "import-key-material", "BEFORE": add})
        self.assertIn("covers only 2 of the cluster's 3 HSMs", output.stdout)
        self.verify(output, status=1)
        self.estate.lab_command("clock", "advance", "--by", "1h")
        self.verify(self.migrate())

    @lab.exhaustive
    def test_a_password_that_is_changed_before_the_final_check_is_tried_once(self):
        self.make_plan("--to", "kms")
        change = f"{AS_ADMIN} user change-password --username officer --role admin --password R0tated-pass"
        self.migrate(status=1, env={"HOOK_PATTERN": "import-key-material", "BEFORE": change})
        later_calls = "\n".join(self.calls).rpartition("import-key-material")[2]
        self.assertEqual(len(re.findall("--username officer|# as officer", later_calls)), 1)
        self.migrate(status=1)
        self.assertEqual(self.count_calls("--username officer") + self.count_calls("# as officer"), 0)

    @lab.exhaustive
    def test_each_unverified_key_is_named(self):
        self.estate.ask("key", "generate-symmetric", "generic-secret", "--key-length-bytes", "32", "--label", "mac",
                        as_user=login("user0"))
        self.make_plan(*CLONE)
        self.assertRegex(self.migrate().stdout, 'couldn\'t be verified.\n +0x\\w+ "mac": The key list shows neither')


class ErrorTest(Case):
    def setUp(self):
        super().setUp()
        self.make_plan(*NEW_CLUSTER)

    def test_an_unreachable_source_has_not_lost_its_users(self):
        self.estate.lab_command("fault", "set", "--cluster-id", SOURCE, "--kind", "unreachable")
        errors = self.migrate(status=1).stderr
        self.assertIn("can't reach the source", errors)
        self.assertNotIn("no longer exists", errors)

    @lab.exhaustive
    def test_messages_show_the_name_of_a_cluster(self):
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--region", REGION, "--resource-id", SOURCE,
                                "--tag-list", "Key=Name,Value=blue")
        self.estate.lab_command("set", "lag", "realistic")
        self.add_hsm()
        result = self.migrate("--preflight", status=1)
        self.assertIn(f"The source cluster {SOURCE} (blue) is not ready", result.stdout + result.stderr)

    def test_the_cause_of_a_crash_of_aws_is_quoted(self):
        self.estate.write("shims/aws", """#!/bin/sh
            printf '%s\\n' 'Traceback (most recent call last):' '  from errors import x' 'KeyError: cause' >&2
            exit 1""")
        self.assertIn("aws reported: KeyError: cause.", self.migrate(status=1).stderr)

    @lab.exhaustive
    def test_a_failed_preflight_names_the_temporary_keys(self):
        self.make_plan("--to", "kms")
        self.kill_at("key import pem")
        extra, = self.keys(SOURCE).keys() - self.before.keys()
        self.estate.ask(*NEW_KEY, "late", as_user=login("user0"))
        self.assertIn(f"temporary key {extra} of user user0 on the source", self.migrate(status=1).stderr)

    def test_an_endless_credentials_file_is_rejected(self):
        self.assertIn("larger than 1 MiB", self.migrate("--destination-credentials", "/dev/zero", status=1).stderr)


class EarlierReleaseTest(Case):
    @lab.exhaustive
    def test_what_an_earlier_release_finished_stays_revoked(self):
        """tests/released has the directories that earlier releases left unfinished."""
        other = self.add_cluster()
        self.make_plan("--destination-cluster-id", other)
        self.migrate()
        # Version 0.5.0 has no token and no record of finished items, but keeps a record of each user that it created.
        for record in *self.book.glob("state/token-*"), *self.book.glob("state/finished-*"):
            record.unlink()
        progress, = self.book.glob("state/rehearsal-*")
        (progress / "user-officer").write_text("create\n")
        self.delete_officer(other)
        self.estate.ask("key", "delete", "--filter", "attr.label=data", "--cluster-id", other, as_user=login("user0"))
        self.migrate(status=1)
        self.assertEqual((self.keys(other), self.count_calls("user create")), ({}, 0))


if __name__ == "__main__":
    lab.main()
