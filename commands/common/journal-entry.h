/* What a command said goes into the journal of the estate. */
#ifndef LOCALHSM_COMMANDS_COMMON_JOURNAL_ENTRY_H
#define LOCALHSM_COMMANDS_COMMON_JOURNAL_ENTRY_H

struct command_context;
struct host;
struct command_result;

/* For the record hook of a program; a journal that cannot be written is a warning. */
void record_in_journal(struct command_context *context, struct host *host, const char *program,
    const struct command_result *result);

#endif
