/*
 * This file enforces the limit on the number of keys in an HSM. Session keys count toward the limit
 * but exist only in process memory, so each login stores its number of session keys in the
 * database.
 *
 * If logging is reduced (the 'logs' setting is "changes"), a login instead reserves capacity for a
 * block of keys, and stores the reserved number. This avoids a database write for each session key.
 */
#include "base/error.h"
#include "partition/private.h"

#include <inttypes.h>

/*
 * To avoid a database write for each session key, a login can reserve key slots on the HSM in
 * blocks. It does so only if the 'logs' setting is "changes". A block is 1/16 of the HSM's free key
 * slots, up to 64 slots. A login can keep at most one block of unused slots.
 */
#define BLOCK_MAX 64
#define BLOCKS_IN_FREE_CAPACITY 16

static int add_session_keys(const struct partition *partition,
    const struct partition_session *session, struct key_counts *counts, struct error *err)
{
	struct key_counts own = session ? session->keys.counts : (struct key_counts){0};

	counts->total += own.total;
	counts->asymmetric += own.asymmetric;
	return store_login_count_keys(
	    partition->store, partition->row.id, session ? session->login : 0, counts, err);
}

int partition_count_keys(const struct partition *partition, const struct partition_session *session,
    struct key_counts *counts, struct error *err)
{
	int rc;

	*counts = (struct key_counts){0};
	rc = store_key_count(partition->store, partition->row.id, counts, err);
	return rc != 0 ? rc : add_session_keys(partition, session, counts, err);
}

/*
 * Sets 'err' to ERR_KEY_LIMIT with a hint that states the limit, and returns the error code. 'kind'
 * is "asymmetric " for the limit on asymmetric keys, or "" for the limit on all keys.
 */
static int raise_key_limit(
    const struct partition *partition, const char *kind, uint64_t limit, struct error *err)
{
	int rc = error_raise(err, ERR_KEY_LIMIT);

	error_advise(err,
	    "An %s can store at most %" PRIu64
	    " %skeys, including session keys. Delete keys that you no longer need.",
	    hsm_type_name(partition->row.type), limit, kind);
	if (store_logs_only_changes(partition->store))
		error_add_hint(err, " Capacity that other sessions have reserved also counts "
				    "toward the limit.");
	return rc;
}

int partition_check_limits(const struct partition *partition, const struct key_counts *present,
    const struct key_counts *more, struct error *err)
{
	const struct hsm_limits *limits = hsm_limits(partition->row.type);

	if (more->total && present->total + more->total > limits->keys)
		return raise_key_limit(partition, "", limits->keys, err);
	if (more->asymmetric && present->asymmetric + more->asymmetric > limits->asymmetric_keys)
		return raise_key_limit(partition, "asymmetric ", limits->asymmetric_keys, err);
	return 0;
}

/*
 * Returns true if the key slots that the session reserved on the HSM are still reserved, and are
 * enough for the counts in 'keys'.
 */
static bool reservation_covers(const struct partition *partition,
    const struct partition_session *session, const struct key_counts *keys)
{
	const struct reservation *reserved = &session->reserved;

	return keys->total <= reserved->room.total &&
	       keys->asymmetric <= reserved->room.asymmetric &&
	       reserved->undos == store_rollback_count(partition->store);
}

bool partition_has_reserved(const struct partition *partition,
    const struct partition_session *session, const struct key_counts *more)
{
	struct key_counts keys = session->keys.counts;

	keys.total += more->total;
	keys.asymmetric += more->asymmetric;
	return reservation_covers(partition, session, &keys);
}

int partition_check_room(const struct partition *partition, const struct partition_session *session,
    const struct key_counts *more, struct error *err)
{
	struct key_counts present = {0};
	struct error may_be_full = ERROR_INIT;
	int rc = store_key_count_bound(partition->store, partition->row.id, &present, err);

	if (rc == 0)
		rc = add_session_keys(partition, session, &present, err);
	if (rc != 0 || partition_check_limits(partition, &present, more, &may_be_full) == 0)
		return rc;
	rc = partition_count_keys(partition, session, &present, err);
	return rc != 0 ? rc : partition_check_limits(partition, &present, more, err);
}

static uint64_t block_size(uint64_t present, uint64_t limit)
{
	uint64_t block = present < limit ? (limit - present) / BLOCKS_IN_FREE_CAPACITY : 0;

	return block < BLOCK_MAX ? block : BLOCK_MAX;
}

/*
 * Computes how many extra key slots a session can reserve on the HSM, and stores the result in
 * 'block'. 'keys' contains the session's current key counts. Slots for asymmetric keys are reserved
 * only if the session already has such a key.
 */
static int choose_block(const struct partition *partition, const struct partition_session *session,
    const struct key_counts *keys, struct key_counts *block, struct error *err)
{
	const struct hsm_limits *limits = hsm_limits(partition->row.type);
	struct key_counts present = {0};
	int rc = store_key_count(partition->store, partition->row.id, &present, err);

	if (rc == 0)
		rc = store_login_count_keys(
		    partition->store, partition->row.id, session->login, &present, err);
	block->total = block_size(present.total + keys->total, limits->keys);
	if (keys->asymmetric > 0)
		block->asymmetric =
		    block_size(present.asymmetric + keys->asymmetric, limits->asymmetric_keys);
	if (block->asymmetric > block->total)
		block->asymmetric = block->total;
	return rc;
}

/*
 * Reserves enough key slots on the HSM for the session's current keys, plus some spare slots. The
 * number of spare slots is half of 'block'. The session can then create or delete many keys without
 * writing to the database.
 */
static int reserve(const struct partition *partition, struct partition_session *session,
    const struct key_counts *keys, const struct key_counts *block, struct error *err)
{
	const struct reservation reserved = {
	    .room = {keys->total + block->total / 2, keys->asymmetric + block->asymmetric / 2},
	    .block = *block,
	    .undos = store_rollback_count(partition->store)};
	int rc = store_login_set_keys(partition->store, session->login, &reserved.room, err);

	if (rc == 0)
		session->reserved = reserved;
	return rc;
}

int partition_session_room_set(const struct partition *partition, struct partition_session *session,
    const struct key_counts *keys, struct error *err)
{
	const struct reservation *reserved = &session->reserved;
	const bool reserves = store_logs_only_changes(partition->store);
	struct key_counts block = {0};
	int rc = 0;

	if (reserves && reservation_covers(partition, session, keys) &&
	    reserved->room.total - keys->total <= reserved->block.total &&
	    reserved->room.asymmetric - keys->asymmetric <= reserved->block.asymmetric)
		return 0;
	if (reserves)
		rc = choose_block(partition, session, keys, &block, err);
	return rc != 0 ? rc : reserve(partition, session, keys, &block, err);
}

int partition_session_room_change(const struct partition *partition,
    struct partition_session *session, const struct key_view *key, int change, struct error *err)
{
	/*
	 * Converting a negative 'change' to unsigned is safe, because the additions below wrap
	 * around.
	 */
	const uint64_t more = (uint64_t)(int64_t)change;
	struct key_counts keys = session->keys.counts;

	keys.total += more;
	keys.asymmetric += key->class != KEY_CLASS_SECRET ? more : 0;
	return partition_session_room_set(partition, session, &keys, err);
}

int partition_release_room(
    const struct partition *partition, struct partition_session *session, struct error *err)
{
	const struct key_counts keys = session->keys.counts, none = {0};

	return reserve(partition, session, &keys, &none, err);
}

int partition_yield_room(
    const struct partition *partition, struct partition_session *session, struct error *err)
{
	const struct key_counts *room = &session->reserved.room;
	struct key_counts keys, unused;
	int rc;

	if (session->reserved.block.total == 0)
		return 0;
	keys = session->keys.counts;
	unused = (struct key_counts){room->total - keys.total, room->asymmetric - keys.asymmetric};
	rc = partition_check_room(partition, session, &unused, err);
	if (rc != ERR_KEY_LIMIT)
		return rc;
	error_clear(err);
	return partition_release_room(partition, session, err);
}
