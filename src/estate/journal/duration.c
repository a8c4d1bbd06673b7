/*
 * This file estimates how long the recorded commands would take on AWS, and how many HSM hours they
 * would use.
 */
#include "estate/journal/private.h"

#include "base/text.h"
#include "base/time.h"

#include <string.h>

/*
 * The commands that send requests to an HSM or to AWS, identified by program name and command
 * prefix.
 */
static const struct {
	const char *program, *prefix;
} remote_commands[] = {
    {"cloudhsm-cli", ""},
    {"key_mgmt_util", ""},
    {"cloudhsm_mgmt_util", ""},
    {"lunash", ""},
    {"ckdemo", ""},
    {"cmu", ""},
    {"cloudhsm", ""},
    {JOURNAL_ENDPOINT, ""},
    {"localhsm", "cloudhsmv2 "},
    {"localhsm", "cloudhsm "},
    {"localhsm", "kms "},
};

/* Commands that the tools handle locally, without sending a request. */
static const char *const local_commands[] = {"exit", "quit", "help", "version"};

/* Returns false if the command failed with a usage or startup error, and so sent no request. */
static bool has_started(const struct journal_command *command)
{
	enum error_class class;

	if (command->error == ERR_OK)
		return command->status == 0;
	class = error_class_of(command->error);
	return class != CLASS_USAGE && class != CLASS_START;
}

static bool sends_request(const struct journal_command *command)
{
	if (!has_started(command) || strstr(command->line, " --generate-cli-skeleton") ||
	    text_is_among(command->line, local_commands, ARRAY_LENGTH(local_commands)))
		return false;
	for (size_t i = 0; i < ARRAY_LENGTH(remote_commands); i++) {
		if (strcmp(command->program, remote_commands[i].program) == 0 &&
		    starts_with(command->line, remote_commands[i].prefix))
			return true;
	}
	return false;
}

static void add_time(
    struct journal_report *report, struct journal_command *command, int64_t duration, int64_t hsms)
{
	command->duration += duration;
	report->duration += duration;
	if (hsms > 0)
		report->hsm_hours += (double)hsms * (double)duration / (double)USEC_PER_HOUR;
}

void journal_add_duration(struct journal_report *report, struct journal_command *command,
    const struct journal_event *events, size_t count, struct journal_meter *meter)
{
	for (size_t i = 0; i < count; i++) {
		const struct journal_event *event = &events[i];

		/*
		 * Each control plane event stores the net number of HSMs added so far, so use that
		 * to get the current number of HSMs. Adding up the HSMs that each command created
		 * could give the wrong total, because a killed command might be missing from the
		 * journal.
		 */
		if (event->group == JOURNAL_GROUP_NOTE && event->order >= meter->order) {
			meter->order = event->order;
			meter->hsms = meter->initial_hsms + event->hsms_since;
		}
		command->hsms += event->hsms;
		/* An HSM keeps accruing HSM hours until its deletion completes. */
		add_time(report, command, event->duration,
		    meter->hsms - (event->hsms < 0 ? event->hsms : 0));
	}
	/*
	 * If the command has no slow operation such as CreateHsm, estimate its duration as the time
	 * for one request.
	 */
	if (command->duration == 0 && sends_request(command))
		add_time(report, command, meter->call_duration, meter->hsms);
}
