"""Checks that the destination's keys and services can be used, and notes keys that are stricter than the originals.

"localhsm verify" applies the same rules to the same inventory.
"""

from __future__ import annotations

from typing import Callable, Iterable, Mapping

from .cluster import Cluster
from .connection import ADMIN, CRYPTO_USER
from .errors import Failure
from .keys import UNRELIABLE_FLAG, Key, differences, stricter_settings
from .plan import QUORUM_SERVICES, Plan
from .report import Report
from .results import MIGRATED, Results
from .text import listing

UNUSABLE_KEYS = "These keys are unusable on the destination until enough approvers have registered a signing key there."


def describe_shortage(cluster: Cluster, candidates: Iterable[str], role: str, required: int) -> str:
    """Explains why a quorum can't be met, or returns "" if it can. A locked user can still sign."""
    users = {name: cluster.user(name) for name in candidates if cluster.user(name).role == role}
    unregistered = [name for name, user in users.items() if not user.is_registered]
    registered = len(users) - len(unregistered)
    if required < 2 or registered >= required:
        return ""
    advice = ("These users can register a signing key on the destination with 'user change-quorum token-sign "
              f"register': {listing(unregistered)}." if unregistered else
              "No additional users are eligible to approve these operations.")
    return (f"Each operation requires {required} approvals, but only {registered} of the eligible approvers have "
            f"registered a signing key. {advice}")


def check_services(destination: Cluster, fail: Callable[[str], None]) -> None:
    try:
        values = destination.quorum_values()
    except Failure as failure:
        fail(f"{failure} Run the same command again.")
        return
    for service in QUORUM_SERVICES:
        shortage = describe_shortage(destination, destination.users, ADMIN, values[service])
        if shortage:
            fail(f"Admins on the destination can't approve operations for the '{service}' quorum service. {shortage}")


def check_hsm_count(destination: Cluster, hsms_before: int, fail: Callable[[str], None]) -> None:
    if len(destination.description.hsms) == 1 and hsms_before > 1:
        fail("The destination has only one HSM. By default, clients can use a key only if at least two HSMs have it. "
             "Add an HSM, and run the same command again.")


def describe_key_shortage(destination: Cluster, key: Key) -> str:
    return describe_shortage(destination, (key.owner, *key.shared_users), CRYPTO_USER, key.highest_quorum)


def check_approvers(destination: Cluster, keys: Iterable[Key], fail: Callable[[str, str], None]) -> None:
    for key in keys:
        shortage = describe_key_shortage(destination, key)
        if shortage:
            fail(UNUSABLE_KEYS, f"{key}: {shortage}")


def check_keys(destination: Cluster, copies: Mapping[str, Key], carried: Iterable[str], plan: Plan, results: Results,
               report: Report) -> None:
    """The references in carried are of required keys that a backup or AWS migrated, and that have no result row."""
    for row in results.having(MIGRATED):
        planned, copy = plan.keys[row.reference].key, copies.get(row.new_reference)
        if not copy:
            continue
        stricter = stricter_settings(planned, copy)
        if stricter:
            report.note("These keys allow fewer operations on the destination than on the source. Make sure that your "
                        "applications don't need the operations that are no longer allowed.",
                        f"{copy} ({listing(stricter)})")
        if row.method in ("restore", "replicate", "in-place") and UNRELIABLE_FLAG in differences(planned.origin,
                                                                                                 copy.origin):
            report.note("The 'never-extractable' attribute of these keys differs from the original's. No user can "
                        "change that attribute, so no action is required.", str(copy))
        shortage = describe_key_shortage(destination, copy)
        if shortage:
            results.fail(row, f"The key is unusable on the destination. {shortage}")
            report.fail(UNUSABLE_KEYS, f"{row}: {shortage}")
    check_approvers(destination, (copies[reference] for reference in carried if reference in copies), report.fail)
