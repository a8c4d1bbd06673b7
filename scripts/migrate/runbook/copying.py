"""The steps that are shared by the migrations that copy keys to another cluster, to a clone, or to AWS KMS."""

from __future__ import annotations

import csv
import io

from .approvals import Approvals
from .client import Client
from .cluster import Cluster
from .cluster_checks import report_foreign_temporary_key
from .connection import KMS_USER
from .errors import Failure
from .files import read_possibly_truncated
from .keys import Key
from .ledger import CLUSTER, key_item
from .plan import REPLAN, Plan, PlannedKey
from .report import Level, Report
from .results import LEFT, MIGRATED, PENDING, Results
from .route import BaseRoute, Setup
from .source_checks import SourceCheck
from .state import SavedKeys
from .temporary import TemporaryKeys
from .text import printable, quoted
from .wrapping import Wrapper

WRAPPING_METHODS = ("wrap", "trusted-wrap", "kms")


class CopyingSourceCheck(SourceCheck):
    """Recognizes this migration's temporary keys, and the keys that can't be copied because KMS owns them."""

    def __init__(self, source: Cluster, plan: Plan, results: Results, client: Client, report: Report,
                 allow_new_keys: bool, temporary: TemporaryKeys) -> None:
        super().__init__(source, plan, results, client, report, allow_new_keys)
        self._temporary = temporary

    def is_own_temporary_key(self, key: Key) -> bool:
        return self._temporary.is_own(key)

    def report_unlisted_temporary_key(self, reference: str, owner: str) -> None:
        self._temporary.suspect(self.source, owner)

    def is_accounted_for(self, reference: str, label: str, owner: str) -> bool:
        # If every other user has listed its keys, a key with an unknown owner must belong to kmsuser.
        if ([owner] if owner else self.unlisted_users) != [KMS_USER]:
            return False
        self.report.note("These keys belong to an AWS KMS custom key store, so they can be migrated only to a clone.",
                         f"{reference} {quoted(label)}")
        return True

    def report_replaced_key(self, planned: PlannedKey) -> None:
        if not self.allow_new_keys:
            self.report.fail("These key references now identify different keys than they did when the plan was "
                             f"created. {REPLAN}", planned.key.reference)


def required_client_version(key: Key) -> tuple[int, int]:
    if key.key_type == "ml-dsa":
        return 5, 18
    return (5, 17) if key.curve == "ed25519" else (0, 0)


class CopyingRoute(BaseRoute):
    def __init__(self, setup: Setup) -> None:
        super().__init__(setup)
        self.temporary = TemporaryKeys(self.progress, self.ledger, self.options.adopted, self.waiter, self.report,
                                       self.options.dry_run)
        self.approvals = Approvals(self.directory, self.host.scratch, self.options, self.client, self.signer,
                                   self.report)
        self.wrapper = Wrapper(self.approvals, self.temporary)
        self.source_check = CopyingSourceCheck(self.source, self.plan, self.results, self.client, self.report,
                                               self.options.allow_new_keys, self.temporary)

    def pending_keys(self, *methods: str) -> list[Key]:
        """Returns the plan's description of the keys that still have to be migrated with these methods."""
        return [self.plan.keys[row.reference].key for row in self.results.having(PENDING) if row.method in methods]

    def saved_keys(self) -> SavedKeys:
        return SavedKeys(self.progress, self.destination_id())

    def leftovers(self) -> list[str]:
        return [f"temporary key {key.reference} of user {key.owner} on the {cluster.side}"
                + (", which is marked as trusted" if key.has("trusted") else "")
                for cluster in self.clusters() for account in cluster.accounts() for key in account.keys.values()
                if self.temporary.is_own(key)]

    def withdraw_adoptions(self) -> None:
        self.temporary.adopted = ()

    # The preflight

    def preflight(self) -> None:
        # Only an admin can mark a wrapping key as trusted.
        self.source_check.requires_admin = any(key.has("wrap-with-trusted")
                                               for key in self.pending_keys(*WRAPPING_METHODS))
        super().preflight()

    def check_planned_work(self) -> None:
        self._check_approvals()
        self._check_client_version()
        text = ("The migration will be incomplete, because the plan has no migration method for these keys and users. "
                "The plan marks each one as 'undecided' and explains why.")
        for planned in self._undecided_keys():
            self.report.finding(Level.WARNING, text, f"key {planned.key}")
        for name in self._undecided_users():
            self.report.finding(Level.WARNING, text, f"the user {name}")

    def _check_approvals(self) -> None:
        for account in self.source.accounts():
            key_file = self.signer.key_file(self.source.id, account.name)
            try:
                if key_file and account.user.is_registered:
                    self.signer.unlock(key_file)
            except Failure as failure:
                self.report.finding(Level.WARNING, "The runbook can't load these private key files, so it can't use "
                                    "them to sign quorum approvals.", str(failure))
        if self.client.capabilities.has_sessions:
            return
        for planned in self.pending_keys(*WRAPPING_METHODS):
            key = self.source.find_key(planned.reference)
            if key and key.needs_approval:
                self.report.finding(Level.WARNING, "These keys can't be migrated, because they require quorum "
                                    "approvals. Approvals work only in an interactive cloudhsm-cli session. "
                                    f"{self.client.capabilities.session_problem}", str(key))

    def _check_client_version(self) -> None:
        for key in self.pending_keys(*self.key_methods):
            required = required_client_version(key)
            if self.programs.cli_version and self.programs.cli_version < required:
                self.report.finding(Level.STOP, f"These keys require cloudhsm-cli {required[0]}.{required[1]} or "
                                    "later. Upgrade the CloudHSM CLI.", str(key))

    def _undecided_keys(self) -> list[PlannedKey]:
        return [planned for planned in self.plan.keys.values()
                if planned.method == "undecided" and not self.plan.looks_temporary(planned.key)]

    def _undecided_users(self) -> list[str]:
        return [name for name, user in self.plan.users.items() if user.method == "undecided"]

    # The migration

    def begin(self) -> None:
        if self.progress.is_being_upgraded:
            self._record_finished_items_of_earlier_release()
        super().begin()

    def _record_finished_items_of_earlier_release(self) -> None:
        """Those releases have no record of finished items, so this infers them from the last results file."""
        rows = [row for row in csv.reader(io.StringIO(read_possibly_truncated(self.results.path))) if len(row) == 8][1:]
        migrated = {(row[0], row[1]): row[6] for row in rows if row[5] == MIGRATED}
        for reference, saved in self.saved_keys().by_reference.items():
            # A key in a cluster is verified before it gets its final attributes.
            if saved.proof and (self.plan.kind == "kms" or (reference, saved.new_reference) in migrated):
                self.ledger.finish(key_item(reference), saved.new_reference, saved.proof)
        for (reference, new_reference), proof in migrated.items():
            if self.keeps_references and reference == new_reference:
                self.ledger.finish(key_item(reference), new_reference, proof)
        if migrated and all(row[5] in (MIGRATED, LEFT) for row in rows):
            self.ledger.finish(CLUSTER)
            for name in self.plan.users:
                if self.progress.exists(f"user-{name}"):
                    self.ledger.finish(f"user:{name}")

    def remove_temporary_keys(self) -> None:
        self.temporary.remove_all(self.clusters(), may_wait=True)

    def finish_owner(self) -> None:
        self.remove_temporary_keys()

    def clean_up(self, has_finished: bool) -> None:
        try:
            if has_finished:
                self.temporary.notice_leftovers(self.clusters())
            else:
                self.report.note("The runbook hasn't changed your keys or users on the source, so applications can "
                                 "keep using them. Don't cut over to the destination yet.")
                self.temporary.remove_all(self.clusters(), may_wait=False)
        finally:
            self.temporary.report_leftovers(self.client.config_path)
            self.approvals.remove_files()

    # The final check

    def check_final_state(self) -> None:
        """Reports the keys and users that the plan neither migrates nor excludes, and others' temporary keys."""
        for cluster in self.clusters():
            for listed in (self.final_keys(cluster) or {}).values():
                if self.plan.looks_temporary(listed) and not self.temporary.is_own(listed):
                    report_foreign_temporary_key(listed, cluster.side, self.report)
        for planned in self._undecided_keys():
            drift = self.source_check.drift.get(planned.key.reference)
            if not (drift and drift.is_deleted):
                self.report.fail("These keys were not migrated, because the plan has no migration method for them. The "
                                 "plan marks them as 'undecided'. Fix the cause and create a new plan, or exclude "
                                 "these keys with 'localhsm plan --leave-key KEY'.",
                                 f"{planned.key}: {printable(planned.reason)}")
        for name in self._undecided_users():
            self.report.fail("These users were not migrated, because the plan has no migration method for them. The "
                             "plan marks them as 'undecided'. Fix the cause and create a new plan, or exclude these "
                             "users with 'localhsm plan --leave-user NAME'.", name)
        for reference, planned in self.plan.keys.items():
            if planned.is_unseen:
                key = self.source.find_key(reference)
                if key and not self.plan.looks_temporary(key):
                    self.check_unseen_key(planned.key, key.owner)
                elif not key and reference in self.source_check.admin_labels:
                    self.check_unseen_key(planned.key, "")

    def check_unseen_key(self, key: Key, owner: str) -> None:
        """Checks a key that still exists, and whose attributes the plan's inventory didn't show."""
        if not self.source_check.is_accounted_for(key.reference, key.label, owner):
            self.report.fail("These keys were not migrated, because their attributes were unknown when the plan was "
                             f"created. {REPLAN} Add each key owner's password to the credentials file that you pass "
                             "to 'collect'.", str(key))
