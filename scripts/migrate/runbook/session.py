"""One "cloudhsm-cli interactive" process. It receives one command at a time, and passwords only through its pipe."""

from __future__ import annotations

import collections
import contextlib
import os
import re
import shlex
import time
from typing import Iterator, Sequence

from .answers import read_response
from .errors import Failure, NoResponse, Silence
from .host import Dialog
from .values import Json


def is_plain(*words: str) -> bool:
    """Returns true if a session accepts the words without quotation marks."""
    return bool(re.fullmatch(r"[A-Za-z0-9_=./:,+@%!-]*", "".join(words)))


def is_quotable(*words: str) -> bool:
    """Returns false for control characters, and for surrogates that don't represent a byte."""
    return not re.search(r"[\x00-\x1f\x7f\ud800-\udc7f\udd00-\udfff]", "".join(words))


class Session:
    def __init__(self, dialog: Dialog, supports_quotes: bool, time_limit: int) -> None:
        self.is_open = True
        self.remarks: list[str] = []  # The lines that the client printed in addition to its last response.
        self._dialog = dialog
        self._supports_quotes = supports_quotes
        self._time_limit = time_limit
        self._lines: collections.deque[str] = collections.deque()
        self._partial_line = b""
        self._sent_password = False

    def ask(self, words: Sequence[str], seconds: float | None = None) -> Json:
        self.send(words)
        return self.receive(seconds)

    def send(self, words: Sequence[str]) -> None:
        if not is_plain(*words) and not (self._supports_quotes and is_quotable(*words)):
            raise Failure("A label, path, or password contains characters that an interactive cloudhsm-cli session "
                          "can't accept.")
        if words:  # An empty line continues the previous command.
            self._sent_password = any(word.startswith("--password") for word in words)
        self.send_line(" ".join(word if is_plain(word) else shlex.quote(word) for word in words))

    def send_line(self, line: str) -> None:
        try:
            self._dialog.write(os.fsencode(f"{line}\n"))
        except BrokenPipeError:
            self.close()
            raise Silence("The cloudhsm-cli session ended unexpectedly.") from None

    def receive(self, seconds: float | None = None) -> Json:
        self.remarks = []
        try:
            return read_response(self._read_lines(seconds or self._time_limit), self.remarks)
        except NoResponse as failure:
            # The response might still arrive, and would be mistaken for the response to the next command.
            self.close(seconds=0.1)
            if self._sent_password and not isinstance(failure, Silence):  # A usage error can quote any part of a line.
                raise NoResponse("cloudhsm-cli rejected the command. The error message isn't shown, because it may "
                                 "contain part of a password.") from None
            raise

    def _read_lines(self, seconds: float) -> Iterator[str]:
        """Yields lines until the output ends or the time is up."""
        deadline = time.monotonic() + seconds
        while True:
            while self._lines:
                yield self._lines.popleft()
            data = self._dialog.read(deadline - time.monotonic())
            if not data:
                return
            complete, newline, self._partial_line = (self._partial_line + data).rpartition(b"\n")
            if newline:
                self._lines.extend(os.fsdecode(complete).split("\n"))

    def close(self, seconds: float = 5) -> None:
        """Asks the client to quit, and stops it if it hasn't exited in time."""
        if not self.is_open:
            return
        self.is_open = False
        with contextlib.suppress(BrokenPipeError):
            self._dialog.write(b"quit\n")
        self._dialog.close_input()
        for _ in self._read_lines(seconds):
            pass
        self._dialog.stop()
