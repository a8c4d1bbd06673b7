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

/* The uses of passwords in one trial. */
struct password_notes {
	const struct trial_password *items;
	size_t count;
};

/*
 * start is what the estate held before the run, or NULL to read that. It must outlive *end, and
 * cannot be compared itself. Call it outside a transaction. *end does not refer to the estate.
 * With notes, which may be NULL, HSMs agree that were given one password by different requests.
 */
MUST_CHECK int drill_end_read(struct estate *estate, const struct drill_end *start,
    const struct password_notes *notes, struct drill_end **end, struct error *err);
void drill_end_free(struct drill_end *end); /* takes NULL */

/* Both ends have the same start. The differences are in the pool. ERR_MEMORY. */
MUST_CHECK int drill_end_compare(struct pool *pool, const struct drill_end *clean,
    const struct drill_end *end, struct drill_differences *differences, struct error *err);

/* How many secret or private keys of the start are in no cluster and not in KMS. */
size_t drill_end_count_removed(const struct drill_end *end);

/* Whether it has a name that the start lacks, and that could hold a time. */
bool drill_end_has_numbered_name(const struct drill_end *end);
/*
 * Finds the labels and names in which clean ends differ. Ends that are read later have a pattern in
 * place of each such name. *patterns are in the pool, and sorted. ERR_MEMORY.
 */
MUST_CHECK int drill_end_learn_names(struct drill_end *start, struct drill_end *const *clean,
    size_t n_clean, struct pool *pool, const char ***patterns, size_t *n_patterns,
    struct error *err);

/* A user on one HSM. */
struct drill_login {
	const char *subject, *cluster; /* as in differences */
	size_t hsm, n_hsms;            /* of that cluster; hsm counts from 0 */
	bool is_admin, is_locked;
	uint64_t verifier; /* as in struct trial_password */
};
/* By cluster, then by HSM. They belong to the end. */
const struct drill_login *drill_end_logins(const struct drill_end *end, size_t *count);
void drill_differences_sort(struct drill_differences *differences);

#endif
