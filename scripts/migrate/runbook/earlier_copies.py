"""Compares the destination's copies of the keys that the current plan doesn't migrate.

Such a copy comes from a backup, or from the run of an earlier plan. A plan for a new cluster can't see the destination,
so the plan doesn't name every copy. "localhsm verify" applies the same rules to the same inventory and records.
"""

from __future__ import annotations

import collections
import dataclasses
from typing import Collection, Iterator, Mapping

from .cluster import Cluster
from .connection import CRYPTO_USER
from .keys import Key, differences_from_plan
from .labels import ambiguous_searches, searches
from .outcomes import EarlierCopy, Outcome, unmigrated_outcome
from .plan import Plan, PlannedKey
from .report import Report
from .text import listing
from .usability import describe_shortage


def may_be_same(original: Key, other: Key) -> bool:
    """A key reference isn't enough to identify a key, because a cluster can reuse it."""
    has_other_type = original.key_type and other.key_type and not original.has_same_type(other)
    return not has_other_type and not original.has_other_material(other)


def is_same(original: Key, other: Key) -> bool:
    return original.has_fingerprint and other.has_fingerprint and may_be_same(original, other)


def may_be_wrapped_copy(original: Key, copy: Key) -> bool:
    return copy.origin["local"] is not True and (
        is_same(original, copy) or may_be_same(original, copy) and not original.was_never_wrapped)


def listed_differences(original: Key, copy: Key) -> list[str]:
    """If only an admin listed the copy, only its label is known."""
    return [name for name in differences_from_plan(original, copy) if copy.key_type or name == "label"]


class EarlierCopyCheck:
    def __init__(self, plan: Plan, destination: Cluster, source_keys: Mapping[str, Key],
                 destination_keys: Mapping[str, Key], recorded: Mapping[str, Collection[str]], report: Report,
                 compares_material: bool) -> None:
        """The keys are those of the final inventory. recorded maps the references of keys to those of their copies."""
        self._plan = plan
        self._destination = destination
        self._source_keys = source_keys
        self._destination_keys = destination_keys
        self._recorded = recorded
        self._report = report
        self._compares_material = compares_material
        self._ambiguous = ambiguous_searches(source_keys, destination_keys)
        self._waived = [planned for planned in plan.keys.values()
                        if planned.is_waived and not plan.looks_temporary(planned.key)]
        self._unclaimed = dict(destination_keys)
        self._copies: dict[str, Key] = {}  # By the reference of the original.
        self._by_name: dict[tuple[str, str], list[Key]] = collections.defaultdict(list)
        for key in destination_keys.values():
            self._by_name[key.owner, key.label].append(key)

    def pair(self, migrated_copies: Collection[str]) -> None:
        """Finds the copies of the keys that are excluded or can't be migrated, and reports nothing."""
        for reference in migrated_copies:
            self._unclaimed.pop(reference, None)
        for find in self._find_by_reference, self._find_by_material:
            for planned in self._waived:
                copy = None if planned.key.reference in self._copies else next(find(planned), None)
                if copy:
                    self._copies[planned.key.reference] = self._unclaimed.pop(copy.reference)

    def has_record(self, planned: PlannedKey) -> bool:
        return bool(planned.known_copy) or planned.key.reference in self._recorded

    def has_copy(self, planned: PlannedKey) -> bool:
        """Call pair first. A key that the plan only suspects to be a copy doesn't count, unless a run recorded it."""
        reference = planned.key.reference
        copy = self._copies.get(reference)
        return copy is not None and (copy.reference != planned.possible_copy
                                     or copy.reference in (reference, *self._recorded.get(reference, ())))

    def check(self, migrated_copies: Collection[str]) -> dict[str, EarlierCopy]:
        """Reports any problems, and returns the result for each key that is excluded or can't be migrated."""
        self.pair(migrated_copies)
        self._report_orphans()
        return {planned.key.reference: self._judge(planned) for planned in self._waived}

    def _original(self, planned: PlannedKey) -> Key:
        """Returns the key as it is now on the source, or else as the plan describes it."""
        key = planned.key if self._compares_material else dataclasses.replace(planned.key, material={})
        current = self._source_keys.get(key.reference)
        return current if current and current.key_type and may_be_same(key, current) else key

    def _find_by_reference(self, planned: PlannedKey) -> Iterator[Key]:
        original = self._original(planned)
        replica = self._unclaimed.get(original.reference) if self._plan.kind.endswith("clone") else None
        if replica and may_be_same(original, replica) and (
                is_same(original, replica) or not listed_differences(original, replica)
                or self._plan.kind == "new-clone" and replica in self._by_name[original.owner, original.label]):
            yield replica
        known = self._unclaimed.get(planned.known_copy)
        if known and may_be_same(original, known):
            yield known
        for reference in (planned.possible_copy, *self._recorded.get(original.reference, ())):
            if reference in self._unclaimed and may_be_wrapped_copy(original, self._unclaimed[reference]):
                yield self._unclaimed[reference]

    def _find_by_material(self, planned: PlannedKey) -> Iterator[Key]:
        original = self._original(planned)
        copies = [key for key in (self._by_name[original.owner, original.label] if original.label else [])
                  if key.reference in self._unclaimed and is_same(original, key)]
        yield from sorted(copies, key=lambda copy: len(listed_differences(original, copy)))

    def _report_orphans(self) -> None:
        """Uses a note, because a warning would fail --preflight and change the terms."""
        for reference, copies in self._recorded.items():
            original = self._source_keys.get(reference)
            for copy in filter(None, map(self._unclaimed.get, copies)):
                if copy.origin["local"] is not True and not (original and may_be_wrapped_copy(original, copy)):
                    self._report.note("An earlier run copied these keys to the destination, but the source's inventory "
                                      "doesn't have their originals. Before cutover, check whether applications "
                                      "should still use them.", str(copy))

    def _differences(self, original: Key, copy: Key) -> list[str]:
        found = listed_differences(original, copy)
        if describe_shortage(self._destination, (copy.owner, *copy.shared_users), CRYPTO_USER, copy.highest_quorum):
            found.append("too few approvers with a signing key")
        if original.label and self._ambiguous.intersection(searches(original, original.label)):
            found.append("another key with the same label")
        return found

    def _judge(self, planned: PlannedKey) -> EarlierCopy:
        original, copy = self._original(planned), self._copies.get(planned.key.reference)
        if not copy:
            return EarlierCopy(self._judge_absent(planned), exists=False)
        found = self._differences(original, copy)
        if found and planned.is_unmovable and original.reference in self._source_keys:
            self._report.fail("These keys were copied to the destination earlier, but they differ from the originals. "
                              "Don't delete the copies, because the runbook can't copy the original keys again. "
                              "Correct the differences on the destination, or exclude the original keys with "
                              "'localhsm plan --leave-key KEY'.", f"{copy} ({listing(found)})")
            return EarlierCopy(Outcome.FAILED)
        if not self.has_copy(planned):
            return EarlierCopy(unmigrated_outcome(planned), exists=False)
        if found:
            self._report.note("The destination has these copies of keys that the plan doesn't migrate. They differ "
                              "from the originals, so they don't count as migrated.", f"{copy} ({listing(found)})")
            return EarlierCopy(unmigrated_outcome(planned))
        return EarlierCopy(Outcome.VERIFIED if is_same(original, copy) else Outcome.NOT_VERIFIED)

    def _judge_absent(self, planned: PlannedKey) -> Outcome:
        if not planned.is_unmovable:
            return Outcome.EXCLUDED
        if planned.known_copy:
            self._report.fail("The plan relies on earlier copies of these keys, because they can't be copied again. "
                              "The destination's inventory doesn't have those copies. If you deleted them on purpose, "
                              "create a new plan, and exclude each key that the source still has with 'localhsm plan "
                              "--leave-key KEY'.",
                              str(planned.key))
            return Outcome.FAILED
        return Outcome.UNMOVABLE
