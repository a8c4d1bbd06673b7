"""The terms of a migration: one page that says where the keys go, and who will control them.

A run saves its page and its options before its first change, and a later run inherits the options that it omits. With
--approve, a line that isn't on the approved page stops the run, so no line may appear merely because the migration has
progressed. An option that affects who controls a key must appear on the page.
"""

from __future__ import annotations

import collections
import dataclasses
import json
from pathlib import Path
from typing import Any, Iterable, Tuple

from .errors import Fatal, UsageError
from .files import certificates_in, read_possibly_truncated, write_durably
from .options import Options
from .plan import Plan
from .report import Report
from .state import Progress, digest
from .text import listing, plural, printable, quoted

Lines = Iterable[Tuple[str, str]]  # The heading and the text of each line.
# The inherited fields of Options. Overrides and --backup-id are right for only one run, and secrets are never saved.
VALUES, FILES = ("destination_cluster_id", "subnet_ids", "hsms", "approve"), ("key_policy", "ca_cert")
USER_OUTCOMES = {"exists": "already on the destination", "create": "to be created", "replicate": "to be replicated",
                 "restore": "restored from the backup", "in-place": "unchanged"}
MAX_LABELS = 10  # For each group of keys.


def option(field: str) -> str:
    return f"--{field.replace('_', '-')}"


def describe_plan(plan: Plan, carries_all_keys: bool) -> Lines:
    """Lists the keys and users. A backup or an in-place migration carries even the keys that the plan excludes."""
    groups = collections.defaultdict(list)
    for planned in (each for each in plan.keys.values() if not plan.looks_temporary(each.key)):
        key = planned.key
        sharing = f"shared with {listing(key.shared_users)}" if key.shared_users else "not shared"
        access = ("usable as the key policy allows" if plan.kind == "kms" else
                  "whose users the plan doesn't show" if not key.owner else
                  f"owned by {key.owner}, {sharing}" + f", quorum {key.highest_quorum}" * (key.highest_quorum > 1))
        is_copied = planned.is_migrated or carries_all_keys and (planned.is_excluded or not planned.method)
        groups[("Keys", f" {access}") if is_copied else ("Not migrated", "")].append(quoted(key.label))
    for (heading, access), labels in sorted(groups.items()):
        more = f", and {len(labels) - MAX_LABELS} more" if len(labels) > MAX_LABELS else ""
        yield heading, f"{plural(len(labels), 'key')}{access}: {listing(labels[:MAX_LABELS])}{more}"
    users = collections.defaultdict(list)
    for name, user in plan.users.items():
        users[USER_OUTCOMES.get(user.method, "not migrated")].append(name + " (admin)" * (user.role == "admin"))
    yield from (("Users", f"{outcome}: {listing(names)}") for outcome, names in users.items() if plan.kind != "kms")


class Terms:
    def __init__(self, plan: Plan, given: Options, progress: Progress, new_passwords: list[str], scratch: Path,
                 report: Report) -> None:
        """new_passwords names the users whose passwords on the destination differ from those on the source."""
        self._progress, self._report = progress, report
        self._record = f"terms-{given.mode}-{progress.source_identity}"  # Each line is the JSON of one run's terms.
        self._saved: list[dict[str, Any]] = [json.loads(line) for line in progress.shared.lines(self._record)]
        self._page: list[str] = []
        self.kept: dict[str, Any] = {"new_passwords": new_passwords}  # What a later run inherits.
        own = [entry["options"] for entry in self._saved if entry["marker"] == progress.marker]
        inherits = not given.new_terms and not progress.is_rewound
        self.are_unknown = inherits and progress.directory.is_dir() and not own  # Releases before 0.7.0 saved none.
        earlier = dict(own[-1]) if inherits and own else {}
        if inherits and self._saved:  # Replacing the plan with one for another destination doesn't lift an approval.
            earlier["approve"] = self._saved[-1]["options"]["approve"]
        if given.destination_cluster_id or given.subnet_ids or given.backup_id or given.ca_key:
            earlier.pop("subnet_ids" if given.destination_cluster_id else "destination_cluster_id", None)
        self._require_unsaved_options(plan.path.parent, given, bool(earlier.get("new_passwords")))
        for name in VALUES + FILES:
            value = getattr(given, name)
            if value and name in FILES:  # A file is kept by its contents, because it can be edited or moved.
                value = "".join(certificates_in(value)) if name == "ca_cert" else read_possibly_truncated(value)
                if not value:
                    raise Fatal(f"The file that you passed to {option(name)} is empty, or has the wrong format.")
            self.kept[name] = value or earlier.get(name)
            if earlier.get(name) and not value:
                report.announce(f"This run inherits {option(name)} from an earlier run, because you didn't pass "
                                "--new-terms.")
        self.options = dataclasses.replace(given, **{name: self.kept[name] for name in VALUES if self.kept[name]})
        if self.kept["ca_cert"]:
            copy = (scratch if given.is_read_only else progress.shared.directory) / f"ca-cert-{given.mode}.pem"
            write_durably(copy, self.kept["ca_cert"])
            self.options = dataclasses.replace(self.options, ca_cert=copy)
        elif given.ca_key:
            raise UsageError("--ca-key requires --ca-cert.")

    def _require_unsaved_options(self, directory: Path, given: Options, had_new_passwords: bool) -> None:
        """Without saved terms, the first line of each log still shows the command line of an earlier run."""
        logs = map(read_possibly_truncated, directory.glob(f"{given.mode}-*.log") if self.are_unknown else ())
        commands = " ".join(log.partition("\n")[0] for log in logs if "Z Change " in log)
        for name in (*FILES, "destination_cluster_id", "destination_credentials"):
            was_used = f" {option(name)}" in commands or name == "destination_credentials" and had_new_passwords
            if was_used and not getattr(given, name):
                raise Fatal(f"An earlier run of this migration had the option {option(name)}, which wasn't saved. Pass "
                            "that option again. To continue without any options of earlier runs, pass --new-terms.")

    def review(self, lines: Lines) -> None:
        """Prints the page, unless this run has already printed all of its lines. Raises Fatal if it isn't approved."""
        page = [printable(f"{heading:<15}{text}") for heading, text in lines]
        if set(page) <= set(self._page):
            return
        self._page, page_digest, approval = page, digest(*page)[:32], self.options.approve
        pages = [entry["page"] for entry in self._saved]
        approved = [each for each in [*pages, page] if digest(*each)[:32] == approval]
        new = set(page) - set((approved or pages or [page])[-1])
        self._report.say("\n".join(["Terms of this migration" + (" (+ marks a new line):" if new else ":"),
                                    *(f"{'+' if line in new else ' '} {line}" for line in page),
                                    f"To allow only these terms, pass --approve {page_digest}"]))
        # A line that has gone away, such as a warning, changes the digest but needs no new approval.
        if approval and (new or not approved):
            raise Fatal(f"These terms differ from the terms that were approved as {approval}. Undo the change, or have "
                        "the new terms approved, and pass their digest to --approve.")

    def save(self) -> None:
        line = json.dumps({"marker": self._progress.marker, "options": self.kept, "page": self._page})
        if self._saved[-1:] != [json.loads(line)]:
            self._saved.append(json.loads(line))
            self._progress.shared.append(self._record, line)
