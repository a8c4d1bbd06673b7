/* Making and changing what the estate lacks of a plan. */
#ifndef LOCALHSM_LAB_APPLY_MAKE_H
#define LOCALHSM_LAB_APPLY_MAKE_H

#include "lab/apply/plan.h"

struct connection;

/* One call of lab_apply. */
struct work {
	const struct lab *lab;
	struct lab_plan *plan;
	struct lab_report *report;
	size_t n_items; /* that the plan declares: the report will have as many */
};

/* apply.c: puts an item into the report, and tells the user how far the work is. */
MUST_CHECK int work_report(const struct work *work, const struct declared_cluster *cluster,
    enum lab_kind kind, const char *name, enum lab_action action, struct error *err);

/* make.c: the clusters and what they hold, after apply_find. */
MUST_CHECK int apply_make(const struct work *work, struct error *err);

/* certificate-storage.c: applies the cluster's option, and saves the configuration if it changed.
 */
MUST_CHECK int apply_set_certificate_storage(const struct lab *lab,
    const struct declared_cluster *cluster, bool *is_changed, struct error *err);

/* The cluster that is being filled, and the one that it was cloned from. */
struct target {
	const struct work *work;
	struct declared_cluster *cluster;
	const struct declared_cluster *source; /* NULL: none */
	struct connection *connection, *source_connection;
};

/* make-key.c */
/* Copies keys that the source has, too. The admin is logged in to both clusters. */
MUST_CHECK int apply_copy_keys(const struct target *target, struct error *err);
/* Makes and changes the others, each as its owner: nobody may be logged in. */
MUST_CHECK int apply_make_keys(const struct target *target, struct error *err);

#endif
