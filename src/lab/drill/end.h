/*
 * What an estate holds after a run, in a form that does not depend on ids or on new key material.
 *
 * Left out are session keys, logins, tokens, logs, tags, CloudHSM Classic, the service's new
 * backups, the policies and never-expires of backups, and the KMS keys that AWS manages. So are a
 * KMS key's policy, grants, key store, replica role and expiry, the contents of wrap templates, the
 * value of a new key's id, and whether two new keys have the same material. Of a password or a
 * certificate, only whether the start had it counts.
 */
#ifndef LOCALHSM_LAB_DRILL_END_H
#define LOCALHSM_LAB_DRILL_END_H

#include "lab/drill.h"

struct drill_end;
struct estate;

/*
 * start is what the estate held before the run, or NULL to read that. It must outlive *end, and
 * cannot be compared itself. Call it outside a transaction. *end does not refer to the estate.
 */
MUST_CHECK int drill_end_read(struct estate *estate, const struct drill_end *start,
    struct drill_end **end, struct error *err);
void drill_end_free(struct drill_end *end); /* takes NULL */

/* Both ends have the same start. The differences are in the pool. ERR_MEMORY. */
MUST_CHECK int drill_end_compare(struct pool *pool, const struct drill_end *clean,
    const struct drill_end *end, struct drill_differences *differences, struct error *err);

#endif
