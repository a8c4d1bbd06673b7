/*
 * Implements lookup functions for struct inventory, which describes the HSMs, users, and keys of a
 * simulated or real cluster.
 */
#include "lab/inventory/private.h"

#include "base/array.h"
#include "base/time.h"
#include "crypto/crypto.h"
#include "localhsm/cluster-name.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

void inventory_done(struct inventory *inventory)
{
	merged_users_done(&inventory->merged_users);
	free(inventory->merged_keys.keys);
	inventory->merged_keys = (struct merged_keys){0};
	twin_gaps_done(&inventory->gaps);
}

uint64_t inventory_hsms(const struct inventory *inventory, enum hsm_state state)
{
	uint64_t mask = 0;

	for (size_t i = 0; i < inventory->n_hsms; i++)
		mask |= (uint64_t)(inventory->hsms[i].state == state) << i;
	return mask;
}

bool inventory_is_partly_listed(const struct inventory *inventory)
{
	const int active = __builtin_popcountll(inventory_hsms(inventory, HSM_ACTIVE));

	return inventory->saved.n_serials > 0 && inventory->saved.n_serials < (size_t)active;
}

const struct inventory_hsm *inventory_faulty_hsm(const struct inventory *inventory)
{
	for (size_t i = 0; i < inventory->n_partitions; i++) {
		const struct inventory_hsm *hsm = &inventory->hsms[inventory->hsm_indexes[i]];

		if (!faults_allow_changes(&hsm->faults))
			return hsm;
	}
	return NULL;
}

static int by_name(const void *name, const void *user)
{
	return strcmp(name, ((const struct inventory_user *)user)->name);
}

const struct inventory_user *inventory_user(const struct inventory *inventory, const char *name)
{
	return array_find(
	    name, inventory->users, inventory->n_users, sizeof(*inventory->users), by_name);
}

const struct key_record *inventory_key(const struct inventory *inventory, uint64_t reference)
{
	return array_find(&reference, inventory->keys, inventory->n_keys, sizeof(*inventory->keys),
	    compare_references);
}

bool inventory_hsms_agree(const uint64_t *same, uint64_t hsms)
{
	return !same || hsms == 0 || (hsms & ~same[__builtin_ctzll(hsms)]) == 0;
}

bool inventory_shows(const struct inventory *inventory, unsigned facts)
{
	return (inventory->shown & facts) == facts;
}

bool inventory_are_clones(const struct inventory *a, const struct inventory *b)
{
	return memcmp(a->lineage, b->lineage, sizeof(a->lineage)) == 0;
}

int64_t inventory_certificate_expiry(struct pool *pool, const char *pem)
{
	int64_t seconds;

	errno = 0;
	seconds = pem ? crypto_certificate_expiry(pem) : 0;
	pool->failed |= seconds == 0 && errno == ENOMEM;
	return seconds * USEC_PER_SEC;
}

void inventory_set_tags(struct inventory *inventory, const struct tag *tags, size_t count)
{
	inventory->tags = tags;
	inventory->n_tags = count;
	inventory->name = cluster_name_in(tags, count);
}

void inventory_record_backup(struct inventory *inventory, const struct listed_backup *backup)
{
	struct listed_backup *newest =
	    backup->is_copy ? &inventory->backups.copy : &inventory->backups.own;

	if (backup->created >= newest->created)
		*newest = *backup;
}
