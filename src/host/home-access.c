/*
 * Grants or revokes a Unix group's access to the estate's files.
 *
 * The order of the changes matters. localhsm refuses to open an estate if a group can read its
 * encryption key file (estate.key) but can't access its directory. We therefore revoke access to
 * the key file first, and grant access to it last. That way, the owner can still open the estate if
 * this process is killed partway through.
 *
 * After a failure, the changes are undone in reverse order.
 */
#include "host/home-private.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "localhsm/key-files.h"
#include "localhsm/setting.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NO_GROUP ((gid_t) - 1)
#define GROUP_BITS ((mode_t)(S_IRWXG | S_ISGID))

struct rights {
	uid_t user;
	gid_t group;
	mode_t mode;
};

struct step {
	char *path;
	struct rights before;
};

struct change {
	gid_t group;
	uid_t owner;        /* owner of the state directory */
	struct step *steps; /* the changes attempted so far, for rollback */
	size_t n_steps;
};

static int refuse(const char *path, struct error *err)
{
	return error_raise(err, ERR_ACCESS, path, strerror(errno));
}

static struct rights rights_of(const struct stat *status)
{
	return (struct rights){status->st_uid, status->st_gid, status->st_mode & ALLPERMS};
}

static bool has_rights(const struct stat *status, struct rights rights)
{
	return status->st_uid == rights.user && status->st_gid == rights.group &&
	       (status->st_mode & ALLPERMS) == rights.mode;
}

static struct rights wanted_rights(const struct change *change, const struct stat *status)
{
	struct rights rights = rights_of(status);
	mode_t shared = S_ISDIR(status->st_mode) ? S_ISGID : S_IWGRP;

	rights.mode &= ~GROUP_BITS;
	if (change->group != NO_GROUP) {
		rights.group = change->group;
		rights.mode |=
		    (rights.mode & S_IRWXU) >> 3 | (S_ISDIR(status->st_mode) ? S_ISGID : 0);
	}
	/*
	 * When running as root, transfer each group-writable file to the user who owns localhsm's
	 * state directory. Otherwise, that user could lose access to files that other group members
	 * created.
	 */
	if (geteuid() == 0 && change->owner != 0 && (status->st_mode & shared))
		rights.user = change->owner;
	return rights;
}

/*
 * Sets a file's owner and mode without following symbolic links, which a group member could have
 * planted. On failure, returns false and sets errno.
 */
static bool set_rights(const char *path, struct rights rights)
{
	struct stat status;

	if (lstat(path, &status) != 0)
		return false;
	if (has_rights(&status, rights))
		return true;
	if (lchown(path, rights.user, rights.group) != 0 ||
	    fchmodat(AT_FDCWD, path, rights.mode, AT_SYMLINK_NOFOLLOW) != 0 ||
	    lstat(path, &status) != 0)
		return false;
	/*
	 * Verify the result, because the kernel silently drops S_ISGID if the user isn't in the
	 * group.
	 */
	errno = EPERM;
	return has_rights(&status, rights);
}

/*
 * Changes the permissions of one file or directory, and records the old ones for rollback. Symbolic
 * links are skipped.
 *
 * When a group's access is being revoked, files that belong to other users are also skipped, unless
 * 'is_required' is true. Skipping them is safe, because the group loses access to their directory.
 */
static int change_file(struct change *change, const char *path, bool is_required, struct error *err)
{
	struct stat status;
	struct step *steps;
	char *copy;

	if (lstat(path, &status) != 0)
		return errno == ENOENT ? 0 : refuse(path, err);
	if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode))
		return 0;
	if (!is_required && change->group == NO_GROUP && geteuid() != 0 &&
	    status.st_uid != geteuid())
		return 0;
	copy = strdup(path);
	steps = copy ? array_add(change->steps, &change->n_steps, sizeof(*steps)) : NULL;
	if (!steps) {
		free(copy);
		return error_raise(err, ERR_MEMORY);
	}
	change->steps = steps;
	steps[change->n_steps - 1].path = copy;
	steps[change->n_steps - 1].before = rights_of(&status);
	if (set_rights(path, wanted_rights(change, &status)) || errno == ENOENT)
		return 0;
	return refuse(path, err);
}

static int change_in(
    struct change *change, const char *dir, const char *name, bool is_required, struct error *err)
{
	char *path = path_join(dir, name);
	int rc = path ? change_file(change, path, is_required, err) : error_raise(err, ERR_MEMORY);

	free(path);
	return rc;
}

/* Changes the permissions of all files in a directory, and then of the directory itself. */
static int change_all(struct change *change, const char *dir, struct error *err)
{
	DIR *open_dir = opendir(dir);
	const struct dirent *entry;
	int rc = 0;

	if (!open_dir)
		return errno == ENOENT ? 0 : refuse(dir, err);
	while (rc == 0 && (entry = readdir(open_dir))) {
		struct stat status;

		if (fstatat(dirfd(open_dir), entry->d_name, &status, AT_SYMLINK_NOFOLLOW) != 0 ||
		    !S_ISDIR(status.st_mode))
			rc = change_in(change, dir, entry->d_name, false, err);
	}
	closedir(open_dir);
	return rc == 0 ? change_file(change, dir, true, err) : rc;
}

struct key_walk {
	struct change *change;
	struct error *err;
};

static int change_key_path(void *context, const char *path)
{
	const struct key_walk *walk = context;

	return change_file(walk->change, path, false, walk->err);
}

static int change_client(struct change *change, const char *client, struct error *err)
{
	static const char *const names[] = {"etc", "run"};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(names); i++) {
		char *dir = path_join(client, names[i]);

		rc = dir ? change_all(change, dir, err) : error_raise(err, ERR_MEMORY);
		free(dir);
	}
	return rc == 0 ? change_in(change, client, "", true, err) : rc;
}

/*
 * Applies the new group permissions to the estate's directory and the client directory. To change a
 * directory itself, this function passes an empty file name to change_in(). That produces a path
 * with a trailing slash, which works even if the directory is a symbolic link.
 */
static int change_home(
    struct change *change, const struct home *home, gid_t group, struct error *err)
{
	static const char *const files[] = {
	    "estate.db", "estate.db-wal", "estate.db-shm", "estate.lock", "estate.shared"};
	struct stat status;
	int rc = 0;

	if (stat(home->estate, &status) != 0)
		return refuse(home->estate, err);
	change->owner = status.st_uid;
	change->group = NO_GROUP;
	/*
	 * First, revoke the old group's access to the database's encryption key. Skip this step if
	 * the group isn't changing, so that its members don't briefly lose access.
	 */
	if (status.st_gid != group)
		rc = change_in(change, home->estate, "estate.key", true, err);
	change->group = group;
	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(files); i++)
		rc = change_in(change, home->estate, files[i], false, err);
	if (rc == 0)
		rc = key_files_walk(home->estate, change_key_path, &(struct key_walk){change, err});
	/* Skip the system-wide client directory, which all users can already read. */
	if (rc == 0 && !home_is_shared(home))
		rc = change_client(change, home->client, err);
	if (rc == 0)
		rc = change_in(change, home->estate, "", true, err);
	return rc == 0 ? change_in(change, home->estate, "estate.key", true, err) : rc;
}

/*
 * Restores the old file permissions, undoing the last change first. It is safe to stop at the first
 * failure, because the files' owner still has access in every intermediate state.
 */
static bool undo(const struct change *change)
{
	for (size_t i = change->n_steps; i-- > 0;) {
		if (!set_rights(change->steps[i].path, change->steps[i].before) && errno != ENOENT)
			return false;
	}
	return true;
}

/*
 * Resolves a group name or ID as chgrp(1) does. A name takes precedence, unless the argument starts
 * with "+".
 */
static int find_group(const char *name, gid_t *group, struct error *err)
{
	const struct group *entry = name[0] == '+' ? NULL : getgrnam(name);
	unsigned number = 0;

	if (!entry && !home_read_id(name + (name[0] == '+'), &number))
		return error_raisef(err, ERR_LAB,
		    "There is no group %s on this machine. To list the groups, run 'getent group'",
		    name[0] != '\0' ? name : "''");
	*group = entry ? entry->gr_gid : (gid_t)number;
	return 0;
}

int host_set_group(const struct host *host, const char *name, struct error *err)
{
	struct change change = {.steps = NULL};
	gid_t group = NO_GROUP;
	int rc = name ? find_group(name, &group, err) : 0;

	if (rc != 0)
		return rc;
	/*
	 * If the client directory is in a custom location, create it now, so that the group gets
	 * access to it. If it were created later, only its owner would have access.
	 */
	if (name && !home_is_own(&host->home))
		(void)!directory_make(host->home.client, home_client_owner(&host->home), NULL);
	rc = change_home(&change, &host->home, group, err);
	if (rc != 0 && !undo(&change))
		error_after_change(err);
	for (size_t i = 0; i < change.n_steps; i++)
		free(change.steps[i].path);
	free(change.steps);
	return rc;
}

int host_get_group(const struct host *host, struct bytes *name, struct error *err)
{
	const struct group *entry;
	struct stat status;

	if (stat(host->home.estate, &status) != 0)
		return errno == ENOENT ? 0 : refuse(host->home.estate, err);
	if ((status.st_mode & GROUP_BITS) != GROUP_BITS)
		return 0;
	entry = getgrgid(status.st_gid);
	if (entry)
		bytes_append_text(name, entry->gr_name);
	else
		bytes_append_format(name, "%u", (unsigned)status.st_gid);
	return 0;
}
