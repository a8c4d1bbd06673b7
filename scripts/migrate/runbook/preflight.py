"""Preflight checks of the source's identity, the AWS CLI, and the caller's permissions. They change nothing."""

from __future__ import annotations

import hashlib
import re
from typing import Sequence

from .aws import Aws, AwsError
from .cluster import Cluster
from .errors import Failure
from .plan import REPLAN
from .report import Level, Report
from .text import printable


def check_source_identity(source: Cluster, mode: str, report: Report) -> bool:
    """Compares the cluster certificate with the plan. Returns false for a twin, whose keys have other material."""
    actual = hashlib.sha256("".join(source.description.certificate.split()).encode()).hexdigest()
    if actual == source.planned.certificate_sha256:
        return True
    if mode == "rehearsal" and (source.planned.certificate_sha256 or source.planned.is_twin):
        report.say("The source is a twin of your cluster, and contains dummy keys. The runbook won't "
                   "compare their public keys or key check values with the real values in the plan.")
        return False
    if source.planned.certificate_sha256:
        report.finding(Level.STOP, "The source's cluster certificate doesn't match the plan. The plan was created for "
                       f"a different cluster, or for a twin of this cluster. {REPLAN}")
    return True


def check_aws_commands(aws: Aws, region: str, commands: Sequence[str], report: Report) -> None:
    """Has this host's AWS CLI parse the commands that the migration will need, without sending them."""
    for words in map(str.split, commands):
        try:
            aws.parse_only(region, *words)
        except Failure as failure:
            subject = f"{words[0]} {words[1]}: {failure}"
            if isinstance(failure, AwsError) and failure.is_usage_error:
                report.finding(Level.STOP, "The AWS CLI is too old for these commands. Install a current version of "
                               "AWS CLI 2.", subject)
            else:
                report.finding(Level.NOT_CHECKED, "Can't tell whether the AWS CLI supports these commands.", subject)


def check_read_permission(aws: Aws, region: str, words: Sequence[str], action: str, level: Level,
                          report: Report) -> None:
    """Tests a permission by running a read-only command. The action is the permission's IAM name."""
    try:
        aws.read_words(region, *words)
    except Failure as failure:
        report.finding(level, f"'aws {words[0]} {words[1]}' failed in {region}. {failure} Make sure that you have the "
                       f"IAM permission {action}.")


def check_iam_actions(aws: Aws, region: str, caller_arn: str, actions: Sequence[str], report: Report) -> None:
    """Asks the IAM policy simulator about the permissions for changes. Fails if the simulator can't be used."""
    role = re.match(r"(arn:[^:]+):sts::(\d+):assumed-role/([^/]+)", caller_arn)
    principal = f"{role[1]}:iam::{role[2]}:role/{role[3]}" if role else caller_arn
    output = aws.read_words(region, "iam", "simulate-principal-policy", "--policy-source-arn", principal,
                            "--action-names", *actions,
                            "--query", "EvaluationResults[?EvalDecision != 'allowed'].EvalActionName")
    for action in output:
        if ":" in action:
            report.finding(Level.STOP, "The IAM policy simulator reports that you aren't allowed to perform these "
                           "actions. Add them to your IAM policy. The simulator can be wrong if your policy uses "
                           "conditions. In that case, pass --skip-iam-check.", printable(action))
