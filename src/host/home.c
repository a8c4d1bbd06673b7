/* Determines localhsm's state directory and the owner of its files from the environment. */
#include "host/home-private.h"

#include "base/error.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ENTRY_MAX 16384 /* buffer size for getpwuid_r() */

/* The user who ran sudo. */
struct sudo_user {
	struct file_owner owner;
	char *home; /* the user's absolute home directory, or NULL if not running under sudo */
};

const char *home_variable(const char *name)
{
	const char *value = getenv(name);

	return value && value[0] ? value : NULL;
}

bool home_read_id(const char *text, unsigned *number)
{
	unsigned long value;
	char *end;

	if (!text || text[0] < '0' || text[0] > '9')
		return false;
	errno = 0;
	value = strtoul(text, &end, 10);
	if (errno != 0 || *end || value >= UINT_MAX)
		return false;
	*number = (unsigned)value;
	return true;
}

static struct sudo_user find_sudo_user(void)
{
	struct sudo_user sudo_user = {.home = NULL};
	struct passwd entry, *found = NULL;
	unsigned user, group;
	char *text;

	if (geteuid() != 0 || !home_read_id(getenv("SUDO_UID"), &user) ||
	    !home_read_id(getenv("SUDO_GID"), &group) || user == 0)
		return sudo_user;
	text = malloc(ENTRY_MAX);
	if (text && getpwuid_r((uid_t)user, &entry, text, ENTRY_MAX, &found) == 0 && found &&
	    found->pw_dir && found->pw_dir[0] == '/')
		sudo_user.home = strdup(found->pw_dir);
	free(text);
	sudo_user.owner = (struct file_owner){.user = (uid_t)user, .group = (gid_t)group};
	return sudo_user;
}

char *home_resolve(const char *path)
{
	struct sudo_user sudo_user;
	const char *dir;
	char *resolved;

	if (path[0] != '~' || (path[1] != '\0' && path[1] != '/') || file_exists(path))
		return path_absolute(path);
	sudo_user = find_sudo_user();
	dir = sudo_user.home ? sudo_user.home : home_variable("HOME");
	if (!dir || dir[0] != '/')
		resolved = path_absolute(path);
	else
		resolved = path[1] && path[2] ? path_join(dir, path + 2) : strdup(dir);
	free(sudo_user.home);
	return resolved;
}

/* Returns the owner of a directory, or of its nearest existing ancestor. */
static uid_t owner_of(const char *path)
{
	char *at = strdup(path);
	struct stat status = {.st_uid = 0};

	while (at && stat(at, &status) != 0) {
		char *slash = strrchr(at, '/');

		if (!slash || slash == at)
			break;
		*slash = '\0';
	}
	free(at);
	return status.st_uid;
}

static int find_named_estate(struct home *home, const char *named, struct error *err)
{
	home->estate = home_resolve(named);
	if (!home->estate && errno == ENOMEM)
		return error_raise(err, ERR_MEMORY);
	if (!home->estate)
		return error_raise(err, ERR_HOME_UNUSABLE, named, strerror(errno));
	/*
	 * Make the user who ran sudo the owner of new files only if that user owns the directory.
	 * In any other directory, the user couldn't access the files anyway.
	 */
	if (home->has_owner && owner_of(home->estate) != home->owner.user)
		home->has_owner = false;
	return 0;
}

static int find_default_estate(struct home *home, const struct sudo_user *sudo_user)
{
	const char *state = home_variable(STATE_VARIABLE);
	const char *dir = sudo_user->home ? sudo_user->home : home_variable("HOME");

	/* The XDG Base Directory Specification requires relative paths to be ignored. */
	if (state && state[0] == '/')
		home->estate = path_join(state, BELOW_STATE);
	else if (dir && dir[0] == '/')
		home->estate = path_join(dir, BELOW_HOME);
	else
		return ERR_HOME_UNKNOWN;
	return home->estate ? 0 : ERR_MEMORY;
}

static int find_estate(struct home *home, const struct sudo_user *sudo_user, struct error *err)
{
	const char *named = home_variable(HOME_VARIABLE);
	const int rc = named ? 0 : find_default_estate(home, sudo_user);

	if (rc == ERR_MEMORY)
		return error_raise(err, ERR_MEMORY);
	if (!named)
		named = home_sandbox_estate(home->estate);
	if (!named)
		return rc == 0 ? 0 : error_raise(err, ERR_HOME_UNKNOWN);
	free(home->estate);
	return find_named_estate(home, named, err);
}

int home_find(struct home *home, host_prefix_fn *find_prefix, enum home_use use, struct error *err)
{
	struct sudo_user sudo_user = find_sudo_user();
	int rc;

	*home = (struct home){.has_owner = sudo_user.home != NULL,
	    .owner = sudo_user.owner,
	    .shared_owner = {.user = geteuid(), .group = getegid(), .for_all = true}};
	rc = home_check_sandbox_access(err);
	if (rc == 0)
		rc = find_estate(home, &sudo_user, err);
	free(sudo_user.home);
	if (rc == 0)
		rc = home_find_client(home, find_prefix, use, err);
	if (rc == 0)
		rc = home_check_sudo(home, err);
	if (rc == 0)
		rc = home_apply_sandbox(home, err);
	if (rc != 0)
		home_done(home);
	return rc;
}

void home_done(struct home *home)
{
	free(home->estate);
	free(home->client);
	free(home->own);
	free(home->prefix);
	*home = (struct home){.has_owner = false};
}

const struct file_owner *home_owner(const struct home *home)
{
	return home->has_owner ? &home->owner : NULL;
}
