/*
 * This header declares the function that tells a user from a namesake. Each time that a name is
 * deleted, a new generation of that name begins. All creations within a generation create the same
 * user, because creating a user again is how a missing user is repaired.
 */
#ifndef LOCALHSM_PARTITION_GATHER_GENERATIONS_H
#define LOCALHSM_PARTITION_GATHER_GENERATIONS_H

#include "partition/gather/changes.h"

/*
 * Adds to *hsms the HSMs whose user is known to have the same generation as the user on one of
 * *hsms. The log must have been read.
 */
MUST_CHECK int generations_add_same(
    const struct change_log *log, const char *username, uint32_t *hsms, struct error *err);

#endif
