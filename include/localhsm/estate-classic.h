/* What CloudHSM Classic needs of the estate's settings. */
#ifndef LOCALHSM_ESTATE_CLASSIC_H
#define LOCALHSM_ESTATE_CLASSIC_H

#include "localhsm/estate.h"

/* The microseconds that it takes to delete an HSM, or to set one up. Inside a transaction. */
MUST_CHECK int estate_classic_lag(
    struct estate *estate, bool is_deletion, int64_t *lasts, struct error *err);

#endif
