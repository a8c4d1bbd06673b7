"""Finds the required programs, and keeps rehearsals and real runs apart.

A twin has the same IDs as the real cluster. A rehearsal that reached AWS would therefore change production, and a real
run that reached the simulator would report a migration that never happened.
"""

from __future__ import annotations

import os
import re
import shutil
from dataclasses import dataclass
from pathlib import Path

from .aws import Aws
from .errors import Failure, Fatal
from .host import Host
from .report import Report
from .text import printable, shell_word

REQUIRED_PROGRAMS = ("aws", "openssl", "sh", "awk", "grep", "sed", "iconv", "od")  # The last six are for collect.
OLDEST_CLIENT = (5, 15)
SIMULATED_ACCOUNT, SIMULATED_USER = "111122223333", "AIDACKCEVSQ6C2EXAMPLE"
LOCAL_URL = re.compile(r"\s*([a-z]+://)?(127\.|localhost|0\.0\.0\.0|\[::1?\])", re.IGNORECASE)


@dataclass(frozen=True)
class Programs:
    cli: str  # The path of cloudhsm-cli.
    cli_version: tuple[int, int] | None
    is_simulated_cli: bool
    configure: str | None  # The path of configure-cli.
    client_config: Path


def find_client_config(cli: str, mode: str) -> Path:
    """Returns the first configuration file that exists, or else the one that belongs to the client's prefix."""
    home = os.environ.get("LOCALHSM_HOME")
    prefixes = ["/opt/cloudhsm" if mode == "real" else None, os.environ.get("LOCALHSM_CLIENT"),
                home and f"{home}/client", f"{os.path.dirname(cli)}/.."]
    paths = [os.environ.get("CLOUDHSM_CONFIG_FILENAME", "")]
    paths += [f"{prefix}/etc/cloudhsm-cli.cfg" for prefix in prefixes if prefix]
    return Path(next((path for path in paths if os.path.isfile(path)), paths[-1]))


def find_programs(host: Host, mode: str, report: Report) -> Programs:
    for name in REQUIRED_PROGRAMS:
        if not shutil.which(name):
            raise Fatal(f"{name} is not on the PATH. Install it.")
    cli = shutil.which("cloudhsm-cli") or shutil.which("/opt/cloudhsm/bin/cloudhsm-cli")
    if not cli:
        raise Fatal("cloudhsm-cli is not on the PATH or in /opt/cloudhsm/bin. Install the CloudHSM CLI.")
    banner = host.version(cli, "--version")
    match = re.search(r"cloudhsm-cli v?(\d+)\.(\d+)", banner)
    version = (int(match[1]), int(match[2])) if match else None
    if not version:
        report.warn(f"'{cli} --version' printed no version number. The runbook assumes that cloudhsm-cli is version "
                    "5.15 or later.")
    elif version < OLDEST_CLIENT:
        raise Fatal(f"{cli} is older than 5.15. Upgrade the CloudHSM CLI.")
    configure = shutil.which(f"{os.path.dirname(cli)}/configure-cli") or shutil.which("configure-cli")
    return Programs(cli, version, "localhsm" in banner, configure, find_client_config(cli, mode))


def guard_rehearsal(host: Host, programs: Programs, launcher: Path) -> str:
    """Stops a rehearsal that could reach AWS. Returns the simulator's endpoint, which every aws command is sent to."""
    endpoint = os.environ.get("AWS_ENDPOINT_URL", "")
    if os.environ.get("LOCALHSM_RUN") != "1" or not re.fullmatch(r"http://127\.0\.0\.1:\d+/?", endpoint):
        raise Fatal("You must start a rehearsal with 'localhsm run', which prevents the runbook from reaching AWS. "
                    "Run:\n"
                    f"    localhsm run -- bash {shell_word(str(launcher))} --rehearsal --credentials FILE")
    if not programs.is_simulated_cli:
        raise Fatal(f"A rehearsal can't use the program {programs.cli}, which is not part of localhsm and could reach "
                    "real HSMs. Put localhsm's programs first on the PATH.")
    if programs.configure and "localhsm" not in host.version(programs.configure, "--version"):
        raise Fatal(f"A rehearsal can't use the program {programs.configure}, which is not part of localhsm and could "
                    "change the real client's configuration. Put localhsm's programs first on the PATH.")
    return endpoint


def has_local_endpoint(path: str) -> bool:
    """Returns true if an AWS configuration file directs the current profile, or its services, to this host."""
    profile = (os.environ.get("AWS_PROFILE") or os.environ.get("AWS_DEFAULT_PROFILE") or "default").replace(" ", "")
    try:
        lines = Path(path).read_text(errors="replace").split("\n")
    except OSError:
        return False
    section, used_sections, local_sections = "", {profile}, set()
    for line in map(str.strip, lines):
        heading = re.match(r"\[ *(?:profile +)?([^]]*)\]", line)
        name, _, value = (part.strip() for part in line.partition("="))
        if heading:
            section = re.sub(r'[\s"]', "", heading[1])
        elif name == "services" and value and section == profile:
            used_sections.add(f"services{value.split()[0]}")
        elif name == "endpoint_url" and LOCAL_URL.match(value):
            local_sections.add(section)
    return bool(used_sections & local_sections)


def guard_real(host: Host, programs: Programs) -> None:
    """Stops a real run that could reach the simulator."""
    if os.environ.get("LOCALHSM_RUN"):
        raise Fatal("You can't pass --real when you start the runbook with 'localhsm run'. Use --rehearsal, or start "
                    "the runbook directly.")
    if programs.is_simulated_cli:
        raise Fatal(f"A real migration can't use the program {programs.cli}, which is localhsm's simulated client. "
                    "Change the PATH so that the real cloudhsm-cli from AWS is found first.")
    for name, value in os.environ.items():
        if name.startswith("AWS_ENDPOINT_URL") and LOCAL_URL.match(value):
            raise Fatal(f"You passed --real, but the environment variable {name} points to this host instead of AWS. "
                        "Unset that variable.")
    for variable, default in ("AWS_CONFIG_FILE", "config"), ("AWS_SHARED_CREDENTIALS_FILE", "credentials"):
        path = os.environ.get(variable) or os.path.expanduser(f"~/.aws/{default}")
        if has_local_endpoint(path):
            raise Fatal(f"You passed --real, but the endpoint_url of the current profile in {path} points to this host "
                        "instead of AWS. Set AWS_PROFILE to another profile.")
    if "localhsm" in host.version("aws", "--version"):
        raise Fatal(f"A real migration can't use the program {shutil.which('aws')}, which is localhsm's substitute for "
                    "the AWS CLI. Put the AWS CLI first on the PATH.")


def guard_account(aws: Aws, region: str, report: Report) -> str:
    """Stops a real run if the simulator responds in place of AWS. Returns the caller's ARN."""
    try:
        identity = aws.read_words(region, "sts", "get-caller-identity", "--query", "[Account, UserId, Arn]")
        if len(identity) != 3:
            raise Failure("The output of 'aws sts get-caller-identity' has an unexpected format.")
    except Failure as failure:
        raise Fatal(f"Can't determine the AWS account. {failure} Check your AWS credentials.") from None
    account, user, arn = identity
    # The simulator's account ID is configurable, but its user ID is not.
    if account == SIMULATED_ACCOUNT or user == SIMULATED_USER:
        raise Fatal(f"You passed --real, but the AWS CLI is connected to the localhsm simulator (account {account}) "
                    "instead of AWS. Check the endpoint and proxy settings of the AWS CLI.")
    report.say(f"AWS account: {printable(account)}")
    return arn
