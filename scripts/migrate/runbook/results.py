"""The result for each key, the progress line, and the results CSV file."""

from __future__ import annotations

import collections
import csv
import io
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Sequence

from .errors import Failure, Fatal, NotSent
from .files import read_possibly_truncated, write_durably
from .ledger import Ledger, key_item
from .options import Options
from .plan import Plan, PlannedKey
from .report import Report
from .text import plural, quoted

# The values of the CSV file's "result" column.
PENDING = "pending"  # The run hasn't finished the key.
MIGRATED = "moved"  # The key is on the destination, and was verified.
FAILED = "failed"  # The key is missing from the destination, or differs there.
UNVERIFIED = "unproved"  # The key is on the destination, but its verification failed or wasn't possible.
LEFT = "left"  # The key is excluded, can't be migrated, or is not in the plan.

# The values of its "proof" column, and how messages explain them.
CHECK_VALUE = "check value"
WITNESS = "witness"
EARLIER_WITNESS = "witness in an earlier run"
PUBLIC_KEY = "public key"
SIGNATURE = "public key and signature"
SECOND_IMPORT = "second import"
EARLIER_SECOND_IMPORT = "second import in an earlier run"
EQUAL_LISTS = "equal lists"
EARLIER_RUN = "an earlier run"
LABEL_ONLY = "reference and label only"
PROOF_DESCRIPTIONS = {
    CHECK_VALUE: "The key was verified by its key check value.",
    WITNESS: "The key was verified, because wrapping the original key and the copy produced identical output.",
    EARLIER_WITNESS: "The key was verified in an earlier run of the runbook.",
    PUBLIC_KEY: "The key was verified by comparing public keys.",
    SIGNATURE: "The key was verified by comparing public keys and testing a signature.",
    SECOND_IMPORT: "The key was verified by a second import, which AWS KMS accepts only for identical key material.",
    EARLIER_SECOND_IMPORT: "The key was verified in an earlier run of the runbook.",
    EQUAL_LISTS: "All of the key's listed attributes match.",
    EARLIER_RUN: "The key was verified in an earlier run of the runbook.",
    LABEL_ONLY: "Only the key reference and label were checked.",
}

# The "detail" of a key in a resumed rehearsal of an in-place migration.
MATERIAL_NOT_COMPARED = ("The key material wasn't compared with the plan, because this rehearsal uses dummy keys "
                         "instead of your real keys.")

# "localhsm verify" can't repeat these proofs, so the "detail" column says if they were made on a twin. That command
# searches the file for TWIN_PROOF, so don't change the sentence.
UNREPEATABLE_PROOFS = (WITNESS, EARLIER_WITNESS, SECOND_IMPORT, EARLIER_SECOND_IMPORT, EARLIER_RUN)
TWIN_PROOF = "This proof applies only to the twin's dummy key."

CSV_HEADER = '"old-reference","new-reference","label","owner","route","result","proof","detail"\n'
MAX_FAILED_EXPORTS = 3  # For each kind of key, until a key of that kind has been copied.
PROGRESS_INTERVAL = 5  # Seconds between progress lines.


@dataclass
class Row:
    """One line of the CSV file."""

    reference: str
    label: str
    owner: str
    method: str
    result: str
    detail: str = ""
    new_reference: str = ""
    proof: str = ""

    def __str__(self) -> str:
        return f"{self.reference} {quoted(self.label)}"


def first_row(plan: Plan, planned: PlannedKey) -> Row:
    row = Row(planned.key.reference, planned.key.label, planned.owner_spelling, planned.method, PENDING)
    if plan.looks_temporary(planned.key):  # The plan was created after a run was killed.
        row.result, row.detail = LEFT, "This is a temporary key that an earlier migration left behind."
    elif not planned.is_migrated:
        row.result, row.detail = LEFT, planned.reason
    return row


def as_text_cell(text: str) -> str:
    """Keeps a spreadsheet from evaluating the text as a formula."""
    return f"'{text}" if text.lstrip(" ").startswith(("=", "+", "-", "@", "\t", "\r")) else text


class Results:
    def __init__(self, plan: Plan, options: Options, report: Report, ledger: Ledger, state_directory: Path) -> None:
        self.path = plan.path.parent / f"result-{options.mode}.csv"
        self.copies: list[Path] = []  # The files that keep this run's results after the next run replaces self.path.
        self.rows = {reference: first_row(plan, planned) for reference, planned in plan.keys.items() if planned.method}
        self.unplanned: dict[str, Row] = {}  # The source's keys that are newer than the plan.
        self.keys_to_migrate = len(self.having(PENDING))
        self.are_from_twin = False  # True if the source's certificate shows that it is a twin of the planned source.
        self._plan = plan
        self._exported: dict[object, dict[str, Row]] = collections.defaultdict(dict)  # By kind and reference.
        self._changed_copies: set[str] = set()  # The references of finished keys whose copies have changed.
        self._is_dry_run = options.dry_run
        self._report = report
        self._ledger = ledger
        self._draft = state_directory / "result.new"
        self._work_done = 0  # In percent of one key.
        self._started_at: float | None = None
        self._progress_shown_at: float | None = None

    def having(self, result: str) -> list[Row]:
        return [row for row in self.rows.values() if row.result == result]

    def add_unplanned(self, reference: str, label: str, owner: str) -> Row:
        self.unplanned[reference] = Row(reference, label, owner, "", LEFT, "not in the plan")
        return self.unplanned[reference]

    # Limiting repeated failures

    def _exports_like(self, row: Row) -> dict[str, Row]:
        planned = self._plan.keys[row.reference]
        return self._exported[planned.method, planned.key.key_type, planned.key.key_class, planned.kms_spec,
                              planned.key.has("wrap-with-trusted"), planned.key.needs_approval]

    def record_export(self, row: Row) -> None:
        self._exports_like(row)[row.reference] = row

    def check_export_limit(self, row: Row) -> None:
        """Fails if the exports of similar keys were all in vain. Raises NotSent while their outcome is still open."""
        similar = self._exports_like(row).values()
        if len(similar) >= MAX_FAILED_EXPORTS and not any(
                other.result == MIGRATED or other.result == PENDING and other.new_reference for other in similar):
            error = NotSent if any(other.result == PENDING for other in similar) else Failure
            raise error(f"The key wasn't exported, because {len(similar)} similar keys have failed, and none has "
                        "succeeded. Fix the cause of those failures, or exclude those keys with 'localhsm plan "
                        "--leave-key KEY'.")

    # Recording results

    def succeed(self, row: Row, detail: str = "") -> None:
        """Records a migrated key, which finishes it. The caller has set row.new_reference and row.proof."""
        if row.method != "in-place":  # That method never changes a key.
            self._ledger.finish(key_item(row.reference), row.new_reference, row.proof)
        row.result, row.detail = MIGRATED, detail or row.detail
        if not self._is_dry_run:
            self._report.say(f"  {row.reference} -> {row.new_reference} {quoted(row.label)}: "
                             f"{PROOF_DESCRIPTIONS[row.proof]}")

    def fail(self, row: Row, reason: str) -> None:
        row.result, row.detail = FAILED, reason
        self._report.warn(f"Key {row} failed. {reason}")

    def fail_finished(self, row: Row, difference: str) -> None:
        """Records that the copy of a finished key has changed. Later runs don't undo that on their own."""
        self.fail(row, difference)
        self._changed_copies.add(row.reference)
        self._ledger.report_difference(key_item(row.reference))

    def give_up(self, row: Row, reason: str) -> None:
        """Records the failure of a pending key. If the key has a copy that wasn't verified, the result says so."""
        if row.result != PENDING:
            return
        if row.new_reference and not row.proof:
            row.result, row.detail = UNVERIFIED, reason
            self._report.warn(f"Key {row} was copied to the destination, but the copy ({row.new_reference}) couldn't "
                              f"be verified. {reason}")
        else:
            self.fail(row, reason)

    def each(self, rows: Sequence[Row], step: Callable[[Row], object], percent: int = 0) -> None:
        """Runs a step for each pending key. A key whose step fails is finished, and the others continue.

        For the progress line, percent is this step's share of all the work on a key.
        """
        if percent and self._started_at is None:
            self._started_at = time.monotonic()
        for row in rows:
            if row.result == PENDING:
                try:
                    step(row)
                except Failure as failure:
                    self.give_up(row, str(failure))
            if percent:
                self._work_done += percent
                self._show_progress(is_end_of_step=row is rows[-1])

    def _show_progress(self, is_end_of_step: bool) -> None:
        if self._is_dry_run or self._started_at is None:
            return
        now, total = time.monotonic(), 100 * self.keys_to_migrate
        is_first_line = self._progress_shown_at is None and is_end_of_step
        if not is_first_line and now - (self._progress_shown_at or self._started_at) < PROGRESS_INTERVAL:
            return
        self._progress_shown_at = now
        seconds = int((now - self._started_at) * (total - self._work_done) / self._work_done)
        remaining = plural(seconds, "second") if seconds < 120 else plural(seconds // 60, "minute")
        self._report.say(f"Progress: The migration of {plural(self.keys_to_migrate, 'key')} is "
                         f"{100 * self._work_done // total}% complete, with about {remaining} remaining.")

    # The CSV file

    def would_overwrite_other_file(self) -> bool:
        """Returns true if the CSV file's path has a file that isn't a results file, or what a crash left of one."""
        try:
            first_line = read_possibly_truncated(self.path).partition("\n")[0]
        except OSError:
            return True
        return "old-reference" not in first_line and not CSV_HEADER.startswith(first_line)

    def _cells(self, row: Row) -> list[str]:
        """A run that can't check a finished key's copy keeps the proof of the run that did."""
        is_unchecked = not row.new_reference and row.result != LEFT and row.reference not in self._changed_copies
        known = is_unchecked and self._ledger.finished(key_item(row.reference)) or row
        is_twin_proof = self.are_from_twin and known.proof in UNREPEATABLE_PROOFS
        detail = f"{row.detail} {TWIN_PROOF}".lstrip() if is_twin_proof else row.detail
        return [row.reference, known.new_reference, as_text_cell(row.label), as_text_cell(row.owner), row.method,
                row.result, known.proof, as_text_cell(detail)]

    def write(self) -> None:
        if self._is_dry_run:
            return
        text = io.StringIO()
        csv.writer(text, quoting=csv.QUOTE_ALL, lineterminator="\n").writerows(
            map(self._cells, [*self.rows.values(), *self.unplanned.values()]))
        for path in [self.path, *self.copies]:
            try:
                write_durably(path, CSV_HEADER + text.getvalue(), self._draft)
            except OSError as error:
                raise Fatal(f"Can't write the results file {path}: {error.strerror}.") from None
