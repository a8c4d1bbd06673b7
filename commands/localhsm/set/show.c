/* Implements the commands that show a setting, such as 'localhsm set lag' without a value. */
#include "commands/localhsm/set/show.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/commands.h"
#include "localhsm/setting.h"

int setting_open_estate(struct command_context *context, struct error *err)
{
	struct app *app = context->app;
	int rc = host_open_estate(&app->host, false, err);

	if (rc != ERR_ESTATE_MISSING)
		return rc;
	error_clear(err);
	return 0;
}

static void fill_reply(struct reply *reply, const char *name, const char *value)
{
	reply_object(reply, NULL);
	reply_string(reply, name, value);
	reply_end(reply);
}

void setting_show_changed(
    struct command_context *context, const char *name, const char *value, struct reply *reply)
{
	context_summarize(context, "Set the estate's '%s' setting to '%s'.", name, value);
	fill_reply(reply, name, value);
}

int setting_show(
    struct command_context *context, const char *name, struct reply *reply, struct error *err)
{
	const struct app *app = context->app;
	char value[SETTING_VALUE_SIZE];
	int rc = setting_open_estate(context, err);

	if (rc == 0)
		rc = estate_get_setting(app->host.estate, name, value, err);
	if (rc == 0)
		fill_reply(reply, name, value);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	return setting_show(context, args_data(args), reply, err);
}

#define SHOW_COMMAND(setting, summary_text)                                                        \
	{.path = "set " setting,                                                                   \
	    .summary = (summary_text),                                                             \
	    .description = SHOW_DESCRIPTION,                                                       \
	    EXAMPLES({{"Show the setting", "set " setting}}),                                      \
	    .reply = SETTING_REPLY(setting),                                                       \
	    .style = ANSWER_FIELDS,                                                                \
	    .data = (setting),                                                                     \
	    .run = run}

const struct command command_set_journal = SHOW_COMMAND("journal", "Turn the journal on or off");
const struct command command_set_lag =
    SHOW_COMMAND("lag", "Choose how long control plane operations take");
const struct command command_set_logs =
    SHOW_COMMAND("logs", "Choose whether to log session key operations and read-only API calls");
const struct command command_set_password_cost =
    SHOW_COMMAND("password-cost", "Choose between fast and standard password hashing");
const struct command command_set_sdk3_dialect =
    SHOW_COMMAND("sdk3-dialect", "Choose which version of the Client SDK 3 tools to imitate");
const struct command command_set_strict =
    SHOW_COMMAND("strict", "Choose whether to reject requests that might fail on AWS");
