/* Rows of the HSMs' audit logs, each under a MAC. Nothing removes them: a log outlives its HSM. */
#ifndef LOCALHSM_STORE_ROWS_AUDIT_H
#define LOCALHSM_STORE_ROWS_AUDIT_H

#include "base/attributes.h"
#include "localhsm/estate.h"
#include "localhsm/user.h"
#include "store/store.h"

struct audit_row {
	int64_t number; /* output: the later, the higher, whichever the log */
	int64_t entry;  /* output: of the journal, see store_set_entry; 0: none */
	int64_t partition;
	uint64_t sequence;    /* output: store_audit_add gives the next one of the partition */
	int64_t at;           /* microseconds since 1970 */
	int opcode, response; /* the partition's numbers */
	int64_t session;
	char username[USERNAME_MAX + 1];
	enum user_role role;
	uint64_t secret_handle, public_handle;
	/* Output of store_audit_list. */
	char cluster_id[RESOURCE_ID_MAX + 1], hsm_id[RESOURCE_ID_MAX + 1];
};
MUST_CHECK int store_audit_add(struct store *store, const struct audit_row *row, struct error *err);
/* Reads the number of the next row, which store_audit_add then knows. In a transaction. */
MUST_CHECK int store_audit_find_end(struct store *store, int64_t partition, struct error *err);
/* Announces one of these calls: see db_expect. */
void store_audit_expect(struct store *store, int64_t partition);
/*
 * Keeps a row in memory until store_audit_write_kept, for what a transaction that is undone, or
 * only reads, has to say. Without memory it is lost.
 */
void store_audit_keep(struct store *store, const struct audit_row *row);
/*
 * Writes the rows that are kept, in a transaction of its own, as of now; they are forgotten
 * whatever happens. A log takes AUDIT_ALIKE_MAX of them with one opcode and response in a row, and
 * no more until something else is written there, so that nobody fills the disk by being refused.
 */
#define AUDIT_ALIKE_MAX 16
MUST_CHECK int store_audit_write_kept(struct store *store, struct error *err);
/*
 * audit-last.c: the last event about a user, or a key, that succeeded and is of some opcodes,
 * in the log of each HSM that the partition's cluster ever had.
 */
struct audit_word {
	char username[USERNAME_MAX + 1];
	uint64_t handle;
	int64_t partition; /* whose log has it */
	int64_t number;    /* the later, the higher, whichever the log */
	int opcode;
};
struct audit_words {
	struct audit_word *items; /* for free() */
	size_t count;
};
/* In order of usernames. */
MUST_CHECK int store_audit_words_of_users(struct store *store, int64_t partition, uint64_t opcodes,
    struct audit_words *words, struct error *err);
/* In order of handles. */
MUST_CHECK int store_audit_words_of_keys(struct store *store, int64_t partition, uint64_t opcodes,
    struct audit_words *words, struct error *err);
/* Whose log the partition writes; the first call holds. */
MUST_CHECK int store_audit_stream_put(struct store *store, int64_t partition,
    const char *cluster_id, const char *hsm_id, struct error *err);
/*
 * The logs of a cluster's HSMs, or of one (hsm_id, or NULL), or of all (both NULL), in the order in
 * which they were written; *found whether there ever was such an HSM. *rows is for free(). A log
 * with a gap is ERR_ESTATE_ALTERED.
 */
MUST_CHECK int store_audit_list(struct store *store, const char *cluster_id, const char *hsm_id,
    struct audit_row **rows, size_t *count, bool *found, struct error *err);
/* Reads the logs of all HSMs that there ever were, and keeps nothing. */
MUST_CHECK int store_audit_check(struct store *store, struct error *err);

#endif
