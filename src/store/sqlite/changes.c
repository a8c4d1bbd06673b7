/*
 * Detects commits by other connections without running an SQL statement.
 *
 * Every commit changes the header of SQLite's WAL index, which all connections map into memory. We
 * derive a number, called the epoch, from that header. Cached rows are valid until the epoch
 * changes.
 *
 * A commit that changes only logins and logs shouldn't invalidate cached rows. db_commit_logs()
 * therefore records in the lock file that the new header has the same epoch as the old one. Other
 * writers, such as the sqlite3 shell, don't do this, so their commits always invalidate the caches.
 */
#include "store/sqlite/private.h"

#include "base/descriptor.h"
#include "base/real-time.h"
#include "base/revision.h"

#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

struct saved_epoch {
	uint64_t epoch;
	/*
	 * A checksum of 'epoch' and the WAL index header. This struct is saved in the lock file. A
	 * checksum mismatch means that the struct was only partially written, or that there has
	 * been a commit since it was saved.
	 */
	uint64_t check;
};

void wal_header_read(const struct sqlite_db *db, struct wal_header *header)
{
	const volatile uint32_t *index = vfs_wal_index(&db->vfs);

	*header = (struct wal_header){.is_known = index != NULL};
	atomic_thread_fence(memory_order_acquire);
	for (size_t i = 0; index && i < WAL_HEADER_WORDS; i++)
		header->words[i] = index[i];
}

static bool is_same(const struct wal_header *a, const struct wal_header *b)
{
	return a->is_known && b->is_known && memcmp(a->words, b->words, sizeof(a->words)) == 0;
}

/* Mixes 'value' into 'hash' with one step of SplitMix64. */
uint64_t hash_combine(uint64_t hash, uint64_t value)
{
	uint64_t sum = hash + value + UINT64_C(0x9e3779b97f4a7c15);

	sum = (sum ^ (sum >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	sum = (sum ^ (sum >> 27)) * UINT64_C(0x94d049bb133111eb);
	return sum ^ (sum >> 31);
}

static uint64_t hash(const struct wal_header *header, uint64_t seed)
{
	uint64_t value = seed;

	for (size_t i = 0; i < WAL_HEADER_WORDS; i++)
		value = hash_combine(value, header->words[i]);
	return value;
}

static uint64_t epoch_of(struct sqlite_db *db, const struct wal_header *header)
{
	/*
	 * If the application closes our file descriptors, it is logged out of all HSMs. In that
	 * case, we ignore the cache version (epoch) that is saved in the lock file, and return a
	 * different one. The new version makes the caller reload its cached rows, so that it
	 * detects the logout.
	 */
	bool is_open = db->is_locked || (descriptor_verify(db->lock) && vfs_verify(&db->vfs));
	struct saved_epoch saved;

	if (is_open && pread(descriptor_fd(db->lock), &saved, sizeof(saved), 0) == sizeof(saved) &&
	    saved.check == hash(header, ~saved.epoch))
		return saved.epoch;
	return hash(header, 0);
}

void changes_observe(struct sqlite_db *db, const struct wal_header *before)
{
	struct wal_header now;
	uint64_t epoch;

	wal_header_read(db, &now);
	if (before && !is_same(before, &now))
		now.is_known = false;
	if (is_same(&now, &db->header))
		return;
	epoch = epoch_of(db, &now);
	db->changes.others++;
	if (now.is_known && db->header.is_known && epoch != db->epoch)
		db->has_seen_change = true;
	if (!now.is_known || !db->header.is_known || epoch != db->epoch) {
		db->changes.others_beyond_logs++;
		db->revision = db_new_revision();
	}
	db->header = now;
	db->epoch = epoch;
}

/*
 * Saves the new WAL index header after this connection has written, so that we don't mistake our
 * own write for another connection's change.
 *
 * 'commits' is the number of commits that we made. If the header shows a different number, another
 * program has committed too, so we don't save the header. For example, the sqlite3 shell can commit
 * without taking our write lock.
 */
static void adopt_header(struct sqlite_db *db, uint32_t commits, bool continues_epoch)
{
	struct wal_header now;
	struct saved_epoch saved;

	wal_header_read(db, &now);
	if (!now.is_known || !db->header.is_known || is_same(&now, &db->header) ||
	    now.words[WAL_HEADER_COMMITS] - db->header.words[WAL_HEADER_COMMITS] != commits)
		return;
	db->header = now;
	db->epoch = hash(&now, 0);
	if (!continues_epoch || !db->is_locked)
		return;
	saved = (struct saved_epoch){db->start_epoch, hash(&now, ~db->start_epoch)};
	if (pwrite(descriptor_fd(db->lock), &saved, sizeof(saved), 0) == sizeof(saved))
		db->epoch = saved.epoch;
}

void changes_begin_write(struct sqlite_db *db)
{
	changes_observe(db, NULL);
	/*
	 * Recompute the cache version ('epoch'), because it depends on a value in the lock file.
	 * Since we last computed the version, that value might have changed, or we might have
	 * opened the lock file for the first time.
	 */
	db->start_epoch = db->epoch = epoch_of(db, &db->header);
}

void changes_committed(struct sqlite_db *db)
{
	adopt_header(db, 1, db->commits_logs);
	db->revision = db_new_revision();
}

void changes_checkpointed(struct sqlite_db *db)
{
	adopt_header(db, 0, db->start_epoch != hash(&db->header, 0));
}

/*
 * This function is called many times per operation. If 'resumes' is true and the file was intact
 * less than 20 microseconds ago, we skip the check. That adds little risk, because truncating a
 * file takes about as long.
 */
bool wal_index_is_truncated(struct sqlite_db *db, bool resumes)
{
	const int64_t period_us = 20, now = real_time(CLOCK_MONOTONIC);

	if (resumes && now >= db->index_checked_at && now - db->index_checked_at < period_us)
		return false;
	db->index_checked_at = 0;
	if (vfs_index_is_truncated(&db->vfs))
		return true;
	db->index_checked_at = now;
	return false;
}

/*
 * Checks for commits by other connections, unless a transaction is open. An open transaction
 * already checked when it began.
 */
static void observe_if_idle(struct sqlite_db *db, bool resumes)
{
	if (db->is_writing || db->snapshot)
		return;
	if (!wal_index_is_truncated(db, resumes)) {
		changes_observe(db, NULL);
		return;
	}
	db->header.is_known = false;
	db->changes.others++;
	db->changes.others_beyond_logs++;
}

struct db_changes sqlite_changes(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);

	observe_if_idle(db, true);
	db->changes.own = sqlite_own_changes(handle);
	return db->changes;
}

int64_t sqlite_own_changes(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);

	return sqlite3_total_changes64(db->sqlite);
}

void sqlite_revision(struct db *handle, bool resumes, struct revision *revision)
{
	struct sqlite_db *db = sqlite_of(handle);

	observe_if_idle(db, resumes);
	*revision = (struct revision){db->header.is_known, db->revision};
}
