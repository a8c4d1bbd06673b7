/* Implements SQLite's five lock levels, using the lock bytes that its file format reserves. */
#include "store/sqlite/vfs/private.h"

#include <errno.h>
#include <fcntl.h>

#define PENDING_BYTE 0x40000000
#define RESERVED_BYTE (PENDING_BYTE + 1)
#define SHARED_FIRST (PENDING_BYTE + 2)
#define SHARED_LEN 510

int vfs_lock_range(
    struct vfs *vfs, const struct descriptor *descriptor, short type, off_t start, off_t len)
{
	int number = vfs->skips_locks ? 0 : lock_range(descriptor_fd(descriptor), type, start, len);

	if (number != EWOULDBLOCK)
		return number == 0 ? SQLITE_OK : SQLITE_IOERR_LOCK;
	vfs->busy_fd = descriptor_fd(descriptor);
	vfs->busy_byte = start;
	return SQLITE_BUSY;
}

struct lock_holder vfs_lock_holder(const struct vfs *vfs)
{
	return lock_holder(vfs->busy_fd, vfs->busy_byte);
}

static int set(struct vfs *vfs, short type, off_t start, off_t len)
{
	return vfs_lock_range(vfs, vfs->database, type, start, len);
}

/*
 * Acquires SQLite's SHARED lock. We briefly lock PENDING_BYTE first, which fails if a writer is
 * waiting for the existing readers to finish.
 */
static int lock_shared(struct vfs *vfs)
{
	int result = set(vfs, F_RDLCK, PENDING_BYTE, 1);
	int released;

	if (result != SQLITE_OK)
		return result;
	result = set(vfs, F_RDLCK, SHARED_FIRST, SHARED_LEN);
	released = set(vfs, F_UNLCK, PENDING_BYTE, 1);
	return result != SQLITE_OK ? result : released;
}

static int lock_exclusive(struct vfs *vfs)
{
	int result = set(vfs, F_WRLCK, PENDING_BYTE, 1);

	if (result != SQLITE_OK)
		return result;
	vfs->lock_level = SQLITE_LOCK_PENDING;
	return set(vfs, F_WRLCK, SHARED_FIRST, SHARED_LEN);
}

int vfs_lock(sqlite3_file *file, int level)
{
	struct vfs *vfs = vfs_of(file);
	int result;

	if (vfs->lock_level >= level)
		return SQLITE_OK;
	if (!vfs_verify(vfs))
		return SQLITE_IOERR_LOCK;
	if (level == SQLITE_LOCK_SHARED)
		result = lock_shared(vfs);
	else if (level == SQLITE_LOCK_RESERVED)
		result = set(vfs, F_WRLCK, RESERVED_BYTE, 1);
	else
		result = lock_exclusive(vfs);
	if (result == SQLITE_OK)
		vfs->lock_level = level;
	return result;
}

/*
 * Unlock only SQLite's byte ranges. The same file also has a lock that shows that this process is
 * running (see slot.c), and that lock must remain.
 */
int vfs_unlock(sqlite3_file *file, int level)
{
	struct vfs *vfs = vfs_of(file);
	int result;

	if (vfs->lock_level <= level)
		return SQLITE_OK;
	if (!descriptor_verify(vfs->database))
		return SQLITE_IOERR_UNLOCK;
	result =
	    set(vfs, level == SQLITE_LOCK_SHARED ? F_RDLCK : F_UNLCK, SHARED_FIRST, SHARED_LEN);
	if (result == SQLITE_OK)
		result = set(vfs, F_UNLCK, PENDING_BYTE, SHARED_FIRST - PENDING_BYTE);
	vfs->lock_level = level;
	return result == SQLITE_OK ? SQLITE_OK : SQLITE_IOERR_UNLOCK;
}

int vfs_check_reserved(sqlite3_file *file, int *is_reserved)
{
	const struct vfs *vfs = vfs_of(file);
	int other = vfs->skips_locks
			? F_UNLCK
			: lock_range_test(descriptor_fd(vfs->database), RESERVED_BYTE, 1);

	*is_reserved = vfs->lock_level >= SQLITE_LOCK_RESERVED || other != F_UNLCK;
	return other < 0 ? SQLITE_IOERR_CHECKRESERVEDLOCK : SQLITE_OK;
}
