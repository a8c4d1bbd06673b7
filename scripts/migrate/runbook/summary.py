"""The summary at the end of a run: how the run ended, what state the clusters are in, and what to do next."""

from __future__ import annotations

import enum
from pathlib import Path
from typing import Iterable, Sequence

from .cluster import Cluster
from .errors import Failure
from .options import Options, simulated_signing_keys
from .outcomes import KeyCounts, Outcome
from .report import Report
from .results import FAILED, LABEL_ONLY, LEFT, MIGRATED, PENDING, UNVERIFIED, Results
from .text import listing, plural, shell_command


class Ending(enum.Enum):
    FINISHED = enum.auto()
    STOPPED = enum.auto()
    INTERRUPTED = enum.auto()


def describe_aws_activity(clusters: Sequence[Cluster], unfinished_wait: str) -> list[str]:
    """Asks AWS whether it is still changing the clusters. Ending the runbook doesn't cancel such an operation."""
    sentences = []
    for cluster in clusters:
        if not cluster.id:
            continue
        try:
            operations = cluster.describe().operations_in_progress
        except Failure as failure:
            command = ["aws", "cloudhsmv2", "describe-clusters", "--region", cluster.region, "--filters",
                       f"clusterIds={cluster.id}"]
            sentences.append(f"The runbook can't read the state of cluster {cluster.title}, so an AWS operation might "
                             f"still be in progress. {failure} To check, run: {shell_command(command)}")
            continue
        if operations:
            sentences.append(f"An AWS operation is still in progress on {cluster.title} ({listing(operations)}). The "
                             "operation will continue after the runbook exits.")
        else:
            sentences.append(f"AWS shows no operation in progress on {cluster.title}. The cluster's state is "
                             f"{cluster.description.state}.")
    if unfinished_wait:
        sentences.append(f"The runbook stopped during this step: {unfinished_wait}. Stopping the runbook doesn't "
                         "cancel any operation that AWS has started.")
    return sentences


def has_done_its_part(ending: Ending, results: Results, report: Report, dry_run: bool) -> bool:
    """Returns true if nothing remains except for the settings that only the operator can apply."""
    unfinished = [FAILED, UNVERIFIED] if dry_run else [FAILED, UNVERIFIED, PENDING]
    return ending is Ending.FINISHED and not report.has_failed and not any(map(results.having, unfinished))


def is_complete(ending: Ending, results: Results, report: Report, dry_run: bool) -> bool:
    return has_done_its_part(ending, results, report, dry_run) and not report.lacks_settings


def headline(ending: Ending, results: Results, report: Report, dry_run: bool) -> str:
    run = "Dry run" if dry_run else "Migration"
    if ending is Ending.INTERRUPTED:
        return f"{run} interrupted by a signal. To continue, run the same command again."
    if ending is Ending.STOPPED:
        return (f"{run} stopped because of the error above. If the error message has instructions, follow them. "
                "Otherwise, fix the cause and run the same command again.")
    if dry_run:
        return "Dry run finished."
    if is_complete(ending, results, report, dry_run):
        return "Migration complete."
    if has_done_its_part(ending, results, report, dry_run):
        return ("Migration incomplete. The keys were migrated, but the destination lacks some of the source's "
                "settings. Follow the steps below, and then run the same command again.")
    return "Migration incomplete. Fix the problems that this run reported, and then run the same command again."


def describe_dry_run(results: Results) -> str:
    failing = len(results.having(FAILED) + results.having(UNVERIFIED))
    return (f"Nothing was changed. The migration would fail for {plural(failing, 'key')}. The migration would skip "
            f"{plural(len(results.having(LEFT)), 'key')}.")


def describe_counts(counts: KeyCounts) -> str:
    """Uses the same sentences as "localhsm verify"."""
    total, left = sum(counts.outcomes.values()), counts.only_on_source
    if total == 0:
        return "The plan has no keys to migrate."
    verb = "was" if 1 in (total, counts.migrated) else "were"
    migrated = f"{counts.migrated} of {plural(total, 'key')} {verb} migrated"
    text = (f"{migrated}." if left == 0 else
            f"{migrated}. {plural(left, 'key')} might exist only on the source." if counts.has_other_destinations else
            f"{migrated}, and 1 exists only on the source." if left == 1 else
            f"{migrated}, and {left} exist only on the source.")
    return " ".join([text, *(outcome.value[counts.outcomes[outcome] != 1] % counts.outcomes[outcome]
                             for outcome in Outcome if counts.outcomes[outcome])])


def note_simulated_signatures(used_keys: Iterable[Path], options: Options, report: Report) -> None:
    for key in sorted(used_keys):
        if options.mode == "rehearsal" and simulated_signing_keys().resolve() in key.resolve().parents:
            report.note("During this rehearsal, the runbook signed tokens for these users with private keys that "
                        "localhsm generated. For the real migration, you can pass the users' own private keys with "
                        "--signing-keys. Otherwise, the users must approve each request and register their signing "
                        "keys on the destination themselves. To log in as a user who has MFA enabled, the runbook "
                        "always needs that user's private key.", key.stem)


def print_summary(ending: Ending, aws_activity: Sequence[str], results: Results, counts: KeyCounts, report: Report,
                  options: Options, plan: Path, inventory: Path | None) -> None:
    weakly_checked = sum(row.proof == LABEL_ONLY for row in results.having(MIGRATED))
    if weakly_checked:
        report.note(f"Only the reference and label were checked for {weakly_checked} of the migrated keys.")
    for subject in counts.unverified:
        report.note("These migrated keys couldn't be verified.", subject)
    for row in results.unplanned.values():
        report.note("These keys are not in the plan, so the runbook didn't copy or verify them.", str(row))
    report.say("")
    report.say(headline(ending, results, report, options.dry_run))
    for sentence in aws_activity:
        report.say(sentence)
    report.say(describe_dry_run(results) if options.dry_run else describe_counts(counts))
    if not options.dry_run:
        if counts.only_on_source:
            report.say("Don't delete the source cluster while you still need a key that wasn't migrated.")
        report.say(f"Results for each key: {results.path} (see localhsm-runbook(7) for the format)")
        report.say(f"Log: {report.log_path}")
    report.print_notes()
    if inventory:
        command = ["localhsm", "verify", "--plan", str(plan), "--inventory", str(inventory)]
        command += ["--allow-new-keys"] if options.allow_new_keys else []
        report.say(f"To verify the migration, run this command: {shell_command(command)}")
