/* Declares the internal helpers that build inventories of simulated and real clusters. */
#ifndef LOCALHSM_LAB_INVENTORY_PRIVATE_H
#define LOCALHSM_LAB_INVENTORY_PRIVATE_H

#include "base/error.h"
#include "lab/inventory/inventory.h"

/* Returns the bit that represents partitions[partition] in a mask of HSMs. */
static inline uint64_t inventory_hsm_bit(const struct inventory *inventory, size_t partition)
{
	return UINT64_C(1) << inventory->hsm_indexes[partition];
}

/*
 * Returns the earliest expiration time of the certificates in 'pem', or 0 if 'pem' is NULL or
 * invalid. If memory runs out, it marks the pool as failed.
 */
int64_t inventory_certificate_expiry(struct pool *pool, const char *pem);
/* Sets the cluster's tags and its name. The inventory borrows the array. */
void inventory_set_tags(struct inventory *inventory, const struct tag *tags, size_t count);
/*
 * Records a READY backup if it is the newest one so far. Backups in the cluster's Region and copies
 * in other Regions are tracked separately.
 */
void inventory_record_backup(struct inventory *inventory, const struct listed_backup *backup);

/*
 * These functions read the contents of the ACTIVE HSMs. inventory->hsms must already be filled in.
 */

MUST_CHECK int inventory_open_hsms(struct inventory *inventory, struct error *err);
MUST_CHECK int inventory_read_anchors(struct inventory *inventory, struct error *err);

#endif
