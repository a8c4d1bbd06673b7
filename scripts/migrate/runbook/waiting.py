"""Waiting and retrying."""

from __future__ import annotations

import calendar
import time
from typing import Callable, Sequence, TypeVar

from .errors import Failure, Fatal, PermanentFailure, Throttled
from .host import Host, sleep
from .options import Options
from .report import Report
from .text import plural
from .values import Json

T = TypeVar("T")
BACKOFF_SECONDS = (1, 2, 4, 8, 16)
HSM_ATTEMPTS = 22  # Two attempts without a pause, and then twenty in ten minutes.
MIN_AWS_POLLS = 60
MAX_POLL_SECONDS = 60
STATUS_SECONDS = 600


def is_throttled(failure: Failure) -> bool:
    return isinstance(failure, Throttled)


class Waiter:
    def __init__(self, host: Host, options: Options, report: Report) -> None:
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

    def now(self) -> int:
        """Returns the seconds since the epoch. A rehearsal reads the simulator's clock."""
        if self._options.mode == "real":
            return int(time.time())
        try:
            clock = Json.parse(self._host.output("localhsm", "clock", "show"), "The output of 'localhsm clock show'")
            return calendar.timegm(time.strptime(clock["data"]["time"].text(), "%Y-%m-%dT%H:%M:%SZ"))
        except Failure as failure:
            raise Fatal(f"Can't read the simulator's clock. {failure}") from None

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
        method prints the state or the error whenever it changes, and at least every ten minutes. If the operation has
        failed, is_reached raises PermanentFailure, which stops the run.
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
            except PermanentFailure as failure:
                self.unfinished_wait = ""
                raise Fatal(str(failure)) from None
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
        """Calls check, which only reads, until it stops raising Failure, for up to ten minutes."""
        def find_nothing_pending() -> list[None]:
            check()
            return []

        self.until_done(activity, find_nothing_pending, lambda _: None)

    def until_done(self, activity: str, find_pending: Callable[[], Sequence[T]], change: Callable[[T], object],
                   attempts: int = HSM_ATTEMPTS) -> None:
        """Calls change for each pending item, until no item is pending. A dry run makes one pass.

        find_pending only reads. If it fails, as it does while an HSM is unreachable, that attempt changes nothing.
        """
        for attempt in range(1, attempts + 1):
            try:
                pending, problem = find_pending(), Failure("The change hasn't reached every HSM.")
                if not pending:
                    return
            except PermanentFailure:
                raise
            except Failure as failure:
                pending, problem = [], failure
            if attempt == attempts:
                raise problem
            for item in pending:
                change(item)
            if self._options.dry_run:
                return
            if attempt == 2:
                self._report.say(f"{activity}. {problem}")
            if attempt >= 2:
                self.pause(30)
