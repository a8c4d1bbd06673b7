/* Adds each command and its result to the journal. */
#include "commands/common/journal-entry.h"

#include "base/error.h"
#include "localhsm/host.h"
#include "localhsm/journal.h"

void record_in_journal(struct command_context *context, const struct command_result *result)
{
	const struct journal_entry entry = {
	    .program = context->program_name,
	    .line = result->line,
	    .status = result->status,
	    .error = result->error,
	    .refusal = result->refusal,
	    .answer = result->answer,
	};
	struct error err = ERROR_INIT;

	if (host_add_entry(context->app, &entry, &err) == 0)
		return;
	error_after_change(&err);
	error_prefix(&err, "This command couldn't be saved in the journal");
	context_warn(context, err.text);
}
