/* What the readers of estates and of lists share. */
#ifndef LOCALHSM_LAB_INVENTORY_PRIVATE_H
#define LOCALHSM_LAB_INVENTORY_PRIVATE_H

#include "base/error.h"
#include "lab/inventory/inventory.h"

/* The bit of the HSM that has partitions[partition]. */
static inline uint64_t inventory_bit(const struct inventory *inventory, size_t partition)
{
	return UINT64_C(1) << inventory->places[partition];
}

/* inventory.c */

/*
 * Returns the earliest expiration time of the certificates in pem, or 0 if pem is NULL or invalid.
 * If memory runs out, it marks the pool as failed.
 */
int64_t inventory_expiry(struct pool *pool, const char *pem);
/* Borrows them. */
void inventory_take_tags(struct inventory *inventory, const struct tag *tags, size_t count);
/* One that is READY. */
void inventory_take_backup(struct inventory *inventory, const struct listed_backup *backup);

/* hsms.c: these add what the ACTIVE HSMs hold to an inventory that has its HSMs. */

MUST_CHECK int inventory_open_hsms(struct inventory *inventory, struct error *err);
MUST_CHECK int inventory_read_anchors(struct inventory *inventory, struct error *err);

#endif
