/*
 * Internal declarations for the client configuration module.
 *
 * A struct config wraps the parsed JSON of one configuration file. Unknown JSON fields are
 * preserved. Each edit is made on a copy of the JSON tree, and is kept only if the copy passes
 * config_check(), so the tree is always valid.
 *
 * To change a file, call config_edit_for(), the config_set_*() functions, config_save(), and then
 * config_free(). The file is locked from config_edit_for() until config_free().
 */
#ifndef LOCALHSM_CONFIG_PRIVATE_H
#define LOCALHSM_CONFIG_PRIVATE_H

#include "base/attributes.h"

#include <stddef.h>

/*
 * This JSON field marks a cloudhsm-cli configuration file that localhsm generated. Other client
 * programs, such as the PKCS #11 library, may use a marked file if they have no configuration file
 * of their own. Otherwise, each program needs its own file, as on AWS.
 */
#define CONFIG_SHARED_MEMBER "localhsm_shared"
/* This JSON field marks a library's file for which config_has_copied_clusters() is true. */
#define CONFIG_COPIED_MEMBER "localhsm_copied_clusters"
/* This JSON field records the client directory in which the file was saved. */
#define CONFIG_DIRECTORY_MEMBER "localhsm_client_dir"

/* The directory in which AWS installs its client. */
#define SERVICE_PREFIX "/opt/cloudhsm/"

#define HSM_PORT 2223

struct error;
struct file_owner;
struct json;

struct config {
	char *client_dir;    /* Absolute path of the client directory */
	char *path;          /* Path of the configuration file */
	struct json *root;   /* Parsed file contents, already validated by config_check() */
	const char *program; /* Static name of the program, such as CONFIG_CLI */
	int lock;            /* Locked descriptor of the file's directory during an edit, or -1 */
	/*
	 * If the CA file at 'default_ca' doesn't exist, 'other_ca' is used instead. Both paths are
	 * NULL if there is no fallback. See config_set_fallbacks().
	 */
	char *default_ca, *other_ca;
	char *other_log;
	bool is_sdk3;
	bool is_from_code;        /* See config_mark_from_code(). */
	bool has_copied_clusters; /* See config_has_copied_clusters(). */
	bool allows_in_place;     /* See config_allow_in_place(). */
	unsigned minimum_nodes;   /* Client SDK 3's create_object_minimum_nodes, or 0 if not set */
};

/*
 * Creates the client directory and its subdirectories, and locks the configuration against other
 * editors. Call config_free(*lock) to release the lock.
 */
MUST_CHECK int config_lock(const char *client_dir, const struct file_owner *owner,
    struct config **lock, struct error *err);
/*
 * Reads and validates a Client SDK 3 configuration file. Adds the file's servers to 'into', unless
 * 'into' is NULL. The caller must free *root, even on failure.
 */
MUST_CHECK int config_read_sdk3(
    const char *path, bool is_client, struct config *into, struct json **root, struct error *err);

/*
 * Updates the file paths in the configuration if the client directory has moved. Fails only if
 * memory runs out.
 */
MUST_CHECK int config_follow_move(struct config *config, struct error *err);
/*
 * Adds what config_follow_move() needs to 'root', which is the JSON that is about to be saved.
 * Returns false if memory runs out.
 */
bool config_record_directory(const struct config *config, struct json *root);
/*
 * If 'path' is a default CA or log file path in any client directory, including one that has moved
 * away, returns its relative part, such as "etc/customerCA.crt". Otherwise, returns NULL.
 */
const char *config_default_name(const char *path);

/*
 * Validates a parsed configuration file. On failure, returns ERR_CONFIG_INVALID with a message that
 * names the invalid field.
 */
MUST_CHECK int config_check(const struct json *root, const char *path, struct error *err);
/*
 * Returns ERR_CONFIG_INVALID if any cluster has no servers. This is separate from config_check()
 * because configure-cli must still be able to load and repair such a file.
 */
MUST_CHECK int config_check_servers(const struct json *root, const char *path, struct error *err);

/* Identifies a file that has a default location in the client directory. */
enum config_place { CONFIG_FILE, CONFIG_LOG };

/*
 * Returns the default path of a program's configuration or log file, or NULL if memory runs out.
 * The caller must free the path.
 */
char *config_place(const char *client_dir, enum config_place place, const char *program);

/*
 * NULL-terminated lists of the valid values for log_type, log_level, and log_interval. Each list is
 * indexed by the corresponding enum.
 */
extern const char *const config_log_types[];
extern const char *const config_log_levels[];
extern const char *const config_log_intervals[];

/*
 * Returns the log path to use if the default log file isn't writable, or NULL if there is no
 * fallback.
 */
const char *config_other_log(const struct config *config);

/* Returns the "cluster" JSON object at an index, or NULL if the index is out of range. */
const struct json *config_cluster(const struct config *config, size_t cluster);
/*
 * Returns the string value of a JSON field. Returns NULL if 'object' is NULL, or if the field is
 * missing or is not a string.
 */
const char *config_text(const struct json *object, const char *name);

/*
 * Creates an element for the "clusters" JSON array. If 'cluster_id' is NULL, that field is omitted.
 * If 'ca_file' is NULL, it defaults to etc/customerCA.crt in the client directory. Returns NULL if
 * memory runs out.
 */
struct json *config_cluster_new(const struct config *config, const char *cluster_id,
    const char *ca_file, const char *const *hostnames, size_t count);
/*
 * Like config_cluster_new(), but creates the entry for a client that is not configured yet. The
 * entry has one server, whose hostname is CONFIG_PLACEHOLDER.
 */
struct json *config_cluster_template(const struct config *config);
/* Creates a "servers" JSON array. Returns NULL if memory runs out. */
struct json *config_servers_new(const char *const *hostnames, size_t count);

#endif
