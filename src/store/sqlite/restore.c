/* Restores a WAL file that was removed while this process had it open. */
#include "base/descriptor.h"
#include "store/sqlite/private.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define WAIT_MS 5000
#define CHUNK_SIZE 4096

bool file_time_is_later(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec != b->tv_sec ? a->tv_sec > b->tv_sec : a->tv_nsec > b->tv_nsec;
}

static int copy(int fd, const char *path, const struct stat *database, struct error *err)
{
	const struct file_owner owner = {.user = database->st_uid, .group = database->st_gid};
	struct file_draft *draft = NULL;
	char chunk[CHUNK_SIZE];
	ssize_t len = 1;
	int rc = file_draft_begin(
	    path, database->st_mode & ACCESSPERMS, geteuid() == 0 ? &owner : NULL, &draft, err);

	for (off_t at = 0; rc == 0 && len > 0; at += len) {
		len = pread(fd, chunk, sizeof(chunk), at);
		rc = len < 0 ? ERR_ESTATE_READ : file_draft_append(draft, chunk, (size_t)len, err);
	}
	if (rc == 0)
		return file_draft_end(draft, true, err);
	file_draft_drop(draft);
	return rc;
}

/*
 * Re-creates a deleted WAL file from our open descriptor, if that is safe. Returns false if the
 * caller should retry later.
 */
static bool restore(struct sqlite_db *db)
{
	const struct vfs *vfs = &db->vfs;
	const int fd = descriptor_fd(vfs->wal);
	struct error ignored = ERROR_INIT;
	struct stat database, log;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s-wal", vfs->path);
	if (fstat(descriptor_fd(vfs->database), &database) != 0 || fstat(fd, &log) != 0)
		return false;
	/*
	 * Don't restore the WAL if it is empty, or if the database was modified or replaced after
	 * the WAL was last written. An outdated WAL would corrupt the database.
	 */
	if (!database_is_in_place(db) || log.st_size == 0 ||
	    file_time_is_later(&database.st_ctim, &log.st_mtim))
		return true;
	if (file_exists(path) &&
	    !(vfs_index_is_in_place(vfs) && vfs_log_state(vfs) == VFS_LOG_AS_INDEXED))
		return true;
	/*
	 * Other processes might also have the deleted WAL open. Truncate it after making the copy,
	 * so that they don't restore it a second time.
	 */
	return copy(fd, path, &database, &ignored) == 0 && ftruncate(fd, 0) == 0;
}

void wal_restore(struct sqlite_db *db)
{
	const bool was_locked = db->is_locked;

	if (vfs_log_is_in_place(&db->vfs) || !database_is_in_place(db) || !vfs_verify(&db->vfs))
		return;
	if ((was_locked || lock_try(db, WAIT_MS)) && restore(db))
		vfs_claim(&db->vfs, false);
	if (!was_locked)
		db_unlock(&db->base);
}
