/*
 * A custom SQLite VFS that opens and locks the database, its write-ahead log (WAL), and the WAL
 * index.
 *
 * SQLite's default VFS uses POSIX locks. A process loses those locks when it closes any descriptor
 * for the file, and a library can't stop its host application from doing that. This VFS uses open
 * file description (OFD) locks on the same bytes. They conflict with POSIX locks, so the sqlite3
 * shell and earlier releases can still use the database safely.
 *
 * Files are opened through descriptor.h, which detects forks and closed descriptors. Temporary
 * files are left to the default VFS.
 */
#ifndef LOCALHSM_STORE_SQLITE_VFS_VFS_H
#define LOCALHSM_STORE_SQLITE_VFS_VFS_H

#include "base/locks.h"

#include <sqlite3.h>
#include <stddef.h>
#include <stdint.h>

/* Size of the WAL index header, in 32-bit words. See SQLite's "WAL-mode File Format". */
#define WAL_HEADER_WORDS 12
#define WAL_HEADER_COMMITS 2 /* Index of the header word that counts commits */
#define WAL_HEADER_FRAMES 4
#define WAL_HEADER_PAGES 5 /* Index of the header word that contains the database size in pages */
#define WAL_HEADER_SALT 8

/* The state of the WAL index file, estate.db-shm. */
struct vfs_shm {
	struct descriptor *locks;
	/*
	 * A second descriptor for the file, which is used only for mmap(). If we mapped the 'locks'
	 * descriptor, a forked child would inherit the mapping and keep our locks from being
	 * released.
	 */
	struct descriptor *mapped;
	bool is_read_only;
	bool is_attached; /* True if we hold the lock that marks the WAL index as in use */
	unsigned held;    /* Bit mask of the WAL locks that this connection holds */
	char **regions;
	size_t n_regions, region_size;
};

/*
 * Each connection has its own VFS instance. It must be zero-initialized, and must not move in
 * memory.
 */
struct vfs {
	sqlite3_vfs base;
	sqlite3_vfs *system;
	char name[32];
	bool skips_locks; /* Set this before vfs_connect() to disable locking on read-only media. */
	const char *path; /* Path of the database file */
	/* True for a temporary estate, which isn't flushed because it needn't survive a crash. */
	bool is_temporary;
	struct descriptor *database, *wal;
	/* The errno value from a failed attempt to open the database for writing, or 0 */
	int read_only_cause;
	int lock_level; /* The SQLITE_LOCK_* level that we hold on the database */
	struct vfs_shm shm;
	int busy_fd; /* The file and byte offset of the last lock that we failed to acquire */
	off_t busy_byte;
	bool is_guarded, has_claim;
	/* True if the WAL was deleted while it contained another connection's commits */
	bool is_log_missing;
};

/* Like sqlite3_open_v2(), but uses this VFS. The database file must already exist. */
int vfs_connect(struct vfs *vfs, const char *name, int flags, sqlite3 **sqlite);
/* Returns false in a forked child, or if the application has closed one of our file descriptors. */
bool vfs_verify(struct vfs *vfs);
/* Identifies the process that holds the lock that caused the last SQLITE_BUSY. */
struct lock_holder vfs_lock_holder(const struct vfs *vfs);
/* Returns the start of the mapped WAL index, or NULL if the index is not in shared memory. */
const volatile uint32_t *vfs_wal_index(const struct vfs *vfs);
/*
 * Returns the page size from a WAL index header. The size is 0 if the index was just built for an
 * empty WAL.
 */
int64_t wal_page_size(const uint32_t *header);

/*
 * These functions return true if the path of the WAL or WAL index still refers to the file that we
 * have open. They also return true if we haven't opened the file. They are thread-safe.
 */
bool vfs_log_is_in_place(const struct vfs *vfs);
bool vfs_index_is_in_place(const struct vfs *vfs);
/*
 * Returns true if the WAL index file was truncated. Accessing the mapped index would then raise
 * SIGBUS.
 */
bool vfs_index_is_truncated(const struct vfs *vfs);
/*
 * Describes whether the WAL contains all of the frames that its index lists. The state is unknown
 * if the index lists no frames.
 */
enum vfs_log { VFS_LOG_UNKNOWN, VFS_LOG_AS_INDEXED, VFS_LOG_NOT_AS_INDEXED };
enum vfs_log vfs_log_state(const struct vfs *vfs);
/*
 * Acquires or releases a lock that stops other connections from rebuilding the WAL index while we
 * write. Returns false if another writer holds this lock. Two writers can run at once only if
 * someone deleted the lock file that normally serializes them.
 */
bool vfs_guard(struct vfs *vfs, bool is_on);
/*
 * Acquires or releases a lock that tells other connections that we have committed changes to the
 * WAL. If someone deletes the WAL while we hold this lock, the other connections report an error
 * instead of continuing without those changes.
 */
void vfs_claim(struct vfs *vfs, bool is_on);

#endif
