#!/usr/bin/env python3
"""Tests the repair commands that 'localhsm compare' suggests.

Two clones differ in every way that a command can fix. Running the suggested commands unchanged, for a few rounds, must
make the clones equal. No command may fail, and a difference that can't be fixed must not keep producing commands.
"""

import contextlib
import itertools
import json
import pathlib
import re

import lab
from lab import PASSWORD, LabTest
from recipes import Registering, make_user_keys

COLLECT = str(pathlib.Path(__file__).resolve().parents[3] / "scripts" / "collect")
ROUNDS = 4
OTHER_PASSWORD = "0therPassw0rd!"
GENERATE = "key generate-symmetric aes --key-length-bytes 16 --label"


def login(name, role="crypto-user"):
    return f"login --username {name} --role {role} --password {PASSWORD}"


class FixingTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.make_baseline()
        self.estate.up("destination", "--source-backup-id", self.estate.newest_backup())
        self.source, self.destination = (self.estate.clusters[name] for name in ("source", "destination"))

    def must(self, cluster, name, *lines):
        """Runs the command lines as user 'name' in one cluster, and asserts that they all succeed."""
        role = "admin" if name == "admin" else "crypto-user"
        answers = self.estate.session(login(name, role), *lines, words=["--cluster-id", cluster]).answers
        self.assertEqual([0] * (1 + len(lines)), [answer["error_code"] for answer in answers], (lines, answers))

    @staticmethod
    def make(name, role="crypto-user"):
        return f"user create --username {name} --role {role} --password {PASSWORD}"

    @staticmethod
    def drop(name):
        return f"user delete --username {name} --role crypto-user"

    @staticmethod
    def change(name):
        return f"user change-password --username {name} --role crypto-user --password {OTHER_PASSWORD}"

    def make_baseline(self):
        """Creates the users and keys that both clusters start with."""
        cluster = self.estate.clusters["source"]
        self.must(cluster, "admin", *map(self.make, ("carol", "gus", "hal", "jon", "kim", "leo")),
                  self.make("officer1", "admin"), self.make("officer2", "admin"))
        self.must(cluster, "alice", f"{GENERATE} dash", f"{GENERATE} fixed", f"{GENERATE} lent")
        make_user_keys(self.estate, "officer1", "officer2", "alice")
        with Registering(self.estate, cluster) as users:
            users.quorum("officer1", "admin")
            users.quorum("officer2", "admin")

    @contextlib.contextmanager
    def lost(self, cluster):
        """Makes one HSM of the cluster unreachable for the duration of the 'with' block."""
        clusters = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        hsm = next(entry for entry in clusters if entry["ClusterId"] == cluster)["Hsms"][0]["HsmId"]
        self.estate.sql("INSERT INTO fault (hsm_id, kind) VALUES (?, 'unreachable')", hsm)
        yield
        self.estate.sql("DELETE FROM fault")

    def register_as(self, cluster, name, role, key):
        self.estate.shell(f"for half in key pub; do cp {key}.$half {name}.$half; done")
        with Registering(self.estate, cluster) as users:
            users.quorum(name, role)

    def change_source(self):
        self.must(self.source, "admin", self.make("erin"), self.make("officer3", "admin"), self.drop("gus"),
                  self.make("gus", "admin"))
        self.must(self.source, "erin", f"{GENERATE} erins --share-crypto-users carol")
        self.must(self.source, "alice",
                  "key set-attribute --filter attr.label=dash --name label --value=-dashed",
                  "key set-attribute --filter attr.label=fixed --name modifiable --value false")
        self.register_as(self.source, "officer3", "admin", "alice")
        with self.lost(self.source):
            self.must(self.source, "admin", self.make("ida"), self.drop("jon"))
        self.must(self.source, "admin",
                  *(f"quorum token-sign set-quorum-value --service {service} --value {value}"
                    for service, value in (("cluster", 2), ("quorum", 3))))

    def change_destination(self):
        self.must(self.destination, "admin", self.change("carol"), self.make("fay"))
        self.must(self.destination, "fay", f"{GENERATE} fays")
        self.must(self.destination, "gus", f"{GENERATE} guss")
        self.must(self.destination, "alice",
                  "key share --filter attr.label=lent --username fay --role crypto-user",
                  "key share --filter attr.label=lent --username gus --role crypto-user",
                  "key set-attribute --filter attr.label=fixed --name label --value other",
                  "key set-attribute --filter attr.label=other --name modifiable --value false")
        self.register_as(self.destination, "leo", "crypto-user", "alice")
        with self.lost(self.destination):
            self.must(self.destination, "admin", self.drop("hal"))
        for _ in range(11):  # Lock kim out: at least one of the two HSMs sees more than five failed logins.
            self.estate.session(login("kim").replace(PASSWORD, OTHER_PASSWORD),
                                words=["--cluster-id", self.destination])
        self.must(self.destination, "admin", "quorum token-sign set-quorum-value --service user --value 2")

    def compare(self):
        return self.estate.lab_verdict("compare", "--source-cluster-id", self.source, "--destination-cluster-id",
                                       self.destination, "--delete").data

    @staticmethod
    def actor(difference):
        """Returns the user who must run the suggested command: the owner for a key command, otherwise the admin."""
        if not difference["command"].startswith("key "):
            return "admin"
        return {"erins": "erin", "fays": "fay", "guss": "gus", "bobs": "bob"}.get(difference["label"], "alice")

    def run_commands(self, actor, commands):
        """Runs the commands as 'actor', after trying to log in to both clusters.

        Adds --password to the commands that would otherwise prompt for a password.
        """
        role = "admin" if actor == "admin" else "crypto-user"
        lines = [line + (f" --password {PASSWORD}" if " create " in line or "change-password" in line else "")
                 for line in commands]
        logins = [f"{login(actor, role)} --cluster-id {cluster}" for cluster in (self.source, self.destination)]
        result = self.estate.session(*logins, *lines, words=["--cluster-id", self.source])
        answers = result.answers[len(logins):]
        self.assertEqual(len(lines), len(answers), str(result))
        for line, answer in zip(lines, answers):
            self.assertEqual(answer["error_code"], 0, f"{line}: {answer['data']}")

    def fix(self):
        """Runs the suggested commands for a few rounds, asserts that none remain, and returns the last comparison."""
        for _ in range(ROUNDS):
            differences = self.compare()["differences"]
            todo = {each["command"]: self.actor(each) for each in differences if "command" in each}
            for actor, commands in itertools.groupby(todo, todo.get):
                self.run_commands(actor, commands)
        left = self.compare()
        self.assertFalse([each for each in left["differences"] if "command" in each], left)
        return left

    def test_suggested_commands_fix_user_key_and_quorum_differences(self):
        self.change_source()
        self.change_destination()
        kinds = {each["kind"] for each in self.compare()["differences"]}
        self.assertGreaterEqual(kinds, {"quorum-value", "user-coverage", "user", "role", "locked", "password", "quorum",
                                        "key", "attribute", "sharee"})
        self.assertEqual({each["name"] for each in self.fix()["differences"] if each["kind"] == "user-coverage"},
                         {"hal", "jon"})
        self.follow_check("inconsistent-user")
        left = self.fix()
        self.assertTrue(left["equal"], left)

    def follow_check(self, rule):
        """Runs the 'localhsm check' commands that the comparison refers to, and then their repairs for one rule."""
        for command in set(re.findall("'(localhsm check .*?)'", json.dumps(self.compare()))):
            for finding in self.estate.shell(command, check=False).data["findings"]:
                if finding["rule"] == rule:
                    self.estate.run("bash", "-c", finding["command"], env=lab.ADMIN, check=True)

    def commands(self, *options):
        found = self.estate.lab_verdict("compare", self.source, self.destination, *options).data["differences"]
        return [each["command"] for each in found if "command" in each]

    @lab.exhaustive
    def test_key_whose_deletion_an_hsm_missed_is_not_restored(self):
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.source, "--availability-zone",
                                "us-east-1a")
        self.must(self.source, "alice")  # The client learns of the third HSM.
        with self.lost(self.source):
            self.must(self.source, "alice", "key delete --filter attr.label=dash")
        difference, = self.compare()["differences"]
        self.assertNotIn("command", difference)
        self.assertIn(f"finish the deletion, run 'localhsm check --cluster-id {self.source}'", difference["reason"])

    @lab.exhaustive
    def test_approvers_are_removed_only_while_a_remaining_key_has_enough(self):
        self.must(self.destination, "admin", self.make("max"), self.make("ned"),
                  self.change("alice").replace(OTHER_PASSWORD, PASSWORD))
        for name in "alice", "max", "ned":
            self.register_as(self.destination, name, "crypto-user", "officer1")
        self.must(self.destination, "alice", f"{GENERATE} root --share-crypto-users max ned "
                                             "--manage-key-quorum-value 2 --use-key-quorum-value 2")
        deregistration, = self.commands()
        self.assertRegex(deregistration, "alice .*--deregister-quorum")
        self.assertEqual(sum(line.startswith("user delete") for line in self.commands("--delete")), 2)

    @lab.exhaustive
    def test_admin_is_deleted_only_if_the_quorum_can_still_be_met(self):
        self.must(self.source, "admin", "user delete --username officer2 --role admin")
        set_value = "quorum token-sign set-quorum-value --service cluster --value 2"
        self.must(self.destination, "admin", set_value)
        self.assertEqual([line.split()[0] for line in self.commands()], ["quorum", "user"])
        self.register_as(self.source, "admin", "admin", "alice")
        self.must(self.source, "admin", set_value)
        self.assertEqual(self.commands(), [])

    @lab.exhaustive
    def test_locked_kmsuser_of_a_key_store_is_left_to_check(self):
        self.must(self.source, "admin", self.make("kmsuser"))
        self.fix()
        self.estate.shell(f"""localhsm kms create-custom-key-store --custom-key-store-name store \\
            --cloud-hsm-cluster-id {self.source} --key-store-password {PASSWORD} \\
            --trust-anchor-certificate file://$LOCALHSM_CLIENT/etc/customerCA.crt""")
        self.estate.session(*[login("kmsuser").replace(PASSWORD, OTHER_PASSWORD)] * 12,
                            words=["--cluster-id", self.source])
        self.assertEqual(self.commands(), [])
        self.follow_check("locked-user")
        self.assertEqual([each["kind"] for each in self.compare()["differences"]], ["password"])

    @lab.exhaustive
    def test_keys_of_a_key_store_are_replicated_but_not_changed(self):
        self.must(self.source, "admin", self.make("kmsuser"))
        self.must(self.source, "kmsuser", *(f"{GENERATE} {label}" for label in ("set", "given", "taken", "replaced")))
        self.run_commands("admin", self.commands())
        self.must(self.source, "kmsuser", f"{GENERATE} new",
                  "key share --filter attr.label=given --username carol --role crypto-user")
        self.must(self.destination, "kmsuser", f"{GENERATE} extra",
                  "key set-attribute --filter attr.label=set --name sign --value false",
                  "key share --filter attr.label=taken --username carol --role crypto-user",
                  "key set-attribute --filter attr.label=replaced --name modifiable --value false")
        self.assertCountEqual([line.split()[1] for line in self.commands("--delete")],
                              ["set-attribute", "share", "unshare", "delete", "replicate", "delete"])
        self.estate.shell(f"""localhsm kms create-custom-key-store --custom-key-store-name store \\
            --cloud-hsm-cluster-id {self.destination} --key-store-password {PASSWORD} \\
            --trust-anchor-certificate file://$LOCALHSM_CLIENT/etc/customerCA.crt""")
        self.assertEqual([line.split()[1] for line in self.commands("--delete")], ["replicate"])
        found = self.estate.lab_verdict("compare", self.source, self.destination).data["differences"]
        self.assertCountEqual([each["label"] for each in found if "has a KMS key store" in each.get("reason", "")],
                              ["set", "given", "taken", "replaced", "extra"])

    @lab.exhaustive
    def test_one_comparison_gives_every_command_of_a_repair(self):
        """Users and a key must be deleted and replicated, and other keys depend on one of those users."""
        self.register_as(self.source, "leo", "crypto-user", "alice")
        self.must(self.source, "leo", f"{GENERATE} leos")
        self.must(self.source, "alice", "key share --filter attr.label=lent --username leo --role crypto-user")
        self.must(self.source, "admin", self.drop("gus"), self.make("gus", "admin"))
        self.must(self.destination, "alice", "key set-attribute --filter attr.label=fixed --name modifiable "
                                             "--value false")
        with self.lost(self.source):
            self.must(self.source, "admin", self.make("ida"))
        differences = self.compare()["differences"]
        self.assertTrue(all(each["explanation"] for each in differences if " delete " in each.get("command", "")))
        steps = {step["command"]: step.get("run-by", "admin") for each in differences
                 for step in [each, *each.get("next-commands", [])] if "command" in step}
        page = self.estate.run("localhsm", "compare", self.source, self.destination, "--output", "text").stdout
        self.assertEqual(re.findall(r"(?m)^  (?:Fix|Then) +cloudhsm-cli (.*)", page), list(steps))
        self.assertRegex(page, r"\n  Users only on the source +1 +ida\n")
        for actor, commands in itertools.groupby(steps, steps.get):
            self.run_commands(actor, commands)
        self.assertEqual(self.compare()["differences"], [])

    @lab.exhaustive
    def test_user_is_not_deleted_while_it_cannot_be_replicated_again(self):
        self.register_as(self.source, "leo", "crypto-user", "alice")
        with self.lost(self.source):
            [difference] = self.compare()["differences"]
        self.assertNotIn("command", difference)
        self.assertIn("every HSM is working", difference["reason"])

    @lab.exhaustive
    def test_password_difference_of_a_key_owner_has_no_command(self):
        """For a user who owns keys, commands can fix the registered signing key, but not the password."""
        self.register_as(self.destination, "alice", "crypto-user", "officer1")
        self.must(self.destination, "admin", self.change("alice"))
        self.register_as(self.source, "bob", "crypto-user", "officer2")
        self.must(self.source, "bob", f"{GENERATE} bobs")
        self.must(self.source, "alice", "key share --filter attr.label=lent --username bob --role crypto-user")
        left = self.fix()["differences"]
        self.assertEqual([("password", "alice")], [(each["kind"], each["name"]) for each in left])

    @lab.exhaustive
    def test_user_whom_a_quorum_keeps_from_being_replicated_gets_a_check_of_the_password(self):
        self.must(self.source, "admin", self.make("erin"), self.make("fay"))
        self.must(self.destination, "admin", self.make("fay"))
        for cluster in self.source, self.destination:
            self.must(cluster, "admin", "quorum token-sign set-quorum-value --service user --value 2")
        missing, different = sorted(self.compare()["differences"], key=lambda each: each["name"])
        self.assertRegex(json.dumps(missing), "user create .*The password hashes will still differ")
        self.assertEqual("password", different["kind"])
        self.assertIn("log in to both clusters with the same password", different["reason"])
        self.assertNotIn("user replicate", json.dumps([missing, different]))

    @lab.exhaustive
    def test_user_who_owns_keys_can_be_deleted_after_the_keys(self):
        self.must(self.source, "admin", self.drop("gus"), self.make("gus", "admin"), self.drop("hal"))
        for name in "gus", "hal":
            self.must(self.destination, name, f"{GENERATE} {name}")
        found = self.estate.lab_verdict("compare", self.source, self.destination).data["differences"]
        users = [each for each in found if each["kind"] in ("user", "role")]
        self.assertCountEqual([each["name"] for each in users], ["gus", "hal"])
        for user in users:
            self.assertIn("log in as that user and delete them first", user["reason"])
            self.assertRefused(self.estate.cli(*self.drop(user["name"]).split(), "--cluster-id", self.destination,
                                               as_user=lab.ADMIN), "User owns keys")
            self.must(self.destination, user["name"], f"key delete --filter attr.label={user['name']}")
        self.assertTrue(self.fix()["equal"])

    def test_applications_are_stopped_before_a_crypto_user_is_unlocked(self):
        for name, role in ("alice", "crypto-user"), ("officer1", "admin"):
            self.estate.session(*[login(name, role).replace(PASSWORD, OTHER_PASSWORD)] * 12,
                                words=["--cluster-id", self.destination])
        self.assertEqual({each["name"]: "Stop the user's applications first" in each["explanation"]
                          for each in self.compare()["differences"] if each["kind"] == "locked"},
                         {"alice": True, "officer1": False})

    def test_replicating_keys_has_one_warning_about_labels_and_ids(self):
        def count_warnings():
            page = self.estate.run("localhsm", "compare", self.source, self.destination, "--output", "text").stdout
            return " ".join(page.split()).count("no different key with the same label or ID")

        self.must(self.source, "admin", self.make("erin"))
        self.assertEqual(count_warnings(), 0)
        self.must(self.source, "alice", f"{GENERATE} one", f"{GENERATE} two")
        self.assertEqual(count_warnings(), 1)

    @lab.exhaustive
    def test_advice_removes_a_signing_key_or_an_mfa_key(self):
        for kind in "quorum", "mfa":
            with Registering(self.estate, self.source) as users:
                getattr(users, kind)("alice", "crypto-user")
            reason, = (each["reason"] for each in self.compare()["differences"] if each["kind"] == kind)
            command, option = re.findall(r"\B'(.*?)'\B", reason)
            self.must(self.source, "admin",
                      f"{command} --username alice --role crypto-user --password {PASSWORD} {option}")
            self.assertEqual([each["kind"] for each in self.compare()["differences"]], ["password"])


class ClientEntryTest(LabTest):
    def test_client_options_apply_to_an_entry_without_a_cluster_id(self):
        estate = self.lab.estate("single")
        estate.run("configure-cli", "--disable-key-availability-check", check=True)
        config = estate.config()
        estate.up("destination", "--source-backup-id", estate.newest_backup())
        source, destination = estate.clusters["source"], estate.clusters["destination"]
        estate.session(login("alice"), f"{GENERATE} alone", words=["--cluster-id", source])
        entry = config["clusters"][0]["cluster"]
        del entry["cluster_id"]
        for takes_one_hsm in True, False:
            entry["options"]["disable_key_availability_check"] = takes_one_hsm
            with open(estate.config_path(), "w", encoding="utf-8") as file:
                json.dump(config, file)
            [key] = estate.lab_verdict("compare", "--source-cluster-id", source, "--destination-cluster-id",
                                       destination).data["differences"]
            self.assertEqual("command" in key, takes_one_hsm, key)


class MaskedInventoryTest(LabTest):
    @lab.exhaustive
    def test_real_label_is_corrected_only_from_an_unmasked_inventory(self):
        estate = self.lab.estate("hsm2m")
        estate.ask(*f"{GENERATE} orders".split(), as_user=lab.ALICE)
        source = estate.clusters["source"]
        destination = estate.lab_command("up", "--clone-of", source).data["cluster-id"]
        estate.ask(*"key set-attribute --filter attr.label=orders --name label --value old".split(),
                   "--cluster-id", destination, as_user=lab.ALICE)
        estate.write("people", f"admin admin:{PASSWORD}\ncrypto-user alice:{PASSWORD}\n")

        def compare_twins(name, *options):
            estate.run("sh", COLLECT, "--credentials", "people", "--cluster-id", source, "--cluster-id", destination,
                       *options, name, timeout=300)
            twins = lab.Estate(self.lab, name)
            twins.lab_command("set", "password-cost", "fast")
            twins.lab_command("twin", estate.path(name), "--password", PASSWORD)
            difference, = twins.lab_verdict("compare", source, destination).data["differences"]
            return difference

        masked = compare_twins("masked", "--mask")
        self.assertNotIn("command", masked)
        self.assertIn("collect a new inventory without that option", masked["reason"])
        estate.ask(*compare_twins("plain")["command"].split(), as_user=lab.ALICE)
        estate.lab_command("compare", source, destination)


class ReplacedCredentialsTest(LabTest):
    """Tests that 'localhsm compare' detects a replaced trust anchor or signing key, which counting would miss."""

    def clone(self, recipe):
        self.estate = self.lab.estate(recipe)
        self.estate.lab_command("clock", "advance", "--by", "24h")
        self.estate.up("destination", "--source-backup-id", self.estate.newest_backup())
        self.source, self.destination = (self.estate.clusters[name] for name in ("source", "destination"))
        self.assertEqual(self.differences(), [])

    def differences(self):
        found = self.estate.lab_verdict("compare", "--source-cluster-id", self.source, "--destination-cluster-id",
                                        self.destination).data["differences"]
        return [(each["kind"], each["name"], each["source"], each["destination"]) for each in found]

    def on_source(self, line):
        self.estate.ask(*line.split(), "--cluster-id", self.source, as_user=lab.ADMIN)

    @lab.exhaustive
    def test_detects_a_replaced_trust_anchor_with_the_same_reference(self):
        self.clone("mtls")
        self.estate.shell("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout new.key "
                          "-out new.crt -subj /CN=new -days 3650")
        self.on_source("cluster mtls set-enforcement --level cluster")
        self.assertEqual(self.differences(), [("mtls", "enforcement", "cluster", "none")])
        enforcement, = self.estate.lab_verdict("compare", self.source, self.destination).data["differences"]
        self.assertRegex(enforcement["reason"], "KMS key store.*install a trusted.*restart.*set-enforcement")
        self.on_source("cluster mtls set-enforcement --level none")
        self.on_source("cluster mtls deregister-trust-anchor --certificate-reference 0x01")
        self.on_source("cluster mtls register-trust-anchor --path new.crt")
        self.assertEqual(self.differences(), [("trust-anchor", "0x01", "present", "absent"),
                                              ("trust-anchor", "0x01", "absent", "present")])

    def test_detects_a_replaced_signing_key(self):
        self.clone("quorum")
        self.estate.shell("cp alice.key bob.key && cp alice.pub bob.pub")
        with Registering(self.estate, self.source) as users:
            users.quorum("bob", "crypto-user")
        self.assertEqual(self.differences(), [("quorum", "bob", "enabled", "enabled with another key")])


class ApprovalTest(LabTest):
    def test_repair_that_needs_approval_says_so_and_works_in_a_session(self):
        estate = self.lab.estate("quorum")
        estate.up("destination", "--source-backup-id", estate.newest_backup())
        source, destination = estate.clusters["source"], estate.clusters["destination"]

        def on_destination(*lines):
            return estate.session(*lines, words=["--cluster-id", destination]).answers

        def report():
            text = estate.lab_verdict("compare", source, destination, "--output", "text").stdout
            return " ".join(text.split()), re.findall(r"(?m)^  (?:Fix|Then) +(.*)$", text)

        on_destination(*["login --username bob --role crypto-user --password wrong-passw0rd"] * 12)
        text, commands = report()
        self.assertIn("Source not locked Destination locked", text)
        self.assertRegex(commands[0], "^cloudhsm-cli user change-password")

        # The report lowers the destination's quorum value first, after which the repair needs no approval.
        on_destination(login("admin", "admin"), "quorum token-sign set-quorum-value --service user --value 2")
        self.assertNotIn("requires quorum approval", report()[0])

        estate.ask(*"quorum token-sign set-quorum-value --service user --value 2 --cluster-id".split(), source,
                   as_user=lab.ADMIN)
        text, commands = report()
        self.assertIn("requires quorum approval", text)
        with lab.LiveSession(estate, "--cluster-id", destination) as session:
            session.must(login("admin", "admin"))
            session.must("quorum token-sign generate --service user --token token")
            estate.shell("approve token officer1 officer2")
            session.must(f"{commands[0]} --password {PASSWORD} --approval token")
        self.assertNotIn("lock status", report()[0])

    @lab.exhaustive
    def test_deleting_a_key_with_a_quorum_needs_no_approval(self):
        estate = self.lab.estate("quorum")
        estate.up("destination", "--source-backup-id", estate.newest_backup())
        source, destination = estate.clusters["source"], estate.clusters["destination"]
        estate.ask(*f"{GENERATE} extra --manage-key-quorum-value 2 --use-key-quorum-value 2".split(),
                   "--share-crypto-users", "bob", "--cluster-id", destination, as_user=lab.ALICE)
        text = estate.lab_verdict("compare", source, destination, "--delete", "--output", "text").stdout
        self.assertNotIn("approval", text)
        estate.ask(*re.search(r"(?m)^  Fix +cloudhsm-cli (key delete .*)$", text)[1].split(), as_user=lab.ALICE)
        estate.lab_command("compare", source, destination)


class QuorumOrderTest(LabTest):
    @lab.exhaustive
    def test_command_order_keeps_user_value_at_or_below_quorum_value(self):
        estate = self.lab.estate("quorum")
        estate.up("destination", "--source-backup-id", estate.newest_backup())
        high, low = estate.clusters["source"], estate.clusters["destination"]

        def set_values(cluster, value):
            lines = [f"quorum token-sign set-quorum-value --service {service} --value {value}"
                     for service in ("user", "quorum")]
            answers = estate.session(login("admin", "admin"), *lines, words=["--cluster-id", cluster]).answers
            self.assertEqual([0, 0, 0], [answer["error_code"] for answer in answers], answers)

        def order(source, destination):
            found = estate.lab_verdict("compare", "--source-cluster-id", source, "--destination-cluster-id",
                                       destination).data["differences"]
            return [each["name"] for each in found if "command" in each]

        set_values(high, 3)
        self.assertEqual((["user", "quorum"], ["quorum", "user"]), (order(high, low), order(low, high)))
        set_values(low, 2)
        self.assertEqual((["quorum", "user"], ["user", "quorum"]), (order(high, low), order(low, high)))


if __name__ == "__main__":
    lab.main()
