/*
 * Declares the internal helpers that fill in a struct inventory, which describes a simulated or
 * real cluster.
 */
#ifndef LOCALHSM_LAB_INVENTORY_PRIVATE_H
#define LOCALHSM_LAB_INVENTORY_PRIVATE_H

#include "base/error.h"
#include "lab/inventory/anchors.h"
#include "lab/inventory/inventory.h"

/* Returns the bit that represents partitions[partition] in a mask of HSMs. */
static inline uint64_t inventory_hsm_bit(const struct inventory *inventory, size_t partition)
{
	return UINT64_C(1) << inventory->hsm_indexes[partition];
}

/*
 * Returns the earliest expiration time of the certificates in 'pem', or 0 if 'pem' is NULL or
 * invalid. If memory runs out, sets 'pool->failed'.
 */
int64_t inventory_certificate_expiry(struct pool *pool, const char *pem);
/*
 * Sets the cluster's tags, and takes the cluster's name from the Name tag. The 'tags' array isn't
 * copied, so it must outlive 'inventory'.
 */
void inventory_set_tags(struct inventory *inventory, const struct tag *tags, size_t count);
/*
 * Records 'backup' as the cluster's newest backup, unless a newer one is already recorded. The
 * backup must be READY. Backups in the cluster's Region and copies in other Regions are tracked
 * separately.
 */
void inventory_record_backup(struct inventory *inventory, const struct listed_backup *backup);

/*
 * These functions read the contents of the ACTIVE HSMs. inventory->hsms must already be filled in.
 */

MUST_CHECK int inventory_open_hsms(struct inventory *inventory, struct error *err);

#endif
