#!/usr/bin/env python3
"""Migrates random clusters, kills migrate.sh at random commands, and checks every key's outcome against the plan.

Set LOCALHSM_TEST_SEED to get a different scenario. Set LOCALHSM_TEST_ROUNDS to run that many consecutive seeds.
"""

import os
import random

import lab
from runbook_case import OAEP, REGION, SOURCE, Inventory, RunbookTest, login

TARGETS = ("new cluster", "cluster", "new clone", "clone", "kms", "in place")
KMS_SPECS = {"aes": ("SYMMETRIC_DEFAULT", "ENCRYPT_DECRYPT"), "des3": ("SYMMETRIC_DEFAULT", "ENCRYPT_DECRYPT"),
             "generic-secret": ("HMAC_224", "GENERATE_VERIFY_MAC"), "ec": ("ECC_NIST_P256", "SIGN_VERIFY"),
             "rsa": ("RSA_2048", "SIGN_VERIFY")}
CHANGES = (" (create|delete|copy-|initialize|modify|import|unwrap|wrap |generate-[as]|set-attr|replicate|activate"
           "|register)")


class RandomMigrationTest(RunbookTest):
    def test_plan_and_outcome_agree(self):
        first = lab.SEED
        for seed in range(first, first + int(os.environ.get("LOCALHSM_TEST_ROUNDS", "1"))):
            print(f"LOCALHSM_TEST_SEED={seed}", flush=True)
            with self.subTest(seed=seed):
                self.walk(random.Random(seed), TARGETS[seed % len(TARGETS)])

    def walk(self, chance, target):
        kind = ("hsm1.medium", "FIPS") if target == "in place" else chance.choice(
            [("hsm1.medium", "FIPS"), ("hsm2m.medium", "NON_FIPS")])
        inventory = Inventory(chance, chance.choice([3, 4]), *kind)
        inventory.fill(chance.randint(6, 12))
        if target in ("clone", "in place") and kind[0] == "hsm1.medium":
            inventory.keys = [key for key in inventory.keys if key["attributes"]["key-type"] != "des3"]
        self.make_estate(inventory)
        unmovable = self.make_plan_that_leaves_unmovable_keys(*self.choose_destination(chance, target, kind[1]))
        self.estate.lab_command("set", "lag", chance.choice(["none", "realistic"]))
        for _ in range(chance.randint(0, 4)):
            when = {chance.choice(["KILL_BEFORE", "KILL_AFTER", "KILL_AFTER"]): str(chance.randint(1, 14))}
            result = self.migrate(status=None, env={"KILL_PATTERN": CHANGES, **when})
            self.assertIn(result.status, (0, 137), str(result))
            # The token must survive, because it identifies the runbook's resources. The runbook can find copies again.
            if chance.random() < 0.3 and self.plan["destination"]["kind"] != "kms":
                for record in *self.book.glob("state/*/keys-*"), *self.book.glob("state/finished-*"):
                    record.unlink()
        self.migrate()
        self.estate.lab_command("set", "lag", "none")
        self.assertMigrated()
        self.assertLessEqual(len(self.aws("cloudhsmv2", "describe-backups", "--filters", "states=READY", "--query",
                                          "Backups[?SourceBackup]", region="us-west-2")), 1)
        for row in unmovable:
            self.assertCannotMove(row)

    def choose_destination(self, chance, target, mode):
        other_mode = "FIPS" if mode == "NON_FIPS" else "NON_FIPS"
        if target == "cluster":
            return ["--destination-cluster-id", self.add_cluster("--mode", chance.choice(["FIPS", "NON_FIPS"]))]
        if target == "clone":
            hsm = self.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone", REGION + "a")
            self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", SOURCE, "--hsm-id", hsm["Hsm"]["HsmId"])
            backup = self.aws("cloudhsmv2", "describe-backups")["Backups"][0]["BackupId"]
            clone = self.add_cluster("--hsm-type", "hsm2m.medium", "--source-backup-id", backup)
            self.add_late_user()
            return ["--destination-cluster-id", clone]
        return {"new cluster": ["--to", "cluster", "--mode", other_mode],
                "new clone": ["--to", "cluster", "--region", chance.choice([REGION, "us-west-2"])],
                "kms": ["--to", "kms"], "in place": ["--to", "cluster"]}[target]

    def add_late_user(self):
        self.estate.make_users("late", cluster=SOURCE)
        self.credentials += f"crypto-user late:{lab.PASSWORD}\n"
        for owner, sharee in (("late", "user0"), ("user1", "late")):
            self.estate.ask("key", "generate-symmetric", "aes", "--label", "late", "--key-length-bytes", "32",
                            "--attributes",
                            "extractable=false", "--share-crypto-users", sharee, "--cluster-id", SOURCE,
                            as_user=login(owner))

    def assertCannotMove(self, row):
        key = self.before[row["key-reference"]]
        if self.plan["destination"]["kind"] != "kms":
            self.assertFalse(self.wraps_to_cluster(key), row)
        elif row["class"] != "public-key":
            self.assertFalse(self.wraps_to_kms(key), row)
        else:
            moved = [self.before[each["key-reference"]]["attributes"].get("check-value") for each in self.planned(True)]
            self.assertNotIn(key["attributes"]["check-value"], moved, row)

    def wraps_to_cluster(self, key):
        destination = self.plan["destination"].get("cluster-id") or self.new_cluster()
        attributes, label = key["attributes"], key["key-reference"]
        self.assertNotEqual(attributes["class"], "public-key")
        with lab.LiveSession(self.estate, "--cluster-id", destination) as session:
            session.must(f"login --username user0 --role crypto-user --password {lab.PASSWORD}")
            if session.must("key list --filter attr.label=try")["total_key_count"] == 0:
                session.must("key generate-asymmetric-pair rsa --public-label try --private-label try-private "
                             "--modulus-size-bits 2048 --public-exponent 65537 --private-attributes unwrap=true")
                session.must("key generate-file --encoding pem --path try.pem --filter attr.label=try")
            with self.wrapping(SOURCE, "try.pem") as wrap:
                if not wrap(key, "rsa-aes"):
                    return False
            kind = attributes["key-type"] + ("-private" if attributes["class"] == "private-key" else "")
            return session.ask(f"key unwrap rsa-aes {OAEP} --filter attr.label=try-private --data-path blob "
                               f"--key-type-class {kind} --label {label}")["error_code"] == 0

    def wraps_to_kms(self, key):
        spec, usage = KMS_SPECS[key["attributes"]["key-type"]]
        made = self.aws("kms", "create-key", "--origin", "EXTERNAL", "--key-spec", spec, "--key-usage", usage)
        target = ("--key-id", made["KeyMetadata"]["KeyId"])
        is_secret = key["attributes"]["class"] == "secret-key"
        token = self.kms_parameters(target, "RSAES_OAEP_SHA_256" if is_secret else "RSA_AES_KEY_WRAP_SHA_256")
        with self.wrapping(SOURCE, "kms.pem") as wrap:
            blob = wrap(key, "rsa-oaep" if is_secret else "rsa-aes")
        return bool(blob) and self.kms_imports(target, token, blob)


if __name__ == "__main__":
    lab.main()
