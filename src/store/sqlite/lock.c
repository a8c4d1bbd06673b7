/*
 * Implements the write lock, which is a file lock that serializes writers. This file also handles
 * waiting for SQLite's own locks.
 */
#include "store/sqlite/private.h"

#include "base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

/*
 * After a lock timeout, transactions that start within this many milliseconds don't wait. This
 * keeps a command that has several transactions from timing out repeatedly.
 */
#define AFTER_TIMEOUT_MS 1000

static void begin_wait(struct sqlite_db *db, int wait_ms)
{
	if (deadline_has_passed(&db->after_timeout) || wait_ms > db->wait.limit_ms) {
		db->wait = deadline_after(wait_ms);
		lock_end_timeout(db);
	}
}

void lock_end_timeout(struct sqlite_db *db)
{
	db->after_timeout = (struct deadline){0};
}

void sqlite_stop_waiting(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);

	db->wait = (struct deadline){.limit_ms = DB_WAIT_MS, .slept_ms = DB_WAIT_MS};
	db->after_timeout = deadline_after(AFTER_TIMEOUT_MS);
}

int lock_timeout(struct sqlite_db *db, struct lock_holder holder, struct error *err)
{
	char seconds[16];

	if (deadline_has_passed(&db->after_timeout))
		db->after_timeout = deadline_after(AFTER_TIMEOUT_MS);
	(void)snprintf(seconds, sizeof(seconds), "%d", db->wait.limit_ms / 1000);
	return error_classify(err, error_raise(err, ERR_ESTATE_BUSY, holder.name, seconds),
	    holder.is_stopped ? CAUSE_HOLDER_STOPPED : CAUSE_NONE, holder.process);
}

int lock_wait_for_sqlite(void *context, int attempts)
{
	struct sqlite_db *db = context;

	/*
	 * Start the lock timeout here only for a reader. A writer's timeout is already running,
	 * because the writer had to wait for localhsm's write lock first.
	 */
	if (attempts == 0 && !db->is_locked)
		begin_wait(db, DB_WAIT_MS);
	return deadline_pause(&db->wait);
}

static void lock_close(struct sqlite_db *db)
{
	descriptor_close(db->lock);
	db->lock = NULL;
}

static int lock_open(struct sqlite_db *db, struct error *err)
{
	if (descriptor_verify(db->lock))
		return 0;
	lock_close(db);
	db->lock = descriptor_open(db->lock_path, O_RDWR | O_CREAT | O_NOFOLLOW, 0600);
	if (!db->lock)
		return errno == ENOMEM ? error_raise(err, ERR_MEMORY) : home_write_error(db, err);
	file_share(descriptor_fd(db->lock), db->lock_path);
	if (db->has_owner && fchown(descriptor_fd(db->lock), db->owner.user, db->owner.group) != 0)
		return home_write_error(db, err);
	return 0;
}

/*
 * Tries to acquire the write lock before the deadline. A timeout is not an error, so the caller
 * must check db->is_locked.
 */
static int lock_until(struct sqlite_db *db, struct deadline *deadline, struct error *err)
{
	for (int tries = 0; tries < 3; tries++) {
		int rc = lock_open(db, err);
		int number;

		if (rc)
			return rc;
		number = lock_file(descriptor_fd(db->lock), deadline);
		if (number == EWOULDBLOCK)
			return 0;
		if (number == ENOLCK || number == EOPNOTSUPP || number == ENOSYS)
			return error_raise(err, ERR_ESTATE_UNSHARED, db->home, strerror(number));
		if (number)
			return error_raise(err, ERR_ESTATE_WRITE, db->home, strerror(number));
		/*
		 * Check that the lock file still exists, because a lock on a deleted file doesn't
		 * exclude other writers.
		 */
		db->is_locked = descriptor_is_at(db->lock, db->lock_path);
		if (db->is_locked) {
			while (db->is_locked && !vfs_guard(&db->vfs, true)) {
				if (!deadline_pause(deadline))
					db_unlock(&db->base);
			}
			return 0;
		}
		lock_close(db);
	}
	return error_raise(err, ERR_ESTATE_REPLACED, db->home);
}

int sqlite_lock(struct db *handle, int wait_ms, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	int rc;

	begin_wait(db, wait_ms);
	rc = lock_until(db, &db->wait, err);
	if (rc != 0 || db->is_locked)
		return rc;
	return lock_timeout(db, lock_holder(descriptor_fd(db->lock), 0), err);
}

bool lock_try(struct sqlite_db *db, int wait_ms)
{
	struct deadline deadline = deadline_after(wait_ms);

	return lock_until(db, &deadline, NULL) == 0 && db->is_locked;
}

void sqlite_unlock(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);

	(void)vfs_guard(&db->vfs, false);
	if (db->is_locked)
		flock(descriptor_fd(db->lock), LOCK_UN);
	db->is_locked = false;
}
