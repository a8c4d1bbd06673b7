"""The migration to a clone: a cluster that was created from a backup of the source.

If the plan has a new clone, this method does the following:
- Adds a temporary HSM to the source and deletes it, which triggers a backup, unless --backup-id is specified. It copies
  the backup if the destination is in another Region (backup.py). If the source would have too few HSMs without the
  temporary HSM, the run keeps or replaces that HSM, and stops.
- Creates the cluster from the backup, and adds its HSMs (new_cluster.py).

On this host:
- Adds the destination to the client configuration (configure.py).

On the clone:
- Replicates the planned users and keys that the clone doesn't have (replication.py).
- Creates the users that can't be replicated, and registers quorum signing keys (users.py).

For keys that the clone doesn't accept as replicas:
- Creates temporary keys on both clusters, marks them as trusted if necessary, and deletes them (temporary.py).
- Wraps the keys, and generates quorum tokens for that (wrapping.py, transport.py).
- Unwraps the keys on the clone, has each private key sign a test message, and sets the attributes 'trusted',
  'destroyable', and 'modifiable' on the copies (transfer.py).

It doesn't change or delete any existing user, key, or HSM of the source, except for what --adopt names.
"""

from __future__ import annotations

import contextlib
from typing import Collection, Sequence

from .backup import BACKUP_COMMANDS, Backups
from .between_clusters import TRANSFER_METHODS, ClusterRoute
from .cluster import Cluster
from .cluster_checks import TEMPORARY_HSM_IN_PLAN
from .copying import CopyingSourceCheck
from .errors import Failure
from .files import read_possibly_truncated, write_durably
from .keys import TAG, Key, setting_differences
from .ledger import CLUSTER
from .plan import PlannedKey
from .replication import CloneUsers, Replication, verify_replica
from .report import Level
from .route import Setup
from .terms import Lines

REPLICATION_METHODS = ("restore", "replicate")


class CloneSourceCheck(CopyingSourceCheck):
    clone: Cluster

    def is_accounted_for(self, reference: str, label: str, owner: str) -> bool:
        """Accepts a key that was created during the run if the backup has carried it to the clone."""
        if not (self.is_preflight_over and owner):
            return False
        try:
            replica = self.clone.account(owner).find_keys(f"key-reference={reference}").get(reference)
        except Failure:
            return False
        original = self.source.account(owner).keys[reference]
        return (replica is not None and replica.label == original.label and not replica.has_other_material(original)
                and not setting_differences(original, replica))


class Route(ClusterRoute):
    key_methods = REPLICATION_METHODS + TRANSFER_METHODS
    keeps_references = True
    users_class = CloneUsers
    setup_option, setup_commands = "--backup-id", BACKUP_COMMANDS
    steps = ("add the destination to this host's client configuration, replicate the users and keys that it lacks, and "
             "use temporary keys on both clusters to wrap any key that can't be replicated")

    def __init__(self, setup: Setup) -> None:
        super().__init__(setup)
        source_check = CloneSourceCheck(self.source, self.plan, self.results, self.client, self.report,
                                        self.options.allow_new_keys, self.temporary)
        source_check.clone = self.destination
        self.source_check = source_check
        self.backups = Backups(self.source, self.plan, self.options, self.progress, self.ledger, self.aws, self.waiter,
                               self.report)
        self._clone_file = self.directory / f"clone-{self.options.mode}.txt"  # "localhsm verify" reads it too.
        if self.creates_cluster:
            self.backup_permission_level = Level.STOP
        self._uses_given_backup = bool(self.options.backup_id)
        self._final_clone_labels: dict[str, str] | None = None
        self._final_clone_owners: set[str] = set()

    def destination_name(self) -> str:
        return self.destination.id or "a new clone"

    def own_terms(self) -> Lines:
        yield from super().own_terms()
        if self._uses_given_backup:
            yield "Backup", f"{self.options.backup_id}, which also restores users and keys that were deleted since"
        elif self.creates_cluster and not self.destination.id:
            yield "Backup", "a new one, for which the runbook adds an HSM to the source and deletes it"

    def has_kept_promise(self, heading: str, text: str) -> bool:
        return bool(self.destination.id) if heading == "Backup" else super().has_kept_promise(heading, text)

    def leftovers(self) -> list[str]:
        cost = self.options.if_real(" (billed hourly)")
        return super().leftovers() + [f"temporary HSM {hsm_id} in the source{cost}. {TEMPORARY_HSM_IN_PLAN}"
                                      for hsm_id in self.hsms_to_delete()]

    def hsms_to_delete(self) -> list[str]:
        return self.backups.find_extra_hsms()

    # The preflight

    def check_source_cluster(self) -> None:
        self.backups.check_record()
        recorded = self.progress.hsms_of_other_plans()
        if self.backups.may_have_extra_hsm or any(hsm.id in recorded for hsm in self.source.description.hsms):
            self.waiter.for_aws("Waiting for the source's HSMs to become ready", 60, self.source.is_idle)
        super().check_source_cluster()

    def check_hsm_count(self, advice: str) -> None:
        if not self.backups.may_have_extra_hsm:
            super().check_hsm_count(advice)

    def check_planned_work(self) -> None:
        self.client_setup.use_certificates_of_source()
        super().check_planned_work()

    def find_earlier_copies(self, keys: Sequence[PlannedKey]) -> Collection[str]:
        """Adds the keys with unknown attributes, which only the clone's backup or an admin can have copied."""
        unseen = [planned.key for planned in keys if planned.is_unseen]
        admin = self.destination.find_admin() if unseen and self.destination_check.has_checked_contents else None
        labels = admin.list_labels() if admin else None
        return {*super().find_earlier_copies(keys),
                *(key.reference for key in unseen if labels is None or labels.get(key.reference) == key.label)}

    def check_existing_cluster(self) -> None:
        super().check_existing_cluster()
        if self.destination.description.certificate != self.source.description.certificate:
            self.report.finding(Level.STOP, f"Cluster {self.destination.title} is not a clone of the source, because "
                                "the two clusters have different certificates. Specify another cluster.")

    def check_new_cluster(self) -> None:
        is_same_region = self.source.region == self.destination.region
        self.new_cluster.check(self.quotas, hsms_to_be_deleted=len(self.hsms_to_delete()) if is_same_region else 0)
        if not self.destination.configuration():
            self.client_setup.check_ca_has_signed(self.source)
        if self.destination.id:
            self._check_restored_backup()
            return
        if self.options.backup_id:
            self.backups.check_given_backup()
            return
        for reference in self._temporary_keys_that_remain():
            self.report.finding(Level.STOP, "The clone would inherit these transport keys, which this run can't "
                                "delete. If another migration is using them, wait until it has finished.", reference)
        if not self.plan.extra_hsm_zone:
            self.report.finding(Level.STOP, "The runbook can't trigger a backup, because the plan specifies no "
                                "Availability Zone for the temporary HSM. Specify an existing backup with --backup-id.")
        elif not self.backups.has_started and not self.backups.find_extra_hsm():
            with contextlib.suppress(Failure):
                hsms = sum(len(cluster.hsms) for cluster in self.aws.list_clusters(self.source.region))
                self.quotas.check(self.source.region, "HSMs", hsms + 1)

    def _check_restored_backup(self) -> None:
        restored = self.destination.description.source_backup
        if self._uses_given_backup and not self.backups.is_given_backup(restored):
            self._uses_given_backup = False
            self.report.announce(f"This run ignores --backup-id, because cluster {self.destination.id} has already "
                                 f"been created from {restored or 'a backup'}.")

    def _temporary_keys_that_remain(self) -> list[str]:
        """Returns the references of other directories' temporary keys, and of those whose owners can't log in."""
        labels = [f"{TAG}-{name}" for name in self.source_check.unlisted_users]
        return [*(key.reference for account in self.source.accounts() for key in account.keys.values()
                  if self.plan.looks_temporary(key) and not self.temporary.is_own(key)),
                *(reference for reference, label in self.source_check.admin_labels.items() if label in labels)]

    def require_owner_login(self) -> None:
        if not self.source.find_admin():  # An admin can replicate the keys of other users.
            super().require_owner_login()

    # The migration

    def migrate(self) -> None:
        self.remove_temporary_keys()  # A killed run may have left some.
        # A clone that an earlier run created may come from the backup for an earlier plan.
        has_old_backup = bool(self.options.backup_id or self.destination.id)
        self.backups.delete_extra_hsms_of_earlier_runs(needs_backup=not has_old_backup)
        if self.creates_cluster:
            self._provide_cluster()
        if self.destination.is_assumed:
            self.report.say("Replicate any users and keys that are in the plan but missing from the clone.")
            return
        if has_old_backup and not self.destination_check.has_checked_contents and not self.options.dry_run:
            self.destination_check.check_contents(self.saved_keys())  # An old backup restores deleted users and keys.
        self.provide_users()
        replication = Replication(self.source, self.destination, self.source_check, self.temporary, self.ledger,
                                  self.results, self.waiter, self.options.dry_run)
        self.for_each_owner(REPLICATION_METHODS, replication.migrate_keys_of)
        self.transfer_keys()

    def _provide_cluster(self) -> None:
        """Each step does nothing if an earlier run has completed it."""
        if not self.destination.id:
            backup_id = self.backups.provide()
            self.new_cluster.create(backup_id, self.backups.is_usable(self.destination.region, backup_id))
        self.backups.finish()  # The run that created the cluster may have been killed before this step.
        self.new_cluster.await_creation()
        self.add_remaining_hsms()
        self.client_setup.connect()
        if not self.options.dry_run and self._read_restored_users() is None:
            write_durably(self._clone_file, "\n".join([self.destination.id, *self.destination.users, ""]))
        self.ledger.finish(CLUSTER)
        self.report.note("The clone has the passwords from the time of its backup. If a password has been changed on "
                         "the source since then, change it on the clone too.")

    def _read_restored_users(self) -> list[str] | None:
        """Returns the users that came from the backup, or None if this directory didn't create the clone."""
        cluster_id, *names = read_possibly_truncated(self._clone_file).split("\n")
        return names if cluster_id == self.destination.id else None

    def clean_up(self, has_finished: bool) -> None:
        self.backups.report_extra_hsm()
        super().clean_up(has_finished)
        if self.plans_new_cluster:
            self.backups.report_copies()

    # The final check

    def check_final_state(self) -> None:
        super().check_final_state()
        restored = self._read_restored_users()
        for account in self.destination.accounts():
            name = account.name
            if (restored is not None and (name in restored or name in self.plan.users)
                    and self.source.user(name).role != account.user.role and name not in self.plan.excluded_users):
                self.report.fail("These users were deleted from the source, but can still log in to the clone that "
                                 "the runbook created. Delete them from the clone.", name)

    def check_unseen_key(self, key: Key) -> None:
        owner = (self.source.find_key(key.reference) or key).owner
        try:
            if owner and self.destination.account(owner).can_log_in:
                if owner not in self._final_clone_owners:
                    self.destination.account(owner).refresh_keys()
                    self._final_clone_owners.add(owner)
                verify_replica(key.reference, self.source_check, self.destination.account(owner))
                return
            if self._final_clone_labels is None:
                self._final_clone_labels = self.destination.admin().list_labels()
            if self._final_clone_labels.get(key.reference) != key.label:
                raise Failure("The clone has no key with this reference and label.")
        except Failure as failure:
            self.report.fail("These keys are missing from the clone, or don't match the source. The runbook didn't "
                             "replicate them, because their attributes were unknown when the plan was created. Have an "
                             "admin run 'key replicate' for each key.", f"{key}: {failure}")
