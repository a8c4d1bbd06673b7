/* Creates and updates clusters, users, and keys to match a 'localhsm apply' file. */
#ifndef LOCALHSM_LAB_APPLY_MAKE_H
#define LOCALHSM_LAB_APPLY_MAKE_H

#include "lab/apply/plan.h"

struct connection;

/* The state of one call to lab_apply(). */
struct apply_job {
	const struct lab *lab;
	struct lab_plan *plan;
	struct lab_report *report;
	size_t n_items; /* Number of resources that the 'localhsm apply' file declares. */
};

/*
 * Records whether a resource was created, changed, or unchanged, and updates the progress
 * indicator. Returns ERR_INTERRUPTED if the user has interrupted the command.
 */
MUST_CHECK int apply_report_item(const struct apply_job *job,
    const struct declared_cluster *cluster, enum lab_kind kind, const char *name,
    enum lab_action action, struct error *err);

/* Adds a warning to the report. The text has no final period. */
void apply_warn(const struct apply_job *job, const struct place *place, const char *format, ...)
    PRINTF_LIKE(3, 4);

/* Creates or updates the networks, clusters, users, and keys. Call apply_find() first. */
MUST_CHECK int apply_make(const struct apply_job *job, struct error *err);

/* Adds the HSMs that an existing cluster lacks, and counts the cluster as changed. */
MUST_CHECK int apply_add_hsms(
    const struct apply_job *job, struct declared_cluster *cluster, struct error *err);

/* The cluster whose users and keys are being created, and the cluster that it was cloned from. */
struct target {
	const struct apply_job *job;
	struct declared_cluster *cluster;
	const struct declared_cluster *source; /* NULL if the cluster is not a clone. */
	struct connection *connection, *source_connection;
};

/* make-key.c */
/*
 * If an HSM lacks a declared key, runs the cluster's periodic key synchronization now. The users
 * must already exist, and an admin must be logged in.
 */
MUST_CHECK int apply_synchronize_keys(const struct target *target, struct error *err);
/*
 * Replicates keys from a source cluster to its clone. A key is replicated if it is declared for
 * both clusters but is missing from the clone. An admin must be logged in to both clusters.
 */
MUST_CHECK int apply_copy_keys(const struct target *target, struct error *err);
/*
 * Creates or updates the cluster's keys, logging in as each key's owner. No user may be logged in
 * when this function is called.
 */
MUST_CHECK int apply_make_keys(const struct target *target, struct error *err);

#endif
