/* Asks where the signed form of a token file is, as the flows of a second factor do. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_SIGNED_TOKEN_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_SIGNED_TOKEN_H

#include "base/attributes.h"
#include "cli/command.h"

/*
 * *path is for the caller to free: what was answered, or unsigned_path for an empty line. Errors as
 * context_ask_line.
 */
MUST_CHECK int signed_token_ask(
    struct command_context *context, const char *unsigned_path, char **path, struct error *err);

#endif
