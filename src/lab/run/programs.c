/*
 * Puts localhsm's programs first on PATH by using a directory of symbolic links. We can't prepend
 * the installation directory itself. If that were /usr/bin, the system's 'python' or 'aws' command
 * would take precedence over the user's own version.
 */
#include "lab/run.h"

#include "base/bytes.h"
#include "base/descriptor.h"
#include "base/error.h"
#include "base/files.h"
#include "lab/run/search-path.h"
#include "lab/workspace.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *const names[] = {"ckdemo", "cloudhsm", "cloudhsm-cli", "cloudhsm_mgmt_util",
    "cmu", "configure", "configure-cli", "configure-dyn", "configure-jce",
    "configure-openssl-provider", "configure-pkcs11", "jce_info", "key_mgmt_util", "localhsm",
    "lunash"};

/*
 * Returns true if PATH already resolves 'name' to 'program'. Relative PATH entries don't count,
 * because they stop working when the command changes directory.
 */
static bool is_found_first(const char *search, const char *name, const char *program)
{
	char found[PATH_MAX];
	struct file_id id;

	return path_search(search, name, found) && found[0] == '/' &&
	       file_id_read(AT_FDCWD, program, &id) && file_id_matches(&id, AT_FDCWD, found);
}

static int link_program(const char *search, const struct scratch *scratch, const char *directory,
    const char *name, struct error *err)
{
	char link[NAME_MAX], *program = path_join(directory, name);
	int rc = 0;

	if (!program)
		return error_raise(err, ERR_MEMORY);
	(void)snprintf(link, sizeof(link), PROGRAMS_DIRECTORY "/%s", name);
	if (file_is_program(program) && !is_found_first(search, name, program) &&
	    symlinkat(program, descriptor_fd(scratch->directory), link) != 0)
		rc = workspace_raise_write_error(scratch, link, err);
	free(program);
	return rc;
}

int search_path_prepend(const struct run_variables *variables, const char *name, const char *item,
    char separator, const char *otherwise, struct error *err)
{
	const char *rest = variables->get(name);
	struct bytes list = BYTES_INIT;
	int rc;

	if (!rest)
		rest = otherwise;
	bytes_append_text(&list, item);
	if (rest && rest[0] != '\0')
		bytes_append_format(&list, "%c%s", separator, rest);
	rc = bytes_failed(&list) ? error_raise(err, ERR_MEMORY)
				 : variables->set(name, bytes_text(&list), err);
	bytes_done(&list);
	return rc;
}

static int export_library(void *context, const char *variable, const char *path, struct error *err)
{
	const struct run_variables *variables = context;

	return variables->set(variable, path, err);
}

int run_put_programs_first(const struct run_variables *variables, const struct scratch *scratch,
    const char *programs, struct error *err)
{
	struct run_variables context = *variables;
	char directory[PATH_MAX];
	int rc = workspace_add_directory(scratch, PROGRAMS_DIRECTORY, err);

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(names); i++)
		rc = link_program(variables->get("PATH"), scratch, programs, names[i], err);
	if (rc == 0)
		rc = run_each_library(programs, export_library, &context, err);
	if (rc != 0)
		return rc;
	return search_path_prepend(variables, "PATH",
	    workspace_path(scratch, PROGRAMS_DIRECTORY, directory), ':', DEFAULT_PATH, err);
}
