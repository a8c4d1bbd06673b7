#!/usr/bin/env python3
"""Tests that migrate.sh keeps passwords secret, escapes labels, preserves user resources, and waits for approvals."""

import concurrent.futures
import hashlib
import json
import os
import pathlib
import random
import re
import shutil
import time

import lab
import sanitizers
import lists
import signing
from lab import PASSWORD
from runbook_case import ODD_LABELS, REGION, SOURCE, Inventory, RunbookTest, SmallEstate, advised_exclusion, login


class PasswordTest(SmallEstate):
    def test_no_password_in_arguments_or_files(self):
        self.plan_to_other("guarded")
        new = "it's \"a\" $ecret\\Zq7-"
        self.estate.write("new", "".join(f"crypto-user user{number}:{new}\r\n" for number in range(3)))
        trace = "env SHELLOPTS=xtrace:allexport strace -f -qq -y -s 4096 -o trace -e trace=execve,write"
        result = self.migrate("--destination-credentials", "new", wrapper=trace, env=sanitizers.for_strace())
        leaks = [line for line in self.estate.read("trace").decode().splitlines()
                 if re.search("Passw0rd|Zq7-", line) and not re.match(r"\d+ +write\(\d+<pipe:", line)]
        self.assertEqual(leaks, [])
        self.assertNotRegex(result.stdout + result.stderr, "Passw0rd|Zq7-")
        self.estate.ask("key", "list", "--cluster-id", self.other,
                        as_user={**login("user0"), "CLOUDHSM_PIN": f"user0:{new}"})
        self.assertRegex(self.estate.read("trace").decode(), r"write\(\d+<pipe:.*Zq7-")

    def test_a_wrong_password_is_tried_once_and_a_later_run_finishes(self):
        self.plan_to_other()
        for options, password, tries in ((["--single-commands", "--preflight"], "Wr0ng-pass", 1),
                                         (["--preflight"], "Wr0ng-pass", 0), ([], "Wr0ng-again", 1)):
            result = self.migrate(*options, status=1,
                                  credentials=self.credentials.replace(f"user2:{PASSWORD}", f"user2:{password}"))
            self.assertEqual(self.count_calls("--username user2 ") + self.count_calls("# as user2"), tries)
            self.assertEqual("failed in an earlier run" in result.stdout, tries == 0)
        self.assertEqual(self.results(), {"data": "moved", "mac": "moved", "shared": "failed", "guarded": "failed"})
        self.assertIn("shared with user user2", result.stderr)
        self.migrate()
        self.assertMigrated()

    def preflight_as_user0(self, password, home, status=1):
        """Returns the output, and the number of attempts to log in as user0."""
        result = self.migrate("--preflight", status=status, env={"HOME": str(home)},
                              credentials=self.credentials.replace(f"user0:{PASSWORD}", f"user0:{password}"))
        return result.stdout, self.count_calls("--username user0 ") + self.count_calls("# as user0")

    def test_the_record_of_a_rejected_password_needs_the_key_in_the_state_directory(self):
        self.make_plan("--to", "kms", "--filter", "attr.label=data")
        home, elsewhere = pathlib.Path(self.estate.path("home")), self.estate.path("elsewhere")
        record = self.book / "state" / f"refused-rehearsal-{SOURCE}-user0"
        records = set()
        for password, tries in ("Wr0ng-pass", 1), ("Wr0ng-pass", 0), ("Wr0ng-again", 1), ("Wr0ng-pass", 1):
            self.assertEqual(self.preflight_as_user0(password, home)[1], tries)
            records.add(record.read_text())
        self.assertEqual(len(records), 3)
        key, = home.glob(".local/state/localhsm-runbook/*")
        self.assertEqual(key.stat().st_mode & 0o777, 0o600)
        # Without the key, the runbook can't tell a corrected password from the rejected one.
        output, tries = self.preflight_as_user0(PASSWORD, elsewhere)
        self.assertEqual(tries, 0)
        self.assertRegex(output, f"After you correct it, delete the file .*{record.name}")
        self.preflight_as_user0(PASSWORD, home, status=0)
        self.assertEqual((record.exists(), key.exists()), (False, False))

    def test_a_record_without_a_key_stops_logins_until_it_is_deleted(self):
        self.make_plan("--to", "kms", "--filter", "attr.label=data")
        record = self.book / "state" / f"refused-rehearsal-{SOURCE}-user0"
        # A key in the runbook's directory would be copied together with the record.
        self.assertEqual(self.preflight_as_user0("Wr0ng-pass", self.book)[1], 1)
        self.assertEqual(list(self.book.rglob("localhsm-runbook")), [])
        for text in record.read_text(), "2a2\n":  # The second record has the format of 0.14.0.
            record.write_text(text)
            self.assertEqual(self.preflight_as_user0("Wr0ng-pass", self.book)[1], 0)
        record.unlink()
        self.preflight_as_user0(PASSWORD, self.book, status=0)

    def test_destination_credentials_supply_a_different_admin_password(self):
        self.on_other("admin", "user", "change-password", "--username", "admin", "--role", "admin", "--password",
                      "0ther-pass")
        self.plan_to_other("data")
        self.assertIn("password with --destination-credentials", self.migrate(status=1).stderr)
        self.assertEqual(self.count_calls(f"login --cluster-id {self.other} --username admin"), 1)
        self.estate.write("new", "admin admin:0ther-pass\n")
        self.migrate("--destination-credentials", "new", credentials=self.credentials.partition("\n")[2])
        self.assertEqual(self.results(), {"data": "moved"})

    def test_applications_are_stopped_before_a_locked_user_gets_a_password(self):
        self.plan_to_other("data")
        self.estate.session(*["login --username user0 --role crypto-user --password Wr0ng-pass"] * 12,
                            words=["--cluster-id", SOURCE])
        self.assertRegex(self.migrate("--preflight", status=1).stdout,
                         "The user is locked out.*'user change-password'.* Stop a crypto user's applications first")

    def test_a_rehearsal_can_drop_destination_credentials_that_the_twin_rejects(self):
        self.plan_to_other("data")
        self.estate.write("new", "admin admin:0ther-pass\n")
        output = self.migrate("--destination-credentials", "new", status=1)
        self.assertIn("omit --destination-credentials, and add --new-terms", output.stderr)
        self.migrate("--new-terms")
        self.assertEqual(self.results(), {"data": "moved"})

    def test_last_message_of_an_unfinished_collect_is_shown(self):
        self.plan_to_other("data")
        full_disk = f'#!/bin/sh\ncase $1 in */keys.json) exit 1; esac\nexec {shutil.which("cp")} "$@"\n'
        os.chmod(self.estate.write("shims/cp", full_disk), 0o700)
        self.assertRegex(self.migrate(status=1).stdout, "did not finish.*Its last message was: .*can't write")

    def test_failed_admin_login_on_the_destination_fails_verification(self):
        for cluster, password in ((SOURCE, PASSWORD), (self.other, "0ther-pass")):
            self.estate.ask("user", "create", "--username", "officer", "--role", "admin", "--password", password,
                            "--cluster-id", cluster, as_user=login("admin"))
        self.plan_to_other("data")
        result = self.migrate(status=1, credentials=f"{self.credentials}admin officer:{PASSWORD}\n")
        self.assertEqual(self.count_calls(f"login --cluster-id {self.other} --username officer"), 1)
        self.assertIn("officer on the destination: The login failed", result.stdout)
        self.assertIn("user officer couldn't log in", str(self.verify(result, status=1)["findings"]))

    def test_malformed_credentials_line_stops_the_run_and_is_not_printed(self):
        self.plan_to_other()
        result = self.migrate(status=1, credentials=self.credentials + "user9 Zq7-\n")
        self.assertIn("line 5", result.stderr)
        self.assertNotIn("Zq7-", result.stderr)

    def test_an_admin_checks_a_clone_for_owners_without_credentials(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2", "--leave-user", "user1", "user2")
        self.migrate(credentials=f"admin admin:{PASSWORD}\ncrypto-user user0:{PASSWORD}\n")
        self.assertEqual([row["proof"] for row in self.rows().values()],
                         ["equal lists"] * 2 + ["reference and label only"] * 2)
        self.migrate(status=1, credentials=f"admin admin:{PASSWORD}\ncrypto-user user0:Wr0ng-pass\n")
        self.assertEqual(list(self.results().values()), ["unproved"] * 2 + ["moved"] * 2)


class LabelTest(RunbookTest):
    def test_special_characters_in_labels_are_escaped(self):
        inventory = Inventory(random.Random(3), users=1)
        for label in ODD_LABELS:
            inventory.add(label)
        self.make_estate(inventory)
        self.make_plan("--destination-cluster-id", self.add_cluster())
        result = self.migrate()
        self.assertMigrated()
        self.assertEqual([row["label"] for row in self.rows().values()],
                         ["'" + label if label[:1] in tuple("=+-@\t") else label for label in ODD_LABELS])
        self.assertNotRegex(result.stdout + result.stderr, "[\x00-\x09\x0b-\x1f\x7f-\x9f]")
        self.assertEqual(list(pathlib.Path(self.estate.dir).rglob("pwned")), [])


class ResumeTest(SmallEstate):
    def test_existing_keys_with_the_same_labels_are_not_modified(self):
        self.estate.make_users("user0", cluster=self.other)
        self.plan_to_other()
        same = ["encrypt=true", "decrypt=true", "sign=false", "verify=false"]
        for label, kind, attributes in (("data", "aes", same),
                                        ("mac", "generic-secret", [*same, "wrap-with-trusted=true"]),
                                        ("localhsm-migrate-user0", "aes", ["wrap=true"])):
            self.on_other("user0", "key", "generate-symmetric", kind, "--label", label, "--key-length-bytes", "32",
                          "--attributes", *attributes)
        self.assertRegex(self.migrate(status=1).stderr, 'Stop: .* same labels as keys to migrate.*\n.*"data"')
        # No key list shows that the generic secret is another key, so only the final check reports that one.
        self.on_other("user0", "key", "set-attribute", "--filter", "attr.label=data", "--name", "label", "--value",
                      "theirs")
        own = self.keys(self.other)
        self.migrate(status=137, env={"KILL_PATTERN": "unwrap aes-zero-pad", "KILL_AFTER": "1"})
        self.forget_progress()
        output = self.follow_advice(self.migrate(status=1), status=1).stdout  # The temporary keys must be adopted.
        labels = {reference: key["attributes"]["label"] for reference, key in own.items()}
        self.assertEqual({reference: label for reference, label in labels.items() if label == "mac"},
                         dict(re.findall(r'additional key (0x\w+) "(.*)"', output)))
        self.assertMigrated(own)
        self.assertLessEqual(own.items(), self.keys(self.other).items())

    def test_run_recovers_from_lost_responses_and_throttling(self):
        self.plan_to_other("data")
        self.estate.lab_command("fault", "set", "--kind", "lost-answer", "--requests", "2")
        self.migrate(status=1)
        self.estate.lab_command("fault", "clear")
        self.estate.lab_command("fault", "set", "--kind", "throttled", "--requests", "5")
        self.migrate()
        self.assertMigrated()

    def test_changed_copy_is_neither_reused_nor_duplicated(self):
        self.plan_to_other("data")
        self.migrate()
        self.on_other("user0", "key", "set-attribute", "--filter", "attr.label=data", "--name", "sign", "--value",
                      "true")
        self.forget_progress()
        self.assertIn("different attributes (sign)", self.migrate(status=1).stderr)
        self.assertEqual(len(self.keys(self.other)), 1)
        self.plan_to_other("data")
        self.assertEqual(self.plan["keys"][0]["route"], "undecided")

    def test_a_copy_that_changes_while_other_keys_move_fails(self):
        self.plan_to_other()
        change = (f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=user0:{PASSWORD} cloudhsm-cli key set-attribute "
                  f"--cluster-id {self.other} --filter attr.label=data --name sign --value true")
        result = self.migrate(status=1, env={"HOOK_PATTERN": "key unwrap.*--label=shared", "BEFORE": change})
        self.assertIn("has changed on the destination (sign)", result.stderr)
        self.assertEqual(self.results(), {"data": "failed", "mac": "moved", "shared": "moved", "guarded": "moved"})

    def test_plan_predicts_whether_the_runbook_reuses_a_copy(self):
        self.plan_to_other("data")
        self.migrate()
        self.plan_to_other("data")
        self.assertIn("already has the key", self.plan["keys"][0]["reason"])
        self.on_other("user0", "key", "set-attribute", "--filter", "attr.label=data", "--name", "label", "--value", "x")
        self.plan_to_other("data")
        self.assertNotIn("already", self.plan["keys"][0]["reason"])
        self.migrate("--repair", "all")
        self.assertEqual(len(self.keys(self.other)), 2)

    def test_non_extractable_copy_of_a_generic_secret_is_not_duplicated(self):
        self.plan_to_other("mac")
        self.migrate()
        self.on_other("user0", "key", "set-attribute", "--filter", "attr.label=mac", "--name", "extractable",
                      "--value", "false")
        self.forget_progress()
        self.assertIn("the destination's key is not extractable", self.migrate(status=1).stderr)
        self.assertEqual(len(self.keys(self.other)), 1)

    def test_empty_kms_key_of_a_non_extractable_key_is_not_a_copy(self):
        target = "--to", "kms", "--filter", "attr.label=data"
        self.make_plan(*target)
        self.migrate()
        where = "--key-id", self.aws("kms", "list-keys")["Keys"][0]["KeyId"]
        self.estate.lab_command("kms", "delete-imported-key-material", *where, "--region", REGION)
        self.estate.ask("key", "set-attribute", "--filter", "attr.label=data", "--name", "extractable", "--value",
                        "false", "--cluster-id", SOURCE, as_user=login("user0"))
        self.make_plan(*target)
        self.make_plan(*target, *advised_exclusion(self.migrate(status=1)))
        self.assertEqual([row["label"] for row in self.planned(False) if row["waiver"] == "user"], ["data"])
        self.verify(self.migrate())

    def test_temporary_keys_of_another_plan_are_not_migrated(self):
        self.make_plan("--to", "kms", "--filter", "attr.label=mac")
        self.migrate(status=137, env={"KILL_PATTERN": "--name trusted", "KILL_AFTER": "1"})
        for log in self.book.glob("*.log"):  # Otherwise, 'localhsm plan' refuses to change the migration method.
            log.unlink()
        self.plan_to_other("localhsm-migrate-user0")
        shutil.move(self.book / "state", self.estate.path("state"))
        self.assertIn("temporary keys belong to another migration", self.migrate(status=1).stdout)
        self.assertEqual((self.results(), self.keys(self.other)), ({"localhsm-migrate-user0": "left"}, {}))
        # With the saved progress restored, the runbook can tell that an earlier plan here created the key.
        self.forget_progress()
        shutil.move(self.estate.path("state"), self.book / "state")
        self.migrate()
        self.assertEqual(len(self.keys(SOURCE)), len(self.before) - 1)

    def test_keys_are_migrated_again_after_a_snapshot_is_loaded(self):
        self.plan_to_other("mac")
        self.estate.lab_command("snapshot", "save", "before")
        self.migrate()
        self.estate.lab_command("snapshot", "load", "--replace", "before")
        self.migrate()
        self.assertMigrated()

    def test_only_the_scripts_own_hsm_is_removed(self):
        self.make_plan("--to", "cluster", "--region", "us-west-2")
        self.estate.lab_command("set", "quota-hsms", "--number", "9")
        self.migrate(status=137, env={"KILL_PATTERN": "create-hsm", "KILL_BEFORE": "1"})
        self.migrate(status=137, env={"KILL_PATTERN": "create-hsm", "KILL_AFTER": "1"})
        own = self.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone",
                       REGION + "a")["Hsm"]["HsmId"]
        self.migrate()
        hsms = self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={SOURCE}")["Clusters"][0]["Hsms"]
        self.assertEqual({hsm["HsmId"] for hsm in hsms}, {own, lists.hsm(0)["HsmId"], lists.hsm(1)["HsmId"]})


class LockingTest(RunbookTest):
    def test_copy_with_different_attributes_is_not_locked(self):
        """An untrusted wrapping key may lose 'decrypt' only while it is modifiable."""
        inventory = Inventory(random.Random(3), users=1)
        inventory.add("root", wrap=True, decrypt=True, destroyable=False, modifiable=False)
        self.make_estate(inventory)
        other = self.add_cluster()
        self.make_plan("--destination-cluster-id", other)
        self.migrate(status=137, env={"KILL_PATTERN": "--name destroyable", "KILL_BEFORE": "1"})
        self.estate.ask("key", "set-attribute", "--filter", "attr.label=root", "--name", "decrypt", "--value", "false",
                        "--cluster-id", other, as_user=login("user0"))
        for message in "has different attributes than the original (decrypt)", "already has a copy of this key":
            self.assertIn(message, self.migrate(status=1).stderr)
            copy, = (key["attributes"] for key in self.keys(other).values())
            self.assertEqual((copy["destroyable"], copy["modifiable"]), (True, True))
            self.forget_progress()  # The next run has to recognize the copy.

    def test_a_copy_is_not_locked_while_the_hsms_disagree_about_its_users(self):
        inventory = Inventory(random.Random(3), users=2)
        inventory.add("root", sharees=["user1"], destroyable=False, modifiable=False)
        self.make_estate(inventory)
        other = self.add_cluster()
        self.make_plan("--destination-cluster-id", other)
        self.migrate(status=137, env={"KILL_PATTERN": "--name destroyable", "KILL_BEFORE": "1"})
        hsm = self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={other}", "--query",
                       "Clusters[0].Hsms[0].HsmId")
        for words in (("unshare", "--username", "user1", "--role", "crypto-user"),
                      ("set-attribute", "--name", "destroyable", "--value", "false")):
            self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "lost-write")
            self.estate.cli("key", *words, "--filter", "attr.label=root", "--cluster-id", other, as_user=login("user0"))
            self.estate.lab_command("fault", "clear")
        self.assertIn("different attributes than the original (cluster coverage)", self.migrate(status=1).stderr)
        copy, = (key["attributes"] for key in self.keys(other).values())
        self.assertIs(copy["modifiable"], True)


class KeyPairTest(RunbookTest):
    def test_the_plan_the_script_and_verify_treat_an_rsa_key_pair_as_one_key(self):
        def turn_off(label, name):
            self.estate.ask("key", "set-attribute", "--filter", f"attr.label={label}", "--name", name, "--value",
                            "false", "--cluster-id", other, as_user=login("user0"))

        self.make_estate(Inventory(random.Random(3), users=1))
        self.estate.ask("key", "generate-asymmetric-pair", "rsa", "--public-label", "public", "--private-label",
                        "private", "--modulus-size-bits", "2048", "--public-exponent", "65537", "--public-attributes",
                        "wrap=true", "--private-attributes", "decrypt=true", "unwrap=true", as_user=login("user0"))
        other = self.add_cluster()
        self.make_plan("--destination-cluster-id", other)
        self.migrate()
        turn_off("public", "wrap")
        self.make_plan("--destination-cluster-id", other)
        self.assertEqual(self.planned(False), [])
        result = self.migrate()
        self.assertIn('"public" (wrap)', result.stdout)
        self.verify(result)
        turn_off("private", "decrypt")
        result = self.migrate(status=1)
        self.assertRegex(result.stderr, r'"private" failed.*\(decrypt\)')
        self.verify(result, status=1)


class ApprovalTest(SmallEstate):
    def test_run_waits_for_approvals_and_blocks_concurrent_runs(self):
        self.plan_to_other("guarded")
        os.mkdir(self.estate.path("none"))
        self.edit_module("approvals", "TOKEN_LIFETIME = 600", "TOKEN_LIFETIME = 0")
        result = self.migrate("--signing-keys", "none", "--approval-timeout", "2", status=1)
        self.assertIn("The token has expired", result.stdout)
        self.assertIn("timed out waiting for 2 approvals", result.stderr)
        self.edit_module("approvals", "TOKEN_LIFETIME = 0", "TOKEN_LIFETIME = 600")
        token = self.book / "approval" / "token.bin"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(self.migrate, "--signing-keys", "none", "--approval-timeout", "200", status=1)
            while not running.done() and not (token.exists() and token.stat().st_size):
                time.sleep(0.05)
            second = self.migrate(status=None)
            request = (token.parent / "request.txt").read_text()
            signed = token.read_bytes()
            transport, = (key for key in self.keys(self.other).values() if key["attributes"]["class"] == "public-key")
            self.on_other("user2", "key", "generate-file", "--encoding", "pem", "--path", "transport.pem", "--filter",
                          f"key-reference={transport['key-reference']}")
            for name in ("user0", "user2"):
                signing.openssl("pkeyutl", "-sign", "-inkey", f"{self.estate.home}/user-keys/{SOURCE}/{name}.pem",
                                "-pkeyopt",
                                "digest:sha256", "-in", str(token), "-out", str(token.parent / f"{name}.sig"))
            self.assertIn("user0 must register a quorum signing key", running.result().stdout)
        # No signing keys are registered on the destination, so the copy is unusable and the migration is incomplete.
        row, = (key for key in self.verify(running.result(), status=1)["keys"] if key["fails"])
        self.assertEqual([each["name"] for each in row["differences"]], ["registered-approvers"])
        self.assertIn("Another run", second.stderr)
        fingerprint = hashlib.sha256(signing.openssl("pkey", "-pubin", "-outform", "DER",
                                                     data=self.estate.read("transport.pem"))).hexdigest()
        logs = "".join(path.read_text() for path in self.book.glob("rehearsal-*.log"))
        for text in (f'"guarded" of user2, in {SOURCE}', "key wrap rsa-aes", f"private key is stored in {self.other}",
                     f"SHA-256 {fingerprint}", f"Token: {signed.hex()}"):
            for place in request, running.result().stdout, logs:
                self.assertIn(text, place)
        self.assertIn("Signed by: user2 user0", logs)
        self.assertEqual([key["key-info"] for key in self.keys(self.other).values()],
                         [self.before[self.plan["keys"][0]["key-reference"]]["key-info"]])


class ProtectedTest(RunbookTest):
    def test_migration_with_mfa_and_an_admin_quorum(self):
        inventory = Inventory(random.Random(4), 1, "hsm2m.medium")
        inventory.users.append({**lists.user("officer", "admin"), "quorum": inventory.users[1]["quorum"]})
        inventory.users[0].update(mfa=inventory.users[1]["quorum"], quorum=inventory.users[1]["quorum"])
        inventory.add("closed", wrap_with_trusted=True)
        self.make_estate(inventory)
        other = self.add_cluster()
        keys = pathlib.Path(self.estate.home, "user-keys")
        (keys / other).mkdir()
        self.estate.ask("user", "create", "--username", "second", "--role", "admin", "--password", PASSWORD,
                        "--cluster-id", other, as_user=login("admin"))
        for name in ("second", "admin"):
            with signing.Member(self.estate, name, words=("--cluster-id", other)) as member:
                member.enter().register()
                shutil.copy(member.pair.private, keys / other / f"{name}.pem")
                if name == "admin":
                    member.data("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2")
        self.make_plan("--destination-cluster-id", other)
        self.credentials = self.credentials.replace(f"admin officer:{PASSWORD}\n", "")
        errors = self.migrate("--signing-keys", "lists", "--approval-timeout", "0", status=1).stderr
        self.assertIn("has MFA enabled", errors)
        self.assertNotIn("disable MFA", errors)
        output = self.migrate(status=1).stdout
        self.assertIn("admin has MFA on the source, but not on the destination", output)
        self.assertIn("officer is missing", output)
        self.assertRegex(output, "private keys that localhsm generated.*\n +admin")
        self.assertEqual([key["attributes"]["check-value"] for key in self.keys(other).values()],
                         [key["attributes"]["check-value"] for key in self.before.values()])

    def test_the_quorum_commands_work_in_the_printed_order(self):
        inventory = Inventory(random.Random(4), 1, "hsm2m.medium")
        inventory.users += [lists.user("second", "admin"), lists.user("third", "admin")]
        inventory.add("data")
        self.make_estate(inventory)
        other, admins = self.add_cluster(), ("admin", "second", "third")
        self.make_plan("--destination-cluster-id", other, "--leave-key", "data")
        self.migrate()

        def run_as_admin(cluster, command):
            with lab.LiveSession(self.estate, "--cluster-id", cluster) as session:
                session.must(f"login --username admin --role admin --password {PASSWORD}")
                if session.must("quorum token-sign list-quorum-values")["quorum"] > 1:
                    session.must("quorum token-sign generate --service quorum --token token")
                    self.estate.lab_command("approve", "token", "--cluster-id", cluster)
                    command += " --approval token"
                session.must(command)

        for cluster, service, value in (SOURCE, "user", 3), (other, "quorum", 2):
            self.estate.lab_command("approve", "--cluster-id", cluster,
                                    *(word for name in admins for word in ("--register", f"{name}:{PASSWORD}")))
            run_as_admin(cluster, f"quorum token-sign set-quorum-value --service {service} --value {value}")
        self.make_plan("--destination-cluster-id", other)
        pattern = r"quorum token-sign set-quorum-value --service \w+ --value \d"
        output = self.migrate(status=1)
        self.assertNotIn("Note about", output.stderr)  # The runbook's own empty searches explain nothing.
        commands = re.findall(pattern, output.stdout)
        self.assertEqual(re.findall(pattern, json.dumps(self.plan)), commands)
        for command in commands:
            run_as_admin(other, command)
        self.verify(self.migrate())

    def test_no_rollback_is_offered_after_aws_has_reported_one(self):
        inventory = Inventory(random.Random(5), users=1)
        inventory.add("data")
        self.make_estate(inventory)
        self.make_plan("--to", "cluster")
        self.estate.run("key_mgmt_util", "singlecmd", "loginHSM", "-u", "CU", "-s", "user0", "-p", PASSWORD, "findKey",
                        check=True)  # AWS rolls back if Client SDK 3 has connected recently.
        result = self.migrate(status=1)
        self.assertIn("The migration was rolled back", result.stderr)
        self.assertNotIn("modify-cluster", result.stdout.partition("Migration stopped")[2])

    def test_rolled_back_in_place_migration_fails(self):
        inventory = Inventory(random.Random(5), users=1)
        inventory.add("data")
        self.make_estate(inventory)
        self.make_plan("--to", "cluster")
        self.estate.lab_command("set", "lag", "realistic")
        self.migrate(status=137, env={"KILL_PATTERN": "modify-cluster --cluster-id", "KILL_AFTER": "1"})
        self.estate.lab_command("fault", "set", "--hsm-id", lists.hsm(1)["HsmId"], "--kind", "unreachable")
        self.assertIn("was rolled back", self.migrate(status=1).stderr)


if __name__ == "__main__":
    lab.main()
