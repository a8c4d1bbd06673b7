#!/usr/bin/env python3
"""The options of migrate.sh for a new cluster, keys that a clone takes only wrapped, and failures of KMS."""

import os
import random

import lab
import recipes
from runbook_case import REGION, SOURCE, Inventory, RunbookTest, SmallEstate, login

# Fails the first calls of aws that have the word $FAIL_CALL.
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
    """Causes a backup of the source."""
    hsm = test.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone", REGION + "a")["Hsm"]
    test.aws("cloudhsmv2", "delete-hsm", "--cluster-id", SOURCE, "--hsm-id", hsm["HsmId"])
    return test.aws("cloudhsmv2", "describe-backups", "--filters", f"clusterIds={SOURCE}")["Backups"][0]["BackupId"]


class NewClusterTest(SmallEstate):
    def test_a_given_cluster_takes_over_from_a_killed_run(self):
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

    def test_a_given_backup_leaves_the_source_alone_and_late_keys_follow(self):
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
        self.assertIn("not a ready backup", self.migrate("--backup-id", "backup-aaaaaaaaaaa", status=1).stderr)
        self.migrate("--backup-id", backup)
        self.assertEqual((self.count_calls(f"-hsm --cluster-id {SOURCE}"), self.count_calls("key replicate")), (0, 1))
        self.assertMigrated()

    def test_the_users_ca_is_checked_first_and_then_used(self):
        self.estate.shell("for name in ca other; do openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$name "
                          "-keyout $name.key -out $name.crt 2>&1; done")
        self.make_plan("--to", "cluster", "--mode", "NON_FIPS", *ONE_KEY)
        self.assertIn("new clone", self.migrate("--backup-id", "backup-aaaaaaaaaaa", status=2).stderr)
        self.assertIn("not the key of", self.migrate("--ca-cert", "ca.crt", "--ca-key", "other.key", status=1).stderr)
        self.assertEqual(self.count_calls("create-"), 0)
        self.migrate("--ca-cert", "ca.crt", "--ca-key", "ca.key")
        cluster, = self.aws("cloudhsmv2", "describe-clusters", "--query", "Clusters[?Mode=='NON_FIPS']")
        self.estate.write("cluster.crt", cluster["Certificates"]["ClusterCertificate"])
        self.estate.run("openssl", "verify", "-CAfile", "ca.crt", "cluster.crt", check=True)
        self.assertEqual(self.results(), {"data": "moved"})
        self.assertFalse((self.book / "ca-rehearsal").exists())


class CloneTest(RunbookTest):
    def test_a_key_that_the_clone_refuses_is_wrapped(self):
        """hsm1.medium takes no replica of an RSA key with derive=true."""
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


class KmsTest(SmallEstate):
    def migrate_with_failures(self, call, error, times, status=0):
        os.chmod(self.estate.write("shims/aws", FAILING_AWS), 0o700)
        return self.migrate(status=status, env={"FAIL_CALL": call, "FAIL_WITH": error, "FAIL_TIMES": str(times)})

    def test_retries_end_and_no_key_is_made_twice(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate_with_failures("get-parameters-for-import", "NotFoundException", 99, status=1)
        self.assertEqual((self.count_calls("get-parameters-for-import"), self.results()), (6, {"data": "failed"}))
        self.assertIn("cannot read the KMS key",
                      self.migrate_with_failures("describe-key", "AccessDeniedException", 99, status=1).stderr)
        self.migrate_with_failures("import-key-material", "ThrottlingException", 2)
        self.assertEqual((self.count_calls("import-key-material"), self.count_calls("get-parameters-for-import")),
                         (4, 2))
        self.assertMigrated()

    def test_a_throttled_create_key_is_repeated(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.migrate_with_failures("create-key", "KMSInternalException", 1, status=1)
        self.assertEqual(self.count_calls("create-key"), 1)
        self.migrate_with_failures("create-key", "ThrottlingException", 2)
        self.assertMigrated()

    def test_a_key_with_another_spec_is_not_adopted(self):
        for name in "sha256", "sha224":
            self.make_plan("--to", "kms", "--filter", "attr.label=mac", "--hmac-hash", name)
            result = self.migrate()
            row, = self.rows().values()
            key = self.aws("kms", "describe-key", "--key-id", row["new-reference"])["KeyMetadata"]
            self.assertEqual(key["KeySpec"], f"HMAC_{name[3:]}")
        self.assertIn("as HMAC_256", result.stdout)


if __name__ == "__main__":
    lab.main()
