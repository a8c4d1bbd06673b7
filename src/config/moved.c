/*
 * Updates the paths in a client configuration after its directory has moved, for example because a
 * volume is mounted in a different place. The configuration contains absolute paths, so a file
 * records the directory in which it was saved. Only the paths inside that directory follow a move.
 * The record is an empty string if no path is inside the directory.
 *
 * If a file has no valid record, we infer the old directory from the default paths of the log file
 * and the CA file. A user's own directory can have the same layout, so the inference also needs
 * evidence from the file system.
 */
#include "localhsm/config.h"

#include "base/error.h"
#include "base/files.h"
#include "config/private.h"
#include "json/json.h"
#include "localhsm/config-sdk3.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

static const char *const file_members[] = {"hsm_ca_file", "client_cert_path", "client_key_path",
    "client_cert_hsm_tls_path", "client_key_hsm_tls_path"};

/*
 * If 'path' is a default CA or log file path, returns the length of its client directory prefix.
 * Otherwise returns 0.
 */
static size_t client_dir_length(const char *path)
{
	const char *name = path && path[0] == '/' ? strrchr(path, '/') : NULL;
	const size_t subdir_len = strlen("/etc");

	if (!name || (size_t)(name - path) <= subdir_len)
		return 0;
	name -= subdir_len;
	if (fnmatch("/etc/customerCA*.crt", name, 0) != 0 &&
	    fnmatch("/run/cloudhsm-*.log", name, 0) != 0)
		return 0;
	return (size_t)(name - path);
}

/* Returns the part of 'path' that is relative to 'dir', or NULL if 'path' is not inside 'dir'. */
static const char *relative_path(const char *path, const char *dir)
{
	const char *rest = path ? path_within(dir, path) : NULL;

	return rest && rest[0] == '/' ? rest + 1 : NULL;
}

static const char *ca_file_of(const struct config *config, size_t cluster)
{
	return config_text(config_cluster(config, cluster), "hsm_ca_file");
}

static bool has_ca_file_in(const struct config *config, const char *dir)
{
	for (size_t i = 0; i < config_cluster_count(config); i++) {
		if (relative_path(ca_file_of(config, i), dir))
			return true;
	}
	return false;
}

static bool is_client_dir(const char *dir)
{
	return config_exists_for(CONFIG_CLI, dir) || file_exists_in(dir, CONFIG_SDK3_CLIENT) ||
	       file_exists_in(dir, CONFIG_SDK3_SERVERS);
}

/* Returns true if a file that doesn't record its directory appears to have been saved in 'dir'. */
static bool was_saved_in(const struct config *config, const char *dir)
{
	const bool has_log = relative_path(config_log_file(config), dir) != NULL;

	if (has_log && is_client_dir(dir))
		return true;
	if (!has_ca_file_in(config, dir))
		return !file_exists_in(dir, "run");
	/* A CA file that is still there is the one that the user chose. */
	return !file_exists_in(dir, "etc") ||
	       ((has_log || is_client_dir(dir)) && !file_exists(config_ca_file(config, 0)));
}

/* If 'path' is a default CA or log file path, stores its client directory in 'dir'. */
static bool get_client_dir(const char *path, char dir[PATH_MAX])
{
	const size_t len = client_dir_length(path);

	if (len == 0 || len >= PATH_MAX)
		return false;
	memcpy(dir, path, len);
	dir[len] = '\0';
	return true;
}

/* Returns false if the paths show no earlier location of the client directory. */
static bool infer_old_dir(const struct config *config, char dir[PATH_MAX])
{
	const char *log = config_log_file(config);

	if (relative_path(log, config->client_dir) || has_ca_file_in(config, config->client_dir))
		return false;
	if (get_client_dir(log, dir) && was_saved_in(config, dir))
		return true;
	for (size_t i = 0; i < config_cluster_count(config); i++) {
		if (get_client_dir(ca_file_of(config, i), dir) && was_saved_in(config, dir))
			return true;
	}
	return false;
}

/*
 * Returns true if the whole client directory appears to have been moved from 'old_dir'. The user
 * might instead have copied only the configuration file, in which case the paths in that file are
 * still correct.
 */
static bool has_moved(const struct config *config, const char *old_dir)
{
	return !file_exists_in(old_dir, "etc") || config_is_shared(config) ||
	       !file_exists(config_ca_file(config, 0));
}

/*
 * Returns true if the user has yet to provide a file in the old directory. An inferred directory
 * doesn't count, because it might be a volume that will be mounted later.
 */
static bool is_pending(const struct config *config, const char *old_path)
{
	return json_member(config->root, CONFIG_DIRECTORY_MEMBER) && !file_exists(old_path);
}

/* Returns true if the path only passes through 'dir', as in "dir/../ca.crt", and still can. */
static bool leads_outside(const char *path, const char *dir)
{
	return strstr(path, "/../") && file_exists(dir) && !path_resolves_within(dir, path);
}

/*
 * Rewrites the path in the JSON field 'name', replacing 'old_dir' with the current client
 * directory. If 'is_input' is true, the path is rewritten only if the file exists in the new
 * location or is pending. Returns false if memory runs out.
 */
static bool relocate_path(const struct config *config, const char *old_dir, struct json *object,
    const char *name, bool is_input)
{
	const char *old_path = config_text(object, name);
	const char *rest = relative_path(old_path, old_dir);
	char *path = rest ? path_join(config->client_dir, rest) : NULL;
	bool ok = !rest || path;

	if (path && !leads_outside(old_path, old_dir) &&
	    (!is_input || file_exists(path) || is_pending(config, old_path)))
		ok = json_set_text(object, name, path);
	free(path);
	return ok;
}

static bool relocate_all(struct config *config, const char *old_dir)
{
	struct json *clusters = json_member_mutable(config->root, "clusters");
	bool ok = relocate_path(
	    config, old_dir, json_member_mutable(config->root, "logging"), "log_file", false);

	for (size_t i = 0; i < json_count(clusters); i++) {
		struct json *cluster = json_member_mutable(json_at_mutable(clusters, i), "cluster");

		for (size_t j = 0; ok && j < ARRAY_LENGTH(file_members); j++)
			ok = relocate_path(config, old_dir, cluster, file_members[j], true);
	}
	return ok;
}

static bool is_inside(const char *path, const char *dir)
{
	return relative_path(path, dir) != NULL;
}

/* Returns true if the path must follow a move of 'dir', or could be mistaken for one that must. */
static bool may_follow(const char *path, const char *dir)
{
	return is_inside(path, dir) || client_dir_length(path) > 0;
}

static bool any_path(
    const struct config *config, bool (*test)(const char *path, const char *dir), const char *dir)
{
	for (size_t i = 0; i < config_cluster_count(config); i++) {
		const struct json *cluster = config_cluster(config, i);

		for (size_t j = 0; j < ARRAY_LENGTH(file_members); j++) {
			if (test(config_text(cluster, file_members[j]), dir))
				return true;
		}
	}
	return test(config_log_file(config), dir);
}

int config_follow_move(struct config *config, struct error *err)
{
	const char *old_dir = config_text(config->root, CONFIG_DIRECTORY_MEMBER);
	char inferred[PATH_MAX];

	if (old_dir && old_dir[0] == '\0') {
		old_dir = config->client_dir;
	} else if (!old_dir || old_dir[0] != '/' || !any_path(config, is_inside, old_dir)) {
		/* An earlier release updates the paths after a move, but keeps the old record. */
		json_remove(config->root, CONFIG_DIRECTORY_MEMBER);
		old_dir = infer_old_dir(config, inferred) ? inferred : config->client_dir;
	}
	if (strcmp(old_dir, config->client_dir) != 0 && has_moved(config, old_dir) &&
	    !relocate_all(config, old_dir))
		return error_raise(err, ERR_MEMORY);
	json_remove(config->root, CONFIG_DIRECTORY_MEMBER);
	return 0;
}

/* A file that only the configure tools wrote should look like AWS's wherever possible. */
static bool needs_record(const struct config *config)
{
	const char *log = config_log_file(config);

	if (config_is_shared(config))
		return true;
	/* The default log path already shows the directory. */
	if (relative_path(log, config->client_dir))
		return client_dir_length(log) != strlen(config->client_dir);
	return any_path(config, may_follow, config->client_dir);
}

bool config_record_directory(const struct config *config, struct json *root)
{
	const char *dir = any_path(config, is_inside, config->client_dir) ? config->client_dir : "";

	return !needs_record(config) || json_set_text(root, CONFIG_DIRECTORY_MEMBER, dir);
}

const char *config_default_name(const char *path)
{
	char dir[PATH_MAX];

	if (!get_client_dir(path, dir) || (file_exists_in(dir, "etc") && !is_client_dir(dir)))
		return NULL;
	return path + strlen(dir) + 1;
}
