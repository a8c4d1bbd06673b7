#!/usr/bin/env python3
"""Tests that the text output of 'localhsm audit-log' says who deleted or copied a key, and why a login failed."""

import re

import auditing
import lab
from lab import ADMIN, ALICE, PASSWORD, LabTest

WRONG = "wrong password"
LOCKING = "wrong password; this failure locked the user out"
LOCKED = "the user is locked"


class QuestionsTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("single")

    def lines(self, *words):
        return self.estate.lab_command("audit-log", "--output", "text", *words).stdout.splitlines()[1:]

    def reasons(self, *words):
        return [line.partition(": ")[2] for line in self.lines("--failed", *words)]

    def log_in(self, name, times=1, role="crypto-user", password="wrong-passw0rd", cluster=None):
        line = f"login --username {name} --role {role} --password '{password}'\n"
        self.estate.cli("interactive", *(["--cluster-id", cluster] if cluster else []), stdin=line * times)

    def create_key(self, label):
        made = self.estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "16",
                               as_user=ALICE)
        return made["key"]["key-reference"]

    def delete_key(self, reference):
        self.estate.ask("key", "delete", "--filter", f"key-reference={reference}", as_user=ALICE)

    def reset_password(self, name):
        self.estate.ask("user", "change-password", "--username", name, "--role", "crypto-user", "--password", PASSWORD,
                        as_user=ADMIN)

    def clone(self, *words):
        return self.estate.up("clone", *([] if "--hsms" in words else ["--hsms", "1"]), *words)["cluster-id"]

    def test_a_deleted_key_has_its_label_only_if_a_backup_has_the_key(self):
        self.estate = self.lab.estate("hsm2m")
        saved = self.create_key("saved\x1b")
        self.estate.newest_backup()
        lost = self.create_key("lost")
        self.delete_key(saved)
        self.delete_key(lost)
        for key in saved, saved.upper(), "saved\x1b", hex(int(saved, 16)), str(int(saved, 16)):
            self.assertRegex(self.lines("--key", key)[-1],
                             rf"^\d{{4}}-\d\d-\d\d [\d:]{{8}}  hsm-\w+  alice +ok +key deleted {saved} "
                             r"\(label in a backup: saved\\.+\)$")
        self.assertRegex(self.lines("--key", lost, "--limit", "1")[0], rf"alice +ok +key deleted {lost}$")
        self.assertEqual(len(self.estate.lab_command("audit-log", "--key", lost).data["events"]),
                         len(self.lines("--key", lost)))
        advice = self.estate.lab_command("audit-log", "--key", "lost").stderr.splitlines()[-1]
        self.assertEqual(set(re.findall("0x[0-9a-f]+", self.estate.shell(advice).stdout)), {saved, lost})

    def actions(self, cluster, key, *words):
        lines = self.lines(cluster, "--key", key, *words)
        return [re.search(rf"alice +ok +(.*) {key} \(orders\)$", line)[1] for line in lines]

    def test_replication_is_told_apart_from_the_spread_of_a_new_key(self):
        self.estate = self.lab.estate("hsm2m")
        source = self.estate.clusters["source"]
        clone = self.clone("--clone-of", source, "--hsms", "2")
        key = self.estate.ask("key", "generate-symmetric", "aes", "--label", "orders", "--key-length-bytes", "16",
                              "--cluster-id", source, as_user=ALICE)["key"]["key-reference"]
        creation = ["key generated", "new key prepared for the other HSMs", "new key received from another HSM"]
        self.assertEqual(self.actions(source, key), creation)
        receiver = self.lines(source, "--key", key)[-1].split()[2]
        self.assertEqual(self.actions(source, key, "--hsm-id", receiver), creation[-1:])

        self.estate.shell(f"""export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:{PASSWORD}'
            export DESTINATION_CLOUDHSM_ROLE=$CLOUDHSM_ROLE DESTINATION_CLOUDHSM_PIN=$CLOUDHSM_PIN
            cloudhsm-cli key replicate \\
                --filter key-reference={key} --source-cluster-id {source} --destination-cluster-id {clone}""")
        self.assertEqual(self.actions(source, key), [*creation, "key copied out for replication"])
        self.assertEqual(self.actions(clone, key), ["key replicated"] * 2)

    def test_a_key_pair_is_one_event_in_which_every_reader_sees_both_keys(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.lab_command("set", "journal", "on")
        made = self.estate.ask("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1",
                               "--public-label", "app.pub", "--private-label", "app", as_user=ALICE)
        public, private = (made[half]["key-reference"] for half in ("public_key", "private_key"))
        self.assertEqual([event.handles for events in auditing.events_of(self.estate).values() for event in events
                          if event.opcode == "CN_GENERATE_KEY_PAIR"], [[int(private, 16), int(public, 16)]])
        for key in public, private, "app.pub", "app":
            generated, prepared, received = self.lines("--key", key)
            self.assertIn(f"key pair generated {private} (app) with public key {public} (app.pub)", generated)
            self.assertIn("new key prepared", prepared)
            self.assertIn("new key received", received)

        page = self.estate.lab_command("status", "--output", "html").stdout
        events = [re.sub("<.*?>", " ", row) for row in page.partition('id="events"')[2].split("<tr")[2:4]]
        for event, key in zip(events, (private, public)):
            self.assertRegex(event, rf"(?s)key generated.*{key}.* ok ")
        self.assertEqual(len(events), 2)

        # The report shows the labels that the keys had when they were generated.
        self.estate.ask("key", "set-attribute", "--filter", "attr.label=app", "--name", "label", "--value", "new",
                        as_user=ALICE)
        changes, = (command["changes"] for command in self.estate.lab_command("report").data["commands"]
                    if "generate-asymmetric-pair" in command["line"])
        self.assertEqual([(change["name"], change["label"], change["hsms"]) for change in changes],
                         [(public, "app.pub", 2), (private, "app", 2)])

    def test_a_name_finds_a_deleted_cluster_unless_another_cluster_has_the_name(self):
        for user in "first", "second":
            self.estate.lab_command("up", "--name", "old", "--hsms", "1", "--admin-password", PASSWORD,
                                    "--crypto-user", f"{user}:{PASSWORD}")
            self.assertEqual(re.findall(r"ok +user created (\w+)", "\n".join(self.lines("old"))), [user])
            self.estate.lab_command("down", "old", "--yes")
            if user == "first":
                self.assertIn("user created first", "\n".join(self.lines("old")))
        self.assertIn("2 clusters have the name old", self.estate.run("localhsm", "audit-log", "old").stderr)

    def test_a_lockout_is_marked_and_a_new_password_restarts_the_count(self):
        self.log_in("alice", 3)
        self.log_in("alice", password=PASSWORD)
        self.log_in("alice", 6)
        self.log_in("alice", password=PASSWORD)
        self.reset_password("alice")
        self.log_in("alice")
        self.assertEqual(self.reasons("--username", "alice"), [WRONG] * 8 + [LOCKING, LOCKED, WRONG])
        self.assertEqual(self.reasons("--limit", "3"), [LOCKING, LOCKED, WRONG])

    def test_the_reason_follows_the_role_at_the_time_of_the_login(self):
        self.log_in("alice", role="admin")
        self.log_in("admin")
        self.log_in("carol")
        self.estate.make_users("carol")
        self.log_in("carol", role="admin")
        self.estate.ask("user", "delete", "--username", "carol", "--role", "crypto-user", as_user=ADMIN)
        self.assertEqual(self.reasons(), ["wrong role, the user is a crypto-user", "wrong role, the user is an admin",
                                          "no such user", "wrong role, the user is a crypto-user"])
        self.assertEqual([line.split()[3] for line in self.lines("--username", "carol")], ["admin", "carol", "admin"])

    def test_users_from_a_backup_have_no_creation_event(self):
        clone = self.clone("--clone-of", self.estate.clusters["source"])
        self.log_in("alice", role="admin", cluster=clone)
        self.log_in("alice", 7, cluster=clone)
        self.assertEqual(self.reasons(clone),
                         ["wrong role, the user is a crypto-user"] + [WRONG] * 5 + [LOCKING, LOCKED])

    def test_a_lock_from_a_backup_is_not_called_a_wrong_password(self):
        self.log_in("alice", 6)
        backup = self.estate.newest_backup()
        self.reset_password("alice")
        clone = self.clone("--source-backup-id", backup)
        self.log_in("alice", password=PASSWORD, cluster=clone)
        self.assertEqual(self.reasons(clone), ["wrong password, or the user was already locked"])

    def test_logins_without_mfa_are_not_called_a_lockout(self):
        self.estate = self.lab.estate("mfa")
        user = next(user for user in self.estate.cli("user", "list").data["users"] if user["mfa"])
        self.log_in(user["username"], 7, role=user["role"], password=PASSWORD)
        self.assertEqual(set(self.reasons()), {"wrong password, or missing or invalid MFA"})


if __name__ == "__main__":
    lab.main()
