"""The order of a run: guards, preflight, migration, final check, cleanup, and summary."""

from __future__ import annotations

import contextlib
import hashlib
import importlib
import os
import platform
import re
import shutil
import tempfile
import traceback
from pathlib import Path
from typing import Sequence

from .aws import Aws
from .client import Client
from .credentials import read_credentials
from .errors import Failure, Fatal, Interrupted, UsageError
from .gate import Gate
from .guards import find_programs, guard_account, guard_real, guard_rehearsal
from .host import Host
from .kept_options import KeptOptions
from .keys import TAG
from .options import HELP, HelpRequested, Options, read_options
from .plan import Plan, advise_planning, read_plan
from .report import STDERR, STDOUT, Level, Report, write_line
from .route import BaseRoute, Setup
from .signing import Signer
from .state import digest, locked
from .summary import Ending, is_complete, note_simulated_signatures, print_summary
from .text import printable, shell_command
from .waiting import Waiter

EXIT_COMPLETE, EXIT_INCOMPLETE, EXIT_USAGE, EXIT_INTERRUPTED = 0, 1, 2, 130
# The module for each type of destination. A runbook directory contains only the module that its plan needs.
ROUTE_MODULES = {"in-place": "in_place", "clone": "to_clone", "new-clone": "to_clone", "cluster": "to_cluster",
                 "new-cluster": "to_cluster", "kms": "to_kms"}
# The brackets keep 'localhsm plan' from mistaking this pattern for this file's own checksum line.
CHECKSUM_LINE = re.compile(rb"^[#] SHA-256 of this file without this line: ([0-9a-f]{64})\n", re.MULTILINE)


def main(launcher: str, arguments: Sequence[str]) -> int:
    """Returns the exit status. The launcher is the absolute path of migrate.sh, which is next to plan.json."""
    os.umask(0o077)
    try:
        options = read_options(arguments)
    except HelpRequested:
        write_line(STDOUT, HELP)
        return EXIT_COMPLETE
    except UsageError as error:
        write_line(STDERR, f"migrate.sh: {error} For help, pass --help.")
        return EXIT_USAGE
    report = Report(options.dry_run)
    gate, route = Gate(report, options.dry_run), None
    try:
        with contextlib.ExitStack() as resources, gate.handling_signals():
            route = prepare(Path(launcher), arguments, options, report, gate, resources)
            try:
                run_preflight(route)
            except (Exception, Interrupted):
                report_leftovers(route)
                raise
            status = EXIT_COMPLETE if options.preflight else run_migration(route)
    except (Exception, Interrupted) as error:
        ending = report_error(error, report)
        if gate.changes == 0:
            report.warn("This run has not changed any cluster.")
        status = (EXIT_INTERRUPTED if ending is Ending.INTERRUPTED else
                  EXIT_USAGE if isinstance(error, UsageError) else EXIT_INCOMPLETE)
    if route and report.has_advised_planning:
        report.say(advise_planning(route.plan))
    report.log(f"Exited with status {status}")
    return status


def report_error(error: BaseException, report: Report) -> Ending:
    report.print_findings(STDERR)
    if isinstance(error, Interrupted):
        report.warn("The run was interrupted by a signal.")
        return Ending.INTERRUPTED
    if isinstance(error, (Fatal, Failure)):
        report.warn(str(error))
    elif isinstance(error, OSError):
        report.warn(f"A file operation failed on this host: {error}.")
    else:
        details = "".join(traceback.format_exception(type(error), error, error.__traceback__))
        report.warn(f"Internal error. Please report it with these details:\n{details.rstrip()}")
    return Ending.STOPPED


def prepare(launcher: Path, arguments: Sequence[str], options: Options, report: Report, gate: Gate,
            resources: contextlib.ExitStack) -> BaseRoute:
    """Reads the inputs, applies the guards, and takes the lock. Registers what must be released with resources."""
    scratch = Path(tempfile.mkdtemp(prefix=f"{TAG}."))
    resources.callback(shutil.rmtree, scratch, ignore_errors=True)
    host = Host(scratch, options.command_timeout)

    source_passwords, destination_passwords = read_credentials(options, report)
    programs = find_programs(host, options.mode, report)
    if options.mode == "rehearsal":
        aws = Aws(host, gate, guard_rehearsal(host, programs, launcher))
    else:
        guard_real(host, programs)
        aws = Aws(host, gate, None)
    plan = read_plan(launcher.parent / "plan.json")
    route_class = load_route(plan)
    if not plan.is_complete:
        report.note("The plan was created from an incomplete inventory, so it may be missing keys and users.")

    if not options.is_read_only:
        resources.enter_context(locked(launcher.parent, host))
    kept_options = KeptOptions(plan, options, source_passwords, destination_passwords)
    if not options.is_read_only:
        kept_options.save()  # Before the first request to AWS, which fails if the credentials have expired.
        report.open_log(launcher.parent, options.mode)
        log_inputs(launcher, arguments, report)
        log_versions(host, programs.cli, aws, report)
    report_edited_files(launcher, report)
    caller_arn = guard_account(aws, plan.source.region, report) if options.mode == "real" else ""
    aws.extend_old_api_model(plan.source.region)
    waiter = Waiter(host, options, report)
    signer = Signer(host, options.signing_keys, plan.source.cluster_id, options.approval_timeout)
    client = Client(host, programs, gate, waiter, signer)
    resources.callback(client.close_sessions)
    code = digest(suffix=b"".join(path.read_bytes() for path in code_files(launcher).values() if path.is_file()))
    return route_class(Setup(options, kept_options, plan, source_passwords, destination_passwords, caller_arn, code,
                             report, host, programs, gate, aws, client, waiter, signer))


def load_route(plan: Plan) -> type[BaseRoute]:
    try:
        route_class: type[BaseRoute] = importlib.import_module(f"{__package__}.{ROUTE_MODULES[plan.kind]}").Route
    except (KeyError, ModuleNotFoundError):
        raise Fatal(f"The plan file {plan.path} specifies the destination type '{plan.kind}', but the runbook was "
                    "generated for a different type of destination. Run 'localhsm plan --runbook DIR' "
                    "again.") from None
    return route_class


def code_files(launcher: Path) -> dict[str, Path]:
    modules = sorted(Path(__file__).parent.glob("*.py"))  # There are none if the launcher contains the modules.
    return {launcher.name: launcher, **{f"runbook/{path.name}": path for path in modules},
            "collect": launcher.parent / "collect"}


def has_expected_checksum(path: Path, launcher: Path) -> bool:
    """The launcher contains the checksum of collect. Every other file has a line with its own checksum."""
    data = path.read_bytes()
    if path.name == "collect":
        return f"# SHA-256 of collect: {hashlib.sha256(data).hexdigest()}\n".encode() in launcher.read_bytes()
    line = CHECKSUM_LINE.search(data)
    return line is not None and hashlib.sha256(data[:line.start()] + data[line.end():]).hexdigest() == line[1].decode()


def report_edited_files(launcher: Path, report: Report) -> None:
    """Detects edits and damage, but not someone who also updates the checksum. The log has the actual checksums."""
    for name, path in code_files(launcher).items():
        if path.is_file() and not has_expected_checksum(path, launcher):
            report.announce(f"Warning: {name} has been edited, or comes from another version of localhsm. Review the "
                            "code in that file, because that code can read your passwords.")


def log_inputs(launcher: Path, arguments: Sequence[str], report: Report) -> None:
    user = os.environ.get("USER") or f"user {os.getuid()}"
    report.log(f"Started by {user} on {platform.node()}: {shell_command(['bash', str(launcher), *arguments])}")
    for name, path in {**code_files(launcher), "plan.json": launcher.parent / "plan.json"}.items():
        if path.is_file():
            report.log(f"SHA-256 of {name}: {hashlib.sha256(path.read_bytes()).hexdigest()}")


def log_versions(host: Host, cli: str, aws: Aws, report: Report) -> None:
    report.log(f"Version: Python {platform.python_version()}")
    for command in [cli, "--version"], ["aws", "--version", *aws.endpoint_options], ["openssl", "version"]:
        output = host.version(*command)
        line = re.search("(cloudhsm-cli|aws-cli|OpenSSL).*", output)  # The client may also print log entries.
        report.log(f"Version of {shutil.which(command[0])}: {printable(line[0] if line else output.strip())}")


def run_preflight(route: BaseRoute) -> None:
    try:
        route.check_options()
        route.preflight()
    except (Fatal, Interrupted):
        # The preflight waits for an operation that an earlier run started.
        if route.waiter.unfinished_wait:
            for sentence in route.aws_activity():
                route.report.say(sentence)
        raise
    if route.options.preflight:
        can_start = all(level is not Level.STOP for level, _ in route.report.pending_findings())
        try:
            route.judge_preflight()
        finally:
            if can_start:  # Warnings fail the preflight, but they are part of the terms, and can be approved.
                route.review_terms()
        route.report.say("The preflight checks found no problems. Any checks that couldn't run are listed above. "
                         "Nothing was changed.")
        return
    route.judge_preflight()
    require_approved_terms(route)
    if route.finish_preflight():
        require_approved_terms(route)
    route.client.close_sessions()


def require_approved_terms(route: BaseRoute) -> None:
    try:
        route.review_terms()
    except Fatal:
        route.withdraw_adoptions()
        route.gate.open(route.ledger)  # A trusted transport key of an earlier run must not wait for a new approval.
        route.clean_up(has_finished=False)
        raise


def report_leftovers(route: BaseRoute) -> None:
    """The gate stays closed after a failed preflight, so the run can't clean up after an earlier one."""
    leftovers = route.leftovers()
    if leftovers:
        route.report.warn("\n    ".join([
            "An earlier run left these resources behind. The runbook deletes them as soon as a migration passes the "
            "preflight checks. If you abandon the migration, delete them yourself.", *leftovers]))


def describe_start(route: BaseRoute) -> str:
    source, destination, region = route.source.id, route.destination_name(), route.plan.destination.region
    run = ("a dry run of the migration" if route.options.dry_run else
           "a rehearsal of the migration" if route.options.mode == "rehearsal" else "the real migration")
    return f"Starting {run} from {source} to {destination} in {region}."


def run_migration(route: BaseRoute) -> int:
    report, options = route.report, route.options
    ending, has_finished = Ending.FINISHED, False
    route.begin()
    route.results.write()
    try:
        try:
            route.gate.open(route.ledger)
            route.source_check.is_preflight_over = True
            report.say(describe_start(route))
            route.migrate()
            has_finished = True
            if not options.dry_run:
                route.final_check()
        finally:
            route.gate.ignore_signals()
    except (Exception, Interrupted) as error:
        ending = report_error(error, report)
    return conclude(route, ending, has_finished)


def conclude(route: BaseRoute, ending: Ending, has_finished: bool) -> int:
    """Cleans up and prints the summary. Only SIGKILL or a crash of the host can skip this."""
    report, options = route.report, route.options
    # An interrupted session may be in the middle of a response, so the cleanup needs new sessions.
    for step in route.client.close_sessions, lambda: route.clean_up(has_finished), route.results.write:
        try:
            step()
        except Exception as error:
            report_error(error, report)
            report.fail("The cleanup didn't finish. See the error message above.")
    report.print_findings(STDERR)
    has_ended_early = ending is not Ending.FINISHED and not options.dry_run
    activity = route.aws_activity() if has_ended_early else []
    inventory = route.inventory.directory if route.inventory and ending is Ending.FINISHED else None
    note_simulated_signatures(route.signer.used_keys, options, report)
    print_summary(ending, activity, route.results, route.count_keys(), report, options, route.plan.path, inventory)
    if ending is Ending.INTERRUPTED:
        return EXIT_INTERRUPTED
    return EXIT_COMPLETE if is_complete(ending, route.results, report, options.dry_run) else EXIT_INCOMPLETE
