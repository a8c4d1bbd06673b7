/* Converts SQLite result codes to localhsm errors. */
#include "store/sqlite/private.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/*
 * Returns true if the error involves shared memory or file locks, which suggests that the file
 * system doesn't support them.
 */
static bool is_lock_or_shm_error(int result)
{
	switch (result) {
	case SQLITE_IOERR_SHMOPEN:
	case SQLITE_IOERR_SHMSIZE:
	case SQLITE_IOERR_SHMLOCK:
	case SQLITE_IOERR_SHMMAP:
	case SQLITE_IOERR_LOCK:
	case SQLITE_IOERR_RDLOCK:
	case SQLITE_IOERR_UNLOCK:
	case SQLITE_IOERR_CHECKRESERVEDLOCK:
	case SQLITE_PROTOCOL:
		return true;
	default:
		return false;
	}
}

/* Reports an I/O error. 'number' is the errno value, or 0 if it is unknown. */
static int fail_io(
    struct sqlite_db *db, int result, int number, const char *reason, struct error *err)
{
	if (result == SQLITE_IOERR_NOMEM || number == ENOMEM)
		return error_raise(err, ERR_MEMORY);
	if (number == ENOSPC || number == EDQUOT)
		return error_raise(err, ERR_ESTATE_WRITE, db->path, strerror(number));
	if (is_lock_or_shm_error(result))
		return error_raise(
		    err, ERR_ESTATE_UNSHARED, db->home, number ? strerror(number) : reason);
	return error_raise(err, ERR_ESTATE_WRITE, db->path, reason);
}

static int fail_without_log(const struct sqlite_db *db, struct error *err)
{
	char reason[384];

	(void)snprintf(reason, sizeof(reason),
	    "the write-ahead log, estate.db-wal, was removed or replaced while it contained "
	    "changes from %s. That process will restore the log when it next uses or closes the "
	    "estate. Try again after that",
	    vfs_lock_holder(&db->vfs).name);
	return error_raise(err, ERR_ESTATE_READ, db->path, reason);
}

int sqlite_fail(struct sqlite_db *db, int result, struct error *err)
{
	const char *reason = db->sqlite ? sqlite3_errmsg(db->sqlite) : sqlite3_errstr(result);
	int number = db->sqlite ? sqlite3_system_errno(db->sqlite) : 0;

	if (!vfs_verify(&db->vfs))
		return error_raise(err, ERR_ESTATE_CLOSED, db->home);
	if (db->vfs.is_log_missing)
		return fail_without_log(db, err);
	if (vfs_log_state(&db->vfs) == VFS_LOG_NOT_AS_INDEXED && db->vfs.shm.is_attached)
		return error_raise(err, ERR_ESTATE_REPLACED, db->home);
	switch (result & 0xff) {
	case SQLITE_NOMEM:
		return error_raise(err, ERR_MEMORY);
	case SQLITE_BUSY:
	case SQLITE_LOCKED:
		return lock_timeout(db, vfs_lock_holder(&db->vfs), err);
	case SQLITE_FULL:
		return error_raise(err, ERR_ESTATE_WRITE, db->path, "no space is left on the disk");
	case SQLITE_READONLY:
	case SQLITE_PERM:
		return error_raise(err, ERR_ESTATE_WRITE, db->path, "the database is read-only");
	case SQLITE_IOERR:
	case SQLITE_PROTOCOL:
		return fail_io(db, result, number, reason, err);
	case SQLITE_CANTOPEN:
		/*
		 * Running out of file descriptors or lacking permission doesn't mean that the
		 * database is corrupt.
		 */
		return number == ENOMEM ? error_raise(err, ERR_MEMORY)
					: error_raise(err, ERR_ESTATE_READ, db->path,
					      number ? strerror(number) : reason);
	/*
	 * Our SQL is valid for our schema, so SQLITE_ERROR means that a table or column is missing.
	 */
	case SQLITE_ERROR:
	case SQLITE_CONSTRAINT:
	case SQLITE_MISMATCH:
		return error_raise(err, ERR_ESTATE_ALTERED, reason);
	default:
		if ((result & 0xff) == SQLITE_CORRUPT && wal_causes_corruption(db))
			return error_raise(err, ERR_ESTATE_LOG, db->home);
		return error_raise(err, ERR_ESTATE_DAMAGED, db->path, reason);
	}
}
