/* Who makes the calls of an estate, for STS, the record of calls and the checks of key policies. */
#ifndef LOCALHSM_CALLER_H
#define LOCALHSM_CALLER_H

#include "base/attributes.h"
#include "base/identity.h"

struct error;
struct estate;

/* It is always of the estate's account. */
MUST_CHECK int estate_caller(
    struct estate *estate, const char *region, struct identity *caller, struct error *err);
/* ERR_LAB unless the ARN is that of an identity of the estate's account. */
MUST_CHECK int estate_set_caller(struct estate *estate, const char *arn, struct error *err);

#endif
