/*
 * Detects that the WAL or WAL index was removed, replaced, or truncated. Connections coordinate
 * through byte-range locks on the main database file, because it is the only file that they are
 * certain to share.
 */
#include "store/sqlite/vfs/private.h"

#include "base/files.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/*
 * vfs_guard() and vfs_claim() lock bytes of the database file at these offsets. The offsets are
 * beyond the end of the largest possible database, and below the range that slot.c locks.
 */
#define GUARD_BYTE (INT64_C(1) << 49)
#define CLAIM_BYTE (GUARD_BYTE + 1)

/* These constants come from SQLite's "WAL-mode File Format". */
#define LOG_HEADER_SIZE 32
#define FRAME_HEADER_SIZE 24
#define FRAME_SALT_OFFSET 8
#define REGION_SIZE 32768
#define REGION_FRAMES 4096
#define FIRST_REGION_FRAMES 4062

static bool is_at(const struct vfs *vfs, const struct descriptor *file, const char *suffix)
{
	char path[PATH_MAX];

	if (!file)
		return true;
	(void)snprintf(path, sizeof(path), "%s%s", vfs->path, suffix);
	return descriptor_is_at(file, path);
}

bool vfs_log_is_in_place(const struct vfs *vfs)
{
	return is_at(vfs, vfs->wal, "-wal");
}

bool vfs_index_is_in_place(const struct vfs *vfs)
{
	return is_at(vfs, vfs->shm.locks, "-shm");
}

/*
 * Returns true if the file is shorter than 'size'. The check only reads, so it is harmless even if
 * the application has reused the descriptor for another file.
 */
static bool is_shorter(const struct descriptor *file, int64_t size)
{
	char last;

	return pread(descriptor_fd(file), &last, 1, size - 1) == 0;
}

bool vfs_index_is_truncated(const struct vfs *vfs)
{
	const struct vfs_shm *shm = &vfs->shm;

	return shm->n_regions > 0 && is_shorter(shm->locks, (int64_t)shm->n_regions * REGION_SIZE);
}

static bool has_frames_of(const struct vfs *vfs, const uint32_t *header)
{
	const int64_t frames = header[WAL_HEADER_FRAMES];
	const int64_t size = FRAME_HEADER_SIZE + wal_page_size(header);
	const int64_t end = LOG_HEADER_SIZE + frames * size;
	const int64_t regions =
	    (frames + REGION_FRAMES - FIRST_REGION_FRAMES - 1) / REGION_FRAMES + 1;
	uint32_t salt[2];

	return !is_shorter(vfs->wal, end) && !is_shorter(vfs->shm.locks, regions * REGION_SIZE) &&
	       (pread(descriptor_fd(vfs->wal), salt, sizeof(salt), end - size + FRAME_SALT_OFFSET) <
		       0 ||
		   memcmp(salt, header + WAL_HEADER_SALT, sizeof(salt)) == 0);
}

/*
 * Checks that the WAL contains every frame that its index lists. This needs no lock, because a
 * writer updates the index after it adds frames to the WAL, and before it removes any.
 */
enum vfs_log vfs_log_state(const struct vfs *vfs)
{
	const int fd = descriptor_fd(vfs->shm.locks);
	uint32_t copies[2][WAL_HEADER_WORDS], later[WAL_HEADER_WORDS];

	if (pread(fd, copies, sizeof(copies), 0) != sizeof(copies) ||
	    memcmp(copies[0], copies[1], sizeof(later)) != 0 || copies[0][WAL_HEADER_FRAMES] == 0)
		return VFS_LOG_UNKNOWN;
	if (has_frames_of(vfs, copies[0]))
		return VFS_LOG_AS_INDEXED;
	return pread(fd, later, sizeof(later), 0) == sizeof(later) &&
		       memcmp(copies[0], later, sizeof(later)) == 0
		   ? VFS_LOG_NOT_AS_INDEXED
		   : VFS_LOG_UNKNOWN;
}

static bool is_held_by_other(const struct vfs *vfs, off_t byte)
{
	const int type = lock_range_test(descriptor_fd(vfs->database), byte, 1);

	return type == F_RDLCK || type == F_WRLCK;
}

bool vfs_guard(struct vfs *vfs, bool is_on)
{
	int result = SQLITE_MISUSE;

	if (is_on ? vfs->database && vfs_verify(vfs) : vfs->is_guarded)
		result =
		    vfs_lock_range(vfs, vfs->database, is_on ? F_WRLCK : F_UNLCK, GUARD_BYTE, 1);
	vfs->is_guarded = is_on && result == SQLITE_OK;
	return result != SQLITE_BUSY;
}

bool vfs_is_guarded_by_other(const struct vfs *vfs)
{
	return is_held_by_other(vfs, GUARD_BYTE);
}

/*
 * Returns a lock byte that is derived from the WAL's inode number. Locking it tells other
 * connections which WAL file we are using.
 */
static off_t wal_claim_byte(const struct vfs *vfs)
{
	struct file_id log = {.inode = 0};

	(void)file_id_read(descriptor_fd(vfs->wal), "", &log);
	return CLAIM_BYTE + 1 + (off_t)(log.inode % (uint64_t)(GUARD_BYTE / 2));
}

void vfs_claim(struct vfs *vfs, bool is_on)
{
	const short type = is_on ? F_RDLCK : F_UNLCK;

	if (!vfs->wal || vfs->has_claim == is_on)
		return;
	(void)vfs_lock_range(vfs, vfs->database, type, wal_claim_byte(vfs), 1);
	(void)vfs_lock_range(vfs, vfs->database, type, CLAIM_BYTE, 1);
	vfs->has_claim = is_on;
}

bool vfs_find_claim(struct vfs *vfs)
{
	vfs->is_log_missing = is_held_by_other(vfs, CLAIM_BYTE) &&
			      !(vfs->wal && is_held_by_other(vfs, wal_claim_byte(vfs)));
	vfs->busy_fd = descriptor_fd(vfs->database);
	vfs->busy_byte = CLAIM_BYTE;
	return vfs->is_log_missing;
}
