#!/usr/bin/env python3
"""Follows a plan's prerequisites, cutover, and rollback literally, in strict mode, while an application uses its keys.

The test has no order of its own. It reads the steps from plan.json, looks up each sentence in sentences.py, and
performs the actions in the order of the text. An action does only what its sentence says. After every action, the
application must still work, unless the plan's Downtime section states the outage.
"""

import re
import shutil

import lab
from lab import PASSWORD
from operated_account import KMS, Account, Outage, RecordKeeper, Signer
from sentences import ACTIONS, UnknownSentence, parse_step


class NewPlan(Exception):
    """The operator has replaced the plan, and starts again with the new plan's prerequisites."""


class SkipStep(Exception):
    """The step's condition is false."""


def require(condition):
    if not condition:
        raise SkipStep


def names_in(sentence):
    return [name for name in re.findall(r"[\w-]+", sentence["names"]) if name != "and"]


class Operator:
    """Follows the plans for one direction. Each action receives the match of its sentence."""

    def __init__(self, account, source, destination, options, edit=None, directory="move"):
        """'destination' is None until the runbook has created it. 'options' select the destination and the exclusions.
        'edit' is a pattern and its replacement, which are applied to every step.
        """
        self.account, self.source, self.destination = account, source, destination
        self.options, self.edit, self.directory = options, edit, directory
        self.used_actions = set()
        self.sections = self.downtime = self.runbook_output = self.reverse = None
        self.runbook_options, self.runbook_status = [], 0
        self.home = source  # The cluster that the current section leads to.
        self.has_new_keys = False
        self.attendees = ""
        self.has_approvers = False  # True if the current step says that it needs approvals.

    # Reading the plan

    def make_plan(self, *options):
        plan = self.account.plan(self.source, self.destination, self.directory, *self.options, *options)
        self.sections = {section: [parse_step(re.sub(*self.edit, step) if self.edit else step)
                                   for step in plan[section]] for section in ("first", "cut-over", "way-back")}
        self.downtime, self.runbook_status = " ".join(plan["downtime"]), 0
        self.attendees = " ".join(plan["present"])

    def follow(self, section):
        for step in self.sections[section]:
            self.has_approvers = any(action == "expect_approvers" for action, _ in step)
            try:
                for action, sentence in step:
                    self.used_actions.add(action)
                    getattr(self, action)(sentence)
                    if not action.startswith("if_"):
                        self.account.probe(f"after {action}, in the sentence: {sentence.string}")
            except SkipStep:
                pass

    def require_downtime(self, pattern):
        if not re.search(pattern, self.downtime):
            raise Outage(f"The Downtime section doesn't match '{pattern}'.")

    def run_runbook(self):
        self.runbook_output = self.account.run_runbook(self.source, self.destination, self.directory,
                                                       self.runbook_status, *self.runbook_options)
        self.destination = self.destination or self.account.adopt_clone(self.directory)
        self.account.probe("after the runbook")

    def cut_over(self, has_migrated=False):
        while True:
            try:
                if not has_migrated:
                    self.home = self.source
                    self.follow("first")
                    self.run_runbook()
                self.home = self.destination
                self.follow("cut-over")
                self.has_new_keys = False
                return self.account.expect_application_on(self.home)
            except NewPlan:
                has_migrated = False

    def roll_back(self):
        self.home = self.source
        self.follow("way-back")
        self.account.expect_application_on(self.home)

    def migrate_twice(self):
        """Cuts over and rolls back twice. The application creates keys before and after the first rollback."""
        is_in_place = self.source == self.destination
        self.make_plan()
        self.cut_over()
        if self.destination != KMS:
            self.account.create_user(self.destination, "bob")
            self.account.create_keys(self.destination, "bob")
            self.has_new_keys = True
        self.roll_back()
        self.account.create_keys(self.source, "alice")
        self.has_new_keys = True
        if is_in_place:
            self.make_plan()
        self.cut_over(has_migrated=not is_in_place)
        self.roll_back()

    # Conditions

    def if_key_store_is_connected(self, _):
        require(self.account.is_key_store_connected())

    def if_shared_ids_are_untried(self, sentence):
        require(not self.account.tried_id)
        self.account.tried_id = next(key.id for key in self.account.application.keys if key.label in names_in(sentence))

    def if_keys_are_new(self, _):
        require(self.has_new_keys)

    def if_nothing_has_changed(self, _):
        require(not self.has_new_keys)

    if_anything_has_changed = if_keys_are_new

    # Prerequisites and checks

    def add_hsm(self, sentence):
        self.account.add_hsm(getattr(self, sentence["side"]))

    def exclude_keys(self, sentence):
        self.options += ["--leave-key", *sentence["references"].split()]

    def expect_approvers(self, sentence):
        if f"so {sentence['value']} admins must be available" not in self.attendees:
            raise Outage("The plan doesn't ask the approvers to attend.")

    def expect_incomplete_run(self, _):
        self.runbook_status = 1

    def migrate_one_id(self, sentence):
        self.make_plan(*re.search("'(.*)'", sentence.string)[1].replace("=ID", f"=0x{self.account.tried_id}").split())
        self.run_runbook()

    def replicate_keys(self, sentence):
        self.account.replicate_keys(self.source, self.destination, names_in(sentence))

    def add_kmsuser_credentials(self, _):
        self.account.users["kmsuser"] = "crypto-user"

    def replace_plan(self, _):
        self.has_new_keys = False
        self.make_plan()
        raise NewPlan

    def plan_for_destination(self, sentence):
        self.options[:2] = "--destination-cluster-id", self.destination
        self.replace_plan(sentence)

    def repeat_runbook(self, _):
        self.runbook_status = 0
        self.run_runbook()

    def verify(self, _):
        self.account.estate.shell(re.search("run this command: (.*localhsm verify .*)", self.runbook_output)[1])

    # The destination's protection

    def register_anchor(self, _):
        self.account.as_admin(self.home, "cluster mtls register-trust-anchor --path root.crt")

    def install_own_certificate(self, _):
        self.account.install_operator_certificate(self.home)

    def enforce_mtls(self, _):
        self.account.as_admin(self.home, "cluster mtls set-enforcement --level cluster")

    def register_signing_keys(self, sentence):
        self.account.register_signing_keys(self.home, names_in(sentence))

    def set_quorum_value(self, sentence):
        self.account.as_admin(self.home, f"quorum token-sign set-quorum-value --service {sentence['service']} "
                                         f"--value {sentence['value']}")

    # The application's host

    def back_up_client(self, _):
        self.account.application.back_up()

    def copy_ca(self, _):
        shutil.copy(self.account.ca_file(self.home), self.account.application.path(f"{self.home}.crt"))

    def replace_ca(self, _):
        shutil.copy(self.account.ca_file(self.home), self.account.application.path("customerCA.crt"))

    def stop_application(self, _):
        self.require_downtime("Applications must restart")
        self.account.application.is_running = False

    def start_application(self, _):
        self.account.application.is_running = True

    def switch_client(self, _):
        self.account.application.configure("--cluster-id", self.home)

    def select_ca(self, _):
        application = self.account.application
        application.configure("--cluster-id", self.home, "--hsm-ca-cert", application.path(f"{self.home}.crt"))

    def replace_settings(self, _):
        self.account.application.write_settings(self.account.settings_for(self.home))

    def restore_client(self, _):
        self.account.application.restore()

    # The application's data

    def use_kms(self, _):
        self.account.application.deploy(KMS, self.account.read_key_arns(self.directory))

    def use_kms_and_decrypt_with_both(self, sentence):
        self.use_kms(sentence)
        self.account.application.readers.add(self.source)

    def use_hsm_and_decrypt_with_both(self, _):
        self.account.application.deploy(self.source)
        self.account.application.readers.add(KMS)

    def reencrypt_with_kms(self, _):
        self.account.application.reencrypt(self.source, KMS)

    def reencrypt_with_hsm(self, _):
        self.account.application.reencrypt(KMS, self.source)

    # The rollback

    def plan_reverse(self, _):
        self.reverse = Operator(self.account, self.destination, self.source, ["--destination-cluster-id", self.source],
                                self.edit, "back")
        self.reverse.used_actions = self.used_actions
        self.reverse.make_plan()

    def follow_reverse_plan(self, _):
        self.reverse.cut_over()

    def give_up_new_keys(self, _):
        self.account.forget_user("bob")

    def roll_back_in_place(self, sentence):
        self.require_downtime("key store are unavailable.*after a rollback")
        self.account.kms_may_fail = True
        self.account.estate.shell(re.search("'(aws .*?)'", sentence.string)[1])
        self.runbook_options = ["--allow-rolled-back"]  # The next preflight asks for this option.

    # The key store

    def use_two_zones(self, _):
        if len(self.account.list_zones(self.home)) < 2:
            self.account.add_hsm(self.home)

    def disconnect_key_store(self, _):
        self.require_downtime("key store are unavailable")
        self.account.kms_may_fail = True
        self.account.key_store_command("disconnect")

    def set_kmsuser_password(self, _):
        # Only in place can nobody get the approvals before the outage begins.
        may_wait = self.has_approvers and (self.source == self.destination or not self.account.kms_may_fail)
        self.account.as_admin(self.home, f"user change-password --username kmsuser --role crypto-user --password "
                                         f"{PASSWORD}", quorum="user" if may_wait else None)

    def give_kms_password(self, _):
        self.account.key_store_command("update", "--key-store-password", PASSWORD)

    def give_kms_cluster_and_password(self, _):
        self.account.key_store_command("update", "--key-store-password", PASSWORD, "--cloud-hsm-cluster-id", self.home)

    def reconnect_key_store(self, _):
        self.account.key_store_command("connect")
        self.account.kms_may_fail = False
        self.account.users.pop("kmsuser", None)  # KMS has replaced the password.


# Each scenario returns the account, the source, the destination, and the options of the first plan.

def to_unrelated_cluster(estate):
    account = Account(estate, Signer)
    source = account.create_source("--admins", "3")
    account.require_mtls_and_quorums(source)
    destination = account.create_unrelated_destination()
    return account, source, destination, ["--destination-cluster-id", destination]


def to_clone(estate):
    account = Account(estate, Signer)
    source = account.create_source("--admins", "3", "--quorum", "2", has_key_store=True)
    return account, source, None, ["--to", "cluster"]


def in_place(estate):
    account = Account(estate, Signer)
    source = account.create_source("--hsm-type", "hsm1.medium", "--admins", "3", "--quorum", "2", has_key_store=True)
    return account, source, source, ["--to", "cluster"]


def to_kms(estate):
    account = Account(estate, RecordKeeper)
    source = account.create_source("--hsms", "1")
    estate.run("configure-cli", "--disable-key-availability-check", check=True)
    account.application.configure("--cluster-id", source, "--disable-key-availability-check")
    account.application.deploy(source)
    account.as_user(source, "alice", "key generate-symmetric aes --key-length-bytes 32 --label retired --attributes "
                                     "extractable=false")
    return account, source, KMS, ["--to", "kms"]


# These edits put mistakes into the steps, to show that the test notices them. Each has the failure that it causes.
MISTAKES = {
    "the CA certificate is replaced before the switch": (
        to_unrelated_cluster, "can't sign after replace_ca",
        ("Copy the destination's CA .*",
         "Then install the destination's CA certificate on each client as customerCA.crt.")),
    "the applications return to the source before their keys": (
        to_unrelated_cluster, "can't sign after start_application",
        ("If no user or key has changed since the cutover, stop", "Stop")),
    "an in-place rollback doesn't restore the key store": (
        in_place, "KMS can't decrypt at the end", ("^The keys of a KMS key store are unavailable if .*", "")),
    "the key store moves to a clone in one Availability Zone": (
        to_clone, "two Availability Zones", (r"Before you move the key store, .*? Zones\. ", "")),
    "the applications stop decrypting with the source": (
        to_kms, "can't read its records after use_kms", (", but let them still decrypt with the source", "")),
    "the rollback re-encrypts data that the applications can't read": (
        to_kms, "can't read its records after reencrypt_with_hsm", (r"To roll back, first deploy .*? KMS\. ", "")),
    "the IDs of the keys are changed": (
        to_clone, "doesn't know the sentence: Change the IDs",
        ("Don't change an ID that an application searches for", "Change the IDs of these keys")),
    "the reference files are installed before the switch": (
        to_unrelated_cluster, "doesn't know the sentence: On the destination, regenerate",
        ("but don't install them yet, .*? source", "and install them now. Also update any application settings")),
    "the source is deleted": (
        to_clone, "doesn't know the sentence: Now delete",
        (r"(Then restart the applications\.)", r"\1 Now delete the source cluster.")),
}


class StepsTest(lab.LabTest):
    def setUp(self):
        self.lab.cache_runbook_bytecode()
        self.operators = []

    def start(self, scenario, edit=None):
        operator = Operator(*scenario(lab.Estate(self.lab, f"estate{len(self.operators)}")), edit)
        self.operators.append(operator)
        operator.account.create_keys(operator.source, "alice")
        return operator

    def test_following_the_steps_causes_only_the_stated_outages(self):
        for scenario in to_unrelated_cluster, to_clone, in_place, to_kms:
            with self.subTest(scenario.__name__):
                self.start(scenario).migrate_twice()
        for mistake, (scenario, failure, edit) in MISTAKES.items():
            with self.subTest(mistake), self.assertRaisesRegex((Outage, UnknownSentence), failure):
                self.start(scenario, edit).migrate_twice()
        unused = set(" ".join(ACTIONS.values()).split()).difference(*(each.used_actions for each in self.operators))
        self.assertEqual(unused, set(), "No step asked for these actions.")


if __name__ == "__main__":
    lab.main()
