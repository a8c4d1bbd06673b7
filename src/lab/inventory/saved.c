/*
 * Builds a struct inventory, which describes a cluster, from the inventory. Values that aren't in
 * the output and had to be assumed are marked as unknown.
 */
#include "lab/inventory/private.h"

#include "base/array.h"
#include "base/time.h"
#include "lab/inventory-reader/evidence.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/quota.h"

#include <string.h>

/*
 * Each HSM needs one bit of a 64-bit mask, and LISTED_HSMS reserves the top two bits. The remaining
 * 62 are enough, because AWS allows only 28 HSMs in a cluster.
 */
#define HSMS_MAX 62

static int by_name(const void *a, const void *b)
{
	return strcmp(
	    ((const struct inventory_user *)a)->name, ((const struct inventory_user *)b)->name);
}

/*
 * Adds a user whose role differs between HSMs. A user who owns keys may already have been added as
 * a crypto user. If so, the existing entry is replaced.
 */
static void add_mixed_role_user(struct inventory *inventory, const char *name)
{
	struct inventory_user *user = NULL;

	for (size_t i = 0; i < inventory->n_users; i++) {
		if (strcmp(inventory->users[i].name, name) == 0)
			user = &inventory->users[i];
	}
	if (!user)
		user = POOL_ADD(inventory->pool, inventory->users, inventory->n_users);
	*user = (struct inventory_user){.role = ROLE_INCONSISTENT,
	    .is_inconsistent = true,
	    .is_disputed = true,
	    .admin_on = SOME_LISTED_HSMS,
	    .crypto_user_on = SOME_LISTED_HSMS,
	    .spread.held_by = LISTED_HSMS,
	    .is_unlisted = user->is_unlisted};
	SET_TEXT(user->name, name);
}

static uint64_t listed_hsms(bool is_set, bool differs)
{
	if (differs)
		return SOME_LISTED_HSMS;
	return is_set ? LISTED_HSMS : 0;
}

/*
 * Returns true if this many failed logins lock a user out. Client SDK 3 reports the number of
 * failed logins, but not the lock state.
 */
static bool is_lockout(unsigned failures)
{
	return partition_user_is_locked(&(struct user_row){.failures = failures});
}

static void add_user(struct inventory *inventory, const struct listed_user *user)
{
	/*
	 * If any HSM was unreachable, 'user list' reports every user as missing from some HSMs.
	 * That report is misleading, so assume that all HSMs have the user.
	 */
	const uint64_t held_by =
	    listed_hsms(true, user->is_partial && !inventory_is_partly_listed(inventory));
	const bool lock_differs =
	    user->lock_differs || is_lockout(user->failures) != is_lockout(user->fewest_failures);
	const uint64_t locked_on =
	    listed_hsms(user->is_locked || is_lockout(user->failures), lock_differs);
	struct inventory_user *added =
	    POOL_ADD(inventory->pool, inventory->users, inventory->n_users);

	*added = (struct inventory_user){.role = user->role,
	    .is_locked = locked_on != 0,
	    .lock_differs = lock_differs,
	    .mfa = user->mfa && !user->mfa_differs,
	    .quorum = user->quorum && !user->quorum_differs,
	    .is_inconsistent = user->is_inconsistent || lock_differs,
	    .is_disputed = user->is_inconsistent || lock_differs,
	    .is_presumed = user->is_presumed,
	    .is_unlisted = user->is_unlisted,
	    .admin_on = user->role == ROLE_ADMIN ? held_by : 0,
	    .crypto_user_on = user->role == ROLE_CRYPTO_USER ? held_by : 0,
	    .locked_on = locked_on,
	    .mfa_on = held_by & listed_hsms(user->mfa, user->mfa_differs),
	    .quorum_on = held_by & listed_hsms(user->quorum, user->quorum_differs),
	    .spread = {held_by, LISTED_HSMS & ~held_by}};
	SET_TEXT(added->name, user->name);
}

static void add_users(struct inventory *inventory, const struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->n_users; i++)
		add_user(inventory, &cluster->users[i]);
	for (size_t i = 0; i < cluster->evidence->n_mixed_role_users; i++)
		add_mixed_role_user(inventory, cluster->evidence->mixed_role_users[i]);
	array_sort(inventory->users, inventory->n_users, sizeof(*inventory->users), by_name);
}

/* Adds the cluster's keys, including the keys whose saved data is incomplete. */
static void add_keys(struct inventory *inventory, const struct listed_cluster *cluster)
{
	const size_t count = cluster->n_keys + cluster->n_omitted;

	inventory->keys = pool_array(inventory->pool, count, sizeof(*inventory->keys));
	for (size_t i = 0; inventory->keys && i < count; i++)
		listed_key_record(inventory->pool,
		    i < cluster->n_keys ? &cluster->keys[i]
					: &cluster->omitted[i - cluster->n_keys],
		    &inventory->keys[inventory->n_keys++]);
	if (cluster->n_omitted > 0)
		array_sort(inventory->keys, inventory->n_keys, sizeof(*inventory->keys),
		    compare_references);
	key_link_pairs(inventory->pool, inventory->keys, inventory->n_keys);
}

static void add_hsms(struct inventory *inventory, const struct listed_cluster *cluster)
{
	const struct reader_evidence *evidence = cluster->evidence;
	const bool has_none = evidence->is_described && evidence->has_hsms &&
			      evidence->described_hsms + evidence->n_serials == 0;

	for (size_t i = 0; !has_none && i < cluster->n_hsms && i < HSMS_MAX; i++) {
		struct inventory_hsm *hsm =
		    POOL_ADD(inventory->pool, inventory->hsms, inventory->n_hsms);

		SET_TEXT(hsm->hsm_id, cluster->hsms[i].hsm_id);
		SET_TEXT(hsm->zone, cluster->hsms[i].zone);
		hsm->state_message = cluster->hsms[i].state_message;
		hsm->state = evidence->described_hsms > 0 ? cluster->hsms[i].state : HSM_ACTIVE;
	}
	inventory->shown |= has_none ? SHOWN_HSMS : 0;
}

static void add_control_plane(struct inventory *inventory, const struct listed_cluster *cluster)
{
	/* Use a placeholder for the cluster ID if the describe-clusters output wasn't saved. */
	SET_TEXT(inventory->cluster_id,
	    cluster->cluster_id[0] != '\0' ? cluster->cluster_id : "cluster-unknown");
	SET_TEXT(inventory->region, cluster->shown & SHOWN_REGION ? cluster->region : "");
	SET_TEXT(inventory->vpc_id, cluster->vpc_id);
	SET_TEXT(inventory->security_group, cluster->security_group);
	inventory_set_tags(inventory, cluster->tags, cluster->n_tags);
	for (size_t i = 0; i < cluster->n_backups; i++) {
		inventory_record_backup(inventory, &cluster->backups[i]);
		inventory->backups.has_undated |= cluster->backups[i].created == 0;
		inventory->shows_backups &= !inventory->backups.has_undated;
	}
	/*
	 * AWS's clock may be ahead of the local clock. Advance the current time if necessary, so
	 * that the newest backup doesn't appear to be in the future.
	 */
	if (inventory->backups.own.created > inventory->now)
		inventory->now = inventory->backups.own.created;
}

/*
 * Determines when the backup that a cluster was restored from expires. The backup follows the
 * retention policy of the cluster that it was taken from, unless it is that cluster's newest
 * backup.
 */
static void find_source_expiry(
    struct inventory_backups *backups, const struct saved_inventory *saved)
{
	const struct listed_backup *source = &backups->source;

	if (source->backup_id[0] == '\0' || source->never_expires)
		return;
	backups->is_source_expiry_unknown = true;
	for (size_t i = 0; !source->is_copy && i < saved->n_clusters; i++) {
		const struct listed_cluster *owner = &saved->clusters[i];
		bool has_source = false, has_newer = false;

		for (size_t j = 0; j < owner->n_backups; j++) {
			const struct listed_backup *backup = &owner->backups[j];

			has_source |= strcmp(backup->backup_id, source->backup_id) == 0;
			has_newer |= !backup->is_copy && backup->created > source->created;
		}
		if (!has_source || owner->retention_days == 0 || source->created == 0)
			continue;
		backups->is_source_expiry_unknown = false;
		if (has_newer)
			backups->source_expires =
			    source->created + owner->retention_days * USEC_PER_DAY;
	}
}

/* Assumes AWS's default quotas, because the inventory doesn't show the actual ones. */
static void assume_quotas(
    struct inventory *inventory, const struct saved_inventory *saved, const char *region)
{
	struct inventory_quotas *quotas = &inventory->quotas;

	*quotas = (struct inventory_quotas){
	    .per_cluster = CLUSTER_HSMS_MAX, .per_region = QUOTA_DEFAULT_HSMS};
	for (size_t i = 0; i < saved->n_clusters; i++) {
		const struct listed_cluster *cluster = &saved->clusters[i];

		if (strcmp(cluster->region, region) != 0 || cluster->evidence->described_hsms == 0)
			continue;
		quotas->used_in_region += cluster->evidence->described_hsms;
		/* The reader skips the HSMs that are being deleted. */
		quotas->staying_in_region += cluster->n_hsms;
	}
}

/*
 * Returns true if the saved 'user list' output is truncated or unexpectedly missing. Missing output
 * is unexpected if scripts/collect gathered the files, because that script saves the user list
 * whenever an HSM responds.
 */
static bool lacks_users(const struct listed_cluster *cluster)
{
	const struct reader_evidence *evidence = cluster->evidence;

	return !evidence->has_users && (evidence->is_collected || evidence->users_are_truncated);
}

static void add_policies(struct inventory *inventory, const struct listed_cluster *cluster)
{
	if (cluster->mtls_level != MTLS_NONE)
		inventory->mtls_enforced_on =
		    listed_hsms(true, cluster->mtls_level != MTLS_CLUSTER);
	memcpy(inventory->quorum, cluster->quorum, sizeof(inventory->quorum));
	for (size_t i = 0; i < cluster->n_anchors; i++)
		*POOL_ADD(inventory->pool, inventory->anchors, inventory->n_anchors) =
		    (struct inventory_anchor){.certificate = cluster->anchors[i].certificate,
			.expires = inventory_certificate_expiry(
			    inventory->pool, cluster->anchors[i].certificate),
			.is_inconsistent = cluster->anchors[i].is_inconsistent};
}

int inventory_from_saved(struct pool *pool, const struct saved_inventory *saved,
    const struct listed_cluster *cluster, int64_t now, struct inventory *inventory,
    struct error *err)
{
	const struct reader_evidence *evidence = cluster->evidence;
	int rc;

	*inventory = (struct inventory){.pool = pool,
	    .type = cluster->type,
	    .mode = cluster->mode,
	    .state = evidence->is_migrating  ? CLUSTER_MODIFY_IN_PROGRESS
		     : evidence->is_degraded ? CLUSTER_DEGRADED
					     : CLUSTER_ACTIVE,
	    .state_message = evidence->state_message,
	    .now = now,
	    .created = cluster->created,
	    .is_from_lists = true,
	    .saved = {cluster->listed_at, evidence->serials, evidence->n_serials,
		evidence->is_described && !evidence->is_active, evidence->relies_on_admin,
		evidence->only_unlisted_user, evidence->has_admin_list, lacks_users(cluster),
		saved->notes, saved->n_notes, .is_from_sdk3 = evidence->sdk3_users > 0,
		.modified = saved->modified},
	    .shown = cluster->shown,
	    .has_contents = listed_cluster_has_contents(cluster),
	    .serving = LISTED_HSMS,
	    .mtls_level = cluster->mtls_level,
	    .subnets = cluster->subnets,
	    .n_subnets = cluster->n_subnets,
	    .is_dual_stack = cluster->is_dual_stack,
	    .retention_days = cluster->retention_days,
	    .shows_backups = saved->has_backups,
	    .backups = {.deleted = evidence->deleted_backup,
		.source = evidence->source_backup,
		.deleted_source = evidence->deleted_source,
		.has_unfinished = evidence->has_unfinished_backup},
	    .key_stores = cluster->key_stores,
	    .n_key_stores = cluster->n_key_stores,
	    .certificate = evidence->certificate,
	    .certificate_expires = inventory_certificate_expiry(pool, evidence->certificate),
	    .option_id = cluster->cluster_id[0] != '\0' && !evidence->is_by_address
			     ? cluster->cluster_id
			     : NULL};
	add_hsms(inventory, cluster);
	add_control_plane(inventory, cluster);
	find_source_expiry(&inventory->backups, saved);
	assume_quotas(inventory, saved, cluster->region);
	add_policies(inventory, cluster);
	add_keys(inventory, cluster);
	if (inventory->has_contents)
		add_users(inventory, cluster);
	rc = cluster->certificate
		 ? twin_certificate_sha256(cluster->certificate, inventory->certificate_sha256, err)
		 : 0;
	return rc == 0 ? pool_check(pool, err) : rc;
}
