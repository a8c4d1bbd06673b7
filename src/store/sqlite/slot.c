/*
 * Life signs of processes: each locks a byte far after the end of the database file, and the kernel
 * releases the lock however the process ends. Nobody removes that file without ending the estate.
 */
#include "store/sqlite/private.h"

#include "base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

/* After the largest file that SQLite makes, and after the bytes that it locks. */
#define SLOT_BASE (INT64_C(1) << 50)

int db_slot_take(struct db *db, int64_t *taken, struct error *err)
{
	if (db->vfs.read_only_cause != 0)
		return error_raise(
		    err, ERR_ESTATE_WRITE, db->home, strerror(db->vfs.read_only_cause));
	while (!db->slot) {
		uint64_t random = 0;
		int rc = ports_random(db->ports, &random, sizeof(random), err);
		int64_t slot = SLOT_BASE + (int64_t)(random >> 16);
		int number;

		if (rc)
			return rc;
		number = lock_range(descriptor_fd(db->vfs.database), F_WRLCK, slot, 1);
		if (number == 0)
			db->slot = slot;
		else if (number != EWOULDBLOCK)
			return home_write_error(db, err);
	}
	*taken = db->slot;
	return 0;
}

int db_slot_alive(struct db *db, int64_t slot, bool *alive, struct error *err UNUSED)
{
	*alive = slot == db->slot ||
		 lock_range_test(descriptor_fd(db->vfs.database), slot, 1) != F_UNLCK;
	return 0;
}
