/* What KMS and the rest of the estate need to know of each other. */
#ifndef LOCALHSM_ESTATE_KMS_H
#define LOCALHSM_ESTATE_KMS_H

#include "localhsm/estate.h"

/* The microseconds for which a multi-Region key is Creating or Updating. Inside a transaction. */
MUST_CHECK int estate_kms_lag(struct estate *estate, int64_t *lasts, struct error *err);

struct cluster_key_store {
	char id[RESOURCE_ID_MAX + 1]; /* "": the cluster has none */
	bool is_connected;
};
/* The custom key store of a cluster in the estate's region. */
MUST_CHECK int estate_find_key_store(struct estate *estate, const char *cluster_id,
    struct cluster_key_store *found, struct error *err);

#endif
