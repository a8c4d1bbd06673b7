/*
 * Tells the user when a log is incomplete. The command 'localhsm set logs changes' turns off the
 * logging of session keys and read-only API calls.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_LOG_GAP_H
#define LOCALHSM_COMMANDS_LOCALHSM_LOG_GAP_H

#include "cli/command.h"
#include "localhsm/logs.h"

/*
 * Prints a hint that a log is incomplete, if 'localhsm set logs changes' prevented some events from
 * being logged. 'left_out' describes the missing events, such as "Session keys". If the log is
 * incomplete and 'reply' is not NULL, the logging setting is also added to the JSON output, in the
 * "logs" and "logs-until" fields.
 */
void log_gap_reply(struct command_context *context, struct reply *reply, const struct log_gap *gap,
    const char *left_out);

#endif
