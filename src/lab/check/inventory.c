/* What the inventories of estates and of lists have in common. */
#include "lab/check/inventory.h"

#include "base/array.h"
#include "base/time.h"
#include "crypto/crypto.h"
#include "localhsm/cluster-name.h"

#include <stdlib.h>
#include <string.h>

static void spread_done(const struct spread *spread)
{
	free(spread->command);
	free(spread->advice);
}

void inventory_done(struct inventory *inventory)
{
	for (size_t i = 0; i < inventory->n_users; i++)
		spread_done(&inventory->users[i].spread);
	for (size_t i = 0; i < inventory->n_keys; i++) {
		key_view_done(&inventory->keys[i].view);
		if (inventory->key_spreads)
			spread_done(&inventory->key_spreads[i]);
	}
	free(inventory->subnets);
	free(inventory->hsms);
	free(inventory->users);
	free(inventory->keys);
	free(inventory->key_spreads);
	free(inventory->anchors);
}

uint64_t inventory_hsms(const struct inventory *inventory, enum hsm_state state)
{
	uint64_t mask = 0;

	for (size_t i = 0; i < inventory->n_hsms; i++)
		mask |= (uint64_t)(inventory->hsms[i].state == state) << i;
	return mask;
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

int64_t inventory_expiry(const char *pem)
{
	return pem ? crypto_certificate_expiry(pem) * USEC_PER_SEC : 0;
}

void inventory_take_name(struct inventory *inventory, const struct tag *tags, size_t count)
{
	SET_TEXT(inventory->cluster.name, cluster_name_in(tags, count));
}

void inventory_take_backup(struct inventory *inventory, const struct listed_backup *backup)
{
	if (backup->is_copy)
		inventory->has_copy = true;
	else if (backup->created >= inventory->newest_backup.created)
		inventory->newest_backup = *backup;
}
