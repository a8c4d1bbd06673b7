"""Waiting and retrying."""

from __future__ import annotations

import time
from typing import Callable, TypeVar

from .errors import Failure, Fatal, PermanentFailure, Throttled
from .host import Host
from .options import Options
from .report import Report

T = TypeVar("T")
BACKOFF_SECONDS = (1, 2, 4, 8, 16)
AWS_POLLS = 60


def is_throttled(failure: Failure) -> bool:
    return isinstance(failure, Throttled)


class Waiter:
    def __init__(self, host: Host, options: Options, report: Report) -> None:
        self.hsm_attempts = 22  # Two attempts without a pause, and then twenty in ten minutes.
        self.unfinished_wait = ""  # The goal of a wait for AWS that was abandoned or interrupted.
        self._host = host
        self._options = options
        self._report = report

    def pause(self, seconds: int) -> None:
        """Sleeps. A rehearsal advances the simulator's clock instead."""
        if self._options.mode == "real":
            time.sleep(seconds)
            return
        try:
            self._host.output("localhsm", "clock", "advance", "--by", f"{seconds}s")
        except Failure as failure:
            raise Fatal(f"Can't advance the simulator's clock. {failure}") from None

    def retry(self, action: Callable[[], T], is_temporary: Callable[[Failure], bool] = is_throttled) -> T:
        """Repeats an action up to five times while it fails with a temporary error."""
        for seconds in BACKOFF_SECONDS:
            try:
                return action()
            except Failure as failure:
                if not is_temporary(failure):
                    raise
            self.pause(seconds)
        return action()

    def for_aws(self, goal: str, minutes: int, is_reached: Callable[[], bool]) -> None:
        """Polls AWS until is_reached returns true. A failed poll doesn't end the wait, because AWS keeps working."""
        if self._options.dry_run:
            self._report.say(f"Wait until {goal}.")
            return
        self.unfinished_wait = goal
        last_error = ""
        for poll in range(AWS_POLLS):
            try:
                if is_reached():
                    self.unfinished_wait = ""
                    return
                last_error = ""
            except Failure as failure:
                if not last_error:
                    self._report.warn(f"A status check failed, and will be retried. {failure}")
                last_error = f" The last status check failed. {failure}"
            if poll == 0:
                self._report.say(f"Waiting until {goal}.")
            self.pause(minutes * 60 // AWS_POLLS)
        raise Fatal(f"Timed out after waiting {minutes} minutes until {goal}.{last_error} "
                    "To keep waiting, run the same command again.")

    def for_hsms(self, goal: str, check: Callable[[], object]) -> None:
        """Calls check until it stops raising Failure, for up to ten minutes. It may also repair what it finds."""
        for attempt in range(1, self.hsm_attempts + 1):
            try:
                check()
                return
            except Failure as failure:
                if self._options.dry_run:
                    return
                if isinstance(failure, PermanentFailure):
                    raise
                if attempt >= self.hsm_attempts:
                    self.hsm_attempts = min(self.hsm_attempts, 3)  # The problem persists, so shorten later waits.
                    raise
                if attempt == 2:
                    self._report.say(f"Waiting until {goal}. {failure}")
            if attempt >= 2:
                self.pause(30)
