"""Creates the destination cluster and its HSMs. A tag with the migration's marker identifies it to later runs."""

from __future__ import annotations

import contextlib
import json
import re
from typing import Sequence

from .aws import Aws
from .cluster import Cluster
from .errors import Failure, Fatal, UsageError
from .files import read_possibly_truncated, write_durably
from .host import Host
from .keys import TAG
from .options import Options
from .plan import Plan
from .report import Level, Report
from .text import listing
from .values import Json
from .waiting import Waiter

AWS_COMMANDS = [
    "cloudhsmv2 create-cluster --hsm-type hsm2m.medium --subnet-ids ID --source-backup-id ID --mode FIPS "
    "--backup-retention-policy Type=DAYS,Value=7 --network-type IPV4 --tag-list Key=KEY,Value=VALUE",
    "cloudhsmv2 create-hsm --cluster-id ID --availability-zone ZONE --ip-address ADDRESS"]
DEFAULT_QUOTAS = {"clusters": 4, "HSMs": 6}


class Quotas:
    def __init__(self, aws: Aws, host: Host, mode: str, report: Report) -> None:
        self._aws = aws
        self._host = host
        self._mode = mode
        self._report = report

    def _read(self, region: str, resource: str) -> int | None:
        with contextlib.suppress(Failure, ValueError):
            if self._mode == "rehearsal":
                status = Json.parse(self._host.run(["localhsm", "status"]).stdout, "The output of 'localhsm status'")
                return status["data"]["settings"][f"quota-{resource.lower()}"].integer_or(DEFAULT_QUOTAS[resource])
            response = self._aws.read(region, "service-quotas", "list-service-quotas", "--service-code", "cloudhsm")
            for quota in response["Quotas"].array():
                if quota["QuotaName"].text().lower().startswith(f"{resource.lower()} per aws region"):
                    return int(float(str(quota["Value"].scalar())))
        return None

    def check(self, region: str, resource: str, needed: int) -> None:
        """The resource is a key of DEFAULT_QUOTAS. The needed number includes the resources that already exist."""
        quota = self._read(region, resource)
        advice = ("Request an increase in Service Quotas." if self._mode == "real" else
                  "On AWS, request an increase in Service Quotas. In a rehearsal, raise the simulated quota with "
                  f"'localhsm set quota-{resource.lower()}'.")
        if quota is not None and needed > quota:
            self._report.finding(Level.STOP, f"The migration needs a quota of {needed} {resource} in Region {region}, "
                                 f"but your quota is {quota}. {advice}")
        elif quota is None and needed > DEFAULT_QUOTAS[resource]:
            self._report.finding(Level.WARNING, f"The migration needs a quota of {needed} {resource} in Region "
                                 f"{region}, but the default quota is {DEFAULT_QUOTAS[resource]}. The runbook can't "
                                 "read your account's actual quota, so check whether that quota is high enough. "
                                 f"{advice}")


def record_cluster_id(cluster: Cluster, plan: Plan, options: Options) -> None:
    """Writes destination-MODE.txt for the operator's scripts, unless the file contains unrelated text."""
    path = plan.path.parent / f"destination-{options.mode}.txt"
    contents = read_possibly_truncated(path).strip()
    if not options.dry_run and ("cluster-".startswith(contents) or re.fullmatch("cluster-[a-z0-9]+", contents)):
        write_durably(path, f"{cluster.id}\n")


class NewCluster:
    def __init__(self, cluster: Cluster, source: Cluster, plan: Plan, options: Options, marker: str, aws: Aws,
                 waiter: Waiter, report: Report) -> None:
        self.hsm_count = options.hsms or plan.destination.hsms
        self.may_exist = False  # True once create-cluster has been sent, even if its response was lost.
        self._cluster = cluster
        self._source = source
        self._plan = plan
        self._options = options
        self._marker = marker
        self._aws = aws
        self._waiter = waiter
        self._report = report
        self._other_clusters = 0  # The other clusters in the destination's Region, and their HSMs.
        self._other_hsms = 0
        self._assumed_hsms = 0

    def find(self) -> None:
        """Looks for the cluster that an earlier run created, and sets the destination's ID if there is one."""
        clusters = [cluster for cluster in self._aws.list_clusters(self._cluster.region)
                    if not cluster.state.startswith("DELETE")]
        own = [cluster for cluster in clusters if (TAG, self._marker) in cluster.tags]
        if len(own) > 1:
            raise Failure(f"Several clusters have the tag {TAG}={self._marker}: {listing(each.id for each in own)}. "
                          "Choose one with --destination-cluster-id.")
        others = [cluster for cluster in clusters if cluster not in own]
        self._other_clusters, self._other_hsms = len(others), sum(len(cluster.hsms) for cluster in others)
        if own:
            self._cluster.id, self._cluster.description = own[0].id, own[0]

    @property
    def is_finished(self) -> bool:
        return self._cluster.description.is_ready and len(self._cluster.description.hsms) >= self.hsm_count

    def _subnets(self) -> Sequence[str]:
        return (self._options.subnet_ids
                or (self._plan.rehearsal_subnets if self._options.mode == "rehearsal" else ())
                or (self._source.description.subnets if self._cluster.region == self._source.region else ()))

    def check(self, quotas: Quotas, hsms_to_be_deleted: int) -> None:
        region = self._cluster.region
        if not self._cluster.id and not self._subnets():
            text = f"The new cluster will be in Region {region}. Specify its subnets with --subnet-ids."
            if not self._options.preflight:
                raise UsageError(text)
            self._report.finding(Level.STOP, text)
        if self.hsm_count < 2:
            self._report.finding(Level.STOP, "The plan specifies fewer than two HSMs for the new cluster. By default, "
                                 "the client can use a key only if at least two HSMs have it. Pass --hsms 2.")
        if not self._cluster.id:
            quotas.check(region, "clusters", self._other_clusters + 1)
        if len(self._cluster.description.hsms) < self.hsm_count:
            quotas.check(region, "HSMs", self._other_hsms - hsms_to_be_deleted + self.hsm_count)

    def create(self, backup_id: str = "") -> None:
        planned = self._plan.destination
        self._report.say(f"Creating a cluster from backup {backup_id}." if backup_id else "Creating a cluster.")
        options = ["--hsm-type", planned.hsm_type, "--subnet-ids", *self._subnets()]
        if backup_id:
            options += ["--source-backup-id", backup_id]
        if self._plan.backup_retention_days:
            options += ["--backup-retention-policy", f"Type=DAYS,Value={self._plan.backup_retention_days}"]
        if planned.hsm_type != "hsm1.medium":
            options += ["--mode", planned.mode]
            # The network type can't be changed later, and an inventory from an old AWS CLI doesn't show it.
            if (planned.network_type or self._source.description.network_type) == "DUALSTACK":
                options += ["--network-type", "DUALSTACK"]
        tags = [{"Key": key, "Value": value} for key, value in (*self._plan.tags, (TAG, self._marker))]
        self.may_exist = not self._options.dry_run
        try:
            response = self._aws.change(planned.region, "cloudhsmv2", "create-cluster", *options,
                                        "--tag-list", json.dumps(tags))
            self._cluster.id = response["Cluster"]["ClusterId"].text() if response else "NEW-ID"
        except Failure as failure:
            raise Fatal(f"Can't create the cluster. {failure} If AWS created the cluster despite this error, the next "
                        "run will find the cluster by its tag.") from None
        self._cluster.is_assumed = self._options.dry_run
        if not self._options.dry_run:
            self._report.say(f"Created {self._cluster.id} in {planned.region}.")

    def await_creation(self) -> None:
        record_cluster_id(self._cluster, self._plan, self._options)
        region = self._cluster.region
        location = (f"The migration would create a cluster in Region {region}." if self._cluster.is_assumed else
                    f"The new cluster's ID is {self._cluster.id}, and its Region is {region}.")
        self._report.note(f"{location} AWS charges by the hour for each HSM in the new cluster.")
        if self.hsm_count != self._plan.destination.hsms:
            self._report.note(f"You requested {self.hsm_count} HSMs for the new cluster with --hsms, but the plan "
                              f"specifies {self._plan.destination.hsms}.")
        self._waiter.for_aws(f"Waiting for {self._cluster.id} to become ready", 30, self._cluster.is_idle)

    def add_hsms(self, count: int) -> None:
        """Adds HSMs until the cluster has this many, and spreads them across its Availability Zones."""
        cluster = self._cluster
        zones = cluster.description.zones or ("ZONE",)
        while len(cluster.description.hsms) + self._assumed_hsms < count:
            zone = zones[(len(cluster.description.hsms) + self._assumed_hsms) % len(zones)]
            try:
                response = self._aws.change(cluster.region, "cloudhsmv2", "create-hsm", "--cluster-id", cluster.id,
                                            "--availability-zone", zone)
                hsm_id = response["Hsm"]["HsmId"].text() if response else "NEW-HSM"
            except Failure as failure:
                raise Fatal(f"Can't add an HSM to {cluster.id}. {failure}") from None
            if not response:
                self._assumed_hsms += 1
            self._waiter.for_aws(f"Waiting for {hsm_id} to become active", 60, lambda: cluster.is_idle_with_hsm(hsm_id))
