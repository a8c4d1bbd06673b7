/*
 * Tells the user when a log is incomplete. The command 'localhsm set logs changes' turns off the
 * logging of session keys and read-only API calls.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_LOG_GAP_H
#define LOCALHSM_COMMANDS_LOCALHSM_LOG_GAP_H

#include "cli/command.h"
#include "localhsm/logs.h"

/*
 * If reduced logging has left a gap in the log, prints a hint after the output. If 'reply' is not
 * NULL, also describes the gap in its "logs" and "logs-until" fields. 'left_out' names the events
 * that weren't logged, such as "Session keys".
 */
void log_gap_reply(struct command_context *context, struct reply *reply, const struct log_gap *gap,
    const char *left_out);

#endif
