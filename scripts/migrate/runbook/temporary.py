"""Creates and deletes temporary keys. No other module deletes a key.

A temporary key has the label "localhsm-migrate-OWNER" and an ID that begins with the migration's marker. A key is
deleted only after a fresh list has shown both, and only while every HSM is reachable.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import itertools
import secrets
from dataclasses import dataclass, field
from pathlib import Path
from typing import Sequence

from .answers import created_key
from .cluster import Cluster
from .errors import Failure, PermanentFailure
from .keys import INCONSISTENT, TAG, Key
from .report import Report
from .state import Progress
from .waiting import Waiter


@dataclass
class TemporaryKey:
    cluster: Cluster
    owner: str
    reference: str
    fingerprint: str = ""  # For an imported public key, the SHA-256 digest of its DER encoding.
    flags: set[str] = field(default_factory=set)  # The attributes that set_flag has set on every HSM.
    errors: dict[str, Failure] = field(default_factory=dict)  # The last failed attempt to set each attribute.

    @property
    def filter(self) -> str:
        return f"key-reference={self.reference}"


def pem_fingerprint(path: Path) -> str:
    try:
        return hashlib.sha256(base64.b64decode(path.read_text().split("-----")[2])).hexdigest()
    except (OSError, ValueError, IndexError):
        raise Failure(f"Can't read the public wrapping key in {path}.") from None


class TemporaryKeys:
    def __init__(self, progress: Progress, waiter: Waiter, report: Report, dry_run: bool) -> None:
        self._marker = progress.marker
        self._own_markers = progress.all_markers()
        self._waiter = waiter
        self._report = report
        self._is_dry_run = dry_run
        self._run_id = secrets.token_hex(4)
        self._numbers = itertools.count(1)
        self._leftovers: dict[tuple[Cluster, str], str] = {}  # The owners who may have temporary keys, and why.

    def is_own(self, key: Key) -> bool:
        """Returns true if this run, or an earlier run in the same directory, created the key."""
        return key.label == f"{TAG}-{key.owner}" and key.id[:32] in self._own_markers

    def _list(self, cluster: Cluster, owner: str) -> dict[str, Key]:
        return cluster.account(owner).find_keys(f"attr.label={TAG}-{owner}")

    # Creating keys

    def _begin(self, cluster: Cluster, owner: str) -> str:
        """Schedules the cleanup, and returns a unique ID attribute without its last digit."""
        self._leftovers[cluster, owner] = "The runbook stopped before it could delete the temporary keys."
        return f"id=0x{self._marker}{self._run_id}{next(self._numbers):07x}"

    def _await(self, cluster: Cluster, owner: str, reference: str) -> TemporaryKey:
        key = TemporaryKey(cluster, owner, reference)
        if not self._is_dry_run:
            self._waiter.for_hsms("Waiting for AWS to synchronize a temporary key", lambda: self._read_back(key))
        return key

    def _read_back(self, key: TemporaryKey) -> Key:
        listed = self._list(key.cluster, key.owner).get(key.reference)
        if not listed or not listed.is_on_every_hsm:
            raise Failure(f"The temporary key {key.reference} is not on every HSM in the {key.cluster.side} cluster.")
        return listed

    def create(self, cluster: Cluster, owner: str, words: Sequence[str]) -> TemporaryKey:
        """Runs a command that creates one key. The command must end with a list of attributes."""
        key_id = self._begin(cluster, owner)
        response = cluster.account(owner).change(*words, f"{key_id}0", "--label", f"{TAG}-{owner}")
        return self._await(cluster, owner, created_key(response))

    def create_pair(self, cluster: Cluster, owner: str, words: Sequence[str]) -> tuple[TemporaryKey, TemporaryKey]:
        """Returns the public key and the private key. The command must end with the private key's attributes."""
        key_id, label = self._begin(cluster, owner), f"{TAG}-{owner}"
        response = cluster.account(owner).change(*words, f"{key_id}0", "--private-label", label, "--public-label",
                                                 label, "--public-attributes", f"{key_id}1")
        return (self._await(cluster, owner, created_key(response, "public_key")),
                self._await(cluster, owner, created_key(response, "private_key")))

    def import_wrapping_key(self, cluster: Cluster, owner: str, pem: Path) -> TemporaryKey:
        """Imports the destination's public RSA key, and logs its fingerprint for auditors."""
        fingerprint = "FINGERPRINT" if self._is_dry_run else pem_fingerprint(pem)
        self._report.log(f"The runbook is importing a transport key for user {owner} into the {cluster.side} "
                         f"cluster. Its fingerprint is SHA-256 {fingerprint}")
        key = self.create(cluster, owner, ["key", "import", "pem", "--path", str(pem), "--key-type-class", "rsa-public",
                                           "--attributes", "wrap=true"])
        key.fingerprint = fingerprint
        return key

    def set_flag(self, key: TemporaryKey, flag: str) -> None:
        """Sets a Boolean attribute to true, and repeats the command until every HSM shows it."""
        def check_and_set() -> None:
            value = None if self._is_dry_run else self._read_back(key).settings[flag]
            if value is True:
                return
            if flag in key.errors and value != INCONSISTENT:
                raise PermanentFailure(str(key.errors[flag]))  # Every HSM rejected the command.
            account = key.cluster.admin() if flag == "trusted" else key.cluster.account(key.owner)
            try:
                key.errors.pop(flag, None)
                account.change("key", "set-attribute", "--filter", key.filter, "--name", flag, "--value", "true")
            except Failure as failure:
                key.errors[flag] = failure
            raise Failure(f"The '{flag}' attribute of temporary key {key.reference} isn't yet true on every HSM in the "
                          f"{key.cluster.side} cluster.")

        if flag not in key.flags:
            self._waiter.for_hsms(f"Waiting for a temporary key's '{flag}' attribute to be true on every HSM",
                                  check_and_set)
            key.flags.add(flag)

    # Deleting keys

    def suspect(self, cluster: Cluster, owner: str) -> None:
        """Schedules a cleanup, because this owner appears to have temporary keys from an earlier run."""
        self._leftovers.setdefault((cluster, owner), "An earlier run didn't delete the temporary keys.")

    def notice_leftovers(self, clusters: Sequence[Cluster]) -> None:
        """Searches the most recent key lists for temporary keys."""
        for cluster in clusters:
            for account in cluster.accounts():
                if any(map(self.is_own, account.keys.values())):
                    self.suspect(cluster, account.name)

    def _delete(self, cluster: Cluster, key: Key) -> None:
        owner = cluster.account(key.owner)
        if key.settings["trusted"] in (True, INCONSISTENT):
            with contextlib.suppress(Failure):  # If the key can't be deleted, it should at least not stay trusted.
                cluster.admin().change("key", "set-attribute", "--filter", key.filter, "--name", "trusted", "--value",
                                       "false")
        # An unreachable HSM would keep the key, and the client doesn't delete a key that is on only one HSM.
        owner.require_every_hsm()
        owner.change("key", "delete", "--filter", key.filter)

    def _delete_listed_keys(self, cluster: Cluster, owner: str) -> str:
        """Deletes the owner's temporary keys. Returns "" if there were none, and otherwise a status message."""
        if self._is_dry_run:
            cluster.account(owner).change("key", "delete", "--filter", "key-reference=EACH-TEMPORARY-KEY")
            return ""
        problem = ""
        for key in filter(self.is_own, self._list(cluster, owner).values()):
            try:
                self._delete(cluster, key)
                problem = problem or (f"The runbook sent the command to delete key {key.reference}, but hasn't "
                                      "confirmed the deletion yet.")
            except Failure as failure:
                problem = f"Can't delete key {key.reference}. {failure}"
        return problem

    def try_to_remove(self, cluster: Cluster, owner: str) -> None:
        """Deletes the owner's temporary keys without checking the result. The next remove_all does that."""
        with contextlib.suppress(Failure):
            self._delete_listed_keys(cluster, owner)

    def _sweep(self, cluster: Cluster, owner: str) -> None:
        """Succeeds only if a list from every HSM shows no temporary key."""
        problem = self._delete_listed_keys(cluster, owner)
        if problem:
            raise Failure(problem)
        account = cluster.account(owner)
        if not self._is_dry_run:
            account.require_every_hsm()
        account.keys = {reference: key for reference, key in account.keys.items() if not self.is_own(key)}

    def remove_all(self, clusters: Sequence[Cluster]) -> None:
        """Deletes the temporary keys of this run and of earlier runs."""
        self.notice_leftovers(clusters)
        for cluster, owner in list(self._leftovers):
            try:
                self._waiter.for_hsms("Waiting for the temporary keys to be deleted",
                                      lambda: self._sweep(cluster, owner))
                del self._leftovers[cluster, owner]
            except Failure as failure:
                self._leftovers[cluster, owner] = str(failure)

    def report_leftovers(self, client_config: Path) -> None:
        for (cluster, owner), reason in self._leftovers.items():
            self._report.fail(
                f"Temporary keys with the label {TAG}-{owner} may remain on the {cluster.side} cluster. {reason} If "
                "these keys are marked as trusted, they can be used to export keys that have wrap-with-trusted=true. "
                "To delete the temporary keys, run the same command again. If one of these keys exists on only one "
                "HSM, first turn off the client's key availability check. To turn off the check, add "
                """'"options": {"disable_key_availability_check": true}' after """
                f"the cluster_id in {client_config}. Remove that setting after the run.")
