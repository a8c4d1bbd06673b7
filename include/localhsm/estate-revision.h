/* For callers that keep what they have read of an estate. */
#ifndef LOCALHSM_ESTATE_REVISION_H
#define LOCALHSM_ESTATE_REVISION_H

#include "base/attributes.h"
#include "base/revision.h"

struct error;
struct estate;

/* Settles, and gives the revision. Take it before reading. Errors as estate_settle. */
MUST_CHECK int estate_revision(struct estate *estate, struct revision *revision, struct error *err);

#endif
