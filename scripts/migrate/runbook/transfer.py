"""Migrates one owner's keys by wrapping them: finds earlier copies, copies the rest, verifies, and locks the copies."""

from __future__ import annotations

import collections
import dataclasses
from typing import Sequence

from .answers import created_key
from .cluster import Cluster
from .connection import CRYPTO_USER
from .errors import Failure, NotSent, Throttled
from .gate import Precondition
from .keys import FLAGS, INCONSISTENT, Key, setting_differences
from .ledger import Ledger, key_item
from .recognition import FINAL_ATTRIBUTES, Recognizer, keep_copy_of_deleted_key, list_identifies, with_final_attributes
from .replicas import await_synchronization, copy_differences, key_on_every_hsm, refresh_from_every_hsm
from .results import CHECK_VALUE, EARLIER_WITNESS, PENDING, PUBLIC_KEY, SIGNATURE, WITNESS, Results, Row
from .signatures import SignatureTest
from .source_checks import SourceCheck
from .state import SavedKeys
from .temporary import TemporaryKeys
from .text import listing, quoted
from .transport import Transport
from .users import require_same_users
from .waiting import BACKOFF_SECONDS, Waiter
from .wrapping import Wrapper

TRUE_BY_DEFAULT = ("extractable", "private", "sensitive", "destroyable", "modifiable")
IF_REFERENCE_WAS_REUSED = (" A key list doesn't identify this key, and either cluster can reuse the reference of a "
                           "deleted key. If the source's key is newer than the migrated key, or if the copy was "
                           "deleted, don't change the destination's key, but plan into a new directory.")


def initial_attributes(key: Key) -> list[str]:
    """Returns the attributes to specify when the copy is created. An omitted attribute silently gets its default."""
    flags = {name for name in FLAGS if key.settings[name] is (name not in TRUE_BY_DEFAULT)}
    if key.key_class == "secret-key":
        flags |= {name for name in ("sign", "verify") if key.settings[name] is not None}  # AWS's defaults vary.
    if key.key_class != "private-key":
        flags.discard("sensitive")
    flags.discard("trusted")  # Only an admin can set it.
    if not key.needs_approval:  # With a quorum, setting the final attributes later would need more approvals.
        flags -= FINAL_ATTRIBUTES.keys()
    elif key.has("trusted"):
        flags.discard("modifiable")  # The admin still has to modify the key.
    attributes = [f"{name}={str(key.settings[name]).lower()}" for name in FLAGS if name in flags]
    return attributes + ([f"id=0x{key.id}"] if key.id else [])


def creation_options(key: Key) -> list[str]:
    # An unwrap with the wrong --key-type-class can succeed, so the value comes from the source and not from the plan.
    suffix = {"public-key": "-public", "private-key": "-private"}.get(key.key_class, "")
    options = ["--key-type-class", f"{key.key_type}{suffix}", f"--label={key.label}"]
    if key.shared_users:
        options += ["--share-crypto-users", *key.shared_users]
    for operation in "manage", "use":
        if key.settings[f"{operation}-quorum"]:
            options += [f"--{operation}-key-quorum-value", str(key.settings[f"{operation}-quorum"])]
    attributes = initial_attributes(key)
    return options + (["--attributes", *attributes] if attributes else [])


@dataclasses.dataclass
class Transfer:
    rows: Sequence[Row]
    owner: str
    destination: Cluster
    source_check: SourceCheck
    transport: Transport
    wrapper: Wrapper
    temporary: TemporaryKeys
    signature_test: SignatureTest
    saved: SavedKeys
    ledger: Ledger
    results: Results
    waiter: Waiter
    dry_run: bool

    def __post_init__(self) -> None:
        self._account = self.destination.account(self.owner)
        self._recognizer = Recognizer(self._account, self._original, self.transport, self.saved, self.ledger,
                                      self.results)
        self._import_commands: dict[str, list[str]] = {}  # Kept for a retry, which then needs no new approval.
        self._errors: dict[str, Failure] = {}  # The changes that failed, but may have taken effect, by reference.
        self._label_counts: collections.Counter[str] = collections.Counter()  # The destination's known keys.

    def migrate(self) -> None:
        self._account.check_login()
        self._await_synchronization()
        self.results.each(self.rows, self._keep_copy_of_deleted_key)
        self.results.each(self.rows, self._check_finished_key)
        self.results.each(self.rows, self._check_before_copying)
        self._recognizer.recognize(self.rows, self.temporary.is_own)
        self._copy_keys()
        if not self.dry_run:
            self._await_synchronization()
            self.results.each(self.rows, self._verify, percent=30)
        for flag, value in FINAL_ATTRIBUTES.items():
            self._set_final_attribute(flag, value)
        if not self.dry_run:
            self.results.each(self.rows, self._compare_settings)

    def _original(self, row: Row) -> Key:
        """Returns the source's key, with the label that its copy should have."""
        key = self.source_check.require_as_planned(row.reference)
        new_label = self.source_check.plan.keys[row.reference].new_label
        return key if key.label else dataclasses.replace(key, label=new_label)

    def _await_synchronization(self) -> None:
        await_synchronization(self._account, self.waiter, ignore=self.temporary.is_own)

    def _keep_copy_of_deleted_key(self, row: Row) -> None:
        saved = self.saved.by_reference.get(row.reference)
        if saved and saved.proof:
            keep_copy_of_deleted_key(row, self._account.keys.get(saved.new_reference), self.source_check, self.results)

    def _check_finished_key(self, row: Row) -> None:
        """Compares a finished key with its copy, without exporting or using either."""
        finished = self.ledger.finished(key_item(row.reference))
        if not finished:
            return
        original, copy = self._original(row), self._account.keys.get(finished.new_reference)
        if not copy:
            self.results.fail_finished(row, f"The migrated key {finished.new_reference} no longer exists on the "
                                       "destination.")
            return
        row.new_reference, row.proof = copy.reference, EARLIER_WITNESS if finished.proof == WITNESS else finished.proof
        different = copy_differences(original, copy)
        difference = f"The migrated key {copy.reference} now differs from the original ({listing(different)})."
        if "label" in different and original.has_same_type(copy) and not original.has_other_material(copy):
            # --repair looks for a copy by its label, so it would copy the key again.
            self.results.fail(row, f"{difference} The original's label is {quoted(original.label)}. Change the "
                              "migrated key to match the original, and run the same command again. If someone changed "
                              "the migrated key on purpose, or if it isn't modifiable, exclude the original with "
                              f"'localhsm plan --leave-key {row.reference}' instead."
                              + IF_REFERENCE_WAS_REUSED * (finished.proof == WITNESS))
        elif different:
            self.results.fail_finished(row, difference)
        else:
            self.results.succeed(row)

    def _check_before_copying(self, row: Row) -> None:
        # Don't copy a key until every user that it is shared with exists. Sharing it later could require approvals.
        for name in self._original(row).shared_users:
            user = self.destination.user(name)
            if user.role != CRYPTO_USER or not user.is_on_every_hsm:
                raise Failure(f"The key is shared with user {name}, who is missing from one or more HSMs of the "
                              "destination. The runbook needs that user's password to create the user. Add a working "
                              "password to the credentials file, and run the same command again.")
        require_same_users(self._original(row).shared_users, self.destination, self.ledger)

    # Copying

    def _copy_keys(self) -> None:
        """Creates the copies.

        A failed command may still have created its key. The command is therefore repeated only if it was throttled or
        not sent, and a new key list shows no copy.
        """
        for attempt, seconds in enumerate(BACKOFF_SECONDS, 1):
            self._errors = {}
            self.results.each(self.rows, self._copy, percent=70 if attempt == 1 else 0)
            if not self._errors:
                return
            self.waiter.pause(seconds)
            may_retry = attempt < len(BACKOFF_SECONDS)
            try:
                self._await_synchronization()
                self._recognizer.recognize(self.rows, self.temporary.is_own)
            except Failure:
                may_retry = False  # Without a complete list, a retry could create a duplicate.
            for row in self.rows:
                error = self._errors.get(row.reference)
                if error and not row.new_reference and not (may_retry and isinstance(error, (Throttled, NotSent))):
                    self.results.give_up(row, f"Can't create the key on the destination. {error}")

    def _copy(self, row: Row) -> None:
        if row.new_reference:
            return
        original = self._original(row)
        if original.has("trusted"):
            self.destination.admin()
        if row.reference not in self._import_commands:
            try:
                self.results.check_export_limit(row)
            except NotSent as failure:
                self._errors[row.reference] = failure  # The next attempt knows whether the similar keys have failed.
                return
            self._import_commands[row.reference] = self.transport.export(original) + creation_options(original)
            self.results.record_export(row)
        try:
            response = self._account.change(*self._import_commands[row.reference], retry=False,
                                            only_if=self._has_no_new_namesake(original))
            row.new_reference = created_key(response)
        except Failure as failure:
            self._errors[row.reference] = failure
            return
        del self._import_commands[row.reference]
        self._label_counts[original.label] += 1
        self.saved.save(row.reference, row.new_reference)
        if self.dry_run:
            self._assume_copy(row, original)

    def _has_no_new_namesake(self, original: Key) -> Precondition:
        """A key that has appeared since the last list might be a copy that someone else has created."""
        def holds() -> bool:
            # Many keys can share a label, so they are read only if their number is unexpected.
            count = self._account.count_keys(f"attr.label={original.label}")
            if count != self._label_counts[original.label] and not all(
                    reference in self._account.keys or self.ledger.owns(reference)
                    for reference in self._account.find_keys(f"attr.label={original.label}")):
                return False
            self._label_counts[original.label] = count
            return True

        return Precondition(key_item(original.reference),
                            f"Nobody else has added a key with the label of key {original} to the destination.", holds)

    def _assume_copy(self, row: Row, original: Key) -> None:
        """Lets a dry run continue with the key that the printed command would create."""
        row.new_reference = f"COPY-OF-{row.reference}"
        settings = dict(original.settings)
        for flag, value in FINAL_ATTRIBUTES.items():
            if f"{flag}={str(value).lower()}" not in initial_attributes(original):
                settings[flag] = not value
        self._account.keys[row.new_reference] = dataclasses.replace(original, reference=row.new_reference,
                                                                    settings=settings)

    # Verification

    def _verify(self, row: Row) -> None:
        original, copy = self._original(row), key_on_every_hsm(self._account, row.new_reference)
        if not copy.has_same_type(original) or copy.label != original.label or copy.has_other_material(original):
            raise Failure("The migrated key differs from the original in its type, label, or key material. Don't use "
                          "the migrated key.")
        if original.key_class == "secret-key":
            row.proof = CHECK_VALUE if list_identifies(original, copy) else self._verify_by_witness(original, copy)
        elif not list_identifies(original, copy):
            raise Failure("The runbook can't compare the migrated key with the original, because cloudhsm-cli doesn't "
                          "show a public key or a key check value.")
        elif original.key_class == "private-key" and self.signature_test.passes(row, original, copy, self._account):
            row.proof = SIGNATURE
        else:
            row.proof = PUBLIC_KEY
        self.saved.save(row.reference, copy.reference, row.proof)

    def _verify_by_witness(self, original: Key, copy: Key) -> str:
        # Reuse an earlier result if another wrap would need approvals, or if the copy is no longer extractable.
        if ((original.needs_approval or not copy.has("extractable"))
                and self.saved.was_verified(original.reference, copy.reference)):
            return EARLIER_WITNESS
        if not self.transport.have_same_material(original, copy):
            raise Failure("The migrated key has different key material than the original. Don't use the migrated key.")
        return WITNESS

    # The final attributes

    def _set_final_attribute(self, flag: str, value: bool) -> None:
        """Repeats the change until every HSM shows it, because nothing can be changed after modifiable=false."""
        def find_pending() -> list[Row]:
            if not self.dry_run:
                refresh_from_every_hsm(self._account)
            return self._lacking(flag, value)

        setting = f"{flag}={str(value).lower()}"
        self._errors = {}
        try:
            if self._lacking(flag, value):
                self.waiter.until_done(
                    f"Waiting for every HSM to set the attribute {setting} on the migrated keys", find_pending,
                    lambda row: self.results.each([row], lambda _: self._set_flag(row, flag, value)))
        except Failure as failure:
            for row in self._lacking(flag, value):
                self.results.give_up(row, f"The migrated key {row.new_reference} was verified, but the runbook "
                                     f"couldn't confirm the attribute {setting} on every HSM. {failure} Run the same "
                                     "command again.")

    def _lacking(self, flag: str, value: bool) -> list[Row]:
        """Returns the pending keys whose copies still need to have 'flag' set to 'value'."""
        copies = self._account.keys
        return [row for row in self.rows if row.result == PENDING and self._original(row).settings[flag] is value
                and (row.new_reference not in copies or copies[row.new_reference].settings[flag] is not value)]

    def _set_flag(self, row: Row, flag: str, value: bool) -> None:
        copy, error = key_on_every_hsm(self._account, row.new_reference), self._errors.pop(row.reference, None)
        # The owner can still correct or delete a wrong copy. Repairing one conflict can also reveal another.
        self._require_same_settings(row, with_final_attributes(self._original(row), copy))
        if error and copy.settings[flag] != INCONSISTENT:  # Every HSM rejected the last attempt.
            raise Failure(f"Can't set the '{flag}' attribute on the migrated key {copy.reference}. {error}")
        words = ["key", "set-attribute", "--filter", copy.filter, "--name", flag, "--value", str(value).lower()]
        only_if = self._account.key_is_unchanged(copy, key_item(row.reference))
        try:
            if flag == "trusted":
                self.destination.admin().change(*words, only_if=only_if)
            else:
                self.wrapper.manage(self.destination, copy, words, only_if)
        except Failure as failure:
            self._errors[row.reference] = failure

    def _compare_settings(self, row: Row) -> None:
        self._require_same_settings(row, key_on_every_hsm(self._account, row.new_reference))
        self.results.succeed(row)

    def _require_same_settings(self, row: Row, copy: Key) -> None:
        different = setting_differences(self._original(row), copy)
        if different:
            raise Failure(f"The migrated key {row.new_reference} has different attributes than the original "
                          f"({listing(different)}). Correct or delete the migrated key, and run the same command "
                          "again.")
