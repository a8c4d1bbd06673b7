/*
 * Reads and writes the Client SDK 3 configuration files. key_mgmt_util uses cloudhsm_client.cfg,
 * and cloudhsm_mgmt_util uses cloudhsm_mgmt_util.cfg.
 *
 * localhsm's client directory stands in for /opt/cloudhsm. A path under /opt/cloudhsm is redirected
 * to the matching file in the client directory, if that file exists.
 */
#ifndef LOCALHSM_CONFIG_SDK3_H
#define LOCALHSM_CONFIG_SDK3_H

#include "localhsm/config.h"

#define CONFIG_SDK3_CLIENT "etc/cloudhsm_client.cfg"
#define CONFIG_SDK3_SERVERS "etc/cloudhsm_mgmt_util.cfg"

/*
 * Loads a Client SDK 3 configuration. The result is read-only and must not be saved. Returns
 * ERR_SDK3_CONFIG if the file can't be used.
 *
 * If 'file' is specified, each enabled server in that file is treated as a separate cluster.
 *
 * If 'file' is NULL, a single cluster is read from cloudhsm_client.cfg. If cloudhsm_client.cfg
 * doesn't exist, the cloudhsm-cli configuration is used instead, and must list exactly one cluster.
 */
MUST_CHECK int config_load_sdk3(
    const char *client_dir, const char *file, struct config **config, struct error *err);

/*
 * Returns true if a Client SDK 3 configuration file hasn't been set up yet. The only server address
 * in such a file is CONFIG_PLACEHOLDER, and config_load_sdk3() rejects the file.
 */
bool config_sdk3_is_template(const char *client_dir, const char *file, bool is_client);

/* The settings for config_write_sdk3() to change. A NULL field leaves its setting unchanged. */
struct sdk3_settings {
	const char *address;        /* HSM address for key_mgmt_util */
	const char *const *servers; /* HSM addresses for cloudhsm_mgmt_util */
	size_t n_servers;
	/*
	 * Path of the CA certificate. It is written to the configuration file only if the file
	 * still has the default path, so that a custom path is never overwritten.
	 */
	const char *ca_file;
	/*
	 * Paths of the client certificate and its private key. These paths are saved in both SDK 3
	 * configuration files.
	 */
	const char *certificate, *key;
};
/*
 * Saves the settings in the two SDK 3 configuration files. Neither file is replaced until the new
 * versions of both are ready. Returns ERR_SDK3_CONFIG if an existing file is invalid, or
 * ERR_CONFIG_WRITE if a file can't be written.
 */
MUST_CHECK int config_write_sdk3(const char *client_dir, const struct sdk3_settings *settings,
    const struct file_owner *owner, struct error *err);
/*
 * Like config_write_sdk3(), but the caller must already hold the lock from config_edit_for(), and a
 * bind-mounted file can't be written.
 */
MUST_CHECK int config_write_sdk3_locked(const char *client_dir,
    const struct sdk3_settings *settings, const struct file_owner *owner, struct error *err);

/* Returns true if the server should be removed from the configuration file. */
typedef bool sdk3_server_fn(const void *context, const char *hostname);
/*
 * Removes servers from the Client SDK 3 configuration file at 'path'. A server is removed if
 * is_gone() returns true for it. If no servers would remain, one entry is kept with the address
 * CONFIG_PLACEHOLDER.
 *
 * The result is written to a temporary file, *draft, which the caller installs with
 * file_draft_place(). If there is nothing to remove, *draft is left unchanged.
 */
MUST_CHECK int config_draft_sdk3_without(const char *path, bool is_client, sdk3_server_fn *is_gone,
    const void *context, const struct file_owner *owner, struct bytes *text,
    struct file_draft **draft, struct error *err);

#endif
