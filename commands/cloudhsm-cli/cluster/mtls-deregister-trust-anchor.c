/* cluster mtls deregister-trust-anchor */
#include "commands/cloudhsm-cli/commands.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/cluster/mtls-reply.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/mtls.h"
#include "localhsm/quorum.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>

enum option { OPT_CLUSTER_ID, OPT_REFERENCE, OPT_APPROVAL };

static const struct option_spec options[] = {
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
	int base = word[0] == '0' && (word[1] == 'x' || word[1] == 'X') ? 16 : 10;
	unsigned long number;
	char *end;

	errno = 0;
	number = strtoul(word, &end, base);
	if (errno != 0 || *end != '\0' || end == word || word[0] == '-' || word[0] == '+' ||
	    number > INT_MAX)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '--certificate-reference': it must be a number such as "
		    "0x01",
		    word);
	*reference = (unsigned)number;
	return 0;
}

static int check(const struct args *args, struct error *err)
{
	unsigned reference;

	return read_reference(args, &reference, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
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
	"from an earlier backup that still contains the trust anchor.\n\n"
	APPROVAL_TEXT("cluster") "\n\n" MTLS_TEXT,
    OPTIONS(options),
    EXAMPLES({
	{"Remove the first trust anchor",
	    "cluster mtls deregister-trust-anchor --certificate-reference 0x01"},
    }),
    .reply = &message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN,
    .check = check,
    .run = run,
};
