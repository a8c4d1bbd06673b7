/*
 * Implements 'localhsm share', which moves the estate to PostgreSQL and writes an invitation for
 * other hosts.
 */
#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/sharing.h"
#include "localhsm/key-files.h"

#include <stdlib.h>
#include <string.h>

enum option { OPT_DATABASE, OPT_INVITATION, OPT_NAME, OPT_REPLACE };

static const struct option_spec options[] = {
    [OPT_DATABASE] = DATABASE_OPTION("The PostgreSQL connection string, in any format that psql "
				     "accepts. The default is the value of " DATABASE_VARIABLE),
    [OPT_INVITATION] = {.name = "invitation",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.flags = OPTION_REQUIRED | OPTION_WRITTEN,
	.help = "The path of the invitation file to create. Other hosts pass this file to "
		"'localhsm join'"},
    [OPT_NAME] = {.name = "name",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = SHARE_DEFAULT_NAME,
	.help = "A name for the estate in the database. It can contain up to 48 letters, digits, "
		"hyphens, underscores, and periods"},
    [OPT_REPLACE] = {.name = "replace",
	.type = OPTION_FLAG,
	.help = "Overwrite the invitation file if it already exists"},
};

static const struct reply_node answer = OBJECT_OF({
    {.name = "estate", .type = REPLY_STRING},
    SHARING_REPLY_FIELDS,
    {.name = "invitation", .type = REPLY_STRING},
    {.name = "snapshot", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
    {.name = "message", .type = REPLY_STRING},
});

static int check(const struct args *args, struct error *err)
{
	const char *invitation = args_text(args, OPT_INVITATION);

	if (invitation && strcmp(invitation, "-") == 0)
		return error_raise(err, ERR_USAGE,
		    "the invitation file contains an encryption key, so it can't be written to "
		    "standard output. Specify a file name for '--invitation'");
	return sharing_check(args, invitation, err);
}

/* Determines the database connection string for an estate that isn't shared yet. */
static int find_database(struct share_request *request, struct secret *storage, struct error *err)
{
	int rc = sharing_use_environment(request, storage, err);

	if (rc == 0 && !request->database)
		rc = error_raise(err, ERR_USAGE,
		    "the estate is not shared yet. Specify a PostgreSQL connection string with "
		    "'--database <URL>', or set " DATABASE_VARIABLE);
	return rc;
}

static void show(const struct share_request *request, const struct share_view *view,
    const char *snapshot, struct reply *reply)
{
	reply_object(reply, NULL);
	reply_string(reply, "estate", request->home);
	sharing_reply_fill(reply, view);
	reply_string(reply, "invitation", request->invitation);
	if (snapshot)
		reply_string(reply, "snapshot", snapshot);
	reply_string(reply, "message",
	    view->has_password
		? "The invitation file contains the estate's encryption key and the database "
		  "password, so anyone who has it can read every key"
		: "The invitation file contains the estate's encryption key, so anyone who has it "
		  "and can log in to the database can read every key");
	reply_end(reply);
}

static void count_key(void *count, const char *path UNUSED)
{
	++*(size_t *)count;
}

static void warn_of_local_keys(struct command_context *context, const char *home)
{
	struct bytes lines = BYTES_INIT;
	size_t count = 0;

	key_files_each(home, count_key, &count);
	bytes_append_text(&lines, "\n  ");
	sharing_append_pack_command(&lines, home);
	if (count > 0)
		context_warn_lines_after(context,
		    "The users' signing keys stay on this host, so other hosts can't use them to "
		    "approve tokens. To share the keys, run this command, and send user-keys.tar "
		    "with "
		    "the invitation. 'localhsm join' shows how to install them:",
		    bytes_text(&lines));
	bytes_done(&lines);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct share_request request = sharing_request(app, args, args_text(args, OPT_INVITATION));
	struct secret database = SECRET_INIT;
	struct share_view before, view;
	char *snapshot = NULL;
	int rc = share_describe(request.home, &before, err);

	if (rc == 0 && !before.is_shared)
		rc = find_database(&request, &database, err);
	request.name = args_text(args, OPT_NAME);
	request.replace = args_has(args, OPT_REPLACE);
	interrupt_hold(&app->host.ports);
	if (rc == 0)
		rc = share_estate(&request, &view, &snapshot, err);
	secret_done(&database);
	if (rc == ERR_INTERRUPTED)
		return error_raisef(err, ERR_SHARE, "Interrupted{unchanged}");
	if (rc != 0)
		return rc;
	show(&request, &view, snapshot, reply);
	free(snapshot);
	if (before.is_shared)
		context_summarize(context, "Wrote the invitation for the shared estate '%s' to %s.",
		    view.name, request.invitation);
	else
		context_summarize(context,
		    "Moved the estate to the database %s, and wrote an invitation to %s.",
		    view.server, request.invitation);
	warn_of_local_keys(context, request.home);
	context_hint_after(context,
	    view.uses_tcp ? "Copy the invitation file to each host, and run 'localhsm join FILE' "
			    "there"
			  : "The connection string refers to a Unix socket on this machine. On "
			    "other machines, run 'localhsm join FILE --database URL'");
	return 0;
}

const struct command command_share = {
    .path = "share",
    .summary = "Share the estate with other hosts through PostgreSQL",
    .description =
	"Validates the estate, moves it to a PostgreSQL database, and writes an invitation, which "
	"is a connection file for other hosts. Each host can pass that file to 'localhsm join' to "
	"use the same clusters, users, and keys. If you don't have an estate yet, the command "
	"creates an empty one. The database must already exist, and your database role must have "
	"permission to create a schema in it.\n\n"
	"The invitation file contains the connection string that you specified and the estate's "
	"encryption key. Anyone who has the invitation and can connect to the database can read "
	"every key in the estate. The file is created with mode 0600, and only after the estate "
	"has been moved. If a different file with that name exists, it is overwritten only if you "
	"specify --replace. To keep the database password out of the invitation, store it in "
	"~/.pgpass on each host.\n\n"
	"The move is atomic, so if the command is killed, you can run it again. The command saves "
	"a snapshot of the local estate in the LOCALHSM_HOME directory, and prints the snapshot's "
	"path. Sessions that are still using the local estate get an error on their next "
	"command.\n\n"
	"If the estate is already shared, the command only writes the invitation file.",
    OPTIONS(options),
    EXAMPLES({
	{"Share the estate", "share --database postgresql://db/lab --invitation team.json"},
	{"Write another copy of the invitation file that other hosts use to connect",
	    "share --invitation copy.json"},
    }),
    .reply = &answer,
    .style = ANSWER_FIELDS,
    .progress = "Sharing the estate",
    .check = check,
    .run = run,
};
