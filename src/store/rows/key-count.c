/*
 * How many keys a partition holds. Counting takes as long as there are keys, and each new key asks,
 * so the counts are kept: changes by this process are added to them, and they are dropped when
 * another process has changed more than logins and logs, and when this one takes anything back.
 */
#include "store/private.h"
#include "store/rows/partition.h"

#include <stdlib.h>

struct key_tally {
	int64_t partition;
	struct key_counts counts;
};

/* As many HSMs as a cluster can have, and a few more. */
#define TALLIES_MAX 32

struct key_tallies {
	struct key_tally list[TALLIES_MAX];
	size_t count;
	int64_t others; /* others_beyond_logs of db_changes when they were true */
};

void key_tallies_drop(struct store *store)
{
	if (store->key_tallies)
		store->key_tallies->count = 0;
}

static struct key_tally *tally_of(const struct store *store, int64_t partition)
{
	struct key_tallies *tallies = store->key_tallies;

	for (size_t i = 0; tallies && i < tallies->count; i++) {
		if (tallies->list[i].partition == partition)
			return &tallies->list[i];
	}
	return NULL;
}

/* Without memory nothing is kept, and the next call counts again. */
static void keep(struct store *store, int64_t partition, const struct key_counts *counts)
{
	struct key_tallies *tallies = store->key_tallies;

	if (!tallies)
		tallies = store->key_tallies = calloc(1, sizeof(*tallies));
	if (!tallies)
		return;
	if (tallies->count == TALLIES_MAX)
		tallies->count = 0;
	tallies->list[tallies->count++] = (struct key_tally){partition, *counts};
}

void key_tallies_add(
    struct store *store, int64_t partition, enum key_class class, enum key_type type, int change)
{
	struct key_tally *tally = tally_of(store, partition);
	uint64_t more = (uint64_t)(int64_t)change; /* -1 wraps around, as it should */

	if (!tally)
		return;
	tally->counts.total += more;
	if (class == KEY_CLASS_PUBLIC || class == KEY_CLASS_PRIVATE)
		tally->counts.asymmetric += more;
	if (class == KEY_CLASS_SECRET && type == KEY_DES3)
		tally->counts.des3 += more;
}

/* Each count is a range of index key_class. */
static const char count_keys[] =
    "SELECT (SELECT count(*) FROM key WHERE partition = ?1),"
    " (SELECT count(*) FROM key WHERE partition = ?1 AND class IN (?2, ?3)),"
    " (SELECT count(*) FROM key WHERE partition = ?1 AND class = ?4 AND type = ?5)";
#define COUNT_KEYS(partition)                                                                      \
	count_keys, "iiiii", (partition), (int64_t)KEY_CLASS_PUBLIC, (int64_t)KEY_CLASS_PRIVATE,   \
	    (int64_t)KEY_CLASS_SECRET, (int64_t)KEY_DES3

static int count_rows(
    struct store *store, int64_t partition, struct key_counts *counts, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	int rc = db_query(store->db, err, &s, COUNT_KEYS(partition));

	if (!rc)
		rc = db_next(s, &found, err);
	if (!rc && found) {
		counts->total = (uint64_t)db_int64(s, 0);
		counts->asymmetric = (uint64_t)db_int64(s, 1);
		counts->des3 = (uint64_t)db_int64(s, 2);
	}
	db_done(s);
	return rc;
}

void store_key_count_expect(struct store *store, int64_t partition)
{
	if (!tally_of(store, partition) ||
	    store->key_tallies->others != db_changes(store->db).others_beyond_logs)
		db_expect(store->db, COUNT_KEYS(partition));
}

int store_key_count(
    struct store *store, int64_t partition, struct key_counts *counts, struct error *err)
{
	const struct key_tally *tally;
	int64_t others = db_changes(store->db).others_beyond_logs;
	int rc;

	if (store->key_tallies && store->key_tallies->others != others)
		key_tallies_drop(store);
	tally = tally_of(store, partition);
	if (tally) {
		*counts = tally->counts;
		return 0;
	}
	rc = count_rows(store, partition, counts, err);
	if (rc)
		return rc;
	keep(store, partition, counts);
	if (store->key_tallies)
		store->key_tallies->others = others;
	return 0;
}

int store_key_owned_by(
    struct store *store, int64_t partition, const char *owner, uint64_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	int rc = db_query(store->db, err, &s,
	    "SELECT count(*) FROM key WHERE partition = ? AND owner = ?", "it", partition, owner);

	if (!rc)
		rc = db_next(s, &found, err);
	*count = !rc && found ? (uint64_t)db_int64(s, 0) : 0;
	db_done(s);
	return rc;
}
