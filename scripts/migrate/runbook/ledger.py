"""What a run may change: the resources that it may touch, and the items that aren't finished yet.

A resource is a cluster, an HSM, a KMS key, a key, or a user, as a command names it. An item is a unit of the
migration: "cluster", "created-cluster", "kms", "user:NAME", "created-user:NAME", "confirmed-user:NAME",
"signing-key:NAME", or "key:REFERENCE". Finished items are recorded for all plans in the directory, so a new plan
doesn't restore what someone has revoked.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Callable, Sequence

from .errors import Fatal
from .keys import Key
from .options import Options
from .plan import Plan
from .report import Report
from .state import Progress, digest

CLUSTER = "cluster"  # The new cluster with its HSMs, or the change of the HSM type.
CREATED_CLUSTER = "created-cluster"  # The creation alone. It lets a later plan's run name an unfinished cluster.
KMS = "kms"  # The creation of the first KMS key. It shows that a Region was used, even if no key is finished there.
UNKNOWN = "-"
RESOURCE_OPTIONS = ("--cluster-id", "--source-cluster-id", "--destination-cluster-id", "--hsm-id", "--key-id",
                    "--username", "--filter", "--key-filter", "--payload-filter", "--wrapping-filter")


def key_item(reference: str) -> str:
    return f"key:{reference}"


def key_fingerprint(key: Key, kms_spec: str) -> str:
    """Keep this in sync with has_recorded_fingerprint() in src/lab/verify/kms.c."""
    return digest(key.key_type, key.key_class, *map(str, key.material.values()), kms_spec)[:16]


@dataclass(frozen=True)
class Finished:
    """The fields apply only to keys."""

    fingerprint: str
    new_reference: str
    proof: str


class Ledger:
    def __init__(self, plan: Plan, options: Options, progress: Progress, report: Report,
                 destination_id: Callable[[], str], find_key: Callable[[str], Key | None]) -> None:
        self.repairs = set(options.repairs)
        self._plan = plan
        self._progress = progress
        self._report = report
        self._destination_id = destination_id
        self._find_key = find_key  # Searches the source.
        self._own = set(options.adopted)
        self._planned = {plan.source.cluster_id, plan.destination.cluster_id, options.destination_cluster_id,
                         *plan.keys, *(user.spelling for user in plan.users.values())}
        lines = [line.split(" ", 4) for line in progress.shared.lines(progress.finished_record)]
        self._finished = {(fields[0], fields[1]): Finished(*fields[2:]) for fields in lines
                          if len(fields) == 5 and not progress.is_rewound}

    # Rule 2: resources

    def claim(self, resource: str) -> None:
        """Call this only with proof that this directory created the resource: a response, a saved ID, or a token."""
        self._own.add(resource)

    def owns(self, resource: str) -> bool:
        """Returns true if the resource has been claimed, or if the operator named it with --adopt."""
        return resource in self._own

    def allow_copy(self, reference: str) -> None:
        """Lets a key on the planned destination stand for the planned key whose owner, label, and type it has."""
        self._planned.add(reference)

    def require_allowed_resources(self, command: Sequence[str]) -> None:
        """Being in the plan is never enough for a resource to be deleted."""
        is_deletion = re.match(r"delete\b", command[2])
        for option, value in zip(command, command[1:]):
            resource = value.replace("key-reference=", "")
            if option in RESOURCE_OPTIONS and not self.owns(resource) and (
                    resource not in self._planned or is_deletion and option != "--cluster-id"):
                raise Fatal(f"Internal error: the command '{command[1]} {command[2]}' was blocked, because it isn't "
                            f"allowed to change {resource}.")

    # Rule 3: items

    def _place(self, item: str) -> str:
        return self._progress.marker if item == CLUSTER else self._destination_id() or UNKNOWN

    def _fingerprint(self, item: str) -> str:
        """Identifies a key of the source, because a later plan can have another key with the same reference."""
        kind, _, reference = item.partition(":")
        key = self._find_key(reference) if kind == "key" else None
        if not key or reference not in self._plan.keys:
            return UNKNOWN
        return key_fingerprint(key, self._plan.keys[reference].kms_spec)

    def recorded_fingerprint(self, reference: str, copy: str) -> str:
        """Returns the fingerprint of the key that had this reference when the copy was verified, or an empty string."""
        record = self._finished.get((self._destination_id(), key_item(reference)))
        return record.fingerprint if record and record.new_reference == copy and record.fingerprint != UNKNOWN else ""

    def finished(self, item: str) -> Finished | None:
        """Returns the item's record, unless the item is unfinished or the operator wants it repaired."""
        record = self._finished.get((self._place(item), item))
        if not record or self.repairs & {"all", item.replace("signing-key:", "user:")}:
            return None
        fingerprints = {record.fingerprint, self._fingerprint(item)}
        return record if len(fingerprints - {UNKNOWN}) < 2 else None

    def was_finished(self, item: str) -> bool:
        """Returns true if the item has a record, even if the operator wants it repaired."""
        return (self._place(item), item) in self._finished

    def other_destinations(self) -> list[str]:
        """Returns the destinations, except the current one, that earlier runs in this directory have used."""
        return sorted({place for place, item in self._finished if item != CLUSTER} - {self._destination_id(), UNKNOWN})

    def finished_copies(self, destination: str) -> dict[str, str]:
        """Maps the references of keys to the references or ARNs of their verified copies at a destination."""
        return {item.partition(":")[2]: record.new_reference for (place, item), record in self._finished.items()
                if place == destination and item.startswith("key:")}

    def reopen(self, item: str) -> None:
        """Treats a finished item as unfinished in this run, because the plan now asks for another result."""
        del self._finished[self._place(item), item]

    def finish(self, item: str, new_reference: str = UNKNOWN, proof: str = UNKNOWN) -> None:
        if not self.finished(item):
            record = self._finished[self._place(item), item] = Finished(self._fingerprint(item), new_reference, proof)
            self._progress.shared.append(self._progress.finished_record,
                                         f"{self._place(item)} {item} {record.fingerprint} {new_reference} {proof}")

    def report_difference(self, item: str) -> None:
        self._report.fail("These items were migrated and verified, and have changed since. The runbook left them as "
                          "they are, because someone may have revoked them on purpose. To migrate an item again, pass "
                          "the option that is shown for it.", f"--repair {item}")
