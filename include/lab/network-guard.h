/* Takes the network away from this process and its children. */
#ifndef LOCALHSM_LAB_NETWORK_GUARD_H
#define LOCALHSM_LAB_NETWORK_GUARD_H

#include "base/attributes.h"

struct error;

enum network_policy {
	NETWORK_KEPT,     /* the user gave --network */
	NETWORK_OPTIONAL, /* the user could have given it */
	NETWORK_DENIED,
	NETWORK_QUIET, /* no warnings: only our own programs run, or the user was already warned */
};

typedef void network_warn_fn(void *context, const char *text);

/*
 * Moves the process, which must have one thread, into a network namespace that has only loopback.
 * If the network is kept, or the system does not allow that, it warns of what a command can reach.
 * ERR_RUN if the process is left half way.
 */
MUST_CHECK int network_guard(
    enum network_policy policy, network_warn_fn *warn, void *context, struct error *err);
/* ERR_RUN if the estate in that directory cannot be reached without the network. */
MUST_CHECK int network_check_estate(const char *home, struct error *err);

#endif
