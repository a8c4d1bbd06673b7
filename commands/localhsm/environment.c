/* Prepares the environment variables for the user's commands. */
#include "commands/localhsm/environment.h"

#include "base/error.h"
#include "cli/command.h"
#include "commands/common/aws-settings.h"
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

int environment_read_aws_settings(
    struct command_context *context, struct aws_settings *settings, struct error *err)
{
	static const char *const region_variables[] = {"AWS_REGION", "AWS_DEFAULT_REGION"};
	struct error ignored = ERROR_INIT;
	int rc;

	for (size_t i = 0; i < ARRAY_LENGTH(region_variables); i++) {
		const char *value = getenv(region_variables[i]);

		if (value && value[0] == '\0')
			(void)unsetenv(region_variables[i]);
	}
	rc = aws_settings_read(NULL, settings, &ignored);
	if (rc == ERR_AWS_PROFILE) {
		error_prefix(&ignored,
		    "localhsm is using the Region and output format from your default AWS profile");
		context_warn(context, ignored.text);
		rc = aws_settings_read("default", settings, &ignored);
	}
	if (rc == 0)
		return 0;
	error_prefix(
	    &ignored, "localhsm is ignoring the Region and output format in your AWS profiles");
	context_warn(context, ignored.text);
	return aws_settings_set_region(settings, aws_region_of_environment(), err);
}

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
