"""The gate through which every change to a cluster or an AWS account passes.

An aws or cloudhsm-cli command either matches one of the two read-only patterns below, or runs inside Gate.change. That
method rejects every change until the preflight is over, only prints the command in a dry run, and logs the command and
its result.

These commands don't pass through the gate, and none of them changes a cluster:
- Logging in and out (client.py). A failed login counts toward the user's lockout.
- Printing a program's version, and the "user list" that tests interactive mode (client_checks.py).
- The list and describe commands of the shell script "collect", which final_checks.py runs with the passwords that have
  worked. "sh collect --plan DIRECTORY" prints those commands.
"""

from __future__ import annotations

import contextlib
import re
import signal
from typing import Callable, Iterator, Sequence

from .errors import Failure, Fatal, Interrupted
from .report import STDERR, STDOUT, Report, write_line
from .text import printable, shell_command
from .values import Json

# With --generate-cli-skeleton, aws parses the command and sends no request.
READ_ONLY_AWS = (r"\S+ (describe-\S+|list-\S+|get-caller-identity|get-public-key|simulate-principal-policy"
                 r"|\S+ --generate-cli-skeleton) ")
READ_ONLY_CLI = r"(user list|key list|cluster hsm-info|quorum token-sign list-\S+|cluster mtls (list|get)-\S+) "

# Where a response identifies the resource that was created or changed.
RESOURCE_FIELDS = (("key", "key-reference"), ("public_key", "key-reference"), ("private_key", "key-reference"),
                   ("Hsm", "HsmId"), ("Cluster", "ClusterId"), ("KeyMetadata", "Arn"))


def require_read_only(pattern: str, words: Sequence[str]) -> None:
    if not re.match(pattern, " ".join(words) + " "):
        raise Fatal(f"Internal error: '{' '.join(words[:2])}' is not a read-only command, so it was not run.")


def resources_in(response: Json) -> str:
    try:
        found = [response[outer][inner] for outer, inner in RESOURCE_FIELDS]
        return " ".join(printable(value.text()) for value in found if value.exists)
    except Failure:
        return ""


class Gate:
    def __init__(self, report: Report, dry_run: bool) -> None:
        self.dry_run = dry_run
        self.changes = 0  # The number of changes that this run has sent.
        self._report = report
        self._is_open = False
        self._is_changing = False
        self._has_deferred_signal = False
        self._ignores_signals = False

    def open(self) -> None:
        self._report.log("The preflight is over")
        self._is_open = True

    def change(self, command: Sequence[str], user: str, send: Callable[[], Json]) -> Json | None:
        """Calls send, which runs the command, and returns its response. A dry run returns None."""
        shown = shell_command(command)
        if not self._is_open:
            raise Fatal("Internal error: this command was blocked, because the preflight checks haven't finished: "
                        f"{shown}")
        if self.dry_run:
            write_line(STDOUT, f"{shown}  # as {user}" if user else shown)
            return None
        self.changes += 1
        self._report.log(f"Change {self.changes}, as {user}: {shown}" if user else f"Change {self.changes}: {shown}")
        self._is_changing = True
        try:
            response = send()
            resources = resources_in(response)
            self._report.log(f"Result {self.changes}: done" + (f": {resources}" if resources else ""))
            return response
        except Failure as failure:
            self._report.log(f"Result {self.changes}: failed: {failure}")
            raise
        finally:
            self._is_changing = False
            if self._has_deferred_signal:
                self._has_deferred_signal = False
                raise Interrupted

    def change_this_host(self, command: Sequence[str], run: Callable[[], None]) -> None:
        """Adds another cluster to the client configuration. The preflight may do that, to check that cluster."""
        if self.dry_run:
            write_line(STDOUT, shell_command(command))
            return
        self._report.log(f"Changing the client configuration: {shell_command(command)}")
        try:
            run()
        except Failure as failure:
            self._report.log(f"Result: failed: {failure}")
            raise
        self._report.log("Result: done")

    @contextlib.contextmanager
    def handling_signals(self) -> Iterator[None]:
        """Turns the first SIGINT, SIGTERM, or SIGHUP into the exception Interrupted."""
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            if signal.getsignal(number) != signal.SIG_IGN:  # nohup ignores SIGHUP.
                signal.signal(number, self._handle_signal)
        try:
            yield
        finally:
            self.ignore_signals()

    def _handle_signal(self, _number: int, _frame: object) -> None:
        """If a change is in progress, waits for its response first, so that the result is logged."""
        if self._ignores_signals:
            return
        self.ignore_signals()
        if not self._is_changing:
            raise Interrupted
        self._has_deferred_signal = True
        write_line(STDERR, "migrate.sh: Stopping as soon as the current change has finished.")

    def ignore_signals(self) -> None:
        """Protects the cleanup from further signals."""
        self._ignores_signals = True
