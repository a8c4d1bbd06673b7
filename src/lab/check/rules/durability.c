/* Rules about losing keys with an HSM, a zone or a region, and about running out of room. */
#include "lab/check/checker.h"

#include "base/time.h"
#include "localhsm/hsm-rules.h"

#include <inttypes.h>
#include <string.h>

/* AWS makes a backup every day. One more day keeps a late one from being an alarm. */
#define BACKUP_AGE_MAX (2 * USEC_PER_DAY)
#define RETENTION_DAYS_MIN 30
#define FULL_PERCENT 90

/* 0 if the rule does not apply. */
static size_t count_active(struct checker *checker)
{
	return is_in_service(checker->cluster) && shows(checker, SHOWN_HSMS)
		   ? count_hsms(inventory_hsms(checker->cluster, HSM_ACTIVE))
		   : 0;
}

void rule_one_hsm(struct checker *checker)
{
	if (count_active(checker) != 1)
		return;
	found(checker, NULL);
	say(checker,
	    "The cluster has one HSM. If it fails, all changes since the last backup are lost.");
	repair_by_new_hsm(checker);
}

void rule_two_hsms(struct checker *checker)
{
	if (count_active(checker) != 2)
		return;
	found(checker, NULL);
	say(checker,
	    "The cluster has two HSMs. While AWS replaces one, new keys have no second copy.");
	repair_by_new_hsm(checker);
}

void rule_one_zone(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const char *zone = NULL;

	if (count_active(checker) < 2)
		return;
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (cluster->hsms[i].state != HSM_ACTIVE)
			continue;
		if (cluster->hsms[i].zone[0] == '\0') {
			not_checked(checker, "The lists do not show the zone of every HSM.");
			return;
		}
		if (zone && strcmp(zone, cluster->hsms[i].zone) != 0)
			return;
		zone = cluster->hsms[i].zone;
	}
	found(checker, NULL);
	say(checker, "All HSMs are in %s.", zone);
	if (cluster->n_subnets == 1)
		advise(checker,
		    "The cluster has a subnet only there, and cannot get another. Make a "
		    "cluster with more subnets from a backup.");
	else
		repair_by_new_hsm(checker);
}

static bool shows_backups(struct checker *checker)
{
	if (!checker->cluster->shows_backups)
		not_checked(
		    checker, "The lists lack the answer of 'aws cloudhsmv2 describe-backups'.");
	return checker->cluster->shows_backups && is_in_service(checker->cluster);
}

void rule_backup_age(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const int64_t newest = cluster->newest_backup.created;
	const int64_t now = cluster->lists.saved_at > 0 ? cluster->lists.saved_at : cluster->now;
	char date[TIME_TEXT_SIZE];

	/* A cluster without HSMs does not change, and gets no backups. */
	if (!shows_backups(checker) || count_active(checker) == 0 ||
	    now - (newest > cluster->created ? newest : cluster->created) <= BACKUP_AGE_MAX)
		return;
	if (cluster->is_from_lists && cluster->lists.saved_at == 0) {
		not_checked(checker, "The lists have no date, so their backups may only seem old.");
		return;
	}
	found(checker, NULL);
	if (newest > 0)
		say(checker, "The newest backup is of %s.", time_format(newest, "%Y-%m-%d", date));
	else
		say(checker, "The cluster has no backup.");
	advise(checker,
	    "Restore a backup that was deleted, with restore-backup, or add an HSM: AWS "
	    "then makes one.");
}

void rule_backup_retention(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!is_in_service(cluster) || !shows(checker, SHOWN_RETENTION) ||
	    cluster->retention_days >= RETENTION_DAYS_MIN)
		return;
	found(checker, NULL);
	say(checker, "Backups are deleted after %u days.", cluster->retention_days);
	advise(checker, "Keep them longer.");
	step_api(checker, "cloudhsmv2", "modify-cluster", "--cluster-id", cluster->cluster_id,
	    "--backup-retention-policy", "Type=DAYS,Value=90");
}

void rule_backup_copy(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->has_copy || !shows_backups(checker))
		return;
	if (cluster->is_from_lists) {
		not_checked(checker,
		    "The lists show no copy of a backup, but another region may have "
		    "one. Give collect that region, too.");
		return;
	}
	found(checker, NULL);
	say(checker, "No other region has a copy of a backup.");
	advise(checker, "Copy %s with copy-backup-to-region, to a region where your keys may be.",
	    cluster->newest_backup.created > 0 ? cluster->newest_backup.backup_id : "a backup");
}

static bool found_full(struct checker *checker, uint64_t count, uint64_t room, const char *what)
{
	if (count * 100 < room * FULL_PERCENT)
		return false;
	found(checker, NULL);
	say(checker, "The cluster has %" PRIu64 " %s, and room for %" PRIu64 ".", count, what,
	    room);
	advise(checker, "Delete those that are no longer needed, or use another cluster.");
	return true;
}

void rule_key_capacity(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct hsm_limits *limits = hsm_limits(cluster->type);
	uint64_t asymmetric = 0;

	for (size_t i = 0; i < cluster->n_keys; i++)
		asymmetric += cluster->keys[i].class != KEY_CLASS_SECRET;
	if (cluster->has_contents && shows(checker, SHOWN_TYPE) &&
	    !found_full(checker, cluster->n_keys, limits->keys, "keys"))
		(void)found_full(checker, asymmetric, limits->asymmetric_keys, "asymmetric keys");
}

void rule_user_capacity(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	/* The appliance user takes a place, too. */
	if (shows(checker, SHOWN_USERS | SHOWN_TYPE))
		(void)found_full(
		    checker, cluster->n_users + 1, hsm_limits(cluster->type)->users, "users");
}
