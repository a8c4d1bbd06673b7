#!/usr/bin/env python3
"""Tests that the preflight of migrate.sh passes only if the migration can finish, and that its advice leads there."""

import json
import os
import pathlib
import re

import lab
import signing
from lab import PASSWORD
from runbook_case import ROOT, SHIM, RunbookTest

AES = "key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label"
PUBLIC_KEYS_ONLY = "--guess", "ADMIN_KEY_LIST"
KMS = "--to", "kms"


class Case(RunbookTest):
    """The user alice owns the key "data" on the source. The credentials file has only her and the admin."""

    def start(self, source_type="hsm2m.medium"):
        self.estate = estate = lab.Estate(self.lab, f"estate{len(os.listdir(self.lab.dir))}")
        estate.lab_command("set", "password-cost", "fast")
        estate.lab_command("set", "lag", "none")
        self.source = estate.clusters["source"] = self.up(source_type)
        self.add_user(self.source, "alice", "data")
        os.mkdir(estate.path("shims"))
        for program in ("aws", "cloudhsm-cli"):
            os.chmod(estate.write(f"shims/{program}", SHIM.read_text()), 0o700)
        self.credentials = f"admin admin:{PASSWORD}\ncrypto-user alice:{PASSWORD}\n"
        self.book = pathlib.Path(estate.path("book"))

    def up(self, hsm_type="hsm2m.medium", *options):
        return self.estate.lab_command("up", "--admin-password", PASSWORD, "--hsm-type", hsm_type, "--mode", "FIPS",
                                       *options).data["cluster-id"]

    def ask(self, cluster, user, *words):
        role = "admin" if user == "admin" else "crypto-user"
        return self.estate.ask(*words, "--cluster-id", cluster,
                               as_user={"CLOUDHSM_ROLE": role, "CLOUDHSM_PIN": f"{user}:{PASSWORD}"})

    def add_user(self, cluster, name, *labels):
        self.estate.make_users(name, cluster=cluster)
        for label in labels:
            self.ask(cluster, name, *AES, label)

    def add_admin(self, cluster, name):
        self.ask(cluster, "admin", "user", "create", "--username", name, "--role", "admin", "--password", PASSWORD)

    def add_approvers(self, *names):
        """Adds admins to the source, which must be the only cluster, and registers a signing key for every admin."""
        for name in names:
            self.add_admin(self.source, name)
            self.credentials += f"admin {name}:{PASSWORD}\n"
        self.estate.lab_command("approve", *(word for name in ("admin", *names)
                                             for word in ("--register", f"{name}:{PASSWORD}")))

    def collect(self, *clusters):
        self.estate.run("localhsm", "run", "--", "sh", str(ROOT / "scripts" / "collect"), "--region", "us-east-1",
                        *(word for cluster in clusters for word in ("--cluster-id", cluster)),
                        "--credentials", "/dev/stdin", "lists", stdin=self.credentials)
        return "--inventory", "lists"

    def plan_it(self, *options):
        self.options = options
        self.estate.lab_command("plan", self.source, *options, "--runbook", "book")

    def assertStops(self, pattern, *options, **more):
        """Asserts that a run stops in its preflight, and returns the words of the options that it prints."""
        result = self.migrate(*options, status=1, **more)
        self.assertRegex(result.stderr, f"Stop: .*{pattern}")
        self.assertIn("This run has not changed any cluster", result.stderr)
        return " ".join(dict.fromkeys(re.findall("^ +(--leave-.*)", result.stderr, re.M))).split()

    def assertFinishesWith(self, advice, expected, *options):
        self.assertEqual(advice, expected.split())
        self.plan_it(*self.options, *advice)
        self.verify(self.migrate(*options))


class UnlistedUserTest(Case):
    def test_an_owner_on_the_source_must_be_excluded_with_the_keys(self):
        self.start()
        self.add_user(self.source, "bob", "theirs")
        self.plan_it(*KMS)
        advice = self.assertStops("can't log in to the source")
        self.assertEqual(advice, ["--leave-user", "bob"])
        self.plan_it(*KMS, *advice)
        key, = self.ask(self.source, "bob", "key", "list")["matched_keys"]
        self.assertFinishesWith(self.assertStops("only its owner can export"), f"--leave-key {key['key-reference']}")

    def test_a_user_on_the_destination_needs_an_exclusion_only_with_keys(self):
        self.start()
        other = self.up()
        self.add_user(other, "guest")
        self.plan_it(other)
        self.migrate("--preflight")
        self.assertEqual(self.assertStops("can't log in to the destination", run_options=PUBLIC_KEYS_ONLY),
                         ["--leave-user", "guest"])
        self.ask(other, "guest", *AES, "theirs")
        self.assertFinishesWith(self.assertStops("can't log in to the destination"), "--leave-user guest")

    def test_a_clone_needs_an_admin_to_list_the_keys_of_an_excluded_user(self):
        self.start()
        self.add_user(self.source, "bob", "theirs")
        clone = self.up("hsm2m.medium", "--source-backup-id", self.estate.newest_backup())
        self.plan_it(clone, "--leave-user", "bob", "--leave-key", "theirs")
        self.migrate("--preflight")
        self.add_admin(clone, "other")
        self.estate.ask("user", "delete", "--username", "admin", "--role", "admin", "--cluster-id", clone,
                        as_user={"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"other:{PASSWORD}"})
        self.plan_it(*self.options, "--leave-user", "admin")
        self.assertStops("on the destination, so it needs an admin's key list.*\n +bob")
        self.credentials += f"admin other:{PASSWORD}\n"
        self.verify(self.migrate())

    def test_an_override_in_place_is_enough_only_for_a_user_without_keys(self):
        self.start("hsm1.medium")
        self.add_user(self.source, "bob")
        self.plan_it("--to", "cluster")
        self.migrate("--preflight", "--allow-missing-passwords")
        self.ask(self.source, "bob", *AES, "theirs")
        self.plan_it("--to", "cluster", *self.collect())
        # The plan still lacks bob's keys, even if the run has his password.
        self.assertStops("The plan doesn't list the keys.*\n +--leave-user bob", "--allow-missing-passwords",
                         credentials=f"{self.credentials}crypto-user bob:{PASSWORD}\n")
        self.assertFinishesWith(self.assertStops("can't log in to the source", "--allow-missing-passwords"),
                                "--leave-user bob", "--allow-missing-passwords")

    def test_a_rehearsal_does_not_miss_a_key_that_the_twin_never_had(self):
        self.start("hsm1.medium")
        self.add_user(self.source, "bob", "theirs")
        original, options = self.estate, (*self.collect(), "--leave-user", "bob", "--runbook", "book")
        for destination in KMS, ("--to", "cluster", "--region", "us-east-1"), ("--to", "cluster"):
            with self.subTest(destination):
                original.lab_command("plan", *destination, *options)
                self.make_estate(directory=original.path("lists"))
                if destination == KMS:  # The real migration would leave the key behind.
                    self.assertEqual(self.assertStops("exist only on the source")[0], "--leave-key")
                    continue
                self.migrate("--preflight")
                output = self.migrate()
                self.assertRegex(output.stdout, r'(?s)1 key was excluded.*twin doesn.t have these keys.*"theirs"')
                self.assertIn("The twin doesn't have this key", str(self.verify(output)))
        self.estate = original
        self.ask(self.source, "bob", "key", "delete", "--filter", "attr.label=theirs")
        self.assertIn('"theirs" no longer exists', self.migrate("--preflight", status=1).stdout)

    def test_a_clone_names_the_public_key_of_an_excluded_user(self):
        self.start()
        self.add_user(self.source, "bob")
        self.ask(self.source, "bob", "key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label",
                 "public", "--private-label", "signer")
        self.plan_it("--to", "cluster", "--region", "us-east-1", *self.collect(), "--leave-user", "bob", "--leave-key",
                     "signer")
        advice = re.search("append (--leave-key .*)", self.migrate("--preflight", status=1).stdout)[1]
        self.plan_it(*self.options, *advice.split())
        self.migrate("--preflight")

    def test_a_public_key_does_not_show_that_an_admin_sees_other_keys(self):
        self.start()
        self.add_user(self.source, "bob")
        self.ask(self.source, "bob", "key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label",
                 "public", "--private-label", "signer")
        self.plan_it(*KMS, "--leave-user", "bob", "--leave-key", "public", "signer")
        self.assertStops("has no secret or private key.*\n +bob", run_options=PUBLIC_KEYS_ONLY)
        self.verify(self.migrate())


class DestinationTest(Case):
    def setUp(self):
        self.start()

    def test_a_label_conflict_stops_the_run_only_if_a_search_would_be_ambiguous(self):
        other = self.up()
        change = "key", "set-attribute", "--filter", "attr.label=data", "attr.class=secret-key", "--name"
        self.add_user(other, "alice", "data")
        self.ask(other, "alice", "key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label",
                 "data", "--private-label", "data")
        self.plan_it(other)
        self.assertStops('same labels as keys to migrate.*\n +0x\\w+ "data" of alice .*\n(?! )')
        self.ask(other, "alice", *change, "label", "--value", "theirs")
        self.verify(self.migrate())
        self.migrate("--preflight")
        self.ask(other, "alice", *change, "derive", "--value", "true")
        self.assertRegex(self.migrate("--preflight", status=1).stdout, r"copies .* don't match.*\n.*\(derive\)")

    def test_a_locked_user_stops_the_run(self):
        other = self.up()
        for cluster in self.source, other:
            self.add_user(cluster, "idle")
        self.estate.session(*["login --username idle --role crypto-user --password Wr0ng-pass"] * 12,
                            words=["--cluster-id", other])
        self.plan_it(other)
        self.assertStops("locked out on the destination.*'user change-password'.*\n +idle")
        self.ask(other, "admin", "user", "change-password", "--username", "idle", "--role", "crypto-user", "--password",
                 PASSWORD)
        self.verify(self.migrate())

    def test_one_hsm_is_too_few_even_without_the_availability_check(self):
        other = self.up("hsm2m.medium", "--hsms", "1")
        config = self.estate.config()
        for entry in config["clusters"]:
            entry["cluster"].setdefault("options", {})["disable_key_availability_check"] = True
        pathlib.Path(self.estate.config_path()).write_text(json.dumps(config))
        self.plan_it(other)
        self.assertStops("The destination cluster has only one HSM")


class SettingsTest(Case):
    def setUp(self):
        self.start()

    def set_quorum(self, cluster, service, value):
        self.ask(cluster, "admin", "quorum", "token-sign", "set-quorum-value", "--service", service, "--value", value)

    def set_up_mfa(self, cluster):
        with signing.Member(self.estate, "admin", words=("--cluster-id", cluster)) as member:
            member.enter().change_mfa(member.pair)

    def test_hsm1_needs_neither_mutual_tls_nor_a_cluster_quorum(self):
        self.estate.shell("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ca "
                          "-keyout ca.key -out ca.crt 2>&1")
        self.ask(self.source, "admin", "cluster", "mtls", "register-trust-anchor", "--path", "ca.crt")
        self.add_approvers("second")
        self.set_quorum(self.source, "cluster", "2")
        self.plan_it(self.up("hsm1.medium"))
        self.assertNotIn("--service cluster", (self.book / "plan.json").read_text())
        self.assertFinishesWith(self.assertStops("doesn't support it"), "--leave-setting mtls")
        self.assertNotIn("'cluster' service to", self.migrate("--preflight").stdout)

    def test_a_quorum_value_that_is_lowered_after_planning_is_still_required(self):
        self.add_approvers("second", "third")
        other = self.up()
        self.set_quorum(self.source, "user", "3")
        self.plan_it(other)
        self.set_quorum(self.source, "user", "2")
        self.assertRegex(self.migrate(status=1).stdout, "lower on the destination than in the plan.*user --value 3")
        self.set_quorum(other, "user", "2")
        self.assertIn("is 2 on the destination, but 3 in the plan", str(self.verify(self.migrate(status=1), 1)))
        self.set_quorum(other, "user", "3")
        self.verify(self.migrate())

    def test_the_approved_terms_still_apply_after_the_only_admin_sets_up_mfa(self):
        self.ask(self.source, "alice", *AES, "wrapper", "--attributes", "wrap=true")
        self.ask(self.source, "admin", "key", "set-attribute", "--filter", "attr.label=wrapper", "--name", "trusted",
                 "--value", "true")
        other = self.up()
        self.add_user(other, "guest")
        self.set_up_mfa(self.source)
        self.plan_it(other)
        # Afterward, no admin could show that guest owns no keys.
        self.plan_it(other, *self.assertStops("can't log in to the destination"))
        terms = self.migrate("--preflight").stdout
        self.assertRegex(terms, "Manual step +have these users set up MFA .*: admin\n")
        digest = re.search(r"--approve (\w+)", terms)[1]
        self.assertIn("'user change-mfa token-sign'", self.migrate("--approve", digest, status=1).stdout)
        self.set_up_mfa(other)
        self.verify(self.migrate("--approve", digest))

    def test_mfa_does_not_confirm_an_admin_who_never_logged_in(self):
        other = self.up()
        self.add_admin(self.source, "second")
        self.add_admin(other, "second")
        self.credentials += f"admin second:{PASSWORD}\n"
        self.set_up_mfa(other)
        self.plan_it(other)
        self.migrate()
        self.assertEqual(re.findall(r"(\w+) \(admin\): UNCONFIRMED", self.migrate("--preflight").stdout), ["admin"])


class RollbackTest(Case):
    def test_an_hmac_key_can_be_shared_with_a_user_whom_the_rollback_creates(self):
        def share(cluster):
            self.ask(cluster, "alice", "key", "share", "--filter", "attr.label=mac", "--username", "bob", "--role",
                     "crypto-user")

        self.start()
        self.ask(self.source, "alice", "key", "generate-symmetric", "generic-secret", "--key-length-bytes", "32",
                 "--label", "mac", "--attributes", "sign=true")
        old, new = self.source, self.up()
        self.plan_it(new)
        self.migrate()
        self.add_user(new, "bob")
        share(new)
        self.credentials += f"crypto-user bob:{PASSWORD}\n"
        self.source = new
        self.plan_it(old, *self.collect(old, new))
        self.assertIn("If that key is a copy, change it to match", self.migrate(status=1).stdout)
        share(old)
        self.plan_it(old, *self.collect(old, new))
        self.verify(self.migrate())


if __name__ == "__main__":
    lab.main()
