/*
 * Determines the default and fallback paths of the client's configuration file, CA certificate, and
 * log file.
 */
#include "localhsm/config.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/hints.h"
#include "config/private.h"
#include "localhsm/config-hints.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

char *config_place(const char *client_dir, enum config_place place, const char *program)
{
	struct bytes name = BYTES_INIT;
	char *path;

	bytes_append_format(
	    &name, place == CONFIG_LOG ? "run/cloudhsm-%s.log" : "etc/cloudhsm-%s.cfg", program);
	path = bytes_failed(&name) ? NULL : path_join(client_dir, bytes_text(&name));
	bytes_done(&name);
	return path;
}

bool config_exists_for(const char *program, const char *client_dir)
{
	char *path = config_place(client_dir, CONFIG_FILE, program);
	bool exists = path && file_exists(path);

	free(path);
	return exists;
}

static bool is_file_of(const char *program, const char *client_dir, const struct stat *file)
{
	char *path = config_place(client_dir, CONFIG_FILE, program);
	struct stat own;
	bool is_same = path && stat(path, &own) == 0 && own.st_dev == file->st_dev &&
		       own.st_ino == file->st_ino;

	free(path);
	return is_same;
}

void config_describe_file(const char *client_dir, const char *file, struct hint_reader *reader)
{
	static const char *const programs[] = {
	    CONFIG_CLI, CONFIG_PKCS11, CONFIG_JCE, CONFIG_DYN, CONFIG_OPENSSL_PROVIDER};
	struct stat named;

	if (!client_dir || !file || stat(file, &named) != 0)
		return;
	for (size_t i = 0; i < ARRAY_LENGTH(programs); i++) {
		if (is_file_of(programs[i], client_dir, &named)) {
			reader->component = programs[i];
			return;
		}
	}
	reader->foreign_config = file;
}

void config_mark_from_code(struct config *config)
{
	config->is_from_code = true;
}

bool config_is_from_code(const struct config *config)
{
	return config->is_from_code;
}

enum config_state config_state_at(const char *client_dir)
{
	char *path = config_place(client_dir, CONFIG_FILE, CONFIG_CLI);
	enum config_state state = CONFIG_ABSENT;
	struct error ignored = ERROR_INIT;
	struct config *config = NULL;

	if (path && file_exists(path)) {
		state = CONFIG_CONFIGURED;
		if (config_load(client_dir, &config, &ignored) == 0 && config_is_template(config))
			state = CONFIG_UNCONFIGURED;
		config_free(config);
	}
	free(path);
	return state;
}

int config_set_fallbacks(
    struct config *config, const char *ca_dir, const char *log_dir, struct error *err)
{
	char *default_ca = ca_dir ? path_join(config->client_dir, CONFIG_CA_FILE) : NULL;
	char *other_ca = ca_dir ? path_join(ca_dir, CONFIG_CA_FILE) : NULL;
	char *other_log = log_dir ? config_place(log_dir, CONFIG_LOG, config->program) : NULL;

	if ((ca_dir && (!default_ca || !other_ca)) || (log_dir && !other_log)) {
		free(default_ca);
		free(other_ca);
		free(other_log);
		return error_raise(err, ERR_MEMORY);
	}
	free(config->default_ca);
	free(config->other_ca);
	free(config->other_log);
	config->default_ca = default_ca;
	config->other_ca = other_ca;
	config->other_log = other_log;
	return 0;
}

const char *config_ca_file(const struct config *config, size_t cluster)
{
	const char *path = config_text(config_cluster(config, cluster), "hsm_ca_file");

	if (!path)
		return "";
	if (config->other_ca && strcmp(path, config->default_ca) == 0 && !file_exists(path) &&
	    file_exists(config->other_ca))
		return config->other_ca;
	return path;
}

bool config_has_standard_ca_file(const struct config *config, size_t cluster)
{
	const char *path = config_ca_file(config, cluster);
	size_t len = strlen(config->client_dir);

	if (strncmp(path, config->client_dir, len) != 0)
		return false;
	path += len + strspn(path + len, "/");
	return strcmp(path, CONFIG_CA_FILE) == 0 ||
	       fnmatch("etc/customerCA-cluster-*.crt", path, FNM_PATHNAME) == 0;
}

char *config_ca_file_of(const char *client_dir, const char *cluster_id)
{
	struct bytes name = BYTES_INIT;
	char *path;

	bytes_append_format(&name, CONFIG_CA_FILE_OF, cluster_id);
	path = bytes_failed(&name) ? NULL : path_join(client_dir, bytes_text(&name));
	bytes_done(&name);
	return path;
}

static bool file_equals(const char *path, const char *text)
{
	struct bytes contents = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	bool same = file_read_regular(path, CONFIG_CA_FILE_MAX, &contents, &ignored) == 0 &&
		    strcmp(bytes_text(&contents), text) == 0;

	bytes_done(&contents);
	return same;
}

char *config_find_ca_file(const char *client_dir, const char *cluster_id, const char *anchor)
{
	char *paths[] = {
	    config_ca_file_of(client_dir, cluster_id), path_join(client_dir, CONFIG_CA_FILE)};
	char *found = NULL;

	for (size_t i = 0; i < ARRAY_LENGTH(paths); i++) {
		if (!found && paths[i] && file_equals(paths[i], anchor))
			found = paths[i];
		else
			free(paths[i]);
	}
	return found;
}

const char *config_other_log(const struct config *config)
{
	const char *file = config_log_file(config);
	char *standard;
	bool is_default;

	if (!config->other_log || file[0] == '\0')
		return config->other_log;
	standard = config_place(config->client_dir, CONFIG_LOG, config->program);
	is_default = standard && strcmp(file, standard) == 0;
	free(standard);
	return is_default ? config->other_log : NULL;
}

void config_list_ids(const struct config *config, struct bytes *out)
{
	for (size_t i = 0; i < config_cluster_count(config); i++) {
		const char *id = config_cluster_id(config, i);

		bytes_append_format(out, "%s%s", i > 0 ? ", " : "",
		    id[0] != '\0' ? id : "a cluster configured by IP address");
	}
}
