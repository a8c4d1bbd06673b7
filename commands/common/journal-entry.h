/* Declares the 'record' hook that all programs share. It adds each command to the journal. */
#ifndef LOCALHSM_COMMANDS_COMMON_JOURNAL_ENTRY_H
#define LOCALHSM_COMMANDS_COMMON_JOURNAL_ENTRY_H

#include "cli/command.h"

/*
 * record_in_journal() casts the program's state to a struct host, so 'host' must be the first
 * field. Use this macro after each program's struct to check that.
 */
#define ASSERT_HOST_FIRST(type) static_assert(offsetof(type, host) == 0, "host must come first")

/* Adds a command and its result to the journal. Prints a warning if that fails. */
void record_in_journal(struct command_context *context, const struct command_result *result);

#endif
