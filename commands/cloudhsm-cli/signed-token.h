/* Prompts for the path of a signed token file, which the MFA commands need. */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_SIGNED_TOKEN_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_SIGNED_TOKEN_H

#include "base/attributes.h"
#include "cli/command.h"

/*
 * Prompts for the path of the signed token file. The default is 'unsigned_path', the path of the
 * unsigned token file. The caller must free '*path'. Returns the same errors as context_ask_line().
 */
MUST_CHECK int signed_token_ask(
    struct command_context *context, const char *unsigned_path, char **path, struct error *err);

#endif
