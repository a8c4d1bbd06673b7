/*
 * On AWS, Client SDK 3's daemon saves the addresses of all HSMs in the file cluster.info, so
 * key_mgmt_util outlives the one HSM that 'configure -a' names. localhsm has no daemon, so its
 * tools maintain that file. The file is only a cache: if it is missing, damaged, or unwritable, the
 * configured address still works.
 *
 * Call cluster_info_apply() outside a transaction, and at most once for each configuration that
 * config_load_sdk3() has loaded from cloudhsm_client.cfg.
 */
#ifndef LOCALHSM_CLUSTER_INFO_H
#define LOCALHSM_CLUSTER_INFO_H

#include "base/attributes.h"

#define CLUSTER_INFO_FILE "etc/cluster.info"

struct config;
struct error;
struct file_owner;
struct store;

enum cluster_info_use {
	CLUSTER_INFO_READ,
	CLUSTER_INFO_UPDATE, /* Also saves the cluster's current addresses. */
	/* Saves the addresses of the configured HSM's cluster, whichever cluster the file names. */
	CLUSTER_INFO_REPLACE,
};

/*
 * If the configured HSM or a remembered one responds, replaces the address in 'config' with that
 * HSM's address. A new file belongs to 'owner', which may be NULL.
 */
MUST_CHECK int cluster_info_apply(struct store *store, struct config *config,
    enum cluster_info_use use, const struct file_owner *owner, struct error *err);
/* Deletes the file if it describes this cluster. */
void cluster_info_forget(const char *client_dir, const char *cluster_id);

#endif
