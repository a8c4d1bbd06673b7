/*
 * Detects which client processes are still running. Each process locks one byte far beyond the end
 * of the database file, and the kernel releases the lock when the process exits. We lock the
 * database file because, unlike the other files, it can't be removed without destroying the data.
 */
#include "store/sqlite/private.h"

#include "base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

/*
 * Each running process locks one byte of the database file, at or above this offset. The offset is
 * beyond the largest possible database, and beyond the bytes that SQLite locks.
 */
#define SLOT_BASE (INT64_C(1) << 50)

int sqlite_slot_take(struct db *handle, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);

	if (db->vfs.read_only_cause != 0)
		return error_raise(
		    err, ERR_ESTATE_WRITE, db->home, strerror(db->vfs.read_only_cause));
	while (!handle->slot) {
		uint64_t random = 0;
		int rc = ports_random(db->ports, &random, sizeof(random), err);
		int64_t slot = SLOT_BASE + (int64_t)(random >> 16);
		int number;

		if (rc)
			return rc;
		number = lock_range(descriptor_fd(db->vfs.database), F_WRLCK, slot, 1);
		if (number == 0)
			handle->slot = slot;
		else if (number != EWOULDBLOCK)
			return home_write_error(db, err);
	}
	return 0;
}

int sqlite_slot_alive(struct db *handle, int64_t slot, bool *alive, struct error *err UNUSED)
{
	struct sqlite_db *db = sqlite_of(handle);

	/* An ended login's slot is below SLOT_BASE, where locks have other purposes. */
	*alive = slot == handle->slot ||
		 (slot >= SLOT_BASE &&
		     lock_range_test(descriptor_fd(db->vfs.database), slot, 1) != F_UNLCK);
	return 0;
}
