/*
 * Updates the paths in a client configuration after its directory has moved, for example because a
 * volume is mounted in a different place. The configuration contains absolute paths, so we infer
 * the old directory from the paths of the CA file and the log file.
 */
#include "localhsm/config.h"

#include "base/error.h"
#include "base/files.h"
#include "config/private.h"
#include "json/json.h"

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

/*
 * Looks for a CA or log file path that still points to a previous location of the client directory.
 * Returns NULL if there is none. Also returns NULL if any CA or log file path points to the current
 * client directory, which shows that the directory has not moved.
 */
static const char *find_old_path(const struct config *config)
{
	const char *log = config_log_file(config);
	const char *old = client_dir_length(log) > 0 ? log : NULL;

	if (relative_path(log, config->client_dir))
		return NULL;
	for (size_t i = 0; i < config_cluster_count(config); i++) {
		const char *ca_file = config_text(config_cluster(config, i), "hsm_ca_file");

		if (relative_path(ca_file, config->client_dir))
			return NULL;
		if (!old && client_dir_length(ca_file) > 0)
			old = ca_file;
	}
	return old;
}

/*
 * Returns true if the whole client directory appears to have been moved from 'old_dir'. The user
 * might instead have copied only the configuration file, in which case the paths in that file are
 * still correct.
 */
static bool has_moved(const struct config *config, const char *old_dir)
{
	char *etc = path_join(old_dir, "etc");
	bool is_gone = etc && !file_exists(etc);

	free(etc);
	return is_gone || config_is_shared(config) || !file_exists(config_ca_file(config, 0));
}

/*
 * Rewrites the path in the JSON field 'name', replacing 'old_dir' with the current client
 * directory. If 'is_input' is true, the path is rewritten only if the file exists in the new
 * location. Returns false if memory runs out.
 */
static bool relocate_path(const struct config *config, const char *old_dir, struct json *object,
    const char *name, bool is_input)
{
	const char *rest = relative_path(config_text(object, name), old_dir);
	char *path = rest ? path_join(config->client_dir, rest) : NULL;
	bool ok = !rest || path;

	if (path && (!is_input || file_exists(path)))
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

int config_follow_move(struct config *config, struct error *err)
{
	const char *old_path = find_old_path(config);
	char *old_dir;
	bool ok;

	if (!old_path)
		return 0;
	old_dir = strndup(old_path, client_dir_length(old_path));
	ok = old_dir && (!has_moved(config, old_dir) || relocate_all(config, old_dir));
	free(old_dir);
	return ok ? 0 : error_raise(err, ERR_MEMORY);
}

const char *config_moved_name(const char *path)
{
	size_t len = client_dir_length(path);

	return len > 0 && !file_exists(path) ? path + len + 1 : NULL;
}
