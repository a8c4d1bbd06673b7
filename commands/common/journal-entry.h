/* The record hook that all programs share: it adds each command to the estate's journal. */
#ifndef LOCALHSM_COMMANDS_COMMON_JOURNAL_ENTRY_H
#define LOCALHSM_COMMANDS_COMMON_JOURNAL_ENTRY_H

#include "cli/command.h"

/* The hook finds the host at the start of the program's state. Put this below that struct. */
#define ASSERT_HOST_FIRST(type) _Static_assert(offsetof(type, host) == 0, "host must come first")

/* Warns if the journal cannot be written. */
void record_in_journal(struct command_context *context, const struct command_result *result);

#endif
