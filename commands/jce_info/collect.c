/* Collects the JCE provider's version, configuration, and logs for a support report. */
#include "commands/jce_info/collect.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "localhsm/config.h"
#include "localhsm/host.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#define FILE_MAX ((size_t)64 * 1024 * 1024)
#define DEFAULT_LOG "run/cloudhsm-" CONFIG_JCE ".log"

static void add_heading(struct bytes *out, const char *title)
{
	bytes_append_format(out, "%s==> %s <==\n", out->len > 0 ? "\n" : "", title);
}

static void add_file(struct bytes *out, const char *path)
{
	struct bytes contents = BYTES_INIT;
	struct error failure = ERROR_INIT;

	add_heading(out, path);
	if (file_read_regular(path, FILE_MAX, &contents, &failure) == 0)
		bytes_append(out, bytes_text(&contents), contents.len);
	else
		bytes_append_format(out, "This file couldn't be included: %s\n", failure.text);
	bytes_done(&contents);
}

/* Adds the file 'name' in 'directory' to the report. */
static void add_file_in(struct bytes *out, const char *directory, const char *name)
{
	char *path = path_join(directory, name);

	if (path)
		add_file(out, path);
	else
		out->failed = true;
	free(path);
}

static void add_system(struct bytes *out)
{
	struct utsname system;

	add_heading(out, "Versions");
	bytes_append_text(
	    out, "cloudhsm-jce " SDK_VERSION ", simulated by localhsm " LOCALHSM_VERSION "\n");
	if (uname(&system) == 0)
		bytes_append_format(
		    out, "%s %s %s\n", system.sysname, system.release, system.machine);
	add_file(out, "/etc/os-release");
}

/*
 * Adds the log file at 'path' and its rotated copies, whose names end with a timestamp. Frees
 * 'path'. A NULL path is treated as an allocation failure.
 */
static void add_logs(struct bytes *out, char *path)
{
	struct bytes pattern = BYTES_INIT;
	glob_t found = {0};

	for (const char *at = path; at && *at != '\0'; at++)
		bytes_append_format(&pattern, "%s%c", strchr("*?[\\", *at) ? "\\" : "", *at);
	bytes_append_char(&pattern, '*');
	if (!path || bytes_failed(&pattern)) {
		out->failed = true;
	} else if (glob(bytes_text(&pattern), 0, NULL, &found) != 0) {
		add_heading(out, path);
		bytes_append_text(out, "No log was found.\n");
	}
	for (size_t i = 0; i < found.gl_pathc; i++)
		add_file(out, found.gl_pathv[i]);
	globfree(&found);
	bytes_done(&pattern);
	free(path);
}

/*
 * Adds the JCE provider's configuration file to the report, even if the file is invalid. Returns
 * the loaded configuration, or NULL if it can't be loaded.
 */
static struct config *add_config(struct bytes *out, const char *client)
{
	const char *named = getenv("CLOUDHSM_CONFIG_FILENAME");
	struct error failure = ERROR_INIT;
	struct config *config = NULL;
	int rc;

	if (named && named[0] != '\0') {
		add_file(out, named);
		rc = config_load_file(client, named, &config, &failure);
	} else {
		add_file_in(out, client,
		    config_exists_for(CONFIG_JCE, client) ? "etc/cloudhsm-" CONFIG_JCE ".cfg"
							  : "etc/cloudhsm-" CONFIG_CLI ".cfg");
		rc = config_load_for(CONFIG_JCE, client, &config, &failure);
	}
	if (rc == 0)
		return config;
	add_heading(out, "Error in the configuration");
	bytes_append_format(out, "%s\n", failure.text);
	return NULL;
}

void jce_info_collect(const struct home *home, struct bytes *out)
{
	struct config *config;

	add_system(out);
	config = add_config(out, home->client);
	add_logs(out, config ? config_log_path(config) : path_join(home->client, DEFAULT_LOG));
	/*
	 * In a system-wide installation, also include the user's private log file. The JCE provider
	 * writes to that file when the shared log file isn't writable.
	 */
	if (home_is_shared(home))
		add_logs(out, path_join(home->own, DEFAULT_LOG));
	config_free(config);
}
