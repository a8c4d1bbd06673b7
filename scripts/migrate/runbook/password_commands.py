"""Sends a command that sets a password. The password never becomes a process argument, which other users could read."""

from __future__ import annotations

from typing import Sequence

from .client import Client, Login, login_variables, parse_outcome
from .gate import Gate, Precondition
from .host import Host
from .report import Report
from .session import is_plain
from .values import Json

TYPING_SECONDS = 1800


class PasswordCommands:
    def __init__(self, cli: str, client: Client, host: Host, gate: Gate, report: Report) -> None:
        self._cli = cli
        self._client = client
        self._host = host
        self._gate = gate
        self._report = report

    def run(self, selector: Sequence[str], logins: Sequence[Login], words: Sequence[str], password: str,
            only_if: Precondition) -> None:
        """Uses the best way that this host's cloudhsm-cli supports. There is at most one login."""
        capabilities, with_password = self._client.capabilities, [*words, f"--password={password}"]
        user = logins[0].username if logins else "nobody"
        if self._gate.dry_run or capabilities.has_sessions:
            self._client.change(selector, logins, with_password, only_if)
        elif capabilities.accepts_piped_input and is_plain(password, *(login.password for login in logins)):
            self._gate.change(["cloudhsm-cli", *with_password, *selector], user, only_if,
                              lambda: self._pipe_whole_session(selector, logins, with_password))
            self._report.log("The runbook didn't read cloudhsm-cli's response to this command. It will check the "
                             "result with 'user list' instead.")
        else:
            self._report.say(f"'cloudhsm-cli {' '.join(words)}' will now prompt for the new password. Type the "
                             "password that is in the credentials file.")
            self._gate.change(["cloudhsm-cli", *words, *selector], user, only_if, lambda: parse_outcome(
                self._host.run_on_terminal([self._cli, *words, *selector], login_variables(logins), TYPING_SECONDS)))

    def _pipe_whole_session(self, selector: Sequence[str], logins: Sequence[Login], words: Sequence[str]) -> Json:
        """Works with a client that withholds its responses until its input ends."""
        lines = [f"login --username {login.username} --role {login.role} --password={login.password}"
                 for login in logins]
        self._host.run([self._cli, "interactive", *selector], stdin="\n".join([*lines, " ".join(words), "quit\n"]))
        return Json(None, "The response from cloudhsm-cli")
