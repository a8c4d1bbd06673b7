/* Implements the VFS methods that read, write, and flush the database and its WAL. */
#include "store/sqlite/vfs/private.h"

#include "base/files.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define SECTOR_SIZE 4096

static int fd_of(sqlite3_file *file)
{
	return descriptor_fd(*((struct vfs_file *)file)->descriptor);
}

static int vfs_close(sqlite3_file *base)
{
	struct vfs_file *file = (struct vfs_file *)base;

	descriptor_close(*file->descriptor);
	*file->descriptor = NULL;
	return SQLITE_OK;
}

static int vfs_read(sqlite3_file *file, void *buffer, int len, sqlite3_int64 offset)
{
	for (char *at = buffer, *end = at + len; at < end;) {
		size_t left = (size_t)(end - at);
		ssize_t count = TEMP_FAILURE_RETRY(pread(fd_of(file), at, left, offset));

		if (count < 0)
			return SQLITE_IOERR_READ;
		if (count == 0) {
			memset(at, 0, left);
			return SQLITE_IOERR_SHORT_READ;
		}
		at += count;
		offset += count;
	}
	return SQLITE_OK;
}

static int vfs_write(sqlite3_file *file, const void *buffer, int len, sqlite3_int64 offset)
{
	for (const char *at = buffer, *end = at + len; at < end;) {
		size_t left = (size_t)(end - at);
		ssize_t count = TEMP_FAILURE_RETRY(pwrite(fd_of(file), at, left, offset));

		if (count <= 0)
			return count == 0 || errno == ENOSPC ? SQLITE_FULL : SQLITE_IOERR_WRITE;
		at += count;
		offset += count;
	}
	return SQLITE_OK;
}

static int vfs_truncate(sqlite3_file *file, sqlite3_int64 size)
{
	if (TEMP_FAILURE_RETRY(ftruncate(fd_of(file), size)) != 0)
		return SQLITE_IOERR_TRUNCATE;
	return SQLITE_OK;
}

static int vfs_sync(sqlite3_file *base, int flags UNUSED)
{
	struct vfs_file *file = (struct vfs_file *)base;

	if (file->vfs->is_temporary)
		return SQLITE_OK;
	if (fdatasync(fd_of(base)) != 0)
		return SQLITE_IOERR_FSYNC;
	if (file->may_be_new)
		file_sync_directory(file->vfs->path);
	file->may_be_new = false;
	return SQLITE_OK;
}

static int vfs_size(sqlite3_file *file, sqlite3_int64 *size)
{
	off_t end = lseek(fd_of(file), 0, SEEK_END);

	if (end < 0)
		return SQLITE_IOERR_FSTAT;
	*size = end;
	return SQLITE_OK;
}

static int vfs_control(sqlite3_file *file UNUSED, int operation UNUSED, void *argument UNUSED)
{
	return SQLITE_NOTFOUND;
}

static int vfs_sector_size(sqlite3_file *file UNUSED)
{
	return SECTOR_SIZE;
}

/*
 * Like SQLite's default VFS, we assume that a power failure during a write can't damage neighboring
 * bytes.
 */
static int vfs_characteristics(sqlite3_file *file UNUSED)
{
	return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

/*
 * We declare version 2 of sqlite3_io_methods, so that SQLite doesn't use memory-mapped I/O. A
 * forked child would inherit the mapping, which would keep the file's locks from being released.
 */
const sqlite3_io_methods vfs_file_methods = {
    .iVersion = 2,
    .xClose = vfs_close,
    .xRead = vfs_read,
    .xWrite = vfs_write,
    .xTruncate = vfs_truncate,
    .xSync = vfs_sync,
    .xFileSize = vfs_size,
    .xLock = vfs_lock,
    .xUnlock = vfs_unlock,
    .xCheckReservedLock = vfs_check_reserved,
    .xFileControl = vfs_control,
    .xSectorSize = vfs_sector_size,
    .xDeviceCharacteristics = vfs_characteristics,
    .xShmMap = vfs_shm_map,
    .xShmLock = vfs_shm_lock,
    .xShmBarrier = vfs_shm_barrier,
    .xShmUnmap = vfs_shm_unmap,
};
