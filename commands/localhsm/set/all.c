/* Implements 'localhsm set' without a subcommand, which shows all settings. */
#include "commands/localhsm/commands.h"

#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/set/show.h"
#include "localhsm/setting.h"

#include <stdlib.h>

enum field { FIELD_ACCESS, FIELD_CALLER, FIRST_PLAIN_FIELD };

/* Each field is named after the subcommand that changes it. */
static const struct reply_node fields[] = {
    [FIELD_ACCESS] = {"access", REPLY_STRING},
    [FIELD_CALLER] = {"caller", REPLY_STRING},
    [FIRST_PLAIN_FIELD] = {"account-id", REPLY_STRING},
    {"journal", REPLY_STRING},
    {"lag", REPLY_STRING},
    {"logs", REPLY_STRING},
    {"password-cost", REPLY_STRING},
    {"quota-clusters", REPLY_NUMBER},
    {"quota-hsms", REPLY_NUMBER},
    {"quota-hsms-per-cluster", REPLY_NUMBER},
    {"sdk3-dialect", REPLY_STRING},
    {"strict", REPLY_STRING},
};
static const struct reply_node answer = OBJECT_NODE("", fields);

static int put_plain_field(
    struct estate *estate, const struct reply_node *field, struct reply *reply, struct error *err)
{
	char value[SETTING_VALUE_SIZE];
	const int rc = estate_get_setting(estate, field->name, value, err);

	if (rc == 0 && field->type == REPLY_NUMBER)
		reply_number(reply, field->name, strtoull(value, NULL, 10));
	else if (rc == 0)
		reply_string(reply, field->name, value);
	return rc;
}

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	int rc = setting_open_estate(context, err);

	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	rc = setting_put_access(&app->host, reply, err);
	if (rc == 0)
		rc = setting_put_caller(app->host.estate, reply, err);
	for (size_t i = FIRST_PLAIN_FIELD; rc == 0 && i < ARRAY_LENGTH(fields); i++)
		rc = put_plain_field(app->host.estate, &fields[i], reply, err);
	reply_end(reply);
	context_hint_after(context, "To learn how to change a setting, run 'localhsm set --help'");
	return rc;
}

const struct command command_set = {
    .path = "set",
    .summary = "Show or change the estate's settings",
    .description = "Without a subcommand, shows all settings of the estate. If the estate doesn't "
		   "exist yet, the command shows the default values.",
    EXAMPLES({{"Show all settings", "set"}}),
    .reply = &answer,
    .style = ANSWER_FIELDS,
    .run = run,
};
