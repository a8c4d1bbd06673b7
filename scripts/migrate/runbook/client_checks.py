"""Finds out how this host's cloudhsm-cli is configured, and whether its interactive mode is usable and safe."""

from __future__ import annotations

import contextlib
import os
import secrets
import time
from pathlib import Path
from typing import Iterator

from .client import Client
from .client_config import read_client_config
from .cluster import Cluster
from .errors import Failure, NoResponse
from .keys import TAG
from .report import Level, Report

XDG_DIRECTORIES = {"XDG_STATE_HOME": "~/.local/state", "XDG_DATA_HOME": "~/.local/share", "XDG_CACHE_HOME": "~/.cache",
                   "XDG_CONFIG_HOME": "~/.config"}
HISTORY_PATTERNS = ("*[Hh]ist*", "*cloudhsm*", "*cloudhsm*/*[Hh]ist*")


def check_source_is_configured(source: Cluster, client: Client, report: Report) -> None:
    if not os.access(client.config_path, os.R_OK):
        return
    # "configure-cli -a" configures one cluster without an ID. Its addresses show which cluster it is.
    unnamed = read_client_config(client.config_path).get("")
    source.is_default = unnamed is not None and any(hsm.address in unnamed.addresses for hsm in source.description.hsms)
    if source.configuration():
        return
    try:
        source.list_users()
    except Failure:
        report.finding(Level.STOP, f"The client configuration {client.config_path} doesn't include the source. Add it "
                       f"with 'configure-cli add-cluster --cluster-id {source.id}'.")


def possible_history_files(config_directory: Path) -> Iterator[Path]:
    places = [".", os.environ.get("TMPDIR") or "/tmp", "~"]
    places += [f"{config_directory}/{relative}" for relative in (".", "..", "../run")]
    places += [os.environ.get(variable) or default for variable, default in XDG_DIRECTORIES.items()]
    for place in places:
        for pattern in HISTORY_PATTERNS:
            with contextlib.suppress(OSError):
                yield from (path for path in Path(os.path.expanduser(place)).glob(pattern)
                            if ".log" not in path.suffixes)


def find_history_file(source: Cluster, client: Client) -> Path | None:
    """Sends a unique word through a session, and returns a file that contains it. Passwords would end up there too."""
    word, started = f"{TAG}-{secrets.token_hex(4)}", time.time()
    with contextlib.suppress(Failure):
        client.read_through_pipe(source.selector, ["user", "list", "--help", word])
    for path in possible_history_files(client.config_path.parent):
        with contextlib.suppress(OSError):
            # The margin allows for coarse file times and for a file server's clock.
            if path.is_file() and path.stat().st_mtime > started - 60 and word.encode() in path.read_bytes():
                return path
    return None


def test_session(source: Cluster, client: Client, seconds: float) -> tuple[bool, bool]:
    """Returns whether the client responds immediately to piped commands, and whether they can contain quotes."""
    with contextlib.closing(client.start_session(source.selector)) as session:
        try:
            session.ask(["user", "list"], seconds)
        except NoResponse:
            return False, False
        except Failure:
            pass  # An error is a response too.
        try:
            session.send_line("user 'list'")
            session.receive()
        except Failure:
            return True, False
        return True, True


def test_interactive_mode(source: Cluster, client: Client) -> None:
    """Sets client.capabilities, using only commands that require no login."""
    capabilities = client.capabilities
    problem = ("Interactive sessions are unavailable, because cloudhsm-cli doesn't respond to commands that are piped "
               "to its standard input.")
    started = time.monotonic()
    try:
        source.read("user", "list")
    except Failure:
        problem = "Interactive sessions are unavailable, because the source doesn't respond."
    seconds = 5 + 3 * (time.monotonic() - started)
    responds, capabilities.supports_quotes = test_session(source, client, seconds)
    capabilities.session_problem = None if responds else problem
    with contextlib.suppress(Failure):
        capabilities.accepts_piped_input = responds or "error_code" in client.read_through_pipe(
            source.selector, ["user", "list"], seconds)
    history = find_history_file(source, client) if capabilities.accepts_piped_input else None
    if history:
        capabilities.accepts_piped_input = False
        capabilities.session_problem = ("Interactive sessions are unsafe, because cloudhsm-cli saves interactive "
                                        f"commands, including passwords, in the history file {history}.")


def check_sessions(source: Cluster, client: Client, report: Report, single_commands: bool) -> None:
    if single_commands:
        client.capabilities.session_problem = "The --single-commands option disables interactive sessions."
        return
    test_interactive_mode(source, client)
    if not client.capabilities.has_sessions:
        report.say(f"{client.capabilities.session_problem} The runbook will log in separately for each command, which "
                   "is slower.")
