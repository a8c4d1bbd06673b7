"""Creates and deletes temporary keys. No other module deletes a key.

A temporary key has the label "localhsm-migrate-OWNER" and an ID that begins with this directory's token. A key is
deleted only after a fresh list has shown both, and only while every HSM is reachable.
"""

from __future__ import annotations

import contextlib
import itertools
import secrets
from dataclasses import dataclass, field
from pathlib import Path
from typing import Sequence

from .answers import created_key
from .cluster import Cluster
from .errors import Failure, PermanentFailure
from .files import read_possibly_truncated
from .gate import Precondition
from .keys import INCONSISTENT, TAG, Key
from .ledger import Ledger
from .report import Report
from .state import Progress, pem_fingerprint
from .waiting import HSM_ATTEMPTS, Waiter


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


class TemporaryKeys:
    def __init__(self, progress: Progress, ledger: Ledger, adopted: Sequence[str], waiter: Waiter, report: Report,
                 dry_run: bool) -> None:
        self._token = progress.token
        self._own_tokens = progress.all_tokens()
        self.adopted = adopted
        self._ledger = ledger
        self._waiter = waiter
        self._report = report
        self._is_dry_run = dry_run
        self._run_id = secrets.token_hex(4)
        self._numbers = itertools.count(1)
        self._leftovers: dict[tuple[Cluster, str], str] = {}  # The owners who may have temporary keys, and why.
        self._stuck: set[tuple[Cluster, str]] = set()  # The owners for whom a cleanup has already timed out.

    def is_own(self, key: Key) -> bool:
        """Returns true if a run in this directory created the key, or if the operator adopted it."""
        return key.label == f"{TAG}-{key.owner}" and (
            key.id[:32] in self._own_tokens or len(key.id) >= 32 and key.reference in self.adopted)

    def still_exists(self, key: TemporaryKey) -> Precondition:
        """Returns the precondition for using a temporary key. If it was deleted, its reference may have been reused."""
        return Precondition("", f"Key {key.reference} on the {key.cluster.side} is this run's temporary key.",
                            lambda: key.reference in self._list(key.cluster, key.owner))

    def _list(self, cluster: Cluster, owner: str) -> dict[str, Key]:
        keys = cluster.account(owner).find_keys(f"attr.label={TAG}-{owner}")
        return {reference: key for reference, key in keys.items() if self.is_own(key)}

    @staticmethod
    def _every_hsm_responds(cluster: Cluster, owner: str) -> Precondition:
        """A temporary key on a single HSM can't be used or deleted, and an unreachable HSM would keep a deleted key."""
        def holds() -> bool:
            cluster.account(owner).require_every_hsm()
            return True

        return Precondition("", f"Every HSM of the {cluster.side} is reachable.", holds)

    # Creating keys

    def _begin(self, cluster: Cluster, owner: str) -> str:
        """Schedules the cleanup, and returns a unique ID attribute without its last digit."""
        self._leftovers[cluster, owner] = "The runbook stopped before it could delete the temporary keys."
        return f"id=0x{self._token}{self._run_id}{next(self._numbers):07x}"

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
        response = cluster.account(owner).change(*words, f"{key_id}0", "--label", f"{TAG}-{owner}",
                                                 only_if=self._every_hsm_responds(cluster, owner))
        return self._await(cluster, owner, created_key(response))

    def create_pair(self, cluster: Cluster, owner: str, words: Sequence[str]) -> tuple[TemporaryKey, TemporaryKey]:
        """Returns the public key and the private key. The command must end with the private key's attributes."""
        key_id, label = self._begin(cluster, owner), f"{TAG}-{owner}"
        response = cluster.account(owner).change(*words, f"{key_id}0", "--private-label", label, "--public-label",
                                                 label, "--public-attributes", f"{key_id}1",
                                                 only_if=self._every_hsm_responds(cluster, owner))
        return (self._await(cluster, owner, created_key(response, "public_key")),
                self._await(cluster, owner, created_key(response, "private_key")))

    def import_wrapping_key(self, cluster: Cluster, owner: str, pem: Path) -> TemporaryKey:
        """Imports the destination's public RSA key, and logs its fingerprint for auditors."""
        fingerprint = "FINGERPRINT" if self._is_dry_run else pem_fingerprint(read_possibly_truncated(pem))
        self._report.log(f"The runbook is importing a transport key for user {owner} into the {cluster.side} "
                         f"cluster. Its fingerprint is SHA-256 {fingerprint}")
        key = self.create(cluster, owner, ["key", "import", "pem", "--path", str(pem), "--key-type-class", "rsa-public",
                                           "--attributes", "wrap=true"])
        key.fingerprint = fingerprint
        return key

    def set_flag(self, key: TemporaryKey, flag: str) -> None:
        """Sets a Boolean attribute to true, and repeats the command until every HSM shows it."""
        def find_pending() -> list[TemporaryKey]:
            value = None if self._is_dry_run else self._read_back(key).settings[flag]
            if flag in key.errors and value is False:
                raise PermanentFailure(str(key.errors[flag]))  # Every HSM rejected the command.
            return [] if value is True else [key]

        def change(_: TemporaryKey) -> None:
            account = key.cluster.admin() if flag == "trusted" else key.cluster.account(key.owner)
            key.errors.pop(flag, None)
            try:
                account.change("key", "set-attribute", "--filter", key.filter, "--name", flag, "--value", "true",
                               only_if=self.still_exists(key))
            except Failure as failure:
                key.errors[flag] = failure

        if flag not in key.flags:
            self._waiter.until_done(f"Waiting for a temporary key's '{flag}' attribute to be true on every HSM",
                                    find_pending, change)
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

    def _delete(self, cluster: Cluster, owner: str, key: Key) -> None:
        """Records a failure as the reason why the key remains."""
        self._ledger.claim(key.reference)
        exists = self.still_exists(TemporaryKey(cluster, owner, key.reference))
        responds = self._every_hsm_responds(cluster, owner)
        if key.settings["trusted"] in (True, INCONSISTENT):
            with contextlib.suppress(Failure):  # If the key can't be deleted, it should at least not stay trusted.
                cluster.admin().change("key", "set-attribute", "--filter", key.filter, "--name", "trusted", "--value",
                                       "false", only_if=exists)
        try:
            cluster.account(owner).change("key", "delete", "--filter", key.filter, only_if=responds.along_with(exists))
            self._leftovers[cluster, owner] = f"The runbook couldn't confirm the deletion of key {key.reference}."
        except Failure as failure:
            self._leftovers[cluster, owner] = f"Can't delete key {key.reference}. {failure}"

    def try_to_remove(self, cluster: Cluster, owner: str) -> None:
        """Deletes the owner's temporary keys without checking the result. The next remove_all does that."""
        if self._is_dry_run:
            cluster.account(owner).change("key", "delete", "--filter", "key-reference=EACH-TEMPORARY-KEY",
                                          only_if=self._every_hsm_responds(cluster, owner))
            return
        with contextlib.suppress(Failure):
            for key in self._list(cluster, owner).values():
                self._delete(cluster, owner, key)

    def _sweep(self, cluster: Cluster, owner: str, attempts: int) -> None:
        """Succeeds only if a list from every HSM shows no temporary key."""
        def find_remaining() -> list[Key]:
            try:
                cluster.require_every_hsm()  # This fails at once in an outage, whereas a login would wait.
                for each in cluster.accounts():
                    each.resume_after_outage()
                keys = list(self._list(cluster, owner).values())
                account.require_every_hsm()
            except Failure as failure:
                self._leftovers[cluster, owner] = str(failure)
                raise
            return keys

        account = cluster.account(owner)
        if self._is_dry_run:
            self.try_to_remove(cluster, owner)
        else:
            self._waiter.until_done("Waiting for the temporary keys to be deleted", find_remaining,
                                    lambda key: self._delete(cluster, owner, key), attempts)
        account.keys = {reference: key for reference, key in account.keys.items() if not self.is_own(key)}

    def remove_all(self, clusters: Sequence[Cluster], may_wait: bool) -> None:
        """Deletes the temporary keys of this run and of earlier runs."""
        self.notice_leftovers(clusters)
        for cluster, owner in list(self._leftovers):
            try:
                self._sweep(cluster, owner, HSM_ATTEMPTS if may_wait and (cluster, owner) not in self._stuck else 2)
                del self._leftovers[cluster, owner]
            except Failure:
                self._stuck.add((cluster, owner))

    def report_leftovers(self, client_config: Path) -> None:
        for (cluster, owner), reason in self._leftovers.items():
            self._report.fail(
                f"Temporary keys with the label {TAG}-{owner} may remain on the {cluster.side} cluster. {reason} If "
                "these keys are marked as trusted, they can be used to export keys that have wrap-with-trusted=true. "
                "To delete the temporary keys, run the same command again. If one of these keys exists on only one "
                "HSM, first turn off the client's key availability check. To turn off the check, add "
                """'"options": {"disable_key_availability_check": true}' after """
                f"the cluster_id in {client_config}. Remove that setting after the run.")
