/*
 * Reads and compares mutual TLS trust anchors. Anchors are matched by certificate, because two
 * clusters can use the same certificate reference for different certificates.
 */
#ifndef LOCALHSM_LAB_INVENTORY_ANCHORS_H
#define LOCALHSM_LAB_INVENTORY_ANCHORS_H

#include "lab/inventory/inventory.h"

/*
 * Reads the trust anchors of a simulated cluster from its ACTIVE HSMs. Call this function at most
 * once, and only if you don't call inventory_read_settings(), which also reads the trust anchors.
 */
MUST_CHECK int inventory_read_anchors(struct inventory *inventory, struct error *err);
/* Returns the cluster's first trust anchor that has this PEM certificate, or NULL. */
const struct inventory_anchor *inventory_find_anchor(
    const struct inventory *inventory, const char *certificate);
/* Returns the bit mask of a simulated cluster's HSMs that trust this PEM certificate. */
uint64_t inventory_anchor_hsms(const struct inventory *inventory, const char *certificate);
/* Counts the distinct certificates that are trust anchors on 'one' but not on 'other'. */
size_t inventory_count_absent_anchors(const struct inventory *one, const struct inventory *other);

#endif
