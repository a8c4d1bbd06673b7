/* Tells the user when 'localhsm set logs changes' has caused log entries to be omitted. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_LOG_GAP_H
#define LOCALHSM_COMMANDS_LOCALHSM_LOG_GAP_H

#include "cli/command.h"
#include "localhsm/logs.h"

/*
 * If log entries were omitted, prints a hint after the output. Also adds the "logs" and
 * "logs-until" fields to 'reply', unless it is NULL. 'left_out' describes the omitted entries.
 */
void log_gap_reply(struct command_context *context, struct reply *reply, const struct log_gap *gap,
    const char *left_out);

#endif
