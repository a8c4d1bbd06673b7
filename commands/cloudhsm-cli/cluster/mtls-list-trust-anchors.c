/* cluster mtls list-trust-anchors */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/cluster/mtls-reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/mtls.h"

static const struct reply_node anchor_node = OBJECT_NODE("", anchor_fields);

static const struct reply_node answer = OBJECT_OF({
    LIST_NODE("trust_anchors", &anchor_node),
});

static int run(struct command_context *context, const struct args *args UNUSED, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct mtls_anchor *anchors = NULL;
	size_t count = 0;
	int rc = mtls_list(app->connection, &anchors, &count, err);

	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_array(reply, "trust_anchors");
	for (size_t i = 0; i < count; i++)
		reply_anchor(reply, NULL, &anchors[i]);
	reply_end(reply);
	reply_end(reply);
	mtls_anchors_free(anchors, count);
	return 0;
}

const struct command command_cluster_mtls_list_trust_anchors = {
    .path = "cluster mtls list-trust-anchors",
    .summary = "List the trust anchors for mutual TLS with the cluster",
    .description =
	"Lists the trust anchors, which are the CA certificates that the HSMs use to verify "
	"clients. Each has a reference that you can pass to 'cluster mtls "
	"deregister-trust-anchor'. This command doesn't require a login.\n\n"
	"The cluster-coverage field is \"full\" if every HSM has the trust anchor, and "
	"\"inconsistent\" otherwise. To fix inconsistent coverage, register the trust anchor "
	"again.\n\n" MTLS_TEXT,
    OPTIONS_OF(CLUSTER_ID_OPTION),
    EXAMPLES({{"List the trust anchors", "cluster mtls list-trust-anchors"}}),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .run = run,
};
