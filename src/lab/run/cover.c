/* Mounts temporary directories over the user's estate and client configuration. */
#include "lab/cover.h"

#include "base/error.h"
#include "base/files.h"
#include "base/pool.h"
#include "base/sandbox.h"
#include "base/trial.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

struct cover_search {
	struct pool *pool;
	const char *const *needed;
	size_t n_needed;
	struct covers *covers;
};

static bool contains(const char *real, const char *path)
{
	char resolved[PATH_MAX];

	return realpath(path, resolved) && path_within(real, resolved);
}

static void add_cover(const struct cover_search *search, const char *path, const char *substitute)
{
	struct covers *covers = search->covers;
	char real[PATH_MAX];
	struct stat status;

	/*
	 * Never hide the system's /etc or /run. These paths would come up if the client
	 * configuration directory were set to "/".
	 */
	if (!realpath(path, real) || stat(real, &status) != 0 || !S_ISDIR(status.st_mode) ||
	    strcmp(real, "/etc") == 0 || strcmp(real, "/run") == 0 || contains(real, "."))
		return;
	for (size_t i = 0; i < search->n_needed; i++) {
		if (contains(real, search->needed[i]))
			return;
	}
	for (size_t i = 0; i < covers->count; i++) {
		if (path_within(covers->items[i].real, real))
			return;
	}
	*POOL_ADD(search->pool, covers->items, covers->count) =
	    (struct cover){pool_text(search->pool, real), substitute};
}

/*
 * Finds the user's directories that must be hidden. In a client installation such as /opt/cloudhsm,
 * only the "etc" and "run" subdirectories are hidden, because the rest may contain programs.
 */
void covers_find(struct pool *pool, const struct bytes *places, const char *const *needed,
    size_t n_needed, struct covers *covers)
{
	const struct cover_search search = {pool, needed, n_needed, covers};

	*covers = (struct covers){.count = 0};
	for (const char *at = NULL; (at = sandbox_next_place(places, SANDBOX_ESTATE, at)) != NULL;)
		add_cover(&search, at, TRIAL_ESTATE);
	for (const char *at = NULL;
	    (at = sandbox_next_place(places, SANDBOX_CLIENT, at)) != NULL;) {
		add_cover(&search, pool_format(pool, "%s/etc", at), TRIAL_ESTATE "/client/etc");
		add_cover(&search, pool_format(pool, "%s/run", at), TRIAL_ESTATE "/client/run");
	}
}

/*
 * With MS_SLAVE, we still see mounts that the host adds later, but our own mounts don't propagate
 * to the host.
 */
bool covers_unshare(void)
{
	return unshare(CLONE_NEWNS) == 0 && mount("none", "/", "", MS_REC | MS_SLAVE, NULL) == 0;
}

bool covers_mount(const struct covers *covers, const char *sandbox)
{
	for (size_t i = 0; i < covers->count; i++) {
		const struct cover *cover = &covers->items[i];
		struct error ignored = ERROR_INIT;
		char path[PATH_MAX];
		struct file_id id;

		(void)snprintf(path, sizeof(path), "%s/%s", sandbox, cover->substitute);
		if (directory_make(path, NULL, &ignored) != 0 || !file_id_read(AT_FDCWD, path, &id))
			return false;
		if (!file_id_matches(&id, AT_FDCWD, cover->real) &&
		    mount(path, cover->real, "", MS_BIND, NULL) != 0 && errno != ENOENT)
			return false;
	}
	return true;
}
