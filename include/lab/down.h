/* Implements 'localhsm down', which deletes a cluster and its client configuration. */
#ifndef LOCALHSM_LAB_DOWN_H
#define LOCALHSM_LAB_DOWN_H

#include "lab/up.h"
#include "localhsm/estate.h"

/*
 * Describes what lab_down() did. Initialize the struct to zero before use. Each list is a sequence
 * of NUL-terminated strings.
 */
struct down_report {
	/* The cluster's Region. Empty if the cluster had already been deleted. */
	char region[REGION_MAX + 1];
	/* The KMS key store that used the cluster, if any. The key store is not deleted. */
	struct cluster_key_store key_store;
	struct bytes hsms;
	struct bytes backups;  /* IDs of the remaining backups, newest first. */
	struct bytes configs;  /* Paths of the configuration files that listed the cluster. */
	struct bytes ca_files; /* Paths of the CA certificate files that were deleted. */
};
void down_report_done(struct down_report *report);

/*
 * Checks that a cluster can be deleted now, and returns ERR_LAB if it can't. The cluster may be in
 * any Region. If the cluster has already been deleted, the function succeeds and sets *is_deleted
 * to true. lab->config isn't used.
 */
MUST_CHECK int lab_down_check(
    const struct lab *lab, const char *cluster_id, bool *is_deleted, struct error *err);

/*
 * Deletes the cluster and its HSMs, removes the cluster from all client configuration files, and
 * deletes its CA certificate file. If the cluster has already been deleted, only the client files
 * are updated. A failure changes nothing, unless the error message says that the cluster was
 * deleted.
 */
MUST_CHECK int lab_down(
    const struct lab *lab, const char *cluster_id, struct down_report *report, struct error *err);

#endif
