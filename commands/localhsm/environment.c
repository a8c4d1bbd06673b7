/* Sets and removes environment variables. */
#include "commands/localhsm/environment.h"

#include "base/error.h"
#include "localhsm/host.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int environment_set(const char *name, const char *value, struct error *err)
{
	return setenv(name, value, 1) == 0 ? 0 : error_raise(err, ERR_MEMORY);
}

static bool matches(const char *name, const char *const *patterns, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (fnmatch(patterns[i], name, 0) == 0)
			return true;
	}
	return false;
}

int environment_remove(const char *const *patterns, size_t count, struct error *err)
{
	for (size_t i = 0; environ && environ[i];) {
		const char *entry = environ[i];
		char *name = strndup(entry, strcspn(entry, "="));

		if (!name)
			return error_raise(err, ERR_MEMORY);
		if (matches(name, patterns, count))
			(void)unsetenv(name);
		free(name);
		/*
		 * If the variable was removed, the next entry has moved to index i, so don't
		 * advance.
		 */
		if (environ[i] == entry)
			i++;
	}
	return 0;
}

const struct run_variables environment_variables = {getenv, environment_set, environment_remove};

int environment_find_programs(char directory[PATH_MAX], struct error *err)
{
	if (!host_program_directory(directory))
		return error_raisef(err, ERR_RUN,
		    "Cannot find the directory that contains the localhsm "
		    "executable: %s",
		    strerror(errno));
	return 0;
}

int environment_put_programs_first(const struct scratch *scratch, struct error *err)
{
	char directory[PATH_MAX];
	const int rc = environment_find_programs(directory, err);

	return rc == 0 ? run_put_programs_first(&environment_variables, scratch, directory, err)
		       : rc;
}
