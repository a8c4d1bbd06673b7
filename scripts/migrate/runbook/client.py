"""Sends commands to cloudhsm-cli: in an interactive session where possible, and otherwise in a process of their own.

In each method, "selector" contains the arguments that select the cluster, and "logins" contains the users to run the
command as: none, one, or for a replication, one user on each cluster.
"""

from __future__ import annotations

import contextlib
import re
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Sequence

from .answers import read_response
from .errors import Failure, LostLogin, NoResponse, NotSent, Silence, Throttled
from .gate import READ_ONLY_CLI, Gate, Precondition, require_read_only
from .guards import Programs
from .host import Host, Outcome, sleep
from .session import Session, is_plain, is_quotable
from .signing import Signer
from .values import Json
from .waiting import Waiter

APPROVAL_OPTIONS = {"--approval", "--payload-approval"}
# A quorum token is valid only in the session that generated it, and other users could read a password in an argument.
SESSION_ONLY_OPTIONS = {"--token", "--signed-token", "--password", *APPROVAL_OPTIONS}
# These commands are harmless if they run twice, so they are sent again if their response is lost.
REPEATABLE = re.compile("key (wrap|generate-file|set-attribute|replicate) |crypto sign ")
# After a lost login, these are sent again too. A user's precondition shows whether the first attempt had an effect.
REPEATABLE_AFTER_LOGIN = re.compile(f"{REPEATABLE.pattern}|user (create|replicate) |quorum token-sign generate ")
# For each role, a read-only command that requires a login.
LOGIN_TESTS = {"admin": ("quorum", "token-sign", "list"), "crypto-user": ("key", "list", "--max-items", "1")}
MFA_TOKEN_SECONDS = 30


@dataclass(frozen=True)
class Login:
    side: str
    selector: tuple[str, ...]
    username: str
    role: str
    password: str = field(repr=False)
    mfa_key: Path | None


class LoginFailed(Failure):
    def __init__(self, login: Login, cause: Failure) -> None:
        super().__init__(str(cause))
        self.login = login
        self.cause = cause
        self.command_failure: Failure | None = None  # Set if the command was sent, and so may have taken effect.


@dataclass
class Capabilities:
    """What this host's cloudhsm-cli supports. client_checks.py finds out."""

    session_problem: str | None = "Interactive sessions haven't been tested yet."  # Why sessions can't be used.
    accepts_piped_input: bool = False  # True even if the client withholds its responses until the input ends.
    supports_quotes: bool = False
    supports_quoted_spaces: bool | None = None  # Testing this requires a login, so it follows the first one.

    @property
    def has_sessions(self) -> bool:
        return self.session_problem is None


def requires_session(words: Sequence[str]) -> bool:
    return any(word.partition("=")[0] in SESSION_ONLY_OPTIONS for word in words)


def session_slot(logins: Sequence[Login]) -> tuple[str, ...]:
    return tuple(f"{login.side} {login.role}" for login in logins)


def login_variables(logins: Sequence[Login]) -> dict[str, str]:
    variables = {}
    for prefix, login in zip(("CLOUDHSM", "DESTINATION_CLOUDHSM"), logins):
        variables[f"{prefix}_ROLE"] = login.role
        variables[f"{prefix}_PIN"] = f"{login.username}:{login.password}"
    return variables


def arguments(selector: Sequence[str], logins: Sequence[Login], words: Sequence[str]) -> list[str]:
    """A command for two clusters needs no selector, because it has its own options for their IDs."""
    return [*words, *(selector if len(logins) < 2 else ())]


def parse_outcome(outcome: Outcome) -> Json:
    try:
        return read_response(outcome.stdout.split("\n"), [])
    except Silence:
        raise NoResponse(outcome.error_message()) from None


def is_safe_to_quote(*words: str) -> bool:
    """It is not known how AWS's client treats quotation marks and backslashes inside quotation marks."""
    return is_quotable(*words) and not re.search(r"""['"\\]""", "".join(words))


class Client:
    def __init__(self, host: Host, programs: Programs, gate: Gate, waiter: Waiter, signer: Signer) -> None:
        self.capabilities = Capabilities()
        self.config_path = programs.client_config
        self.remarks = ""  # What the client printed in addition to the response of its last login or process.
        self._host = host
        self._cli = programs.cli
        self._gate = gate
        self._waiter = waiter
        self._signer = signer
        self._sessions: dict[tuple[str, ...], tuple[Sequence[Login], Session]] = {}

    # Commands

    def read(self, selector: Sequence[str], logins: Sequence[Login], words: Sequence[str]) -> Json:
        require_read_only(READ_ONLY_CLI, words)
        try:
            with contextlib.suppress(LostLogin):  # The second attempt logs in again.
                return self._waiter.retry(lambda: self._send(selector, logins, words))
            return self._waiter.retry(lambda: self._send(selector, logins, words))
        except Failure as failure:
            self._check_logins_after(failure, logins, words)
            raise

    def change(self, selector: Sequence[str], logins: Sequence[Login], words: Sequence[str], only_if: Precondition,
               retry: bool = True) -> Json | None:
        """Runs a command through the gate. If retry is true, repeats the command while the HSM is busy."""
        def attempt() -> Json | None:
            if not self._gate.dry_run and self._uses_session(logins, words):
                self._session(selector, logins)  # A login can take long, so it precedes the precondition.
            return self._gate.change(["cloudhsm-cli", *arguments(selector, logins, words)],
                                     logins[-1].username if logins else "nobody", only_if,
                                     lambda: self._send(selector, logins, words))

        try:
            try:
                return self._waiter.retry(attempt) if retry else attempt()
            except NoResponse:
                if not (REPEATABLE.match(" ".join(words)) and not requires_session(words)
                        and self._uses_session(logins, words)):
                    raise
            except LostLogin:
                if not REPEATABLE_AFTER_LOGIN.match(" ".join(words)) or APPROVAL_OPTIONS.intersection(words):
                    raise
            return self._waiter.retry(attempt)
        except Failure as failure:
            self._check_logins_after(failure, logins, words)
            raise

    def _send(self, selector: Sequence[str], logins: Sequence[Login], words: Sequence[str]) -> Json:
        if not self._uses_session(logins, words):
            return self._run_process(selector, logins, words)
        session = self._session(selector, logins)
        try:
            return session.ask(words)
        except Failure as failure:
            if isinstance(failure, (Throttled, NoResponse)) or self.is_logged_in(logins):
                raise
            session.close()
            raise LostLogin(str(failure)) from None

    def _check_logins_after(self, failure: Failure, logins: Sequence[Login], words: Sequence[str]) -> None:
        """A separate process doesn't show whether its login or its command failed, so this tests each login alone."""
        if isinstance(failure, (Throttled, LoginFailed, NotSent)) or self._uses_session(logins, words):
            return
        try:
            for login in logins:
                self.log_in(login)
        except LoginFailed as failed:
            failed.command_failure = failure
            raise

    # Choosing between a session and a process

    def _can_log_in_to_session(self, login: Login) -> bool:
        """If this is false, the password is passed in the environment, except for commands that require a session."""
        capabilities = self.capabilities
        return capabilities.has_sessions and (
            is_plain(login.password) or capabilities.supports_quotes and is_safe_to_quote(login.password))

    def _test_quoted_spaces(self, session: Session) -> None:
        try:
            self._waiter.retry(lambda: session.ask(["key", "list", "--filter", "attr.label=localhsm-migrate $no #key"]))
            self.capabilities.supports_quoted_spaces = True
        except Failure:
            self.capabilities.supports_quoted_spaces = False

    def _uses_session(self, logins: Sequence[Login], words: Sequence[str]) -> bool:
        if requires_session(words) or any(login.mfa_key for login in logins):
            return True
        if not logins or not all(map(self._can_log_in_to_session, logins)):
            return False
        return is_plain(*words) or bool(self.capabilities.supports_quoted_spaces) and is_safe_to_quote(*words)

    # Separate processes

    def _run_process(self, selector: Sequence[str], logins: Sequence[Login], words: Sequence[str]) -> Json:
        outcome = self._host.run([self._cli, *arguments(selector, logins, words)], variables=login_variables(logins))
        self.remarks = outcome.stderr
        return parse_outcome(outcome)

    def read_through_pipe(self, selector: Sequence[str], words: Sequence[str], seconds: float | None = None) -> str:
        """Sends a session with one read-only command all at once, and returns everything that the client printed."""
        require_read_only(READ_ONLY_CLI, words)
        outcome = self._host.run([self._cli, "interactive", *selector], seconds=seconds,
                                 stdin=f"{' '.join(words)}\nquit\n")
        return outcome.stdout + outcome.stderr

    # Sessions and logins

    def log_in(self, login: Login) -> None:
        """Tests a login, and raises LoginFailed if it doesn't work."""
        self.remarks = ""
        if login.mfa_key or self._can_log_in_to_session(login):
            self._session(login.selector, [login], may_reuse=False)
            return
        try:
            self._waiter.retry(lambda: self._run_process(login.selector, [login], ["key", "list", "--max-items", "1"]))
        except Failure as failure:
            raise LoginFailed(login, failure) from None

    def is_logged_in(self, logins: Sequence[Login]) -> bool:
        """Tests the session that these users last used. AWS's message for a lost login is unknown."""
        _, session = self._sessions[session_slot(logins)]
        try:
            for login in logins:
                with contextlib.suppress(Throttled):
                    session.ask([*LOGIN_TESTS[login.role], *login.selector])
        except Failure:
            return False
        return True

    def start_session(self, selector: Sequence[str]) -> Session:
        dialog = self._host.start_dialog([self._cli, "interactive", *selector])
        return Session(dialog, self.capabilities.supports_quotes, self._host.time_limit)

    def _session(self, selector: Sequence[str], logins: Sequence[Login], may_reuse: bool = True) -> Session:
        """Returns a logged-in session. Each cluster has at most one for an admin and one for a crypto user."""
        slot = session_slot(logins)
        if slot in self._sessions:
            current_logins, session = self._sessions[slot]
            if may_reuse and session.is_open and current_logins == logins:
                return session
            session.close()
        if not self.capabilities.has_sessions:
            raise Failure("This step requires an interactive cloudhsm-cli session. "
                          f"{self.capabilities.session_problem}")
        session = self.start_session(selector)
        self._sessions[slot] = logins, session
        for login in logins:
            try:
                self._send_login(session, login)
            except Failure as failure:
                session.close()
                raise LoginFailed(login, failure) from None
        self.remarks = "\n".join(session.remarks)
        if logins and self.capabilities.supports_quotes and self.capabilities.supports_quoted_spaces is None:
            self._test_quoted_spaces(session)
        return session if session.is_open else self._session(selector, logins)

    def _send_login(self, session: Session, login: Login) -> None:
        words = ["login", *login.selector, "--username", login.username, "--role", login.role,
                 f"--password={login.password}"]
        if not login.mfa_key:
            self._waiter.retry(lambda: session.ask(words))
            return
        token = self._host.scratch / "mfa.json"
        if token.exists():
            token.unlink()
        session.send([*words, "mfa-token-sign", "--token", str(token)])
        deadline = time.monotonic() + MFA_TOKEN_SECONDS
        while time.monotonic() < deadline:
            sleep(0.1)
            if token.exists() and token.stat().st_size > 0:
                self._signer.sign_token_file(token, login.mfa_key)
                break
        session.ask([])  # The client prompts for the signed file. An empty line selects the same file.

    def close_sessions(self) -> None:
        while self._sessions:
            _, (_, session) = self._sessions.popitem()
            session.close()
