/* Replaces the database files with those of a loaded snapshot, or removes them. */
#include "store/db-file.h"
#include "store/share.h"
#include "store/sqlite/private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int home_write_error(const struct sqlite_db *db, struct error *err)
{
	return error_raise(err, ERR_ESTATE_WRITE, db->home, strerror(errno));
}

char *home_path(const struct sqlite_db *db, const char *dir, const char *name)
{
	char *path = NULL;

	if (asprintf(&path, "%s/%s%s%s", db->home, dir, dir[0] ? "/" : "", name) < 0)
		return NULL;
	return path;
}

static bool exists_in_home(const struct sqlite_db *db, const char *name)
{
	char *path = home_path(db, "", name);
	/*
	 * If memory runs out, assume that the file exists, so that the caller's next step reports
	 * the error.
	 */
	bool there = !path || access(path, F_OK) == 0;

	free(path);
	return there;
}

int home_remove_file(
    const struct sqlite_db *db, const char *dir, const char *name, struct error *err)
{
	char *path = home_path(db, dir, name);
	int rc = 0;

	if (!path)
		return error_raise(err, ERR_MEMORY);
	if (unlink(path) != 0 && errno != ENOENT)
		rc = home_write_error(db, err);
	free(path);
	return rc;
}

int home_remove_directory(const struct sqlite_db *db, const char *name, struct error *err)
{
	char *path = home_path(db, "", name);
	struct dirent *entry;
	int rc = 0;
	DIR *dir;

	if (!path)
		return error_raise(err, ERR_MEMORY);
	dir = opendir(path);
	while (dir && !rc && (entry = readdir(dir))) {
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			rc = home_remove_file(db, name, entry->d_name, err);
	}
	if (dir)
		closedir(dir);
	if (!rc && rmdir(path) != 0 && errno != ENOENT)
		rc = home_write_error(db, err);
	free(path);
	return rc;
}

int home_sync(const struct sqlite_db *db)
{
	int fd = open(db->home, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int number = fd < 0 || fsync(fd) == 0 || errno == EINVAL ? 0 : errno;

	if (fd >= 0)
		close(fd);
	return number;
}

/*
 * Moves a file from the staged snapshot into the database directory. A missing file is not an
 * error, because an interrupted process might have moved it already.
 */
static int move_in(const struct sqlite_db *db, const char *name, struct error *err)
{
	char *from = home_path(db, PENDING_NAME, name), *to = home_path(db, "", name);
	int rc = from && to ? 0 : error_raise(err, ERR_MEMORY);

	if (!rc && rename(from, to) != 0 && errno != ENOENT)
		rc = home_write_error(db, err);
	free(from);
	free(to);
	return rc;
}

static int flush_home(const struct sqlite_db *db, struct error *err)
{
	const int number = home_sync(db);

	return number == 0 ? 0 : error_raise(err, ERR_ESTATE_WRITE, db->home, strerror(number));
}

/*
 * Moves a staged snapshot's database and key file into the database directory. It is safe to call
 * this again after an interruption.
 *
 * The directory is flushed after each rename, because a power failure could otherwise reorder the
 * steps. That could leave the new database with the old key or the old WAL, or remove the
 * snapshot's directory before its files were moved.
 */
static int move_all_in(const struct sqlite_db *db, struct error *err)
{
	int rc = 0;

	/*
	 * Remove the old database's WAL and WAL index. Skip this if the new database is already in
	 * place, because those files would then belong to the new database.
	 */
	if (exists_in_home(db, PENDING_NAME "/estate.db")) {
		rc = home_remove_file(db, "", "estate.db-wal", err);
		if (!rc)
			rc = home_remove_file(db, "", "estate.db-shm", err);
	}
	/*
	 * Move the key file even if the new database is already in place, because that database
	 * can't be opened without its key.
	 */
	if (!rc)
		rc = move_in(db, "estate.key", err);
	if (!rc)
		rc = flush_home(db, err);
	if (!rc)
		rc = move_in(db, "estate.db", err);
	if (!rc)
		rc = flush_home(db, err);
	return rc ? rc : home_remove_directory(db, PENDING_NAME, err);
}

bool replacement_is_pending(const struct sqlite_db *db)
{
	return exists_in_home(db, PENDING_NAME);
}

int replacement_finish(struct sqlite_db *db, struct error *err)
{
	int rc = replacement_is_pending(db) ? move_all_in(db, err) : 0;

	if (!rc && exists_in_home(db, LOADING_NAME))
		rc = home_remove_directory(db, LOADING_NAME, err);
	return rc;
}

int replacement_recover(struct sqlite_db *db, struct error *err)
{
	struct error ignored = ERROR_INIT;
	int rc;

	if (replacement_is_pending(db)) {
		rc = db_lock(&db->base, DB_WAIT_MS, err);
		if (!rc)
			rc = replacement_finish(db, err);
		db_unlock(&db->base);
		return rc;
	}
	/*
	 * Clean up after an interrupted snapshot load. If the write lock is busy, leave the staged
	 * files alone, because another process might still be loading them.
	 */
	if (exists_in_home(db, LOADING_NAME) && lock_try(db, 0)) {
		if (replacement_finish(db, &ignored) != 0)
			error_clear(&ignored);
		db_unlock(&db->base);
	}
	return 0;
}

bool home_has_estate(const struct sqlite_db *db)
{
	return exists_in_home(db, "estate.db") || exists_in_home(db, "estate.key");
}

/*
 * Removes all of the files, starting with the database, so that an interruption can't leave a
 * database without its key.
 */
static int remove_all(struct sqlite_db *db, struct error *err)
{
	static const char *const names[] = {
	    "estate.db", "estate.db-wal", "estate.db-shm", "estate.key", "estate.lock"};
	/*
	 * Finish installing any staged snapshot first. Otherwise, an interruption during the
	 * removal could bring back the old database that the snapshot replaced.
	 */
	int rc = replacement_finish(db, err);

	/*
	 * An interrupted move to PostgreSQL can leave estate.shared behind. Remove it first, or
	 * this host would switch to the server as soon as the local database is deleted.
	 */
	if (!rc)
		rc = home_remove_file(db, "", STORE_ADDRESS_FILE, err);
	if (!rc)
		rc = home_remove_file(db, "", names[0], err);
	if (rc)
		return rc;
	for (size_t i = 1; i < ARRAY_LENGTH(names); i++) {
		struct error cause = ERROR_INIT;

		if (home_remove_file(db, "", names[i], &cause) != 0 && !rc) {
			error_after_change(&cause);
			rc = error_raisef(err, ERR_LAB,
			    "The estate was deleted, but its file %s could not be removed. %s",
			    names[i], cause.text);
		}
	}
	(void)home_sync(db);
	return rc;
}

int db_remove(const struct db_location *place, struct error *err)
{
	struct sqlite_db *db = NULL;
	int rc = sqlite_new(place, &db, err);

	if (rc)
		return rc;
	if (!home_has_estate(db) && !replacement_is_pending(db))
		rc = database_check_exists(db, err);
	if (!rc)
		rc = db_lock(&db->base, DB_WAIT_MS, err);
	if (!rc)
		rc = remove_all(db, err);
	db_unlock(&db->base);
	db_free(&db->base);
	return rc;
}

int db_remove_keeping_key(struct db *handle, struct error *err)
{
	const struct sqlite_db *db = sqlite_of(handle);
	int rc = home_remove_file(db, "", "estate.db", err);

	if (rc)
		return rc;
	(void)home_sync(db);
	/*
	 * Failing to remove the WAL and WAL index is harmless. They are ignored while there is no
	 * database, and are removed when a new database is created.
	 */
	if (home_remove_file(db, "", "estate.db-wal", NULL) != 0 ||
	    home_remove_file(db, "", "estate.db-shm", NULL) != 0)
		ports_log(db->ports, LOG_LEVEL_WARN, "store",
		    "Could not remove estate.db-wal or estate.db-shm, which are no longer needed");
	return 0;
}
