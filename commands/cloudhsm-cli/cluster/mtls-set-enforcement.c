/* cluster mtls set-enforcement */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/cluster/mtls-reply.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/mtls.h"
#include "localhsm/quorum.h"

enum option { OPT_CLUSTER_ID, OPT_LEVEL, OPT_APPROVAL };

/* In the order of enum mtls_level. */
static const struct option_choice levels[] = {
    {.value = "none", .help = "Accept clients with and without a certificate"},
    {.value = "cluster", .help = "Accept only clients whose certificate chains to a trust anchor"},
};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_LEVEL] =
	{
	    .name = "level",
	    CHOICES(levels),
	    .help = "Level of enforcement",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_APPROVAL] = APPROVAL_OPTION,
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	enum mtls_level level = (enum mtls_level)args_choice(args, OPT_LEVEL);
	struct quorum_approval *approval = NULL;
	int rc = option_approval(args, OPT_APPROVAL, &approval, err);

	if (rc == 0)
		rc = mtls_set_level(app->connection, level, approval, err);
	quorum_approval_free(approval);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_format(reply, "message", "Mtls enforcement level set to %s successfully",
	    level == MTLS_CLUSTER ? "Cluster" : "None");
	reply_end(reply);
	return 0;
}

const struct command command_cluster_mtls_set_enforcement = {
    .path = "cluster mtls set-enforcement",
    .summary = "Set mutual TLS enforcement level",
    .description =
	"Sets whether the HSMs accept clients that have no certificate. With --level cluster, such "
	"clients are disconnected and logged out. Their new connections fail with the error \"HSM "
	"is disconnected\".\n\n"
	"Only the user named admin can run this command. As on AWS, other admins get the error "
	"\"An Admin must be logged in to set policy on an HSM\". Your own connection must already "
	"use a client certificate. To set that up, register a trust anchor, run configure-cli with "
	"--client-cert-hsm-tls-file and --client-key-hsm-tls-file, and restart cloudhsm-cli.\n\n"
	APPROVAL_TEXT("cluster") "\n\n" MTLS_TEXT,
    OPTIONS(options),
    EXAMPLES({
	{"Accept only clients with a certificate", "cluster mtls set-enforcement --level cluster"},
    }),
    .reply = &message_reply,
    /* No login is asked for here: the HSM has a text of its own for those who may not. */
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .roles = BY_ADMIN,
    .run = run,
};
