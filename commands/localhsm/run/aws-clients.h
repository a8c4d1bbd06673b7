/* Points AWS CLI and the SDKs at the endpoint, and hides the user's credentials from them. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_RUN_AWS_CLIENTS_H
#define LOCALHSM_COMMANDS_LOCALHSM_RUN_AWS_CLIENTS_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stdint.h>

struct command_context;
struct error;
struct scratch;

/*
 * Changes the environment, and writes the files that it names. programs_put_first comes first.
 * With the network, the user's AWS_ENDPOINT_URL stays for the services that are not simulated.
 * Warns if the user's settings cannot be read. ERR_RUN, ERR_MEMORY.
 */
MUST_CHECK int aws_clients_redirect(struct command_context *context, const struct scratch *scratch,
    uint16_t port, bool has_network, struct error *err);

#endif
