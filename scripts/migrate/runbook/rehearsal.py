"""Notices that a snapshot has undone an earlier rehearsal, so that it can be repeated. A real run doesn't use this."""

from __future__ import annotations

import contextlib

from .errors import Failure
from .host import Host
from .state import Progress
from .values import Json

API_LOG_SECONDS = 89 * 86400  # The simulator's API log keeps a call for 90 days.


def notice_loaded_snapshot(progress: Progress, host: Host, now: int) -> None:
    """Each run saves the ID of its latest API call. A snapshot from before that run doesn't have the call."""
    record = f"last-call-{progress.source_identity}"
    call_id, _, saved_at = (progress.shared.read(record) or "").partition(" ")
    with contextlib.suppress(Failure):  # Without evidence, finished items stay finished.
        log = Json.parse(host.output("localhsm", "api-log"), "The output of 'localhsm api-log'")["data"]
        call_ids = [call["eventID"].text() for call in log["Records"].array()]
        if (saved_at.isdecimal() and now - int(saved_at) < API_LOG_SECONDS and call_id not in call_ids
                and not log["dropped-before"].exists and not log["logs"].exists):
            progress.is_rewound = True
            progress.shared.forget(progress.finished_record)
        if call_ids:
            progress.shared.save(record, f"{call_ids[-1]} {now}")
