/* set account-id: the AWS account that owns the estate's resources. */
#include "commands/localhsm/commands.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/set/show.h"
#include "localhsm/resource.h"

enum option { OPT_ID };

static const struct option_spec options[] = {
    [OPT_ID] = {.name = "id",
	.type = OPTION_STRING,
	.help = "The account id: 12 digits. A new estate has " ESTATE_ACCOUNT},
};

static const struct example examples[] = {
    {"Use the account id that a project's fixtures have", "set account-id --id 123456789012"},
};

static const struct reply_node members[] = {{.name = "account-id", .type = REPLY_STRING}};
static const struct reply_node answer = OBJECT_NODE("", members);

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	const char *account = args_text(args, OPT_ID);
	int rc;

	if (!account)
		return setting_show(context, "account-id", reply, err);
	rc = host_open_estate(&app->host, true, err);
	if (rc == 0)
		rc = estate_set_account(app->host.estate, account, err);
	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_string(reply, "account-id", account);
	reply_end(reply);
	return 0;
}

const struct command command_set_account_id = {
    .path = "set account-id",
    .summary = "Set the id of the AWS account that owns the estate",
    .description =
	"The id appears in ARNs, default key policies, the record of calls and the answer of "
	"GetCallerIdentity. An ARN with another account is refused.\n\n"
	"If the estate already has KMS keys, backups or resources of CloudHSM Classic, ARNs with "
	"the previous id keep resolving. Resources of CloudHSM Classic keep their ARNs.\n\n"
	"A change creates the estate if it does not exist. " SHOW_DESCRIPTION,
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .run = run,
};
