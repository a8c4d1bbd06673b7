"""Starts programs on this host. No other module starts a process, and no command line passes through a shell."""

from __future__ import annotations

import contextlib
import os
import re
import select
import signal
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Mapping, Sequence

from .errors import Failure, Silence
from .terminal import discard_input
from .text import sentence

# Child processes don't inherit these variables. SHELLOPTS could make a shell script trace its passwords.
WITHHELD_VARIABLES = ("CLOUDHSM_ROLE", "CLOUDHSM_PIN", "DESTINATION_CLOUDHSM_ROLE", "DESTINATION_CLOUDHSM_PIN",
                      "SIGNING_KEY_PASS_PHRASE", "SHELLOPTS", "CDPATH", "LOCALHSM_OUTPUT")
AWS_VARIABLES = {"AWS_PAGER": "", "AWS_CLI_AUTO_PROMPT": "off", "AWS_CLI_ERROR_FORMAT": "legacy"}

# A terminal sends these signals to all of its processes. Children block them, so that a change in progress can finish.
TERMINAL_SIGNALS = (signal.SIGINT, signal.SIGHUP)

CLIENT_LOG_LINE = re.compile(r"\d{4}-\d\d-\d\dT\S+ |thread .*panicked|note: |Error writing to log")


def sleep(seconds: float) -> None:
    """Replaces time.sleep, which fails with EINVAL in Python 3.11 when faketime has changed the clock."""
    select.select([], [], [], seconds)


@dataclass(frozen=True)
class Outcome:
    program: str
    status: int
    stdout: str
    stderr: str

    def error_message(self) -> str:
        """Quotes the first line of standard error that mentions an error, or else its last line.

        The cause of a Python traceback, which aws prints if it crashes, is always in the last line.
        """
        lines = [line for line in self.stderr.split("\n") if line.strip() and not CLIENT_LOG_LINE.match(line)]
        if "Traceback (most recent call last)" not in self.stderr:
            lines = [line for line in lines if "error" in line.lower()][:1] or lines
        if not lines:
            return f"{self.program} exited with status {self.status} and printed no error message."
        return f"{self.program} reported: {sentence(lines[-1])}"


class Process(subprocess.Popen):  # type: ignore[type-arg]  # Python 3.7 can't subscript Popen.
    """Avoids time.sleep, which Popen uses whenever it waits with a timeout. For the reason, see sleep()."""

    def wait(self, timeout: float | None = None) -> int:
        if timeout is not None:
            deadline, delay = time.monotonic() + timeout, 0.0005
            while self.poll() is None:
                if time.monotonic() >= deadline:
                    raise subprocess.TimeoutExpired(self.args, timeout)
                sleep(delay)
                delay = min(2 * delay, 0.05)
        return super().wait()


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(5)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


class Dialog:
    """A running program with pipes to its input and from its combined output."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdin and process.stdout
        self._process = process
        self._input = process.stdin
        self._output = process.stdout

    def write(self, data: bytes) -> None:
        """Raises BrokenPipeError if the program has exited."""
        while data:
            data = data[os.write(self._input.fileno(), data):]

    def read(self, seconds: float) -> bytes:
        """Returns no bytes if the output has ended or the time is up."""
        if seconds <= 0 or not select.select([self._output], [], [], seconds)[0]:
            return b""
        return os.read(self._output.fileno(), 65536)

    def close_input(self) -> None:
        self._input.close()

    def stop(self) -> None:
        self._output.close()
        stop(self._process)


class Host:
    def __init__(self, scratch: Path, time_limit: int) -> None:
        self.time_limit = time_limit  # Seconds for one command.
        self.scratch = scratch  # A private temporary directory.
        self.lock: int | None = None  # Children inherit this descriptor, so the lock lasts until the last one exits.
        self.environment = {name: value for name, value in os.environ.items() if name not in WITHHELD_VARIABLES}
        self.environment.update(AWS_VARIABLES)

    def _start(self, command: Sequence[str], variables: Mapping[str, str] | None, stdin: int, stderr: int | None,
               blocked_signals: Sequence[int] = TERMINAL_SIGNALS) -> subprocess.Popen[bytes]:
        previous_mask = signal.pthread_sigmask(signal.SIG_BLOCK, blocked_signals)
        try:
            return Process(command, stdin=stdin, stdout=subprocess.PIPE, stderr=stderr, bufsize=0,
                           env={**self.environment, **(variables or {})},
                           pass_fds=[] if self.lock is None else [self.lock])
        except OSError as error:
            raise Failure(f"Can't start {command[0]}: {error.strerror}.") from None
        except ValueError:
            raise Failure(f"Can't start {command[0]}, because an argument contains an invalid character.") from None
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, previous_mask)

    def _finish(self, process: subprocess.Popen[bytes], path: str, stdin: str, seconds: float | None) -> Outcome:
        program = os.path.basename(path)
        with process:
            try:
                stdout, stderr = process.communicate(os.fsencode(stdin), seconds or self.time_limit)
            except subprocess.TimeoutExpired:
                advice = "" if seconds else " To wait longer, pass --command-timeout."
                raise Silence(f"{program} did not finish within {seconds or self.time_limit:.0f} seconds, so it was "
                              f"stopped.{advice}") from None
            finally:
                if process.poll() is None:
                    stop(process)
        return Outcome(program, process.returncode, os.fsdecode(stdout), os.fsdecode(stderr or b""))

    def run(self, command: Sequence[str], *, stdin: str = "", variables: Mapping[str, str] | None = None,
            seconds: float | None = None) -> Outcome:
        process = self._start(command, variables, subprocess.PIPE, subprocess.PIPE)
        return self._finish(process, command[0], stdin, seconds)

    def run_on_terminal(self, command: Sequence[str], variables: Mapping[str, str], seconds: float) -> Outcome:
        """Runs a program that prompts the operator."""
        with open("/dev/tty", "rb") as terminal:
            process = self._start(command, variables, terminal.fileno(), None, blocked_signals=())
        try:
            return self._finish(process, command[0], "", seconds)
        except Silence:
            discard_input()
            raise

    def start_dialog(self, command: Sequence[str]) -> Dialog:
        return Dialog(self._start(command, None, subprocess.PIPE, subprocess.STDOUT))

    def output(self, *command: str, stdin: str = "") -> str:
        """Runs a program that must succeed, and returns its standard output."""
        outcome = self.run(command, stdin=stdin)
        if outcome.status != 0:
            raise Failure(outcome.error_message())
        return outcome.stdout

    def version(self, *command: str) -> str:
        """Returns everything that a version command prints, or an empty string if the program doesn't run."""
        with contextlib.suppress(Failure):
            outcome = self.run(command)
            return outcome.stdout + outcome.stderr
        return ""
