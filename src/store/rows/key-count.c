/*
 * Counts the keys in an HSM. Every key creation checks the HSM's capacity, but counting takes
 * linear time, so this file uses three optimizations:
 *
 * - It caches the counts, and updates them when this process adds or removes a key. The cache is
 *   discarded after a rollback, or when another process changes data other than logins and logs.
 * - It offers a cheap upper bound, which is usually enough because most HSMs are far from full.
 * - It remembers which key handles were just found to be unused, because creating a key checks its
 *   handle three times.
 */
#include "store/private.h"
#include "store/rows/partition.h"

#include <stdlib.h>

struct key_tally {
	int64_t partition;
	bool is_counted;
	struct key_counts counts;
	/*
	 * Key handles that are known to be unused. The array has two entries, so that it can hold
	 * both handles of a new key pair. An empty entry is 0.
	 */
	uint64_t free_handles[2];
};

/*
 * Number of partitions to cache, which is slightly more than the maximum number of HSMs in a
 * cluster.
 */
#define TALLIES_MAX 32

struct key_tallies {
	struct key_tally list[TALLIES_MAX];
	size_t count;
	/* Value of the database's change counter when the cache was last validated */
	int64_t others;
	bool has_bound;
	uint64_t bound; /* Upper bound on the number of keys in any partition */
	/*
	 * True once a caller has asked for exact key counts, which suggests that an HSM is nearly
	 * full. From then on, we return exact counts instead of an upper bound.
	 */
	bool needs_counts;
};

void key_tallies_drop(struct store *store)
{
	if (!store->key_tallies)
		return;
	store->key_tallies->count = 0;
	store->key_tallies->has_bound = false;
}

static struct key_tally *tally_of(struct store *store, int64_t partition)
{
	struct key_tallies *tallies = store->key_tallies;

	for (size_t i = 0; tallies && i < tallies->count; i++) {
		if (tallies->list[i].partition == partition)
			return &tallies->list[i];
	}
	return NULL;
}

/*
 * Returns the partition's cache entry, and creates an empty entry if there is no valid one. Returns
 * NULL if memory runs out, in which case nothing is cached.
 */
static struct key_tally *current_tally(struct store *store, int64_t partition)
{
	int64_t others = db_changes(store->db).others_beyond_logs;
	struct key_tallies *tallies = store->key_tallies;
	struct key_tally *tally;

	if (!tallies)
		tallies = store->key_tallies = calloc(1, sizeof(*tallies));
	if (!tallies)
		return NULL;
	if (tallies->others != others)
		key_tallies_drop(store);
	tallies->others = others;
	tally = tally_of(store, partition);
	if (tally)
		return tally;
	if (tallies->count == TALLIES_MAX)
		tallies->count = 0;
	tally = &tallies->list[tallies->count++];
	*tally = (struct key_tally){.partition = partition};
	return tally;
}

bool key_tallies_is_free(struct store *store, int64_t partition, uint64_t handle)
{
	const struct key_tally *tally = current_tally(store, partition);

	return tally && handle != 0 &&
	       (tally->free_handles[0] == handle || tally->free_handles[1] == handle);
}

void key_tallies_note_free(struct store *store, int64_t partition, uint64_t handle)
{
	struct key_tally *tally = tally_of(store, partition);

	if (!tally)
		return;
	tally->free_handles[1] = tally->free_handles[0];
	tally->free_handles[0] = handle;
}

void key_tallies_add(struct store *store, int64_t partition, const struct key_row *row, int change)
{
	struct key_tally *tally = tally_of(store, partition);
	/* If 'change' is -1, adding this value wraps around and subtracts one. */
	uint64_t more = (uint64_t)(int64_t)change;

	if (store->key_tallies && change > 0)
		store->key_tallies->bound += more;
	if (!tally)
		return;
	for (size_t i = 0; i < ARRAY_LENGTH(tally->free_handles); i++) {
		if (tally->free_handles[i] == row->handle)
			tally->free_handles[i] = 0;
	}
	tally->counts.total += more;
	if (row->class == KEY_CLASS_PUBLIC || row->class == KEY_CLASS_PRIVATE)
		tally->counts.asymmetric += more;
	if (row->class == KEY_CLASS_SECRET && row->type == KEY_DES3)
		tally->counts.des3 += more;
}

/* Each subquery scans only one range of the key_class index. */
static const char count_keys[] =
    "SELECT (SELECT count(*) FROM key WHERE partition = ?1), (SELECT count(*) FROM key WHERE "
    "partition = ?1 AND class IN (?2, ?3)), (SELECT count(*) FROM key WHERE partition = ?1 AND "
    "class = ?4 AND type = ?5)";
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

/*
 * Row numbers are unique and start at 1, so the largest one is an upper bound on the number of
 * keys.
 */
static const char last_number[] = "SELECT coalesce(max(number), 0) FROM key";

static int read_bound(struct store *store, struct key_tallies *tallies, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	int rc = db_query(store->db, err, &s, last_number, "");

	if (!rc)
		rc = db_next(s, &found, err);
	tallies->has_bound = !rc && found;
	if (tallies->has_bound)
		tallies->bound = (uint64_t)db_int64(s, 0);
	db_done(s);
	return rc;
}

void store_key_count_expect(struct store *store, int64_t partition)
{
	const struct key_tally *tally = current_tally(store, partition);

	if (!tally || tally->is_counted)
		return;
	if (store->key_tallies->needs_counts)
		db_expect(store->db, COUNT_KEYS(partition));
	else if (!store->key_tallies->has_bound)
		db_expect(store->db, last_number, "");
}

int store_key_count_bound(
    struct store *store, int64_t partition, struct key_counts *counts, struct error *err)
{
	const struct key_tally *tally = current_tally(store, partition);
	struct key_tallies *tallies = store->key_tallies;
	int rc;

	if (!tally || tally->is_counted || tallies->needs_counts)
		return store_key_count(store, partition, counts, err);
	rc = tallies->has_bound ? 0 : read_bound(store, tallies, err);
	*counts = (struct key_counts){tallies->bound, tallies->bound, tallies->bound};
	return rc;
}

int store_key_count(
    struct store *store, int64_t partition, struct key_counts *counts, struct error *err)
{
	struct key_tally *tally = current_tally(store, partition);
	int rc;

	if (tally && tally->is_counted) {
		*counts = tally->counts;
		return 0;
	}
	rc = count_rows(store, partition, counts, err);
	if (!rc && tally) {
		tally->counts = *counts;
		tally->is_counted = true;
		store->key_tallies->needs_counts = true;
	}
	return rc;
}

int store_key_owned_by(
    struct store *store, int64_t partition, const char *owner, uint64_t *count, struct error *err)
{
	int64_t number;
	int rc = db_query_number(store->db, err, &number,
	    "SELECT count(*) FROM key WHERE partition = ? AND owner = ?", "it", partition, owner);

	*count = (uint64_t)number;
	return rc;
}
