"""Prompts the operator on the controlling terminal, with a time limit."""

from __future__ import annotations

import contextlib
import os
import select
import termios


def has_terminal() -> bool:
    try:
        os.close(os.open("/dev/tty", os.O_RDWR))
    except OSError:
        return False
    return True


def is_in_foreground() -> bool:
    """Returns false without a terminal, and for a background job, which a prompt would suspend."""
    with contextlib.suppress(OSError), open("/dev/tty", "rb", buffering=0) as terminal:
        return os.tcgetpgrp(terminal.fileno()) == os.getpgrp()
    return False


def discard_input() -> None:
    """Discards what was typed at an abandoned prompt. The shell would otherwise read and display it."""
    with contextlib.suppress(OSError, termios.error), open("/dev/tty", "rb", buffering=0) as terminal:
        termios.tcflush(terminal, termios.TCIFLUSH)


def prompt(text: str, seconds: int, is_secret: bool) -> str | None:
    """Reads a line. Returns None if there is no terminal, or if nobody responds in time."""
    with contextlib.suppress(OSError, termios.error), open("/dev/tty", "r+b", buffering=0) as terminal:
        normal, silent = termios.tcgetattr(terminal), termios.tcgetattr(terminal)
        silent[3] &= ~termios.ECHO  # Item 3 contains the local modes.
        termios.tcsetattr(terminal, termios.TCSANOW, silent if is_secret else normal)
        line = None
        try:
            terminal.write(os.fsencode(text))
            line = terminal.readline() if select.select([terminal], [], [], seconds)[0] else None
            if is_secret or not line:
                terminal.write(b"\n")
        finally:
            if line is None:  # After an answer, further input may have been pasted for the next prompt.
                discard_input()
            termios.tcsetattr(terminal, termios.TCSANOW, normal)
        return os.fsdecode(line).rstrip("\n") if line else None
    return None
