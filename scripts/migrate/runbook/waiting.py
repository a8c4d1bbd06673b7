"""Waiting and retrying."""

from __future__ import annotations

from typing import Callable, TypeVar

from .errors import Failure, Fatal, PermanentFailure, Throttled
from .host import Host, sleep
from .options import Options
from .report import Report
from .text import plural

T = TypeVar("T")
BACKOFF_SECONDS = (1, 2, 4, 8, 16)
MIN_AWS_POLLS = 60
MAX_POLL_SECONDS = 60
STATUS_SECONDS = 600


def is_throttled(failure: Failure) -> bool:
    return isinstance(failure, Throttled)


class Waiter:
    def __init__(self, host: Host, options: Options, report: Report) -> None:
        self.hsm_attempts = 22  # Two attempts without a pause, and then twenty in ten minutes.
        self.unfinished_wait = ""  # The activity of a wait for AWS that was abandoned or interrupted.
        self._host = host
        self._options = options
        self._report = report

    def pause(self, seconds: int) -> None:
        """Sleeps. A rehearsal advances the simulator's clock instead."""
        if self._options.mode == "real":
            sleep(seconds)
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

    def for_aws(self, activity: str, minutes: int, is_reached: Callable[[], bool],
                describe_state: Callable[[], str] = lambda: "") -> None:
        """Polls AWS until is_reached returns true. A failed poll doesn't end the wait, because AWS keeps working.

        The activity is a status line without its final period, such as "Waiting for the backup to become ready". This
        method prints the state or the error whenever it changes, and at least every ten minutes.
        """
        if self._options.dry_run:
            self._report.say(f"{activity}.")
            return
        self.unfinished_wait = activity
        interval = minutes * 60 // MIN_AWS_POLLS
        if self._options.mode == "real":  # A rehearsal skips the time between polls, so it needs no more of them.
            interval = min(interval, MAX_POLL_SECONDS)
        shown, shown_at, error = "", 0, ""
        for elapsed in range(0, minutes * 60, interval):
            try:
                if is_reached():
                    self.unfinished_wait = ""
                    return
                error = ""
            except Failure as failure:
                error = f" The last status check failed. {failure}"
            state = error or describe_state()
            if elapsed == 0 or state != shown or elapsed - shown_at >= STATUS_SECONDS:
                shown, shown_at = state, elapsed
                waiting = f"{activity} ({plural(elapsed // 60, 'minute')} so far)."
                if error:
                    self._report.warn(f"{waiting}{error} The check will be retried.")
                else:
                    self._report.say(f"{waiting} {state}".strip())
            self.pause(interval)
        raise Fatal(f"This step timed out after {minutes} minutes: {activity}.{error} To keep waiting, run the same "
                    "command again.")

    def for_hsms(self, activity: str, check: Callable[[], object]) -> None:
        """Calls check until it stops raising Failure, for up to ten minutes. The check may also make repairs."""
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
                    self._report.say(f"{activity}. {failure}")
            if attempt >= 2:
                self.pause(30)
