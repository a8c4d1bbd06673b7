#!/usr/bin/env python3
"""Follows a plan's prerequisites, cutover, and rollback literally, in strict mode, while an application uses its keys.

The test has no order of its own. It reads the steps from plan.json, finds the phrases of ACTIONS in each step, and
performs the actions in the order of the text. After every action, the application must still work, unless the plan's
Downtime section states the outage.
"""

import re
import shutil

import lab
from lab import PASSWORD
from operated_account import Account, Outage

# Each phrase that tells the operator to do something, and the method of Operator that does it.
ACTIONS = {
    "first migrate only the keys that share one of these IDs": "migrate_one_id",
    "plan again for the same destination": "plan_after_one_id",
    "to the clone with 'key replicate'": "replicate_listed_keys",
    "Add kmsuser to the credentials file": "add_kmsuser_credentials",
    "collect a new inventory, and create a new plan": "replace_plan",
    "Run that command, and review the result": "verify",
    "If the source might have new keys.*plan and migrate again with --destination-cluster-id": "plan_for_new_keys",
    "back up its configuration files, CA certificate, and application settings": "back_up_client",
    "Copy the destination's CA certificate to each client under a new name": "copy_ca",
    "install the destination's CA certificate on each client as customerCA.crt": "replace_ca",
    "with 'cluster mtls register-trust-anchor'": "register_anchor",
    "install a trusted certificate on each client that lacks one": "install_own_certificate",
    "run 'cluster mtls set-enforcement --level cluster'": "enforce_mtls",
    "must register a signing key on the destination": "register_signing_keys",
    "restore the quorum on the destination": "set_quorum_value",
    "stop (its|your) applications": "stop_application",
    "Point each client library at the destination": "switch_client",
    "Replace any passwords, key references": "replace_settings",
    "restart (the|your) applications\\.": "start_application",
    "Add any new users to the source with 'user create'": "copy_users_back",
    "copy any new keys to the source with 'key replicate'": "replicate_keys_back",
    "wrap any new keys on the destination, and unwrap them on the source": "wrap_keys_back",
    "restore the previous settings of each client and application": "restore_client",
    "run 'aws cloudhsmv2 modify-cluster": "roll_back_in_place",
    "disconnect (it|the key store)": "disconnect_key_store",
    "have an admin (change the password of|set a new password for) kmsuser": "set_kmsuser_password",
    "give KMS (the|that)": "update_key_store",
    "reconnect the key store": "reconnect_key_store",
}
# The beginnings of the steps that need no action in these scenarios.
NO_ACTION = (
    "The inventory is missing", "Make sure that the host that runs migrate.sh", "Make sure that you have the cloudhsm:",
    "The source cluster enforces mutual TLS", "The destination cluster enforces mutual TLS", "Don't create token keys",
    "Don't change users or token keys", "Have the source's CA certificate", "Be ready to attach", "Upgrade all clients",
    "Check the cluster's recent client activity", "If Terraform manages", "If you upgraded a client from Client SDK 3",
    "Attach the destination's security group", "Keep the source's CA certificate", "Confirm that enough admins",
    "On the destination, regenerate any files", "Test your applications", "The following keys might exist only",
    "An AWS CLI that predates", "If you roll back after the migration has finished", "Look up your CloudHSM quotas",
)


class NewPlan(Exception):
    """The operator has replaced the plan, and starts again with the new plan's prerequisites."""


class Operator:
    """Follows plans. Each action receives the text of its step."""

    def __init__(self, account, target, edit=None):
        """'target' has the options that select the destination. 'edit' is a pattern and its replacement, which are
        applied to every step.
        """
        self.account, self.target, self.edit = account, target, edit
        self.used_actions = set()
        self.plan = self.runbook_output = None
        self.runbook_options = []
        self.home = account.source  # The cluster that the current section leads to.
        self.has_tried_one_id = self.has_new_keys = False

    # Reading the plan

    def follow(self, section):
        for step in self.plan[section]:
            step = re.sub(*self.edit, step) if self.edit else step
            if step.startswith("If a KMS key store is connected") and not self.account.is_key_store_connected():
                continue
            found = sorted((match.start(), action) for phrase, action in ACTIONS.items()
                           if (match := re.search(phrase, step)))
            if step and not found and not step.startswith(NO_ACTION):
                raise AssertionError(f"This test doesn't know the step: {step}")
            for _, action in found:
                self.used_actions.add(action)
                getattr(self, action)(step)
                self.account.probe(f"after {action}, in the step: {step}")

    def require_downtime(self, pattern):
        if not re.search(pattern, " ".join(self.plan["downtime"])):
            raise Outage(f"The Downtime section doesn't match '{pattern}'.")

    def make_plan(self, *options):
        self.plan = self.account.plan(*self.target, *options)

    def run_runbook(self):
        self.runbook_output = self.account.run_runbook(*self.runbook_options)
        self.account.probe("after the runbook")

    def cut_over(self, has_migrated=False):
        while True:
            try:
                if not has_migrated:
                    self.home = self.account.source
                    self.follow("first")
                    self.run_runbook()
                self.home = self.account.destination
                self.follow("cut-over")
                return self.account.expect_application_on(self.home)
            except NewPlan:
                has_migrated = False

    def roll_back(self):
        self.home = self.account.source
        self.follow("way-back")
        self.account.expect_application_on(self.home)

    def migrate_twice(self):
        """Cuts over, rolls back, and cuts over again. The application creates keys in between."""
        account = self.account
        self.make_plan()
        self.cut_over()
        account.create_user(account.destination, "bob")
        account.create_keys(account.destination, "bob")
        self.roll_back()
        account.create_keys(account.source, "alice")
        self.has_new_keys = True
        if account.is_in_place:
            self.make_plan()
        self.cut_over(has_migrated=not account.is_in_place)

    # Prerequisites and checks

    def migrate_one_id(self, _):
        if not self.has_tried_one_id:
            self.make_plan("--filter", "attr.id=0x01")
            self.run_runbook()

    def plan_after_one_id(self, step):
        if not self.has_tried_one_id:
            self.has_tried_one_id = True
            self.replace_plan(step)

    def replicate_listed_keys(self, step):
        self.account.replicate_keys(self.account.source, self.account.destination, re.findall("0x[0-9a-f]+", step))

    def add_kmsuser_credentials(self, _):
        self.account.users["kmsuser"] = "crypto-user"

    def replace_plan(self, _):
        self.make_plan()
        raise NewPlan

    def verify(self, _):
        self.account.estate.shell(re.search("run this command: (.*localhsm verify .*)", self.runbook_output)[1])

    def plan_for_new_keys(self, step):
        if self.has_new_keys:
            self.has_new_keys = False
            self.target = ["--destination-cluster-id", self.account.destination]
            self.replace_plan(step)

    # The destination's protection

    def register_anchor(self, _):
        self.account.as_admin(self.home, "cluster mtls register-trust-anchor --path root.crt")

    def install_own_certificate(self, _):
        self.account.install_operator_certificate(self.home)

    def enforce_mtls(self, _):
        self.account.as_admin(self.home, "cluster mtls set-enforcement --level cluster")

    def register_signing_keys(self, _):
        self.account.register_admins(self.home)

    def set_quorum_value(self, step):
        self.account.as_admin(self.home, re.search("'(quorum token-sign set-quorum-value .*?)'", step)[1])

    # The application's host

    def back_up_client(self, _):
        self.account.application.back_up()

    def copy_ca(self, _):
        shutil.copy(self.account.ca_file(self.home), self.account.application.path("new-ca.crt"))

    def replace_ca(self, _):
        shutil.copy(self.account.ca_file(self.home), self.account.application.path("customerCA.crt"))

    def stop_application(self, _):
        self.require_downtime("Applications must restart")
        self.account.application.is_running = False

    def start_application(self, _):
        self.account.application.is_running = True

    def switch_client(self, step):
        application = self.account.application
        ca = ["--hsm-ca-cert", application.path("new-ca.crt")] if "--hsm-ca-cert" in step else []
        application.configure("--cluster-id", self.home, *ca)

    def replace_settings(self, _):
        self.account.application.write_settings(self.account.settings_for(self.home))

    def restore_client(self, _):
        self.account.application.restore()

    # The rollback

    def copy_users_back(self, _):
        account = self.account
        for name in account.list_users(account.destination) - account.list_users(account.source):
            account.create_user(account.source, name)

    def replicate_keys_back(self, _):
        source, destination = self.account.source, self.account.destination
        new_keys = self.account.list_keys(destination).keys() - self.account.list_keys(source).keys()
        self.account.replicate_keys(destination, source, new_keys)

    def wrap_keys_back(self, _):
        account = self.account
        for key in account.application.keys:
            if key.label not in account.list_keys(account.source).values():
                account.wrap_key(account.destination, account.source, key)

    def roll_back_in_place(self, step):
        self.require_downtime("key store are unavailable.*after a rollback")
        self.account.kms_may_fail = True
        self.account.estate.shell(re.search("'(aws .*?)'", step)[1])
        # The plan says that this rollback loses the users and keys that were created after the migration.
        self.account.forget_user("bob")
        self.runbook_options = ["--allow-rolled-back"]

    # The key store

    def disconnect_key_store(self, _):
        self.require_downtime("key store are unavailable")
        self.account.kms_may_fail = True
        self.account.key_store_command("disconnect")

    def set_kmsuser_password(self, _):
        # Only in place can nobody get the approvals before the outage begins.
        may_wait = self.account.is_in_place or not self.account.kms_may_fail
        self.account.as_admin(self.home, f"user change-password --username kmsuser --role crypto-user --password "
                                         f"{PASSWORD}", quorum="user" if may_wait else None)

    def update_key_store(self, step):
        cluster = ["--cloud-hsm-cluster-id", self.home] if re.search("(clone|source)'s ID", step) else []
        self.account.key_store_command("update", "--key-store-password", PASSWORD, *cluster)

    def reconnect_key_store(self, _):
        self.account.key_store_command("connect")
        self.account.kms_may_fail = False
        self.account.users.pop("kmsuser", None)  # KMS has replaced the password.


def to_unrelated_cluster(account):
    account.create_source("--admins", "3")
    account.require_mtls_and_quorums()
    account.create_unrelated_destination()
    return ["--destination-cluster-id", account.destination]


def to_clone(account):
    account.create_source("--admins", "3", "--quorum", "2", has_key_store=True)
    return ["--to", "cluster"]


def in_place(account):
    account.create_source("--hsm-type", "hsm1.medium", has_key_store=True)
    account.destination = account.source
    return ["--to", "cluster"]


# These edits restore mistakes in the steps, to show that the test notices them. Each has the outage that it causes.
MISTAKES = {
    "the CA certificate is replaced before the switch": (
        to_unrelated_cluster, "can't sign after replace_ca",
        ("Copy the destination's CA .*",
         "Then install the destination's CA certificate on each client as customerCA.crt.")),
    "the applications return to the source before their keys": (
        to_unrelated_cluster, "can't sign after start_application",
        ("To roll back, first ",
         "To roll back, stop your applications, restore the previous settings of each client and application, and "
         "restart your applications. Then ")),
    "an in-place rollback doesn't restore the key store": (
        in_place, "KMS can't decrypt at the end", ("^The keys of a KMS key store are unavailable if .*", "")),
}


class StepsTest(lab.LabTest):
    def start(self, scenario, edit=None):
        account = Account(lab.Estate(self.lab, f"estate{len(self.operators)}"))
        self.operators.append(Operator(account, scenario(account), edit))
        account.create_keys(account.source, "alice")
        return self.operators[-1]

    def test_following_the_steps_causes_only_the_stated_outages(self):
        self.lab.cache_runbook_bytecode()
        self.operators = []
        for scenario in to_unrelated_cluster, to_clone, in_place:
            with self.subTest(scenario.__name__):
                self.start(scenario).migrate_twice()
        for mistake, (scenario, outage, edit) in MISTAKES.items():
            with self.subTest(mistake), self.assertRaisesRegex(Outage, outage):
                self.start(scenario, edit).migrate_twice()
        unused = set(ACTIONS.values()).difference(*(operator.used_actions for operator in self.operators))
        self.assertEqual(unused, set(), "No step asked for these actions.")


if __name__ == "__main__":
    lab.main()
