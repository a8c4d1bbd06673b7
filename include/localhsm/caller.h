/*
 * Gets and sets the simulated IAM identity that makes API calls. STS responses, CloudTrail records,
 * and key policy checks all use this identity.
 */
#ifndef LOCALHSM_CALLER_H
#define LOCALHSM_CALLER_H

#include "base/attributes.h"
#include "base/identity.h"

struct error;
struct estate;

/* Gets the caller's IAM identity, which always belongs to the estate. */
MUST_CHECK int estate_caller(
    struct estate *estate, const char *region, struct identity *caller, struct error *err);
/* Sets the caller's IAM identity. Returns ERR_LAB unless 'arn' names an identity in the estate. */
MUST_CHECK int estate_set_caller(struct estate *estate, const char *arn, struct error *err);

#endif
