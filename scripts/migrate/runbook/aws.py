"""Runs AWS CLI commands, and parses the description of a cluster."""

from __future__ import annotations

import contextlib
import json
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Mapping, Sequence

from .errors import Failure
from .files import make_directory, write_durably
from .gate import READ_ONLY_AWS, Gate, Precondition, require_read_only
from .host import Host, Outcome
from .text import printable
from .values import Json

# An AWS CLI that predates hsm2m.medium lacks 'create-cluster --mode' and 'modify-cluster --hsm-type'. It merges this
# document into its API model.
NEW_CLUSTER_FIELDS = {"members": {"Mode": {"shape": "ClusterMode"}, "NetworkType": {"shape": "NetworkType"}}}
API_MODEL_ADDITIONS = {"version": 1.0, "merge": {"shapes": {
    "ClusterMode": {"type": "string"},
    "NetworkType": {"type": "string"},
    "Cluster": {"members": {**NEW_CLUSTER_FIELDS["members"], "HsmTypeRollbackExpiration": {"shape": "Timestamp"}}},
    "CreateClusterRequest": NEW_CLUSTER_FIELDS,
    "ModifyClusterRequest": {"required": ["ClusterId"], "members": {"HsmType": {"shape": "HsmType"}}}}}}

# The prefixes of the error codes with which any AWS service rejects a request without acting on it.
COMMON_REJECTIONS = ("AccessDenied", "ExpiredToken", "InvalidSignature", "Throttling", "UnrecognizedClient",
                     "Validation")

IDENTITY_FIELDS = ("ClusterCsr", "HsmCertificate", "AwsHardwareCertificate", "ManufacturerHardwareCertificate")


class AwsError(Failure):
    """aws exited with an error."""

    def __init__(self, outcome: Outcome) -> None:
        super().__init__(outcome.error_message())
        match = re.search(r"An error occurred \((\w+)\)", outcome.stderr)
        self.code = match[1] if match else ""  # Such as "ThrottlingException". Empty if AWS didn't respond.
        self.is_usage_error = bool(re.search("Unknown options|[Ii]nvalid choice|Unknown parameter", outcome.stderr))


@dataclass(frozen=True)
class Hsm:
    id: str
    state: str
    zone: str
    address: str
    ipv6_address: str  # Empty unless the cluster is dual-stack.


@dataclass(frozen=True)
class Description:
    """What describe-clusters reports about a cluster. The defaults represent a cluster that hasn't been described."""

    id: str = ""
    state: str = ""
    state_message: str = ""
    hsm_type: str = ""
    mode: str = ""
    network_type: str = ""
    rollback_deadline: str = ""  # As aws prints it: an ISO 8601 time, or seconds since the epoch.
    security_group: str = ""
    source_backup: str = ""
    zones: tuple[str, ...] = ()
    subnets: tuple[str, ...] = ()
    hsms: tuple[Hsm, ...] = ()
    certificate: str = ""
    identity_certificates: tuple[tuple[str, str], ...] = ()  # By field name. AWS shows them until initialization.
    tags: tuple[tuple[str, str], ...] = ()

    @property
    def active_hsms(self) -> int:
        return sum(hsm.state == "ACTIVE" for hsm in self.hsms)

    @property
    def operations_in_progress(self) -> list[str]:
        """Describes each change that AWS is making to the cluster or its HSMs."""
        states = [(self.id, self.state), *((hsm.id, hsm.state) for hsm in self.hsms)]
        return [f"{name} is {state}" for name, state in states if "_IN_PROGRESS" in state or "PENDING_" in state]

    @property
    def is_ready(self) -> bool:
        return self.state == "ACTIVE" and not self.operations_in_progress


def read_tags(resource: Json) -> tuple[tuple[str, str], ...]:
    return tuple((tag["Key"].text(), tag["Value"].text_or("")) for tag in resource["TagList"].array_or_empty())


def read_description(cluster: Json) -> Description:
    hsms = [Hsm(hsm["HsmId"].text(), hsm["State"].text(), hsm["AvailabilityZone"].text_or(""), hsm["EniIp"].text_or(""),
                hsm["EniIpV6"].text_or("")) for hsm in cluster["Hsms"].array_or_empty()]
    subnets = cluster["SubnetMapping"].scalars()
    return Description(
        id=cluster["ClusterId"].text(),
        state=cluster["State"].text(),
        state_message=printable(cluster["StateMessage"].text_or("")),
        hsm_type=cluster["HsmType"].text_or(""),
        mode=cluster["Mode"].text_or(""),
        network_type=cluster["NetworkType"].text_or(""),
        rollback_deadline=str(cluster["HsmTypeRollbackExpiration"].scalar() or ""),
        security_group=cluster["SecurityGroup"].text_or(""),
        source_backup=printable(cluster["SourceBackupId"].text_or("")),
        zones=tuple(sorted(subnets)),
        subnets=tuple(map(str, subnets.values())),
        hsms=tuple(hsm for hsm in hsms if hsm.state != "DELETED"),
        certificate=cluster["Certificates"]["ClusterCertificate"].text_or(""),
        identity_certificates=tuple((name, cluster["Certificates"][name].text_or("")) for name in IDENTITY_FIELDS),
        tags=read_tags(cluster))


def save_api_model(models: Path) -> None:
    """Writes the additions for an old AWS CLI, which reads them if AWS_DATA_PATH names the directory."""
    directory = models / "cloudhsmv2" / "2017-04-28"
    make_directory(directory)
    write_durably(directory / "service-2.sdk-extras.json", json.dumps(API_MODEL_ADDITIONS))


class Aws:
    """In each method, "words" are the arguments after "aws": the service, the operation, and its options."""

    def __init__(self, host: Host, gate: Gate, endpoint: str | None) -> None:
        self.endpoint_options = ["--endpoint-url", endpoint] if endpoint else []
        self.has_old_api_model = False
        self._host = host
        self._gate = gate

    def _run(self, region: str, words: Sequence[str], output: str, variables: Mapping[str, str] | None = None) -> str:
        outcome = self._host.run(["aws", *words, "--region", region, "--output", output, *self.endpoint_options],
                                 variables=variables)
        if outcome.status != 0:
            raise AwsError(outcome)
        return outcome.stdout

    def _run_for_json(self, region: str, words: Sequence[str], variables: Mapping[str, str] | None = None) -> Json:
        text = self._run(region, words, "json", variables)
        return Json.parse(text.strip() or "{}", f"The output of 'aws {words[0]} {words[1]}'")

    def read(self, region: str, *words: str) -> Json:
        """Runs a read-only command, which must not use --query."""
        require_read_only(READ_ONLY_AWS, words)
        response = self._run_for_json(region, words)
        if response["NextToken"].is_set:
            raise Failure(f"The command 'aws {words[0]} {words[1]}' returned only the first page of its results.")
        return response

    def read_words(self, region: str, *words: str) -> list[str]:
        """Runs a read-only command with text output, and splits the output at white space."""
        require_read_only(READ_ONLY_AWS, words)
        return self._run(region, words, "text").split()

    def change(self, region: str, *words: str, only_if: Precondition) -> Json | None:
        """Runs a command through the gate. Returns None in a dry run."""
        # If a response is lost, an automatic retry by aws would create a second resource. A retry of
        # modify-cluster would be rejected, which would hide that the first request took effect.
        variables = {"AWS_MAX_ATTEMPTS": "1"} if words[1].startswith(("create-", "copy-", "modify-")) else {}
        return self._gate.change(["aws", *words, "--region", region, *self.endpoint_options], "", only_if,
                                 lambda: self._run_for_json(region, words, variables))

    def parse_only(self, region: str, *words: str) -> str:
        """Has aws parse a command without sending it. Returns the skeleton of the request."""
        words = (*words[:2], "--generate-cli-skeleton", "input", *words[2:])
        require_read_only(READ_ONLY_AWS, words)
        return self._run(region, words, "json")

    def list_clusters(self, region: str, *options: str) -> list[Description]:
        response = self.read(region, "cloudhsmv2", "describe-clusters", *options)
        return [read_description(cluster) for cluster in response["Clusters"].array()]

    def describe(self, region: str, cluster_id: str) -> Description:
        clusters = self.list_clusters(region, "--filters", f"clusterIds={cluster_id}")
        if not clusters:
            raise Failure(f"Cluster {cluster_id} doesn't exist in Region {region} of this AWS account.")
        return clusters[0]

    def extend_old_api_model(self, region: str) -> None:
        with contextlib.suppress(Failure):
            if '"HsmType"' in self.parse_only(region, "cloudhsmv2", "modify-cluster"):
                return
        models = self._host.scratch / "models"
        save_api_model(models)
        self.has_old_api_model = True
        existing = self._host.environment.get("AWS_DATA_PATH")
        self._host.environment["AWS_DATA_PATH"] = f"{models}:{existing}" if existing else str(models)
