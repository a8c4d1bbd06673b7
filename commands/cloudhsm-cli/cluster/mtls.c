/* Implements the 'cluster mtls' commands, which manage trust anchors and enforcement. */
#include "commands/cloudhsm-cli/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/args.h"
#include "cli/completion.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/key.h"
#include "localhsm/mtls.h"
#include "localhsm/pem.h"
#include "localhsm/quorum.h"

#include <limits.h>
#include <stdlib.h>

/* Each command that changes something has one option of its own, in the second place. */
enum option {
	OPT_CLUSTER_ID,
	OPT_PATH,
	OPT_REFERENCE = OPT_PATH,
	OPT_LEVEL = OPT_PATH,
	OPT_APPROVAL
};

/* The last paragraphs of the descriptions. */
#define MTLS_TEXT "Only hsm2m.medium clusters support this command."
#define MTLS_CHANGE_TEXT APPROVAL_TEXT("cluster") "\n\n" MTLS_TEXT

static const struct reply_node anchor_fields[] = {
    {.name = "certificate-reference", .type = REPLY_STRING},
    {.name = "certificate", .type = REPLY_STRING},
    {.name = "cluster-coverage", .type = REPLY_STRING},
};

static void reply_anchor(struct reply *reply, const char *name, const struct mtls_anchor *anchor)
{
	reply_object(reply, name);
	reply_format(reply, "certificate-reference", "0x%02x", anchor->reference);
	reply_string(reply, "certificate", anchor->certificate);
	reply_string(reply, "cluster-coverage", coverage_name(anchor->cluster_coverage));
	reply_end(reply);
}

static const struct option_spec register_options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_PATH] =
	{
	    .name = "path",
	    .type = OPTION_LIST,
	    .complete = complete_paths,
	    .help = "PEM file that contains the trust anchor. If you specify several files, they "
		    "are combined in order into one certificate chain",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_APPROVAL] = APPROVAL_OPTION,
};

static const struct reply_node register_answer = OBJECT_OF({
    OBJECT_NODE("trust_anchor", anchor_fields),
});

static int run_register(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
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
	"run 'cluster mtls list-trust-anchors'.\n\n" MTLS_CHANGE_TEXT,
    OPTIONS(register_options),
    EXAMPLES({
	{"Trust client certificates that a root CA has issued",
	    "cluster mtls register-trust-anchor --path root.crt"},
    }),
    .reply = &register_answer,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN,
    .run = run_register,
};

static const struct option_spec deregister_options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_REFERENCE] =
	{
	    .name = "certificate-reference",
	    .type = OPTION_LIST,
	    .help = "Reference of the trust anchor, as a hexadecimal (0x01) or decimal number",
	    .flags = OPTION_REQUIRED | OPTION_ONE_TOKEN | OPTION_ONE_WORD,
	},
    [OPT_APPROVAL] = APPROVAL_OPTION,
};

static int read_reference(const struct args *args, unsigned *reference, struct error *err)
{
	size_t count;
	const char *word = args_list(args, OPT_REFERENCE, &count)[0];
	uint64_t number;

	if (!key_reference_parse(word, &number, NULL) || number > INT_MAX)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '--certificate-reference': it must be a number such as "
		    "0x01",
		    word);
	*reference = (unsigned)number;
	return 0;
}

static int check_deregister(const struct args *args, struct error *err)
{
	unsigned reference;

	return read_reference(args, &reference, err);
}

static int run_deregister(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct app *app = context->app;
	struct quorum_approval *approval = NULL;
	unsigned reference = 0;
	int rc = read_reference(args, &reference, err);

	if (rc == 0)
		rc = option_approval(args, OPT_APPROVAL, &approval, err);
	if (rc == 0)
		rc = mtls_deregister(app->connection, reference, approval, err);
	quorum_approval_free(approval);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_format(reply, "message",
	    "Trust anchor with reference 0x%02x deregistered successfully", reference);
	reply_end(reply);
	return 0;
}

const struct command command_cluster_mtls_deregister_trust_anchor = {
    .path = "cluster mtls deregister-trust-anchor",
    .summary = "Deregister a trust anchor for mutual TLS with the cluster",
    .description =
	"Removes a trust anchor from every HSM in the cluster. Clients whose certificates depend "
	"on that trust anchor are disconnected and logged out. If the cluster enforces mutual TLS, "
	"removing the last trust anchor locks out all clients. To recover, create a new cluster "
	"from an earlier backup that still contains the trust anchor.\n\n" MTLS_CHANGE_TEXT,
    OPTIONS(deregister_options),
    EXAMPLES({
	{"Remove the first trust anchor",
	    "cluster mtls deregister-trust-anchor --certificate-reference 0x01"},
    }),
    .reply = &message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN,
    .check = check_deregister,
    .run = run_deregister,
};

static const struct reply_node anchor_node = OBJECT_NODE("", anchor_fields);

static const struct reply_node list_answer = OBJECT_OF({
    LIST_NODE("trust_anchors", &anchor_node),
});

static int run_list(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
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
    .reply = &list_answer,
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .run = run_list,
};

static const struct reply_node get_answer = OBJECT_OF({
    {.name = "mtls-enforcement-level", .type = REPLY_STRING},
});

static int run_get(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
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
    .reply = &get_answer,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .run = run_get,
};

/* In the order of enum mtls_level. */
static const struct option_choice levels[] = {
    {.value = "none", .help = "Accept clients with and without a certificate"},
    {.value = "cluster", .help = "Accept only clients whose certificate chains to a trust anchor"},
};

static const struct option_spec set_options[] = {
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

static int run_set(struct command_context *context, const struct args *args, struct reply *reply,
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
	"--client-cert-hsm-tls-file and --client-key-hsm-tls-file, and restart "
	"cloudhsm-cli.\n\n" MTLS_CHANGE_TEXT,
    OPTIONS(set_options),
    EXAMPLES({
	{"Accept only clients with a certificate", "cluster mtls set-enforcement --level cluster"},
    }),
    .reply = &message_reply,
    /* No login is asked for here: the HSM has a text of its own for those who may not. */
    .needs = NEEDS_CLUSTER | MAY_LOGIN,
    .roles = BY_ADMIN,
    .run = run_set,
};
