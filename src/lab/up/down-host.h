/*
 * Removes a cluster from the client configuration files in two steps. Call host_change_draft()
 * before deleting the cluster, and host_change_install() afterward.
 */
#ifndef LOCALHSM_LAB_DOWN_HOST_H
#define LOCALHSM_LAB_DOWN_HOST_H

#include "lab/down.h"
#include "lab/up/tools.h"

/*
 * The pending changes that remove a cluster from the client configuration files. The caller sets
 * 'lab' and 'cluster_id', and initializes the other fields to zero.
 */
struct host_change {
	const struct lab *lab;
	const char *cluster_id;
	struct config_change {
		struct bytes path, text;
		/* The temporary file with the new contents, or NULL if nothing changes. */
		struct file_draft *draft;
	} files[LAB_TOOLS + 1];
	bool used_default_ca;
};

/*
 * Writes the updated client configurations to temporary files. Call this before deleting the
 * cluster's HSMs, because some configurations identify the cluster only by an HSM's IP address.
 */
MUST_CHECK int host_change_draft(struct host_change *change, struct error *err);
/*
 * Replaces the client configuration files with the temporary files from host_change_draft(). Then
 * deletes the CA certificate files that are no longer needed.
 */
MUST_CHECK int host_change_install(
    struct host_change *change, struct down_report *report, struct error *err);
void host_change_done(struct host_change *change);

#endif
