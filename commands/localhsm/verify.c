/* verify: whether a migration is complete, by its plan and by fresh lists of both sides. */
#include "lab/verify.h"

#include "commands/localhsm/commands.h"

#include "cli/args.h"
#include "cli/reply.h"
#include "commands/localhsm/output.h"
#include "localhsm/host.h"

enum option {
	OPT_PLAN,
	OPT_LISTS,
	OPT_RESULTS,
	OPT_DESTINATION_CLUSTER_ID,
	OPT_ALLOW_NEW_KEYS,
	OPT_OUTPUT
};

static const struct option_choice formats[] = {FORMATS_PAGE, FORMAT_JUNIT};

static const struct option_spec options[] = {
    [OPT_PLAN] = {.name = "plan",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.flags = OPTION_REQUIRED,
	.help = "The plan.json of the runbook"},
    [OPT_LISTS] = {.name = "lists",
	.type = OPTION_PATH,
	.metavar = "DIR",
	.flags = OPTION_REQUIRED,
	.help = "Directory with the lists that collect saved of both sides after the run"},
    [OPT_RESULTS] = {.name = "results",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.default_text = "result-real.csv or result-rehearsal.csv beside the plan",
	.help = "The CSV of the run"},
    [OPT_DESTINATION_CLUSTER_ID] = {.name = "destination-cluster-id",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "the one that the run made",
	.help = "If the plan has a new cluster: its id or name"},
    [OPT_ALLOW_NEW_KEYS] = {.name = "allow-new-keys",
	.type = OPTION_FLAG,
	.help = "Waive the keys and users of the source that are newer than the plan"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
};

static const struct example examples[] = {
    {"Check a migration by the lists that its run has saved",
	"verify --plan runbook/plan.json --lists runbook/lists-real"},
    {"Write a page for an auditor",
	"verify --plan runbook/plan.json --lists runbook/lists-real --output html"},
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct verify_request request = {
	    .plan = args_text(args, OPT_PLAN),
	    .lists = args_text(args, OPT_LISTS),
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
	if (output.format == OUTPUT_JSON)
		verify_write_json(reply_members(reply), verification);
	else if (output.format == OUTPUT_JUNIT)
		verify_write_junit(&output.text, verification);
	else
		verify_write_page(&output.text, verification, output.medium);
	output_end(&output, reply);
	if (!verify_is_complete(verification)) {
		context_warn_after(context, verify_summary(verification));
		context_set_status(context, 1);
	} else if (output.format == OUTPUT_TEXT) {
		context_hint_after(context, verify_summary(verification));
	}
	verify_free(verification);
	return 0;
}

const struct command command_verify = {
    .path = "verify",
    .summary = "Check by fresh lists whether a migration is complete",
    .description =
	"Compares the lists that collect saved of both sides after a migration with its plan. "
	"verify needs no estate and no login, and changes nothing. After a migration in place, "
	"the plan stands for the source. For KMS, give collect the option --kms.\n\n"
	"Each key gets a result. It is the same if its attributes, sharees and quorum values are "
	"as planned, every HSM has it, and its check value or public key is equal. It is unproved "
	"if the lists show nothing of its material, as of generic secrets and the keys of "
	"kmsuser: the answer then has what the run's CSV claims. The other results are differs, "
	"missing, and extra for a key that the plan lacks.\n\n"
	"The migration is complete if every key and user of the source is on the destination as "
	"planned, or is waived: by the filter, because it cannot move, by --leave-key or "
	"--leave-user of plan, or by --allow-new-keys. Otherwise the exit status is 1. That "
	"includes a key that the plan left undecided or could not see, a label that finds more "
	"keys than on the source, a transport key that is left, and lists that are incomplete, "
	"older than those of the plan or of other clusters.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &verify_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .run = run,
};
