/* Makes the client configuration refer to new twins instead of other clusters with the same IDs. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_TWIN_CLIENT_H
#define LOCALHSM_COMMANDS_LOCALHSM_TWIN_CLIENT_H

struct command_context;
struct saved_inventory;

/*
 * Call this function after twin_write(), while the configuration is still open for editing. The
 * twins exist by then, so a failure is only a warning.
 */
void twin_client_repair(struct command_context *context, const struct saved_inventory *twin);

#endif
