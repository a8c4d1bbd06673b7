/*
 * The configuration files of Client SDK 3: cloudhsm_client.cfg for key_mgmt_util, and
 * cloudhsm_mgmt_util.cfg. A path under /opt/cloudhsm means the file of the client host, if it has
 * one of that name.
 */
#ifndef LOCALHSM_CONFIG_SDK3_H
#define LOCALHSM_CONFIG_SDK3_H

#include "localhsm/config.h"

#define CONFIG_SDK3_CLIENT "etc/cloudhsm_client.cfg"
#define CONFIG_SDK3_SERVERS "etc/cloudhsm_mgmt_util.cfg"

/*
 * file NULL: reads cloudhsm_client.cfg as one cluster. Without that file, takes the only cluster of
 * cloudhsm-cli. Otherwise reads each enabled server of the file as a cluster of its own. The result
 * must not be saved. ERR_SDK3_CONFIG.
 */
MUST_CHECK int config_load_sdk3(
    const char *client_dir, const char *file, struct config **config, struct error *err);

/* Whether that file of the client host has only CONFIG_PLACEHOLDER, which loading refuses. */
bool config_sdk3_is_template(const char *client_dir, const char *file, bool is_client);

/* What is NULL stays as it is. */
struct sdk3_settings {
	const char *address;        /* for key_mgmt_util */
	const char *const *servers; /* for cloudhsm_mgmt_util */
	size_t n_servers;
	const char *ca_file; /* replaces a default of the client host, not a user's choice */
	const char *certificate, *key; /* of the client, in both files */
};
/* Changes the files that the settings belong to, or none. ERR_SDK3_CONFIG, ERR_CONFIG_WRITE. */
MUST_CHECK int config_write_sdk3(const char *client_dir, const struct sdk3_settings *settings,
    const struct file_owner *owner, struct error *err);
/* The same for a caller that holds the lock of config_edit. */
MUST_CHECK int config_write_sdk3_locked(const char *client_dir,
    const struct sdk3_settings *settings, const struct file_owner *owner, struct error *err);

/* Whether a server is to be removed. */
typedef bool sdk3_server_fn(const void *context, const char *hostname);
/*
 * As config_draft, for the file at path without some servers. The last one becomes
 * CONFIG_PLACEHOLDER. *draft stays NULL if the file has none of them.
 */
MUST_CHECK int config_draft_sdk3_without(const char *path, bool is_client, sdk3_server_fn *is_gone,
    const void *context, const struct file_owner *owner, struct bytes *text,
    struct file_draft **draft, struct error *err);

#endif
