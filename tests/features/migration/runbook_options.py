#!/usr/bin/env python3
"""The options of migrate.sh for a new cluster, recovery from crashes, keys that a clone rejects, and KMS errors."""

import json
import os
import pathlib
import random
import re
import shlex

import lab
import lists
import recipes
import sanitizers
from runbook_case import REGION, SOURCE, Inventory, RunbookTest, SmallEstate, ca_options, login

# This aws wrapper fails the first $FAIL_TIMES calls of the operation $FAIL_CALL with the error code $FAIL_WITH.
FAILING_AWS = """#!/bin/sh
PATH=${PATH#*:}
[ "$3" != --generate-cli-skeleton ] || exec aws "$@"
echo "aws $*" >>"$CALLS"
if [ "$2" = "$FAIL_CALL" ] && [ "$(grep -c "$FAIL_CALL" "$CALLS")" -le "$FAIL_TIMES" ]; then
    echo "An error occurred ($FAIL_WITH) when calling the operation" >&2
    exit 254
fi
exec aws "$@"
"""
ONE_KEY = "--filter", "attr.label=data"


def newest_backup(test):
    """Triggers a backup of the source cluster by adding and deleting an HSM, and returns the backup ID."""
    hsm = test.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone", REGION + "a")["Hsm"]
    test.aws("cloudhsmv2", "delete-hsm", "--cluster-id", SOURCE, "--hsm-id", hsm["HsmId"])
    return test.aws("cloudhsmv2", "describe-backups", "--filters", f"clusterIds={SOURCE}")["Backups"][0]["BackupId"]


class NewClusterTest(SmallEstate):
    def test_killed_run_resumes_with_a_specified_clone(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.assertIn("not a clone", self.migrate("--destination-cluster-id", self.far_cluster(), status=1).stderr)
        self.make_plan("--to", "cluster", *ONE_KEY)
        clone = self.add_cluster("--source-backup-id", newest_backup(self))
        self.estate.lab_command("set", "quota-hsms", "--number", "9")
        self.migrate(status=137, env={"KILL_PATTERN": "create-hsm", "KILL_AFTER": "1"})
        self.migrate("--destination-cluster-id", clone)
        self.assertEqual(self.count_calls("create-"), 0)
        self.plan["destination"]["cluster-id"] = clone
        self.assertMigrated()

    def far_cluster(self):
        return self.estate.lab_command("up", "--admin-password", lab.PASSWORD, "--region",
                                       "us-west-2").data["cluster-id"]

    def test_specified_backup_adds_no_hsm_and_newer_keys_are_replicated(self):
        self.estate.shell(recipes.CERTIFICATES)
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", self.other, check=True)
        self.estate.ask("cluster", "mtls", "register-trust-anchor", "--path", "root.crt", as_user=login("admin"))
        self.estate.run("configure-cli", "--client-cert-hsm-tls-file", "ssl-client.pem", "--client-key-hsm-tls-file",
                        "ssl-client.key", check=True)
        self.estate.ask("cluster", "mtls", "set-enforcement", "--level", "cluster", as_user=login("admin"))
        backup = newest_backup(self)
        self.estate.ask("key", "generate-symmetric", "aes", "--label", "late", "--key-length-bytes", "16",
                        as_user=login("user0"))
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.assertIn("has no backup", self.migrate("--backup-id", "backup-aaaaaaaaaaa", status=1).stderr)
        self.migrate("--backup-id", backup)
        self.assertEqual((self.count_calls(f"-hsm --cluster-id {SOURCE}"), self.count_calls("key replicate")), (0, 1))
        self.assertMigrated()

    def test_advice_about_mutual_tls_protects_clients_and_key_stores(self):
        self.estate.shell(recipes.CERTIFICATES)
        self.estate.ask("cluster", "mtls", "register-trust-anchor", "--path", "root.crt", "--cluster-id", SOURCE,
                        as_user=login("admin"))
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", SOURCE, check=True)
        self.estate.run("configure-cli", "add-cluster", "--cluster-id", SOURCE, "--region", REGION,
                        "--client-cert-hsm-tls-file", "ssl-client.pem", "--client-key-hsm-tls-file", "ssl-client.key",
                        check=True)
        self.estate.ask("cluster", "mtls", "set-enforcement", "--level", "cluster", "--cluster-id", SOURCE,
                        as_user=login("admin"))
        self.plan_to_other("data")
        self.assertRegex(self.migrate(status=1).stdout,
                         "register-trust-anchor'.\n.*If a KMS key store uses that cluster, don't enforce.*install a "
                         "trusted certificate.*restart.*set-enforcement")

    def test_a_clone_that_is_created_again_does_not_restore_deleted_keys(self):
        far = "us-west-2"
        self.make_plan("--to", "cluster", "--region", far)
        self.migrate(status=137, env={"KILL_PATTERN": "copy-backup-to-region", "KILL_AFTER": "1"})
        self.migrate(status=137, env={"KILL_PATTERN": "create-cluster", "KILL_AFTER": "1"})
        self.assertEqual(self.count_calls("copy-backup-to-region"), 0)  # A resumed run uses the existing copy.
        self.migrate()
        clone, = self.aws("cloudhsmv2", "describe-clusters", region=far)["Clusters"]
        for hsm in clone["Hsms"]:
            self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", clone["ClusterId"], "--hsm-id", hsm["HsmId"],
                     region=far)
        self.aws("cloudhsmv2", "delete-cluster", "--cluster-id", clone["ClusterId"], region=far)
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", clone["ClusterId"], check=True)
        self.estate.ask("key", "delete", "--filter", "attr.label=data", "--cluster-id", SOURCE, as_user=login("user0"))
        self.make_plan("--to", "cluster", "--region", far)
        self.follow_advice(self.migrate(status=1))
        self.assertEqual(self.keys((self.book / "destination-rehearsal.txt").read_text().strip()), self.before)

    def test_a_new_plan_does_not_reuse_the_backup_of_an_earlier_plan(self):
        target = "--to", "cluster", "--region", "us-west-2"
        denied = {"FAIL_CALL": "create-cluster", "FAIL_WITH": "AccessDeniedException", "FAIL_TIMES": "1"}
        os.chmod(self.estate.write("shims/aws", FAILING_AWS), 0o700)
        self.make_plan(*target)
        for new_backups in 1, 0:  # The second run has the same plan, so it reuses the backup.
            self.assertIn("Can't create the cluster", self.migrate(status=1, env=denied).stderr)
            self.assertEqual(self.count_calls("delete-hsm"), new_backups)
        self.estate.ask("key", "delete", "--filter", "attr.label=data", "--cluster-id", SOURCE, as_user=login("user0"))
        self.make_plan(*target)
        self.migrate()
        self.assertMigrated()

    def test_a_clone_from_an_earlier_plan_is_checked_for_deleted_users_and_keys(self):
        target = "--to", "cluster", "--region", "us-west-2"
        self.estate.ask("user", "create", "--username", "gone", "--role", "crypto-user", "--password", lab.PASSWORD,
                        "--cluster-id", SOURCE, as_user=login("admin"))
        self.make_plan(*target)
        self.migrate(status=137, env={"KILL_PATTERN": "create-cluster", "KILL_AFTER": "1"})
        self.estate.ask("key", "delete", "--filter", "attr.label=data", "--cluster-id", SOURCE, as_user=login("user0"))
        self.estate.ask("user", "delete", "--username", "gone", "--role", "crypto-user", "--cluster-id", SOURCE,
                        as_user=login("admin"))
        self.make_plan(*target)
        for _ in "unfinished clone", "finished clone":
            summary = self.migrate(status=1).stdout.partition("Migration incomplete.")[2]
            self.assertRegex(summary, "can still log in to the clone.*\n +gone\n")
            self.assertRegex(summary, r'deleted from the source after.*\n +user gone\n +key 0x\w+ "data" of user0\n\S')

    def test_specified_ca_is_validated_and_signs_the_cluster_certificate(self):
        self.estate.shell("for name in ca other; do openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$name "
                          "-keyout $name.key -out $name.crt 2>&1; done")
        self.make_plan("--to", "cluster", "--mode", "NON_FIPS", *ONE_KEY)
        self.assertIn("creates a clone", self.migrate("--backup-id", "backup-aaaaaaaaaaa", status=2).stderr)
        self.assertIn("doesn't match", self.migrate("--ca-cert", "ca.crt", "--ca-key", "other.key", status=1).stderr)
        self.assertEqual(self.count_calls("create-"), 0)
        self.migrate("--ca-cert", "ca.crt", "--ca-key", "ca.key")
        cluster, = self.aws("cloudhsmv2", "describe-clusters", "--query", "Clusters[?Mode=='NON_FIPS']")
        self.estate.write("cluster.crt", cluster["Certificates"]["ClusterCertificate"])
        self.estate.run("openssl", "verify", "-CAfile", "ca.crt", "cluster.crt", check=True)
        self.assertEqual(self.results(), {"data": "moved"})

    def test_a_new_cluster_needs_a_ca_and_the_printed_command_creates_one(self):
        self.make_plan("--to", "cluster", "--mode", "NON_FIPS", *ONE_KEY)
        advice = self.migrate(status=1, adds_ca=False).stderr
        self.assertEqual(self.count_calls("create-"), 0)
        self.estate.shell(re.search("disposable CA, run:\n +(openssl req .*)", advice)[1] + " 2>&1")
        self.migrate("--preflight", "--ca-cert", "rehearsal-ca.crt", "--ca-key", "rehearsal-ca.key")

    def test_the_ca_that_an_earlier_release_created_is_offered_and_then_found(self):
        self.make_plan("--to", "cluster", "--mode", "NON_FIPS", *ONE_KEY)
        saved = self.book / "ca-rehearsal"
        saved.mkdir()
        for path, name in zip(ca_options(self.estate)[1::2], ("customerCA.crt", "customerCA.key")):
            (saved / name).write_text(pathlib.Path(path).read_text())
        advice = re.search("pass these options:\n +(.*)", self.migrate(status=1, adds_ca=False).stderr)[1]
        self.migrate(*shlex.split(advice), status=137, env={"KILL_PATTERN": "initialize-cluster", "KILL_AFTER": "1"})
        self.assertIn("unencrypted private key", self.migrate("--new-terms", adds_ca=False).stdout)
        self.assertEqual(self.results(), {"data": "moved"})


class RecoveryTest(SmallEstate):
    def test_wait_reports_pending_hsms_and_retries_failed_status_checks(self):
        self.make_plan("--to", "cluster", "--mode", "NON_FIPS", *ONE_KEY)
        self.estate.lab_command("set", "lag", "realistic")
        output = self.migrate(status=130, env={"HOOK_PATTERN": "create-hsm", "AFTER": 'kill "$RUNBOOK"'}).stdout
        self.assertIn("Migration interrupted", output)
        self.assertRegex(output, r"is still in progress on cluster-\w+ \(hsm-\w+ is CREATE_IN_PROGRESS\)")
        self.estate.write("shims/aws", """#!/bin/sh
            PATH=${PATH#*:}
            if [ "$2" = describe-clusters ] && rm fail 2>/dev/null; then echo 'Could not connect' >&2; exit 255; fi
            [ "$2 $3" != 'create-hsm --cluster-id' ] || touch fail
            exec aws "$@" """)
        self.assertIn("The check will be retried", self.migrate().stderr)
        self.new_cluster()

    def kill_and_truncate(self, pattern, length):
        """Kills migrate.sh after a matching command, and truncates its files as a host crash might."""
        self.migrate(status=137, env={"KILL_PATTERN": pattern, "KILL_AFTER": "1"})
        for name in "state/*/*", "*.csv", "*.txt":
            for path in self.book.glob(name):
                os.truncate(path, min(length, path.stat().st_size))

    def test_a_new_cluster_is_finished_after_crashes(self):
        self.make_plan("--to", "cluster", "--mode", "NON_FIPS", *ONE_KEY)
        self.migrate(status=137, env={"KILL_PATTERN": "initialize-cluster", "KILL_BEFORE": "1"})
        self.kill_and_truncate("initialize-cluster", 0)
        self.kill_and_truncate("key delete", 25)
        self.verify(self.migrate())
        self.assertMigrated()
        self.assertEqual((self.book / "destination-rehearsal.txt").read_text(), f"{self.new_cluster()}\n")

    def test_a_truncated_record_never_selects_an_hsm_for_deletion(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2", *ONE_KEY)
        self.estate.lab_command("set", "quota-hsms", "--number", "9")
        self.migrate(status=137, env={"KILL_PATTERN": "create-hsm", "KILL_AFTER": "1"})
        record, = self.book.glob("state/*/extra-hsm")
        record.write_text(lists.hsm(0)["EniIp"])  # Simulate a longer IP address that was truncated.
        self.assertIn("the file that identifies it is damaged", self.migrate(status=1).stdout)
        hsms = self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={SOURCE}")["Clusters"][0]["Hsms"]
        self.assertLess({lists.hsm(0)["HsmId"], lists.hsm(1)["HsmId"]}, {hsm["HsmId"] for hsm in hsms})

    def test_a_rejected_request_leaves_no_record_that_could_match_another_hsm(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2", *ONE_KEY)
        self.estate.lab_command("set", "quota-hsms", "--number", "9")
        os.chmod(self.estate.write("shims/aws", FAILING_AWS), 0o700)
        for code in "AccessDeniedException", "ThrottlingException", "InvalidSignatureException":
            result = self.migrate(status=1, env={"FAIL_CALL": "create-hsm", "FAIL_WITH": code, "FAIL_TIMES": "1"})
            self.assertIn("Can't add a temporary HSM", result.stderr)
            self.assertEqual(list(self.book.glob("state/*/extra-hsm")), [])

    def test_the_ca_and_each_record_are_flushed_before_the_call_that_depends_on_them(self):
        trace = "strace -f -qq -y -o trace -s 40 -e trace=execve,fsync"
        for options, file, call in ((["--mode", "NON_FIPS"], "admin.key", "initialize-cluster"),
                                    (["--region", "us-west-2"], "extra-hsm.new", "create-hsm")):
            self.setUp()
            self.make_plan("--to", "cluster", *options, *ONE_KEY)
            self.migrate(status=None, wrapper=trace, env={**sanitizers.for_strace(), "HOOK_PATTERN": call,
                                                          "BEFORE": "kill -9 $(sed 's/ .*//; q' trace)"})
            before, found, _ = self.estate.read("trace").decode().partition(f'"{call}", "--cluster-id"')
            self.assertTrue(found)
            self.assertRegex(before, rf"fsync\(\d+<.*/{file}>")


class CloneTest(RunbookTest):
    def test_key_that_cannot_be_replicated_to_the_clone_is_wrapped(self):
        """An RSA key with derive=true can't be replicated to an hsm1.medium cluster."""
        inventory = Inventory(random.Random(6), users=1)
        inventory.add("old")
        self.make_estate(inventory)
        clone = self.add_cluster("--hsm-type", "hsm1.medium", "--source-backup-id", newest_backup(self))
        self.aws("cloudhsmv2", "modify-cluster", "--cluster-id", SOURCE, "--hsm-type", "hsm2m.medium")
        self.estate.ask("key", "generate-asymmetric-pair", "rsa", "--public-label", "public", "--private-label",
                        "derives", "--modulus-size-bits", "2048", "--public-exponent", "65537",
                        "--private-attributes", "derive=true", "--cluster-id", SOURCE, as_user=login("user0"))
        self.make_plan("--destination-cluster-id", clone)
        self.migrate()
        self.assertEqual({row["label"]: (row["route"], row["result"]) for row in self.rows().values()},
                         {"old": ("restore", "moved"), "public": ("replicate", "moved"), "derives": ("wrap", "moved")})
        self.assertEqual((self.keys(SOURCE), len(self.keys(clone))), (self.before, 3))
        self.make_plan("--destination-cluster-id", clone)
        self.assertEqual([row["label"] for row in self.plan["keys"] if "already" not in row["reason"]], [])

    def test_a_different_key_on_the_clone_does_not_replace_a_deleted_key(self):
        inventory = Inventory(random.Random(6), users=1)
        inventory.add("old")
        self.make_estate(inventory)
        clone = self.add_cluster("--hsm-type", "hsm1.medium", "--source-backup-id", newest_backup(self))
        self.make_plan("--destination-cluster-id", clone)
        # The runbook doesn't compare key material if the plan was made from a twin.
        self.plan["source"].update({"certificate-sha256": "", "twin": False})
        self.plan["keys"][0]["attributes"]["check-value"] = "0x123456"
        (self.book / "plan.json").write_text(json.dumps(self.plan))
        self.estate.ask("key", "delete", "--filter", "attr.label=old", "--cluster-id", SOURCE, as_user=login("user0"))
        self.migrate(status=1)
        self.assertEqual([row["result"] for row in self.rows().values()], ["failed"])


class KmsTest(SmallEstate):
    def migrate_with_failures(self, call, error, times, status=0):
        os.chmod(self.estate.write("shims/aws", FAILING_AWS), 0o700)
        return self.migrate(status=status, env={"FAIL_CALL": call, "FAIL_WITH": error, "FAIL_TIMES": str(times)})

    def test_retries_are_limited_and_create_no_duplicate_key(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate_with_failures("get-parameters-for-import", "NotFoundException", 99, status=1)
        self.assertEqual((self.count_calls("get-parameters-for-import"), self.results()), (6, {"data": "failed"}))
        self.assertIn("Can't read the KMS key",
                      self.migrate_with_failures("describe-key", "AccessDeniedException", 99, status=1).stderr)
        self.migrate_with_failures("import-key-material", "ThrottlingException", 2)
        self.assertEqual((self.count_calls("import-key-material"), self.count_calls("get-parameters-for-import")),
                         (4, 2))
        self.assertMigrated()

    def test_create_key_is_retried_only_if_throttled(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate_with_failures("create-key", "KMSInternalException", 1, status=1)
        self.assertEqual(self.count_calls("create-key"), 1)
        self.migrate_with_failures("create-key", "ThrottlingException", 2)
        self.assertMigrated()

    def test_kms_key_with_a_different_key_spec_is_not_reused(self):
        for name in "sha256", "sha224":
            self.make_plan("--to", "kms", "--filter", "attr.label=mac", "--hmac-hash", name)
            result = self.migrate()
            row, = self.rows().values()
            key = self.aws("kms", "describe-key", "--key-id", row["new-reference"])["KeyMetadata"]
            self.assertEqual(key["KeySpec"], f"HMAC_{name[3:]}")
        self.assertIn("key spec HMAC_256", result.stdout)


if __name__ == "__main__":
    lab.main()
