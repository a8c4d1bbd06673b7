#!/usr/bin/env python3
"""Tests HSMs that miss a change because they are unreachable or still joining the cluster.

The command that makes the change must warn about the HSMs that missed it. Changing the cluster's HSM type must not lose
a user or key that is missing from one HSM.
"""

import json

import lab
import recipes
import signing
from lab import ADMIN, ALICE, PASSWORD, LabTest
from signing import USER_ROLE, Member, hsm_ids

CHANGED = "Warning: The change did not reach every HSM: "
ENTERED = "Warning: The login did not succeed on every HSM: "
AES = ("key", "generate-symmetric", "aes", "--key-length-bytes", "16", "--label")


def make_estate(estate):
    signing.small_cluster(estate, 2)
    estate.run("configure-cli", "--disable-key-availability-check", check=True)
    estate.make_users("alice", "bob")


def make_old(estate):
    recipes.fast(estate)
    estate.up("source", "--hsm-type", "hsm1.medium", "--hsms", "2")
    estate.run("configure-cli", "--disable-key-availability-check", check=True)


LACKING = signing.recipe("lacking", make_estate)
OLD = signing.recipe("lacking-old", make_old)


def create(name, role=USER_ROLE):
    return "user", "create", "--username", name, "--role", role, "--password", PASSWORD


def set_password(name, role=USER_ROLE, password=PASSWORD):
    return "user", "change-password", "--username", name, "--role", role, "--password", password


class MissedChangeTest(LabTest):
    def lose(self, hsm):
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "unreachable")

    def find(self):
        self.estate.lab_command("fault", "clear")


class WarningTest(MissedChangeTest):
    def setUp(self):
        self.estate = self.lab.estate(LACKING)
        self.first, self.second = hsm_ids(self.estate)

    def join(self):
        """Adds an HSM and returns its ID. The HSM has copied the cluster's contents, but isn't active yet."""
        before = set(hsm_ids(self.estate))
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.estate.clusters["source"],
                                "--availability-zone", self.estate.zone())
        self.advance("60s")
        return (set(hsm_ids(self.estate)) - before).pop()

    def advance(self, span):
        self.estate.lab_command("clock", "advance", "--by", span)

    def expect(self, text, start, *parts):
        """Asserts that 'text' is a single warning that begins with 'start' and contains all the 'parts'."""
        self.assertEqual(text.count("Warning: "), 1, text)
        self.assertTrue(text.startswith(start), text)
        for part in parts:
            self.assertIn(part, text)

    def test_change_warns_about_an_unreachable_hsm_and_can_be_repeated(self):
        self.lose(self.second)
        result = self.estate.cli(*create("carol"), as_user=ADMIN, check=True)
        self.expect(result.stderr, CHANGED, f"{self.second} cannot be reached", "run the command again")
        self.assertEqual(result.data, {"username": "carol", "role": USER_ROLE})
        self.assertIn(result.stderr.removeprefix("Warning: ").strip(), self.estate.log())
        # Read-only commands don't warn about the unreachable HSM.
        self.assertEqual(self.estate.cli("key", "list", as_user=ALICE, check=True).stderr, "")
        self.find()
        self.assertEqual(self.estate.cli(*create("carol"), as_user=ADMIN, check=True).stderr, "")
        self.assertEqual(self.estate.cli(*AES, "one", as_user=ALICE, check=True).stderr, "")

    def test_session_warns_once_that_new_keys_will_be_synchronized(self):
        line = " ".join((*AES, "one"))
        with Member(self.estate, "alice", USER_ROLE) as alice:
            alice.enter()
            for _ in range(2):
                self.lose(self.second)
                self.expect(alice.watch(line)[1], CHANGED, self.second, "automatically")
                self.assertEqual([alice.watch(line)[1] for _ in range(3)], [""] * 3)
                self.find()
                self.assertEqual(alice.watch(line)[1], "")

    def test_login_warns_about_the_hsm_that_rejected_it(self):
        self.lose(self.second)
        self.estate.ask(*create("carol"), as_user=ADMIN)
        self.find()
        # Only one HSM has carol. The login succeeds only if the client tries that HSM first, so try several times.
        results = [self.estate.cli("key", "list", as_user=signing.pin("carol")) for _ in range(12)]
        entered = [result.stderr for result in results if result.status == 0]
        for text in entered:
            self.expect(text, ENTERED, f"{self.second} refused the login", "'user create'")
        result = self.estate.cli("user", "change-password", "--username", "carol", "--role", USER_ROLE,
                                 "--password", PASSWORD, as_user=ADMIN, check=True)
        self.expect(result.stderr, CHANGED, f"{self.second} does not have the user", "'user create'")

    def test_session_remembers_that_an_hsm_lacks_its_user(self):
        self.lose(self.second)
        self.estate.make_users("carol")
        with Member(self.estate, "carol", USER_ROLE) as carol:
            carol.enter()
            self.find()
            self.expect(carol.watch("user list")[1], ENTERED, "'user create'")
            self.estate.make_users("dora")
            self.expect(carol.watch(" ".join((*AES, "one")))[1], CHANGED, "'user create'")

    def test_advice_repairs_a_missed_change_of_ones_own_password(self):
        new = "N3w-Passw0rd"
        admin, alice = set_password("admin", "admin", new), set_password("alice", USER_ROLE, new)
        self.lose(self.second)
        self.expect(self.estate.cli(*alice, as_user=ALICE, check=True).stderr, CHANGED, "ask an admin")
        self.expect(self.estate.cli(*admin, as_user=ADMIN, check=True).stderr, CHANGED, "each old password")
        self.find()
        refused = self.estate.cli(*admin, as_user=signing.pin("admin", "admin", "Wr0ng-Passw0rd"),
                                  env={"LOCALHSM_ERROR_DETAIL": "1"})
        self.assertIn("'localhsm check'", refused.answer["error"]["hint"])
        with Member(self.estate, "admin") as session:
            # The login with the old password succeeds only if the outdated HSM is asked first.
            self.lose(self.first)
            session.enter()
            self.find()
            self.expect(session.watch("user list")[1], ENTERED, "'localhsm check'")
            self.expect(session.watch(" ".join(admin))[1], CHANGED, "log in with the new password")
        for words in admin, alice:
            self.assertEqual(self.estate.cli(*words, as_user=signing.pin("admin", "admin", new), check=True).stderr, "")
        listed = self.estate.cli("key", "list", as_user=signing.pin("alice", password=new), check=True)
        self.assertEqual(listed.stderr, "")

    def test_mfa_login_does_not_extend_to_new_or_reconnected_hsms(self):
        self.estate.ask(*create("officer", "admin"), as_user=ADMIN)
        with Member(self.estate, "officer") as officer:
            officer.enter().change_mfa(officer.pair)
        with Member(self.estate, "officer") as officer:
            self.assertEqual(officer.login_mfa(officer.pair)["error_code"], 0)
            third = self.join()
            line = " ".join(create("carol"))
            self.expect(officer.watch(line)[1], CHANGED, f"{third} is still joining", "login mfa-token-sign")
            self.advance("600s")
            self.expect(officer.watch("user list")[1], ENTERED, f"{third} requires a new MFA login")
            self.assertEqual(officer.watch("user list")[1], "")
            for _ in range(2):
                officer.watch("user delete --username carol --role crypto-user")
                self.expect(officer.watch(line)[1], CHANGED, third, "login mfa-token-sign")
            self.lose(self.first)
            self.expect(officer.watch(line.replace("carol", "dora"))[1], CHANGED, third, self.first)
            self.find()
            self.expect(officer.watch(line.replace("carol", "erin"))[1], CHANGED, third, self.first)
            officer.data("logout")
            self.assertEqual(officer.login_mfa(officer.pair)["error_code"], 0)
            for name in "carol", "dora", "erin":
                self.assertEqual(officer.watch(line.replace("carol", name))[1], "")
        users = self.estate.ask("user", "list")["users"]
        self.assertEqual({user["cluster-coverage"] for user in users}, {"full"})

    def test_login_warning_repairs_an_mfa_key_that_an_hsm_missed(self):
        with Member(self.estate, "admin") as admin, Member(self.estate, "alice", USER_ROLE) as alice:
            def change_key(pair):
                answer = admin.change_mfa(pair, "--change-quorum", user="alice", role=USER_ROLE)
                self.assertEqual(answer["error_code"], 0, answer)

            def log_in_after_a_missed_change():
                change_key(admin.pair)
                self.estate.lab_command("fault", "set", "--hsm-id", self.second, "--kind", "lost-write")
                change_key(alice.pair)
                self.find()
                return alice.login_mfa(alice.pair)["error_code"] == 0

            admin.enter()
            # The login fails if the client happens to ask the outdated HSM first. Each attempt changes the key again,
            # which resets the count of failed logins, so that bad luck can't lock the user.
            self.assertTrue(any(log_in_after_a_missed_change() for _ in range(40)))
            self.expect(alice.last_stderr, ENTERED, "repeat the last 'user change-mfa token-sign'")
            alice.data("logout")
            change_key(alice.pair)
            self.assertEqual(alice.login_mfa(alice.pair)["error_code"], 0)
            self.assertEqual(alice.last_stderr, "")

    def test_quorum_value_missing_from_an_hsm_causes_a_warning(self):
        third = self.join()
        value = ("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value")
        with Member(self.estate, "admin") as admin:
            admin.enter().register()
        with Member(self.estate, "admin") as admin:
            admin.enter()
            admin.data(*create("officer", "admin"))
        with Member(self.estate, "officer") as officer:
            officer.enter().register()
        result = self.estate.cli(*value, "2", as_user=ADMIN, check=True)
        self.expect(result.stderr, CHANGED, third, "a single admin")
        self.advance("600s")
        listed = self.estate.cli("quorum", "token-sign", "list-quorum-values", check=True)
        self.expect(listed.stderr, "Warning: The HSMs have different quorum values", f"required on {third}.")
        self.assertEqual(listed.data["user"], 2)

    def test_repeating_an_approved_change_requires_a_new_token(self):
        signing.members(self.estate, "admin", "officer")
        with Member(self.estate, "admin") as admin:
            admin.enter().data("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2")

            def approved(path):
                token = admin.token("user", path)
                signing.approve(token, admin.entry(token), signing.entry(
                    token, "officer", "admin", signing.ring_of(self.lab).of("officer")))
                return " ".join((*create("carol"), "--approval", token))

            first = approved("first.token")
            self.lose(self.second)
            self.expect(admin.watch(first)[1], CHANGED, f"{self.second} cannot be reached", "with a new approved")
            self.find()
            self.assertEqual(json.loads(admin.watch(first)[0])["data"], signing.BAD_SIGNATURE)
            self.assertEqual(admin.watch(approved("second.token"))[1], "")
        users = self.estate.ask("user", "list")["users"]
        self.assertEqual({user["cluster-coverage"] for user in users}, {"full"})

    def test_partially_deleted_key_can_be_deleted_from_the_last_hsm(self):
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.estate.clusters["source"],
                                "--availability-zone", self.estate.zone())
        self.estate.run("configure-cli", "--enable-key-availability-check", check=True)
        self.estate.ask(*AES, "one", as_user=ALICE)
        delete = "key", "delete", "--filter", "attr.label=one"
        self.lose(self.second)
        self.expect(self.estate.cli(*delete, as_user=ALICE, check=True).stderr, CHANGED, self.second,
                    "disable the key availability check before")
        self.find()
        self.assertRefused(self.estate.cli(*delete, as_user=ALICE))
        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        self.assertEqual(self.estate.cli(*delete, as_user=ALICE, check=True).stderr, "")
        self.assertEqual(self.estate.ask("key", "list", as_user=ALICE)["matched_keys"], [])

    def test_missed_share_or_unshare_is_repaired_by_repeating_it(self):
        self.estate.ask(*AES, "lent", as_user=ALICE)
        for command in "share", "unshare":
            words = ("key", command, "--filter", "attr.label=lent", "--username", "bob", "--role", USER_ROLE)
            self.lose(self.second)
            self.expect(self.estate.cli(*words, as_user=ALICE, check=True).stderr, CHANGED, self.second)
            self.find()
            self.assertEqual(self.estate.cli(*words, as_user=ALICE, check=True).stderr, "")
            self.assertRefused(self.estate.cli(*words, as_user=ALICE))
            key, = self.estate.ask("key", "list", "--verbose", as_user=ALICE)["matched_keys"]
            self.assertEqual(key["key-info"]["cluster-coverage"], "full")


class MigrationTest(MissedChangeTest):
    def change_type(self, hsm_type):
        self.estate.lab_command("cloudhsmv2", "modify-cluster", "--cluster-id", self.estate.clusters["source"],
                                "--hsm-type", hsm_type)
        clusters = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        self.assertEqual([(clusters[0]["State"], clusters[0]["HsmType"])], [("ACTIVE", hsm_type)])

    def test_type_change_keeps_inconsistent_users_and_keys_repairable(self):
        self.estate = self.lab.estate(OLD)
        for lost, name in zip(hsm_ids(self.estate), ("alice", "bob")):
            self.lose(lost)
            self.estate.ask(*create(name), as_user=ADMIN)
            self.estate.ask(*AES, f"{name}s", as_user=signing.pin(name))
            self.find()
        users = self.estate.ask("user", "list")
        self.change_type("hsm2m.medium")
        self.assertEqual(self.estate.ask("user", "list"), users)
        self.estate.make_users("alice", "bob")
        self.estate.lab_command("clock", "advance", "--by", "1h")
        for name in "alice", "bob":
            key, = self.estate.ask("key", "list", "--verbose", as_user=signing.pin(name))["matched_keys"]
            self.assertEqual((key["attributes"]["label"], key["key-info"]["cluster-coverage"]), (f"{name}s", "full"))

    def test_backup_after_a_type_change_still_copies_the_hsm_that_missed_nothing(self):
        for outdated in range(2):
            with self.subTest(outdated=outdated):
                self.estate = self.lab.estate(OLD)
                self.estate.make_users("alice")
                self.lose(hsm_ids(self.estate)[outdated])
                self.estate.ask(*set_password("alice", password="N3w-Passw0rd"), as_user=ADMIN)
                self.find()
                self.change_type("hsm2m.medium")
                clone = self.estate.lab_command("up", "--clone-of", self.estate.clusters["source"]).data["cluster-id"]
                self.estate.ask("key", "list", "--cluster-id", clone,
                                as_user=signing.pin("alice", password="N3w-Passw0rd"))


class CopyTest(MissedChangeTest):
    def setUp(self):
        self.estate = self.lab.estate(OLD)
        self.source = "--cluster-id", self.estate.clusters["source"]
        self.hsms = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["Hsms"]
        self.first, self.second = (hsm["HsmId"] for hsm in self.hsms)

    def add_hsm(self):
        return self.estate.lab_command("cloudhsmv2", "create-hsm", *self.source,
                                       "--availability-zone", self.estate.zone()).answer["Hsm"]["HsmId"]

    def clone(self):
        """Clones the cluster, and returns the option that selects the clone."""
        return "--cluster-id", self.estate.lab_command("up", "--clone-of", self.source[1]).data["cluster-id"]

    def last_backup(self):
        query = "sort_by(Backups, &CreateTimestamp)[-1].BackupId"
        return self.estate.lab_command("cloudhsmv2", "describe-backups", "--query", query).answer

    def miss(self, hsm, *commands, as_user=ADMIN):
        self.lose(hsm)
        for words in commands:
            self.estate.ask(*words, as_user=as_user)
        self.find()

    def test_deleted_hsm_leaves_its_own_backup_if_every_hsm_missed_a_change(self):
        self.miss(self.first, create("alice"))
        self.miss(self.second, create("bob"))
        restored = self.restore_deleted(self.second)
        self.assertIn(f"is a copy of {self.second}, and is missing the user bob", self.estate.log())
        names = {user["username"] for user in self.estate.ask("user", "list", *restored)["users"]}
        self.assertEqual(names & {"alice", "bob"}, {"alice"})

    def restore_deleted(self, hsm):
        """Deletes an HSM, restores its backup, and returns the option that selects the new cluster."""
        self.estate.lab_command("cloudhsmv2", "delete-hsm", *self.source, "--hsm-id", hsm)
        restored = self.estate.lab_command("up", "--source-backup-id", self.last_backup())
        return "--cluster-id", restored.data["cluster-id"]

    def test_deleted_hsm_leaves_its_own_backup_if_each_hsm_missed_a_change_to_one_key(self):
        which = "--filter", "attr.label=key"
        encrypt, decrypt = (("key", "set-attribute", *which, "--name", name, "--value", "false")
                            for name in ("encrypt", "decrypt"))
        bob, carol = (("key", "share", *which, "--username", name, "--role", USER_ROLE) for name in ("bob", "carol"))
        delete_dave = "user", "delete", "--username", "dave", "--role", USER_ROLE
        # The first HSM gets the earlier change, and the second HSM gets the later change. If the earlier change is
        # repeated, the second HSM has missed nothing, so the backup copies that HSM.
        for earlier, is_repeated, later, expected in (
                (encrypt, False, decrypt, (False, True, [])), (encrypt, True, decrypt, (False, False, [])),
                (encrypt, False, bob, (False, True, [])), (bob, False, encrypt, (True, True, ["bob"])),
                (bob, False, carol, (True, True, ["bob"])), (bob, True, carol, (True, True, ["bob", "carol"]))):
            with self.subTest(earlier=earlier, is_repeated=is_repeated, later=later):
                self.setUp()
                self.estate.make_users("alice", "bob", "carol", "dave")
                # A repaired deletion of an unrelated user must make no difference.
                self.miss(self.second, delete_dave)
                self.estate.ask(*delete_dave, as_user=ADMIN)
                self.estate.ask(*AES, "key", "--attributes", "encrypt=true", "decrypt=true", as_user=ALICE)
                self.miss(self.second, earlier, as_user=ALICE)
                if is_repeated:
                    self.estate.ask(*earlier, as_user=ALICE)
                self.miss(self.first, later, as_user=ALICE)
                key, = self.estate.ask("key", "list", "--verbose", *self.restore_deleted(self.first),
                                       as_user=ALICE)["matched_keys"]
                shared = sorted(user["username"] for user in key["key-info"]["shared-users"])
                self.assertEqual((key["attributes"]["encrypt"], key["attributes"]["decrypt"], shared), expected)

    def test_deleted_hsm_leaves_its_own_backup_if_each_hsm_missed_a_change_to_one_user(self):
        self.lose(self.second)
        with Member(self.estate, "admin") as admin:
            admin.enter().register()
        self.find()
        self.miss(self.first, set_password("admin", "admin", password="N3w-Passw0rd"))
        restored = self.restore_deleted(self.first)
        self.assertIn(f"is a copy of {self.first}, and is missing the latest password", self.estate.log())
        self.estate.ask(*create("bob"), *restored, as_user=ADMIN)

    def test_enabling_mfa_makes_up_for_a_missed_quorum_registration(self):
        self.estate.make_users("alice")
        self.lose(self.second)
        with Member(self.estate, "alice", USER_ROLE) as alice:
            alice.enter().register()
        self.find()
        self.lose(self.first)
        with Member(self.estate, "alice", USER_ROLE) as alice:
            self.assertEqual(alice.enter().change_mfa(alice.pair)["error_code"], 0)
        self.find()
        users = self.estate.ask("user", "list", *self.restore_deleted(self.first))["users"]
        self.assertEqual([user["username"] for user in users if user["mfa"]], ["alice"])

    def test_hsm_that_received_its_missed_changes_by_synchronization_is_complete(self):
        self.estate.make_users("alice")
        third = self.add_hsm()
        encrypt, decrypt, derive = (("key", "set-attribute", "--filter", "attr.label=key", "--name", name,
                                     "--value", "true") for name in ("encrypt", "decrypt", "derive"))
        self.miss(self.second, (*AES, "key"), encrypt, as_user=ALICE)
        self.lose(third)
        self.miss(self.second, decrypt, as_user=ALICE)
        self.estate.lab_command("clock", "advance", "--by", "1h")
        self.lose(third)
        self.miss(self.first, derive, as_user=ALICE)
        key, = self.estate.ask("key", "list", "--verbose", *self.restore_deleted(third), as_user=ALICE)["matched_keys"]
        self.assertEqual([key["attributes"][name] for name in ("encrypt", "decrypt", "derive")], [True] * 3)

    def test_replication_overrides_a_deletion_that_reached_only_one_hsm(self):
        self.estate.make_users("alice", "bob")
        self.estate.ask(*AES, "one", as_user=ALICE)
        original = self.clone()[1]
        clusters = "--source-cluster-id", original, "--destination-cluster-id", self.source[1]
        for noun, which, who in (("key", ("--filter", "attr.label=one"), ALICE),
                                 ("user", ("--username", "bob", "--role", USER_ROLE), ADMIN)):
            self.miss(self.second, (noun, "delete", *which, *self.source), as_user=who)
            both = {**who, **{f"DESTINATION_{name}": value for name, value in who.items()}}
            self.miss(self.first, (noun, "replicate", *which, *clusters), as_user=both)
        clone = self.clone()
        self.assertEqual(self.estate.ask("key", "list", *clone, as_user=ALICE)["total_key_count"], 1)
        self.assertIn("bob", [user["username"] for user in self.estate.ask("user", "list", *clone)["users"]])

    def test_backup_gets_the_tags_that_its_cluster_has_at_that_time(self):
        earlier = self.last_backup()
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", self.source[1],
                                "--tag-list", "Key=team,Value=payments")
        self.add_hsm()
        for backup, has_tag in (earlier, False), (self.last_backup(), True):
            tags = self.estate.lab_command("cloudhsmv2", "list-tags", "--resource-id", backup).answer["TagList"]
            self.assertEqual({"Key": "team", "Value": "payments"} in tags, has_tag)

    def test_newer_hsm_has_a_namesake_only_if_it_copied_an_hsm_that_missed_the_deletion(self):
        replace = ("user", "delete", "--username", "alice", "--role", USER_ROLE), create("alice")
        for is_missed, strict, expected in (False, "on", "full"), (True, "off", "full"), (True, "on", "inconsistent"):
            with self.subTest(is_missed=is_missed, strict=strict):
                self.setUp()
                self.estate.lab_command("set", "strict", strict)
                self.estate.make_users("alice")
                if is_missed:
                    self.lose(self.second)
                for words in replace:
                    self.estate.ask(*words, as_user=ADMIN)
                self.find()
                third = self.add_hsm()
                self.estate.lab_command("cloudhsmv2", "delete-hsm", *self.source, "--hsm-id", self.second)
                self.miss(third, set_password("alice"))
                self.miss(third, (*AES, "one"), as_user=ALICE)
                self.estate.lab_command("clock", "advance", "--by", "1h")
                key, = self.estate.ask("key", "list", "--verbose", as_user=ALICE)["matched_keys"]
                self.assertEqual(key["key-info"]["cluster-coverage"], expected)

    def test_each_command_of_cloudhsm_mgmt_util_is_one_change(self):
        for is_global, expected in (True, ("two", False)), (False, ("one", False)):
            with self.subTest(is_global=is_global):
                self.setUp()
                self.estate.make_users("alice")
                key = self.estate.ask(*AES, "key", "--attributes", "decrypt=true", as_user=ALICE)["key"]
                self.miss(self.second, ("key", "set-attribute", "--filter", "attr.label=key", "--name", "decrypt",
                                        "--value", "false"), as_user=ALICE)
                script = f"loginHSM CU alice {PASSWORD}\n"
                for server, label in enumerate(("one", "two")):
                    command = f"setAttribute {int(key['key-reference'], 16)} 3 {label}\ny\n"
                    script += command if is_global else f"server {server}\n{command}exit\n"
                self.estate.shell(f"configure -a {self.hsms[0]['EniIp']} && configure -m")
                self.estate.run("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg",
                                stdin=script + "quit\n")
                key, = self.estate.ask("key", "list", "--verbose", *self.clone(), as_user=ALICE)["matched_keys"]
                self.assertEqual((key["attributes"]["label"], key["attributes"]["decrypt"]), expected)


if __name__ == "__main__":
    lab.main()
