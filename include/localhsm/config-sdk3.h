/*
 * Reads and writes the Client SDK 3 configuration files: cloudhsm_client.cfg for key_mgmt_util, and
 * cloudhsm_mgmt_util.cfg for cloudhsm_mgmt_util.
 *
 * A path under /opt/cloudhsm is redirected to the client directory if that directory contains a
 * file with the same relative path.
 */
#ifndef LOCALHSM_CONFIG_SDK3_H
#define LOCALHSM_CONFIG_SDK3_H

#include "localhsm/config.h"

#define CONFIG_SDK3_CLIENT "etc/cloudhsm_client.cfg"
#define CONFIG_SDK3_SERVERS "etc/cloudhsm_mgmt_util.cfg"

/*
 * Loads a Client SDK 3 configuration. The result is for reading only, so don't save it. Returns
 * ERR_SDK3_CONFIG if the file can't be used.
 *
 * If 'file' is NULL, cloudhsm_client.cfg is read as a single cluster. If that file doesn't exist
 * either, the cloudhsm-cli configuration is used, provided that it has exactly one cluster. If
 * 'file' is not NULL, each enabled server in the file becomes a separate cluster.
 */
MUST_CHECK int config_load_sdk3(
    const char *client_dir, const char *file, struct config **config, struct error *err);

/*
 * Returns true if the file's only server address is CONFIG_PLACEHOLDER. config_load_sdk3() rejects
 * such a file.
 */
bool config_sdk3_is_template(const char *client_dir, const char *file, bool is_client);

/* The settings for config_write_sdk3() to change. A NULL field leaves its setting unchanged. */
struct sdk3_settings {
	const char *address;        /* HSM address for key_mgmt_util */
	const char *const *servers; /* HSM addresses for cloudhsm_mgmt_util */
	size_t n_servers;
	/*
	 * Path of the CA certificate. It replaces a default path, but never a path that the user
	 * chose.
	 */
	const char *ca_file;
	/* Paths of the client certificate and its private key, which are written to both files. */
	const char *certificate, *key;
};
/*
 * Writes the settings to the configuration files that they apply to. Both files are prepared before
 * either one is replaced. Returns ERR_SDK3_CONFIG if an existing file is invalid, or
 * ERR_CONFIG_WRITE if a file can't be written.
 */
MUST_CHECK int config_write_sdk3(const char *client_dir, const struct sdk3_settings *settings,
    const struct file_owner *owner, struct error *err);
/* Like config_write_sdk3(), but the caller must already hold the lock from config_edit(). */
MUST_CHECK int config_write_sdk3_locked(const char *client_dir,
    const struct sdk3_settings *settings, const struct file_owner *owner, struct error *err);

/* Returns true if the server should be removed from the configuration file. */
typedef bool sdk3_server_fn(const void *context, const char *hostname);
/*
 * Like config_draft(), but prepares a copy of the file at 'path' without the servers that 'is_gone'
 * selects. The last remaining server is replaced with CONFIG_PLACEHOLDER instead of being removed.
 * Leaves *draft unchanged if no server is selected.
 */
MUST_CHECK int config_draft_sdk3_without(const char *path, bool is_client, sdk3_server_fn *is_gone,
    const void *context, const struct file_owner *owner, struct bytes *text,
    struct file_draft **draft, struct error *err);

#endif
