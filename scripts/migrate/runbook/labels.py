"""Checks that an application that finds a key by its label won't find more keys on the destination than before."""

from __future__ import annotations

import collections
from typing import Mapping

from .keys import Key
from .plan import Plan
from .report import Report

ADDITIONAL_KEYS = ("The destination has additional keys with the same labels as migrated keys. An application that "
                   "searches by label might use the wrong key. Change the labels of the additional keys.")
IF_REPLACED = ("If an additional key replaces the migrated key, change the label of the migrated key instead, and "
               "exclude its original with 'localhsm plan --leave-key KEY'.")


def searches(key: Key, label: str) -> list[tuple[str, str, str]]:
    """Returns the searches that find a key, as label, class, and user. Every user finds a public key."""
    users = [""] if key.key_class == "public-key" else [key.owner, *key.shared_users]
    return [(label, key.key_class, user) for user in users]


def ambiguous_searches(source_keys: Mapping[str, Key],
                       destination_keys: Mapping[str, Key]) -> set[tuple[str, str, str]]:
    """Returns the searches that find several keys on the destination, and more than on the source."""
    before, after = (collections.Counter(search for key in keys.values() if key.key_class
                                         for search in searches(key, key.label))
                     for keys in (source_keys, destination_keys))
    return {search for search, count in after.items() if count > max(before[search], 1)}


def check_labels(plan: Plan, source_keys: Mapping[str, Key], destination_keys: Mapping[str, Key],
                 copies: Mapping[str, str], report: Report) -> None:
    """The keys are those of the final inventory. copies maps the references of keys to those of their copies."""
    ambiguous = ambiguous_searches(source_keys, destination_keys)
    migrated = {}  # The reference of a migrated key for each ambiguous search.
    for reference, planned in plan.keys.items():
        label = planned.new_label or planned.key.label
        if label and planned.is_migrated:
            migrated.update(dict.fromkeys(ambiguous.intersection(searches(planned.key, label)), reference))
    originals = {copy: source_keys[reference] for reference, copy in copies.items() if reference in source_keys}
    for key in destination_keys.values():
        original = originals.get(key.reference)
        expected = searches(original, original.label or original.reference) if original else []
        for search in searches(key, key.label):
            if search in migrated and search not in expected:
                reference = migrated[search]
                report.fail(ADDITIONAL_KEYS if original else f"{ADDITIONAL_KEYS} {IF_REPLACED}",
                            f"additional key {key} (migrated key {copies.get(reference, 'unknown')}, "
                            f"original {reference})")
