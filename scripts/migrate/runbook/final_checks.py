"""Saves the final inventory for "localhsm verify", and reports the data that is missing from it."""

from __future__ import annotations

import contextlib
import json
from pathlib import Path
from typing import Callable, Sequence

from .cluster import Cluster
from .connection import KMS_USER
from .errors import Failure
from .host import Host
from .report import Report
from .signing import Signer
from .text import printable
from .values import Json

COLLECT_SECONDS_PER_USER = 3600  # collect has the same limit for one user's key list.


class FinalInventory:
    def __init__(self, directory: Path, collect: Path, host: Host, signer: Signer, report: Report,
                 is_excused: Callable[[str], bool]) -> None:
        self.directory = directory
        self._collect = collect
        self._host = host
        self._signer = signer
        self._report = report
        self._is_excused = is_excused

    def save(self, cluster: Cluster, options: Sequence[str], needs_key_store_keys: bool) -> None:
        """Runs collect, and passes it only the passwords that have worked."""
        accounts = [account for account in cluster.accounts() if account.can_log_in]
        signing_keys = self._host.scratch / cluster.side
        signing_keys.mkdir()
        for account in accounts:
            key = self._signer.key_file(cluster.id, account.name)
            if key:
                (signing_keys / f"{account.name}.pem").symlink_to(key.resolve())
        command = ["sh", str(self._collect), *cluster.selector, "--region", cluster.region, "--credentials",
                   "/dev/stdin", *options, "--signing-keys", str(signing_keys), str(self.directory / cluster.side)]
        credentials = "".join(f"{account.user.role} {account.name}:{account.password}\n" for account in accounts)
        # collect skips the users whose logins it has recorded as rejected, but these passwords have just worked.
        variables = {"XDG_STATE_HOME": str(self._host.scratch),
                     "SIGNING_KEY_PASS_PHRASE": "\n".join(self._signer.passphrases)}
        try:
            outcome = self._host.run(command, stdin=credentials, variables=variables,
                                     seconds=COLLECT_SECONDS_PER_USER * (len(accounts) + 1))
        except Failure as failure:
            self._report_gap(cluster, f"collect didn't finish. {failure}")
            return
        if outcome.status != 0:
            self._report_gaps(cluster, outcome.stderr.strip().rpartition("\n")[2], needs_key_store_keys)

    def keys_file(self, cluster: Cluster) -> Path:
        return self.directory / cluster.side / ("cluster" if cluster.is_default else cluster.id) / "keys.json"

    def _report_gap(self, cluster: Cluster, reason: str) -> None:
        self._report.fail(f"The final inventory of the {cluster.side} is incomplete, so the migration can't be "
                          "verified. Fix these problems, and run the same command again.", printable(reason))

    def _report_gaps(self, cluster: Cluster, last_message: str, needs_key_store_keys: bool) -> None:
        gaps: list[tuple[str, str]] = []
        with contextlib.suppress(Failure):
            entries = Json.load(self.directory / cluster.side / "gaps.json")["collect-gaps"].array()
            gaps = [(entry["keys-of"].text_or("").lower(), entry["reason"].text()) for entry in entries]
        for username, reason in gaps or [("", last_message or "collect failed without a message.")]:
            if username == KMS_USER:
                # While a key store is connected, only an admin can list its keys.
                if needs_key_store_keys and not cluster.find_admin():
                    self._report_gap(cluster, f"No admin could list the keys of {KMS_USER}.")
            elif not username or not self._is_excused(username):
                self._report_gap(cluster, reason)

    def record_rejected_logins(self, clusters: Sequence[Cluster]) -> None:
        """Adds each failed login to the inventory, which otherwise wouldn't show that a password doesn't work."""
        gaps = []
        for cluster in clusters:
            for account in cluster.accounts():
                if account.was_rejected and not self._is_excused(account.name):
                    self._report.fail("These users can't log in with the passwords in the credentials file.",
                                      f"{account.name} on the {cluster.side}: {account.obstacle}")
                    gaps.append({"cluster-id": cluster.id,
                                 "reason": f"the login of {account.name} failed during the migration"})
        if gaps:
            self.directory.mkdir(exist_ok=True)
            (self.directory / "logins.json").write_text(json.dumps({"collect-gaps": gaps}) + "\n")
