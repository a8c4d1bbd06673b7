/* destroy: the end of an estate, and of what the client host's configuration says of it. */
#include "commands/localhsm/commands.h"

#include "localhsm/snapshot.h"

#include "base/error.h"
#include "cli/args.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/removal.h"
#include "lab/workspace.h"
#include "localhsm/share.h"

#include <stdlib.h>
#include <string.h>

enum option { OPT_YES, OPT_NAME };

static const struct option_spec options[] = {
    [OPT_YES] = {.name = "yes",
	.type = OPTION_FLAG,
	.help =
	    "Confirm that you want to delete the estate. Nothing is deleted without this option",
	.flags = OPTION_IN_USAGE},
    [OPT_NAME] = {.name = "name",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.help =
	    "To confirm the deletion of a shared estate, specify its name. All hosts lose access "
	    "to the estate"},
};

static int confirm_local(const struct args *args, const char *home, struct error *err)
{
	if (args_has(args, OPT_NAME))
		return error_raisef(err, ERR_SHARE,
		    "The --name option applies only to an estate that is shared between hosts. "
		    "There is no shared estate at %s. Nothing was changed",
		    home);
	if (args_has(args, OPT_YES))
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "this command permanently deletes the estate at %s, including all of its clusters, "
	    "users, keys, and backups. To confirm, add --yes",
	    home);
}

static int confirm_shared(const struct args *args, const struct share_view *view, struct error *err)
{
	const char *name = args_text(args, OPT_NAME);

	if (name && strcmp(name, view->name) != 0)
		return error_raisef(err, ERR_SHARE,
		    "The --name value doesn't match the name of this host's shared estate, which "
		    "is '%s'. Nothing was changed",
		    view->name);
	if (name && args_has(args, OPT_YES))
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "this command permanently deletes the shared estate '%s' from the database %s, for "
	    "all hosts. To confirm, specify --yes --name %s. To disconnect only this host, run "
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
	if (rc == 0)
		rc = removal_run(context, destroy, &view, reply, err);
	if (rc == 0)
		workspace_sweep(getenv);
	if (rc == 0 && view.is_shared)
		context_summarize(context,
		    "Deleted the shared estate '%s' from the database, for all hosts.", view.name);
	else if (rc == 0)
		context_summarize(context,
		    "Deleted the estate at %s, with all of its clusters and backups.", home);
	return rc;
}

const struct command command_destroy = {
    .path = "destroy",
    .summary = "Delete the estate and everything in it",
    .description =
	"Permanently deletes all clusters, users, keys, backups, and audit logs in the estate, "
	"which is your simulated AWS account. The command removes estate.key, estate.lock, and "
	"all files whose names begin with estate.db. It keeps the directory and any other files "
	"in it. Sessions that are still using the estate get an error on their next command. You "
	"can also use this command to delete an estate that is too damaged to open.\n\n"
	"The command doesn't delete the user-keys directory, which contains the users' "
	"unencrypted signing keys. Other hosts don't have these keys. The 'kept-user-keys' "
	"output field lists the key files. Delete them when you no longer need them.\n\n"
	"If the estate is shared between hosts, it is deleted from the database for all of them. "
	"In that case, you must also specify --name. Afterward, run 'localhsm leave' on each of "
	"the other hosts. To disconnect only this host, run 'localhsm leave' instead of this "
	"command. Snapshot files are kept, including the snapshot that 'localhsm share' saved.",
    .details =
	"The deleted clusters are also removed from the cloudhsm-cli configuration. Other "
	"clusters in the configuration are kept, as are CA certificate files, logs, and the "
	"history of interactive sessions. If a configuration entry has an IP address but no "
	"cluster ID, that entry is also kept. To replace the entry, run 'configure-cli -a <HSM "
	"IP>'.\n\n"
	"If 'localhsm run' or 'localhsm drill' was killed, its temporary directory can contain a "
	"copy of the estate. The command also deletes such directories, if they belong to you and "
	"are in TMPDIR, XDG_RUNTIME_DIR, /tmp, /var/tmp, or /dev/shm.\n\n"
	"The next 'localhsm up' command starts with an empty estate, and updates the remaining "
	"client configuration files for the new cluster. For details, see "
	"localhsm-environment(7).",
    OPTIONS(options),
    EXAMPLES({{"Delete the estate and everything in it", "destroy --yes"}}),
    .reply = &removal_answer,
    .style = ANSWER_FIELDS,
    .run = run,
};
