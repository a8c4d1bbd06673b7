/*
 * The lab: makes whole clusters that are ready for use, and whole estates as a document declares
 * them. That takes many steps of the control plane, of a client and on the client host.
 */
#ifndef LOCALHSM_LAB_H
#define LOCALHSM_LAB_H

#include "base/attributes.h"
#include "base/secret.h"
#include "localhsm/estate.h"
#include "localhsm/user.h"

#include <stddef.h>
#include <stdint.h>

struct config;
struct error;
struct file_owner;
struct json;
struct ports;

/* What the lab works on. All borrowed; clusters are those of the estate's region.
 */
struct lab {
	struct estate *estate;
	struct config *config;          /* of the client host, from config_edit */
	const struct file_owner *owner; /* who gets the files on the client host; NULL: the user */
	const struct ports *ports;      /* for progress and interrupts */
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
};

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

/*
 * An estate as a document declares it: clusters, and the users, keys and quorum values in them;
 * KMS keys and key stores. share/estate.schema.json describes the document.
 */
struct lab_plan;

/* The value of an environment variable, as getenv returns it; NULL: there is none. */
typedef char *lab_variable_fn(const char *name);

/*
 * Reads a document and checks everything that can be checked without the estate. variable is for
 * members such as password-env; NULL: there are no variables. Errors are ERR_LAB, with the path,
 * the line and the member, and ERR_FILE_READ. The path "-" is standard input. The caller
 * frees *plan.
 */
MUST_CHECK int lab_plan_read(
    const char *path, lab_variable_fn *variable, struct lab_plan **plan, struct error *err);
/* What errors call the document at that path. */
const char *lab_plan_name(const char *path);
/*
 * As lab_plan_read, for a document that the caller has made: errors have the member, but no path
 * and line. Takes the document over, and frees it on failure.
 */
MUST_CHECK int lab_plan_take(
    struct json *document, lab_variable_fn *variable, struct lab_plan **plan, struct error *err);
void lab_plan_free(struct lab_plan *plan); /* takes NULL; wipes passwords */

enum lab_action {
	LAB_UNCHANGED,
	LAB_CREATED,
	LAB_CHANGED,
	LAB_REMADE,  /* created in place of a cluster that was never finished */
	LAB_UNTRIED, /* unchanged; a password, or the state of a KMS key, could not be tested */
};
enum lab_kind {
	LAB_CLUSTER,
	LAB_USER,
	LAB_KEY,
	LAB_KEY_PAIR,
	LAB_QUORUM_VALUE,
	LAB_KEY_STORE,
	LAB_KMS_KEY,
};

/* What was done, also if lab_apply failed halfway. Texts belong to the plan. */
struct lab_report {
	size_t created, changed, unchanged; /* remade items are created, untried ones unchanged */
	size_t removed;                     /* clusters that were never finished */
	struct lab_item {
		const char *cluster; /* NULL for a KMS key outside a key store */
		enum lab_kind kind;
		const char *name;
		enum lab_action action;
	} * items; /* one for everything that the document declares, in the order of the work */
	size_t n_items;
	struct lab_named_cluster {
		const char *name, *cluster_id; /* "": it was not made */
	} * clusters;                          /* in the order of the document */
	size_t n_clusters;
	/* Both are NULL unless the document has the member kms. */
	struct lab_key_store {
		const char *name, *id;
	} * key_stores;
	struct lab_kms_key {
		const char *alias, *id, *arn;
	} * kms_keys;
	size_t n_key_stores, n_kms_keys;
};
#define LAB_REPORT_INIT                                                                            \
	{                                                                                          \
		.n_items = 0                                                                       \
	}
void lab_report_done(struct lab_report *report);

/*
 * Makes and changes what the estate lacks of the plan. Differences that cannot be changed are
 * ERR_LAB, with the member, before anything is done. If a later step fails, or ERR_INTERRUPTED ends
 * the work, what was done before stays, and the report says what that is. The report must be
 * initialised, and is freed by the caller in any case. A plan can be applied once: read it again
 * for another time.
 */
MUST_CHECK int lab_apply(
    const struct lab *lab, struct lab_plan *plan, struct lab_report *report, struct error *err);

#endif
