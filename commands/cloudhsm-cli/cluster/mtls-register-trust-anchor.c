/* cluster mtls register-trust-anchor */
#include "commands/cloudhsm-cli/commands.h"

#include "base/bytes.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/cluster/mtls-reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/mtls.h"
#include "localhsm/pem.h"
#include "localhsm/quorum.h"

#include <stdlib.h>

enum option { OPT_CLUSTER_ID, OPT_PATH, OPT_APPROVAL };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_PATH] =
	{
	    .name = "path",
	    .type = OPTION_LIST,
	    .help = "PEM file that contains the trust anchor. If you specify several files, they "
		    "are combined in order into one certificate chain",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_APPROVAL] = APPROVAL_OPTION,
};

static const struct reply_node answer = OBJECT_OF({
    OBJECT_NODE("trust_anchor", anchor_fields),
});

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct quorum_approval *approval = NULL;
	struct bytes pem = BYTES_INIT;
	struct mtls_anchor anchor = {.certificate = NULL};
	size_t count;
	const char *const *paths = args_list(args, OPT_PATH, &count);
	int rc = option_approval(args, OPT_APPROVAL, &approval, err);

	if (rc == 0)
		rc = pem_read_anchor(paths, count, &pem, err);
	if (rc == 0)
		rc = mtls_register(app->connection, bytes_text(&pem), approval, &anchor, err);
	bytes_done(&pem);
	quorum_approval_free(approval);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_anchor(reply, "trust_anchor", &anchor);
	reply_end(reply);
	free(anchor.certificate);
	return 0;
}

const struct command command_cluster_mtls_register_trust_anchor = {
    .path = "cluster mtls register-trust-anchor",
    .summary = "Register a trust anchor for mutual TLS with the cluster",
    .description =
	"Registers a trust anchor on every HSM in the cluster. The HSMs use trust anchors to "
	"verify client certificates. A trust anchor is either a self-signed root certificate or a "
	"certificate chain. A chain must start with the CA that issues client certificates, and "
	"end with a self-signed root.\n\n"
	"The trust anchor must be in PEM format, and can be up to 6,980 bytes long. The "
	"certificates must use P-256, P-384, or P-521 EC keys, or 2048-bit, 3072-bit, or 4096-bit "
	"RSA keys. A cluster can have up to two trust anchors. The input files can be pipes, and "
	"any text outside the certificates is ignored.\n\n"
	"After you register a trust anchor, the HSMs reject client certificates that don't chain "
	"to a trust anchor. To configure a client's certificate, run configure-cli with "
	"--client-cert-hsm-tls-file and --client-key-hsm-tls-file. Clients can still connect "
	"without a certificate until you run 'cluster mtls set-enforcement'.\n\n"
	"Trust anchors aren't synchronized between HSMs automatically. If an HSM is missing a "
	"trust anchor, register the trust anchor again. The command reports an error that the "
	"trust anchor is already installed, but it still updates that HSM. To confirm the result, "
	"run 'cluster mtls list-trust-anchors'.\n\n" APPROVAL_TEXT(
	    "cluster") "\n\n" MTLS_TEXT,
    OPTIONS(options),
    EXAMPLES({
	{"Trust client certificates that a root CA has issued",
	    "cluster mtls register-trust-anchor --path root.crt"},
    }),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN,
    .run = run,
};
