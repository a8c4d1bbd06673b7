/* What KMS needs of the estate's settings. */
#ifndef LOCALHSM_ESTATE_KMS_H
#define LOCALHSM_ESTATE_KMS_H

#include "localhsm/estate.h"

/* The microseconds for which a multi-Region key is Creating or Updating. Inside a transaction. */
MUST_CHECK int estate_kms_lag(struct estate *estate, int64_t *lasts, struct error *err);

#endif
