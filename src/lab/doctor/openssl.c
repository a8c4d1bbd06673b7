/* Whether the OpenSSL of applications can read its configuration, and finds our modules. */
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
	const char *noun, *variable, *folder;
} kinds[] = {
    [OPENSSL_KIND_PROVIDER] = {"provider", "OPENSSL_MODULES", "ossl-modules"},
    [OPENSSL_KIND_ENGINE] = {"engine", "OPENSSL_ENGINES", "engines-3"},
};

struct config_reading {
	struct doctor *doctor;
	const char *path;
};

static const char *directory_of(const struct doctor *doctor, enum openssl_kind kind)
{
	const char *dir = doctor_variable(doctor, kinds[kind].variable);

	if (!dir)
		dir = openssl_default_directory(kind);
	return dir ? dir : "";
}

/* name is a path, a file in the directory, or such a file without ".so". */
static bool has_module(const char *dir, const char *name)
{
	char path[PATH_MAX];

	if (name[0] == '/')
		return file_exists(name);
	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	if (file_exists(path))
		return true;
	(void)snprintf(path, sizeof(path), "%s/%s.so", dir, name);
	return file_exists(path);
}

/* The directory for a kind under the prefix of this program: lib, lib64 or lib/<triplet>. */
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

static void check_module(void *context, const struct openssl_module *module)
{
	const struct config_reading *reading = context;
	struct doctor *doctor = reading->doctor;
	const struct module_kind *kind = &kinds[module->kind];
	const char *dir = directory_of(doctor, module->kind);
	const char *file = module->path ? module->path : module->name;
	const bool is_ours = strcmp(module->name, OUR_MODULE) == 0;
	char installed[PATH_MAX];

	if (module->is_ignored && is_ours) {
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_BROKEN,
		    "%s names the provider cloudhsm in [provider_sect], but no line 'providers = "
		    "provider_sect' leads there",
		    reading->path);
		doctor_step(doctor, "printf", "%s\\n", "", "[default]",
		    "openssl_conf = openssl_init", "[openssl_init]", "providers = provider_sect");
		doctor_append(doctor, " >>");
		doctor_words(doctor, reading->path);
	}
	if (module->is_ignored || has_module(dir, file))
		return;
	doctor_report(doctor, CONFIG_CHECK, is_ours ? DOCTOR_BROKEN : DOCTOR_WARNING,
	    "%s loads the %s %s, but there is no %s%s%s", reading->path, kind->noun, module->name,
	    file, file[0] == '/' ? "" : " in ", file[0] == '/' ? "" : dir);
	if (is_ours && find_installed(doctor, module->kind, installed) &&
	    has_module(installed, file))
		doctor_export(doctor, kind->variable, installed);
	else
		repair_config(doctor, reading->path);
}

static void check_config(struct doctor *doctor, const char *path)
{
	const bool is_named = doctor_variable(doctor, "OPENSSL_CONF") != NULL;
	const size_t before = doctor->n_findings;
	struct config_reading reading = {doctor, path};
	struct error error = ERROR_INIT;
	struct stat status;

	if (access(path, R_OK) != 0 || stat(path, &status) != 0) {
		doctor_report(doctor, CONFIG_CHECK, is_named ? DOCTOR_BROKEN : DOCTOR_SKIPPED,
		    "Cannot read %s%s: %s", path, is_named ? ", which OPENSSL_CONF names" : "",
		    strerror(errno));
		if (is_named)
			repair_config(doctor, path);
	} else if (!S_ISREG(status.st_mode)) {
		doctor_report(
		    doctor, CONFIG_CHECK, DOCTOR_SKIPPED, "%s is not a regular file", path);
	} else if (openssl_config_read(path, check_module, &reading, &error) != 0) {
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_BROKEN, "%s", error.text);
		repair_config(doctor, path);
	} else if (doctor->n_findings == before) {
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_OK, "%s is valid", path);
	}
}

static void check_directory(struct doctor *doctor, enum openssl_kind id)
{
	const struct module_kind *kind = &kinds[id];
	const char *dir = directory_of(doctor, id);
	char installed[PATH_MAX];
	const bool is_installed = find_installed(doctor, id, installed);

	if (has_module(dir, OUR_MODULE)) {
		doctor_report(
		    doctor, PATH_CHECK, DOCTOR_OK, "OpenSSL finds the %s in %s", kind->noun, dir);
	} else if (doctor_variable(doctor, kind->variable)) {
		doctor_report(doctor, PATH_CHECK, file_exists(dir) ? DOCTOR_WARNING : DOCTOR_BROKEN,
		    "%s names %s, which %s", kind->variable, dir,
		    file_exists(dir) ? "has no cloudhsm.so" : "does not exist");
		if (is_installed)
			doctor_export(doctor, kind->variable, installed);
		else
			doctor_step(doctor, "unset", kind->variable);
	} else if (is_installed) {
		doctor_report(doctor, PATH_CHECK, DOCTOR_SKIPPED,
		    "To use the %s by its name, set %s to %s", kind->noun, kind->variable,
		    installed);
	} else {
		doctor_report(
		    doctor, PATH_CHECK, DOCTOR_SKIPPED, "The %s is not installed", kind->noun);
	}
}

void doctor_check_openssl(struct doctor *doctor)
{
	char *path = openssl_config_path();

	if (!path)
		doctor->pool.failed = true;
	else if (path[0] == '\0')
		doctor_report(doctor, CONFIG_CHECK, DOCTOR_SKIPPED, "OPENSSL_CONF is empty");
	else
		check_config(doctor, path);
	free(path);
	check_directory(doctor, OPENSSL_KIND_PROVIDER);
	check_directory(doctor, OPENSSL_KIND_ENGINE);
}
