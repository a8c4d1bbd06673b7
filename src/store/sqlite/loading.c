/*
 * Stages a snapshot in a temporary directory, and then atomically replaces the current database
 * with it.
 */
#include "base/secret.h"
#include "base/source.h"
#include "store/db-file.h"
#include "store/sqlite/private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct db_loading {
	/*
	 * A handle for the database that the snapshot will replace. We use the handle only to hold
	 * the write lock, and never open that database.
	 */
	struct sqlite_db *outer;
	char *dir;
	bool made_home;
};

static int prepare_home(struct db_loading *loading, bool replace, bool *existed, struct error *err)
{
	struct sqlite_db *outer = loading->outer;
	int rc;

	loading->made_home = !file_exists(outer->home);
	rc = directory_make(outer->home, outer->has_owner ? &outer->owner : NULL, err);
	if (!rc)
		rc = db_lock(&outer->base, DB_WAIT_MS, err);
	if (!rc)
		rc = replacement_finish(outer, err);
	if (rc)
		return rc;
	*existed = home_has_estate(outer);
	if (*existed && !replace)
		return error_raisef(err, ERR_LAB,
		    "An estate already exists at %s. To permanently replace it with the snapshot, "
		    "use --replace",
		    outer->home);
	return 0;
}

int db_loading_begin(const struct db_location *place, bool replace, struct db_loading **out,
    bool *existed, struct error *err)
{
	struct db_loading *loading = calloc(1, sizeof(*loading));
	int rc;

	if (!loading)
		return error_raise(err, ERR_MEMORY);
	rc = sqlite_new(place, &loading->outer, err);
	if (!rc) {
		loading->dir = path_join(place->home, LOADING_NAME);
		rc = loading->dir ? prepare_home(loading, replace, existed, err)
				  : error_raise(err, ERR_MEMORY);
	}
	if (rc)
		db_loading_free(loading);
	else
		*out = loading;
	return rc;
}

static int append(void *draft, const void *data, size_t len, struct error *err)
{
	return file_draft_append(draft, data, len, err);
}

static int write_image(
    const char *path, const struct source *image, const struct file_owner *owner, struct error *err)
{
	struct file_draft *draft = NULL;
	int rc = file_draft_begin(path, 0600, owner, &draft, err);

	if (!rc)
		rc = source_pass(image, 0, image->len, append, draft, err);
	if (!rc)
		return file_draft_end(draft, false, err);
	file_draft_drop(draft);
	return rc;
}

int db_loading_fill(struct db_loading *loading, const struct secret *key,
    const struct source *image, struct error *err)
{
	const struct sqlite_db *outer = loading->outer;
	const struct file_owner *owner = outer->has_owner ? &outer->owner : NULL;
	char *key_path = path_join(loading->dir, "estate.key");
	char *path = path_join(loading->dir, "estate.db");
	int rc = key_path && path ? directory_make(loading->dir, owner, err)
				  : error_raise(err, ERR_MEMORY);

	if (!rc)
		rc = file_write(key_path, key->data, key->len, 0600, owner, err);
	if (!rc)
		rc = write_image(path, image, owner, err);
	free(key_path);
	free(path);
	return rc;
}

const char *db_loading_home(const struct db_loading *loading)
{
	return loading->dir;
}

/* Removes the WAL, the WAL index, and the lock file from the staging directory. */
static int remove_side_files(struct db_loading *loading, struct error *err)
{
	static const char *const names[] = {"estate.db-wal", "estate.db-shm", "estate.lock"};
	int rc = 0;

	for (size_t i = 0; !rc && i < ARRAY_LENGTH(names); i++)
		rc = home_remove_file(loading->outer, LOADING_NAME, names[i], err);
	return rc;
}

/*
 * Marks a staged snapshot as complete, by renaming its directory to 'pending' and flushing the
 * rename to disk. On failure, the current database remains in use.
 */
static int make_pending(const struct db_loading *loading, const char *pending, struct error *err)
{
	int number;

	if (rename(loading->dir, pending) != 0)
		return home_write_error(loading->outer, err);
	number = home_sync(loading->outer);
	/*
	 * If the rename couldn't be flushed to disk, try to undo it. If it can't be undone either,
	 * report success, because the snapshot will still replace the database.
	 */
	if (number == 0 || rename(pending, loading->dir) != 0)
		return 0;
	return error_raise(err, ERR_ESTATE_WRITE, loading->outer->home, strerror(number));
}

int db_loading_place(struct db_loading *loading, struct error *err)
{
	struct sqlite_db *outer = loading->outer;
	struct error postponed = ERROR_INIT;
	char *pending = home_path(outer, "", PENDING_NAME);
	int rc = pending ? remove_side_files(loading, err) : error_raise(err, ERR_MEMORY);

	if (!rc)
		rc = make_pending(loading, pending, err);
	free(pending);
	if (rc)
		return rc;
	loading->made_home = false;
	/*
	 * Move the snapshot's files into place. Errors can be ignored, because the next process
	 * that opens the database will finish the move.
	 */
	if (replacement_finish(outer, &postponed) != 0)
		error_clear(&postponed);
	return 0;
}

void db_loading_free(struct db_loading *loading)
{
	struct error ignored = ERROR_INIT;
	int rc = 0;

	if (!loading)
		return;
	if (loading->outer && loading->outer->is_locked) {
		rc = home_remove_directory(loading->outer, LOADING_NAME, &ignored);
		if (!rc && loading->made_home)
			rc = home_remove_file(loading->outer, "", "estate.lock", &ignored);
		db_unlock(&loading->outer->base);
	}
	if (!rc && loading->made_home && loading->outer)
		(void)rmdir(loading->outer->home);
	if (loading->outer)
		db_free(&loading->outer->base);
	free(loading->dir);
	free(loading);
}
