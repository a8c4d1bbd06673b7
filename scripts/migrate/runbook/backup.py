"""Provides the backup for a new clone. No other module deletes an HSM.

AWS has no operation that creates a backup, but it creates one whenever an HSM is deleted. This module therefore adds a
temporary HSM to the source and deletes it. HSMs have no tags, so the record "extra-hsm" identifies it: first by the IP
address that is about to be requested, and then by its ID. An HSM that the record doesn't name is never deleted.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Callable

from .aws import COMMON_REJECTIONS, Aws, AwsError, read_tags
from .cluster import Cluster
from .errors import Failure, Fatal
from .keys import TAG
from .options import Options
from .plan import REPLAN, Plan
from .report import Level, Report
from .state import Progress, digest
from .values import Json
from .waiting import Waiter

AWS_COMMANDS = ["cloudhsmv2 delete-hsm --cluster-id ID --hsm-id ID",
                "cloudhsmv2 copy-backup-to-region --backup-id ID --destination-region REGION "
                "--tag-list Key=KEY,Value=VALUE"]
EXTRA_HSM, OLD_BACKUPS, BACKUP_PLAN = "extra-hsm", "old-backups", "backup-plan"
# The prefixes of the error codes with which AWS rejects a request.
REJECTIONS = ("CloudHsm", *COMMON_REJECTIONS)


@dataclass(frozen=True)
class Backup:
    id: str
    state: str
    created: str  # Sorts chronologically.
    source_backup: str  # For a copy from another Region, the ID of the original.
    tags: tuple[tuple[str, str], ...]


def read_backup(entry: Json) -> Backup:
    created = entry["CreateTimestamp"].scalar()  # A number of seconds or an ISO 8601 time, as the AWS CLI is set up.
    return Backup(entry["BackupId"].text(), entry["BackupState"].text(),
                  f"{created:020.6f}" if isinstance(created, (int, float)) else str(created),
                  entry["SourceBackup"].text_or(""), read_tags(entry))


class Backups:
    def __init__(self, source: Cluster, plan: Plan, options: Options, progress: Progress, aws: Aws, waiter: Waiter,
                 report: Report) -> None:
        self._source = source
        self._region = plan.destination.region
        self._zone = plan.extra_hsm_zone
        self._plan_digest = digest(suffix=plan.path.read_bytes())
        self._options = options
        self._progress = progress
        self._aws = aws
        self._waiter = waiter
        self._report = report

    # The temporary HSM

    @property
    def may_have_extra_hsm(self) -> bool:
        return bool(self._progress.read(EXTRA_HSM))

    def find_extra_hsm(self) -> str:
        """Returns the ID of the temporary HSM if the source's last description shows it."""
        record = self._progress.read(EXTRA_HSM)
        hsm_id = next((hsm.id for hsm in self._source.description.hsms if record and record in (hsm.id, hsm.address)),
                      "")
        if hsm_id and hsm_id != record:
            self._progress.save(EXTRA_HSM, hsm_id)
        return hsm_id

    def _free_addresses(self) -> tuple[str, list[str]]:
        """Returns the zone for the temporary HSM, and addresses in that zone's subnet that no HSM uses."""
        hsms = self._source.description.hsms
        for hsm in hsms:
            match = re.fullmatch(r"([0-9.]+)\.([0-9]+)", hsm.address)
            if match and self._zone in (hsm.zone, "any"):
                # A subnet has at least 16 addresses, so it contains the block of 16 around an HSM's address.
                addresses = [f"{match[1]}.{int(match[2]) // 16 * 16 + offset}" for offset in range(14, 7, -1)]
                return hsm.zone, [address for address in addresses if all(address != each.address for each in hsms)]
        raise Fatal(f"Can't add a temporary HSM in the planned Availability Zone, {self._zone}. The source cluster "
                    "has no HSM in that zone. The runbook needs an existing HSM's IP address to determine the subnet's "
                    f"address range. {REPLAN}")

    def _add_extra_hsm(self) -> str:
        zone, addresses = self._free_addresses()
        problem = "The runbook found no free IP address for the temporary HSM."
        for address in addresses:
            self._progress.save(EXTRA_HSM, address)
            try:
                response = self._aws.change(self._source.region, "cloudhsmv2", "create-hsm", "--cluster-id",
                                            self._source.id, "--availability-zone", zone, "--ip-address", address)
                hsm_id = response["Hsm"]["HsmId"].text() if response else "NEW-HSM"
            except Failure as failure:
                problem, code = str(failure), failure.code if isinstance(failure, AwsError) else ""
                if code.startswith(REJECTIONS) and "InternalFailure" not in code:
                    # No HSM was created. If the record remained, a later run would delete any HSM with this address.
                    self._progress.forget(EXTRA_HSM)
                if code == "CloudHsmInvalidRequestException":
                    continue  # The address may be in use.
                break
            self._progress.save(EXTRA_HSM, hsm_id)
            self._waiter.for_aws(f"Waiting for {hsm_id} to become active", 60,
                                 lambda: self._source.is_idle_with_hsm(hsm_id))
            return hsm_id
        raise Fatal(f"Can't add a temporary HSM to the source to trigger a backup. {problem} To use an existing backup "
                    "instead, pass --backup-id.")

    def _delete_extra_hsm(self, hsm_id: str) -> None:
        if hsm_id:
            try:
                self._aws.change(self._source.region, "cloudhsmv2", "delete-hsm", "--cluster-id", self._source.id,
                                 "--hsm-id", hsm_id)
            except Failure as failure:
                raise Fatal(f"Can't delete the temporary HSM {hsm_id} from the source. {failure}") from None
            self._waiter.for_aws(f"Waiting for {hsm_id} to be deleted", 60, self._source.is_idle)
        self._progress.forget(EXTRA_HSM)

    def delete_extra_hsm_of_earlier_run(self) -> None:
        self._delete_extra_hsm(self.find_extra_hsm())

    def check_damaged_record(self) -> None:
        """A truncated record could match the wrong HSM, so the operator has to identify the temporary one."""
        hsms = self._source.description.hsms
        if self._progress.exists(EXTRA_HSM) and not self.may_have_extra_hsm and len(hsms) > self._source.planned.hsms:
            for hsm in hsms:
                self._report.fail("An earlier run may have added a temporary HSM to the source. The runbook can't "
                                  "delete that HSM, because the file that identifies it is damaged. AWS charges for "
                                  "the HSM until it is deleted. Find the temporary HSM in the following list, and "
                                  "delete it. Keep the HSMs that you created yourself.", f"{hsm.id} at {hsm.address}")

    def report_extra_hsm(self) -> None:
        if self.may_have_extra_hsm:
            self._report.note(f"The source may still have the temporary HSM ({self._progress.read(EXTRA_HSM)}) that "
                              "the runbook added. AWS charges for that HSM until it is deleted. To delete the HSM, run "
                              "the runbook again.")

    # Backups

    def _list(self, region: str, *options: str) -> list[Backup]:
        """Returns the backups that are ready or being created, newest first."""
        try:
            entries = self._aws.read(region, "cloudhsmv2", "describe-backups", *options)["Backups"].array()
            backups = sorted(map(read_backup, entries), key=lambda backup: backup.created)
        except Failure as failure:
            raise Failure(f"Can't list the backups in {region}. {failure}") from None
        return [backup for backup in reversed(backups) if backup.state in ("READY", "CREATE_IN_PROGRESS")]

    def _list_source(self) -> list[Backup]:
        return self._list(self._source.region, "--filters", f"clusterIds={self._source.id}")

    def _read_old_backups(self) -> str | None:
        """Returns the record of the backups that existed before the temporary HSM was added, or None.

        A record from another plan is ignored, because that plan's backup may contain users and keys that have been
        deleted since.
        """
        return self._progress.read(OLD_BACKUPS) if self._progress.read(BACKUP_PLAN) == self._plan_digest else None

    @property
    def has_started(self) -> bool:
        return self._read_old_backups() is not None

    def _find_new_backup(self) -> Backup | None:
        """Returns the source's newest backup if it didn't exist before the temporary HSM was added."""
        old, backups = self._read_old_backups(), self._list_source()
        return backups[0] if backups and old is not None and f"{backups[0].id}," not in old else None

    def _record_old_backups(self) -> None:
        self._progress.save(OLD_BACKUPS, " ".join(f"{backup.id},{backup.state}" for backup in self._list_source()))
        self._progress.save(BACKUP_PLAN, self._plan_digest)  # Saved last, so that a crash can't validate an old list.

    def _create_backup(self) -> str:
        hsm_id = self.find_extra_hsm()
        if not hsm_id and not self._find_new_backup():
            self._report.say("To trigger a backup, the runbook will add an HSM to the source and then delete it.")
            self._record_old_backups()
            hsm_id = self._add_extra_hsm()
        elif not self.has_started:  # A crash damaged the record, or the plan has changed.
            self._record_old_backups()
        self._delete_extra_hsm(hsm_id)
        return self._await_backup("Waiting for the backup to become ready", 60, "NEW-BACKUP", self._find_new_backup)

    def _await_backup(self, activity: str, minutes: int, placeholder: str, find: Callable[[], Backup | None]) -> str:
        backup_id = placeholder

        def is_ready() -> bool:
            nonlocal backup_id
            backup = find()
            backup_id = backup.id if backup else placeholder
            return backup is not None and backup.state == "READY"

        self._waiter.for_aws(activity, minutes, is_ready)
        return backup_id

    def _find_copy(self, original: str) -> Backup | None:
        """Returns a backup's copy in the destination's Region."""
        return next((backup for backup in self._list(self._region) if backup.source_backup == original), None)

    def _find_copied_backup(self) -> str:
        """Returns the ID of a backup that an unfinished run has triggered and copied, or an empty string.

        The tag alone isn't enough. The copy for an earlier clone has the same tag, and would restore the users and keys
        that have been deleted since.
        """
        old = self._read_old_backups()
        if old is None:
            return ""
        new = {backup.id for backup in self._list_source() if f"{backup.id}," not in old}
        return next((copy.source_backup for copy in self._list(self._region)
                     if copy.source_backup in new and (TAG, self._progress.marker) in copy.tags), "")

    def check_given_backup(self) -> None:
        problem = ""
        try:
            if any((backup.id, backup.state) == (self._options.backup_id, "READY") for backup in self._list_source()):
                return
        except Failure as failure:
            problem = f" {failure}"
        self._report.finding(Level.STOP, "The source cluster has no backup in the READY state with the ID "
                             f"{self._options.backup_id}.{problem} Specify another backup.")

    def provide(self) -> str:
        """Returns the ID of a backup of the source that is ready in the destination's Region."""
        original = self._options.backup_id
        if self._region == self._source.region:
            return original or self._create_backup()
        original = original or self._find_copied_backup() or self._create_backup()
        if not self._find_copy(original):
            try:
                self._aws.change(self._source.region, "cloudhsmv2", "copy-backup-to-region", "--backup-id", original,
                                 "--destination-region", self._region,
                                 "--tag-list", f"Key={TAG},Value={self._progress.marker}")
            except Failure as failure:
                raise Fatal(f"Can't copy {original} to {self._region}. {failure}") from None
        return self._await_backup(f"Waiting for the backup to become ready in {self._region}", 120, "NEW-COPY",
                                  lambda: self._find_copy(original))

    def finish(self) -> None:
        """Forgets the backup after the cluster is created, so that re-creating the cluster triggers a new backup."""
        self._progress.forget(OLD_BACKUPS)
        self._progress.forget(BACKUP_PLAN)
