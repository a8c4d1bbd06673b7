/*
 * Implements 'localhsm verify', which checks that a migration succeeded. It compares the migration
 * plan with a new inventory.
 */
#include "lab/verify.h"

#include "commands/localhsm/commands.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/output.h"
#include "localhsm/host.h"

enum option {
	OPT_PLAN,
	OPT_INVENTORY,
	OPT_RESULTS,
	OPT_DESTINATION_CLUSTER_ID,
	OPT_ALLOW_NEW_KEYS,
	OPT_OUTPUT,
	OPT_SAVE
};

static const struct option_choice formats[] = {FORMATS_PAGE, FORMAT_JUNIT};

static const struct option_spec options[] = {
    [OPT_PLAN] = {.name = "plan",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.flags = OPTION_REQUIRED,
	.help = "The plan.json file that 'localhsm plan --runbook DIR' created"},
    [OPT_INVENTORY] = {.name = "inventory",
	.type = OPTION_PATH,
	.metavar = "DIR",
	.flags = OPTION_REQUIRED,
	.help = "The inventory of both clusters, saved by the 'collect' script after the "
		"migration"},
    [OPT_RESULTS] = {.name = "results",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.default_text =
	    "the results of the run that saved the inventory, or else the latest results",
	.help = "The results CSV file that the runbook created"},
    [OPT_DESTINATION_CLUSTER_ID] = {.name = "destination-cluster-id",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "the destination cluster that the runbook created",
	.help = "The ID or name of the destination, if the plan creates a new cluster"},
    [OPT_ALLOW_NEW_KEYS] = {.name = "allow-new-keys",
	.type = OPTION_FLAG,
	.help = "Don't fail if keys or users were added to the source after the plan was created"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
    [OPT_SAVE] = SAVE_OPTION(".html, .md, or .xml (JUnit)"),
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct verify_request request = {
	    .plan = args_text(args, OPT_PLAN),
	    .lists = args_text(args, OPT_INVENTORY),
	    .results = args_text(args, OPT_RESULTS),
	    .destination_id = args_text(args, OPT_DESTINATION_CLUSTER_ID),
	    .allows_new_keys = args_has(args, OPT_ALLOW_NEW_KEYS),
	};
	struct verification *verification = NULL;
	struct output output;
	int rc;
	struct ports ports = {0};

	machine_ports(&ports);
	request.now = ports.now(ports.context);
	rc = verify_migration(&request, &verification, err);
	if (rc != 0)
		return rc;
	output = output_begin(args, reply);
	output.medium.names = app_name_inventory(context->app, verify_inventory(verification));
	do {
		if (output.format == OUTPUT_JSON)
			verify_write_json(reply_members(reply), verification);
		else if (output.format == OUTPUT_JUNIT)
			verify_write_junit(&output.text, verification, output.milliseconds);
		else
			verify_write_page(&output.text, verification, output.medium);
	} while (output_next(&output, context));
	output_end(&output, reply);
	if (!verify_is_complete(verification)) {
		if (output.format != OUTPUT_TEXT)
			context_warn_after(context, verify_summary(verification));
		context_set_status(context, 1);
	}
	verify_free(verification);
	return 0;
}

const struct command command_verify = {
    .path = "verify",
    .summary = "Verify that a migration is complete",
    .description =
	"Checks that a migration's destination matches the source cluster and the migration plan "
	"from 'localhsm plan'. The input is an inventory, which is a directory of files that "
	"describe the clusters. The runbook saves an inventory when it finishes, or you can create "
	"one with the 'collect' script. This command only reads files, so it doesn't log in or "
	"change anything. If the destination is AWS KMS, run the 'collect' script with "
	"--kms.\n\nThe exit status is 0 if the destination has every key and user that the plan "
	"doesn't exclude. A destination cluster also needs the source's quorum values, MFA, and "
	"mutual TLS, unless the plan excludes them. The exit status is 1 if any of these is "
	"missing, different, or unusable, or if the inventory is incomplete or outdated. Excluded "
	"keys can exist only on the source, so check the key counts at the top of the output "
	"before you delete the source cluster. For all rules, see localhsm-verification(7).",
    OPTIONS(options),
    EXAMPLES({
	{"Verify a migration after the runbook has finished",
	    "verify --plan runbook/plan.json --inventory runbook/lists-real"},
	{"Create an HTML report for an auditor",
	    "verify --plan runbook/plan.json --inventory runbook/lists-real --output html"},
    }),
    .reply = &verify_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .run = run,
};
