"""Provides the backup for a new clone. No other module deletes an HSM.

AWS has no operation that creates a backup, but it creates one whenever an HSM is deleted. This module therefore adds a
temporary HSM to the source and deletes it. HSMs have no tags, so the record "extra-hsm" identifies it: first by the IP
address that is about to be requested, and then by its ID. An HSM that no record names is never deleted. The record of
an earlier plan counts only if it has the ID, because that plan may have had another source with the same addresses. A
plan for an existing clone also needs --adopt, because its terms and IAM actions don't mention a deletion.

An address and a chosen backup are only intentions, so both expire. Someone else's HSM can get the address later, and an
old backup restores passwords, users, and keys that have been replaced since. The HSM's ID doesn't expire.
"""

from __future__ import annotations

import contextlib
import datetime
import re
from dataclasses import dataclass
from typing import Callable, Sequence

from .aws import COMMON_REJECTIONS, Aws, AwsError, read_tags
from .cluster import Cluster
from .cluster_checks import TEMPORARY_HSM_IN_PLAN
from .connection import CRYPTO_USER
from .errors import Failure, Fatal, NotSent, PermanentFailure
from .gate import Precondition
from .keys import TAG
from .ledger import CLUSTER, Ledger
from .options import Options
from .plan import REPLAN, Plan
from .report import Level, Report
from .state import EXTRA_HSM, Progress, digest
from .text import plural, printable
from .values import Json
from .waiting import Waiter

BACKUP_COMMANDS = ["cloudhsmv2 delete-hsm --cluster-id ID --hsm-id ID",
                   "cloudhsmv2 copy-backup-to-region --backup-id ID --destination-region REGION "
                   "--tag-list Key=KEY,Value=VALUE"]
OLD_BACKUPS, BACKUP_PLAN = "old-backups", "backup-plan"
PLANNED_HSMS = "planned-hsms"  # A saved record of the source's planned number of HSMs when it got the temporary HSM.
MIN_HSMS = 2  # By default, the client can't use a key on only one HSM.
ADDRESS_HOURS = 1
BACKUP_HOURS = 4  # Allows for deleting the HSM, creating the backup, and copying it.
EXPIRED = 0  # The time of a record that must not be used.
# The prefixes of the error codes with which AWS rejects a request.
REJECTIONS = ("CloudHsm", *COMMON_REJECTIONS)


@dataclass(frozen=True)
class Backup:
    id: str
    state: str
    created: float  # In seconds since the epoch.
    source_backup: str  # For a copy from another Region, the ID of the original.
    tags: tuple[tuple[str, str], ...]


def read_time(value: Json) -> float:
    """The AWS CLI prints a number of seconds, or an ISO 8601 time in the host's time zone."""
    text = str(value.scalar())
    for pattern in "%Y-%m-%dT%H:%M:%S.%f%z", "%Y-%m-%dT%H:%M:%S%z":
        with contextlib.suppress(ValueError):
            return float(text) if ":" not in text else datetime.datetime.strptime(text, pattern).timestamp()
    raise Failure(f"aws printed a backup's creation time in an unknown format: {printable(text)}.")


def read_backup(entry: Json) -> Backup:
    return Backup(entry["BackupId"].text(), entry["BackupState"].text(), read_time(entry["CreateTimestamp"]),
                  entry["SourceBackup"].text_or(""), read_tags(entry))


def usable(backups: Sequence[Backup]) -> list[Backup]:
    return [backup for backup in backups if backup.state in ("READY", "CREATE_IN_PROGRESS")]


class Backups:
    def __init__(self, source: Cluster, plan: Plan, options: Options, progress: Progress, ledger: Ledger, aws: Aws,
                 waiter: Waiter, report: Report) -> None:
        self._source = source
        self._region = plan.destination.region
        self._plan = plan
        self._plan_digest = digest(suffix=plan.path.read_bytes())
        self._options = options
        self._progress = progress
        self._ledger = ledger
        self._aws = aws
        self._waiter = waiter
        self._report = report
        self._cost = options.if_real(" AWS charges for that HSM until it is deleted.")

    def _is_recent(self, saved_at: str, hours: int) -> bool:
        return saved_at.isdecimal() and abs(self._waiter.now() - int(saved_at)) < hours * 3600

    # The temporary HSM

    @property
    def may_have_extra_hsm(self) -> bool:
        return bool(self._progress.read(EXTRA_HSM) or self._hsms_of_other_plans())

    @property
    def _needed_hsms(self) -> int:
        """A new plan doesn't count the temporary HSM, even if the source has lost an HSM and now depends on it."""
        saved = self._progress.exists(EXTRA_HSM) and self._progress.read(PLANNED_HSMS) or ""
        return min(MIN_HSMS, max(self._plan.source.hsms, int(saved) if saved.isdecimal() else 0))

    def _hsms_of_other_plans(self) -> list[str]:
        """Omits an HSM that the source needs to keep two active HSMs, or to stay in that HSM's Availability Zone."""
        hsms, recorded = self._source.description.hsms, self._progress.hsms_of_other_plans()
        deletable = recorded if self._plan.kind == "new-clone" else recorded.intersection(self._options.adopted)
        temporary = {*recorded, self._recorded_hsm()[0]}
        zones = [hsm.zone for hsm in hsms if hsm.state == "ACTIVE" and hsm.id not in temporary]
        return [hsm.id for hsm in hsms if hsm.id in deletable and hsm.zone in zones and len(zones) >= MIN_HSMS]

    def _recorded_hsm(self) -> tuple[str, bool]:
        """Returns the ID of the HSM that matches the record, if any, and whether the record still proves anything."""
        name, _, saved_at = (self._progress.read(EXTRA_HSM) or "").partition(" ")
        hsm_id = next((hsm.id for hsm in self._source.description.hsms if name and name in (hsm.id, hsm.address)), "")
        if not saved_at:  # Earlier releases saved an address without a time.
            return hsm_id, hsm_id == name or self._progress.has_earlier_release
        return hsm_id, self._is_recent(saved_at, ADDRESS_HOURS)

    def find_extra_hsms(self) -> list[str]:
        """Returns the IDs of the temporary HSMs in the source's last description, beginning with this plan's."""
        hsm_id, is_proven = self._recorded_hsm()
        found = self._hsms_of_other_plans()
        if hsm_id and is_proven:
            self._progress.save(EXTRA_HSM, hsm_id)
            found.insert(0, hsm_id)
        for each in found:
            self._ledger.claim(each)
        adopted = [hsm.id for hsm in self._source.description.hsms if hsm.id in self._options.adopted]
        return list(dict.fromkeys(found + adopted))

    def find_extra_hsm(self) -> str:
        return next(iter(self.find_extra_hsms()), "")

    def _has_no_temporary_keys(self) -> Precondition:
        def holds() -> bool:
            return not any(self._plan.looks_temporary(key) for account in self._source.accounts(CRYPTO_USER)
                           if account.can_log_in
                           for key in account.find_keys(f"attr.label={TAG}-{account.name}").values())

        return Precondition(CLUSTER, "The source has no transport key that the clone would inherit.", holds)

    def _free_addresses(self, zone: str) -> tuple[str, list[str]]:
        """Returns the zone for the temporary HSM, and addresses in that zone's subnet that no HSM uses."""
        hsms = self._source.description.hsms
        for hsm in hsms:
            match = re.fullmatch(r"([0-9.]+)\.([0-9]+)", hsm.address)
            if match and zone in (hsm.zone, "any"):
                # A subnet has at least 16 addresses, so it contains the block of 16 around an HSM's address.
                # AWS reserves the first four and the last. A random order keeps directories from choosing alike.
                addresses = [f"{match[1]}.{int(match[2]) // 16 * 16 + offset}" for offset in range(4, 15)]
                addresses.sort(key=lambda address: digest(self._progress.token, address))
                return hsm.zone, [address for address in addresses if all(address != each.address for each in hsms)]
        raise Fatal(f"Can't add a temporary HSM in the planned Availability Zone, {zone}. The source cluster "
                    "has no HSM in that zone. The runbook needs an existing HSM's IP address to determine the subnet's "
                    f"address range. {REPLAN}")

    def _address_is_free(self, address: str) -> Precondition:
        return Precondition("", f"None of the source's HSMs has the address {address}.",
                            lambda: all(hsm.address != address for hsm in self._source.describe().hsms),
                            lambda: self._progress.save(EXTRA_HSM, f"{address} {self._waiter.now()}"))

    def _add_extra_hsm(self, planned_zone: str, is_replacement: bool = False) -> str:
        zone, addresses = self._free_addresses(planned_zone)
        problem = "The runbook found no free IP address for the temporary HSM."
        for address in addresses:
            only_if = self._address_is_free(address)
            try:
                response = self._aws.change(
                    self._source.region, "cloudhsmv2", "create-hsm", "--cluster-id", self._source.id,
                    "--availability-zone", zone, "--ip-address", address,
                    only_if=only_if if is_replacement else self._has_no_temporary_keys().along_with(only_if))
                hsm_id = response["Hsm"]["HsmId"].text() if response else "NEW-HSM"
            except NotSent as failure:
                raise Fatal(str(failure)) from None
            except Failure as failure:
                problem, code = str(failure), failure.code if isinstance(failure, AwsError) else ""
                if code.startswith(REJECTIONS) and "InternalFailure" not in code:
                    self._progress.forget(EXTRA_HSM)  # No HSM was created.
                else:
                    self._resolve_unknown_outcome(address)
                if code == "CloudHsmInvalidRequestException":
                    continue  # The address may be in use.
                break
            self._progress.save(EXTRA_HSM, hsm_id)
            self._source.await_hsm(hsm_id)
            return hsm_id
        raise Fatal(f"Can't add a temporary HSM to the source. {problem} To use an existing backup instead of "
                    "triggering one, pass --backup-id.")

    def _resolve_unknown_outcome(self, address: str) -> None:
        """If the request created no HSM, an HSM that gets the address later must not be taken for the temporary one."""
        self._waiter.pause(30)
        with contextlib.suppress(Failure):
            self._source.describe()
            if not self.find_extra_hsm():
                self._progress.save(EXTRA_HSM, f"{address} {EXPIRED}")

    def _has_enough_hsms(self, without: str) -> bool:
        return sum(hsm.state == "ACTIVE" and hsm.id != without
                   for hsm in self._source.description.hsms) >= self._needed_hsms

    def _delete_extra_hsm(self, hsm_id: str, is_for_backup: bool) -> None:
        def is_spare() -> bool:
            self._source.describe()
            return self._has_enough_hsms(without=hsm_id)

        advice = (f"The source needs {plural(self._needed_hsms, 'active HSM')}. If someone has deleted one, add "
                  "another HSM to the source. Then run the same command again.")
        only_if = Precondition("", f"The source has enough active HSMs without {hsm_id}.", is_spare)
        try:
            self._aws.change(
                self._source.region, "cloudhsmv2", "delete-hsm", "--cluster-id", self._source.id, "--hsm-id",
                hsm_id, only_if=self._has_no_temporary_keys().along_with(only_if) if is_for_backup else only_if)
        except Failure as failure:
            raise Fatal(f"Can't delete the temporary HSM {hsm_id} from the source. {failure} "
                        f"{'' if self._has_enough_hsms(without=hsm_id) else advice}".strip()) from None
        self._waiter.for_aws(f"Waiting for {hsm_id} to be deleted", 60, self._source.is_idle)
        # AWS has no conditional deletion, so someone else may have deleted an HSM at the same moment.
        if not self._options.dry_run and not self._has_enough_hsms(without=hsm_id):
            replacement = self._add_extra_hsm("any", is_replacement=True)
            raise Fatal(f"The source lost another HSM while {hsm_id} was being deleted, so the runbook added the "
                        f"temporary HSM {replacement}. {advice}")

    def delete_extra_hsms_of_earlier_runs(self, needs_backup: bool) -> None:
        """If a backup is needed, this leaves one temporary HSM, whose deletion will trigger it."""
        for hsm_id in self.find_extra_hsms()[1 if needs_backup else 0:]:
            self._delete_extra_hsm(hsm_id, is_for_backup=False)
        if not needs_backup:
            self._progress.forget(EXTRA_HSM)

    def check_record(self) -> None:
        """An expired or truncated record could match the wrong HSM, so the operator has to identify the right one."""
        hsms, (hsm_id, is_proven) = self._source.description.hsms, self._recorded_hsm()
        if hsm_id and not is_proven and hsm_id not in self._options.adopted:
            self._report.finding(Level.STOP, f"The source's HSM {hsm_id} has the IP address that an earlier run "
                                 "requested for its temporary HSM, but that run never saw the HSM. Look up its "
                                 f"CreateHsm event in CloudTrail. If the runbook created it, pass --adopt {hsm_id} to "
                                 f"have it deleted. Otherwise, delete the file {self._progress.directory / EXTRA_HSM}.")
        is_damaged = self._progress.exists(EXTRA_HSM) and not self._progress.read(EXTRA_HSM)
        if is_damaged and len(hsms) > self._source.planned.hsms:
            for hsm in hsms:
                self._report.fail("An earlier run may have added a temporary HSM to the source. The runbook can't "
                                  f"delete that HSM, because the file that identifies it is damaged.{self._cost} Find "
                                  "the temporary HSM in the following list, and delete it. Keep the HSMs that you "
                                  "created yourself.", f"{hsm.id} at {hsm.address}")

    def report_extra_hsm(self) -> None:
        if self.may_have_extra_hsm:
            with contextlib.suppress(Failure):
                self._source.describe()  # An interrupted run can still save the ID.
        if self.may_have_extra_hsm:  # The new description may show that an earlier plan's HSM is gone.
            name = self.find_extra_hsm() or (self._progress.read(EXTRA_HSM) or "").partition(" ")[0]
            self._report.note(f"The source may still have the temporary HSM ({name}) that the runbook added."
                              f"{self._cost} To delete the HSM, run the runbook again. {TEMPORARY_HSM_IN_PLAN}")
            if not self._has_enough_hsms(without=""):
                self._report.fail(f"The source has only {plural(self._source.description.active_hsms, 'active HSM')}, "
                                  f"but needs {self._needed_hsms}. Applications may be unable to use their keys. Add "
                                  "an HSM to the source now.")

    # Backups

    def _list(self, region: str, *options: str) -> list[Backup]:
        """Returns the backups in every state, newest first."""
        try:
            entries = self._aws.read(region, "cloudhsmv2", "describe-backups", *options)["Backups"].array()
            backups = sorted(map(read_backup, entries), key=lambda backup: backup.created)
        except Failure as failure:
            raise Failure(f"Can't list the backups in {region}. {failure}") from None
        return backups[::-1]

    def _list_source(self) -> list[Backup]:
        return self._list(self._source.region, "--filters", f"clusterIds={self._source.id}")

    def _read_old_backups(self) -> str | None:
        """Returns the record of the backups that existed before the temporary HSM was deleted, or None.

        A record from another plan is ignored, and so is one that has expired.
        """
        plan_digest, _, saved_at = (self._progress.read(BACKUP_PLAN) or "").partition(" ")
        is_valid = plan_digest == self._plan_digest and self._is_recent(saved_at, BACKUP_HOURS)
        return self._progress.read(OLD_BACKUPS) if is_valid else None

    @property
    def has_started(self) -> bool:
        return self._read_old_backups() is not None

    def _list_new_backups(self) -> list[Backup]:
        """Returns the source's backups that aren't in the record, and aren't older than any backup that is."""
        old = self._read_old_backups()
        if old is None:
            return []
        old_ids, backups = re.findall(r"backup-\w+", old), self._list_source()
        start = max((backup.created for backup in backups if backup.id in old_ids), default=0)
        return [backup for backup in backups if backup.id not in old_ids and backup.created >= start]

    def _record_old_backups(self) -> None:
        self._progress.save(OLD_BACKUPS, " ".join(f"{backup.id},{backup.state}" for backup in self._list_source()))
        # This record is saved last, so that a crash can't validate an old list.
        self._progress.save(BACKUP_PLAN, f"{self._plan_digest} {self._waiter.now()}")

    def _create_backup(self) -> str:
        hsm_id = self.find_extra_hsm()
        if not hsm_id and not usable(self._list_new_backups()):
            self._report.say("To trigger a backup, the runbook will add an HSM to the source and then delete it.")
            self._progress.save(PLANNED_HSMS, str(self._plan.source.hsms))
            hsm_id = self._add_extra_hsm(self._plan.extra_hsm_zone)
        if hsm_id:
            self._record_old_backups()
            self._delete_extra_hsm(hsm_id, is_for_backup=True)
        self._progress.forget(EXTRA_HSM)
        return self._await_backup("Waiting for the backup to become ready", 60, "NEW-BACKUP", self._list_new_backups)

    def _await_backup(self, activity: str, minutes: int, placeholder: str, find: Callable[[], list[Backup]]) -> str:
        """AWS has no state for a failed backup, so this assumes that such a backup is deleted or disappears."""
        backup_id = placeholder

        def is_ready() -> bool:
            nonlocal backup_id
            backups = find()
            if usable(backups):
                backup_id = usable(backups)[0].id
            elif backups or backup_id != placeholder:
                raise PermanentFailure("The backup has failed, was deleted, or is too old to use. Run the same command "
                                       "again.")
            return any((backup.id, backup.state) == (backup_id, "READY") for backup in backups)

        self._waiter.for_aws(activity, minutes, is_ready)
        return backup_id

    def _list_copies(self, original: str) -> list[Backup]:
        """Returns a backup's copies in the destination's Region."""
        return [backup for backup in self._list(self._region) if backup.source_backup == original]

    def is_usable(self, region: str, backup_id: str) -> Precondition:
        def holds() -> bool:
            backups = self._list(region, "--filters", f"backupIds={backup_id}")
            return [backup.state for backup in backups] == ["READY"] and (bool(self._options.backup_id)
                                                                          or self.has_started)

        return Precondition(CLUSTER, f"Backup {backup_id} is ready." if self._options.backup_id else
                            f"Backup {backup_id} is ready, and less than {BACKUP_HOURS} hours old.", holds)

    def _find_copied_backup(self) -> str:
        """Returns the ID of a backup that an unfinished run has triggered and copied, or an empty string.

        The tag alone isn't enough. The copy for an earlier clone has the same tag, and would restore the users and keys
        that have been deleted since.
        """
        new = {backup.id for backup in self._list_new_backups()}
        if not new or self.find_extra_hsm():
            return ""
        return next((copy.source_backup for copy in usable(self._list(self._region))
                     if copy.source_backup in new and (TAG, self._progress.marker) in copy.tags), "")

    def is_given_backup(self, backup_id: str) -> bool:
        """Returns true if AWS shows that a backup is the one in --backup-id, or a copy of it."""
        given = self._options.backup_id
        try:
            return backup_id == given or any(copy.id == backup_id for copy in self._list_copies(given))
        except Failure:
            return False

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
        copies = self._list_copies(original)
        failed = [copy for copy in copies if copy not in usable(copies)]
        if not usable(copies):
            try:
                self._aws.change(self._source.region, "cloudhsmv2", "copy-backup-to-region", "--backup-id", original,
                                 "--destination-region", self._region,
                                 "--tag-list", f"Key={TAG},Value={self._progress.marker}",
                                 only_if=self.is_usable(self._source.region, original))
            except Failure as failure:
                raise Fatal(f"Can't copy {original} to {self._region}. {failure}") from None
        return self._await_backup(f"Waiting for the backup to become ready in {self._region}", 120, "NEW-COPY",
                                  lambda: [copy for copy in self._list_copies(original) if copy not in failed])

    def report_copies(self) -> None:
        """Lists every tagged copy, including those of failed and expired attempts."""
        if self._region == self._source.region or self._options.dry_run:
            return
        try:
            backups = usable(self._list(self._region))
        except Failure as failure:
            self._report.note(f"{failure} That Region may have copies of the source's backups.")
            return
        for backup in backups:
            if backup.source_backup and (TAG, self._progress.marker) in backup.tags:
                self._report.note(f"These backups were copied to {self._region} for this migration, and contain the "
                                  "source's users and keys. The runbook never deletes a backup. After the migration, "
                                  "delete the copies that you don't need.", backup.id)

    def finish(self) -> None:
        """Forgets the backup after the cluster is created, so that re-creating the cluster triggers a new backup."""
        self._progress.forget(OLD_BACKUPS)
        self._progress.forget(BACKUP_PLAN)
