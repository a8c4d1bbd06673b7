/*
 * Detects that sudo removed environment variables that select localhsm's directories. Without this
 * check, a program would silently use the wrong directories. The original values are read from the
 * environment of the sudo process.
 */
#include "host/home-private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/process.h"
#include "base/quoted.h"
#include "base/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ENVIRONMENT_MAX ((size_t)4 * 1024 * 1024)
#define ANCESTORS_MAX 64
#define PROC_PATH_MAX 64

/* The variables that sudo removed, formatted for an error message. */
struct dropped {
	struct bytes names;       /* variable names, such as "LOCALHSM_HOME and LOCALHSM_CLIENT" */
	struct bytes assignments; /* "NAME=value" arguments to pass to sudo */
};

static long find_sudo(void)
{
	struct process_status status;
	pid_t process = getppid();

	for (int i = 0; i < ANCESTORS_MAX && process > 0 && process_read_status(process, &status);
	    i++) {
		if (strcmp(status.name, "sudo") == 0)
			return process;
		process = status.parent;
	}
	return 0;
}

/*
 * Looks up a variable in a list of NUL-terminated "name=value" entries. Returns a copy of its
 * value, or NULL.
 */
static char *value_in(const struct secret *environment, const char *name)
{
	const char *at = (const char *)environment->data;
	const char *end = at ? at + environment->len : NULL;
	size_t len = strlen(name);

	while (at && at < end) {
		size_t size = strnlen(at, (size_t)(end - at));

		if (size > len + 1 && strncmp(at, name, len) == 0 && at[len] == '=')
			return strndup(at + len + 1, size - len - 1);
		at += size + 1;
	}
	return NULL;
}

/*
 * Returns the value that a variable had when sudo was started, or NULL if it was unset or can't be
 * read. The caller must free the result.
 */
static char *value_before_sudo(const char *name)
{
	struct secret environment = SECRET_INIT; /* the environment may contain passwords */
	long sudo = find_sudo();
	char path[PROC_PATH_MAX], *value = NULL;

	if (sudo <= 0)
		return NULL;
	(void)snprintf(path, sizeof(path), "/proc/%ld/environ", sudo);
	if (file_read_secret(path, ENVIRONMENT_MAX, &environment, NULL) == 0)
		value = value_in(&environment, name);
	secret_done(&environment);
	return value;
}

/*
 * Checks whether localhsm uses a different directory because sudo removed the environment variable
 * 'name'. If so, adds the variable to 'dropped'.
 *
 * 'found' is the directory that is in use. It is compared with the variable's original value. If
 * 'below' isn't NULL, that subdirectory is appended to the value first.
 */
static void check_variable(
    struct dropped *dropped, const char *name, const char *below, const char *found)
{
	char *value = value_before_sudo(name), *dir = NULL, *place = NULL;

	/*
	 * Ignore an empty value. If 'below' is set, the variable is XDG_STATE_HOME, so also ignore
	 * a relative path, as the XDG specification requires.
	 */
	if (value && value[0] != '\0' && (!below || value[0] == '/'))
		dir = home_resolve(value);
	if (dir)
		place = below ? path_join(dir, below) : strdup(dir);
	if (place && strcmp(place, found) != 0) {
		bool first = dropped->names.len == 0;

		bytes_append_format(&dropped->names, "%s%s", first ? "" : " and ", name);
		bytes_append_format(&dropped->assignments, "%s%s=", first ? "" : " ", name);
		quoted_append_word(&dropped->assignments, dir);
	}
	free(place);
	free(dir);
	free(value);
}

int home_check_sudo(const struct home *home, struct error *err)
{
	struct dropped dropped = {BYTES_INIT, BYTES_INIT};
	int rc = 0;

	if (!home_variable("SUDO_UID"))
		return 0;
	if (!home_variable(HOME_VARIABLE)) {
		char *named = value_before_sudo(HOME_VARIABLE);

		if (named && named[0] != '\0')
			check_variable(&dropped, HOME_VARIABLE, NULL, home->estate);
		else
			check_variable(&dropped, STATE_VARIABLE, BELOW_STATE, home->estate);
		free(named);
	}
	if (!home_variable(CLIENT_VARIABLE))
		check_variable(&dropped, CLIENT_VARIABLE, NULL, home->client);
	if (dropped.names.len > 0)
		rc = error_raise(err, ERR_SUDO_DROPPED, bytes_text(&dropped.names),
		    bytes_text(&dropped.assignments));
	bytes_done(&dropped.names);
	bytes_done(&dropped.assignments);
	return rc;
}

void home_add_sudo_hint(const struct home *home, struct error *err)
{
	if (err->code != ERR_ESTATE_MISSING || !home_variable("SUDO_UID") ||
	    home_variable(HOME_VARIABLE))
		return;
	error_advise(err,
	    "LOCALHSM_HOME is not set under sudo. If you set it outside of sudo, run the "
	    "command with 'sudo -E' or 'sudo LOCALHSM_HOME=<DIRECTORY>'. Without that variable, "
	    "the estate is %s.",
	    home->estate);
}
