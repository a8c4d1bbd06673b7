"""Enforces the rule that a key may stay behind on the source only if the plan excludes it.

The preflight and the final check apply the same rule, because a copy can be deleted while the migration runs.
"""

from __future__ import annotations

from typing import Callable, Sequence

from .connection import KMS_USER
from .plan import REPLAN, PlannedKey
from .source_checks import SourceCheck
from .text import printable


def find_unmigrated_keys(check: SourceCheck) -> list[PlannedKey]:
    """Returns the keys that the plan neither migrates nor excludes, and that the last check found on the source."""
    def is_on_source(planned: PlannedKey) -> bool:
        reference, owner = planned.key.reference, planned.key.owner
        current, drift = check.source.find_key(reference), check.drift.get(reference)
        if (reference in check.replaced or drift and drift.is_deleted
                or check.plan.looks_temporary(current or planned.key)):
            return False
        if reference in check.not_in_twin:  # The real source has the key, and only a clone can receive it.
            return not check.plan.kind.endswith("clone")
        return bool(current or (owner in check.unlisted_users if owner else check.unlisted_users))

    return [planned for planned in check.plan.keys.values()
            if not (planned.is_migrated or planned.is_excluded or planned.is_filtered_out) and is_on_source(planned)]


def explain(planned: PlannedKey, check: SourceCheck) -> str:
    if planned.is_unseen and is_own_movable_key(planned, check):
        return f"Their attributes were unknown when the plan was created, but their owners can log in now. {REPLAN}"
    if planned.is_unseen and check.plan.kind.endswith("clone"):
        return ("The clone doesn't have them, and their attributes were unknown when the plan was created. To copy "
                "them, have an admin run 'key replicate' for each key.")
    if planned.is_unseen and ([planned.key.owner] if planned.key.owner else check.unlisted_users) == [KMS_USER]:
        return "They belong to an AWS KMS custom key store, which can be moved only to a clone."
    if planned.is_unseen:
        return ("Their attributes were unknown when the plan was created. To migrate them, add each owner's password "
                f"to the credentials file. {REPLAN}")
    if planned.known_copy:
        return "The plan relies on earlier copies, which the destination no longer has."
    return printable(planned.reason)


def is_own_movable_key(planned: PlannedKey, check: SourceCheck) -> bool:
    """Returns true for a key of the operator's own users that only lacks an excluded user, or a complete inventory."""
    owner = check.plan.users.get(planned.key.owner)
    if planned.is_unseen or planned.method == "undecided" and owner and owner.is_unlisted:
        current = check.source.find_key(planned.key.reference)
        return current is not None and current.owner not in (KMS_USER, *check.plan.excluded_users)
    return (planned.method == "undecided" and check.plan.is_own_user(planned.key.owner)
            and any(map(check.plan.omits_user, planned.key.shared_users)))


def report_left_behind(keys: Sequence[PlannedKey], check: SourceCheck, add: Callable[[str, str], None]) -> None:
    """Calls add with the text and the subject of each message. Keys that have the same reason share one text.

    The printed option omits the keys for which is_own_movable_key is true, so that pasting it doesn't exclude them.
    """
    references = []
    for planned in keys:
        if is_own_movable_key(planned, check):
            add("These keys belong to your own users, but exist only on the source, and the plan doesn't migrate them "
                f"yet. {explain(planned, check)}", str(planned.key))
        else:
            references.append(planned.key.reference)
            add("These keys exist only on the source, and the plan neither migrates nor excludes them. "
                f"{explain(planned, check)}", str(planned.key))
    if references:
        add("To leave the keys that the plan neither migrates nor excludes on the source, repeat your 'localhsm plan' "
            "command, and append this option. Every later plan needs the option too.",
            " ".join(["--leave-key", *references]))
