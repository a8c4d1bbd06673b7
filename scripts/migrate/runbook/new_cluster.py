"""Creates the destination cluster and its HSMs.

The cluster's tag has the value MARKER-TOKEN. The token shows that this directory created the cluster. The marker alone
shows only that the cluster is for the same source, so it may belong to someone else.
"""

from __future__ import annotations

import contextlib
import json
import re
from pathlib import Path
from typing import Sequence

from .aws import Aws, Description
from .cluster import Cluster
from .cluster_checks import hsm_deletion_command
from .errors import Failure, Fatal, NotSent, UsageError
from .files import read_possibly_truncated, write_durably
from .gate import Precondition
from .host import Host
from .keys import TAG
from .ledger import CLUSTER, CREATED_CLUSTER, Ledger
from .options import Options
from .plan import Plan
from .report import Level, Report
from .state import Progress
from .text import listing, plural
from .values import Json
from .waiting import Waiter

CREATION_COMMANDS = [
    "cloudhsmv2 create-cluster --hsm-type hsm2m.medium --subnet-ids ID --source-backup-id ID --mode FIPS "
    "--backup-retention-policy Type=DAYS,Value=7 --network-type IPV4 --tag-list Key=KEY,Value=VALUE",
    "cloudhsmv2 create-hsm --cluster-id ID --availability-zone ZONE --ip-address ADDRESS"]
CLUSTER_ID = "cluster-id"  # A saved record, which identifies the cluster even if someone removes its tag.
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


def cluster_id_file(plan: Plan, options: Options) -> Path:
    return plan.path.parent / f"destination-{options.mode}.txt"


def record_cluster_id(cluster: Cluster, plan: Plan, options: Options) -> None:
    """Writes destination-MODE.txt for the operator's scripts, unless the file contains unrelated text."""
    path = cluster_id_file(plan, options)
    contents = read_possibly_truncated(path).strip()
    if not options.dry_run and ("cluster-".startswith(contents) or re.fullmatch("cluster-[a-z0-9]+", contents)):
        write_durably(path, f"{cluster.id}\n")


def own_tag(progress: Progress) -> str:
    return f"{progress.marker}-{progress.token}"


def find_created_cluster(aws: Aws, region: str, progress: Progress) -> str:
    """Asks AWS, because a run can be killed before it saves the new cluster's ID, and the cluster can be deleted."""
    try:
        clusters = [cluster for cluster in aws.list_clusters(region) if not cluster.state.startswith("DELETE")]
    except Failure as failure:
        raise Fatal(f"Can't tell whether an earlier run created a cluster in {region}. {failure}") from None
    return next((cluster.id for cluster in clusters
                 if cluster.id == progress.read(CLUSTER_ID) or (TAG, own_tag(progress)) in cluster.tags), "")


class NewCluster:
    def __init__(self, cluster: Cluster, source: Cluster, plan: Plan, options: Options, progress: Progress,
                 ledger: Ledger, aws: Aws, waiter: Waiter, report: Report) -> None:
        self.hsm_count = options.hsms or plan.destination.hsms
        self.may_exist = False  # True once create-cluster has been sent, even if its response was lost.
        self._cluster = cluster
        self._source = source
        self._plan = plan
        self._options = options
        self._progress = progress
        self._tag = own_tag(progress)
        self._ledger = ledger
        self._aws = aws
        self._waiter = waiter
        self._report = report
        self._other_clusters = 0  # The other clusters in the destination's Region, and their HSMs.
        self._other_hsms = 0
        self._assumed_zones: list[str] = []  # The zone of each HSM that a dry run would have added.
        self._rivals: list[str] = []  # The clusters that other directories created for the same migration.

    def _is_own(self, cluster: Description, last_destination: str) -> bool:
        tag = dict(cluster.tags)[TAG]
        return (tag == self._tag or tag == self._progress.marker and self._progress.has_earlier_release
                or cluster.id in (*self._options.adopted, last_destination))

    def find(self) -> None:
        """Looks for the cluster that an earlier run created, and sets the destination's ID if there is one."""
        clusters = [cluster for cluster in self._aws.list_clusters(self._cluster.region)
                    if not cluster.state.startswith("DELETE")]
        related = [cluster for cluster in clusters if dict(cluster.tags).get(TAG, "").startswith(self._progress.marker)]
        last = read_possibly_truncated(cluster_id_file(self._plan, self._options)).strip()
        # Earlier releases saved the ID only in that file, which can also name the tagged cluster of another plan.
        untagged = last in [cluster.id for cluster in clusters if TAG not in dict(cluster.tags)]
        saved = self._progress.read(CLUSTER_ID) or (last if untagged and self._ledger.was_finished(CLUSTER) else "")
        own = [each for each in clusters if each.id == saved or each in related and self._is_own(each, last)]
        if len(own) > 1:
            raise Failure(f"Several clusters were created for this migration: {listing(each.id for each in own)}. "
                          "Choose one with --destination-cluster-id.")
        self._rivals = [cluster.id for cluster in related if cluster not in own and not self._options.allow_duplicates]
        others = [cluster for cluster in clusters if cluster not in own]
        self._other_clusters, self._other_hsms = len(others), sum(len(cluster.hsms) for cluster in others)
        if own:
            self._cluster.id, self._cluster.description = own[0].id, own[0]
            self._ledger.claim(own[0].id)
            self._record_creation()

    def _record_creation(self) -> None:
        if not self._ledger.was_finished(CREATED_CLUSTER):
            self._ledger.finish(CREATED_CLUSTER)

    def _has_no_rival(self) -> Precondition:
        def holds() -> bool:
            self.find()
            return not self._rivals

        return Precondition(CLUSTER, "No other directory has created a cluster for this migration.", holds)

    @property
    def is_finished(self) -> bool:
        return self._cluster.description.is_ready and len(self._cluster.description.hsms) >= self.hsm_count

    def subnets(self) -> Sequence[str]:
        return (self._cluster.description.subnets or self._options.subnet_ids
                or (self._plan.rehearsal_subnets if self._options.mode == "rehearsal" else ())
                or (self._source.description.subnets if self._cluster.region == self._source.region else ()))

    def _describe_degraded_hsm(self) -> str:
        """Returns an empty string if no HSM is degraded."""
        return next((f"HSM {hsm.id} in the new cluster {self._cluster.id} is DEGRADED. Wait until AWS has replaced "
                     "that HSM, or delete it. Then run the same command again. To delete the HSM, run:\n"
                     f"    {hsm_deletion_command(self._cluster, hsm.id, self._options)}"
                     for hsm in self._cluster.description.hsms if hsm.state == "DEGRADED"), "")

    def check(self, quotas: Quotas, hsms_to_be_deleted: int) -> None:
        region, hsms = self._cluster.region, len(self._cluster.description.hsms)
        if self._describe_degraded_hsm():
            self._report.finding(Level.STOP, self._describe_degraded_hsm())
        if self._options.subnet_ids and set(self._options.subnet_ids) != set(self.subnets()):
            self._report.announce(f"This run ignores --subnet-ids, because cluster {self._cluster.id} has already been "
                                  f"created in {listing(sorted(self.subnets()))}.")
        if self._ledger.finished(CLUSTER):
            if not self._cluster.id:
                self._report.finding(Level.STOP, "The cluster that this migration created has been deleted. To create "
                                     "another cluster, pass --repair cluster.")
            elif hsms < self.hsm_count:
                self._report.finding(Level.STOP, f"Cluster {self._cluster.id} was finished, but now has only {hsms} of "
                                     f"{self.hsm_count} HSMs. To add HSMs, pass --repair cluster. To accept a smaller "
                                     "cluster, pass --hsms.")
            return
        for rival in self._rivals:
            self._report.finding(Level.STOP, f"Cluster {rival} was created for the same source, but not from this "
                                 "directory, so it may belong to someone else. To create a separate cluster, pass "
                                 f"--allow-duplicates. If that cluster is yours, pass --adopt {rival} to use it.")
        if not self._cluster.id and not self.subnets():
            text = f"The new cluster will be in Region {region}. Specify its subnets with --subnet-ids."
            if not self._options.preflight:
                raise UsageError(text)
            self._report.finding(Level.STOP, text)
        if self.hsm_count < 2:
            self._report.finding(Level.STOP, "The plan specifies fewer than two HSMs for the new cluster. By default, "
                                 "the client can use a key only if at least two HSMs have it. Pass --hsms 2.")
        if not self._cluster.id:
            quotas.check(region, "clusters", self._other_clusters + 1)
        if hsms < self.hsm_count:
            quotas.check(region, "HSMs", self._other_hsms - hsms_to_be_deleted + self.hsm_count)

    def create(self, backup_id: str = "", is_backup_usable: Precondition | None = None) -> None:
        planned = self._plan.destination
        self._report.say(f"Creating a cluster from backup {backup_id}." if backup_id else "Creating a cluster.")
        options = ["--hsm-type", planned.hsm_type, "--subnet-ids", *self.subnets()]
        if backup_id:
            options += ["--source-backup-id", backup_id]
        if self._plan.backup_retention_days:
            options += ["--backup-retention-policy", f"Type=DAYS,Value={self._plan.backup_retention_days}"]
        if planned.hsm_type != "hsm1.medium":
            options += ["--mode", planned.mode]
            # The network type can't be changed later, and an inventory from an old AWS CLI doesn't show it.
            if (planned.network_type or self._source.description.network_type) == "DUALSTACK":
                options += ["--network-type", "DUALSTACK"]
        tags = [{"Key": key, "Value": value} for key, value in (*self._plan.tags, (TAG, self._tag))]
        only_if = self._has_no_rival().along_with(
            Precondition(CLUSTER, "This directory hasn't created a cluster yet.", lambda: not self._cluster.id))
        self.may_exist = not self._options.dry_run
        try:
            response = self._aws.change(planned.region, "cloudhsmv2", "create-cluster", *options,
                                        "--tag-list", json.dumps(tags),
                                        only_if=only_if.along_with(is_backup_usable) if is_backup_usable else only_if)
            self._cluster.id = response["Cluster"]["ClusterId"].text() if response else "NEW-ID"
        except NotSent as failure:
            raise Fatal(str(failure)) from None
        except Failure as failure:
            raise Fatal(f"Can't create the cluster. {failure} If AWS created the cluster despite this error, the next "
                        "run will find the cluster by its tag.") from None
        self._record_creation()
        self._cluster.is_assumed = self._options.dry_run
        if not self._options.dry_run:
            self._report.say(f"Created {self._cluster.id} in {planned.region}.")

    def await_creation(self) -> None:
        self._progress.save(CLUSTER_ID, self._cluster.id)
        record_cluster_id(self._cluster, self._plan, self._options)
        region = self._cluster.region
        location = (f"The migration would create a cluster in Region {region}." if self._cluster.is_assumed else
                    f"The new cluster's ID is {self._cluster.id}, and its Region is {region}.")
        self._report.note(location + self._options.if_real(" AWS charges by the hour for each HSM in the new cluster."))
        if self.hsm_count != self._plan.destination.hsms:
            self._report.note(f"You requested {self.hsm_count} HSMs for the new cluster with --hsms, but the plan "
                              f"specifies {self._plan.destination.hsms}.")
        self._waiter.for_aws(f"Waiting for {self._cluster.id} to become ready", 30, self._cluster.is_idle)

    def add_hsms(self, count: int) -> None:
        """Adds HSMs until the cluster has this many, each in the Availability Zone with the fewest working HSMs."""
        cluster = self._cluster
        zones = cluster.description.zones or ("ZONE",)
        only_if = self._has_no_rival().along_with(Precondition(
            CLUSTER, f"Cluster {cluster.id} has fewer than {plural(count, 'HSM')}.",
            lambda: len(cluster.description.hsms) < count))
        while True:
            if self._describe_degraded_hsm():
                raise Fatal(self._describe_degraded_hsm())
            occupied = [hsm.zone for hsm in cluster.description.hsms
                        if hsm.state != "DELETE_IN_PROGRESS"] + self._assumed_zones
            if len(occupied) >= count:
                return
            zone = min(zones, key=occupied.count)
            try:
                response = self._aws.change(cluster.region, "cloudhsmv2", "create-hsm", "--cluster-id", cluster.id,
                                            "--availability-zone", zone, only_if=only_if)
                hsm_id = response["Hsm"]["HsmId"].text() if response else "NEW-HSM"
            except Failure as failure:
                raise Fatal(f"Can't add an HSM to {cluster.id}. {failure}") from None
            if not response:
                self._assumed_zones.append(zone)
            cluster.await_hsm(hsm_id)
