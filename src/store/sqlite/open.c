/* Creates, opens, and closes the SQLite database. */
#include "store/sqlite/private.h"

#include "base/descriptor.h"
#include "base/time.h"
#include "store/db-file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REMOVAL_WAIT_MS 250

int sqlite_new(const struct db_location *place, struct sqlite_db **out, struct error *err)
{
	struct sqlite_db *db = calloc(1, sizeof(*db));

	if (!db)
		return error_raise(err, ERR_MEMORY);
	db->base.driver = &sqlite_driver;
	db->ports = place->ports;
	if (place->owner) {
		db->has_owner = true;
		db->owner = *place->owner;
	}
	db->home = strdup(place->home);
	db->path = path_join(place->home, "estate.db");
	db->lock_path = path_join(place->home, "estate.lock");
	if (!db->home || !db->path || !db->lock_path) {
		db_free(&db->base);
		return error_raise(err, ERR_MEMORY);
	}
	*out = db;
	return 0;
}

int sqlite_make(const struct db_location *place, struct db **handle, struct error *err)
{
	struct sqlite_db *db = NULL;
	int rc = sqlite_new(place, &db, err);

	if (rc == 0)
		*handle = &db->base;
	return rc;
}

/*
 * Runs a checkpoint through a new connection. This is necessary if the WAL or WAL index of 'db' was
 * removed.
 */
static void checkpoint_with_new_connection(const struct sqlite_db *db)
{
	const struct db_location place = {db->home, db->has_owner ? &db->owner : NULL, db->ports};
	struct error ignored = ERROR_INIT;
	struct sqlite_db *fresh = NULL;

	if (sqlite_new(&place, &fresh, &ignored) != 0)
		return;
	if (db_open(&fresh->base, &ignored) == 0)
		checkpoint_run(fresh);
	db_free(&fresh->base);
}

static bool lacks_side_file(const struct sqlite_db *db, const char *suffix)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s%s", db->path, suffix);
	return !file_exists(path);
}

/*
 * Waits briefly if another process appears to be deleting the database directory. Scripts often
 * signal a program to stop, and then run 'rm -r' while the program is still exiting. If we
 * re-created the WAL at that moment, 'rm -r' would fail because the directory isn't empty.
 */
static void let_removal_finish(struct sqlite_db *db)
{
	struct deadline deadline = deadline_after(REMOVAL_WAIT_MS);

	if (sqlite_is_in_place(&db->base))
		return;
	while (database_is_in_place(db) &&
	       (lacks_side_file(db, "-wal") || lacks_side_file(db, "-shm")) &&
	       deadline_pause(&deadline))
		continue;
}

/*
 * Checkpoints the WAL after writing, so that the main database file is complete for anyone who
 * copies it.
 */
void sqlite_checkpoint(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);

	/* A forked child must not touch the files that its parent opened. */
	if (!vfs_verify(&db->vfs))
		return;
	db_rollback(&db->base);
	if (db->has_flushed || !vfs_log_is_in_place(&db->vfs))
		let_removal_finish(db);
	checkpoint_before_close(db);
	wal_restore(db);
	if (db->has_flushed && database_is_in_place(db) && !sqlite_is_in_place(handle))
		checkpoint_with_new_connection(db);
}

void sqlite_free(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);

	sqlite_checkpoint(handle);
	results_free(db);
	statements_free(db);
	sqlite3_close(db->sqlite);
	descriptor_close(db->lock);
	free(db->home);
	free(db->path);
	free(db->lock_path);
	free(db);
}

int db_prepare(struct db *handle, bool *exists, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	int rc = replacement_finish(db, err);

	*exists = file_exists(db->path);
	return rc;
}

int database_check_exists(const struct sqlite_db *db, struct error *err)
{
	if (access(db->path, F_OK) == 0)
		return 0;
	/*
	 * Report that the database is missing only for ENOENT and ENOTDIR. After any other error,
	 * it might exist in a directory that this user can't access.
	 */
	return errno == ENOENT || errno == ENOTDIR ? error_raise(err, ERR_ESTATE_MISSING, db->home)
						   : directory_refuse(err, db->home, errno);
}

/*
 * Records the identity of the database file, so that we can later detect whether it was replaced.
 */
static int identify(struct sqlite_db *db, struct error *err)
{
	if (!file_id_read(AT_FDCWD, db->path, &db->file))
		return error_raise(err, ERR_ESTATE_MISSING, db->home);
	return 0;
}

/*
 * Checks that the database files were not deleted or replaced. Call this before writing, because
 * data that is written to a deleted file is lost.
 */
int sqlite_in_place(struct db *handle, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	struct vfs *vfs = &db->vfs;

	if (!sqlite_is_in_place(handle))
		wal_restore(db);
	else if (!vfs->shm.is_attached ||
		 (!vfs_index_is_truncated(vfs) && vfs_log_state(vfs) != VFS_LOG_NOT_AS_INDEXED))
		return 0;
	else if (!vfs_verify(vfs))
		return error_raise(err, ERR_ESTATE_CLOSED, db->home);
	return error_raise(err, ERR_ESTATE_REPLACED, db->home);
}

bool database_is_in_place(const struct sqlite_db *db)
{
	return file_id_matches(&db->file, AT_FDCWD, db->path) && !replacement_is_pending(db);
}

/*
 * Returns true if a file's timestamp is old enough that modifying the file now would change it. A
 * recent timestamp might stay the same, because some file systems have a resolution of only two
 * seconds.
 */
static bool is_old_enough(const struct timespec *time)
{
	const int64_t step = time->tv_nsec == 0 ? 3 * USEC_PER_SEC : USEC_PER_SEC / 10;
	struct timespec now = {0, 0};

	clock_gettime(CLOCK_REALTIME, &now);
	return (int64_t)(now.tv_sec - time->tv_sec) * USEC_PER_SEC +
		   (now.tv_nsec - time->tv_nsec) / 1000 >
	       step;
}

/*
 * Removing or replacing a file changes its directory's ctime, so one stat() of the directory is
 * usually enough. This shortcut is not used if the database is a symbolic link.
 */
bool sqlite_is_in_place(struct db *handle)
{
	struct sqlite_db *db = sqlite_of(handle);
	struct stat home, file;
	uint64_t state;
	bool can_remember;

	if (stat(db->home, &home) != 0)
		return false;
	state = hash_combine(hash_combine(hash_combine(hash_combine(0, home.st_dev), home.st_ino),
				 (uint64_t)home.st_ctim.tv_sec),
	    (uint64_t)home.st_ctim.tv_nsec);
	if (state == db->checked_home)
		return true;
	can_remember =
	    is_old_enough(&home.st_ctim) && lstat(db->path, &file) == 0 && S_ISREG(file.st_mode);
	if (!database_is_in_place(db) || !vfs_log_is_in_place(&db->vfs) ||
	    !vfs_index_is_in_place(&db->vfs))
		return false;
	if (can_remember)
		db->checked_home = state;
	return true;
}

static int configure(struct sqlite_db *db, struct error *err)
{
	sqlite3_busy_handler(db->sqlite, lock_wait_for_sqlite, db);
	sqlite3_extended_result_codes(db->sqlite, 1);
	sqlite3_db_config(db->sqlite, SQLITE_DBCONFIG_ENABLE_FKEY, 1, NULL);
	sqlite3_db_config(db->sqlite, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
	sqlite3_db_config(db->sqlite, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
	sqlite3_db_config(db->sqlite, SQLITE_DBCONFIG_DQS_DDL, 0, NULL);
	sqlite3_db_config(db->sqlite, SQLITE_DBCONFIG_DQS_DML, 0, NULL);
	/*
	 * Disable the checkpoint on close, so that a read-only command doesn't have to wait for a
	 * disk flush.
	 */
	sqlite3_db_config(db->sqlite, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	checkpoint_install_hook(db);
	db->flushes = false;
	/* Temporary files would need a writable directory outside the estate. */
	return sqlite_script(db, "PRAGMA synchronous = NORMAL; PRAGMA temp_store = MEMORY", err);
}

static int connect_to(struct sqlite_db *db, enum medium medium, struct error *err)
{
	int result = medium == MEDIUM_WRITABLE
			 ? vfs_connect(&db->vfs, db->path, SQLITE_OPEN_READWRITE, &db->sqlite)
			 : medium_open(db, medium);
	int rc = result == SQLITE_OK ? configure(db, err) : sqlite_fail(db, result, err);

	return rc ? rc : wal_check_matches_database(db, err);
}

/*
 * Removes the WAL and WAL index of a deleted database, so that SQLite doesn't apply them to the new
 * database.
 */
static void remove_side_files(const struct sqlite_db *db)
{
	static const char *const names[] = {"estate.db-wal", "estate.db-shm"};

	for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
		char *path = path_join(db->home, names[i]);

		if (path)
			(void)unlink(path);
		free(path);
	}
}

/*
 * Creates the empty database file with the correct owner and mode. The WAL and WAL index later
 * inherit both from this file.
 */
static int make_file(struct sqlite_db *db, struct error *err)
{
	int fd = open(db->path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int rc = 0;

	if (fd < 0)
		return error_raise(err, ERR_ESTATE_WRITE, db->path, strerror(errno));
	remove_side_files(db);
	if (db->has_owner && fchown(fd, db->owner.user, db->owner.group) != 0)
		rc = error_raise(err, ERR_ESTATE_WRITE, db->path, strerror(errno));
	file_share(fd, db->path);
	close(fd);
	return rc;
}

int db_create(struct db *handle, bool *is_fresh, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	bool is_empty = false;
	int rc = file_exists(db->path) ? 0 : make_file(db, err);

	*is_fresh = false;
	if (!rc)
		rc = connect_to(db, MEDIUM_WRITABLE, err);
	if (!rc)
		rc = schema_check(db, &is_empty, err);
	if (!rc && is_empty)
		rc = schema_create(db, err);
	if (!rc)
		rc = identify(db, err);
	*is_fresh = !rc && is_empty;
	return rc;
}

static int open_identified(struct sqlite_db *db, struct error *err)
{
	bool is_empty = false;
	int rc = connect_to(db, sqlite_medium_of(db), err);

	if (!rc)
		rc = schema_check(db, &is_empty, err);
	return !rc && is_empty ? error_raise(err, ERR_ESTATE_MISSING, db->home) : rc;
}

int sqlite_open(struct db *handle, struct error *err)
{
	struct sqlite_db *db = sqlite_of(handle);
	struct error replaced = ERROR_INIT;
	int rc = replacement_recover(db, err);

	if (!rc)
		rc = database_check_exists(db, err);
	if (!rc)
		rc = identify(db, err);
	if (rc)
		return rc;
	rc = open_identified(db, err);
	/*
	 * If the database was replaced while we were opening it, report that instead of the
	 * original error, which was probably just a side effect.
	 */
	if (!rc || db_in_place(&db->base, &replaced) == 0)
		return rc;
	*err = replaced;
	return ERR_ESTATE_REPLACED;
}
