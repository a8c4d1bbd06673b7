#!/usr/bin/env python3
"""Tests the summary of 'localhsm report': keys that were migrated, left, or deleted, and any protection they lost."""

import base64
import contextlib
import os
import re
from unittest import mock

import cryptoki as ck
import lab
import lists
import recipes
import signing
from lab import ADMIN, ALICE, LOGIN_ALICE, PASSWORD, LabTest

OAEP = recipes.OAEP


class Rehearsal(LabTest):
    """Provides the steps that alice performs to migrate keys from the cluster 'source' to 'destination'."""

    def use(self, recipe):
        self.estate = self.lab.estate(recipe)
        self.source = self.estate.clusters.get("source")
        self.destination = self.estate.clusters.get("destination")

    def begin(self):
        self.estate.lab_command("set", "journal", "on")

    def do(self, cluster, *lines):
        result = self.estate.session(LOGIN_ALICE, *lines, words=["--cluster-id", cluster], check=True)
        self.assertEqual(result.stdout.count('"error_code": 0'), len(lines) + 1, str(result))

    def generate(self, *labels, cluster=None, more=""):
        self.do(cluster or self.source,
                *(f"key generate-symmetric aes --label {label} --key-length-bytes 32 {more}" for label in labels))

    def delete(self, cluster, *labels):
        self.do(cluster, *(f"key delete --filter attr.label={label}" for label in labels))

    def make_transport(self):
        self.do(self.destination,
                "key generate-asymmetric-pair rsa --public-label t-pub --private-label t-priv --modulus-size-bits 2048 "
                "--public-exponent 65537 --public-attributes wrap=true --private-attributes unwrap=true",
                "key generate-file --encoding pem --path t.pem --filter attr.label=t-pub")
        self.do(self.source, "key import pem --path t.pem --label t-pub --key-type-class rsa-public "
                "--attributes wrap=true")

    def remove_transport(self):
        self.delete(self.source, "t-pub")
        self.delete(self.destination, "t-pub", "t-priv")

    def wrap(self, *labels, kind="aes", more=""):
        self.do(self.source, *(f"key wrap rsa-aes --payload-filter attr.label={label} --wrapping-filter "
                               f"attr.label=t-pub {OAEP} --path {label}.bin" for label in labels))
        self.do(self.destination, *(f"key unwrap rsa-aes --filter attr.label=t-priv {OAEP} --data-path {label}.bin "
                                    f"--key-type-class {kind} --label {label} {more}" for label in labels))

    def aws(self, *words):
        return self.estate.lab_command("cloudhsmv2", *words).answer

    def clone(self, *words):
        self.destination = self.estate.lab_command("up", "--clone-of", self.source, *words).data["cluster-id"]

    def delete_hsms(self, cluster):
        for hsm in self.aws("describe-clusters", "--filters", f"clusterIds={cluster}")["Clusters"][0]["Hsms"]:
            self.aws("delete-hsm", "--cluster-id", cluster, "--hsm-id", hsm["HsmId"])

    def report(self):
        return self.estate.lab_command("report").data["migration"]

    def page(self, form="text"):
        return self.estate.lab_command("report", "--output", form).stdout

    def assertSays(self, *texts):
        page = " ".join(self.page().split())
        for text in texts:
            self.assertIn(text, page)

    def assertOutcome(self, verdict, **labels):
        report, found = self.report(), {}
        for key in report["keys"]:
            found.setdefault(key["outcome"].replace("-", "_"), []).append(key["label"])
        self.assertEqual((report["verdict"], {outcome: sorted(each) for outcome, each in found.items()}),
                         (verdict, {outcome: sorted(each.split()) for outcome, each in labels.items()}))
        return report

    def lowered(self):
        return {(each["kind"], each.get("label"), each["detail"]) for each in self.report()["lowered"]}


class Wrapping(Rehearsal):
    def test_migrated_remaining_and_deleted_keys_are_counted(self):
        self.use("empty_strangers")
        self.generate("old", "dropped")
        self.generate("fixed", more="--attributes extractable=false")
        self.generate("native", cluster=self.destination)
        self.begin()
        self.generate("new", "late", "brief")
        self.make_transport()
        self.wrap("old", "new")
        self.assertOutcome("keys-left", moved="old new", left="dropped fixed late brief",
                           left_over="t-pub t-pub t-priv")
        self.assertSays("2 of 6 keys were migrated, and 4 exist only on the source.", "not extractable",
                        "can't tell whether you excluded a key or the key can't be migrated",
                        "3 transport keys were not deleted.",
                        f"point your clients to source cluster {self.source}")

        self.remove_transport()
        self.delete(self.source, "old", "new", "dropped", "brief")
        for cluster in self.source, self.destination:
            self.estate.run("localhsm", "cloudhsmv2", "tag-resource", "--resource-id", cluster,
                            "--tag-list", "Key=Name,Value=blue", check=True)
        self.assertSays(f"{self.source} (blue)", f"{self.destination} (copy of blue)")
        report = self.assertOutcome("keys-deleted", moved="old new", left="fixed late", deleted="dropped brief")
        self.assertEqual((report["temporary"], report["lowered"]), (3, []))
        self.assertSays("2 of 6 keys were migrated, and 2 exist only on the source. "
                        "2 keys were deleted without being migrated.")

    def test_deleting_the_only_migrated_key_undoes_the_migration(self):
        self.use("empty_strangers")
        self.generate("a")
        self.begin()
        self.make_transport()
        self.assertOutcome("no-migration", left_over="t-pub t-pub t-priv")
        self.wrap("a")
        self.remove_transport()
        self.assertOutcome("all-moved", moved="a")
        self.assertIn('class="verdict good"', self.page("html"))
        self.delete(self.destination, "a")
        self.assertOutcome("no-migration")
        self.assertSays("1 migrated key was later deleted from its destination.")

    def test_existing_transport_key_does_not_reverse_the_direction(self):
        self.use("empty_strangers")
        self.generate("a")
        self.make_transport()
        self.delete(self.source, "t-pub")
        self.begin()
        self.do(self.source, "key import pem --path t.pem --label t-pub --key-type-class rsa-public "
                "--attributes wrap=true")
        self.wrap("a")
        self.assertOutcome("all-moved", moved="a", left_over="t-pub")

    def test_key_unwrapped_as_another_type_is_not_migrated(self):
        self.use("empty_strangers")
        self.generate("a")
        self.begin()
        self.make_transport()
        self.wrap("a", kind="generic-secret")
        self.remove_transport()
        self.assertOutcome("keys-left", left="a")
        self.assertSays("unwrapped as a different key type")

    def test_clone_created_before_the_journal_is_not_a_destination(self):
        self.use("empty_strangers")
        self.generate("a", "b")
        self.estate.up("standby", "--hsms", "1", "--source-backup-id", self.backup())
        self.begin()
        self.make_transport()
        self.wrap("a")
        self.remove_transport()
        report = self.assertOutcome("keys-left", moved="a", left="b")
        self.assertEqual({flow["source"] for flow in report["flows"]}, {self.source})
        self.delete(self.source, "b")
        self.assertSays("1 of 2 keys was migrated. 1 key is on neither the source nor the destination.")

    def backup(self):
        self.aws("create-hsm", "--cluster-id", self.source, "--availability-zone", self.estate.zone())
        return self.aws("describe-backups", "--filters", f"clusterIds={self.source}")["Backups"][0]["BackupId"]

    def test_weakened_security_settings_are_reported(self):
        self.use("quorum")
        self.destination = self.estate.up("destination", "--mode", "NON_FIPS")["cluster-id"]
        self.estate.make_users("alice", "bob", cluster=self.destination)
        self.generate("strict", more="--attributes wrap-with-trusted=true destroyable=false sign=false")
        self.generate("guarded", more="--share-crypto-users bob --manage-key-quorum-value 2 --use-key-quorum-value 2")
        self.estate.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2",
                        "--cluster-id", self.source, as_user=ADMIN)
        self.begin()
        self.make_transport()
        self.estate.ask("key", "set-attribute", "--filter", "attr.label=t-pub", "--name", "trusted", "--value", "true",
                        "--cluster-id", self.source, as_user=ADMIN)
        self.wrap("strict", more="--share-crypto-users bob")
        self.assertEqual(self.lowered(), {
            ("fips", None, f"migrated from {self.source}"),
            ("wrap-with-trusted", "strict", "wrap-with-trusted=false"),
            ("destroyable", "strict", "destroyable=true"), ("usage", "strict", "sign=true"),
            ("sharees", "strict", "bob"), ("trusted", "t-pub", "temporary wrapping key"),
            ("service-quorum", None, "user: from 2 to none"),
            *(("registration", None, name) for name in ("admin", "alice", "bob"))})
        self.assertSays("Some security settings were weakened.", "no longer in FIPS mode (1 key)",
                        "quorum signing key not registered (3 users)", "requires quorum approval")

    def test_copy_with_less_protection_than_the_source_key_is_reported(self):
        """The key is wrapped for the destination first, and then re-created on the source with more protection."""
        self.use("quorum")
        self.destination = self.estate.up("destination")["cluster-id"]
        self.estate.make_users("alice", cluster=self.destination)
        self.make_transport()
        self.generate("q")
        self.generate("kek", more="--attributes wrap=true unwrap=true")
        self.do(self.source,
                f"key wrap rsa-aes --payload-filter attr.label=q --wrapping-filter attr.label=t-pub {OAEP} --path q",
                "key wrap aes-no-pad --payload-filter attr.label=q --wrapping-filter attr.label=kek --path own",
                "key delete --filter attr.label=q",
                "key unwrap aes-no-pad --filter attr.label=kek --data-path own --key-type-class aes --label q "
                "--attributes extractable=false modifiable=false --share-crypto-users bob "
                "--manage-key-quorum-value 2 --use-key-quorum-value 2")
        self.begin()
        self.do(self.destination,
                f"key unwrap rsa-aes --filter attr.label=t-priv {OAEP} --data-path q --key-type-class aes --label q")
        self.assertEqual({each for each in self.lowered() if each[1]}, {
            ("key-quorum", "q", "manage-key-quorum-value: from 2 to none, use-key-quorum-value: from 2 to none"),
            ("extractable", "q", "extractable=true"),
            ("modifiable", "q", "modifiable=true")})

    def test_owner_change_is_reported(self):
        self.use("empty_strangers")
        self.generate("a")
        self.begin()
        bob = ["--cluster-id", self.destination], signing.pin("bob")
        for line in ("key generate-asymmetric-pair rsa --public-label t-pub --private-label t-priv "
                     "--modulus-size-bits 2048 --public-exponent 65537 --private-attributes unwrap=true",
                     "key generate-file --encoding pem --path t.pem --filter attr.label=t-pub"):
            self.estate.ask(*line.split(), *bob[0], as_user=bob[1])
        self.do(self.source, "key import pem --path t.pem --label t-pub --key-type-class rsa-public "
                "--attributes wrap=true",
                f"key wrap rsa-aes --payload-filter attr.label=a --wrapping-filter attr.label=t-pub {OAEP} --path a")
        self.estate.ask(*f"key unwrap rsa-aes --filter attr.label=t-priv {OAEP} --data-path a --key-type-class aes "
                        "--label a".split(), *bob[0], as_user=bob[1])
        self.assertEqual(self.lowered(), {("owner", "a", "from alice to bob")})
        self.assertSays("owner changed (1 key)")

    def test_lost_mfa_and_mtls_enforcement_are_reported(self):
        self.use("mtls")
        self.estate.ask("cluster", "mtls", "set-enforcement", "--level", "cluster", as_user=ADMIN)
        recipes.make_user_keys(self.estate, "bob")
        with recipes.Registering(self.estate) as users:
            users.mfa("bob", "crypto-user")
        self.destination = self.estate.up("destination")["cluster-id"]
        self.estate.make_users("alice", "bob", cluster=self.destination)
        self.generate("a")
        self.begin()
        self.make_transport()
        self.wrap("a")
        self.assertEqual(self.lowered(), {("mfa", None, "bob"), ("registration", None, "bob"),
                                          ("mtls", None,
                                           "the mutual TLS enforcement level changed from 'cluster' to 'none'")})
        self.assertSays("MFA not enabled (1 user)", "mutual TLS not enforced")

    def test_externally_imported_key_is_not_a_migration(self):
        self.use("empty_strangers")
        self.begin()
        self.make_transport()
        self.delete(self.source, "t-pub")
        self.estate.shell("openssl rand 32 | openssl pkeyutl -encrypt -pubin -inkey t.pem -out secret.bin "
                          "-pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256")
        self.do(self.destination, f"key unwrap rsa-oaep --filter attr.label=t-priv {OAEP} --data-path secret.bin "
                "--key-type-class aes --label foreign")
        self.assertOutcome("no-migration", arrived="foreign", left_over="t-pub t-priv")
        self.assertSays("1 key was imported from outside")


class Library(Rehearsal):
    NO_PAD, ECDH, X963_SHA256, P256 = 0x80002109, 0x1050, 0x80000006, bytes.fromhex("06082a8648ce3d030107")
    AES = {ck.CLASS: ck.SECRET_KEY, ck.KEY_TYPE: ck.AES}

    @contextlib.contextmanager
    def sessions(self):
        """Yields one PKCS #11 session for each cluster, logged in as alice."""
        with mock.patch.dict(os.environ, LOCALHSM_HOME=self.estate.home, LOCALHSM_CLIENT=self.estate.client):
            module = ck.Module(os.environ["LOCALHSM_TEST_PKCS11"])
            module.call("C_Initialize", None)
            try:
                sessions = [module.open(slot=slot) for slot in range(len(module.slots()))]
                for session in sessions:
                    session.login(f"alice:{PASSWORD}")
                yield sessions
            finally:
                module.call("C_Finalize", None)

    def test_key_wrapped_with_a_session_key_counts_as_migrated(self):
        self.use("nonfips")
        self.estate.make_users("alice", cluster=self.estate.up("destination", "--mode", "NON_FIPS")["cluster-id"])
        self.generate("a", "b")
        self.begin()
        with self.sessions() as (old, new):
            shared = {**self.AES, ck.VALUE: bytes(range(32)), ck.WRAP: True, ck.UNWRAP: True}
            wrapped = old.wrap(ck.Mechanism(self.NO_PAD), old.create(shared), old.find({ck.LABEL: b"a"})[0])
            new.unwrap(ck.Mechanism(self.NO_PAD), new.create(shared), wrapped,
                       {**self.AES, ck.TOKEN: True, ck.LABEL: b"a"})
        report = self.assertOutcome("keys-left", moved="a", left="b")
        self.assertEqual([flow.get("route") for flow in report["flows"]], ["wrap", None])

    def test_derived_key_is_not_reported_as_imported(self):
        self.use("nonfips")
        self.begin()
        with self.sessions() as (session,):
            public, private = session.generate_pair(0x1040, {ck.EC_PARAMS: self.P256}, {ck.DERIVE: True})
            point = session.get(public, ck.EC_POINT)
            mechanism = ck.Mechanism(self.ECDH, ck.structure(self.X963_SHA256, 0, None, len(point), ck.buffer(point)))
            session.derive(mechanism, private, {**self.AES, ck.VALUE_LEN: 32, ck.TOKEN: True, ck.LABEL: b"derived"})
        self.assertOutcome("no-migration")


class Sdk3(Rehearsal):
    def test_plaintext_export_and_import_counts_as_migrated(self):
        self.use("sdk3")
        self.generate("data", "other")
        data = self.estate.ask("key", "list", "--filter", "attr.label=data", as_user=ALICE)["matched_keys"][0]
        ip = self.estate.up("destination", "--hsm-type", "hsm1.medium")["hsms"][0]["eni-ip"]
        self.estate.make_users("alice", cluster=self.estate.clusters["destination"])
        self.begin()
        self.estate.shell(f"""set -e
            kmu() {{ key_mgmt_util singlecmd loginHSM -u CU -s alice -p '{PASSWORD}' "$@"; }}
            kek() {{ kmu genSymKey -t 31 -s 32 -l kek | sed -n 's/.*Key Handle: *\\([0-9]*\\).*/\\1/p'; }}
            kmu exSymKey -k {int(data["key-reference"], 16)} -w "$(kek)" -out data.key
            configure -a {ip}
            kmu imSymKey -f data.key -t 31 -l data -w "$(kek)" """)
        self.assertOutcome("keys-left", moved="data", left="other", left_over="kek kek")


class Kms(Rehearsal):
    def import_key(self, label, mechanism, algorithm, *spec):
        made = self.estate.lab_command("kms", "create-key", "--origin", "EXTERNAL", *spec).answer
        key = made["KeyMetadata"]["KeyId"]
        given = self.estate.lab_command("kms", "get-parameters-for-import", "--key-id", key, "--wrapping-algorithm",
                                        algorithm, "--wrapping-key-spec", "RSA_2048").answer
        self.estate.write("token", base64.b64decode(given["ImportToken"]))
        self.estate.write("kms.der", base64.b64decode(given["PublicKey"]))
        self.estate.shell("openssl pkey -pubin -inform DER -in kms.der -out kms.pem")
        self.do(self.source, "key import pem --path kms.pem --label kms --key-type-class rsa-public "
                "--attributes wrap=true",
                f"key wrap {mechanism} --payload-filter attr.label={label} --wrapping-filter attr.label=kms {OAEP} "
                f"--path {label}.bin", "key delete --filter attr.label=kms")
        self.estate.lab_command("kms", "import-key-material", "--key-id", key, "--import-token", "fileb://token",
                                "--encrypted-key-material", f"fileb://{label}.bin",
                                "--expiration-model", "KEY_MATERIAL_DOES_NOT_EXPIRE")
        return key

    def test_public_key_counts_as_migrated_with_its_private_key(self):
        self.use("hsm2m")
        self.generate("secret", "other")
        self.do(self.source, "key generate-asymmetric-pair ec --curve secp256r1 --public-label pub "
                "--private-label priv")
        self.begin()
        secret = self.import_key("secret", "rsa-oaep", "RSAES_OAEP_SHA_256")
        pair = self.import_key("priv", "rsa-aes", "RSA_AES_KEY_WRAP_SHA_256", "--key-spec", "ECC_NIST_P256",
                               "--key-usage", "SIGN_VERIFY")
        report = self.assertOutcome("keys-left", moved="secret pub priv", left="other")
        self.assertEqual({key["label"]: copy["kms-key-id"] for key in report["keys"] for copy in key["copies"]},
                         {"secret": secret, "pub": pair, "priv": pair})
        self.assertSays("multi-tenant KMS instead of a dedicated HSM (3 keys)")
        self.estate.lab_command("kms", "delete-imported-key-material", "--key-id", secret)
        self.assertOutcome("keys-left", moved="pub priv", left="secret other")
        self.estate.lab_command("kms", "delete-imported-key-material", "--key-id", pair)
        self.delete(self.source, "secret")
        self.assertOutcome("keys-deleted", deleted="secret")


class Clones(Rehearsal):
    def test_deleting_the_source_leaves_only_backups_for_rollback(self):
        self.use("hsm2m")
        self.generate("early")
        self.begin()
        self.destination = self.estate.up("destination", "--source-backup-id",
                                          self.estate.newest_backup())["cluster-id"]
        self.generate("follows", "late")
        self.estate.ask("key", "replicate", "--filter", "attr.label=follows", "--source-cluster-id", self.source,
                        "--destination-cluster-id", self.destination,
                        as_user={**ALICE, **{f"DESTINATION_{name}": value for name, value in ALICE.items()}})
        self.delete_hsms(self.source)
        report = self.assertOutcome("keys-left", moved="early follows", left="late")
        self.assertEqual([flow.get("route") for flow in report["flows"]], ["restore", "replicate", None])

        self.aws("delete-cluster", "--cluster-id", self.source)
        way, = self.assertOutcome("keys-deleted", moved="early follows", deleted="late")["rollback"]
        self.assertEqual((way["way"], way["keys-in-backups"], way.get("deadline")), ("backup", 3, None))
        self.assertSays(f"create a cluster from the backup {way['backup-id']}, which is kept until you delete it")

        # The last backup doesn't expire, so it can be restored even after its retention period.
        self.estate.lab_command("clock", "advance", "--by", "91d")
        self.aws("delete-backup", "--backup-id", way["backup-id"])
        self.assertIn("deadline", self.report()["rollback"][0])
        self.estate.lab_command("clock", "advance", "--by", "8d")
        self.assertEqual(self.report()["rollback"][0]["way"], "none")

    def test_expired_backup_must_be_restored_before_a_rollback(self):
        self.use("hsm2m")
        self.generate("a")
        self.begin()
        self.estate.up("destination", "--clone-of", self.source)
        self.delete(self.source, "a")
        self.estate.lab_command("clock", "advance", "--by", "91d")
        backup = self.report()["rollback"][0]["backup-id"]
        self.assertSays(f"the backup {backup}. The backup is pending deletion", "increase its cluster's backup")
        self.aws("modify-cluster", "--cluster-id", self.source, "--backup-retention-policy", "Type=DAYS,Value=120")
        self.aws("restore-backup", "--backup-id", backup)
        self.assertSays(f"create a cluster from the backup {backup} before it expires")
        self.estate.up("recovered", "--source-backup-id", backup)

    def test_key_created_after_the_backup_is_not_migrated(self):
        self.use("hsm2m")
        backup = self.estate.newest_backup()
        self.generate("a")
        self.begin()
        self.estate.up("destination", "--source-backup-id", backup)
        self.assertOutcome("keys-left", left="a")

    def test_wrapping_restrictions_do_not_explain_a_key_missing_from_a_clone(self):
        self.use("hsm2m")
        backup = self.estate.newest_backup()
        self.generate("fixed", more="--attributes extractable=false")
        self.generate("guarded", more="--attributes wrap-with-trusted=true")
        self.begin()
        self.estate.up("destination", "--source-backup-id", backup)
        report = self.assertOutcome("keys-left", left="fixed guarded")
        self.assertEqual([key.get("note") for key in report["keys"]], [None, None])


class InPlace(Rehearsal):
    def migrate(self):
        self.use("hsm1")
        self.generate("a", "b")
        self.begin()
        self.aws("modify-cluster", "--cluster-id", self.source, "--hsm-type", "hsm2m.medium")
        self.generate("after")

    def test_rollback_expires_after_24_hours(self):
        self.migrate()
        way, = self.assertOutcome("all-moved", moved="a b")["rollback"]
        self.assertEqual(way["way"], "in-place")
        self.assertSays("2 of 2 keys were migrated.", "24 hours", way["deadline"][:16].replace("T", " "))
        self.estate.lab_command("clock", "advance", "--by", "1d")
        self.assertEqual(self.report()["rollback"][0]["way"], "expired")

    def test_rollback(self):
        self.migrate()
        self.aws("modify-cluster", "--cluster-id", self.source, "--hsm-type", "hsm1.medium")
        self.assertOutcome("rolled-back", deleted="after")

    def test_key_of_a_smoke_test_is_not_part_of_the_migration(self):
        self.migrate()
        self.delete(self.source, "after")
        self.assertOutcome("all-moved", moved="a b")
        self.delete(self.source, "a")
        self.assertOutcome("keys-deleted", moved="b", deleted="a")

    def test_clone_does_not_hide_a_rollback(self):
        self.use("hsm1")
        self.generate("a")
        self.begin()
        self.clone()
        for hsm_type in "hsm2m.medium", "hsm1.medium":
            self.aws("modify-cluster", "--cluster-id", self.source, "--hsm-type", hsm_type)
        self.assertOutcome("rolled-back", moved="a")
        self.clone("--hsm-type", "hsm2m.medium")
        self.assertIn(f"The in-place migration of {self.source} was rolled back.",
                      self.assertOutcome("all-moved", moved="a")["summary"])
        self.estate.lab_command("set", "lag", "realistic")
        self.aws("modify-cluster", "--cluster-id", self.source, "--hsm-type", "hsm2m.medium")
        self.assertIn(f"An earlier in-place migration of {self.source} was rolled back.",
                      self.assertOutcome("running", moved="a")["summary"])

    def test_clone_of_the_old_type_does_not_need_newer_keys(self):
        self.use("hsm1")
        self.generate("a")
        self.begin()
        self.clone()
        self.aws("modify-cluster", "--cluster-id", self.source, "--hsm-type", "hsm2m.medium")
        self.generate("after")
        self.assertOutcome("all-moved", moved="a")
        self.delete(self.source, "after")
        self.assertOutcome("all-moved", moved="a")
        self.clone()
        self.assertOutcome("keys-deleted", moved="a", deleted="after")


class Protection(Rehearsal):
    def tighten(self, cluster):
        self.estate.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2",
                        "--cluster-id", cluster, as_user=ADMIN)
        self.do(cluster, "key set-attribute --filter attr.label=a --name wrap-with-trusted --value true")

    def test_every_hsm_is_judged(self):
        for index in 0, 1:
            self.use("quorum")
            self.generate("a")
            self.begin()
            self.clone()
            self.tighten(self.source)
            hsms = self.aws("describe-clusters", "--filters", f"clusterIds={self.destination}")["Clusters"][0]["Hsms"]
            self.estate.lab_command("fault", "set", "--hsm-id", hsms[index]["HsmId"], "--kind", "lost-write")
            self.tighten(self.destination)
            self.estate.lab_command("fault", "clear")
            self.assertCountEqual([each["detail"] for each in self.report()["lowered"]],
                                  ["user: from 2 to none", "wrap-with-trusted=false"])
            # In the next rehearsal, the cluster is inconsistent from the start.
            self.estate.lab_command("set", "journal", "off")
            self.begin()
            self.assertEqual(self.lowered(), set())

    def test_every_copy_is_judged(self):
        self.use("empty_strangers")
        self.generate("a")
        self.begin()
        self.make_transport()
        self.wrap("a")
        self.do(self.destination, f"key unwrap rsa-aes --filter attr.label=t-priv {OAEP} --data-path a.bin "
                "--key-type-class aes --label trial --attributes decrypt=true")
        self.assertEqual(self.lowered(), {("usage", "trial", "decrypt=true")})
        self.delete(self.destination, "trial")
        self.assertEqual(self.lowered(), set())

    def test_twin_that_is_created_while_the_journal_is_on_has_an_initial_state(self):
        self.use("hsm2m")
        self.generate("a")
        self.begin()
        files = lists.example()
        files[f"{lists.CLUSTER}/users.json"]["data"]["users"][1]["quorum"] = [
            {"strategy": "token-sign", "status": "enabled"}]
        lists.write(self.estate.path("lists"), files)
        self.estate.run("localhsm", "twin", "lists", "--password", PASSWORD, check=True)
        self.estate.ask("user", "change-password", "--username", "alice", "--role", "crypto-user", "--password",
                        "Another1!", "--deregister-quorum", "--cluster-id", lists.CLUSTER, as_user=ADMIN)
        self.delete(self.source, "a")
        self.assertEqual(self.lowered(), {("registration", None, "alice")})
        self.assertOutcome("no-migration", deleted="a")


class Backups(Rehearsal):
    def named(self):
        key, = self.report()["keys"]
        return key["backup-id"]

    def ready(self, cluster, *words):
        backups = self.aws("describe-backups", "--filters", f"clusterIds={cluster},states=READY", *words)["Backups"]
        return [backup["BackupId"] for backup in backups]

    def test_report_names_a_backup_that_can_be_restored(self):
        self.use("hsm2m")
        self.generate("a")
        self.begin()
        self.estate.lab_command("clock", "advance", "--by", "2d")
        self.estate.lab_command("down", self.source, "--yes")
        self.aws("copy-backup-to-region", "--backup-id", self.named(), "--destination-region", "us-west-2")
        self.aws("delete-backup", "--backup-id", self.named())
        self.assertIn(self.named(), self.ready(self.source))
        for backup in self.ready(self.source):
            self.aws("delete-backup", "--backup-id", backup)
        self.assertEqual([self.named()], self.ready(self.source, "--region", "us-west-2"))
        self.assertSays("The backup is in Region us-west-2.")
        self.aws("delete-backup", "--backup-id", self.named(), "--region", "us-west-2")
        self.assertSays("first recover it with restore-backup")
        region = ["--region", "us-west-2"] if "us-west-2." in self.page() else []
        self.aws("restore-backup", "--backup-id", self.named(), *region)
        self.estate.lab_command("up", "--source-backup-id", self.named(), *region)
        self.assertOutcome("all-moved", moved="a")

    def test_destinations_backup_is_searched(self):
        self.use("empty_strangers")
        self.generate("a")
        self.begin()
        self.make_transport()
        self.wrap("a")
        self.remove_transport()
        self.delete(self.source, "a")
        self.estate.lab_command("down", self.destination, "--yes")
        self.assertIn(self.named(), self.ready(self.destination))

    def test_deleting_the_clone_and_the_original_key_is_a_loss(self):
        self.use("hsm2m")
        self.generate("a")
        self.begin()
        self.clone()
        self.estate.lab_command("down", self.destination, "--yes")
        self.delete(self.source, "a")
        self.assertOutcome("keys-deleted", deleted="a")


class Output(Rehearsal):
    def test_report_without_a_migration_is_neutral(self):
        self.use("clones")
        self.begin()
        self.generate("new")
        self.assertOutcome("no-migration")
        self.assertIn('class="verdict neutral"', self.page("html"))

    def test_incomplete_twin_with_many_odd_labels(self):
        self.use("none")
        labels = [f"<b>{number} " + "長\u202e" * 55 for number in range(300)]
        keys = [lists.key(f"0x{0x40000 + number:016x}", label) for number, label in enumerate(labels)]
        files = lists.example()
        files[f"{lists.CLUSTER}/keys.json"]["data"] = {"matched_keys": keys, "total_key_count": 301}
        lists.write(self.estate.path("lists"), files)
        recipes.fast(self.estate)
        self.begin()
        self.estate.run("localhsm", "twin", "lists", "--password", PASSWORD)
        self.assertOutcome("no-migration")
        self.estate.lab_command("cloudhsmv2", "modify-cluster", "--region", "eu-west-1", "--cluster-id", lists.CLUSTER,
                                "--hsm-type", "hsm2m.medium")
        report = self.report()
        self.assertEqual((report["complete"], report["summary"]), (
            False, "300 of 300 keys were migrated. The result is incomplete, because the inventory is missing data."))

        first, details = self.page("html").split("<hr>")
        self.assertIn('class="verdict warning"', first)
        self.assertEqual(first.count("<code>") + int(re.search(r" and (\d+) more", first)[1]), 300)
        self.assertLess(first.count("<code>"), 60)
        self.assertEqual(len(re.findall("<code>&lt;b&gt;", details)), 300)

    def test_flows_of_many_clusters_are_summed_on_the_first_page(self):
        self.use("empty_strangers")
        sources = [self.source]
        self.estate.lab_command("set", "quota-hsms", "--number", "12")
        for name in "second", "third":
            self.estate.up(name)
            sources.append(self.estate.clusters[name])
            self.estate.ask("user", "create", "--username", "alice", "--role", "crypto-user", "--password", PASSWORD,
                            "--cluster-id", sources[-1], as_user=ADMIN)
        for number, source in enumerate(sources):
            self.generate(f"moved{number}", f"left{number}", cluster=source)
        self.generate("dropped")
        self.begin()
        self.delete(self.source, "dropped")
        for number, source in enumerate(sources):
            self.source = source
            self.make_transport()
            self.wrap(f"moved{number}")
            self.remove_transport()
        summary, details = re.sub(" +", " ", self.page()).split("\nWhere the keys went\n")
        self.assertIn("\n 3 clusters 3 migrated see the details\n 3 clusters 3 not migrated no destination\n"
                      " 3 clusters 1 deleted no remaining copy\n\n", summary)
        for source in sources:
            self.assertIn(f"\n {source} 1 wrapped and unwrapped {self.destination}\n"
                          f" {source} 1 not migrated no destination\n", details)

    def test_usernames_are_escaped_in_markdown(self):
        self.use("hsm2m")
        self.begin()
        self.estate.make_users("_x_")
        self.assertNotIn("_x_", re.sub("`[^`]*`", "", self.page("markdown")))

    def test_long_command_history_is_summarized(self):
        self.use("hsm2m")
        self.begin()
        self.estate.session(LOGIN_ALICE, *["user list", "key list", "key delete --filter attr.label=none"] * 60)
        self.estate.lab_command("--region", "us-east-1", "cloudhsmv2", "describe-clusters")
        page = self.page()
        self.assertLess(len(page.splitlines()), 50)
        self.assertRegex(page, r"localhsm cloudhsmv2 describe-clusters +1 +0 +0\n")
        self.assertRegex(page, r"cloudhsm-cli key delete +60 +60 +0\n")
        self.assertIn("This error occurred 60 times.", page)
        self.assertEqual(self.estate.lab_command("report", "--output", "text", "--all").stdout.count("user list\n"), 60)
        self.assertEqual(self.page("html").split("<details>")[1].count("user list"), 60)

    def test_journal_of_an_earlier_release(self):
        self.use("rehearsed")
        self.estate.sql("DELETE FROM setting WHERE name LIKE 'trace%'")
        self.assertEqual([self.report()[name] for name in ("verdict", "complete")], ["unknown", False])
        self.assertSays("localhsm can't tell whether all keys were migrated")


if __name__ == "__main__":
    lab.main()
