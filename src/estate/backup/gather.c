/* This file creates the contents of a backup, which is always a copy of one HSM. */
#include "estate/private.h"

#include "base/error.h"
#include "estate/backup/origin.h"
#include "partition/gather/lack.h"

#include <stdlib.h>
#include <string.h>

/*
 * Opens the HSM partitions that a backup could copy, and stores them in 'members'.
 *
 * If 'partition' belongs to an active HSM, this function opens the partitions of all active HSMs,
 * starting with the HSM that estate_find_active_hsm() chooses. Otherwise, it opens only
 * 'partition'.
 */
static int open_members(struct estate *estate, const struct cluster_row *cluster, int64_t partition,
    struct partition *members, size_t *count, struct error *err)
{
	struct hsm_row first, *hsms = NULL;
	bool is_member = false;
	size_t n = 0;
	int rc = estate_find_active_hsm(estate, cluster->cluster_id, &first, &is_member, err);

	*count = 0;
	if (rc == 0 && is_member)
		rc = store_hsm_list(estate->store, cluster->cluster_id, &hsms, &n, err);
	is_member = false;
	for (size_t i = 0; i < n; i++)
		is_member =
		    is_member || (hsms[i].state == HSM_ACTIVE && hsms[i].partition == partition);
	/*
	 * While a migration to a new HSM type is being rolled back, back up only the requested HSM.
	 * The other HSMs might not have been rolled back yet.
	 */
	is_member = is_member && cluster->state != CLUSTER_PENDING_ROLLBACK &&
		    cluster->state != CLUSTER_ROLLBACK_IN_PROGRESS;
	if (rc == 0)
		rc = partition_open(estate->store, is_member ? first.partition : partition,
		    &members[(*count)++], err);
	for (size_t i = 0; i < n && is_member && rc == 0 && *count < CLUSTER_HSMS_MAX; i++) {
		if (hsms[i].state == HSM_ACTIVE && hsms[i].partition != first.partition)
			rc = partition_open(
			    estate->store, hsms[i].partition, &members[(*count)++], err);
	}
	free(hsms);
	return rc;
}

/* The HSM that a backup copies. */
struct source {
	size_t index;
	bool is_complete; /* True if the HSM was chosen because it has missed no change. */
};

/* Chooses an HSM that has missed no change, or else the HSM whose partition is 'requested'. */
static int choose_best(const struct partition *members, size_t count, int64_t requested,
    struct source *source, struct error *err)
{
	const int rc = partition_find_complete(members, count, &source->index, err);

	source->is_complete = source->index < count;
	if (rc != 0 || source->is_complete)
		return rc;
	source->index = count - 1;
	while (source->index > 0 && members[source->index].row.id != requested)
		source->index--;
	return 0;
}

static int save_origin(struct estate *estate, const struct frozen *frozen,
    const struct lacks *lacks, struct error *err)
{
	struct backup_origin origin = {.lacks = *lacks};
	struct hsm_row hsm;
	bool found = false;
	const int rc = store_hsm_by_partition(estate->store, frozen->source, &hsm, &found, err);

	if (rc != 0 || !found)
		return rc;
	memcpy(origin.hsm_id, hsm.hsm_id, sizeof(origin.hsm_id));
	return origin_save(estate, hsm.cluster_id, frozen->copy, &origin, err);
}

static bool are_inconsistent(const struct lacks *lacks, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (lacks[i].count > 0)
			return true;
	}
	return false;
}

/*
 * Copies one of the HSMs. If they are inconsistent, strict mode copies the worst HSM.
 *
 * A background backup can run inside any localhsm program. We therefore check for strict mode in
 * the database's settings, and ignore the current program's own configuration.
 */
static int copy_member(struct estate *estate, const struct partition *members, size_t count,
    const struct lacks *lacks, struct frozen *frozen, struct error *err)
{
	static const struct lacks none;
	const bool prefers_best = are_inconsistent(lacks, count) && !estate_is_strict(estate);
	struct source source = {.index = 0};
	const struct partition_row *row;
	struct partition copy;
	int rc = 0;

	if (prefers_best)
		rc = choose_best(members, count, frozen->partition, &source, err);
	else
		source.index = partition_choose_source(lacks, count);
	if (rc != 0)
		return rc;
	row = &members[source.index].row;
	rc = partition_copy(estate->store, row->id, row->type, &copy, err);
	if (rc != 0)
		return rc;
	frozen->source = row->id;
	frozen->copy = copy.row.id;
	/* What a complete HSM lacks, such as a deregistered trust anchor, was removed on purpose.
	 */
	if (source.is_complete)
		return save_origin(estate, frozen, &none, err);
	return prefers_best || lacks[source.index].count > 0
		   ? save_origin(estate, frozen, &lacks[source.index], err)
		   : 0;
}

int estate_freeze(struct estate *estate, const struct cluster_row *cluster, int64_t partition,
    enum backup_scope scope, int64_t *copy, struct error *err)
{
	struct partition members[CLUSTER_HSMS_MAX];
	struct lacks lacks[CLUSTER_HSMS_MAX] = {{NULL, 0}};
	struct frozen frozen = {.partition = partition, .scope = scope};
	size_t count = 1;
	int rc;

	/*
	 * Reuse the cached copy from the previous backup of this HSM. The cache is cleared whenever
	 * the HSM's data might have changed.
	 */
	if (estate->whole->frozen.partition == partition && estate->whole->frozen.scope == scope) {
		*copy = estate->whole->frozen.copy;
		return 0;
	}
	rc = scope == BACKUP_OF_HSM
		 ? partition_open(estate->store, partition, members, err)
		 : open_members(estate, cluster, partition, members, &count, err);
	if (rc == 0)
		rc = partition_find_lacks(members, count, lacks, err);
	if (rc == 0)
		rc = copy_member(estate, members, count, lacks, &frozen, err);
	for (size_t i = 0; i < count; i++)
		lacks_done(&lacks[i]);
	if (rc == 0) {
		*copy = frozen.copy;
		estate->whole->frozen = frozen;
	}
	return rc;
}
