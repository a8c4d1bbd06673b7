/*
 * Derives the facts that an audit event doesn't store, such as a key's label and the reason for a
 * failed login. They come from the rest of the log and from the HSMs' current contents.
 *
 * Set 'store' in a zeroed struct audit_reader, call audit_read_details() inside one transaction,
 * and then call audit_reader_done().
 */
#ifndef LOCALHSM_PARTITION_AUDIT_DETAILS_H
#define LOCALHSM_PARTITION_AUDIT_DETAILS_H

#include "partition/audit-names.h"
#include "store/rows/audit.h"

struct audit_reader {
	struct store *store;
	struct login_history *histories; /* One for each user whose failed logins were read. */
	size_t n_histories;
};

MUST_CHECK int audit_read_details(struct audit_reader *reader, const struct audit_row *row,
    struct audit_details *details, struct error *err);
void audit_reader_done(struct audit_reader *reader);

/*
 * Copies an event to 'parts', and returns the number of parts. The generation of a key pair has one
 * part for each half, starting with the public key. Any other event has one part, and so does an
 * event that names only one half, as the events of releases up to 0.10.0 do.
 */
size_t audit_split(const struct audit_row *row, struct audit_row parts[2]);
/* Returns the reference of the key that an event is about, or 0. For a pair, that is the private
 * key. */
uint64_t audit_key_of(const struct audit_row *row);

#endif
