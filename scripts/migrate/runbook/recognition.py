"""Finds the copies that an earlier run created on the destination, so that no key is copied twice."""

from __future__ import annotations

import dataclasses
from typing import Callable, Collection, Sequence

from .accounts import Account
from .errors import Failure
from .keys import INCONSISTENT, Key, differences, differences_from_plan, stricter_settings
from .ledger import Ledger
from .results import EARLIER_RUN, Results, Row
from .source_checks import SourceCheck
from .state import SavedKeys
from .text import listing
from .transport import Transport

# A wrong value for these attributes can't be corrected, so they are set after verification, in this order.
FINAL_ATTRIBUTES = {"trusted": True, "destroyable": False, "modifiable": False}


def with_final_attributes(original: Key, copy: Key) -> Key:
    """Returns the copy as it will be after the runbook has set the original's FINAL_ATTRIBUTES on every HSM."""
    final = {flag: value for flag, value in FINAL_ATTRIBUTES.items() if original.settings[flag] is value}
    repairs_conflict = any(copy.settings[flag] == INCONSISTENT for flag in final)
    return dataclasses.replace(copy, settings={**copy.settings, **final},
                               has_conflicts=copy.has_conflicts and not repairs_conflict)


def keep_copy_of_deleted_key(row: Row, copy: Key | None, source_check: SourceCheck, results: Results) -> None:
    """Accepts an earlier run's copy of a key that has since been deleted from the source, if it matches the plan."""
    drift, planned = source_check.drift.get(row.reference), source_check.plan.keys[row.reference].key
    if not (copy and drift and drift.is_deleted):
        return
    # On a clone, the reference may belong to a different key that has the same label and attributes.
    is_another_key = not planned.has_same_type(copy) or (source_check.compares_material
                                                         and planned.has_other_material(copy))
    if not is_another_key and not differences_from_plan(planned, copy):
        row.new_reference, row.proof = copy.reference, EARLIER_RUN
        results.succeed(row, drift.message)


def list_identifies(original: Key, copy: Key) -> bool:
    """Returns true if the key lists show a public key or a key check value for both keys."""
    if original.key_type == "generic-secret":
        return False
    return original.has_public_key or original.has_check_value and copy.has_check_value


class Recognizer:
    """Matches one owner's keys with their copies. It uses the most recent key list of the destination."""

    def __init__(self, destination: Account, expected: Callable[[Row], Key], transport: Transport, saved: SavedKeys,
                 ledger: Ledger, results: Results) -> None:
        self._destination = destination
        self._expected = expected  # Returns the source's key, with the label that its copy should have.
        self._transport = transport
        self._saved = saved
        self._ledger = ledger
        self._results = results
        self._claimed: set[str] = set()
        self._by_label: dict[str, list[Key]] = {}

    def recognize(self, rows: Sequence[Row], is_temporary: Callable[[Key], bool]) -> None:
        """Sets new_reference for each key that has a copy. Fails a key whose copy someone has changed."""
        self._claimed = {row.new_reference for row in rows}
        self._by_label = {}
        for key in self._destination.keys.values():
            if not is_temporary(key):
                self._by_label.setdefault(key.label, []).append(key)
        # Exact copies are matched before unfinished ones, in case several keys differ only in a final attribute.
        self._results.each(rows, self._use_saved_progress)
        self._results.each(rows, lambda row: self._adopt(row, tolerated=()))
        self._results.each(rows, lambda row: self._adopt(row, tolerated=FINAL_ATTRIBUTES))
        self._results.each(rows, lambda row: self._adopt(row, tolerated=FINAL_ATTRIBUTES, accepts_stricter=True))
        self._results.each(rows, self._reject_changed_copy)

    def _claim(self, row: Row, copy: Key) -> None:
        row.new_reference = copy.reference
        self._claimed.add(copy.reference)
        self._ledger.allow_copy(copy.reference)

    def _use_saved_progress(self, row: Row) -> None:
        """Claims the copy that an earlier run recorded.

        The key material is compared later, during verification. Rejecting the copy here would only create a duplicate
        if the destination displays the same material differently.
        """
        saved, original = self._saved.by_reference.get(row.reference), self._expected(row)
        copy = self._destination.keys.get(saved.new_reference) if saved else None
        if (copy and not row.new_reference and copy.reference not in self._claimed and copy.has_same_type(original)
                and copy.label == original.label):
            self._claim(row, copy)

    def _candidates(self, row: Row) -> list[Key]:
        original = self._expected(row)
        return [key for key in ([] if row.new_reference else self._by_label.get(original.label, []))
                if key.reference not in self._claimed and key.has_same_type(original)
                and not key.has_other_material(original)]

    def _is_same_key(self, original: Key, candidate: Key) -> bool | None:
        """Returns whether two keys have the same material, or None if they can't be compared."""
        # A key check value has only 24 bits, so secret keys are compared with the witness key where possible.
        if original.key_class == "secret-key" and candidate.has("extractable"):
            self._ledger.allow_copy(candidate.reference)
            try:
                return self._transport.have_same_material(original, candidate)
            except Failure as failure:
                raise Failure(f"Can't tell whether key {candidate.reference} on the destination is a copy of this key. "
                              f"{failure}") from None
        return True if list_identifies(original, candidate) else None

    def _adopt(self, row: Row, tolerated: Collection[str], accepts_stricter: bool = False) -> None:
        original = self._expected(row)
        for candidate in self._candidates(row):
            # The operations that a copy may lose depend on its final attributes.
            stricter = stricter_settings(original, with_final_attributes(original, candidate))
            accepted = [*tolerated, *(stricter if accepts_stricter else [])]
            if (all(name in accepted for name in differences(original.settings, candidate.settings))
                    and self._is_same_key(original, candidate)):
                self._claim(row, candidate)
                self._saved.save(row.reference, candidate.reference)
                return

    def _reject_changed_copy(self, row: Row) -> None:
        original = self._expected(row)
        for candidate in self._candidates(row):
            is_same = self._is_same_key(original, candidate)
            if is_same is None:
                raise Failure(f"Key {candidate.reference} on the destination has the same label as the source key. The "
                              "runbook can't compare the two keys, because the destination's key is not extractable. "
                              f"If key {candidate.reference} is not a copy of the source key, change its label, and "
                              "run the same command again.")
            if is_same:
                raise Failure(f"The destination already has a copy of this key ({candidate.reference}), but the copy "
                              "has different attributes "
                              f"({listing(differences(original.settings, candidate.settings))}). Correct or delete "
                              "that copy, and run the same command again.")
