/* cluster mtls get-enforcement */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/cluster/mtls-reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/mtls.h"

static const struct reply_node answer = OBJECT_OF({
    {.name = "mtls-enforcement-level", .type = REPLY_STRING},
});

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	enum mtls_level level;
	int rc = mtls_get_level(app->connection, &level, err);

	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_string(reply, "mtls-enforcement-level", mtls_level_name(level));
	reply_end(reply);
	return 0;
}

const struct command command_cluster_mtls_get_enforcement = {
    .path = "cluster mtls get-enforcement",
    .summary = "Get the status of mutual TLS enforcement",
    .description = "Shows whether the cluster enforces mutual TLS. The level \"cluster\" means "
		   "that every client must present a certificate that chains to a registered trust "
		   "anchor. The level \"none\" means that clients can also connect without a "
		   "certificate. The level \"inconsistent\" means that the HSMs have different "
		   "settings.\n\n" MTLS_TEXT,
    OPTIONS_OF(CLUSTER_ID_OPTION),
    EXAMPLES({{"Check whether clients need a certificate", "cluster mtls get-enforcement"}}),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .run = run,
};
