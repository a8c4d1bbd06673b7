/*
 * Our VFS: how SQLite opens and locks the database, its write-ahead log and the log's index.
 *
 * SQLite's own VFS takes POSIX locks. A process loses those when it closes any descriptor of the
 * file, and a library cannot keep an application from doing that. This VFS takes OFD locks on the
 * same bytes. They conflict with POSIX locks, so sqlite3 and earlier releases can work beside us.
 * Its files are lasting descriptors (descriptor.h). Temporary files are left to SQLite's VFS.
 */
#ifndef LOCALHSM_STORE_SQLITE_VFS_VFS_H
#define LOCALHSM_STORE_SQLITE_VFS_VFS_H

#include "base/locks.h"

#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The header of the log's index: see SQLite's "WAL-mode File Format". */
#define WAL_HEADER_WORDS 12
#define WAL_HEADER_COMMITS 2 /* the word that counts commits */
#define WAL_HEADER_FRAMES 4
#define WAL_HEADER_PAGES 5 /* of the database */
#define WAL_HEADER_SALT 8

/* The index of the log, estate.db-shm. */
struct vfs_shm {
	struct descriptor *locks;
	/* A second open file: a mapping keeps the locks of its file alive, also in a child. */
	struct descriptor *mapped;
	bool is_read_only;
	bool is_attached; /* holds the lock that marks the content as in use */
	unsigned held;    /* a bit for each of SQLite's locks that it holds */
	char **regions;
	size_t n_regions, region_size;
};

/* Each connection has its own VFS. It starts as zeros, and must not move. */
struct vfs {
	sqlite3_vfs base;
	sqlite3_vfs *system;
	char name[32];
	bool skips_locks; /* set before vfs_connect, for a medium that nobody can write */
	const char *path; /* of the database */
	struct descriptor *database, *wal;
	int read_only_cause; /* errno, if the database could not be opened for writing */
	int lock_level;      /* of the database: SQLITE_LOCK_… */
	struct vfs_shm shm;
	int refused_fd; /* the last lock that another connection held */
	off_t refused_byte;
	bool is_guarded, has_claim;
	bool lacks_log; /* another connection claims a log that is gone */
};

/* As sqlite3_open_v2, for a database that exists. */
int vfs_connect(struct vfs *vfs, const char *name, int flags, sqlite3 **sqlite);
/* False in a forked child, and if the application has closed one of the files. */
bool vfs_verify(struct vfs *vfs);
/* After SQLITE_BUSY: see lock_holder. */
struct lock_holder vfs_lock_holder(const struct vfs *vfs);
/* The start of the log's index; NULL if it is not shared with other processes. */
const volatile uint32_t *vfs_wal_index(const struct vfs *vfs);
/* 0 in the header of an empty log that was just indexed. */
int64_t wal_page_size(const uint32_t *header);

/* Whether the name still leads to the open file. Any thread may ask. */
bool vfs_log_is_in_place(const struct vfs *vfs);
bool vfs_index_is_in_place(const struct vfs *vfs);
/* Whether it was truncated. Then SQLite and vfs_wal_index would lead to SIGBUS. */
bool vfs_index_is_cut(const struct vfs *vfs);
/* Whether the log has the frames that the index counts. It is unknown if there are none. */
enum vfs_log { VFS_LOG_UNKNOWN, VFS_LOG_AS_INDEXED, VFS_LOG_NOT_AS_INDEXED };
enum vfs_log vfs_log_state(const struct vfs *vfs);
/*
 * For a writer. Meanwhile nobody builds another index, which would lack what it writes. False if
 * another writer has the guard, because estate.lock was removed under it.
 */
bool vfs_guard(struct vfs *vfs, bool is_on);
/* While the log has changes of this connection, others do not go on without that log. */
void vfs_claim(struct vfs *vfs, bool is_on);

#endif
