/* Keeps this host's client configuration files in step with the declared clusters. */
#ifndef LOCALHSM_LAB_APPLY_CLIENT_CONFIG_H
#define LOCALHSM_LAB_APPLY_CLIENT_CONFIG_H

#include "lab/apply/make.h"

/*
 * Makes sure that lab->config can reach an existing cluster, and sets cluster->is_reconfigured if
 * that took a change. A missing CA file is written, but the configuration isn't saved.
 */
MUST_CHECK int apply_configure_cli(
    const struct lab *lab, struct declared_cluster *cluster, struct error *err);

/*
 * Repairs stale addresses and missing CA files for each library whose own file lists the cluster.
 */
MUST_CHECK int apply_configure_libraries(const struct apply_job *job,
    const struct declared_cluster *cluster, bool *is_changed, struct error *err);

/* Applies the cluster's "certificate-storage" field. Sets *is_changed if a file was changed. */
MUST_CHECK int apply_set_certificate_storage(const struct apply_job *job,
    const struct declared_cluster *cluster, bool *is_changed, struct error *err);

#endif
