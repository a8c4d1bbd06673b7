"""The gate through which every change to a cluster or an AWS account passes.

An aws or cloudhsm-cli command either matches one of the two read-only patterns below, or runs inside Gate.change. That
method rejects every change until the preflight is over, only prints the command in a dry run, and logs the command and
its result. Other people may be working in the same account, so it also enforces three rules:

1. Every change has a precondition, which is read again just before the change, after any login, prompt, or wait.
2. A change touches only what the plan names, what this directory created, or what the operator names in an option.
3. Once an item is migrated and verified, it isn't changed again unless the operator names it with --repair.

ledger.py keeps the facts for the last two rules.

These commands don't pass through the gate, and none of them changes a cluster:
- Logging in and out, and the lists that test a login (client.py). A failed login counts toward the user's lockout.
- Printing a program's version, and the "user list" that tests interactive mode (client_checks.py).
- The list and describe commands of the shell script "collect", which final_checks.py runs with the passwords that have
  worked. "sh collect --plan DIRECTORY" prints those commands.
"""

from __future__ import annotations

import contextlib
import re
import signal
from dataclasses import dataclass, replace
from typing import Callable, Iterator, Sequence

from .errors import Failure, Fatal, Interrupted, NotSent
from .ledger import Ledger
from .report import STDERR, STDOUT, Report, write_line
from .text import printable, shell_command
from .values import Json

# With --generate-cli-skeleton, aws parses the command and sends no request.
READ_ONLY_AWS = (r"\S+ (describe-\S+|list-\S+|get-caller-identity|get-public-key|get-key-policy"
                 r"|simulate-principal-policy|\S+ --generate-cli-skeleton) ")
READ_ONLY_CLI = r"(user list|key list|cluster hsm-info|quorum token-sign list-\S+|cluster mtls (list|get)-\S+) "

# Where a response identifies the resource that was created or changed.
RESOURCE_FIELDS = (("key", "key-reference"), ("public_key", "key-reference"), ("private_key", "key-reference"),
                   ("Hsm", "HsmId"), ("Cluster", "ClusterId"), ("KeyMetadata", "Arn"))


def require_read_only(pattern: str, words: Sequence[str]) -> None:
    if not re.match(pattern, " ".join(words) + " "):
        raise Fatal(f"Internal error: '{' '.join(words[:2])}' is not a read-only command, so it was not run.")


def resources_in(response: Json) -> list[str]:
    try:
        found = [response[outer][inner] for outer, inner in RESOURCE_FIELDS]
        return [printable(value.text()) for value in found if value.exists]
    except Failure:
        return []


@dataclass(frozen=True)
class Precondition:
    item: str  # The item of the ledger that the change is for. It is empty for temporary keys and for cleanup.
    statement: str  # A sentence that says what must be true.
    holds: Callable[[], bool]  # Reads the current state from AWS or the HSMs.
    save_intent: Callable[[], None] = lambda: None  # Saves what the next run needs if the response is lost.
    save_success: Callable[[], None] = lambda: None  # Runs after the response, before a signal can end the run.
    earlier: Precondition | None = None  # Another precondition, which is checked first.

    def along_with(self, other: Precondition) -> Precondition:
        """Returns a precondition that checks this one and then the other, so put the most volatile one last."""
        return replace(other, item=self.item or other.item, earlier=self)

    def require(self, command: Sequence[str], report: Report) -> None:
        if self.earlier:
            self.earlier.require(command, report)
        problem = f"The runbook didn't run '{command[1]} {command[2]}', because"
        try:
            is_true = self.holds()
        except Failure as failure:
            raise NotSent(f"{problem} it couldn't check this precondition: {self.statement} {failure}") from None
        if not is_true:
            raise NotSent(f"{problem} this precondition is not true: {self.statement}")
        report.log(f"Checked: {self.statement}")


class Gate:
    def __init__(self, report: Report, dry_run: bool) -> None:
        self.dry_run = dry_run
        self.changes = 0  # The number of changes that this run has sent.
        self._report = report
        self._ledger: Ledger | None = None  # Set when the gate opens.
        self._is_changing = False
        self._has_deferred_signal = False
        self._ignores_signals = False

    def open(self, ledger: Ledger) -> None:
        self._report.log("The preflight is over")
        self._ledger = ledger

    def change(self, command: Sequence[str], user: str, only_if: Precondition, send: Callable[[], Json]) -> Json | None:
        """Calls send, which runs the command, and returns its response. A dry run returns None."""
        shown = shell_command(command)
        if not self._ledger:
            raise Fatal("Internal error: this command was blocked, because the preflight checks haven't finished: "
                        f"{shown}")
        if self._ledger.finished(only_if.item):
            raise NotSent(f"The runbook has already finished '{only_if.item}', and doesn't change it again.")
        if self.dry_run:
            write_line(STDOUT, f"{shown}  # as {user}" if user else shown)
            return None
        self._ledger.require_allowed_resources(command)
        only_if.require(command, self._report)
        only_if.save_intent()
        self.changes += 1
        self._report.log(f"Change {self.changes}, as {user}: {shown}" if user else f"Change {self.changes}: {shown}")
        self._is_changing = True
        try:
            response = send()
            only_if.save_success()
            resources = resources_in(response)
            for resource in resources:
                self._ledger.claim(resource)
            self._report.log(f"Result {self.changes}: done" + (f": {' '.join(resources)}" if resources else ""))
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
