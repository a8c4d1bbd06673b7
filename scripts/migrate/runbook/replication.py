"""Replicates the users and keys that a clone doesn't have. A replicated key keeps its reference and all attributes."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Callable, Container, Sequence

from .accounts import Account
from .cluster import Cluster
from .errors import Failure
from .gate import Precondition
from .keys import Key
from .ledger import Ledger, key_item
from .plan import PlannedUser
from .recognition import keep_copy_of_deleted_key
from .replicas import await_synchronization, key_on_every_hsm, replica_differences
from .results import EQUAL_LISTS, LABEL_ONLY, PENDING, Results, Row
from .source_checks import SourceCheck
from .temporary import TemporaryKeys
from .users import Users, require_same_users, user_options
from .waiting import Waiter


def both_clusters(source: Cluster, destination: Cluster) -> list[str]:
    return ["--source-cluster-id", source.id, "--destination-cluster-id", destination.id]


class CloneUsers(Users):
    """Replicates users, which preserves their passwords and signing keys."""

    def _replicates(self, user: PlannedUser) -> bool:
        # "user replicate" accepts no approval, so with a quorum the user must be created instead.
        return user.method != "create" and self.quorum < 2

    def check_credentials_for(self, user: PlannedUser) -> None:
        if self._replicates(user):
            self.source.admin()
        else:
            super().check_credentials_for(user)

    def add(self, user: PlannedUser, only_if: Precondition) -> None:
        if not self._replicates(user):
            super().add(user, only_if)
            return
        self.source.admin().change("user", "replicate", *user_options(user),
                                   *both_clusters(self.source, self.destination),
                                   together_with=self.destination.admin(), only_if=only_if)
        if self.dry_run:
            self.destination.users[user.name] = replace(self.destination.user(user.name),
                                                        has_mfa=self.source.user(user.name).has_mfa)


def verify_replica(reference: str, source_check: SourceCheck, owner_on_clone: Account) -> None:
    original, replica = source_check.require_as_planned(reference), key_on_every_hsm(owner_on_clone, reference)
    different = replica_differences(original, replica)
    if not original.has_same_type(replica) or original.has_other_material(replica):
        raise Failure("On the cloned cluster, this key reference belongs to a different key. These properties differ: "
                      f"{different}. Don't delete the clone's key, because it might not exist anywhere else. Migrate "
                      f"to a new clone, or exclude this key with 'localhsm plan --leave-key {reference}'.")
    if different:
        raise Failure(f"The clone has this key, but with different attributes ({different}). Replication doesn't "
                      "update an existing key. Correct the key's attributes on the clone, and run the same command "
                      "again.")


@dataclass
class Replication:
    source: Cluster
    destination: Cluster
    source_check: SourceCheck
    temporary: TemporaryKeys
    ledger: Ledger
    results: Results
    waiter: Waiter
    dry_run: bool

    def __post_init__(self) -> None:
        self._errors: dict[str, Failure] = {}  # The replications that failed, but may have taken effect.

    def migrate_keys_of(self, owner: str, rows: Sequence[Row]) -> None:
        on_source, on_clone = self.source.account(owner), self.destination.account(owner)
        try:
            on_source.require_login()
            on_clone.check_login()
        except Failure as failure:
            try:
                self._migrate_as_admin(rows, failure, was_rejected=on_source.was_rejected or on_clone.was_rejected)
            except Failure as admin_failure:
                raise Failure(f"{failure} The runbook then tried to replicate the keys as an admin, but that also "
                              f"failed. {admin_failure}") from None
        else:
            self._migrate_as_owner(rows, on_source, on_clone)

    def _replicate(self, row: Row, on_source: Account, on_clone: Account, only_if: Precondition) -> None:
        if self.ledger.finished(only_if.item):
            return
        key = self.source_check.plan.keys[row.reference].key
        require_same_users([key.owner, *key.shared_users], self.destination, self.ledger)
        try:
            self._errors.pop(row.reference, None)
            on_source.change("key", "replicate", "--filter", f"key-reference={row.reference}",
                             *both_clusters(self.source, self.destination), together_with=on_clone, only_if=only_if)
        except Failure as failure:
            self._errors[row.reference] = failure

    def _verify_each(self, rows: Sequence[Row], verify: Callable[[Row], None], clone_has: Container[str]) -> None:
        for row in rows:
            if row.result == PENDING and row.reference not in clone_has and self.ledger.finished(
                    key_item(row.reference)):
                self.results.fail_finished(row, "The migrated key no longer exists on the clone.")
        self.results.each(rows, verify)

    def _judge_deleted_key(self, row: Row, copy: Key | None) -> None:
        """A backup also restores keys that were revoked after it, so only a finished key may outlive its original."""
        drift, planned = self.source_check.drift.get(row.reference), self.source_check.plan.keys[row.reference].key
        if self.ledger.was_finished(key_item(row.reference)):
            keep_copy_of_deleted_key(row, copy, self.source_check, self.results)
        elif drift and drift.is_deleted and copy and copy.label == planned.label:
            raise Failure(f"{drift.message} The clone still has a key with this reference and label, which no run has "
                          "verified. If the key was revoked, delete it from the clone too.")

    def _migrate_as_owner(self, rows: Sequence[Row], on_source: Account, on_clone: Account) -> None:
        def replicate(row: Row) -> None:
            key = self.source_check.require_as_planned(row.reference)
            if row.reference not in on_clone.keys or not on_clone.keys[row.reference].is_on_every_hsm:
                self._replicate(row, on_source, on_clone, on_source.key_is_unchanged(key, key_item(row.reference)))

        def verify(row: Row) -> None:
            if row.reference not in on_clone.keys and row.reference in self._errors:
                raise Failure(f"Can't replicate the key. {self._errors[row.reference]}")
            verify_replica(row.reference, self.source_check, on_clone)
            row.new_reference, row.proof = row.reference, EQUAL_LISTS
            self.results.succeed(row)

        self.source_check.check_keys_of(on_source)
        on_clone.refresh_keys()
        self.results.each(rows, lambda row: self._judge_deleted_key(row, on_clone.keys.get(row.reference)))
        self.results.each(rows, replicate, percent=100)
        if not self.dry_run:
            await_synchronization(on_clone, self.waiter, ignore=self.temporary.is_own)
            self._verify_each(rows, verify, on_clone.keys)

    def _migrate_as_admin(self, rows: Sequence[Row], login_problem: Failure, was_rejected: bool) -> None:
        """An admin can replicate keys, but sees only their references and labels."""
        on_source, on_clone = self.source.admin(), self.destination.admin()
        source_labels, clone_labels = on_source.list_labels(), on_clone.list_labels()

        def replicate(row: Row) -> None:
            if row.reference not in source_labels or row.reference in self.source_check.drift:
                self.source_check.require_as_planned(row.reference)
            if row.reference not in clone_labels or row.method == "replicate":
                self._replicate(row, on_source, on_clone, Precondition(
                    key_item(row.reference), f"The source has key {row}.",
                    lambda: on_source.list_labels("--filter", f"key-reference={row.reference}") == {
                        row.reference: row.label}))

        def verify(row: Row) -> None:
            if row.reference in self._errors:
                raise Failure(f"Can't replicate the key. {self._errors[row.reference]}")
            if clone_labels.get(row.reference) != row.label:
                raise Failure("The clone has no key with this reference and label.")
            row.new_reference = row.reference
            if was_rejected:
                raise login_problem
            row.proof = LABEL_ONLY
            self.results.succeed(row, str(login_problem))

        # An admin's list doesn't show whether an HSM missed the command, so the command is sent twice.
        self.results.each(rows, replicate, percent=50)
        if not self.dry_run:
            self.results.each(rows, replicate, percent=50)
            clone_labels = on_clone.list_labels()
            self.destination.require_every_hsm()
            self._verify_each(rows, verify, clone_labels)
