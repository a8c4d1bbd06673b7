/* Checks real clusters by their lists. What a twin would presume counts as not shown. */
#include "lab/check/inventory.h"

#include "base/array.h"
#include "base/error.h"
#include "lab/lists/private.h"
#include "localhsm/cluster-name.h"

#include <stdlib.h>

/* Of one cluster. A broken file can have a gap for each key. */
#define GAPS_NAMED_MAX 10
/* A mask has no more bits. AWS allows 28. */
#define HSMS_MAX 64

static int by_name(const void *a, const void *b)
{
	return strcmp(
	    ((const struct inventory_user *)a)->name, ((const struct inventory_user *)b)->name);
}

static void take_users(struct inventory *inventory, const struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct listed_user *user = &cluster->users[i];
		struct inventory_user *taken = &inventory->users[inventory->n_users++];

		*taken = (struct inventory_user){.role = user->role,
		    .is_locked = user->is_locked || user->lock_differs,
		    .lock_differs = user->lock_differs,
		    .mfa = user->mfa,
		    .quorum = user->quorum,
		    .is_inconsistent = user->is_inconsistent,
		    .is_presumed = user->is_presumed};
		SET_TEXT(taken->name, user->name);
	}
	/* A twin has such a user only if it has keys, and then as a presumed crypto user. */
	for (size_t i = 0; i < cluster->evidence->n_two_roles; i++) {
		const char *name = cluster->evidence->two_roles[i];
		const struct listed_user *presumed = lists_find_user(cluster, name);
		struct inventory_user *taken =
		    &inventory->users[presumed ? (size_t)(presumed - cluster->users)
					       : inventory->n_users++];

		*taken =
		    (struct inventory_user){.role = ROLE_INCONSISTENT, .is_inconsistent = true};
		SET_TEXT(taken->name, name);
	}
	array_sort(inventory->users, inventory->n_users, sizeof(*inventory->users), by_name);
}

/* Moves the keys, with those of which the lists show too little for a twin. */
static bool take_keys(struct inventory *inventory, struct listed_cluster *cluster)
{
	const size_t count = cluster->n_keys + cluster->n_omitted;

	inventory->keys = reallocarray(cluster->keys, count + 1, sizeof(*cluster->keys));
	if (!inventory->keys)
		return false;
	for (size_t i = 0; i < cluster->n_omitted; i++)
		inventory->keys[cluster->n_keys + i] = cluster->omitted[i];
	inventory->n_keys = count;
	cluster->keys = NULL;
	cluster->n_keys = cluster->n_omitted = 0;
	array_sort(inventory->keys, count, sizeof(*inventory->keys), compare_references);
	return true;
}

static void take_hardware(struct inventory *inventory, const struct listed_cluster *cluster)
{
	const struct lists_evidence *evidence = cluster->evidence;
	const bool has_none = evidence->is_described && evidence->has_hsms &&
			      evidence->described_hsms + evidence->n_serials == 0;

	for (size_t i = 0; !has_none && i < cluster->n_hsms && i < HSMS_MAX; i++) {
		struct inventory_hsm *hsm = &inventory->hsms[inventory->n_hsms++];

		SET_TEXT(hsm->hsm_id, cluster->hsms[i].hsm_id);
		SET_TEXT(hsm->zone, cluster->hsms[i].zone);
		hsm->state = evidence->described_hsms > 0 ? cluster->hsms[i].state : HSM_ACTIVE;
	}
	inventory->shown |= has_none ? SHOWN_HSMS : 0;
	inventory->n_reached = evidence->n_serials;
	for (size_t i = 0; i < cluster->n_subnets; i++)
		inventory->subnets[inventory->n_subnets++] = cluster->subnets[i];
}

static void take_control_plane(struct inventory *inventory, const struct listed_cluster *cluster)
{
	/* Only the control plane tells the id. */
	SET_TEXT(inventory->cluster.cluster_id,
	    inventory->option_id ? cluster->cluster_id : "cluster-unknown");
	SET_TEXT(inventory->cluster.region, cluster->shown & SHOWN_REGION ? cluster->region : "");
	inventory_take_name(inventory, cluster->tags, cluster->n_tags);
	for (size_t i = 0; i < cluster->n_backups; i++) {
		inventory_take_backup(inventory, &cluster->backups[i]);
		inventory->shows_backups &= cluster->backups[i].created > 0;
	}
	/* The clock of the control plane may be ahead of this host's. */
	if (inventory->newest_backup.created > inventory->now)
		inventory->now = inventory->newest_backup.created;
	if (cluster->n_key_stores > 0)
		inventory->key_store = cluster->key_stores[0];
}

static bool take_cluster(struct inventory *inventory, struct listed_cluster *cluster)
{
	const struct lists_evidence *evidence = cluster->evidence;

	inventory->subnets = calloc(cluster->n_subnets + 1, sizeof(*inventory->subnets));
	inventory->hsms = calloc(cluster->n_hsms + 1, sizeof(*inventory->hsms));
	inventory->users =
	    calloc(cluster->n_users + evidence->n_two_roles + 1, sizeof(*inventory->users));
	inventory->anchors = calloc(cluster->n_anchors + 1, sizeof(*inventory->anchors));
	if (!inventory->subnets || !inventory->hsms || !inventory->users || !inventory->anchors ||
	    !take_keys(inventory, cluster))
		return false;
	inventory->has_contents = evidence->has_users || inventory->n_keys > 0;
	take_hardware(inventory, cluster);
	take_control_plane(inventory, cluster);
	if (inventory->has_contents)
		take_users(inventory, cluster);
	memcpy(inventory->quorum, cluster->quorum, sizeof(inventory->quorum));
	for (size_t i = 0; i < cluster->n_anchors; i++)
		inventory->anchors[inventory->n_anchors++] =
		    (struct inventory_anchor){.expires = inventory_expiry(cluster->anchors[i]),
			.is_inconsistent = i < HSMS_MAX && ((evidence->torn_anchors >> i) & 1U)};
	return true;
}

static void report_gaps(struct check_report *report, const struct lists *lists, const char *id)
{
	size_t count = 0;

	for (size_t i = 0; i < lists->n_notes; i++) {
		const struct lists_note *note = &lists->notes[i];
		const size_t len = strlen(note->reason);

		if (note->is_gap && strcmp(note->cluster_id, id) == 0 && count++ < GAPS_NAMED_MAX)
			check_omit(report, RULE_COUNT, id, "The lists have a gap. %s: %s%s",
			    note->what, note->reason,
			    len > 0 && note->reason[len - 1] == '.' ? "" : ".");
	}
	if (count > GAPS_NAMED_MAX)
		check_omit(report, RULE_COUNT, id, "The lists have %zu more gaps.",
		    count - GAPS_NAMED_MAX);
}

static int check_cluster(const struct lists *lists, struct listed_cluster *cluster,
    enum severity least, struct check_report *report, struct error *err)
{
	struct inventory inventory = {.cluster.listed_at = cluster->listed_at,
	    .is_from_lists = true,
	    .option_id = cluster->cluster_id[0] != '\0' ? cluster->cluster_id : NULL,
	    .shown = cluster->shown,
	    .now = report->now,
	    .created = cluster->created,
	    .type = cluster->type,
	    .state = cluster->evidence->is_migrating ? CLUSTER_MODIFY_IN_PROGRESS : CLUSTER_ACTIVE,
	    .retention_days = cluster->retention_days,
	    .shows_backups = lists->has_backups,
	    .certificate_expires = inventory_expiry(cluster->evidence->certificate),
	    .mtls_level = cluster->mtls_level};
	int rc = take_cluster(&inventory, cluster) ? check_apply(&inventory, least, report, err)
						   : error_raise(err, ERR_MEMORY);

	/* describe-clusters also shows the clusters that nobody has collected. */
	if (rc == 0 && inventory.has_contents && cluster->cluster_id[0] != '\0')
		report_gaps(report, lists, cluster->cluster_id);
	inventory_done(&inventory);
	return rc;
}

static void report_left_out(struct check_report *report, const struct lists *lists, const char *id)
{
	report_gaps(report, lists, "");
	for (size_t i = 0; !id && i < lists->n_idle; i++)
		check_omit(report, RULE_COUNT, lists->idle[i],
		    "The cluster is not in service: it is not activated yet, or is being deleted.");
}

int check_lists(const char *directory, int64_t now, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	const char *id = request->cluster_id;
	struct lists lists = LISTS_INIT;
	struct cluster_choice choice;
	int rc = lists_read(directory, &lists, err);

	if (rc == 0)
		rc = lists_resolve_name(&lists, &choice, &id, err);
	report->is_from_lists = true;
	report->now = now;
	for (size_t i = 0; rc == 0 && i < lists.n_clusters; i++) {
		if (!id || strcmp(lists.clusters[i].cluster_id, id) == 0)
			rc = check_cluster(&lists, &lists.clusters[i], request->least, report, err);
	}
	if (rc == 0 && report->n_clusters == 0)
		rc = error_raisef(err, ERR_LAB,
		    "The lists show no cluster %s in service. Collect it too, with --cluster-id",
		    id);
	if (rc == 0)
		report_left_out(report, &lists, id);
	lists_done(&lists);
	return rc == 0 ? check_sort(report, err) : rc;
}
