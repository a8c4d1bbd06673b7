/* Implements the lunash commands 'syslog tail' and 'syslog cleanup'. */
#include "commands/classic/lunash/app.h"

#include "base/guess.h"
#include "base/time.h"
#include "localhsm/hsm-rules.h"

#include <stdlib.h>
#include <string.h>

#define ENTRIES_DEFAULT 10

static void show_entry(const struct lunash_app *app, const struct luna_log_entry *entry)
{
	char when[TIME_TEXT_SIZE], host[32];

	guess_record(GUESS_LUNA_SYSLOG);
	time_format(entry->at, "%Y %b %e %H:%M:%S", when);
	lunash_hostname(app, host, sizeof(host));
	reply_print(app->reply, "%s %s %s\n", when, host, entry->text);
}

static int tail(struct lunash_app *app, struct error *err)
{
	uint64_t wanted = lunash_number(app, "entries", ENTRIES_DEFAULT);
	const char *search = lunash_option(app, "search");
	struct luna_log_entry *all = NULL;
	size_t count = 0, found = 0;
	int rc = luna_syslog_read(app->store, app->so.serial, &all, &count, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < count; i++) {
		if (!search || strstr(all[i].text, search))
			all[found++] = all[i];
	}
	for (size_t i = found > wanted ? found - (size_t)wanted : 0; i < found; i++)
		show_entry(app, &all[i]);
	free(all);
	return 0;
}

static const struct option_choice logs[] = {{.value = "messages"}};

const struct command lunash_syslog_tail = {
    .path = "syslog tail",
    .summary = "Show the end of the syslog",
    .description = "Shows the most recent logins, configuration changes, and tamper events. The "
		   "log keeps the last " DIGITS_OF(LUNA_SYSLOG_MAX) " lines.",
    OPTIONS_OF({.name = "logname", CHOICES(logs), .metavar = "name", .help = "log to show"},
	{.name = "entries",
	    .type = OPTION_U64,
	    .metavar = "number",
	    .min = 1,
	    .max = INT32_MAX,
	    .default_text = DIGITS_OF(ENTRIES_DEFAULT),
	    .help = "number of lines"},
	{.name = "search",
	    .type = OPTION_STRING,
	    .metavar = "text",
	    .help = "shows only lines whose message contains this text"}),
    EXAMPLE("Look for failed logins", "syslog tail -logname messages -search failed"),
    ACTION(tail, 0),
};

static int cleanup(struct lunash_app *app, struct error *err)
{
	int rc = lunash_proceed(app, err,
	    "CAUTION:  This command deletes all log files.\n"
	    "          Type 'proceed' to delete them, or 'quit' to quit now.\n");

	if (rc == 0)
		rc = luna_syslog_clear(app->store, app->so.serial, err);
	if (rc == 0)
		reply_print(app->reply,
		    "\nDeleting log files ...\nrestart the rsyslogd service if it's running\n");
	return rc;
}

const struct command lunash_syslog_cleanup = {
    .path = "syslog cleanup",
    .summary = "Delete the syslog",
    .description = "Deletes the syslog. A factory reset doesn't delete the syslog, so use this "
		   "command to remove it.",
    OPTIONS_OF(FORCE_OPTION),
    EXAMPLE("Delete the log", "syslog cleanup -force"),
    ACTION(cleanup, 0),
};
