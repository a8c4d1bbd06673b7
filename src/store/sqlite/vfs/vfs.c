/* Registers the custom VFS, and opens the database and WAL files through it. */
#include "store/sqlite/vfs/private.h"

#include "base/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * Opens a file for writing, and falls back to read-only access. Preserves errno from the first
 * attempt.
 */
static struct descriptor *open_file(const char *path, int flags, mode_t mode, bool *is_read_only)
{
	struct descriptor *descriptor = descriptor_open(path, O_RDWR | O_NOFOLLOW | flags, mode);
	int number = errno;

	*is_read_only = !descriptor && (number == EACCES || number == EPERM || number == EROFS);
	if (*is_read_only)
		descriptor = descriptor_open(path, O_RDONLY | O_NOFOLLOW, 0);
	errno = number;
	return descriptor;
}

/*
 * Copies the database's mode and owner to a new file. Everyone who can use the database needs
 * access, regardless of the creator's user ID and umask.
 */
static void copy_permissions(int fd, const struct stat *database)
{
	struct stat status;

	if (fstat(fd, &status) != 0)
		return;
	if (status.st_size == 0 && status.st_mode != database->st_mode)
		(void)fchmod(fd, database->st_mode & ACCESSPERMS);
	if (geteuid() == 0 &&
	    (status.st_uid != database->st_uid || status.st_gid != database->st_gid))
		(void)!fchown(fd, database->st_uid, database->st_gid);
}

struct descriptor *vfs_open_beside(const struct vfs *vfs, const char *path, bool *is_read_only)
{
	struct descriptor *descriptor;
	struct stat database;

	if (fstat(descriptor_fd(vfs->database), &database) != 0)
		return NULL;
	descriptor = open_file(path, O_CREAT, database.st_mode & ACCESSPERMS, is_read_only);
	if (!descriptor)
		return NULL;
	/*
	 * Fail if the database was replaced, because the WAL or WAL index that we just opened would
	 * belong to the new database.
	 */
	if (!descriptor_is_at(vfs->database, vfs->path)) {
		descriptor_close(descriptor);
		errno = ESTALE;
		return NULL;
	}
	copy_permissions(descriptor_fd(descriptor), &database);
	return descriptor;
}

static int vfs_open(
    sqlite3_vfs *base, const char *path, sqlite3_file *opened, int flags, int *granted)
{
	struct vfs *vfs = (struct vfs *)base;
	struct vfs_file *file = (struct vfs_file *)opened;
	bool is_read_only = false;

	if (flags & SQLITE_OPEN_MAIN_DB) {
		*file = (struct vfs_file){.vfs = vfs, .descriptor = &vfs->database};
		vfs->path = path;
		vfs->is_temporary = scratch_contains(&scratch_workspaces, path);
		vfs->database = open_file(path, 0, 0, &is_read_only);
		vfs->read_only_cause = is_read_only ? errno : 0;
	} else if (flags & SQLITE_OPEN_WAL) {
		*file = (struct vfs_file){.vfs = vfs, .descriptor = &vfs->wal, .may_be_new = true};
		if (access(path, F_OK) == 0 || !vfs_find_claim(vfs))
			vfs->wal = vfs_open_beside(vfs, path, &is_read_only);
	} else {
		return vfs->system->xOpen(vfs->system, path, opened, flags, granted);
	}
	if (!*file->descriptor)
		return SQLITE_CANTOPEN;
	if (is_read_only)
		flags =
		    (flags & ~(SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE)) | SQLITE_OPEN_READONLY;
	if (granted)
		*granted = flags;
	opened->pMethods = &vfs_file_methods;
	return SQLITE_OK;
}

int vfs_connect(struct vfs *vfs, const char *name, int flags, sqlite3 **sqlite)
{
	int result;

	/* The default VFS is missing only if SQLite failed to initialize. */
	vfs->system = sqlite3_vfs_find("unix");
	if (!vfs->system)
		return SQLITE_NOMEM;
	vfs->busy_fd = -1;
	(void)snprintf(vfs->name, sizeof(vfs->name), "localhsm-%p", (void *)vfs);
	vfs->base = *vfs->system;
	vfs->base.zName = vfs->name;
	vfs->base.xOpen = vfs_open;
	if (vfs->base.szOsFile < (int)sizeof(struct vfs_file))
		vfs->base.szOsFile = (int)sizeof(struct vfs_file);
	/*
	 * Register the VFS only during this call. SQLite's global list would otherwise keep a
	 * dangling pointer after our library is unloaded.
	 */
	result = sqlite3_vfs_register(&vfs->base, 0);
	if (result != SQLITE_OK)
		return result;
	/* SQLite's mutex is unnecessary, because only one thread uses a store at a time. */
	result = sqlite3_open_v2(
	    name, sqlite, flags | SQLITE_OPEN_PRIVATECACHE | SQLITE_OPEN_NOMUTEX, vfs->name);
	sqlite3_vfs_unregister(&vfs->base);
	return result;
}

bool vfs_verify(struct vfs *vfs)
{
	struct descriptor *const files[] = {vfs->database, vfs->wal, vfs->shm.locks};
	bool is_intact = true;

	for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
		if (files[i] && !descriptor_verify(files[i]))
			is_intact = false;
	}
	return is_intact;
}
