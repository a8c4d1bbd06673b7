/*
 * Implements 'localhsm apply', which creates the resources that a JSON document declares: clusters
 * with their users, keys, and quorum values, networks, KMS keys, and key stores. The format is
 * described in share/estate.schema.json.
 *
 * Call lab_plan_read() to parse the document into a plan, and then pass the plan to lab_apply().
 */
#ifndef LOCALHSM_LAB_APPLY_H
#define LOCALHSM_LAB_APPLY_H

#include "base/pool.h"
#include "base/reply-node.h"
#include "lab/up.h"

struct json_writer;
struct lab_plan;

/* Returns the value of an environment variable, or NULL if it is not set, as getenv() does. */
typedef char *lab_variable_fn(const char *name);

/*
 * Parses the document at 'path' ("-" for standard input), and performs all validation that doesn't
 * depend on existing resources. The caller must free *plan.
 *
 * The 'variable' callback resolves fields such as "password-env". If the callback is NULL, all
 * environment variables are treated as unset.
 *
 * Returns ERR_FILE_READ if the file is unreadable. Returns ERR_LAB if the document is invalid, with
 * the path, line, and field in the error message.
 */
MUST_CHECK int lab_plan_read(
    const char *path, lab_variable_fn *variable, struct lab_plan **plan, struct error *err);
/* Returns the name that error messages should use for the document at 'path'. */
const char *lab_plan_name(const char *path);
/* Returns the document's top-level Region or its default, or NULL if no resource uses it. */
const char *lab_plan_region(const struct lab_plan *plan);
typedef void lab_warning_fn(void *context, const char *text);
/*
 * Calls 'warn' for each field of the document that is valid but is probably a mistake. The text
 * starts with the line and the field, and has no final period.
 */
void lab_plan_warnings(const struct lab_plan *plan, lab_warning_fn *warn, void *context);
/* Frees a plan and wipes its passwords. Does nothing if 'plan' is NULL. */
void lab_plan_free(struct lab_plan *plan);

enum lab_action {
	LAB_UNCHANGED,
	LAB_CREATED,
	LAB_CHANGED,
	LAB_REMADE, /* A partially created cluster was deleted and created again. */
	/* Nothing changed, but a user's password or a KMS key's state couldn't be verified. */
	LAB_UNTRIED,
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

/*
 * Describes the changes that lab_apply() made, even if it failed partway. The strings point into
 * the plan, so the plan must outlive the report.
 */
struct lab_report {
	struct pool pool;
	/*
	 * The numbers of resources that were created, changed, and left unchanged. A cluster that
	 * was deleted and created again counts as created. A resource whose state couldn't be
	 * verified counts as unchanged.
	 */
	size_t created, changed, unchanged;
	size_t removed;     /* Number of partially created clusters that were deleted. */
	bool exceeds_quota; /* True if lab_apply() failed because of a service quota. */
	struct lab_item {
		/*
		 * The name of the cluster that the resource belongs to. NULL if the resource is a
		 * network, or a KMS key that isn't in a custom key store.
		 */
		const char *cluster;
		enum lab_kind kind;
		const char *name;
		enum lab_action action;
	} *items; /* One item per declared resource, in processing order. */
	size_t n_items;
	struct lab_named_cluster {
		const char *name, *cluster_id; /* The ID is empty if the cluster wasn't created. */
	} *clusters; /* The clusters, in the order in which they are declared. */
	size_t n_clusters;
	/* 'key_stores' and 'kms_keys' are NULL unless the document has a "kms" field. */
	struct lab_key_store {
		const char *name, *id;
	} *key_stores;
	struct lab_kms_key {
		const char *alias, *id, *arn;
	} *kms_keys;
	size_t n_key_stores, n_kms_keys;
	/* The problems that remain, in the same form as the texts of lab_plan_warnings(). */
	const char **warnings;
	size_t n_warnings;
};
void lab_report_done(struct lab_report *report);
/* lab_report_reply declares the JSON fields that lab_report_write_json() adds to an open object. */
extern const struct reply_node lab_report_reply;
void lab_report_write_json(
    struct json_writer *out, const struct lab_report *report, const char *config);

/*
 * Creates and updates resources until they match the plan. A plan can be applied only once.
 *
 * If an existing resource differs in a way that can't be changed, returns ERR_LAB before making any
 * change, except for adding HSMs to a cluster that had no reachable HSM. If a later step fails or
 * is interrupted, the earlier changes are kept and are counted in the report.
 *
 * The caller must initialize 'report' and must free it, even after a failure.
 */
MUST_CHECK int lab_apply(
    const struct lab *lab, struct lab_plan *plan, struct lab_report *report, struct error *err);

#endif
