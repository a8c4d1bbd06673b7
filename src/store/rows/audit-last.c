/*
 * Finds the last audit event that each HSM logged for each user or key. When HSMs disagree, these
 * events show which HSM has the most recent change.
 */
#include "store/rows/audit.h"

#include "store/private.h"

#include <limits.h>

static int read_event(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct audit_word *word = item;
	int rc = sql_text(s, 0, word->username, sizeof(word->username), err);

	(void)store;
	(void)context;
	word->handle = (uint64_t)db_int64(s, 1);
	word->partition = db_int64(s, 2);
	word->number = db_int64(s, 3);
	return rc ? rc : sql_enum(s, 4, INT_MAX, &word->opcode, err);
}

/* An SQL fragment that selects the cluster's successful events that have one of the opcodes. */
#define FROM_MATCHING                                                                              \
	" FROM audit WHERE (?1 >> CAST(opcode AS INTEGER)) & 1 = 1 AND response = 0"               \
	" AND partition IN (SELECT others.partition FROM audit_stream AS own"                      \
	" JOIN audit_stream AS others USING (cluster_id) WHERE own.partition = ?2)"

static int list_events(struct store *store, const char *sql, int64_t partition, uint64_t opcodes,
    struct audit_words *words, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct audit_word), read_event, NULL};
	struct sql_items items = {NULL, 0};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, sql, "ii", (int64_t)opcodes, partition);

	if (!rc)
		rc = sql_collect(store, s, &reader, NULL, &items, err);
	if (!rc)
		*words = (struct audit_words){items.items, items.count};
	return rc;
}

int store_audit_words_of_users(struct store *store, int64_t partition, uint64_t opcodes,
    struct audit_words *words, struct error *err)
{
	return list_events(store,
	    "SELECT username, 0, partition, number, opcode FROM audit"
	    " WHERE number IN (SELECT max(number)" FROM_MATCHING " GROUP BY username, partition)"
	    " ORDER BY username, partition",
	    partition, opcodes, words, err);
}

/* The generation of a key pair has a handle in both columns, and counts for both keys. */
int store_audit_words_of_keys(struct store *store, int64_t partition, uint64_t opcodes,
    struct audit_words *words, struct error *err)
{
	return list_events(store,
	    "SELECT '', handle, partition, number, opcode FROM audit JOIN"
	    " (SELECT handle, max(number) AS number FROM"
	    " (SELECT secret_handle AS handle, partition, number" FROM_MATCHING
	    " UNION ALL SELECT public_handle, partition, number" FROM_MATCHING ") AS handles"
	    " WHERE handle != 0 GROUP BY handle, partition) AS latest USING (number)"
	    " ORDER BY handle, partition",
	    partition, opcodes, words, err);
}
