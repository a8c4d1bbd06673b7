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

/* Of the first certificate of the text that expires; 0 if pem is NULL or cannot be read. */
int64_t inventory_expiry(const char *pem);
/* Borrows them. */
void inventory_take_tags(struct inventory *inventory, const struct tag *tags, size_t count);
/* One that is READY. */
void inventory_take_backup(struct inventory *inventory, const struct listed_backup *backup);

/* hsms.c: these add what the ACTIVE HSMs hold to an inventory that has its HSMs. */

MUST_CHECK int inventory_open_hsms(struct inventory *inventory, struct error *err);
MUST_CHECK int inventory_read_anchors(struct inventory *inventory, struct error *err);

#endif
