/*
 * Declares the internal functions for creating and deleting clusters.
 *
 * A struct cluster_job holds the state of one operation. cluster.c describes the steps that create
 * a cluster, client.c adds the cluster to the client configuration, and remove.c deletes a cluster.
 * These files use only the engine's public interfaces, and never access the database directly.
 */
#ifndef LOCALHSM_LAB_PRIVATE_H
#define LOCALHSM_LAB_PRIVATE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "lab/up.h"

struct config;
struct error;
struct file_draft;

/* The state of a cluster that is being created, changed, or deleted. */
struct cluster_job {
	const struct lab *lab;
	/* The parameters for a new cluster, or NULL if the cluster isn't being created. */
	const struct lab_cluster_request *request;
	/* The cluster's ID, or NULL if the cluster hasn't been created yet. */
	const char *cluster_id;
	/* The ID or ARN of the backup that the cluster is created from, or NULL. */
	const char *backup_id;
	/* The storage for the IDs of a new cluster and a new backup. */
	char fresh_cluster_id[RESOURCE_ID_MAX + 1], fresh_backup_id[RESOURCE_ID_MAX + 1];
	struct bytes config_text;
	/* The temporary file with the new client configuration, or NULL. */
	struct file_draft *config;
	char *ca_file; /* Path of the cluster's CA file, or NULL if it hasn't been written yet. */
	/* True if the cluster is, or will become, the first entry in the client configuration. */
	bool is_first;
};

/* Looks up the job's cluster. The caller must free *cluster with cluster_view_done(). */
MUST_CHECK int job_describe(
    const struct cluster_job *job, struct cluster_view *cluster, struct error *err);

/* client.c */
/* Writes the cluster's CA certificate file, and stores its path in job->ca_file. */
MUST_CHECK int job_write_ca_file(struct cluster_job *job, struct error *err);
/*
 * Adds the cluster to 'config' without saving the file. If 'only' is true, the cluster replaces the
 * currently configured cluster.
 */
MUST_CHECK int job_configure(
    const struct cluster_job *job, struct config *config, bool only, struct error *err);
/*
 * Appends the configure-cli command that adds the cluster to the client configuration. The command
 * is escaped so that a message can show it inside single quotes.
 */
void job_append_configure_command(const struct cluster_job *job, struct bytes *command);
/*
 * Removes a cluster from the client configuration and saves the file. Does nothing if the cluster
 * isn't configured.
 */
MUST_CHECK int lab_forget_cluster(const struct lab *lab, const char *cluster_id, struct error *err);

/* clone.c */
/*
 * Backs up the request's source cluster, copies the backup to the job's Region if necessary, and
 * sets job->backup_id. The caller must have turned off the simulated delays.
 */
MUST_CHECK int job_back_up_source(struct cluster_job *job, struct error *err);

/* remove.c */
/*
 * Deletes the cluster's HSMs and then the cluster. The caller must have started a transaction, and
 * must have turned off the simulated delays with estate_skip_lag().
 */
MUST_CHECK int job_delete_cluster(const struct cluster_job *job, struct error *err);

/* quota.c */
/*
 * Checks that the service quotas allow another cluster with 'hsms' HSMs, so that its creation won't
 * fail partway. If a quota is too low, returns ERR_LAB with a message that explains how to raise
 * it.
 */
MUST_CHECK int lab_check_quotas(struct estate *estate, uint64_t hsms, struct error *err);

#endif
