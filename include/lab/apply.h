/*
 * An estate as a document declares it: clusters, and the users, keys and quorum values in them;
 * networks; KMS keys and key stores. share/estate.schema.json describes the document.
 */
#ifndef LOCALHSM_LAB_APPLY_H
#define LOCALHSM_LAB_APPLY_H

#include "base/pool.h"
#include "lab/up.h"

struct json;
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
	LAB_SUBNET,
	LAB_SECURITY_GROUP,
};

/* What was done, also if lab_apply failed halfway. Texts belong to the plan. */
struct lab_report {
	struct pool pool;
	size_t created, changed, unchanged; /* remade items are created, untried ones unchanged */
	size_t removed;                     /* clusters that were never finished */
	struct lab_item {
		const char *cluster; /* NULL for networks, and for a KMS key outside a key store */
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
