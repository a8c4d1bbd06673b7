/*
 * Tells the user when a log is incomplete. The command 'localhsm set logs changes' turns off the
 * logging of session keys and read-only API calls.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_LOG_GAP_H
#define LOCALHSM_COMMANDS_LOCALHSM_LOG_GAP_H

#include "cli/command.h"
#include "localhsm/logs.h"

/*
 * Prints a hint after the command's output if some events weren't logged because the user reduced
 * logging. 'left_out' names those events, such as "Session keys". If 'reply' is not NULL, the
 * function also adds the "logs" and "logs-until" fields to it.
 */
void log_gap_reply(struct command_context *context, struct reply *reply, const struct log_gap *gap,
    const char *left_out);

#endif
