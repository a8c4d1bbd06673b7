/*
 * Internal declarations for the VFS. The functions return SQLite result codes, and leave errno set
 * for SQLite to read.
 */
#ifndef LOCALHSM_STORE_SQLITE_VFS_PRIVATE_H
#define LOCALHSM_STORE_SQLITE_VFS_PRIVATE_H

#include "base/descriptor.h"
#include "store/sqlite/vfs/vfs.h"

/* An open database or WAL file. */
struct vfs_file {
	sqlite3_file base;
	struct vfs *vfs;
	struct descriptor **descriptor; /* Points to this file's descriptor field in struct vfs */
	/* True if the file might be newly created, so its directory still needs to be flushed */
	bool may_be_new;
};

static inline struct vfs *vfs_of(sqlite3_file *file)
{
	return ((struct vfs_file *)file)->vfs;
}

/*
 * Opens or creates the WAL or WAL index, with the same permissions as the database. Sets
 * *is_read_only to true if the file is not writable.
 */
struct descriptor *vfs_open_beside(const struct vfs *vfs, const char *path, bool *is_read_only);

extern const sqlite3_io_methods vfs_file_methods;

/*
 * Locks or unlocks a byte range without waiting. Returns SQLITE_BUSY if another connection holds a
 * conflicting lock.
 */
int vfs_lock_range(
    struct vfs *vfs, const struct descriptor *descriptor, short type, off_t start, off_t len);
int vfs_lock(sqlite3_file *file, int level);
int vfs_unlock(sqlite3_file *file, int level);
int vfs_check_reserved(sqlite3_file *file, int *is_reserved);

/*
 * Returns true if another connection is writing and has called vfs_guard() to keep the WAL index
 * from being rebuilt.
 */
bool vfs_is_guarded_by_other(const struct vfs *vfs);
/*
 * Returns true if another connection is using a different WAL file that still contains committed
 * changes. This can happen if the WAL was deleted. Also stores the result in vfs->is_log_missing.
 */
bool vfs_find_claim(struct vfs *vfs);

/* The following functions implement SQLite's shared-memory methods for the WAL index. */
int vfs_shm_map(sqlite3_file *file, int region, int size, int extends, void volatile **memory);
int vfs_shm_lock(sqlite3_file *file, int first, int count, int flags);
void vfs_shm_barrier(sqlite3_file *file);
int vfs_shm_unmap(sqlite3_file *file, int removes);

#endif
