/* The inventory of a real cluster, by its lists. What a twin would presume counts as not shown. */
#include "lab/inventory/private.h"

#include "base/array.h"
#include "lab/lists/evidence.h"

#include <string.h>

/* A mask has no more bits. AWS allows 28. */
#define HSMS_MAX 64

static int by_name(const void *a, const void *b)
{
	return strcmp(
	    ((const struct inventory_user *)a)->name, ((const struct inventory_user *)b)->name);
}

/* A twin has such a user only if it has keys, and then as a presumed crypto user. */
static void take_two_roles(struct inventory *inventory, const char *name)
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
	    .is_unlisted = user->is_unlisted};
	SET_TEXT(user->name, name);
}

static void take_users(struct inventory *inventory, const struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct listed_user *user = &cluster->users[i];
		struct inventory_user *taken =
		    POOL_ADD(inventory->pool, inventory->users, inventory->n_users);

		*taken = (struct inventory_user){.role = user->role,
		    .is_locked = user->is_locked || user->lock_differs,
		    .lock_differs = user->lock_differs,
		    .mfa = user->mfa,
		    .quorum = user->quorum,
		    .is_inconsistent = user->is_inconsistent,
		    .is_disputed = user->is_inconsistent,
		    .is_presumed = user->is_presumed,
		    .is_unlisted = user->is_unlisted};
		SET_TEXT(taken->name, user->name);
	}
	for (size_t i = 0; i < cluster->evidence->n_two_roles; i++)
		take_two_roles(inventory, cluster->evidence->two_roles[i]);
	array_sort(inventory->users, inventory->n_users, sizeof(*inventory->users), by_name);
}

/* With those of which the lists show too little for a twin. */
static void take_keys(struct inventory *inventory, const struct listed_cluster *cluster)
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
}

static void take_hardware(struct inventory *inventory, const struct listed_cluster *cluster)
{
	const struct lists_evidence *evidence = cluster->evidence;
	const bool has_none = evidence->is_described && evidence->has_hsms &&
			      evidence->described_hsms + evidence->n_serials == 0;

	for (size_t i = 0; !has_none && i < cluster->n_hsms && i < HSMS_MAX; i++) {
		struct inventory_hsm *hsm =
		    POOL_ADD(inventory->pool, inventory->hsms, inventory->n_hsms);

		SET_TEXT(hsm->hsm_id, cluster->hsms[i].hsm_id);
		SET_TEXT(hsm->zone, cluster->hsms[i].zone);
		hsm->state = evidence->described_hsms > 0 ? cluster->hsms[i].state : HSM_ACTIVE;
	}
	inventory->shown |= has_none ? SHOWN_HSMS : 0;
}

static void take_control_plane(struct inventory *inventory, const struct listed_cluster *cluster)
{
	/* Only the control plane tells the id. */
	SET_TEXT(
	    inventory->cluster_id, inventory->option_id ? cluster->cluster_id : "cluster-unknown");
	SET_TEXT(inventory->region, cluster->shown & SHOWN_REGION ? cluster->region : "");
	SET_TEXT(inventory->vpc_id, cluster->vpc_id);
	SET_TEXT(inventory->security_group, cluster->security_group);
	inventory_take_tags(inventory, cluster->tags, cluster->n_tags);
	for (size_t i = 0; i < cluster->n_backups; i++) {
		inventory_take_backup(inventory, &cluster->backups[i]);
		inventory->shows_backups &= cluster->backups[i].created > 0;
	}
	/* The clock of the control plane may be ahead of this host's. */
	if (inventory->newest_backup.created > inventory->now)
		inventory->now = inventory->newest_backup.created;
}

static void take_policies(struct inventory *inventory, const struct listed_cluster *cluster)
{
	memcpy(inventory->quorum, cluster->quorum, sizeof(inventory->quorum));
	for (size_t i = 0; i < cluster->n_anchors; i++)
		*POOL_ADD(inventory->pool, inventory->anchors, inventory->n_anchors) =
		    (struct inventory_anchor){.expires = inventory_expiry(cluster->anchors[i]),
			.is_inconsistent =
			    i < HSMS_MAX && ((cluster->evidence->torn_anchors >> i) & 1U)};
}

int inventory_from_lists(struct pool *pool, const struct lists *lists,
    const struct listed_cluster *cluster, int64_t now, struct inventory *inventory,
    struct error *err)
{
	const struct lists_evidence *evidence = cluster->evidence;
	int rc;

	*inventory = (struct inventory){.pool = pool,
	    .type = cluster->type,
	    .mode = cluster->mode,
	    .state = evidence->is_migrating ? CLUSTER_MODIFY_IN_PROGRESS : CLUSTER_ACTIVE,
	    .now = now,
	    .created = cluster->created,
	    .is_from_lists = true,
	    .lists = {cluster->listed_at, evidence->serials, evidence->n_serials,
		evidence->is_described && !evidence->is_active, evidence->relies_on_admin,
		evidence->only_unlisted, evidence->has_admin_list},
	    .shown = cluster->shown,
	    .has_contents = listed_cluster_has_contents(cluster),
	    .mtls_level = cluster->mtls_level,
	    .subnets = cluster->subnets,
	    .n_subnets = cluster->n_subnets,
	    .is_dual_stack = cluster->is_dual_stack,
	    .retention_days = cluster->retention_days,
	    .shows_backups = lists->has_backups,
	    .key_stores = cluster->key_stores,
	    .n_key_stores = cluster->n_key_stores,
	    .certificate = evidence->certificate,
	    .certificate_expires = inventory_expiry(evidence->certificate),
	    .option_id = cluster->cluster_id[0] != '\0' ? cluster->cluster_id : NULL};
	take_hardware(inventory, cluster);
	take_control_plane(inventory, cluster);
	take_policies(inventory, cluster);
	take_keys(inventory, cluster);
	if (inventory->has_contents)
		take_users(inventory, cluster);
	rc = cluster->certificate
		 ? twin_certificate_sha256(cluster->certificate, inventory->certificate_sha256, err)
		 : 0;
	return rc == 0 ? pool_check(pool, err) : rc;
}
