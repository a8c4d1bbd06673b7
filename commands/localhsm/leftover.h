/* Reports clusters that were never activated or are missing from the client configuration. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_LEFTOVER_H
#define LOCALHSM_COMMANDS_LOCALHSM_LEFTOVER_H

struct app;
struct command_context;
struct estate;
struct output;

/*
 * Prints hints about clusters in the current Region that were never activated or are missing from
 * the client configuration. An interrupted command can leave such clusters behind. Loads the client
 * configuration if 'app' doesn't have it open.
 *
 * If 'screen' is not NULL, the hints are appended to it instead of being written to standard error.
 */
void leftover_report(struct command_context *context, const struct app *app, struct estate *estate,
    struct output *screen);

#endif
