/* Implements the rules that check whether a cluster could be restored from a backup. */
#include "lab/check/repair/repair.h"

#include "base/time.h"

/*
 * AWS creates a backup every day. Allow an extra day, so that a late backup doesn't cause a
 * warning.
 */
#define BACKUP_AGE_MAX (2 * USEC_PER_DAY)
#define WEEK (7 * USEC_PER_DAY)
#define RETENTION_DAYS_MIN 30

#define NEXT_BACKUP                                                                                \
	"AWS will create a backup within a day. To trigger a backup immediately, add an HSM."

static bool exists(const struct listed_backup *backup)
{
	return backup->backup_id[0] != '\0';
}

static bool require_backups(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->backups.has_undated)
		checker_note_missing(checker, "backups",
		    "The CreateTimestamp field of a backup in the inventory is missing or can't be "
		    "parsed.");
	else if (!cluster->shows_backups)
		checker_note_missing(checker, "backups",
		    "The inventory is missing the output of 'aws cloudhsmv2 describe-backups'.");
	return cluster->shows_backups && check_is_in_service(cluster);
}

static bool has_hsms(const struct inventory *cluster)
{
	return inventory_hsms(cluster, HSM_ACTIVE) != 0;
}

static const char *day_of(int64_t time, char date[TIME_TEXT_SIZE])
{
	return time_format(time, "%Y-%m-%d", date);
}

static void report_deletion(struct checker *checker)
{
	const struct listed_backup *deleted = &checker->cluster->backups.deleted;

	say(checker, " The cluster's newest backup, %s, is scheduled for deletion.",
	    deleted->backup_id);
	advise(checker,
	    "Cancel the deletion with restore-backup before AWS deletes the backup permanently.");
	step_api(checker, "cloudhsmv2", "restore-backup", "--backup-id", deleted->backup_id);
}

/*
 * Checks the backups of a cluster that has no HSMs, and whose users and keys therefore exist only
 * in backups.
 */
static void examine_without_hsms(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_backups *backups = &cluster->backups;
	const bool has_backup = exists(&backups->own) || exists(&backups->source);
	const bool loses_newest = backups->deleted.created > backups->own.created;
	const bool loses_source = !exists(&backups->own) && backups->source_expires != 0 &&
				  backups->source_expires <= cluster->now + WEEK;
	char date[TIME_TEXT_SIZE];

	if (!exists(&backups->own) && backups->is_source_expiry_unknown)
		checker_note_limit(checker, "The inventory doesn't show when the backup that the "
					    "cluster was created from expires.");
	if (has_backup && !loses_newest && !loses_source)
		return;
	finding_begin(checker, NULL);
	if (!has_backup)
		checker->severity = SEVERITY_CRITICAL;
	say(checker, has_backup
			 ? "The cluster has no HSM, so its users and keys exist only in backups."
			 : "The cluster has neither an HSM nor a usable backup.");
	if (loses_newest) {
		report_deletion(checker);
	} else if (loses_source) {
		say(checker, " The backup that the cluster was created from expires on %s.",
		    day_of(backups->source_expires, date));
		advise(checker, "Add an HSM before the backup expires.");
	} else if (exists(&backups->deleted_source)) {
		say(checker, " The cluster's source backup, %s, is scheduled for deletion.",
		    backups->deleted_source.backup_id);
		advise(checker, "Cancel the deletion with restore-backup, and then add an HSM. If "
				"the backup has expired, first increase the backup retention "
				"period of the cluster that it was taken from, which is possible "
				"only while that cluster exists.");
	} else if (exists(&backups->copy)) {
		advise(checker,
		    "Create a new cluster from backup %s, which was created on %s and is stored in "
		    "another Region.",
		    backups->copy.backup_id, day_of(backups->copy.created, date));
	} else {
		advise(checker, "To recover the keys, you need either a clone of the cluster or a "
				"backup in another Region.");
	}
}

void rule_no_backup(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_backups *backups = &cluster->backups;

	if (!require_backups(checker) || !checker_require(checker, SHOWN_HSMS) ||
	    backups->has_unfinished)
		return;
	if (!has_hsms(cluster)) {
		examine_without_hsms(checker);
		return;
	}
	if (exists(&backups->own) || exists(&backups->source))
		return;
	finding_begin(checker, NULL);
	say(checker, exists(&backups->copy) ? "The cluster has no backup in its own Region."
					    : "The cluster has no backup.");
	say(checker, " If the cluster's HSMs fail, you could lose all its keys.");
	advise(checker, NEXT_BACKUP);
	if (exists(&backups->deleted))
		advise(checker,
		    " If backup %s was deleted by mistake, recover it with restore-backup.",
		    backups->deleted.backup_id);
}

void rule_backup_age(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const int64_t newest = cluster->backups.own.created;
	const int64_t now = cluster->saved.saved_at > 0 ? cluster->saved.saved_at : cluster->now;
	/* Nothing ages inside a snapshot. */
	const int64_t backup_age = now - newest - cluster->backups.own.paused;
	const int64_t cluster_age = now - cluster->created - cluster->paused;
	char date[TIME_TEXT_SIZE];

	/* Skip a cluster without HSMs, because it doesn't change and gets no new backups. */
	if (!require_backups(checker) || !checker_require(checker, SHOWN_HSMS) ||
	    !has_hsms(cluster) || backup_age <= BACKUP_AGE_MAX || cluster_age <= BACKUP_AGE_MAX)
		return;
	if (cluster->is_from_lists && cluster->saved.saved_at == 0) {
		checker_note_limit(checker,
		    "The age of the backups can't be determined, because the inventory doesn't "
		    "record when it was collected.");
		return;
	}
	finding_begin(checker, NULL);
	if (newest > 0)
		say(checker,
		    "The newest backup was created on %s. Changes made since then aren't backed "
		    "up.",
		    day_of(newest, date));
	else
		say(checker, "The cluster has no backup.");
	advise(checker, NEXT_BACKUP
	    " If a newer backup was deleted by mistake, recover it with restore-backup.");
}

void rule_backup_retention(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!check_is_in_service(cluster) || !checker_require(checker, SHOWN_RETENTION) ||
	    cluster->retention_days >= RETENTION_DAYS_MIN)
		return;
	finding_begin(checker, NULL);
	say(checker,
	    "Backups are kept for only %u days, so the backup that you need might be gone by the "
	    "time you notice a problem.",
	    cluster->retention_days);
	advise(checker, "Increase the backup retention period.");
	if (cluster->state != CLUSTER_ACTIVE)
		advise(checker, " You can change the retention period only after the cluster "
				"returns to the ACTIVE state.");
	else
		step_api(checker, "cloudhsmv2", "modify-cluster", "--cluster-id",
		    cluster->cluster_id, "--backup-retention-policy", "Type=DAYS,Value=90");
}

void rule_backup_copy(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (exists(&cluster->backups.copy) || !require_backups(checker))
		return;
	if (cluster->is_from_lists) {
		checker_note_limit(checker,
		    "The inventory doesn't show a backup in any other Region. If you copy backups "
		    "to another Region, also pass that Region to the 'collect' script with "
		    "--region.");
		return;
	}
	finding_begin(checker, NULL);
	say(checker, "None of the cluster's backups has been copied to another Region.");
	advise(checker,
	    "Use copy-backup-to-region to copy %s to another Region. Choose a Region where you are "
	    "allowed to store your keys.",
	    exists(&cluster->backups.own) ? cluster->backups.own.backup_id : "a backup");
}

void rule_backup_copy_age(struct checker *checker)
{
	const struct listed_backup *own = &checker->cluster->backups.own;
	const struct listed_backup *copy = &checker->cluster->backups.copy;
	char date[TIME_TEXT_SIZE];

	if (!require_backups(checker) || !exists(copy) ||
	    own->created + own->paused - (copy->created + copy->paused) <= WEEK)
		return;
	finding_begin(checker, NULL);
	say(checker,
	    "The newest backup in another Region was created on %s. Changes made since then aren't "
	    "backed up outside the cluster's Region.",
	    day_of(copy->created, date));
	advise(checker,
	    "Copy the newest backup to the other Region, and copy new backups there regularly.");
	if (copy->region[0] != '\0')
		step_api(checker, "cloudhsmv2", "copy-backup-to-region", "--backup-id",
		    own->backup_id, "--destination-region", copy->region);
}
