/* Tells users of the audit-log and api-log commands when a log is incomplete. */
#include "commands/localhsm/log-gap.h"

#include "base/bytes.h"
#include "base/time.h"
#include "cli/reply.h"

void log_gap_reply(struct command_context *context, struct reply *reply, const struct log_gap *gap,
    const char *left_out)
{
	struct bytes hint = BYTES_INIT;
	char until[TIME_TEXT_SIZE];

	if (!gap->exists)
		return;
	if (reply)
		reply_string(reply, "logs", "changes");
	if (reply && gap->until != 0)
		reply_string(reply, "logs-until", time_format(gap->until, TIME_RFC3339, until));
	log_gap_describe(gap, left_out, &hint);
	context_hint_after(context, bytes_text(&hint));
	bytes_done(&hint);
}
