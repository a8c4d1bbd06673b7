/*
 * Lists the user's permanent localhsm directories, and prevents commands that run in a temporary
 * sandbox from using them.
 */
#include "localhsm/host-places.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/sandbox.h"
#include "base/trial.h"
#include "host/home-private.h"
#include "localhsm/config.h"

#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ENTRY_MAX 16384 /* buffer size for getpwuid_r() */

/* Adds a path to the list, and frees 'path'. Does nothing if 'path' is NULL. */
static void add_place(struct bytes *places, const char *name, char *path)
{
	if (path)
		sandbox_add_place(places, name, path);
	free(path);
}

/*
 * Adds the localhsm state directory 'path' and its "client" subdirectory to the list 'places'.
 * Frees 'path'.
 */
static void add_estate(struct bytes *places, char *path)
{
	if (path)
		add_place(places, SANDBOX_CLIENT, path_join(path, "client"));
	add_place(places, SANDBOX_ESTATE, path);
}

static void add_estate_in(struct bytes *places, const char *directory, const char *below)
{
	if (directory && directory[0] == '/')
		add_estate(places, path_join(directory, below));
}

static void add_estate_of(struct bytes *places, uid_t user)
{
	struct passwd entry, *found = NULL;
	char *text = malloc(ENTRY_MAX);

	if (text && getpwuid_r(user, &entry, text, ENTRY_MAX, &found) == 0 && found)
		add_estate_in(places, found->pw_dir, BELOW_HOME);
	free(text);
}

static void add_outer_places(struct bytes *places, const char *name)
{
	const struct bytes *outer = sandbox_description();

	for (const char *at = NULL; (at = sandbox_next_place(outer, name, at)) != NULL;)
		sandbox_add_place(places, name, at);
}

int host_list_places(const struct host *host, struct bytes *places, struct error *err)
{
	const char *estate = home_variable(HOME_VARIABLE), *client = home_variable(CLIENT_VARIABLE);
	unsigned sudo_user;

	if (estate)
		add_estate(places, home_resolve(estate));
	add_estate_in(places, home_variable(STATE_VARIABLE), BELOW_STATE);
	add_estate_in(places, home_variable("HOME"), BELOW_HOME);
	add_estate_of(places, geteuid());
	if (home_read_id(getenv("SUDO_UID"), &sudo_user))
		add_estate_of(places, (uid_t)sudo_user);
	if (client)
		add_place(places, SANDBOX_CLIENT, home_resolve(client));
	add_place(places, SANDBOX_CLIENT, home_find_prefix(host->find_prefix));
	add_outer_places(places, SANDBOX_ESTATE);
	add_outer_places(places, SANDBOX_CLIENT);
	return bytes_failed(places) ? error_raise(err, ERR_MEMORY) : 0;
}

/*
 * Returns true if 'name' refers to the same file in both directories, as it does after a bind
 * mount.
 */
static bool have_same_file(const char *one, const char *other, const char *name)
{
	char *first = path_join(one, name), *second = path_join(other, name);
	struct file_id id;
	const bool is_same = first && second && file_id_read(AT_FDCWD, first, &id) &&
			     file_id_matches(&id, AT_FDCWD, second);

	free(first);
	free(second);
	return is_same;
}

static bool is_protected(const char *name, const char *path)
{
	const struct bytes *places = sandbox_description();
	char resolved[PATH_MAX];

	if (places->len == 0 || !sandbox_resolve(path, resolved))
		return false;
	for (const char *at = NULL; (at = sandbox_next_place(places, name, at)) != NULL;) {
		if (strcmp(at, resolved) == 0 || have_same_file(at, resolved, "."))
			return true;
	}
	return false;
}

const char *home_sandbox_estate(const char *default_estate)
{
	const bool is_replaced = !default_estate || sandbox_value(TRIAL_DIRECTORY) ||
				 is_protected(SANDBOX_ESTATE, default_estate);

	return is_replaced ? sandbox_value(HOME_VARIABLE) : NULL;
}

/*
 * Returns true if a command that runs under 'localhsm run' or 'localhsm drill' may use the
 * directory. The user's permanent localhsm directories are never allowed. 'localhsm drill' is
 * stricter. It allows only its own temporary directory, and directories that it has replaced with a
 * private mount.
 */
static bool is_allowed(const char *name, const char *path)
{
	const struct bytes *places = sandbox_description();
	const char *trial = sandbox_variable(TRIAL_DIRECTORY);
	char resolved[PATH_MAX];

	if (is_protected(name, path))
		return false;
	if (!trial)
		return true;
	if (!sandbox_resolve(path, resolved))
		return false;
	for (const char *at = NULL;
	    (at = sandbox_next_place(places, SANDBOX_MOUNTED, at)) != NULL;) {
		if (path_within(at, resolved))
			return true;
	}
	return path_within(trial, resolved) != NULL;
}

static bool replace(char **path, const char *other)
{
	free(*path);
	*path = strdup(other);
	return *path != NULL;
}

static int refuse(const char *path, struct error *err)
{
	sandbox_report_refusal();
	/* The advice comes before the path, because the drill shortens a long message. */
	if (sandbox_variable(TRIAL_DIRECTORY))
		return error_raisef(err, ERR_RUN,
		    "In a drill, don't change LOCALHSM_HOME or LOCALHSM_CLIENT, and don't use "
		    "Java's localhsm.jce.estate or LocalHsm. The command must not use %s, because "
		    "that directory is outside the temporary estate",
		    path);
	return error_raisef(err, ERR_RUN,
	    "A command under localhsm run must not use %s, because that directory is outside the "
	    "temporary estate. Leave LOCALHSM_HOME and LOCALHSM_CLIENT as they were set by "
	    "localhsm run",
	    path);
}

int home_check_sandbox_access(struct error *err)
{
	if (sandbox_state() != SANDBOX_INACCESSIBLE)
		return 0;
	sandbox_report_refusal();
	return error_raise(err, ERR_RUN,
	    "This process cannot find the temporary estate that 'localhsm drill' or 'localhsm run' "
	    "created for it. Preserve LOCALHSM_HOME and LOCALHSM_CLIENT, for example with 'sudo "
	    "-E', or run the whole command as one user");
}

int home_apply_sandbox(struct home *home, struct error *err)
{
	const char *estate = sandbox_value(HOME_VARIABLE), *client = sandbox_value(CLIENT_VARIABLE);
	const bool has_estate = estate && client && have_same_file(home->estate, estate, ".");
	const bool has_client = client && ((has_estate && home_is_own(home)) ||
					      have_same_file(home->client, client, "etc"));

	if ((has_estate && (!replace(&home->estate, estate) || !replace(&home->own, client))) ||
	    (has_client && !replace(&home->client, client)))
		return error_raise(err, ERR_MEMORY);
	if (!has_estate && !is_allowed(SANDBOX_ESTATE, home->estate))
		return refuse(home->estate, err);
	return has_client || is_allowed(SANDBOX_CLIENT, home->client) ? 0
								      : refuse(home->client, err);
}

int home_redirect_log(struct config *config, struct error *err)
{
	const char *client = sandbox_value(CLIENT_VARIABLE);
	char *log = client && !config_is_sdk3(config) ? config_log_path(config) : NULL;
	char *moved = NULL;
	char *name = log ? strrchr(log, '/') : NULL;
	int rc = 0;

	if (name && name - log > 4 && strncmp(name - 4, "/run", 4) == 0) {
		name[-4] = '\0';
		if (is_protected(SANDBOX_CLIENT, log)) {
			moved = path_join(client, name - 3);
			rc = moved ? config_set_logging(config, "log_file", moved, err)
				   : error_raise(err, ERR_MEMORY);
		}
	}
	free(moved);
	free(log);
	return rc;
}
