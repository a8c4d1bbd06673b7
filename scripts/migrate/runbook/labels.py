"""Checks that an application that finds a key by its label won't find more keys on the destination than before."""

from __future__ import annotations

import collections
from typing import Mapping

from .keys import Key
from .plan import Plan
from .report import Report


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
                 report: Report) -> None:
    """The keys are those of the final inventory."""
    ambiguous = ambiguous_searches(source_keys, destination_keys)
    for planned in plan.keys.values():
        key, label = planned.key, planned.new_label or planned.key.label
        if label and planned.is_migrated and ambiguous.intersection(searches(key, label)):
            report.fail("The destination has additional keys with the same labels as these migrated keys. An "
                        "application that searches by label might use the wrong key. Change the labels of the "
                        "additional keys.", str(key))
