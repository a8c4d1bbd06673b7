/* Implements the VFS methods for the WAL index, which all connections map into shared memory. */
#include "store/sqlite/vfs/private.h"

#include "base/array.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* These constants come from SQLite's "WAL-mode File Format". */
#define FIRST_LOCK_BYTE 120
#define CHECKPOINT_BIT 2U
#define RECOVERY_BIT 4U
#define IN_USE_BYTE (FIRST_LOCK_BYTE + SQLITE_SHM_NLOCK)
/*
 * Resetting the WAL index truncates it to this size, which invalidates the header. The size is
 * nonzero so that reading the first mapped page never raises SIGBUS.
 */
#define RESET_SIZE 3
#define DISK_BLOCK 4096

static void close_files(struct vfs_shm *shm)
{
	descriptor_close(shm->locks);
	descriptor_close(shm->mapped);
	*shm = (struct vfs_shm){0};
}

static int open_files(struct vfs *vfs)
{
	struct vfs_shm *shm = &vfs->shm;
	char path[PATH_MAX]; /* SQLite limits the database path to much less than PATH_MAX. */

	(void)snprintf(path, sizeof(path), "%s-shm", vfs->path);
	shm->locks = vfs_open_beside(vfs, path, &shm->is_read_only);
	/*
	 * Open a second descriptor for mmap(), so that a forked child doesn't inherit our locks
	 * through the mapping. Use different open flags, or descriptor_open() could return the
	 * first descriptor again.
	 */
	if (shm->locks)
		shm->mapped = descriptor_open(path, shm->is_read_only ? O_RDONLY : O_RDWR, 0);
	if (shm->mapped && descriptor_is_at(shm->locks, path))
		return SQLITE_OK;
	close_files(shm);
	return SQLITE_CANTOPEN;
}

/*
 * Resets a WAL index that no connection is using, because a crash might have left it inconsistent.
 * SQLite then rebuilds it from the WAL.
 */
static int reset(struct vfs *vfs)
{
	int result;

	if (vfs->shm.is_read_only)
		return SQLITE_READONLY_CANTINIT;
	result = vfs_lock_range(vfs, vfs->shm.locks, F_WRLCK, IN_USE_BYTE, 1);
	if (result != SQLITE_OK ||
	    TEMP_FAILURE_RETRY(ftruncate(descriptor_fd(vfs->shm.locks), RESET_SIZE)) == 0)
		return result;
	close_files(&vfs->shm);
	return SQLITE_IOERR_SHMOPEN;
}

/*
 * Forces SQLite to rebuild a WAL index that other connections are using, because the WAL has lost
 * frames.
 */
static int invalidate(struct vfs *vfs)
{
	static const uint32_t zeros[2 * WAL_HEADER_WORDS];
	int result;

	if (vfs_find_claim(vfs))
		return SQLITE_CANTOPEN;
	result = vfs_lock_range(vfs, vfs->shm.locks, F_WRLCK, FIRST_LOCK_BYTE, 1);
	if (result == SQLITE_OK && vfs_log_state(vfs) == VFS_LOG_NOT_AS_INDEXED &&
	    pwrite(descriptor_fd(vfs->shm.locks), zeros, sizeof(zeros), 0) != sizeof(zeros))
		result = SQLITE_IOERR_SHMOPEN;
	(void)vfs_lock_range(vfs, vfs->shm.locks, F_UNLCK, FIRST_LOCK_BYTE, 1);
	return result;
}

static int attach(struct vfs *vfs)
{
	int result = vfs->shm.locks ? SQLITE_OK : open_files(vfs);
	int other;

	if (result != SQLITE_OK)
		return result;
	other = lock_range_test(descriptor_fd(vfs->shm.locks), IN_USE_BYTE, 1);
	if (other < 0)
		return SQLITE_IOERR_LOCK;
	/*
	 * If another connection holds a read lock, the WAL index is already initialized. Otherwise,
	 * reset the index. A write lock isn't enough, because the connection that holds it is still
	 * initializing the index and could crash before it finishes.
	 */
	if (other != F_RDLCK)
		result = reset(vfs);
	else if (vfs_log_state(vfs) == VFS_LOG_NOT_AS_INDEXED)
		result = invalidate(vfs);
	if (result == SQLITE_OK)
		result = vfs_lock_range(vfs, vfs->shm.locks, F_RDLCK, IN_USE_BYTE, 1);
	vfs->shm.is_attached = result == SQLITE_OK;
	return result;
}

/*
 * Grows the file by writing to every block. If the disk is full, accessing a hole in a mapped file
 * would raise SIGBUS.
 */
static int grow(int fd, off_t size, off_t wanted)
{
	for (off_t last = size | (DISK_BLOCK - 1); last < wanted; last += DISK_BLOCK) {
		if (TEMP_FAILURE_RETRY(pwrite(fd, "", 1, last)) != 1)
			return SQLITE_IOERR_SHMSIZE;
	}
	return SQLITE_OK;
}

/*
 * Returns the region's offset within its memory page. The offset can be nonzero if pages are larger
 * than regions.
 */
static size_t page_offset(const struct vfs_shm *shm, size_t region)
{
	return region * shm->region_size % (size_t)sysconf(_SC_PAGESIZE);
}

static int map_next(struct vfs_shm *shm)
{
	size_t offset = page_offset(shm, shm->n_regions);
	char **regions =
	    (char **)array_grow((void *)shm->regions, shm->n_regions, sizeof(*regions));
	char *memory;

	if (!regions)
		return SQLITE_IOERR_NOMEM;
	shm->regions = regions;
	memory = mmap(NULL, offset + shm->region_size,
	    shm->is_read_only ? PROT_READ : PROT_READ | PROT_WRITE, MAP_SHARED,
	    descriptor_fd(shm->mapped), (off_t)(shm->n_regions * shm->region_size - offset));
	if (memory == MAP_FAILED)
		return SQLITE_IOERR_SHMMAP;
	regions[shm->n_regions++] = memory + offset;
	return SQLITE_OK;
}

/*
 * Maps the first 'count' regions of the WAL index. Maps nothing if the file is too short and
 * 'extends' is false.
 */
static int map_regions(struct vfs_shm *shm, size_t count, bool extends)
{
	int fd = descriptor_verify(shm->mapped) ? descriptor_fd(shm->mapped) : -1;
	off_t size = lseek(fd, 0, SEEK_END), wanted = (off_t)(count * shm->region_size);
	int result;

	if (size < 0)
		return SQLITE_IOERR_SHMSIZE;
	if (size < wanted && !extends)
		return SQLITE_OK;
	result = grow(fd, size, wanted);
	while (result == SQLITE_OK && shm->n_regions < count)
		result = map_next(shm);
	return result;
}

int vfs_shm_map(sqlite3_file *file, int region, int size, int extends, void volatile **memory)
{
	struct vfs *vfs = vfs_of(file);
	struct vfs_shm *shm = &vfs->shm;
	int result = shm->is_attached ? SQLITE_OK : attach(vfs);
	size_t index = (size_t)region;

	shm->region_size = (size_t)size;
	if (result == SQLITE_OK && index >= shm->n_regions)
		result = map_regions(shm, index + 1, extends != 0);
	*memory = result == SQLITE_OK && index < shm->n_regions ? shm->regions[index] : NULL;
	return result == SQLITE_OK && shm->is_read_only ? SQLITE_READONLY : result;
}

int vfs_shm_lock(sqlite3_file *file, int first, int count, int flags)
{
	struct vfs *vfs = vfs_of(file);
	unsigned bits = ((1U << count) - 1) << first;
	const bool recovers = (flags & SQLITE_SHM_EXCLUSIVE) && (bits & RECOVERY_BIT);
	short type = F_UNLCK;
	int result;

	if (flags & SQLITE_SHM_LOCK) {
		/*
		 * Check that our file descriptors are still valid. We check here because every
		 * transaction and checkpoint starts by taking a lock in this function.
		 */
		if (vfs->shm.held == 0 && !vfs->is_guarded && !vfs_verify(vfs))
			return SQLITE_IOERR_SHMLOCK;
		if (recovers && vfs_is_guarded_by_other(vfs))
			return SQLITE_BUSY;
		if (recovers && !vfs_log_is_in_place(vfs))
			return SQLITE_IOERR_SHMLOCK;
		type = (flags & SQLITE_SHM_EXCLUSIVE) ? F_WRLCK : F_RDLCK;
	}
	result = vfs_lock_range(vfs, vfs->shm.locks, type, FIRST_LOCK_BYTE + first, count);
	if (type == F_UNLCK)
		vfs->shm.held &= ~bits;
	else if (result == SQLITE_OK)
		vfs->shm.held |= bits;
	/*
	 * Abort a checkpoint that a reader is blocking. A partial checkpoint would leave a database
	 * file that is inconsistent without its WAL.
	 */
	else if (result == SQLITE_BUSY && bits > RECOVERY_BIT &&
		 (vfs->shm.held & (CHECKPOINT_BIT | RECOVERY_BIT)) == CHECKPOINT_BIT && !recovers)
		return SQLITE_ABORT;
	return result;
}

void vfs_shm_barrier(sqlite3_file *file UNUSED)
{
	__sync_synchronize();
}

/* We never delete the WAL index file, because the next connection resets it. */
int vfs_shm_unmap(sqlite3_file *file, int removes UNUSED)
{
	struct vfs_shm *shm = &vfs_of(file)->shm;

	for (size_t i = 0; i < shm->n_regions; i++) {
		size_t offset = page_offset(shm, i);

		munmap(shm->regions[i] - offset, offset + shm->region_size);
	}
	free((void *)shm->regions);
	close_files(shm);
	return SQLITE_OK;
}

int64_t wal_page_size(const uint32_t *header)
{
	const size_t offset = 14;
	uint16_t size;

	memcpy(&size, (const char *)header + offset, sizeof(size));
	return size == 1 ? UINT16_MAX + 1 : size;
}

const volatile uint32_t *vfs_wal_index(const struct vfs *vfs)
{
	return vfs->shm.n_regions > 0 ? (const volatile void *)vfs->shm.regions[0] : NULL;
}
