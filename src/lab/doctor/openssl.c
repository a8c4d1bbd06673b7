/* Checks that OpenSSL can read its configuration file and find the CloudHSM provider and engine. */
#include "base/array.h"
#include "lab/doctor/checks.h"
#include "localhsm/openssl-config.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONFIG_CHECK "openssl-config"
#define PATH_CHECK "openssl-paths"
#define OUR_MODULE "cloudhsm"

static const struct module_kind {
	const char *noun, *variable, *folder, *setting;
} kinds[] = {
    [OPENSSL_KIND_PROVIDER] = {"provider", "OPENSSL_MODULES", "ossl-modules", "module"},
    [OPENSSL_KIND_ENGINE] = {"engine", "OPENSSL_ENGINES", "engines-3", "dynamic_path"},
};

struct config_reading {
	struct doctor *doctor;
	const char *path;
	/*
	 * For each module type, true if the configuration specifies the full path of the CloudHSM
	 * module.
	 */
	bool has_module_path[ARRAY_LENGTH(kinds)];
};

static const char *directory_of(const struct doctor *doctor, enum openssl_kind kind)
{
	const char *dir = doctor_variable(doctor, kinds[kind].variable);

	if (!dir)
		dir = openssl_default_directory(kind);
	return dir ? dir : "";
}

/*
 * Returns true if the module exists. 'name' is an absolute path, or the name of a file in 'dir'
 * with or without the ".so" suffix.
 */
static bool has_module(const char *dir, const char *name)
{
	char path[PATH_MAX];

	if (name[0] == '/')
		return file_exists(name);
	if (file_exists_in(dir, name))
		return true;
	return snprintf(path, sizeof(path), "%s/%s.so", dir, name) < PATH_MAX && file_exists(path);
}

/*
 * Finds the directory in which localhsm's OpenSSL module is installed. Searches lib, lib64, and the
 * subdirectories of lib under this program's installation prefix.
 */
static bool find_installed(const struct doctor *doctor, enum openssl_kind kind, char dir[PATH_MAX])
{
	struct bytes pattern = BYTES_INIT;
	bool found = false;
	glob_t matches;

	for (const char *at = doctor->host->programs; *at != '\0'; at++)
		bytes_append_format(&pattern, "%s%c", strchr("\\*?[{}", *at) ? "\\" : "", *at);
	bytes_append_format(&pattern, "/../{lib,lib64,lib/*}/%s", kinds[kind].folder);
	if (glob(bytes_text(&pattern), GLOB_BRACE, NULL, &matches) == 0) {
		for (size_t i = 0; !found && i < matches.gl_pathc; i++)
			found = has_module(matches.gl_pathv[i], OUR_MODULE) &&
				realpath(matches.gl_pathv[i], dir);
		globfree(&matches);
	}
	bytes_done(&pattern);
	return found;
}

static void repair_config(struct doctor *doctor, const char *path)
{
	if (doctor_variable(doctor, "OPENSSL_CONF"))
		doctor_step(doctor, "unset", "OPENSSL_CONF");
	else
		doctor_step(doctor, "sudoedit", path);
}

/* Returns the line of an OpenSSL configuration file that sets the path of our module in 'dir'. */
static const char *module_line(struct doctor *doctor, enum openssl_kind kind, const char *dir)
{
	struct bytes line = BYTES_INIT;

	bytes_append_format(&line, "%s = ", kinds[kind].setting);
	for (const char *at = dir; *at != '\0'; at++)
		bytes_append_format(&line, "%s%c", strchr("\\$#\"'", *at) ? "\\" : "", *at);
	bytes_append_text(&line, "/" OUR_MODULE ".so");
	return pool_take(&doctor->pool, &line);
}

/*
 * Adds a repair step that appends the provider's path to the OpenSSL configuration file. Appending
 * works because OpenSSL allows a section to appear twice, and uses the last value of each setting.
 * We don't set OPENSSL_MODULES, because OpenSSL would then no longer find its own modules.
 */
static void repair_provider(
    struct doctor *doctor, const char *path, const char *section, const char *dir)
{
	doctor_step(doctor, "printf", "%s\\n", "", pool_format(&doctor->pool, "[%s]", section),
	    module_line(doctor, OPENSSL_KIND_PROVIDER, dir));
	doctor_append(doctor, " >>");
	doctor_words(doctor, path);
}

static void check_module(void *context, const struct openssl_module *module)
{
	struct config_reading *reading = context;
	struct doctor *doctor = reading->doctor;
	const struct module_kind *kind = &kinds[module->kind];
	const char *dir = directory_of(doctor, module->kind);
	const char *file = module->path ? module->path : module->name;
	const bool is_ours = strcmp(module->name, OUR_MODULE) == 0;
	const enum doctor_result result = is_ours ? DOCTOR_BROKEN : DOCTOR_WARNING;
	char installed[PATH_MAX];
	bool is_installed;

	if (module->is_ignored && is_ours) {
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_BROKEN,
		    "The configuration file %s lists the cloudhsm provider in [provider_sect]. "
		    "However, OpenSSL ignores that section, because the line 'providers = "
		    "provider_sect' is missing",
		    reading->path);
		doctor_step(doctor, "printf", "%s\\n", "", "[default]",
		    "openssl_conf = openssl_init", "[openssl_init]", "providers = provider_sect");
		doctor_append(doctor, " >>");
		doctor_words(doctor, reading->path);
	}
	if (is_ours && !module->is_ignored && file[0] == '/' && file_exists(file))
		reading->has_module_path[module->kind] = true;
	if (module->is_ignored || has_module(dir, file))
		return;
	if (file[0] == '/')
		doctor_report(doctor, CONFIG_CHECK, result,
		    "The OpenSSL configuration file %s loads the %s '%s'. However, the module file "
		    "%s doesn't exist",
		    reading->path, kind->noun, module->name, file);
	else
		doctor_report(doctor, CONFIG_CHECK, result,
		    "The OpenSSL configuration file %s loads the %s '%s'. However, OpenSSL can't "
		    "find the module '%s' in the directory %s",
		    reading->path, kind->noun, module->name, file, dir);
	is_installed = is_ours && find_installed(doctor, module->kind, installed);
	if (is_installed && module->kind == OPENSSL_KIND_PROVIDER)
		repair_provider(doctor, reading->path, module->section, installed);
	/*
	 * For an engine, set an environment variable instead of editing the file. OpenSSL applies
	 * an engine's settings in order, so a dynamic_path at the end would come too late.
	 */
	else if (is_installed && has_module(installed, file))
		doctor_export(doctor, kind->variable, installed);
	else
		repair_config(doctor, reading->path);
}

static void check_config(struct config_reading *reading)
{
	struct doctor *doctor = reading->doctor;
	const char *path = reading->path;
	const bool is_named = doctor_variable(doctor, "OPENSSL_CONF") != NULL;
	const size_t before = doctor->n_findings;
	struct error error = ERROR_INIT;
	struct stat status;

	if (access(path, R_OK) != 0 || stat(path, &status) != 0) {
		doctor_report(doctor, CONFIG_CHECK, is_named ? DOCTOR_BROKEN : DOCTOR_SKIPPED,
		    "Cannot read %s%s: %s", path, is_named ? " (specified by OPENSSL_CONF)" : "",
		    strerror(errno));
		if (is_named)
			repair_config(doctor, path);
	} else if (!S_ISREG(status.st_mode)) {
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_SKIPPED,
		    "The OpenSSL configuration path %s is not a regular file", path);
	} else if (openssl_config_read(path, check_module, reading, &error) != 0) {
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_BROKEN, "%s", error.text);
		repair_config(doctor, path);
	} else if (doctor->n_findings == before) {
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_OK, "%s is valid", path);
	}
}

static void check_directory(const struct config_reading *reading, enum openssl_kind id)
{
	struct doctor *doctor = reading->doctor;
	const struct module_kind *kind = &kinds[id];
	const char *dir = directory_of(doctor, id);
	char installed[PATH_MAX];

	if (has_module(dir, OUR_MODULE)) {
		doctor_report(doctor, PATH_CHECK, DOCTOR_OK,
		    "OpenSSL can find the CloudHSM %s module in %s", kind->noun, dir);
	} else if (doctor_variable(doctor, kind->variable) &&
		   !(reading->has_module_path[id] && file_exists(dir))) {
		if (file_exists(dir))
			doctor_report(doctor, PATH_CHECK, DOCTOR_WARNING,
			    "The environment variable %s is set to the directory %s, which doesn't "
			    "contain cloudhsm.so",
			    kind->variable, dir);
		else
			doctor_report(doctor, PATH_CHECK, DOCTOR_BROKEN,
			    "The environment variable %s is set to the directory %s, which does "
			    "not exist",
			    kind->variable, dir);
		doctor_step(doctor, "unset", kind->variable);
	} else if (reading->has_module_path[id]) {
		doctor_report(doctor, PATH_CHECK, DOCTOR_OK,
		    "The configuration file %s tells OpenSSL where to find the CloudHSM %s module",
		    reading->path, kind->noun);
	} else if (find_installed(doctor, id, installed)) {
		doctor_report(doctor, PATH_CHECK, DOCTOR_SKIPPED,
		    "To use the CloudHSM %s module, add '%s' to the module's section of your "
		    "OpenSSL configuration file",
		    kind->noun, module_line(doctor, id, installed));
	} else {
		doctor_report(doctor, PATH_CHECK, DOCTOR_SKIPPED,
		    "The CloudHSM %s module for OpenSSL is not installed", kind->noun);
	}
}

void doctor_check_openssl(struct doctor *doctor)
{
	char *path = openssl_config_path();
	struct config_reading reading = {doctor, path};

	if (!path)
		doctor->pool.failed = true;
	else if (path[0] == '\0')
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_SKIPPED,
		    "OpenSSL won't read any configuration file, because OPENSSL_CONF is set to an "
		    "empty string");
	else
		check_config(&reading);
	check_directory(&reading, OPENSSL_KIND_PROVIDER);
	check_directory(&reading, OPENSSL_KIND_ENGINE);
	free(path);
}
