"""Reports the source's protections that the script doesn't set on the destination: MFA, quorum values, and mutual TLS.

Only the users themselves can enable MFA, and the other settings would block the rest of the migration.
"""

from __future__ import annotations

import contextlib

from .cluster import Cluster
from .errors import Failure
from .plan import QUORUM_SERVICES, Plan
from .report import Report


def report_missing_mfa(source: Cluster, destination: Cluster, plan: Plan, report: Report) -> None:
    for name in plan.users:
        if source.user(name).has_mfa and destination.user(name).role and not destination.user(name).has_mfa:
            report.note(f"{name} has MFA on the source, but not on the destination. The user can enable it with "
                        "'user change-mfa token-sign'.")


def report_lower_quorum_values(source: Cluster, destination: Cluster, report: Report, must_match: bool) -> None:
    """Unless must_match is true, a value fails the run only if it is lower than the plan shows for the destination."""
    for service in QUORUM_SERVICES:
        wanted = max(source.quorum_value(service), source.planned.quorum_values[service])
        actual = destination.quorum_value(service) if wanted > 1 else wanted
        if actual < wanted:
            add_note = report.fail if must_match or actual < destination.planned.quorum_values[service] else report.note
            add_note(f"The quorum value of the '{service}' service is lower on the destination than on the source. "
                     "After the migration, run this on the destination: "
                     f"quorum token-sign set-quorum-value --service {service} --value {wanted}")


def report_trust_anchors(source: Cluster, report: Report) -> None:
    with contextlib.suppress(Failure):  # The check of the source reports a failed read.
        if source.supports_mtls and source.count_trust_anchors() > 0:
            report.note("The source has trust anchors for mutual TLS, which aren't migrated. Register them on the "
                        "destination, and set the enforcement level.")


def check_mtls_of_clone(source: Cluster, clone: Cluster, report: Report) -> None:
    """A clone of an older backup doesn't have the settings that were added later."""
    def is_enforced(cluster: Cluster) -> bool:
        return cluster.admin().read("cluster", "mtls", "get-enforcement").count("cluster") > 0

    with contextlib.suppress(Failure):  # The checks of both clusters report failed reads and logins.
        anchors = source.count_trust_anchors() if source.supports_mtls else 0
        if anchors > 0 and (clone.count_trust_anchors() < anchors or is_enforced(source) and not is_enforced(clone)):
            report.fail("The clone's mutual TLS settings are weaker than the source's. Register the source's trust "
                        "anchors on the clone, and set the enforcement level.")
