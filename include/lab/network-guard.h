/* Blocks network access for this process and its children. */
#ifndef LOCALHSM_LAB_NETWORK_GUARD_H
#define LOCALHSM_LAB_NETWORK_GUARD_H

#include "base/attributes.h"

struct error;

enum network_policy {
	NETWORK_KEPT,     /* The user specified --network, so the network stays available. */
	NETWORK_OPTIONAL, /* Block the network, and mention --network in messages. */
	NETWORK_DENIED,
	/*
	 * Block the network without warnings, because only our own programs run or the user was
	 * already warned.
	 */
	NETWORK_QUIET,
};

typedef void network_warn_fn(void *context, const char *text);

/*
 * Moves the process into a network namespace that has only a loopback interface. The process must
 * be single-threaded. If the network stays available, warns about what the command can reach. Fails
 * with ERR_RUN if the namespace was only partly set up.
 */
MUST_CHECK int network_guard(
    enum network_policy policy, network_warn_fn *warn, void *context, struct error *err);
/*
 * Fails with ERR_RUN if the simulated account in 'home' uses a database that requires network
 * access.
 */
MUST_CHECK int network_check_estate(const char *home, struct error *err);

#endif
