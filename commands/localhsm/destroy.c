/* destroy: the end of an estate, and of what the client host's configuration says of it. */
#include "commands/localhsm/commands.h"

#include "localhsm/snapshot.h"

#include "base/error.h"
#include "cli/args.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/removal.h"
#include "localhsm/share.h"

#include <string.h>

enum option { OPT_YES, OPT_NAME };

static const struct option_spec options[] = {
    [OPT_YES] = {.name = "yes",
	.type = OPTION_FLAG,
	.help = "Confirm the removal: without it, nothing is removed",
	.flags = OPTION_IN_USAGE},
    [OPT_NAME] = {.name = "name",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.help = "Confirm the name of a shared estate, which is removed for all hosts"},
};

static const struct example examples[] = {
    {"Remove the estate and everything in it", "destroy --yes"},
};

static int confirm_local(const struct args *args, const char *home, struct error *err)
{
	if (args_has(args, OPT_NAME))
		return error_raisef(err, ERR_SHARE,
		    "There is no shared estate at %s, and only a shared one has a name. Nothing "
		    "was changed",
		    home);
	if (args_has(args, OPT_YES))
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "destroy removes the estate at %s for good, with all its clusters, users, keys "
	    "and backups. If that is meant, add --yes",
	    home);
}

static int confirm_shared(const struct args *args, const struct share_view *view, struct error *err)
{
	const char *name = args_text(args, OPT_NAME);

	if (name && strcmp(name, view->name) != 0)
		return error_raisef(err, ERR_SHARE,
		    "The shared estate of this host is '%s', and --name says another. Nothing was "
		    "changed",
		    view->name);
	if (name && args_has(args, OPT_YES))
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "destroy removes the shared estate '%s' from the database %s for good, and for all "
	    "hosts. If that is meant, give --yes --name %s. To take only this host out of it, run "
	    "'localhsm leave'",
	    view->name, view->server, view->name);
}

static int destroy(const struct host *host, struct error *err)
{
	return estate_destroy(host->home.estate, home_owner(&host->home), &host->ports, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const char *home = ((struct app *)context->app)->host.home.estate;
	struct share_view view;
	int rc = share_describe(home, &view, err);

	if (rc == 0)
		rc = view.is_shared ? confirm_shared(args, &view, err)
				    : confirm_local(args, home, err);
	return rc == 0 ? removal_run(context, destroy, &view, reply, err) : rc;
}

const struct command command_destroy = {
    .path = "destroy",
    .summary = "Remove the estate and everything in it",
    .description =
	"Removes the files of the estate: estate.db and the files whose names begin with it, "
	"estate.key and estate.lock. All clusters, users, keys, backups and audit logs are "
	"lost. Other files in the directory stay, and so does the directory. Sessions that "
	"have the estate open get an error at their next command. An estate that cannot be "
	"opened any more can be removed, too.\n\n"
	"The unencrypted signing keys that localhsm created for users in the user-keys directory "
	"are not removed, because snapshots don't contain them. The output lists these files in "
	"kept-user-keys. Delete them when you no longer need them.\n\n"
	"A shared estate is removed from its database, for all hosts, and so needs --name, too. "
	"The other hosts then run leave. To take only this host out of it, run leave instead. "
	"Snapshots stay, also the one that share has saved.\n\n"
	"The clusters are also removed from the configuration of cloudhsm-cli. Other "
	"clusters in that configuration stay, and so do CA files, logs and the history. A "
	"server that was set by its address alone stays, too: configure-cli -a sets "
	"another.\n\n"
	"After that, localhsm up begins with an empty estate. Its cluster takes over "
	"customerCA.crt and the configurations of the libraries and of Client SDK 3, unless "
	"the CA certificate is your own.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &removal_answer,
    .style = ANSWER_CLOUDHSM,
    .run = run,
};
