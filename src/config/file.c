/* The configuration file as a whole: read, made from the shipped template, written. */
#include "localhsm/config.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/locks.h"
#include "config/private.h"
#include "json/json.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONFIG_SIZE_MAX (1024U * 1024U)
#define FILE_MODE (0600 | FILE_KEEP_ACCESS)
#define INDENT 2
#define REASON_MAX 256
#define LOCK_WAIT_MS 30000

static const char default_ca_file[] = CONFIG_CA_FILE;

/* A configuration that knows where it lies and holds nothing yet; file NULL: where it is by
 * default.
 */
static int config_at(const char *program, const char *client_dir, const char *file,
    struct config **config, struct error *err)
{
	struct config *made = calloc(1, sizeof(*made));

	if (!made)
		return error_raise(err, ERR_MEMORY);
	made->lock = -1;
	made->program = program;
	made->client_dir = path_absolute(client_dir);
	if (!made->client_dir) {
		int number = errno;

		config_free(made);
		return number == ENOMEM
			   ? error_raise(err, ERR_MEMORY)
			   : error_raise(err, ERR_HOME_UNUSABLE, client_dir, strerror(number));
	}
	made->path =
	    file ? path_absolute(file) : config_place(made->client_dir, CONFIG_FILE, program);
	if (!made->path) {
		config_free(made);
		return error_raise(err, ERR_MEMORY);
	}
	*config = made;
	return 0;
}

void config_free(struct config *config)
{
	if (!config)
		return;
	if (config->lock >= 0)
		close(config->lock);
	json_free(config->root);
	free(config->path);
	free(config->client_dir);
	free(config->default_ca);
	free(config->other_ca);
	free(config->other_log);
	free(config);
}

static int read_text(const struct config *config, struct bytes *text, struct error *err)
{
	const char *path = config->path;
	size_t len = strlen(config->client_dir);
	struct error cause = ERROR_INIT;
	struct stat status;

	if (stat(path, &status) != 0) {
		/* Another user's client host: to configure it, as ERR_CONFIG_MISSING advises,
		 * fails, too. */
		if (errno == EACCES && strncmp(path, config->client_dir, len) == 0)
			return directory_refuse(err, config->client_dir, errno);
	} else if (status.st_size > (off_t)CONFIG_SIZE_MAX) {
		return error_raise(err, ERR_CONFIG_INVALID, path, "the file is larger than 1 MiB");
	}
	if (file_read_regular(path, CONFIG_SIZE_MAX, text, &cause) == 0)
		return 0;
	if (cause.code == ERR_FILE_READ)
		return error_raise(err, ERR_CONFIG_MISSING, path, error_reason(&cause, path).text);
	return error_raise(err, cause.code);
}

static int read_tree(struct config *config, struct error *err)
{
	struct bytes text = BYTES_INIT;
	char reason[REASON_MAX] = "";
	int rc = read_text(config, &text, err);

	if (rc == 0) {
		config->root = json_parse_client_file(text.data, text.len, reason, sizeof(reason));
		if (config->root)
			rc = config_check(config->root, config->path, err);
		else
			rc = error_raise(err, ERR_CONFIG_INVALID, config->path, reason);
	}
	bytes_done(&text);
	return rc;
}

/* A file of the client host itself, not one that a user has named. */
static int read_own_tree(struct config *config, struct error *err)
{
	int rc = read_tree(config, err);

	if (rc != 0)
		return rc;
	config->has_copied_clusters = json_member(config->root, CONFIG_COPIED_MEMBER) != NULL;
	json_remove(config->root, CONFIG_COPIED_MEMBER);
	return config_follow_move(config, err);
}

static int use_template(struct config *config, struct error *err);

/*
 * A program that has no file of its own has cloudhsm-cli's settings, except the log, if 'localhsm
 * up' or 'localhsm join' wrote them. Otherwise, the program isn't configured, as on AWS.
 */
static int borrow(struct config *config, struct error *err)
{
	char *own = config->path;
	char *log = config_place(config->client_dir, CONFIG_LOG, config->program);
	char *other_log = config_place(config->client_dir, CONFIG_LOG, CONFIG_CLI);
	int rc = log && other_log ? 0 : error_raise(err, ERR_MEMORY);

	config->path = config_place(config->client_dir, CONFIG_FILE, CONFIG_CLI);
	if (rc == 0 && !config->path)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = read_own_tree(config, err);
	if (rc == 0 && config_is_shared(config)) {
		config->has_copied_clusters = true;
		json_remove(config->root, CONFIG_SHARED_MEMBER);
	} else if (rc == 0) {
		rc = use_template(config, err);
	}
	if (rc == 0 && strcmp(config_log_file(config), other_log) == 0)
		rc = config_set_logging(config, "log_file", log, err);
	free(config->path);
	free(log);
	free(other_log);
	config->path = own;
	return rc;
}

/* What is there, which may still be of no use to a client. */
static int read_config(const char *program, const char *client_dir, const char *file,
    struct config **config, struct error *err)
{
	struct config *loaded = NULL;
	int rc = config_at(program, client_dir, file, &loaded, err);

	if (rc == 0 && strcmp(program, CONFIG_CLI) != 0 && !file && !file_exists(loaded->path) &&
	    config_exists_for(CONFIG_CLI, loaded->client_dir))
		rc = borrow(loaded, err);
	else if (rc == 0)
		rc = file ? read_tree(loaded, err) : read_own_tree(loaded, err);
	if (rc != 0)
		config_free(loaded);
	else
		*config = loaded;
	return rc;
}

static int load(const char *program, const char *client_dir, const char *file,
    struct config **config, struct error *err)
{
	struct config *loaded = NULL;
	int rc = read_config(program, client_dir, file, &loaded, err);

	if (rc != 0)
		return rc;
	assert(loaded);
	rc = config_check_servers(loaded->root, loaded->path, err);
	if (rc != 0)
		config_free(loaded);
	else
		*config = loaded;
	return rc;
}

int config_load(const char *client_dir, struct config **config, struct error *err)
{
	return load(CONFIG_CLI, client_dir, NULL, config, err);
}

int config_load_for(
    const char *program, const char *client_dir, struct config **config, struct error *err)
{
	return load(program, client_dir, NULL, config, err);
}

int config_load_file(
    const char *client_dir, const char *file, struct config **config, struct error *err)
{
	struct error cause = ERROR_INIT;
	struct bytes text = BYTES_INIT;
	int rc;

	/* Who named the file is not helped by what makes the one of this client host. */
	rc = file_read_regular(file, CONFIG_SIZE_MAX, &text, &cause);
	bytes_done(&text);
	if (rc == ERR_FILE_READ)
		return error_raise(err, ERR_CONFIG_NAMED, file, error_reason(&cause, file).text);
	return load(CONFIG_CLI, client_dir, file, config, err);
}

/* The path below the client's directory as a JSON string; NULL when memory runs out. */
static struct json *path_below(const struct config *config, const char *name)
{
	char *path = path_join(config->client_dir, name);
	struct json *text = path ? json_new_string(path) : NULL;

	free(path);
	return text;
}

static struct json *server_new(const char *hostname)
{
	struct json *server = json_new_object();

	if (!server)
		return NULL;
	if (json_set_text(server, "hostname", hostname) &&
	    json_set(server, "port", json_new_number(HSM_PORT)) &&
	    json_set(server, "enable", json_new_bool(true)))
		return server;
	json_free(server);
	return NULL;
}

struct json *config_servers_new(const char *const *hostnames, size_t count)
{
	struct json *servers = json_new_array();

	for (size_t i = 0; servers && i < count; i++) {
		if (!json_append(servers, server_new(hostnames[i]))) {
			json_free(servers);
			return NULL;
		}
	}
	return servers;
}

struct json *config_cluster_new(const struct config *config, const char *cluster_id,
    const char *ca_file, const char *const *hostnames, size_t count)
{
	struct json *entry = json_new_object(), *cluster = json_new_object();
	struct json *ca = ca_file ? json_new_string(ca_file) : path_below(config, default_ca_file);

	if (!entry || !cluster) {
		json_free(ca);
		goto fail;
	}
	if (!json_set(cluster, "hsm_ca_file", ca) ||
	    (cluster_id && !json_set_text(cluster, "cluster_id", cluster_id)) ||
	    !json_set(cluster, "servers", config_servers_new(hostnames, count)))
		goto fail;
	/* The real tool writes "hsm1" for every type of HSM. */
	if (!json_set_text(entry, "type", "hsm1"))
		goto fail;
	if (!json_set(entry, "cluster", cluster)) {
		cluster = NULL;
		goto fail;
	}
	return entry;
fail:
	json_free(cluster);
	json_free(entry);
	return NULL;
}

struct json *config_cluster_template(const struct config *config)
{
	const char *placeholder = CONFIG_PLACEHOLDER;

	return config_cluster_new(config, NULL, NULL, &placeholder, 1);
}

static bool set_template_clusters(struct config *config)
{
	struct json *clusters = json_new_array();

	if (clusters && json_append(clusters, config_cluster_template(config)))
		return json_set(config->root, "clusters", clusters);
	json_free(clusters);
	return false;
}

static bool set_template_logging(struct config *config)
{
	struct json *logging = json_new_object();

	char *file = config_place(config->client_dir, CONFIG_LOG, config->program);
	bool begun = logging && file && json_set_text(logging, "log_type", "file") &&
		     json_set_text(logging, "log_file", file);

	free(file);
	if (begun && json_set_text(logging, "log_level", "info") &&
	    json_set_text(logging, "log_interval", "daily"))
		return json_set(config->root, "logging", logging);
	json_free(logging);
	return false;
}

/* Replaces all settings with those of the shipped template. */
static int use_template(struct config *config, struct error *err)
{
	json_free(config->root);
	config->root = json_new_object();
	if (config->root && set_template_clusters(config) && set_template_logging(config))
		return 0;
	return error_raise(err, ERR_MEMORY);
}

int config_new_for(
    const char *program, const char *client_dir, struct config **config, struct error *err)
{
	struct config *made = NULL;
	int rc = config_at(program, client_dir, NULL, &made, err);

	if (rc != 0 || !made)
		return rc;
	rc = use_template(made, err);
	if (rc != 0)
		config_free(made);
	else
		*config = made;
	return rc;
}

int config_new(const char *client_dir, struct config **config, struct error *err)
{
	return config_new_for(CONFIG_CLI, client_dir, config, err);
}

static int make_directories(
    const struct config *config, const struct file_owner *owner, struct error *err)
{
	static const char *const names[] = {"etc", "run"};
	int rc = 0;

	for (size_t i = 0; i < ARRAY_LENGTH(names) && rc == 0; i++) {
		char *path = path_join(config->client_dir, names[i]);

		rc = path ? directory_make(path, owner, err) : error_raise(err, ERR_MEMORY);
		free(path);
	}
	return rc;
}

/* What the file is to hold. */
static int print(const struct config *config, struct bytes *text, struct error *err)
{
	struct json *root = json_copy(config->root);
	bool is_whole = root && config_record_directory(config, root);

	if (is_whole && config->has_copied_clusters && config_cluster_count(config) > 1)
		is_whole = json_set(root, CONFIG_COPIED_MEMBER, json_new_bool(true));
	if (is_whole)
		json_print(root, INDENT, text);
	json_free(root);
	bytes_append_char(text, '\n');
	return !is_whole || bytes_failed(text) ? error_raise(err, ERR_MEMORY) : 0;
}

static int explain(const struct config *config, const struct error *cause, struct error *err)
{
	return cause->code == ERR_FILE_WRITE ? error_raise(err, ERR_CONFIG_WRITE, config->path,
						   error_reason(cause, config->path).text)
					     : error_raise(err, cause->code);
}

void config_allow_in_place(struct config *config)
{
	config->allows_in_place = true;
}

int config_save(const struct config *config, const struct file_owner *owner, struct error *err)
{
	const mode_t mode = FILE_MODE | (config->allows_in_place ? FILE_ALLOW_IN_PLACE : 0);
	struct error cause = ERROR_INIT;
	struct bytes text = BYTES_INIT;
	int rc = make_directories(config, owner, err);

	if (rc == 0)
		rc = print(config, &text, err);
	if (rc == 0 && file_write(config->path, text.data, text.len, mode, owner, &cause) != 0)
		rc = explain(config, &cause, err);
	bytes_done(&text);
	return rc;
}

int config_draft(const struct config *config, const struct file_owner *owner, struct bytes *text,
    struct file_draft **draft, struct error *err)
{
	struct error cause = ERROR_INIT;
	int rc = make_directories(config, owner, err);

	if (rc == 0)
		rc = print(config, text, err);
	if (rc == 0 && file_draft_make(config->path, text->data, text->len, FILE_MODE, owner, draft,
			   &cause) != 0)
		rc = explain(config, &cause, err);
	return rc;
}

static int lock_directory(const char *client_dir, int *lock, struct error *err)
{
	char *path = path_join(client_dir, "etc");
	struct deadline deadline = deadline_after(LOCK_WAIT_MS);
	char reason[REASON_MAX];
	int number = 0;

	if (!path)
		return error_raise(err, ERR_MEMORY);
	*lock = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	number = *lock < 0 ? errno : lock_file(*lock, &deadline);
	free(path);
	if (number == 0)
		return 0;
	if (number == EWOULDBLOCK)
		(void)snprintf(reason, sizeof(reason), "%s is currently editing the configuration",
		    lock_holder(*lock, 0).name);
	if (*lock >= 0)
		close(*lock);
	return error_raise(err, ERR_CONFIG_WRITE, client_dir,
	    number == EWOULDBLOCK ? reason : strerror(number));
}

int config_lock(
    const char *client_dir, const struct file_owner *owner, struct config **lock, struct error *err)
{
	struct config *made = NULL;
	int fd = -1, rc = config_at(CONFIG_CLI, client_dir, NULL, &made, err);

	if (rc != 0 || !made)
		return rc;
	rc = make_directories(made, owner, err);
	if (rc == 0)
		rc = lock_directory(made->client_dir, &fd, err);
	if (rc != 0) {
		config_free(made);
		return rc;
	}
	made->lock = fd;
	*lock = made;
	return 0;
}

/* Whether there is something to begin with: the program's own file, or cloudhsm-cli's. */
static bool has_settings(const struct config *config)
{
	return file_exists(config->path) ||
	       config_state_at(config->client_dir) == CONFIG_CONFIGURED;
}

int config_edit_for(const char *program, const char *client_dir, const struct file_owner *owner,
    struct config **config, struct error *err)
{
	struct config *template = NULL;
	int lock = -1;
	int rc = config_new_for(program, client_dir, &template, err);

	if (rc != 0 || !template)
		return rc;
	rc = make_directories(template, owner, err);
	if (rc == 0)
		rc = lock_directory(template->client_dir, &lock, err);
	if (rc == 0 && has_settings(template)) {
		rc = read_config(program, client_dir, NULL, config, err);
		if (rc != 0)
			close(lock);
	} else if (rc == 0) {
		*config = template;
		template = NULL;
	}
	if (rc == 0)
		(*config)->lock = lock;
	config_free(template);
	return rc;
}
