/*
 * Makes whole clusters that are ready for use. That takes many steps of the control plane, of a
 * client and on the client host.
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

/* What the lab works on. All borrowed; clusters are those of the estate's region.
 */
struct lab {
	struct estate *estate;
	struct config *config;          /* of the client host, from config_edit */
	const struct file_owner *owner; /* who gets the files on the client host; NULL: the user */
	const struct ports *ports;      /* for progress and interrupts */
	const char *home;               /* the estate's directory, for the keys of users */
};

/* HSMs of a cluster if nobody asks for another number: token keys need two. */
#define LAB_HSMS_DEFAULT 2

struct lab_user {
	char name[USERNAME_MAX + 1];
	struct secret password;
};

/* A cluster to make. All borrowed. */
struct lab_cluster_request {
	const char *hsm_type;
	const char *mode;                    /* NULL: FIPS, or that of the backup */
	const char *source_backup_id;        /* id or ARN; NULL: none */
	uint64_t hsms;                       /* 1 or more */
	const struct secret *password;       /* of the first admin; not used with a backup */
	const char *name;                    /* the tag Name; NULL: none */
	const struct lab_user *crypto_users; /* not used with a backup */
	size_t n_crypto_users;
	const char *vpc_id; /* as for network_choose_subnets */
	unsigned admins;    /* admin, admin2, ..., each with a kept key; 0: admin, without one */
	unsigned quorum;    /* of all services; 0: none */
};

/* "admin" for 1, and then "admin2" and so on. */
void lab_admin_name(unsigned number, char name[USERNAME_MAX + 1]);

/*
 * Checks whether the configuration can have one more cluster. lab_make_cluster checks it as well:
 * this is for a caller that would make an estate first. Errors as config_add_cluster.
 */
MUST_CHECK int lab_check_config(const struct config *config, struct error *err);

/*
 * Makes the cluster with its HSMs and a CA, initialises and activates it (unless it comes from a
 * backup), and adds it to the configuration of the client host, which is saved. If a step fails,
 * nothing is left of the cluster. *cluster is the caller's, to be freed with cluster_view_done.
 */
MUST_CHECK int lab_make_cluster(const struct lab *lab, const struct lab_cluster_request *request,
    struct cluster_view *cluster, struct error *err);

/* Adds HSMs to a cluster that has `present` of them until it has `wanted`, in one zone after the
 * other. */
MUST_CHECK int lab_add_hsms(const struct lab *lab, const char *cluster_id, uint64_t present,
    uint64_t wanted, struct error *err);

/*
 * Deletes a cluster that was never active with its HSMs, without a backup, and removes it from the
 * configuration of the client host.
 */
MUST_CHECK int lab_remove_cluster(const struct lab *lab, const char *cluster_id, struct error *err);

/* The id of a configured cluster, looked up by its addresses if need be; "" if that finds none. */
MUST_CHECK int lab_identify(const struct lab *lab, const struct config *config, size_t cluster,
    char id[RESOURCE_ID_MAX + 1], struct error *err);
/* Whether the cluster is initialized, and has an HSM to connect to. */
bool lab_can_enter(const struct cluster_view *cluster);
/*
 * Adds a cluster that has been active to the configuration in memory, which the caller saves, and
 * writes its CA file. The caller frees *ca_file, the path; it is NULL if the configuration had the
 * cluster already.
 */
MUST_CHECK int lab_enter_cluster(
    const struct lab *lab, const char *cluster_id, char **ca_file, struct error *err);

/*
 * The same, and repairs a cluster that the configuration has: a standard CA file that is missing or
 * wrong, or addresses none of which is the cluster's. Sets *is_changed if there was anything to do.
 * The caller frees *ca_file, the path of a file that was written or NULL, also after a failure.
 */
MUST_CHECK int lab_join_cluster(const struct lab *lab, const struct cluster_view *cluster,
    bool *is_changed, char **ca_file, struct error *err);

/*
 * Writes the CA file of a cluster that the configuration does not have, beside those of others. The
 * caller frees the path.
 */
MUST_CHECK int lab_write_ca_file(
    const struct lab *lab, const char *cluster_id, char **ca_file, struct error *err);

#endif
