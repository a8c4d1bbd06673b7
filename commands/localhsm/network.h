/* Takes the network away from this process and its children. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_NETWORK_H
#define LOCALHSM_COMMANDS_LOCALHSM_NETWORK_H

#include "base/attributes.h"

struct command_context;
struct error;

enum network_policy {
	NETWORK_KEPT,     /* the user gave --network */
	NETWORK_OPTIONAL, /* the user could have given it */
	NETWORK_DENIED,
	NETWORK_UNUSED, /* only our own programs run, so there is nothing to warn of */
};

/*
 * Moves the process, which must have one thread, into a network namespace that has only loopback.
 * If the network is kept, or the system does not allow that, it warns of what a command can reach.
 * ERR_RUN if the process is left half way.
 */
MUST_CHECK int network_guard(
    struct command_context *context, enum network_policy policy, struct error *err);

#endif
