/* leave: this host stops using a shared estate, which stays for the others. */
#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/removal.h"
#include "localhsm/share.h"

enum option { OPT_YES };

static const struct option_spec options[] = {
    [OPT_YES] = {.name = "yes",
	.type = OPTION_FLAG,
	.help = "Confirm that this host gives up the estate's key",
	.flags = OPTION_IN_USAGE},
};

static const struct example examples[] = {
    {"Stop using the shared estate on this host", "leave --yes"},
};

static int leave(const struct host *host, struct error *err)
{
	return share_leave(host->home.estate, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const char *home = ((struct app *)context->app)->host.home.estate;
	struct error damage = ERROR_INIT;
	struct share_view view;

	/* A host whose address is damaged can leave, too. */
	if (share_describe(home, &view, &damage) == 0 && !view.is_shared)
		return error_raisef(err, ERR_SHARE,
		    "There is no shared estate at %s. 'localhsm destroy' removes a local one",
		    home);
	if (!args_has(args, OPT_YES))
		return error_raisef(err, ERR_USAGE,
		    "leave removes the key and the address of the shared estate from %s. The "
		    "estate stays in the database, and only an invitation or another host can open "
		    "it. If that is meant, add --yes",
		    home);
	return removal_run(context, leave, &view, reply, err);
}

const struct command command_leave = {
    .path = "leave",
    .summary = "Stop using a shared estate on this host",
    .description =
	"Removes estate.key and estate.shared from this host. The estate stays in the database, "
	"and the other hosts go on. To come back, you need the invitation: if this is the last "
	"host, keep it, or run destroy instead.\n\n"
	"The estate's clusters are also removed from the configuration of cloudhsm-cli, as by "
	"destroy. If the database cannot be reached, the host leaves all the same, and the "
	"configuration stays. Snapshots and invitations on this host stay, too.\n\n"
	"To go on with a local copy, run snapshot save before, and snapshot load after.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &removal_answer,
    .style = ANSWER_CLOUDHSM,
    .run = run,
};
