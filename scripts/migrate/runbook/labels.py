"""Checks that an application that finds a key by its label won't find more keys on the destination than before."""

from __future__ import annotations

import collections
from pathlib import Path
from typing import Iterable

from .errors import Failure
from .keys import owners_of
from .plan import Plan
from .report import Report
from .values import Json


def searches(label: str, key_class: str, users: Iterable[str]) -> list[tuple[str, str, str]]:
    """Returns the searches that find a key, as label, class, and user. Every user finds a public key."""
    return [(label, key_class, user) for user in ([""] if key_class == "public-key" else users)]


def count_matches(keys_file: Path) -> collections.Counter[tuple[str, str, str]]:
    matches: collections.Counter[tuple[str, str, str]] = collections.Counter()
    for entry in Json.load(keys_file)["data"]["matched_keys"].array():
        if entry["key-info"].exists:
            shared = [user["username"].text().lower() for user in entry["key-info"]["shared-users"].array_or_empty()]
            matches.update(searches(entry["attributes"]["label"].text_or(""), entry["attributes"]["class"].text_or(""),
                                    owners_of(entry) + shared))
    return matches


def count_keys(keys_file: Path) -> int:
    with keys_file.open("rb") as lines:
        return sum(line.lstrip().startswith(b'"key-reference":') for line in lines)


def check_labels(plan: Plan, source_file: Path, destination_file: Path, migrated: int, report: Report) -> None:
    """The two files are key lists that collect saved. A missing file has already been reported."""
    # If the destination has nothing but the copies, each label finds the same keys as before.
    if not source_file.is_file() or not destination_file.is_file() or count_keys(destination_file) <= migrated:
        return
    try:
        before, after = count_matches(source_file), count_matches(destination_file)
    except Failure as failure:
        report.fail(f"Can't check the destination for duplicate labels. {failure}")
        return
    for planned in plan.keys.values():
        key, label = planned.key, planned.new_label or planned.key.label
        if label and (planned.is_migrated or planned.earlier_copy) and any(
                after[search] > max(before[search], 1)
                for search in searches(label, key.key_class, [key.owner, *key.shared_users])):
            report.fail("The destination has additional keys with the same labels as these migrated keys. An "
                        "application that searches by label might use the wrong key. Change the labels of the "
                        "additional keys.", str(key))
