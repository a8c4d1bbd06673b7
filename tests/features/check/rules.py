#!/usr/bin/env python3
"""Tests each rule of 'localhsm check': what triggers it, what almost triggers it, and that its advice works."""

import contextlib
import json
import os
import pathlib
import re
import time
import unittest

import advice
import lab
import lists
import recipes
from checking import (AES, Away, check, collect, describe, facts, hsms, lock, login, repair_of, role_of, session,
                      unchecked)
from lab import PASSWORD
from signing import pin
from terminal import Terminal

RULES = re.findall(r'(?m)^RULE\(\w+, \w+, "([a-z-]+)"', advice.read("include/lab/check-rules.def"))
SET_QUORUM = "quorum token-sign set-quorum-value --service {} --value {}"
ENFORCE = "cluster mtls set-enforcement --level cluster"
SET_DERIVE = "set-attribute --name derive --value true"
SHARE = "share --username {} --role crypto-user"
SECOND_ANCHOR = "cluster mtls register-trust-anchor --path second.crt"
PEOPLE = [{**lists.user("admin", "admin"), "quorum": []}, {**lists.user("alice", "crypto-user"), "quorum": []}]
KEY_STORE = f"""set -e
store=$(localhsm kms create-custom-key-store --custom-key-store-name store --cloud-hsm-cluster-id {{}} \\
    --key-store-password {PASSWORD} --trust-anchor-certificate file://$(ls $LOCALHSM_CLIENT/etc/*.crt | head -n 1) \\
    --query CustomKeyStoreId --output text)
localhsm kms connect-custom-key-store --custom-key-store-id $store >&2
localhsm kms create-key --origin AWS_CLOUDHSM --custom-key-store-id $store >&2
printf %s $store"""

# An intermediate CA under root.crt that expires in five days.
SHORT_LIVED_CA = """set -e
request() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$1.key"; }
if [ ! -e root.crt ]; then
    request root >root.csr
    openssl x509 -req -in root.csr -key root.key -days 3650 -out root.crt -extfile <(echo basicConstraints=CA:TRUE)
fi
request middle | openssl x509 -req -CA root.crt -CAkey root.key -days 5 -out middle.crt \\
    -extfile <(echo basicConstraints=CA:TRUE)
"""
KEK = "--attributes wrap=true decrypt=false extractable=false"


def trust(label):
    return f"key set-attribute --filter attr.label={label} --name trusted --value true"


def new_password(name, password=PASSWORD):
    return f"user change-password --username {name} --role {role_of(name)} --password {password}"


def create(name):
    return f"user create --username {name} --role {role_of(name)} --password {PASSWORD}"


def many_keys(count, **attributes):
    return [lists.key(f"0x{0x40000 + number:016x}", f"key{number}", **attributes) for number in range(count)]


class Case(lab.LabTest):
    def on(self, recipe):
        self.estate = self.lab.estate(recipe)
        self.cluster = self.estate.clusters.get("source")
        return self.estate

    def do(self, name, *lines):
        return session(self.estate, name, *lines)

    def localhsm(self, line):
        return self.estate.lab_command(*line.split())

    def of(self, rule, subject=None, report=None):
        """Returns the findings of a rule. 'subject' limits them to one resource name or key label."""
        return [each for each in (report or check(self.estate))["findings"]
                if each["rule"] == rule and subject in (None, each["subject"], each.get("label"))]

    def quiet(self, rule, subject=None):
        self.assertEqual(self.of(rule, subject), [])

    def finds(self, rule, severity, subject=None, says=""):
        """Asserts that the rule has exactly one matching finding, with this severity and text, and returns it."""
        report = check(self.estate)
        found = self.of(rule, subject, report)
        self.assertEqual([each["severity"] for each in found], [severity], report["findings"])
        self.assertIn(says, found[0]["message"])
        for program, words in advice.commands_in(found[0]["message"]):
            self.assertIsNone(advice.fault_of(program, words))
        return found[0]

    def listed(self, rule, *names, **more):
        """Asserts that the rule has findings, and that an inventory collected as these users gives the same ones."""
        own = {fact for fact in facts(check(self.estate)) if fact[0] == rule}
        collect(self.estate, *names, **more)
        report = check(self.estate, "--inventory", "lists")
        self.assertTrue(own)
        self.assertEqual({fact for fact in facts(report) if fact[0] == rule}, own, report)

    def saved(self, files):
        lists.write(self.estate.path("saved"), files)
        return check(self.estate, "--inventory", "saved")

    def approved(self, name, line, service, approvers, selector=""):
        """Runs a command with quorum approval. Uses one session, because a token is valid only in its own session."""
        with lab.LiveSession(self.estate) as live:
            live.must(login(name))
            live.must(f"quorum token-sign generate --service {service} --token approval.token {selector}")
            self.estate.shell(f"approve approval.token {approvers}")
            live.must(line + " --approval approval.token")

    def repair(self, finding, *approval):
        """Runs a finding's repair command as the user that it names, and asserts that the finding disappears."""
        name = finding.get("run-as")
        self.assertEqual(bool(re.search(f"command as (an admin|user {name})\\.", finding["message"])), bool(name),
                         finding)
        self.assertEqual("quorum token file with --approval" in finding["message"], bool(approval), finding)
        self.assertEqual(finding.get("approval"), approval[0] if approval else None)
        if approval:
            password = f" --password {PASSWORD}" if "password" in repair_of(finding) else ""
            self.approved(name, finding["session-command"] + password, *approval)
        else:
            self.type(finding["command"], pin(name, role_of(name)) if name else {})
        self.quiet(finding["rule"], finding["subject"])

    def waits(self, *arguments, **more):
        """Like finds(), but also asserts that the finding has no repair command."""
        self.assertFalse(repair_of(self.finds(*arguments, **more)))

    def type(self, command, user):
        """Runs a shell command on a terminal, and enters the test password at each password prompt."""
        with Terminal(["bash", "-c", command + "; echo status=$?"], self.estate.environment(user),
                      self.estate.work) as terminal:
            while not (end := terminal.expect(r"status=(\d+)\s|(?i:password): ?$")[1]):
                terminal.line(PASSWORD)
            self.assertEqual(end, "0", f"{command}\n{terminal.everything}")

    def register(self, name):
        with recipes.Registering(self.estate) as users:
            users.quorum(name, role_of(name))

    def make_key_store(self):
        self.do("admin", create("kmsuser"))
        return self.estate.shell(KEY_STORE.format(self.cluster)).stdout

    def kms_works(self):
        key, = self.localhsm("kms list-keys").answer["Keys"]
        result = self.estate.run("localhsm", "kms", "encrypt", "--key-id", key["KeyId"], "--plaintext", "aGk=")
        return result.status == 0

    def backups(self):
        """Returns the IDs of all backups, newest first."""
        backups = self.localhsm("cloudhsmv2 describe-backups").answer["Backups"]
        return [each["BackupId"] for each in sorted(backups, key=lambda each: each["CreateTimestamp"], reverse=True)]

    def copy_backup(self):
        backup = self.localhsm("cloudhsmv2 describe-backups").answer["Backups"][0]["BackupId"]
        self.localhsm(f"cloudhsmv2 copy-backup-to-region --backup-id {backup} --destination-region eu-west-1")


class Rules(Case):
    """Each rule must have a test method that is named after it."""

    def test_every_rule_has_a_case(self):
        self.assertGreater(len(RULES), 30)
        self.assertEqual([rule for rule in RULES if not hasattr(self, "test_" + rule.replace("-", "_"))], [])

    # The following tests cover the availability rules.

    def test_not_ready(self):
        self.on("bare")
        self.type(self.finds("not-ready", "critical", says="Add an HSM")["command"], {})
        self.finds("not-ready", "critical", says="initialize-cluster")
        self.on("initialized")
        self.assertIn(None, unchecked(check(self.estate)))
        self.repair(self.finds("not-ready", "critical", says="not activated"))

    def test_not_ready_while_the_control_plane_lags(self):
        self.on("initialized")
        self.localhsm("set lag realistic")
        self.estate.ask("cluster", "activate", "--password", PASSWORD)
        self.repair(self.finds("not-ready", "warning"))

    def test_no_hsm(self):
        self.on("single")
        self.quiet("no-hsm")
        self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {hsms(self.estate)[0]}")
        self.listed("no-hsm")
        self.repair(self.finds("no-hsm", "critical"))

    def test_unreachable(self):
        first, second = hsms(self.on("hsm2m"))
        self.localhsm(f"fault set --kind unreachable --hsm-id {first}")
        self.quiet("unreachable")
        self.localhsm(f"fault set --kind unreachable --hsm-id {second}")
        collect(self.estate, "alice")
        report = check(self.estate, "--inventory", "lists")
        self.assertIn("unreachable", unchecked(report))
        self.assertTrue(self.of("damaged-list", report=report))
        self.repair(self.finds("unreachable", "critical"))

    def test_hsm_fault(self):
        hsm = hsms(self.on("three"))[1]
        self.quiet("hsm-fault")
        for kind, severity in (("unreachable", "warning"), ("slow", "warning"), ("lost-write", "warning"),
                               ("throttled --requests 2", "warning"), ("throttled", "critical"),
                               ("lost-answer", "critical"), ("refuses", "critical"), ("tamper", "warning")):
            with self.subTest(kind):
                self.localhsm(f"fault set --hsm-id {hsm} --kind {kind}")
                if kind == "tamper":
                    self.listed("hsm-fault")
                self.repair(self.finds("hsm-fault", severity, hsm))

    def test_no_repair_reconnects_an_hsm_that_has_a_locked_user(self):
        *others, hsm = hsms(self.on("three"))
        with Away(self.estate, *others):
            lock(self.estate, "dave")
        self.localhsm(f"fault set --hsm-id {hsm} --kind unreachable")
        self.finds("hsm-fault", "warning", hsm, says=f"dave is locked on the following HSMs: {hsm}")
        self.assertEqual([each for each in check(self.estate)["findings"] if "fault" in each.get("command", "")], [])

    def test_degraded(self):
        hsm = hsms(self.on("three"))[0]
        self.quiet("degraded")
        self.localhsm(f"fault set --hsm-id {hsm} --kind tamper")
        self.listed("degraded")
        self.repair(self.finds("degraded", "warning", says=f"{hsm} is DEGRADED: it was tampered with."))
        self.assertEqual(len(hsms(self.estate)), 3)
        report = self.saved(lists.collected(lists.CLUSTER, PEOPLE, [], State="DEGRADED", StateMessage="No capacity"))
        self.assertIn("DEGRADED: No capacity.", self.of("degraded", report=report)[0]["message"])

    def test_degraded_hsm_is_replaced_while_the_others_are_unreachable(self):
        tampered, *others = hsms(self.on("three"))
        self.localhsm(f"fault set --hsm-id {tampered} --kind tamper")
        with Away(self.estate, *others):
            self.repair(self.finds("degraded", "warning"))

    def test_key_availability(self):
        self.on("single")
        self.assertEqual(self.estate.cli(*AES.split(), "key", as_user=lab.ALICE).status, 1)
        self.repair(self.finds("key-availability", "critical"))
        self.do("alice", f"{AES} key")
        self.localhsm(f"fault set --kind unreachable --hsm-id {hsms(self.estate)[1]}")
        self.repair(self.finds("key-availability", "critical"))
        self.on("single").run("configure-cli", "--disable-key-availability-check", check=True)
        self.quiet("key-availability")

    def test_key_availability_of_a_cluster_that_this_host_does_not_use(self):
        self.on("single")
        os.remove(self.estate.config_path())
        report = check(self.estate)
        self.assertEqual((report["counts"]["critical"], report["not-checked"]), (0, []))
        self.assertIn("key-availability", [each.get("rule") for each in report["limits"]])
        self.estate.write(self.estate.config_path(), "{")
        self.assertIn("key-availability", unchecked(check(self.estate)))

    # The following tests cover the lockout rules.

    def test_admins_locked(self):
        self.on("three")
        for name in "admin", "officer1":
            lock(self.estate, name)
        self.quiet("admins-locked")
        lock(self.estate, "officer2")
        self.assertFalse(repair_of(self.finds("admins-locked", "critical", says="backup")))
        self.listed("admins-locked")

    def test_truncated_inventory_file_is_treated_as_incomplete(self):
        self.on("bare")
        people = [PEOPLE[0], lists.user("app_user", "internal(APPLIANCE_USER)"), PEOPLE[1], lists.user("zed", "admin")]
        files = lists.collected(lists.CLUSTER, people, many_keys(1), HsmType="hsm2m.medium")
        files[f"{lists.CLUSTER}/users.json"] = json.dumps({"data": {"users": people}}).partition("zed")[0]
        files[f"{lists.CLUSTER}/trust-anchors.json"] = (
            '{"data": {"trust_anchors": [{"certificate-reference": "0x01", "certificate": "x", '
            '"cluster-coverage": "inconsistent"}, {"cert')
        files[f"{lists.CLUSTER}/mtls-enforcement.json"] = {"data": {"mtls-enforcement-level": "cluster"}}
        report = self.saved(files)
        for rule in "one-admin", "mtls-anchor":
            self.assertEqual((self.of(rule, report=report), rule in unchecked(report)), ([], True))

    def test_admins_locked_on_one_hsm(self):
        first, second = hsms(self.on("hsm2m"))
        with Away(self.estate, first):
            lock(self.estate, "admin")
        self.listed("admins-locked")
        self.repair(self.finds("admins-locked", "critical", says=f"locked or missing on {second}, but"))
        self.do("admin", create("carol"))
        self.assertEqual(len(hsms(self.estate)), 2)

    def test_admins_locked_on_an_hsm_with_the_only_copy_of_a_key(self):
        first, *others = hsms(self.on("three"))
        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        with Away(self.estate, *others):
            self.do("alice", f"{AES} payroll")
            for name in "admin", *recipes.OFFICERS:
                lock(self.estate, name)
        self.waits("admins-locked", "critical", says="(payroll). No repair command is shown")
        collect(self.estate, "alice")
        listed, = self.of("admins-locked", report=check(self.estate, "--inventory", "lists"))
        self.assertRegex(listed["message"], "First try AWS's procedure.*No repair command is shown")
        self.repair(self.finds("inconsistent-key", "warning", "payroll"))
        self.repair(self.finds("admins-locked", "critical", says=f"({first}). Wait for the deletion"))
        self.do("alice", "key set-attribute --filter attr.label=payroll --name encrypt --value true")

    def test_admins_locked_on_different_hsms(self):
        first, second = before = hsms(self.on("hsm2m"))
        self.do("admin", create("officer1"))
        for name, away in ("admin", first), ("officer1", second):
            with Away(self.estate, away):
                lock(self.estate, name)
        self.repair(self.finds("admins-locked", "critical", says="admin can unlock user officer1"))
        self.repair(self.finds("admin-password", "warning"))
        self.repair(self.finds("locked-user", "warning", "admin"))
        self.assertEqual(hsms(self.estate), before)

    def test_admin_password(self):
        self.do_away("three", new_password("admin"))
        self.quiet("admin-password")
        self.do_away("hsm2m", new_password("admin"), create("carol"))
        self.waits("inconsistent-user", "warning", "carol", says="at least one admin can log in")
        self.repair(self.finds("admin-password", "warning"))
        self.repair(self.finds("inconsistent-user", "warning", "carol"))

    def test_one_admin(self):
        self.on("hsm2m")
        self.listed("one-admin")
        self.repair(self.finds("one-admin", "warning", "admin"))
        lock(self.estate, "admin2")
        self.repair(self.finds("one-admin", "warning", "admin", says="unlock user admin2"))

    def test_quorum_unmet(self):
        self.on("three")
        self.do("admin", SET_QUORUM.format("user", 3))
        self.quiet("quorum-unmet")
        self.approved("admin", "user delete --username officer2 --role admin", "user", "admin officer1 officer2")
        self.finds("quorum-unmet", "critical", "user", says="Lower the quorum value")
        self.listed("quorum-unmet")
        self.do("admin", SET_QUORUM.format("user", 2))
        self.quiet("quorum-unmet")

    def test_quorum_unmet_permanently(self):
        away = hsms(self.on("three"))[2]
        self.do("admin", SET_QUORUM.format("user", 3), SET_QUORUM.format("quorum", 3))
        delete = "user delete --username officer{} --role admin"
        with Away(self.estate, away):
            for service in "user", "quorum":
                self.approved("admin", SET_QUORUM.format(service, 2), "quorum", "admin officer1 officer2")
            self.approved("admin", delete.format(2), "user", "admin officer1")
        self.waits("inconsistent-policy", "warning", "user", says="value to 2 on all HSMs")
        self.repair(self.finds("quorum-unmet", "critical", "user", says="following users or keys: user officer2"))
        self.approved("admin", delete.format(1), "user", "admin officer1")
        self.waits("quorum-unmet", "critical", "user", says="backup")

    def test_quorum_unmet_warns_if_inventory_has_inconsistent_approver(self):
        self.do_away("three", create("officer3"))
        self.estate.shell("for half in key pub; do cp admin.$half officer3.$half; done")
        with Away(self.estate, hsms(self.estate)[-1]):
            self.register("officer3")
            self.do("admin", SET_QUORUM.format("user", 4))
        self.quiet("quorum-unmet")
        collect(self.estate)
        report = check(self.estate, "--inventory", "lists")
        self.assertEqual([each["severity"] for each in self.of("quorum-unmet", report=report)], ["warning"])
        self.assertIn("quorum-unmet", [each.get("rule") for each in report["limits"]])

    def test_quorum_unmet_when_an_approver_is_locked_and_unregistered(self):
        self.on("three")
        self.do("admin", SET_QUORUM.format("cluster", 3), new_password("officer2") + " --deregister-quorum true")
        lock(self.estate, "officer2")
        self.finds("quorum-unmet", "critical", "cluster", says="user officer2. That user must then register")
        self.do("admin", new_password("officer2"))
        self.finds("quorum-unmet", "critical", "cluster", says="Ask user officer2 to register")
        self.register("officer2")
        self.quiet("quorum-unmet")

    def test_locked_approver(self):
        self.make_quorum_keys()
        self.do("admin", SET_QUORUM.format("user", 3))
        for name in "bob", "officer2":
            lock(self.estate, name)
        self.assertEqual(check(self.estate)["counts"]["critical"], 0)
        self.quiet("locked-approver", "trio")
        self.listed("locked-approver", "alice")
        guessed = self.estate.run("localhsm", "check", env={"LOCALHSM_GUESS": "LOCKED_APPROVER"}).data
        self.assertEqual([len(self.of(rule, report=guessed)) for rule in ("quorum-unmet", "key-quorum-unmet")], [1, 1])
        for subject in "user", "pair":
            self.repair(self.finds("locked-approver", "warning", subject, says="but AWS might not"),
                        "user", "admin officer1 officer2")

    def test_no_repair_removes_a_signing_key_that_a_quorum_needs(self):
        self.on("three")
        with recipes.Registering(self.estate) as users:
            users.mfa("officer2", "admin")
        self.do("admin", SET_QUORUM.format("cluster", 3))
        self.estate.session(*[login("officer2", "Wrong-Passw0rd")] * 18, env={"LOCALHSM_GUESS": "MFA_BEFORE_PASSWORD"})
        self.waits("locked-user", "warning", "officer2", says="officer2. The quorum for the 'cluster' service")
        self.do("admin", SET_QUORUM.format("cluster", 2))
        self.repair(self.finds("locked-user", "warning", "officer2", says="must register a quorum signing key again"))

    def test_half_deleted_admin_stays_while_an_hsm_needs_the_approval(self):
        self.on("three")
        first, *others = hsms(self.estate)
        with Away(self.estate, first):
            self.do("admin", SET_QUORUM.format("cluster", 3))
        with Away(self.estate, *others):
            self.do("admin", SET_QUORUM.format("cluster", 2), "user delete --username officer2 --role admin")
        self.waits("inconsistent-user", "warning", "officer2", says="The quorum for the 'cluster' service")
        self.do("admin", SET_QUORUM.format("cluster", 2))
        self.repair(self.finds("inconsistent-user", "warning", "officer2", says="Delete the user again"))

    def test_half_deleted_user_stays_while_a_key_needs_the_approval(self):
        self.on("three")
        self.do("alice", f"{AES} managed --share-crypto-users bob carol --manage-key-quorum-value 3 "
                         "--use-key-quorum-value 2")
        with Away(self.estate, *hsms(self.estate)[1:]):
            self.do("admin", "user delete --username bob --role crypto-user")
        self.waits("inconsistent-user", "warning", "bob", says="(managed) can't be met without")

    def test_repair_in_a_session_names_its_later_commands(self):
        self.on("three")
        self.do("alice", f"{AES} pair --share-crypto-users bob --manage-key-quorum-value 2 --use-key-quorum-value 2")
        selector, approval = "--filter attr.label=pair", ("key-management", "alice bob")
        with Away(self.estate, hsms(self.estate)[0]):
            for change in SET_DERIVE, "set-attribute --name wrap --value true":
                self.approved("alice", f"key {change} {selector}", *approval, selector)
        finding = self.finds("inconsistent-key", "warning", "pair")
        for line in finding["session-command"], *re.findall("After that, enter '(.*?)'", finding["message"]):
            self.approved("alice", line, *approval, selector)
        self.quiet("inconsistent-key")

    def test_quorum_no_spare(self):
        self.on("three")
        self.do("admin", SET_QUORUM.format("user", 2))
        self.quiet("quorum-no-spare")
        self.do("admin", SET_QUORUM.format("user", 3))
        self.finds("quorum-no-spare", "warning", "user", says="Create another admin")
        self.listed("quorum-no-spare")
        self.approved("admin", create("officer3"), "user", "admin officer1 officer2")
        self.finds("quorum-no-spare", "warning", "user", says="Ask user officer3 to register")
        self.estate.shell("for half in key pub; do cp admin.$half officer3.$half; done")
        self.register("officer3")
        self.quiet("quorum-no-spare")

    def make_quorum_keys(self):
        self.on("three")
        self.do("alice", *(f"{AES} {label} --share-crypto-users {users} --manage-key-quorum-value 2 "
                           "--use-key-quorum-value 2" for label, users in (("pair", "bob"), ("trio", "bob carol"))))

    def test_key_quorum_unmet(self):
        self.make_quorum_keys()
        self.quiet("key-quorum-unmet")
        self.do("admin", new_password("bob") + " --deregister-quorum true")
        self.quiet("key-quorum-unmet", "trio")
        finding = self.finds("key-quorum-unmet", "critical", "pair", says="Ask user bob to register")
        self.listed("key-quorum-unmet", "alice")
        self.assertIn("'localhsm approve --register <NAME>'", finding["message"])
        self.estate.lab_command("approve", "--register", f"bob:{PASSWORD}")
        self.quiet("key-quorum-unmet")
        self.do("admin", "user delete --username bob --role crypto-user")
        self.finds("key-quorum-unmet", "critical", "pair", says="backup")

    def test_key_quorum_is_uncertain_if_the_inventory_does_not_show_where_the_key_is(self):
        self.make_quorum_keys()
        first, *others = hsms(self.estate)
        with Away(self.estate, *others):
            self.do("admin", "user delete --username bob --role crypto-user")
        with Away(self.estate, first):
            for owner, other in ("alice", "bob"), ("bob", "alice"):
                self.do(owner, f"{AES} of-{owner} --share-crypto-users {other} --manage-key-quorum-value 2 "
                               "--use-key-quorum-value 2")
        self.assertEqual([each["label"] for each in self.of("key-quorum-unmet")], ["pair"])
        collect(self.estate, "admin", "alice", "bob")
        found = self.of("key-quorum-unmet", report=check(self.estate, "--inventory", "lists"))
        self.assertEqual({each["label"]: each["severity"] for each in found},
                         {"pair": "critical", "of-alice": "warning", "of-bob": "warning"})

    def test_key_quorum_no_spare(self):
        self.make_quorum_keys()
        self.quiet("key-quorum-no-spare", "trio")
        self.finds("key-quorum-no-spare", "warning", "pair", says="Ask user alice to share the key")
        self.listed("key-quorum-no-spare", "alice")
        selector = "--filter attr.label=pair"
        self.approved("alice", f"key share {selector} --username carol --role crypto-user", "key-management",
                      "alice bob", selector)
        self.quiet("key-quorum-no-spare")

    def test_mtls_anchor(self):
        self.on("mtls")
        self.do("admin", ENFORCE)
        self.quiet("mtls-anchor")
        away = hsms(self.estate)[1]
        with Away(self.estate, away):
            self.estate.session(login("admin"), SECOND_ANCHOR)
        self.finds("mtls-anchor", "warning", says=f"missing from {away}")
        self.listed("mtls-anchor", "admin")
        self.estate.session(login("admin"), SECOND_ANCHOR)
        self.quiet("mtls-anchor")

    def test_mtls_anchor_expires(self):
        self.on("mtls")
        self.do("admin", ENFORCE)
        self.localhsm("clock advance --by 3550d")
        self.quiet("mtls-anchor")
        self.localhsm("clock advance --by 20d")
        self.assertRegex(self.finds("mtls-anchor", "warning", says="about to expire")["message"],
                         "Install them on every client, and restart your applications. Then deregister")
        self.localhsm("clock advance --by 81d")
        self.finds("mtls-anchor", "critical", says="no client can connect")
        self.assertEqual(self.estate.cli("user", "list").status, 1)

    def test_mtls_anchor_that_is_valid_on_one_hsm(self):
        self.on("mtls").shell("openssl req -x509 -key second.key -days 9000 -subj /CN=second -out second.crt")
        self.do("admin", ENFORCE)
        away = hsms(self.estate)[1]
        with Away(self.estate, away):
            self.estate.session(login("admin"), SECOND_ANCHOR)
        self.localhsm("clock advance --by 3651d")
        self.finds("mtls-anchor", "critical", says=f"the following HSMs: {away}. The problem affects only some")
        self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {away}")
        self.finds("mtls-anchor", "warning", says="deregister the old trust anchor")

    def test_mtls_client(self):
        self.on("mtls")
        self.do("admin", ENFORCE)
        self.quiet("mtls-client")
        self.localhsm("clock advance --by 1826d")
        self.assertEqual(self.estate.cli("user", "list").status, 1)
        self.waits("mtls-client", "critical", says="client certificate has expired")
        self.waits("one-admin", "warning", says="rejecting mutual TLS connections")

    def test_mtls_client_expiry(self):
        self.on("mtls")
        self.do("admin", ENFORCE)
        self.quiet("mtls-client-expiry")
        self.localhsm("clock advance --by 1820d")
        self.waits("mtls-client-expiry", "warning", says="The client certificate in")
        self.finds("mtls-client-expiry", "warning", says="each library's configure tool. Then restart")
        os.remove(self.estate.path("ssl-client.pem"))
        self.assertLessEqual({"mtls-client", "mtls-client-expiry"}, unchecked(check(self.estate)))

    def test_mtls_client_expiry_of_an_intermediate_ca(self):
        self.on("mtls").shell(SHORT_LIVED_CA + """
            request app | openssl x509 -req -CA middle.crt -CAkey middle.key -days 900 -out app.crt \\
                -extfile <(echo basicConstraints=CA:FALSE)
            cat middle.crt >>app.crt
            configure-cli --client-cert-hsm-tls-file app.crt --client-key-hsm-tls-file app.key""")
        self.do("admin", ENFORCE)
        self.waits("mtls-client-expiry", "warning", says="An intermediate or root CA certificate in")
        self.localhsm("clock advance --by 6d")
        self.quiet("mtls-client-expiry")
        self.finds("mtls-client", "critical")

    def test_mtls_client_reports_a_user_locked_on_a_rejecting_hsm(self):
        other, hsm = hsms(self.on("mtls"))
        with Away(self.estate, other):
            lock(self.estate, "alice")
            self.estate.session(login("admin"), ENFORCE)
        self.estate.shell("""cd "$LOCALHSM_CLIENT/etc"
            jq 'del(.clusters[].cluster | .client_cert_hsm_tls_path, .client_key_hsm_tls_path)' cloudhsm-cli.cfg >new
            mv new cloudhsm-cli.cfg""")
        self.finds("mtls-client", "critical", says=f"is locked on the following HSMs: {hsm}")

    # The following tests cover the rules about consistency between HSMs.

    def test_inconsistent_user(self):
        away = hsms(self.on("three"))[2]
        with Away(self.estate, away):
            self.quiet("inconsistent-user")
            self.estate.session(login("admin"), create("erin"), "user delete --username dave --role crypto-user")
            lock(self.estate, "bob")
        self.listed("inconsistent-user")
        self.repair(self.finds("inconsistent-user", "warning", "erin", says=f"missing from {away}"))
        self.repair(self.finds("inconsistent-user", "warning", "dave", says="was deleted"))
        self.repair(self.finds("inconsistent-user", "warning", "bob", says="lock"))

    def test_inconsistent_password(self):
        self.do_away("three", new_password("dave", "Other-Passw0rd"))
        self.quiet("inconsistent-password", "alice")
        self.repair(self.finds("inconsistent-password", "warning", "dave"))
        self.do("dave")

    def do_away(self, recipe, *lines):
        """Runs admin commands on a new fixture while its last HSM is unreachable, and returns that HSM's ID."""
        away = hsms(self.on(recipe))[-1]
        with Away(self.estate, away):
            self.estate.session(login("admin"), *lines)
        return away

    def test_inconsistent_policy(self):
        away = self.do_away("three", SET_QUORUM.format("user", 2))
        self.repair(self.finds("inconsistent-policy", "warning", "user", says=away))
        with Away(self.estate, away):
            self.do("admin", SET_QUORUM.format("user", 1))
        self.repair(self.finds("inconsistent-policy", "warning", "user", says="value to 1 on all HSMs"))
        self.do_away("mtls", SECOND_ANCHOR, ENFORCE)
        self.finds("inconsistent-policy", "warning", "trust-anchors", says="Before you deregister a trust anchor")
        finding = self.finds("inconsistent-policy", "warning", "mtls-enforcement", says="If a KMS key store uses")
        self.assertRegex(finding["message"], "In either case, log in .* from a client that has a certificate")
        self.listed("inconsistent-policy", "admin")
        self.estate.session(login("admin"), SECOND_ANCHOR, ENFORCE)
        self.quiet("inconsistent-policy")

    def test_inconsistent_key(self):
        away = hsms(self.on("three"))[2]
        self.do("alice", f"{AES} changed", f"{AES} deleted", f"{AES} same")
        with Away(self.estate, away):
            self.estate.session(login("alice"), f"{AES} new", "key delete --filter attr.label=deleted",
                                "key set-attribute --filter attr.label=changed --name encrypt --value true")
        self.quiet("inconsistent-key", "same")
        self.listed("inconsistent-key", "alice")
        for label in "changed", "deleted", "new":
            self.repair(self.finds("inconsistent-key", "warning", label))

    def start_with_key_missing_from_one_hsm(self):
        """Returns the two HSMs that have the key that is labeled 'key', and then the HSM that doesn't."""
        *holders, away = hsms(self.on("three"))
        with Away(self.estate, away):
            self.do("alice", f"{AES} key")
        return holders, away

    def test_missing_key_is_not_copied_to_or_from_an_unreachable_hsm(self):
        holders, away = self.start_with_key_missing_from_one_hsm()
        for unreachable in [away], holders:
            with self.subTest(unreachable), Away(self.estate, *unreachable):
                self.waits("inconsistent-key", "warning", "key", says="First clear the simulated faults")
        with Away(self.estate, holders[0]):
            self.repair(self.finds("inconsistent-key", "warning", "key"))

    def test_missing_key_is_copied_while_a_tampered_hsm_is_replaced(self):
        holders, _ = self.start_with_key_missing_from_one_hsm()
        self.localhsm(f"fault set --hsm-id {holders[0]} --kind tamper")
        self.repair(self.finds("inconsistent-key", "warning", "key"))

    def test_inconsistent_key_when_each_hsm_missed_a_different_change(self):
        for away, name in zip(self.start_with_key(), ("encrypt", "derive")):
            self.change_key(away, f"set-attribute --name {name} --value true")
        self.waits("inconsistent-key", "warning", says="which copy of the key is correct")

    def change_key(self, away, *changes):
        """Applies 'key' subcommands to the key that is labeled 'key', while the HSM 'away' is unreachable."""
        with Away(self.estate, away) if away else contextlib.nullcontext():
            self.do("alice", *(f"key {change} --filter attr.label=key" for change in changes))

    def start_with_key(self):
        self.on("hsm2m").run("configure-cli", "--disable-key-availability-check", check=True)
        self.do("alice", f"{AES} key")
        return hsms(self.estate)

    def test_half_finished_repair_of_a_key_is_not_undone(self):
        _, away = self.start_with_key()
        self.change_key(away, SET_DERIVE, SHARE.format("bob"))
        self.change_key(None, SHARE.format("bob"))
        finding = self.finds("inconsistent-key", "warning")
        self.assertIn("--name derive --value true", finding["command"])
        self.repair(finding)

    def test_half_finished_repair_does_not_undo_the_other_share(self):
        _, away = self.start_with_key()
        self.do("admin", f"user create --username carol --role crypto-user --password {PASSWORD}")
        self.change_key(away, SHARE.format("bob"), SHARE.format("carol"))
        self.change_key(None, SHARE.format("bob"))
        self.waits("inconsistent-key", "warning", says="which copy of the key is correct")

    def test_overwritten_changes_to_a_key_do_not_make_a_copy_the_model(self):
        first, second = self.start_with_key()
        self.change_key(first, SET_DERIVE)
        self.change_key(second, "set-attribute --name id --value 0x01", "set-attribute --name id --value 0x02")
        self.waits("inconsistent-key", "warning", says="which copy of the key is correct")
        self.change_key(None, "set-attribute --name id --value 0x02")
        self.waits("inconsistent-key", "warning", says="which copy of the key is correct")

    def test_the_later_of_two_changes_to_one_attribute_wins(self):
        for away, value in zip(self.start_with_key(), ("0x01", "0x02")):
            self.change_key(away, f"set-attribute --name id --value {value}")
        finding = self.finds("inconsistent-key", "warning")
        self.assertIn("--name id --value 0x02", finding["command"])
        self.repair(finding)

    def test_key_unusable(self):
        self.on("hsm2m")
        self.do("alice", f"{AES} gone")
        self.localhsm(f"fault set --hsm-id {hsms(self.estate)[1]} --kind lost-write")
        self.do("alice", "key delete --filter attr.label=gone", f"{AES} alone")
        self.quiet("key-unusable", "gone")
        self.repair(self.finds("key-unusable", "critical", "alone"))
        self.repair(self.finds("inconsistent-key", "warning", "gone", says="(gone)"))
        self.assertFalse(self.estate.config()["clusters"][0]["cluster"]["options"]["disable_key_availability_check"])
        self.do_away("hsm2m", new_password("alice"))
        self.do("alice", f"{AES} doubtful")
        self.repair(self.finds("key-unusable", "warning", "doubtful"))

    def test_locked_user(self):
        self.on("three").session(login("alice", "Wrong-Passw0rd"))
        self.quiet("locked-user")
        lock(self.estate, "alice")
        self.listed("locked-user")
        self.repair(self.finds("locked-user", "warning", "alice"))
        self.do("admin", SET_QUORUM.format("user", 2))
        lock(self.estate, "alice")
        self.repair(self.finds("locked-user", "warning", "alice"), "user", "officer1 officer2")

    def test_key_owner(self):
        self.on("hsm2m")
        self.do("alice", f"{AES} own", f"{AES} lent --share-crypto-users bob")
        self.do("bob", f"{AES} other")
        collect(self.estate, "alice", "bob")
        lock(self.estate, "alice")
        self.quiet("key-owner", "other")
        self.estate.shell("cloudhsm-cli user list >lists/cluster/users.json")
        self.assertEqual(len(self.of("key-owner", report=check(self.estate, "--inventory", "lists"))), 2)
        self.finds("key-owner", "warning", "lent")
        self.repair(self.finds("key-owner", "critical", "own"))

    # The following tests cover the durability rules.

    def test_one_hsm(self):
        self.on("single")
        self.listed("one-hsm")
        self.repair(self.finds("one-hsm", "warning"))
        self.quiet("one-zone")

    def test_two_hsms(self):
        self.on("hsm2m")
        self.listed("two-hsms")
        self.repair(self.finds("two-hsms", "advice", says="an application that restarts can't use any key"))

    def test_no_repair_exceeds_an_hsm_quota(self):
        for quota in "quota-hsms", "quota-hsms-per-cluster":
            self.on("hsm2m")
            self.localhsm(f"set {quota} --number 2")
            self.waits("two-hsms", "advice", says=f"localhsm set {quota} --number 3")
            self.localhsm(f"set {quota} --number 3")
            self.repair(self.finds("two-hsms", "advice"))

    def test_an_hsm_that_is_being_deleted_is_no_reason_to_raise_a_quota(self):
        for quota in "quota-hsms", "quota-hsms-per-cluster":
            self.on("three")
            self.localhsm(f"set {quota} --number 3")
            self.localhsm("set lag realistic")
            self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {hsms(self.estate)[0]}")
            finding = self.finds("two-hsms", "advice", says="Wait for the operation to finish")
            self.assertNotIn(quota, finding["message"])
            self.type(finding["command"], {})
            self.repair(self.finds("two-hsms", "advice"))

    def test_combined_repairs_stay_within_the_hsm_quota(self):
        self.on("single")
        for quota, commands in (2, 1), (6, 2):
            self.localhsm(f"set quota-hsms --number {quota}")
            findings = self.of("key-availability") + self.of("one-hsm")
            self.assertEqual((len(findings), sum("command" in each for each in findings)), (2, commands), findings)

    def test_clusters_share_the_quota_of_their_region(self):
        self.on("hsm2m").up("other")
        self.localhsm("set quota-hsms --number 5")
        self.assertEqual(["command" in each for each in self.of("two-hsms")], [True, False])
        self.estate.up("third", "--hsms", "1")
        self.localhsm("set quota-hsms --number 6")
        self.estate.up("fourth", "--hsms", "1")
        self.estate.shell("mkdir lists; localhsm cloudhsmv2 describe-clusters >lists/clusters.json")
        for finding in self.of("two-hsms", report=check(self.estate, "--inventory", "lists")):
            self.assertFalse(repair_of(finding))
            self.assertIn("default quota is 6", finding["message"])

    def test_one_zone(self):
        zone = describe(self.on("single"))["Hsms"][0]["AvailabilityZone"]
        self.quiet("one-zone")
        self.localhsm(f"cloudhsmv2 create-hsm --cluster-id {self.cluster} --availability-zone {zone}")
        self.listed("one-zone")
        self.repair(self.finds("one-zone", "warning", says=zone))
        self.on("initialized").ask("cluster", "activate", "--password", PASSWORD)
        self.repair(self.finds("one-hsm", "warning"))
        self.assertFalse(repair_of(self.finds("one-zone", "warning", says="more subnets")))

    def test_one_hsm_while_another_is_created(self):
        self.on("single")
        self.localhsm("set lag realistic")
        create_hsm, wait = self.finds("one-hsm", "warning")["command"].split(" && ")
        self.type(create_hsm, {})
        self.waits("one-admin", "warning", says="wait until the new HSM is ACTIVE")
        self.assertEqual(self.finds("one-hsm", "warning", says="being created")["command"], wait)
        self.repair(self.finds("one-hsm", "warning"))

    def test_no_backup(self):
        self.on("single")
        self.quiet("no-backup")
        self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {hsms(self.estate)[0]}")
        self.quiet("no-backup")
        newest, *older = self.backups()
        self.localhsm(f"cloudhsmv2 delete-backup --backup-id {newest}")
        self.finds("no-backup", "warning", says=newest)
        self.waits("no-hsm", "critical", says="First cancel the deletion")
        for backup in older:
            self.localhsm(f"cloudhsmv2 delete-backup --backup-id {backup}")
        self.listed("no-backup")
        self.repair(self.finds("no-backup", "critical", says=newest))
        self.repair(self.finds("no-hsm", "critical"))
        self.do("alice")
        self.on("hsm2m")
        for backup in self.backups():
            self.localhsm(f"cloudhsmv2 delete-backup --backup-id {backup}")
        self.waits("no-backup", "warning", says="If the cluster's HSMs fail")

    def test_no_backup_of_a_standby_cluster(self):
        self.on("single")
        source = self.backups()[0]
        standby = self.localhsm("cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS --subnet-ids "
                                f"subnet-0123abcd --source-backup-id {source}").answer["Cluster"]["ClusterId"]

        def inventory(filters=""):
            return self.saved({"clusters.json": self.localhsm(f"cloudhsmv2 describe-clusters {filters}").answer,
                               "backups.json": self.localhsm("cloudhsmv2 describe-backups").answer})

        alone = f"--filters clusterIds={standby}"
        self.assertEqual(self.of("no-backup", standby, inventory(alone)), [])
        self.assertIn("no-backup", [each.get("rule") for each in inventory(alone)["limits"]])
        self.localhsm("clock advance --by 1d")
        self.localhsm(f"cloudhsmv2 modify-cluster --cluster-id {self.cluster} "
                      "--backup-retention-policy Type=DAYS,Value=7")
        expiring = self.finds("no-backup", "warning", standby, says="expires on")
        self.assertEqual([each["message"] for each in self.of("no-backup", standby, inventory())],
                         [expiring["message"]])
        self.localhsm(f"cloudhsmv2 delete-backup --backup-id {source}")
        self.assertIn("restore-backup", self.of("no-backup", standby, inventory(alone))[0]["message"])

    def test_no_backup_after_the_source_backup_expires(self):
        self.on("single")
        backup = self.backups()[0]
        source, = self.localhsm("cloudhsmv2 describe-clusters").answer["Clusters"]
        zone, subnet = min(source["SubnetMapping"].items())
        clone = self.localhsm(f"cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode {source['Mode']} "
                              f"--subnet-ids {subnet} --source-backup-id {backup}").answer["Cluster"]["ClusterId"]
        self.localhsm("clock advance --by 91d")
        self.finds("no-backup", "critical", says=f"{backup}, is scheduled for deletion")
        self.localhsm(f"cloudhsmv2 modify-cluster --cluster-id {self.cluster} "
                      "--backup-retention-policy Type=DAYS,Value=120")
        self.localhsm(f"cloudhsmv2 restore-backup --backup-id {backup}")
        self.localhsm(f"cloudhsmv2 create-hsm --cluster-id {clone} --availability-zone {zone}")
        self.quiet("no-backup")

    def test_backup_age(self):
        self.on("hsm2m")
        self.localhsm("clock advance --by 3d")
        self.quiet("backup-age")
        backups = self.localhsm("cloudhsmv2 describe-backups").answer["Backups"]
        for backup in backups:
            self.localhsm(f"cloudhsmv2 delete-backup --backup-id {backup['BackupId']}")
        self.finds("backup-age", "warning", says="no backup")
        self.localhsm(f"cloudhsmv2 create-hsm --cluster-id {self.cluster} --availability-zone {self.estate.zone()}")
        self.quiet("backup-age")

    def test_backup_age_is_measured_from_the_inventory_date(self):
        self.on("none")
        for day, count in (("03", 0), ("04", 1)):
            backup = {"BackupId": "backup-abcdefghijk", "ClusterId": lists.CLUSTER, "BackupState": "READY",
                      "CreateTimestamp": "2025-03-01T12:00:00Z"}
            report = self.saved({**lists.collected(lists.CLUSTER, [lists.user("admin", "admin")], [],
                                                   f"2025-03-{day}T11:00:00Z"), "backups.json": {"Backups": [backup]}})
            self.assertEqual(len(self.of("backup-age", report=report)), count, report)

    def test_backup_retention(self):
        self.on("hsm2m")
        retain = f"cloudhsmv2 modify-cluster --cluster-id {self.cluster} --backup-retention-policy Type=DAYS,Value="
        self.localhsm(retain + "30")
        self.quiet("backup-retention")
        self.localhsm(retain + "29")
        self.listed("backup-retention")
        self.repair(self.finds("backup-retention", "advice"))

    def test_backup_copy(self):
        self.on("hsm2m")
        self.finds("backup-copy", "advice")
        self.copy_backup()
        self.quiet("backup-copy")
        for regions, is_open in ((["us-east-1"], True), (["us-east-1", "eu-west-1"], False)):
            collect(self.estate, regions=regions)
            report = check(self.estate, "--inventory", "lists")
            self.assertEqual("backup-copy" in [each.get("rule") for each in report["limits"]], is_open)
            self.assertEqual((self.of("backup-copy", report=report), "backup-copy" in unchecked(report)), ([], False))

    def test_backup_copy_age(self):
        self.on("hsm2m")
        self.copy_backup()
        self.localhsm("clock advance --by 6d")
        self.quiet("backup-copy-age")
        self.localhsm("clock advance --by 3d")
        self.listed("backup-copy-age", regions=["us-east-1", "eu-west-1"])
        self.repair(self.finds("backup-copy-age", "advice"))

    def test_key_capacity(self):
        self.on("none")
        public = {"key-type": "ec", "class": "public-key", "curve": "secp256r1"}
        for hsm_type, kind, count, says in (
                ("hsm1.medium", {}, 2969, []), ("hsm1.medium", {}, 2970, ["2970 keys, out of a maximum of 3300"]),
                ("hsm2m.medium", public, 3000, ["3000 asymmetric keys, out of a maximum of 3333"])):
            report = self.saved(lists.collected(lists.CLUSTER, PEOPLE, many_keys(count, **kind), HsmType=hsm_type))
            self.assertEqual([re.search(r"has (.*?)\.", each["message"])[1]
                              for each in self.of("key-capacity", report=report)], says)

    def test_user_capacity(self):
        self.on("hsm1")
        self.do("admin", *(create(f"user{number}") for number in range(220)))
        self.quiet("user-capacity")
        self.do("admin", create("last"))
        self.finds("user-capacity", "warning", says="225 users, out of a maximum of 250")
        self.listed("user-capacity")

    # The following tests cover the security rules.

    def test_no_quorum(self):
        self.on("hsm2m")
        self.assertFalse(repair_of(self.finds("no-quorum", "advice", says="at least 3 admins")))
        self.on("three")
        self.listed("no-quorum")
        self.repair(self.finds("no-quorum", "advice"))
        self.assertEqual(check(self.estate)["counts"]["warning"], 0)
        self.on("three")
        self.do("admin", SET_QUORUM.format("user", 2))
        self.repair(self.finds("no-quorum", "advice", says="could bypass the quorum"))

    def test_no_mtls_quorum(self):
        self.on("three")
        self.quiet("no-mtls-quorum")
        self.do("admin", SET_QUORUM.format("user", 2))
        self.approved("admin", "user delete --username officer2 --role admin", "user", "admin officer1")
        finding = self.finds("no-mtls-quorum", "advice", says="at least 3 admins")
        self.listed("no-mtls-quorum")
        self.approved("admin", create("officer2"), "user", "admin officer1")
        self.register("officer2")
        self.do("admin", re.search("run '(.*?)'", finding["message"])[1])
        self.quiet("no-mtls-quorum")
        self.quiet("quorum-no-spare")

    def test_admin_mfa(self):
        self.on("three")
        self.finds("admin-mfa", "advice", "officer1")
        with recipes.Registering(self.estate) as users:
            users.mfa("officer1", "admin")
        self.quiet("admin-mfa", "officer1")
        self.listed("admin-mfa")

    def make_trusted_key(self):
        self.do("alice", f"{AES} trusted {KEK}")
        self.do("admin", trust("trusted"))

    def turn_off(self, label, attribute):
        self.do("alice", f"key set-attribute --filter attr.label={label} --name {attribute} --value false")

    def test_extractable_key(self):
        for recipe in "hsm2m", "hsm1":
            self.on(recipe)
            self.do("alice", f"{AES} open", f"{AES} kept --attributes extractable=false",
                    f"{AES} guarded --attributes wrap-with-trusted=true",
                    "key generate-asymmetric-pair ec --curve secp256r1 --public-label pub --private-label priv")
            self.assertEqual({each["label"] for each in self.of("extractable-key")}, {"open", "priv"})
            self.listed("extractable-key", "alice")
            self.waits("extractable-key", "advice", "open", says="a trusted AES wrapping key")
            self.make_trusted_key()
            for label in "open", "priv":
                self.repair(self.finds("extractable-key", "advice", label))
        self.make_quorum_keys()
        self.make_trusted_key()
        self.waits("extractable-key", "advice", "pair", says="First fix the other problems")
        self.repair(self.finds("extractable-key", "advice", "trio"),
                    "key-management", "alice bob", "--filter attr.label=trio")
        self.do("alice", f"{AES} fixed --attributes modifiable=false")
        self.assertFalse(repair_of(self.finds("extractable-key", "advice", "fixed")))

    def test_trusted_key_stays_exportable_with_another_trusted_key(self):
        self.on("hsm2m")
        self.do("alice", f"{AES} kek --attributes wrap=true decrypt=false")
        self.do("admin", trust("kek"))
        self.waits("extractable-key", "advice", "kek", says="another trusted AES wrapping key")
        self.make_trusted_key()
        self.do("alice", "key set-attribute --filter attr.label=kek --name wrap-with-trusted --value true",
                "key wrap aes-pkcs5-pad --payload-filter attr.label=kek --wrapping-filter attr.label=trusted")
        self.quiet("extractable-key")

    def test_no_repair_prevents_wrapping_with_an_existing_key(self):
        self.on("hsm2m")
        self.make_trusted_key()
        self.do("alice", f"{AES} data")
        self.do("bob", f"{AES} kek {KEK}")
        self.assertIn("command", self.finds("extractable-key", "advice", "data"))
        self.do("bob", "key share --filter attr.label=kek --username alice --role crypto-user")
        self.waits("extractable-key", "advice", "data", says="(kek)")
        self.do("bob", "key delete --filter attr.label=kek",
                "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 "
                "--public-label partner --private-label unused --public-attributes wrap=true")
        self.waits("extractable-key", "advice", "data", says="(partner)")

    def test_wrap_and_decrypt(self):
        for recipe in "hsm2m", "hsm1":
            self.on(recipe)
            self.do("alice", f"{AES} wraps --attributes wrap=true decrypt=false",
                    *(f"{AES} {label} --attributes wrap=true decrypt=true" for label in ("both", "trusted")))
            self.do("admin", trust("trusted"))
            self.listed("wrap-and-decrypt", "alice")
            for label, severity, attribute in ("both", "advice", "wrap"), ("trusted", "warning", "decrypt"):
                self.waits("wrap-and-decrypt", severity, label, says="key set-attribute")
                self.turn_off(label, attribute)
            self.quiet("wrap-and-decrypt")

    def test_wrap_and_decrypt_with_a_key_pair(self):
        self.on("keys")
        self.quiet("wrap-and-decrypt")
        self.do("alice", "key set-attribute --filter attr.label=unwrapping --name decrypt --value true")
        self.finds("wrap-and-decrypt", "advice", "wrapping", says="(unwrapping)")
        self.do("admin", trust("wrapping"))
        self.listed("wrap-and-decrypt", "alice")
        self.waits("trusted-key", "advice", "wrapping", says="reported for this key pair")
        self.waits("wrap-and-decrypt", "warning", says="(wrapping). A user can therefore")
        self.waits("trusted-unwrap", "advice", "unwrapping", says="paired with a trusted public key")
        for attribute in "decrypt", "unwrap":
            self.turn_off("unwrapping", attribute)
        self.do("alice", "key set-attribute --filter attr.label=unwrapping --name extractable --value false")
        # The key with the lower reference is repaired first.
        for label in sorted(("unwrapping", "wrapping"), key=lambda each: "command" not in self.finds(
                "trusted-key", "advice", each)):
            self.repair(self.finds("trusted-key", "advice", label))

    def test_wrap_and_decrypt_on_one_hsm(self):
        away = hsms(self.on("three"))[2]
        self.do("alice", f"{AES} kek --attributes wrap=true decrypt=true")
        with Away(self.estate, away):
            self.do("alice", "key set-attribute --filter attr.label=kek --name decrypt --value false")
        self.waits("wrap-and-decrypt", "advice", "kek", says="First make the key consistent")
        self.listed("wrap-and-decrypt", "alice")

    def test_trusted_key(self):
        for recipe in "hsm2m", "hsm1":
            self.on(recipe)
            self.do("alice", f"{AES} open --attributes wrap=true", f"{AES} kept --attributes extractable=false")
            self.quiet("trusted-key")
            self.do("admin", trust("open"), trust("kept"))
            self.listed("trusted-key", "alice")
            self.repair(self.finds("trusted-key", "advice", "kept"))
            if recipe == "hsm2m":
                self.waits("trusted-key", "advice", "open", says="you can never wrap the key")
                self.turn_off("open", "extractable")
                self.repair(self.finds("trusted-key", "advice", "open"))
        self.waits("trusted-key", "advice", "open", says="can't make an existing key non-extractable")

    def test_trusted_unwrap(self):
        self.on("hsm2m")
        self.do("alice", f"{AES} kek {KEK} unwrap=true")
        self.quiet("trusted-unwrap")
        self.do("admin", trust("kek"))
        self.waits("trusted-unwrap", "advice", "kek", says="no unwrap template")
        collect(self.estate, "alice")
        report = check(self.estate, "--inventory", "lists")
        self.assertEqual(self.of("trusted-unwrap", report=report), [])
        self.assertIn("(kek)", str([each for each in report["limits"] if each.get("rule") == "trusted-unwrap"]))
        self.turn_off("kek", "unwrap")
        self.quiet("trusted-unwrap")

    def test_trusted_key_has_no_repair_without_an_unwrap_template(self):
        self.on("hsm2m")
        self.do("alice", f"{AES} kek --attributes extractable=false unwrap=true")
        self.do("admin", trust("kek"))
        collect(self.estate, "alice")
        for report in check(self.estate), check(self.estate, "--inventory", "lists"):
            finding, = self.of("trusted-key", "kek", report)
            self.assertFalse(repair_of(finding))

    def test_transport_key(self):
        self.on("hsm2m")
        self.do("bob", f"{AES} localhsm-migrate-bob")
        self.quiet("transport-key")
        self.do("alice", f"{AES} localhsm-migrate-alice --attributes id=0x{'ab' * 16}")
        self.listed("transport-key", "alice", "bob")
        self.repair(self.finds("transport-key", "warning"))

    # The following tests cover the rules about obsolete HSM types, weak algorithms, and expiring certificates.

    def test_old_hsm_type(self):
        self.on("hsm1")
        self.finds("old-hsm-type", "warning")
        self.listed("old-hsm-type")
        self.on("hsm2m")
        self.quiet("old-hsm-type")

    def test_old_hsm_type_during_its_migration(self):
        self.on("bare")
        report = self.saved(lists.collected(lists.CLUSTER, PEOPLE, many_keys(1), State="MODIFY_IN_PROGRESS",
                                            HsmType="hsm1.medium"))
        for rule in "old-hsm-type", "two-hsms", "one-admin":
            self.assertRegex(self.of(rule, report=report)[0]["message"], "migration.* finish")

    def test_retired_algorithm(self):
        self.on("nonfips")
        secret = "key generate-symmetric generic-secret --key-length-bytes"
        self.do("alice", f"{secret} 14 --label enough", f"{secret} 13 --label short", f"{AES} aes")
        self.finds("retired-algorithm", "advice", says="104 bits")
        self.listed("retired-algorithm", "alice")
        rsa = {"key-type": "rsa", "class": "public-key", "public-exponent": "0x010001"}
        report = self.saved(lists.collected(lists.CLUSTER, PEOPLE, [
            lists.key("0x40005", "des", **{"key-type": "des3", "key-length-bytes": 24}),
            *(lists.key(hex(bits), f"rsa{bits}", **rsa, **{"modulus-size-bits": bits,
                                                           "modulus": "0x" + "c1" * (bits // 8)})
              for bits in (1024, 2048))]))
        self.assertEqual({(each["label"], each["severity"]) for each in self.of("retired-algorithm", report=report)},
                         {("des", "warning"), ("rsa1024", "warning")}, report["not-checked"])

    def test_certificate_expiry(self):
        self.on("initialized").ask("cluster", "activate", "--password", PASSWORD)
        self.localhsm("clock advance --by 3561d")
        self.quiet("certificate-expiry")
        self.localhsm("clock advance --by 3d")
        self.assertEqual([each["severity"] for each in self.of("certificate-expiry")], ["warning"] * 2)
        self.listed("certificate-expiry")
        self.localhsm("clock advance --by 90d")
        self.assertEqual([each["severity"] for each in self.of("certificate-expiry")], ["warning"] * 2)
        self.estate.ask("user", "list")
        self.localhsm("set strict on")
        self.assertEqual([each["severity"] for each in self.of("certificate-expiry")], ["critical"] * 2)
        self.assertEqual(self.estate.cli("user", "list").status, 1)

    def test_certificate_expiry_of_an_intermediate_ca(self):
        self.on("bare")
        self.localhsm(f"cloudhsmv2 create-hsm --cluster-id {self.cluster} --availability-zone us-east-1a")
        self.estate.shell(SHORT_LIVED_CA + f"""
            localhsm cloudhsmv2 describe-clusters --query 'Clusters[0].Certificates.ClusterCsr' --output text |
                openssl x509 -req -CA middle.crt -CAkey middle.key -days 900 -out cluster.crt
            cat middle.crt root.crt >chain.crt
            localhsm cloudhsmv2 initialize-cluster --cluster-id {self.cluster} --signed-cert file://cluster.crt \\
                --trust-anchor file://chain.crt
            localhsm join
            cloudhsm-cli cluster activate --password {PASSWORD}""")
        self.finds("certificate-expiry", "warning", says="CA chain")

    # The following tests cover the rules about problems that affect applications and KMS.

    def test_duplicate_label(self):
        self.on("hsm2m")
        self.do("alice", f"{AES} same",
                "key generate-asymmetric-pair ec --curve secp256r1 --public-label same --private-label same")
        self.do("bob", f"{AES} same")
        self.quiet("duplicate-label")
        self.do("bob", "key share --filter attr.label=same attr.class=secret-key --username alice --role crypto-user")
        self.assertEqual([each["message"].partition(" keys")[0] for each in self.of("duplicate-label")],
                         ["User alice has access to 2 secret"] * 2)
        self.listed("duplicate-label", "alice", "bob")

    def test_duplicate_label_on_one_hsm(self):
        for away in 0, 1:
            self.on("hsm2m")
            self.do("alice", f"{AES} same")
            self.do("bob", f"{AES} same")
            self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
            with Away(self.estate, hsms(self.estate)[away]):
                self.estate.session(login("bob"), "key share --filter attr.label=same --username alice "
                                    "--role crypto-user")
            self.listed("duplicate-label", "alice", "bob")

    def test_duplicate_id(self):
        self.on("hsm2m")
        self.do("alice", f"{AES} one --attributes id=0x01", f"{AES} none", f"{AES} neither")
        self.do("bob", f"{AES} other --attributes id=0x01")
        self.quiet("duplicate-id")
        self.do("alice", f"{AES} two --attributes id=0x01")
        self.assertEqual({each["label"] for each in self.of("duplicate-id")}, {"one", "two"})
        self.listed("duplicate-id", "alice", "bob")

    def test_key_store(self):
        self.on("hsm2m")
        store = self.make_key_store()
        self.quiet("key-store")
        self.localhsm(f"kms disconnect-custom-key-store --custom-key-store-id {store}")
        self.listed("key-store")
        self.repair(self.finds("key-store", "warning", store))
        self.localhsm(f"kms disconnect-custom-key-store --custom-key-store-id {store}")
        self.do("admin", new_password("kmsuser"))
        self.repair(self.finds("key-store", "warning", store, says="update-custom-key-store"))
        self.assertTrue(self.kms_works())

    def test_key_store_broken(self):
        self.on("hsm2m")
        store = self.make_key_store()
        self.quiet("key-store-broken")
        self.do("admin", new_password("kmsuser"))
        finding = self.finds("key-store-broken", "critical", store, says="wrong password")
        for user in pin("alice", "crypto-user"), {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": "admin:Wrong-passw0rd"}:
            self.assertNotEqual(self.estate.run("bash", "-c", finding["command"], env=user).status, 0)
            self.assertEqual(self.finds("key-store-broken", "critical", store), finding)
        self.repair(finding)
        lock(self.estate, "kmsuser")
        self.assertEqual(self.finds("locked-user", "warning")["command"],
                         self.finds("key-store-broken", "critical", says="kmsuser is locked")["command"])
        for step in "disconnect", "connect":
            self.localhsm(f"kms {step}-custom-key-store --custom-key-store-id {store}")
        self.listed("key-store-broken")
        self.repair(self.finds("key-store-broken", "critical", says="error code is USER_LOCKED_OUT"))
        self.assertTrue(self.kms_works())

    def test_key_store_broken_repair_waits_for_the_disconnection(self):
        self.on("hsm2m")
        self.make_key_store()
        self.localhsm("set lag realistic")
        for options in (), ("--inventory", "lists"):
            lock(self.estate, "kmsuser")
            collect(self.estate)
            finding, = self.of("locked-user", report=check(self.estate, *options))
            self.type('aws() { localhsm "$@"; }; sleep() { localhsm clock advance --by "$1s"; }; ' + finding["command"],
                      pin("admin", "admin"))
            self.localhsm("clock advance --by 30m")
            self.assertTrue(self.kms_works())

    def test_key_store_repairs_wait_for_the_connection(self):
        self.on("hsm2m")
        store = self.make_key_store()
        self.localhsm(f"kms disconnect-custom-key-store --custom-key-store-id {store}")
        self.localhsm("set lag short")
        self.repair(self.finds("key-store", "warning", store))
        self.assertTrue(self.kms_works())
        self.do("admin", new_password("kmsuser"))
        self.repair(self.finds("key-store-broken", "critical", store))
        self.assertTrue(self.kms_works())

    def move_key_store(self, store, cluster):
        """Follows the advice for moving a key store to a cluster that was created from a backup."""
        self.localhsm(f"kms disconnect-{store}")
        self.estate.ask(*new_password("kmsuser").split(), "--cluster-id", cluster, as_user=lab.ADMIN)
        self.localhsm(f"kms update-{store} --cloud-hsm-cluster-id {cluster} --key-store-password {PASSWORD}")
        self.localhsm(f"kms connect-{store}")

    def test_key_store_orphaned(self):
        self.on("hsm2m")
        store = self.make_key_store()
        self.quiet("key-store-orphaned")
        self.localhsm("clock advance --by 1d")
        clone = self.estate.up("clone", "--source-backup-id", self.backups()[0])["cluster-id"]
        for hsm in hsms(self.estate):
            self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {hsm}")
        self.localhsm(f"cloudhsmv2 delete-cluster --cluster-id {self.cluster}")
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", self.cluster, check=True)
        self.assertFalse(self.kms_works())
        self.waits("key-store-orphaned", "critical", store, says=self.cluster)
        self.listed("key-store-orphaned")
        self.assertRegex(self.estate.run("localhsm", "check", "--output", "junit").stdout,
                         r'name="key-store-orphaned" time="0.000">\s*<failure')
        self.assertRegex(self.localhsm("status --output html").stdout, f"Critical: .*{store}")
        self.assertIn("Found 1 critical finding", self.localhsm("status --output table").stdout)
        self.assertEqual(check(self.estate, "--cluster-id", clone)["counts"]["critical"], 0)

        # Output that was saved by hand might be filtered, so it doesn't prove that the cluster is gone.
        self.estate.shell(f"""mkdir part; localhsm kms describe-custom-key-stores >part/stores.json
            localhsm cloudhsmv2 describe-clusters --filters clusterIds={clone} >part/clusters.json""")
        report = check(self.estate, "--inventory", "part")
        self.assertEqual((self.of("key-store-orphaned", report=report), "key-store-orphaned" in unchecked(report)),
                         ([], True))
        self.assertIn(store, self.of("missing-list", self.cluster, report)[0]["message"])

        self.move_key_store(f"custom-key-store --custom-key-store-id {store}", clone)
        self.quiet("key-store-orphaned")
        self.assertTrue(self.kms_works())

    def test_kms_key(self):
        self.on("hsm2m")
        store = f"custom-key-store --custom-key-store-id {self.make_key_store()}"
        self.quiet("kms-key")
        backup = self.estate.newest_backup()
        self.localhsm(f"kms disconnect-{store}")
        self.do("admin", new_password("kmsuser"))
        self.localhsm(f"fault set --hsm-id {hsms(self.estate)[1]} --kind lost-write")
        self.do("kmsuser", "key delete --filter attr.class=secret-key")
        self.finds("kms-key", "warning", says="was deleted")
        self.waits("inconsistent-key", "warning", says="depends on this key")
        self.localhsm(f"cloudhsmv2 delete-hsm --cluster-id {self.cluster} --hsm-id {hsms(self.estate)[1]}")
        self.waits("kms-key", "critical", says="no longer exists")

        # After this connection, KMS no longer knows the password that kmsuser has in the backup.
        self.localhsm(f"kms update-{store} --key-store-password {PASSWORD}")
        self.localhsm(f"kms connect-{store}")
        self.waits("kms-key", "critical", says="Disconnect the key store")
        self.move_key_store(store, self.estate.up("clone", "--source-backup-id", backup)["cluster-id"])
        self.quiet("kms-key")
        self.assertTrue(self.kms_works())

    # The following tests cover the rules about damaged, outdated, and missing inventory files.

    def collect_whole(self):
        self.on("three")
        self.make_key_store()
        self.copy_backup()
        self.do("alice", f"{AES} own")
        self.do("bob", f"{AES} other")
        collect(self.estate, "admin", "alice", "bob", "carol", "dave", regions=["us-east-1", "eu-west-1"])

    def check_lists(self, *words):
        return self.estate.run("localhsm", "check", "--inventory", "lists", *words)

    def test_damaged_list(self):
        self.collect_whole()
        whole = self.check_lists("--fail-on", "warning")
        self.assertEqual((whole.status, whole.data["not-checked"], self.of("missing-list", report=whole.data)),
                         (0, [], []))
        self.assertIn("keys of kmsuser", str(whole.data["limits"]))
        self.estate.write("accepted", "damaged-list * known\nmissing-list * known")
        for path in sorted(pathlib.Path(self.estate.path("lists")).rglob("*.json")):
            text = path.read_text()
            for damaged in "", text[:len(text) // 2]:
                with self.subTest(path.name, damaged=damaged):
                    path.write_text(damaged)
                    result = self.check_lists()
                    self.assertEqual((result.status, bool(self.of("damaged-list", report=result.data))), (1, True))
                    self.assertNotRegex(result.stdout, "twin|local replica")
            path.write_text(text)
        self.estate.write("lists/cluster/users.json", '{"error_code": 0, "data": {"users": []}}')
        self.assertEqual((self.check_lists().status, self.check_lists("--ignore", "accepted").status), (1, 0))

    def test_old_list(self):
        self.on("none")
        for days, count in (29, 0), (31, 1):
            saved = time.time() - days * 86400
            files = lists.collected(lists.CLUSTER, PEOPLE, [], time.strftime("%FT%TZ", time.gmtime(saved)))
            self.assertEqual([each["severity"] for each in self.of("old-list", report=self.saved(files))],
                             ["warning"] * count)
            # If the inventory has no collection date, the files' modification times are used.
            os.remove(self.estate.path("saved", lists.CLUSTER, "origin.json"))
            for path in pathlib.Path(self.estate.path("saved")).rglob("*.json"):
                os.utime(path, (saved, saved))
            self.assertEqual(len(self.of("old-list", report=check(self.estate, "--inventory", "saved"))), count)

    def test_dates_in_common_formats(self):
        self.on("none")
        for date in ("2025-03-01 12:00:00+00:00", "2025-03-01t12:00:00z", "2025-03-01T14:00:00.000+0200",
                     "2025-03-01 07:00:00 -0500 EST", "2025-03-01 12:00:00 UTC", "Sat, 01 Mar 2025 12:00:00 GMT",
                     "20250301T120000Z", "/Date(1740830400000)/", 1740830400, 1740830400000, "1740830400.0"):
            report = self.saved(lists.collected(lists.CLUSTER, PEOPLE, [], date))
            self.assertEqual(report["clusters"][0].get("listed-at"), "2025-03-01T12:00:00Z", date)

    def test_a_date_that_cannot_be_parsed_is_reported(self):
        self.on("none")
        for date in "03/01/2025 12:00:00", "2025-03-01 12:00:00 PST", "2025-02-30T12:00:00Z":
            backup = {"BackupId": "backup-abcdefghijk", "ClusterId": lists.CLUSTER, "BackupState": "READY",
                      "CreateTimestamp": date}
            report = self.saved({**lists.collected(lists.CLUSTER, PEOPLE, []), "backups.json": {"Backups": [backup]}})
            damage, = self.of("damaged-list", report=report)
            self.assertIn(f"CreateTimestamp: the date '{date}'", damage["message"])
            self.assertIn("CreateTimestamp", self.of("missing-list", "backups", report)[0]["message"])

    def test_missing_list(self):
        self.collect_whole()
        collect(self.estate, "admin", "alice", "carol", "dave")
        result = self.check_lists()
        missing, = self.of("missing-list", report=result.data)
        self.assertEqual((result.status, missing["severity"], missing["subject"]), (1, "critical", "bob"))
        self.assertNotRegex(result.stdout, "twin|local replica")
        self.estate.write("accepted", re.search("add the line '(.*?)'", missing["message"])[1])
        result = self.check_lists("--ignore", "accepted")
        self.assertEqual((result.status, result.data["unused-ignores"]), (0, []))
        self.assertIn("Some rules could not be checked", result.data["verdict"])

    def missing(self, *words):
        return [each["subject"] for each in self.of("missing-list", report=self.check_lists(*words).data)]

    def test_every_file_that_collect_saves_about_a_cluster_is_required(self):
        self.on("hsm2m")
        collect(self.estate, "alice", "bob")
        self.assertEqual(self.check_lists().status, 0)
        for name in ("backups", "clusters", "key-stores", "cluster/hsm-info", "cluster/keys", "cluster/quorum-values",
                     "cluster/trust-anchors", "cluster/users"):
            with self.subTest(name):
                os.rename(self.estate.path(f"lists/{name}.json"), self.estate.path("removed"))
                status = self.check_lists().status
                os.rename(self.estate.path("removed"), self.estate.path(f"lists/{name}.json"))
                self.assertEqual(status, 1)

    def test_a_complete_inventory_from_the_client_sdk_3_tools_passes(self):
        estate = self.on("sdk3")
        handle = int(self.do("alice", f"{AES} own")[0]["key"]["key-reference"], 16)
        estate.shell("""mkdir lists; localhsm kms describe-custom-key-stores >lists/stores
            for what in clusters backups; do localhsm cloudhsmv2 describe-$what >lists/$what; done""")
        attributes = [f"getAttribute {handle} {number}" for number in (512, 134, 268, 356, 357, 370, 528)]
        for name, role, lines in (("admin", "CO", ["listUsers", "getMValue 3", "getMValue 4", "findAllKeys 0 0"]),
                                  ("alice", "CU", [f"getKeyInfo {handle}", *attributes])):
            typed = [f"loginHSM {role} {name} {PASSWORD}", *lines]
            first, *answers = estate.run("cloudhsm_mgmt_util", "/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg",
                                         stdin="\n".join(typed) + "\n", check=True).stdout.split("aws-cloudhsm>")
            estate.write(f"lists/{name}.log", first + "".join(f"aws-cloudhsm>{line}{answer}"
                                                              for line, answer in zip(typed, answers)))
        result = self.check_lists()
        self.assertEqual((result.status, result.data["not-checked"]), (0, []), result.data["not-checked"])

    def test_an_hsm_that_did_not_respond_is_missing_data(self):
        self.on("three")
        with Away(self.estate, hsms(self.estate)[2]):
            collect(self.estate, "alice", "bob", "carol", "dave")
        self.assertEqual((self.check_lists().status, self.missing()), (1, ["hsms"]))

    def test_a_cluster_that_was_not_collected_is_missing_data(self):
        self.on("hsm2m")
        collect(self.estate, "alice", "bob")
        other = self.estate.up("other")["cluster-id"]
        self.estate.shell("localhsm cloudhsmv2 describe-clusters >lists/clusters.json")
        self.assertEqual((self.missing(), self.check_lists("--cluster-id", self.cluster).status), ([other], 0))
        self.assertIn("'localhsm check' with --cluster-id", self.check_lists().stdout)
        # Without an HSM, the cluster has no contents that collect could have saved.
        self.estate.shell(f"""for hsm in $(localhsm cloudhsmv2 describe-clusters --filters clusterIds={other} \\
                --query 'Clusters[0].Hsms[].HsmId' --output text); do
            localhsm cloudhsmv2 delete-hsm --cluster-id {other} --hsm-id $hsm; done
            localhsm cloudhsmv2 describe-clusters >lists/clusters.json""")
        self.assertEqual(self.missing(), [])

    def test_keys_of_kmsuser_are_a_limit_only_while_the_key_store_is_connected(self):
        self.on("hsm2m")
        store = self.make_key_store()
        collect(self.estate, "admin", "alice", "bob")
        self.assertEqual(self.missing(), [])
        self.localhsm(f"kms disconnect-custom-key-store --custom-key-store-id {store}")
        collect(self.estate, "admin", "alice", "bob")
        self.assertEqual(self.missing(), ["kmsuser"])


class RunningApplications(Case):
    """The advice must not stop applications without a warning, whether it is for an estate or for an inventory."""

    def advice(self, rule, subject=None):
        """Returns the messages for the simulated cluster and for its inventory."""
        collect(self.estate, "admin")
        reports = check(self.estate), check(self.estate, "--inventory", "lists")
        return [self.of(rule, subject, report)[0]["message"] for report in reports]

    def test_applications_are_stopped_before_a_crypto_user_gets_a_password(self):
        self.on("three")
        for name in "alice", "officer1":
            lock(self.estate, name)
            for message in self.advice("locked-user", name):
                self.assertEqual("Stop the user's applications first" in message, name == "alice", message)

    def test_replacing_an_hsm_stops_the_use_of_keys(self):
        first, _ = hsms(self.on("keys"))
        with Away(self.estate, first):
            lock(self.estate, "admin")
        for message in self.advice("admins-locked"):
            self.assertRegex(message, "before you create replacements.*can't use any keys while only one HSM is ACTIVE")

    def test_missing_user_needs_the_same_password_and_might_be_an_approver(self):
        away = hsms(self.on("three"))[2]
        with Away(self.estate, away):
            self.estate.session(login("admin"), create("erin"))
        simulated, listed = self.advice("inconsistent-user", "erin")
        self.assertIn("the same password that the account has on the other HSMs", simulated)
        self.assertRegex(listed, "the same password that.*no quorum needs the user's approval.*'user delete'")

    def test_mfa_that_was_being_turned_off_can_be_turned_off_everywhere(self):
        turn_off = f"user change-mfa token-sign --username alice --role crypto-user --change-password {PASSWORD}"
        away = hsms(self.on("mfa"))[1]
        with Away(self.estate, away):
            self.estate.session(login("admin"), f"{turn_off} --deregister")
        _, listed = self.advice("inconsistent-user", "alice")
        option = re.search("If the last change turned off MFA, add '(.*?)'.*Stop the user's applications", listed)[1]
        self.do("admin", f"{turn_off} {option}")
        self.quiet("inconsistent-user")
        self.do("alice")


class Scenarios(Case):
    def test_cluster_that_follows_aws_best_practices_has_no_warnings(self):
        self.on("three")
        self.make_key_store()
        self.do("alice", f"{AES} data --attributes wrap-with-trusted=true encrypt=true decrypt=true",
                f"{AES} wrapping --attributes wrap=true unwrap=true",
                "key generate-asymmetric-pair ec --curve secp256r1 --public-label sign --private-label sign "
                "--private-attributes sign=true extractable=false")
        self.do("admin", trust("wrapping"), SET_QUORUM.format("user", 2), SET_QUORUM.format("quorum", 2))
        self.localhsm("clock advance --by 200d")
        collect(self.estate, "admin", "alice", "bob", "carol", "dave")
        for report in check(self.estate), check(self.estate, "--inventory", "lists"):
            self.assertEqual([each for each in report["findings"] if each["severity"] != "advice"], [])
            self.assertGreaterEqual(report["clusters"][0]["keys"], 4)

    def assertPartial(self, own, *rules):
        """Checks a partial inventory, and returns the report.

        Asserts that every finding is also in 'own', and that the given rules are reported as not checked.
        """
        report = check(self.estate, "--inventory", "lists")
        self.assertLessEqual(facts(report), own)
        self.assertLessEqual(set(rules), unchecked(report), report["not-checked"])
        return report

    def test_partial_inventory(self):
        self.on("three")
        self.do("alice", f"{AES} own")
        self.do("bob", f"{AES} hidden")
        self.do("admin", SET_QUORUM.format("user", 2), SET_QUORUM.format("quorum", 2))
        own = facts(check(self.estate))
        with self.subTest("a user without a list"):
            collect(self.estate, "alice")
            self.assertIn("bob", str(self.assertPartial(own, None)["not-checked"]))
        with self.subTest("an old client"):
            path = self.estate.path("lists/cluster/keys.json")
            keys = json.loads(self.estate.read(path))
            for key in keys["data"]["matched_keys"]:
                del key["key-info"]["key-quorum-values"], key["attributes"]["wrap-with-trusted"]
            self.estate.write(path, json.dumps(keys))
            report = self.assertPartial(own, "key-quorum-unmet", "extractable-key")
            self.assertEqual(self.of("extractable-key", report=report), [])
        with self.subTest("only the users"):
            self.estate.shell("rm lists/{backups,key-stores,gaps}.json; find lists/cluster -type f ! -name users.json "
                              "-delete")
            report = self.assertPartial(own, None, "quorum-unmet", "no-quorum", "mtls-anchor", "backup-age",
                                        "key-store")
            self.assertRegex(str(report["not-checked"]), "key list")
            self.assertEqual(len(self.of("admin-mfa", report=report)), 3)
        with self.subTest("only the clusters"):
            self.estate.shell("rm -r lists/cluster")
            self.assertEqual({(each["rule"], each["subject"]) for each in self.assertPartial(own, None)["findings"]},
                             {("missing-list", subject) for subject in (self.cluster, "backups", "key-stores")})
        with self.subTest("no clusters"):
            self.estate.shell("rm lists/*; cloudhsm-cli user list >lists/users.json")
            report = self.assertPartial(own, "one-hsm", "one-zone", "old-hsm-type", "backup-retention", "key-store")
            self.assertEqual({each["cluster-id"] for each in report["findings"]}, {"cluster-unknown"})

    def test_large_key_list_that_is_complete_truncated_or_repeated(self):
        self.on("none")
        files = lists.collected(lists.CLUSTER, PEOPLE, many_keys(200))
        name = f"{lists.CLUSTER}/keys.json"
        whole = json.dumps(files[name], indent=2)
        cut = whole[:whole.index('"key150"')]
        for text, count, has_gap in (whole, 200, False), (cut, 150, True), (f"{whole}\n{whole}", 200, False):
            report = self.saved({**files, name: text})
            self.assertEqual((len(self.of("extractable-key", report=report)), None in unchecked(report)),
                             (count, has_gap), report["not-checked"][-3:])

    def test_repair_commands_match_the_client_configuration_and_mfa(self):
        self.on("hsm2m")
        lock(self.estate, "alice")
        self.estate.run("configure-cli", "-a", describe(self.estate)["Hsms"][0]["EniIp"], check=True)
        collect(self.estate, "bob")
        self.repair(self.of("locked-user", report=check(self.estate, "--inventory", "lists"))[0])
        lock(self.estate, "alice")
        os.remove(self.estate.config_path())
        self.repair(self.finds("locked-user", "warning"))
        with recipes.Registering(self.estate) as users:
            recipes.make_user_keys(self.estate, "admin")
            users.mfa("admin", "admin")
        finding = self.finds("one-admin", "warning", says="with MFA, so enter the command in")
        line = "user create --username admin2 --role admin"
        self.assertEqual((finding["session-command"], finding.get("command")), (line, None))
        self.assertIn(f",{line},", self.estate.run("localhsm", "check", "--output", "csv").stdout)
        warning, = (each for each in self.estate.run("localhsm", "doctor").data["checks"] if line in each["message"])
        self.assertTrue(warning["command"].endswith("cloudhsm-cli interactive"), warning)

    def test_no_repair_for_a_real_cluster_logs_in_as_an_admin_with_mfa_on_only_some_hsms(self):
        def repair_with(**statuses):
            admins = [{**lists.user(name, "admin"), "mfa": [{"strategy": "token-sign", "status": status}]}
                      for name, status in statuses.items()]
            locked = {**lists.user("alice", "crypto-user"), "locked": "true"}
            users = [{**each, "quorum": []} for each in (*admins, locked)]
            return self.of("locked-user", "alice", self.saved(lists.collected(lists.CLUSTER, users, [])))[0]

        self.on("hsm2m")
        finding = repair_with(admin="inconsistent")
        self.assertFalse(repair_of(finding))
        self.assertIn("user admin, who has MFA on only some HSMs", finding["message"])
        self.assertIn("also removes the user's signing key", self.of(
            "inconsistent-user", report=check(self.estate, "--inventory", "saved"))[0]["message"])
        self.assertIn("command as user officer.", repair_with(admin="inconsistent", officer="enabled")["message"])
        self.assertIn("command as an admin.", repair_with(admin="enabled", officer="enabled")["message"])

    def test_no_repair_disables_availability_check_on_unconfigured_host(self):
        self.on("hsm2m")
        self.do("alice", f"{AES} old")
        self.estate.lab_command("fault", "set", "--hsm-id", hsms(self.estate)[1], "--kind", "lost-write")
        self.do("alice", "key delete --filter attr.label=old")
        os.remove(self.estate.config_path())
        self.waits("inconsistent-key", "warning", says="no other clusters configured")

    def test_client_sdk_3_inventory_shows_the_users_of_each_hsm(self):
        away = hsms(self.on("sdk3"))[1]
        self.estate.run("configure", "-m", check=True)
        with Away(self.estate, away):
            self.do("admin", create("carol"))
            lock(self.estate, "bob")
        lock(self.estate, "admin")
        os.mkdir(self.estate.path("lists"))
        config = os.path.join(os.path.dirname(self.estate.config_path()), "cloudhsm_mgmt_util.cfg")
        self.estate.write("lists/log", self.estate.run("cloudhsm_mgmt_util", config, stdin="listUsers\nquit\n").stdout)
        own, listed = ({(rule, subject) for rule, _, subject in facts(report) if rule.endswith("-user")} | {
            rule for rule, severity, _ in facts(report) if severity == "critical"}
            for report in (check(self.estate), check(self.estate, "--inventory", "lists")))
        self.assertEqual((listed, len(own)), (own, 5))

    def test_client_sdk_3_inventory_shows_a_user_with_different_roles(self):
        self.on("sdk3").run("configure", "-m", check=True)
        config = os.path.join(os.path.dirname(self.estate.config_path()), "cloudhsm_mgmt_util.cfg")
        self.estate.run("cloudhsm_mgmt_util", config, check=True, stdin=f"loginHSM CO admin {PASSWORD}\n" + "".join(
            f"server {number}\ncreateUser {role} carol {PASSWORD}\ny\nexit\n"
            for number, role in enumerate(("CO", "CU"))) + "quit\n")
        report = self.saved({"log": self.estate.run("cloudhsm_mgmt_util", config, stdin="listUsers\nquit\n").stdout})
        for rule, text in (("inconsistent-user", "User carol has different roles on different HSMs."),
                           ("one-admin", "Delete the account of user carol that has the wrong role")):
            own = self.finds(rule, "warning", says=text)
            self.assertEqual([(each["subject"], each["message"]) for each in self.of(rule, report=report)],
                             [(own["subject"], own["message"])])

    def test_repair_for_client_sdk_3_inventory_requires_client_sdk_5(self):
        self.on("sdk3")
        lock(self.estate, "bob")
        os.mkdir(self.estate.path("lists"))
        self.estate.write("lists/log", self.estate.run("key_mgmt_util", stdin="listUsers\nexit\n").stdout)
        finding, = self.of("locked-user", report=check(self.estate, "--inventory", "lists"))
        self.assertIn("requires a Client SDK 5", finding["message"])

    def test_client_sdk_3_inventory(self):
        self.on("sdk3")
        self.do("alice", f"{AES} own")
        own = facts(check(self.estate))
        os.mkdir(self.estate.path("lists"))
        self.estate.shell("localhsm cloudhsmv2 describe-clusters >lists/clusters.json")
        self.estate.write("lists/log", self.estate.run(
            "key_mgmt_util", stdin=f"loginHSM -u CU -s alice -p {PASSWORD}\nlistUsers\nfindKey\nexit\n").stdout)
        report = self.assertPartial(own, None, "quorum-unmet", "no-quorum")
        self.assertIn("alice", [each["subject"] for each in self.of("missing-list", report=report)])
        self.assertEqual(self.of("extractable-key", report=report), [])
        self.assertEqual(report["clusters"][0]["keys"], 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
