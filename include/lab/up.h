/*
 * Creates ready-to-use clusters. These functions combine the control plane calls, HSM commands, and
 * client configuration that an operator would otherwise handle one at a time.
 */
#ifndef LOCALHSM_LAB_UP_H
#define LOCALHSM_LAB_UP_H

#include "base/attributes.h"
#include "base/secret.h"
#include "localhsm/estate.h"
#include "localhsm/user.h"

#include <stddef.h>
#include <stdint.h>

struct config;
struct error;
struct file_owner;
struct ports;
struct renewal;

/*
 * The context for creating and deleting clusters. The struct doesn't own any of its pointers.
 * Operations apply to the Region that is selected in 'estate'.
 */
struct lab {
	struct estate *estate;
	struct config *config; /* The client configuration, opened with config_edit_for(). */
	/* The owner of new client files, or NULL for the current user. */
	const struct file_owner *owner;
	const struct ports *ports; /* Callbacks for reporting progress and detecting interrupts. */
	/* The directory of the estate, where users' signing keys are saved. */
	const char *home;
	const struct renewal *renewal; /* The renewal that the command has begun, or NULL. */
};

/*
 * A new cluster has two HSMs by default, because clients refuse to use a token key that exists on
 * only one HSM.
 */
#define LAB_HSMS_DEFAULT 2

struct lab_user {
	char name[USERNAME_MAX + 1];
	struct secret password;
};

/* The parameters for a new cluster. The struct doesn't own any of its pointers. */
struct lab_cluster_request {
	const char *hsm_type;
	/* If NULL, the cluster uses the backup's mode, or FIPS if there is no backup. */
	const char *mode;
	const char *source_backup_id; /* The ID or ARN of the backup to restore, or NULL. */
	/*
	 * The ID of a cluster in any Region, or NULL. That cluster is backed up, and the backup is
	 * restored as if it were 'source_backup_id'.
	 */
	const char *source_cluster_id;
	uint64_t hsms; /* Number of HSMs to create. Must be at least 1. */
	/* The first admin's password. Ignored when restoring a backup. */
	const struct secret *password;
	const char *name; /* The value of the Name tag, or NULL for no tag. */
	/* The crypto users to create. Ignored when restoring a backup. */
	const struct lab_user *crypto_users;
	size_t n_crypto_users;
	/*
	 * The VPC in which to create the cluster, or NULL to let network_choose_subnets() choose.
	 */
	const char *vpc_id;
	/*
	 * Number of admins to create, each with a saved signing key. If 0, a single admin is
	 * created without a signing key.
	 */
	unsigned admins;
	/* Number of approvals that every quorum service requires, or 0 if none are required. */
	unsigned quorum;
	/*
	 * If not NULL, this function runs last in the transaction that creates the cluster, when
	 * lab->config already has the cluster. If the function fails, no cluster is created.
	 */
	int (*finish)(void *context, const char *cluster_id, struct error *err);
	void *context; /* The first argument of 'finish'. */
};

/* Generates the username of the nth admin: "admin", "admin2", "admin3", and so on. */
void lab_admin_name(unsigned number, char name[USERNAME_MAX + 1]);

/*
 * Checks that another cluster can be added to the client configuration. Returns the same errors as
 * config_add_cluster(). lab_make_cluster() performs this check too. Call this function to detect
 * the problem earlier, before the estate is created.
 */
MUST_CHECK int lab_check_config(const struct config *config, struct error *err);

/*
 * Creates a cluster and its HSMs, adds the cluster to the client configuration, and saves the
 * configuration. Unless the cluster is restored from a backup, also generates a CA, and initializes
 * and activates the cluster.
 *
 * If a step fails, no cluster is created, unless the error message says otherwise. On success, the
 * caller must free *cluster with cluster_view_done().
 */
MUST_CHECK int lab_make_cluster(const struct lab *lab, const struct lab_cluster_request *request,
    struct cluster_view *cluster, struct error *err);

/*
 * Describes a cluster in any Region, and sets *regional to the handle for that Region. Returns
 * ERR_LAB if there is no such cluster. The caller must free *cluster with cluster_view_done().
 */
MUST_CHECK int lab_describe_cluster(struct estate *estate, const char *cluster_id,
    struct estate **regional, struct cluster_view *cluster, struct error *err);

/*
 * Adds HSMs to a cluster to increase their number from 'present' to 'wanted'. Each HSM is
 * created in the Availability Zone that has the fewest working HSMs.
 */
MUST_CHECK int lab_add_hsms(const struct lab *lab, const char *cluster_id, uint64_t present,
    uint64_t wanted, struct error *err);

/*
 * Deletes an unfinished cluster and its HSMs, and removes the cluster from the client
 * configuration. No backup is created for a cluster that was never activated.
 */
MUST_CHECK int lab_remove_cluster(const struct lab *lab, const char *cluster_id, struct error *err);

/*
 * Finds the cluster ID for entry number 'cluster' in the client configuration. If the entry has no
 * ID, the cluster is looked up by the IP addresses of its HSMs. Sets 'id' to an empty string if no
 * cluster matches.
 */
MUST_CHECK int lab_identify(const struct lab *lab, const struct config *config, size_t cluster,
    char id[RESOURCE_ID_MAX + 1], struct error *err);
/* Returns true if clients can connect to the cluster, which must be initialized and have an HSM. */
bool lab_cluster_accepts_clients(const struct cluster_view *cluster);
/* Returns true if entry number 'index' has the IP address of one of the cluster's HSMs. */
bool lab_has_address(const struct config *config, size_t index, const struct cluster_view *cluster);
/*
 * Adds an existing cluster to the in-memory client configuration, and writes the cluster's CA
 * certificate file. The caller must save the configuration.
 *
 * Sets *ca_file to the path of the new file, which the caller must free. If the cluster was already
 * configured, does nothing and sets *ca_file to NULL.
 */
MUST_CHECK int lab_enter_cluster(
    const struct lab *lab, const char *cluster_id, char **ca_file, struct error *err);

/*
 * Works like lab_enter_cluster(), but also repairs the entry of a cluster that is already
 * configured. The entry is repaired if its CA file is missing or wrong, or if none of its IP
 * addresses belongs to the cluster. An existing CA file with a custom name is never replaced.
 *
 * Sets *is_changed to true if anything was changed. Sets *ca_file to the path of the CA file that
 * was written, or to NULL. The caller must free *ca_file, even after a failure.
 */
MUST_CHECK int lab_join_cluster(const struct lab *lab, const struct cluster_view *cluster,
    bool *is_changed, char **ca_file, struct error *err);

/*
 * Sets entry number 'index', which must have a cluster ID, to the addresses of that cluster's HSMs.
 * The entry keeps its other settings. The caller must save the configuration.
 */
MUST_CHECK int lab_update_addresses(
    const struct lab *lab, struct config *config, size_t index, struct error *err);

/*
 * Writes a cluster's CA certificate file without adding the cluster to the configuration. The file
 * name includes the cluster ID. The caller must free the path in *ca_file.
 */
MUST_CHECK int lab_write_ca_file(
    const struct lab *lab, const char *cluster_id, char **ca_file, struct error *err);

#endif
