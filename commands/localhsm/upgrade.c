/* Implements 'localhsm upgrade', which upgrades the database schema to the current version. */
#include "commands/localhsm/commands.h"

#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/sharing.h"

static const struct reply_node answer = OBJECT_OF({
    {.name = "estate", .type = REPLY_STRING},
    SHARING_REPLY_FIELDS,
    {.name = "previous-schema", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    {.name = "schema", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    {.name = "message", .type = REPLY_STRING},
});

static const char *message_of(const struct share_view *view, int from, int to)
{
	if (!view->is_shared)
		return "The estate is up to date. You don't need this command for a local estate, "
		       "because localhsm upgrades local estates automatically";
	if (from == to)
		return "The estate is up to date. Nothing was changed";
	return "The estate was upgraded. Every host that shares it now needs this version of "
	       "localhsm";
}

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	struct host *host = &((struct app *)context->app)->host;
	struct share_view view;
	int from = 0, to = 0, rc = share_describe(host->home.estate, &view, err);

	if (rc == 0)
		rc = view.is_shared
			 ? share_upgrade(host->home.estate, &host->ports, &from, &to, err)
			 : host_open_estate(host, false, err);
	if (rc != 0)
		return rc;
	if (from == to)
		context_summarize(context, "No upgrade was needed.");
	else
		context_summarize(
		    context, "Upgraded the shared estate from schema %d to schema %d.", from, to);
	reply_object(reply, NULL);
	reply_string(reply, "estate", host->home.estate);
	sharing_reply_fill(reply, &view);
	if (view.is_shared) {
		reply_number(reply, "previous-schema", (uint64_t)from);
		reply_number(reply, "schema", (uint64_t)to);
	}
	reply_string(reply, "message", message_of(&view, from, to));
	reply_end(reply);
	return 0;
}

const struct command command_upgrade = {
    .path = "upgrade",
    .summary = "Upgrade the database schema of a shared estate",
    .description =
	"Upgrades the database schema of a shared estate to the schema that this version of "
	"localhsm uses. Every host must run a version of localhsm that uses the same schema as the "
	"estate. No other command changes the schema, so installing a new version on one host "
	"doesn't lock out the other hosts. Run this command once, on any host that has the new "
	"version. Afterward, older versions of localhsm can't open the estate, so you must update "
	"the other hosts.\n\n"
	"The upgrade is atomic, and other hosts wait until it finishes. You can't undo "
	"it, so first save a snapshot with the old version. The command also makes the owner "
	"of the PostgreSQL schema the owner of each table, and sets the REPLICA IDENTITY "
	"property, which PostgreSQL needs for logical replication.\n\n"
	"You don't need this command for a local estate, which is upgraded automatically when a "
	"newer version opens it.",
    EXAMPLES({{"Upgrade the estate after installing a new version of localhsm", "upgrade"}}),
    .reply = &answer,
    .style = ANSWER_FIELDS,
    .progress = "Upgrading the estate",
    .run = run,
};
