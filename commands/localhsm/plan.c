/* plan: which keys and users of a cluster can move to a destination, and by which route. */
#include "lab/plan.h"

#include "base/guess.h"
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/quoted.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/cluster-choice.h"
#include "commands/localhsm/output.h"
#include "commands/localhsm/plan-lists.h"
#include "commands/localhsm/plan-runbook.h"
#include "lab/twin.h"
#include "localhsm/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A page with more rows has pushed its verdict off the terminal. */
#define ROWS_IN_SIGHT 10
#define WARNED_GAPS_MAX 5

enum option {
	OPT_LISTS,
	OPT_SOURCE_CLUSTER_ID,
	OPT_DESTINATION_CLUSTER_ID,
	OPT_TO,
	OPT_HSM_TYPE,
	OPT_MODE,
	OPT_UNRELATED,
	OPT_REGION,
	OPT_KEY_USAGE,
	OPT_HMAC_HASH,
	OPT_FILTER,
	OPT_LEAVE_KEY,
	OPT_LEAVE_USER,
	OPT_OUTPUT,
	OPT_CHECK,
	OPT_RUNBOOK,
};
enum plan_target { TO_CLUSTER, TO_KMS };

static const struct option_choice targets[] = {
    [TO_CLUSTER] = {"cluster", "A new cluster, or the source with another HSM type"},
    [TO_KMS] = {"kms", "KMS keys with imported material"},
};
static const struct option_choice types[] = {
    [HSM_TYPE_HSM1_MEDIUM] = {"hsm1.medium"}, [HSM_TYPE_HSM2M_MEDIUM] = {"hsm2m.medium"}};
static const struct option_choice modes[] = {
    [CLUSTER_MODE_FIPS] = {"FIPS"}, [CLUSTER_MODE_NON_FIPS] = {"NON_FIPS"}};
static const struct option_choice usages[] = {
    {"SIGN_VERIFY"}, {"ENCRYPT_DECRYPT"}, {"KEY_AGREEMENT"}};
/* In the order of enum hash_function, after SHA-1. */
static const struct option_choice hashes[] = {{"sha224"}, {"sha256"}, {"sha384"}, {"sha512"}};

static const struct option_choice formats[] = {FORMATS_PAGE, FORMAT_CSV};

static const struct option_spec options[] = {
    [OPT_LISTS] = {.name = "lists",
	.type = OPTION_PATH,
	.metavar = "DIR",
	.help = "Plan for the real clusters whose lists collect has saved in this directory, "
		"without an estate"},
    [OPT_SOURCE_CLUSTER_ID] = {.name = "source-cluster-id",
	.type = OPTION_STRING,
	.help = "Id or name of the cluster that has the keys",
	.flags = OPTION_NOT_EMPTY,
	.default_text = ONLY_CLUSTER,
	.complete = complete_cluster_names},
    [OPT_DESTINATION_CLUSTER_ID] = {.name = "destination-cluster-id",
	.type = OPTION_STRING,
	.help = "Id or name of the existing cluster to move them to",
	.flags = OPTION_NOT_EMPTY,
	.one_of = 1,
	.complete = complete_cluster_names},
    [OPT_TO] = {.name = "to",
	CHOICES(targets),
	.help = "Destination that does not exist yet",
	.one_of = 1},
    [OPT_HSM_TYPE] = {.name = "hsm-type",
	CHOICES(types),
	.default_text = "hsm2m.medium",
	.help = "With --to cluster: type of its HSMs"},
    [OPT_MODE] = {.name = "mode",
	CHOICES(modes),
	.default_text = "that of the source",
	.help = "With --to cluster: its mode"},
    [OPT_UNRELATED] = {.name = "unrelated",
	.type = OPTION_FLAG,
	.help = "With --to cluster: make no clone, so that it gets a certificate of its own"},
    [OPT_REGION] = {.name = "region",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "that of the source",
	.help = "With --to: region of the destination"},
    [OPT_KEY_USAGE] = {.name = "key-usage",
	CHOICES(usages),
	.help = "With --to kms: usage of private keys whose attributes allow several, or none"},
    [OPT_HMAC_HASH] = {.name = "hmac-hash",
	CHOICES(hashes),
	.default_text = "sha256 is presumed",
	.help = "With --to kms: hash with which generic secrets are used"},
    [OPT_FILTER] = {.name = "filter",
	.type = OPTION_LIST,
	.help = "Selects keys as in key list: by key-reference=0x<HEX>, or by one or more "
		"attr.<KEY_ATTRIBUTE>=<VALUE> that must all match"},
    [OPT_LEAVE_KEY] = {.name = "leave-key",
	.type = OPTION_LIST,
	.metavar = "KEY",
	.help = "References or labels of keys without which the migration is complete"},
    [OPT_LEAVE_USER] = {.name = "leave-user",
	.type = OPTION_LIST,
	.metavar = "USERNAME",
	.help = "Users without whom it is complete, such as an admin whom you make by hand"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
    [OPT_CHECK] = {.name = "check",
	.type = OPTION_FLAG,
	.help = "Exit with status 1 if a key cannot move, the plan is incomplete or needs a repair "
		"first, or the filter selects nothing"},
    [OPT_RUNBOOK] = {.name = "runbook",
	.type = OPTION_PATH,
	.metavar = "DIR",
	.help = "Also write the runbook to this directory: " RUNBOOK_PLAN ", " RUNBOOK_SCRIPT
		" with its Python modules, and " RUNBOOK_COLLECT},
};

static const struct example examples[] = {
    {"See which keys KMS can take", "plan --source-cluster-id <CLUSTER_ID> --to kms"},
    {"Plan for a real cluster, from the lists that collect has saved",
	"plan --lists lists --to cluster"},
    {"Plan a clone in another region, and write its runbook",
	"plan --source-cluster-id <CLUSTER_ID> --to cluster --region eu-west-1 --runbook runbook"},
    {"Check that all AES keys can move to an existing cluster",
	"plan --source-cluster-id <SOURCE_CLUSTER_ID> --destination-cluster-id "
	"<DESTINATION_CLUSTER_ID> --filter attr.key-type=aes --check"},
};

static int read_filter(const struct args *args, struct key_filter *filter, struct error *err)
{
	size_t count;
	const char *const *words = args_list(args, OPT_FILTER, &count);

	return key_filter_parse(words, count, filter, err);
}

static int check_target(const struct args *args, struct error *err)
{
	static const struct {
		enum option option;
		enum plan_target target;
	} needs[] = {{OPT_HSM_TYPE, TO_CLUSTER}, {OPT_MODE, TO_CLUSTER},
	    {OPT_UNRELATED, TO_CLUSTER}, {OPT_KEY_USAGE, TO_KMS}, {OPT_HMAC_HASH, TO_KMS}};

	for (size_t i = 0; i < ARRAY_LENGTH(needs); i++) {
		if (args_has(args, needs[i].option) &&
		    args_choice(args, OPT_TO) != (int)needs[i].target)
			return error_raisef(err, ERR_USAGE, "--%s needs --to %s",
			    options[needs[i].option].name, targets[needs[i].target].value);
	}
	if (args_has(args, OPT_REGION) && !args_has(args, OPT_TO))
		return error_raisef(err, ERR_USAGE,
		    "--region needs --to: existing clusters are found in any region");
	return 0;
}

static int check(const struct args *args, struct error *err)
{
	struct key_filter filter = KEY_FILTER_INIT;
	int rc = read_filter(args, &filter, err);

	key_filter_done(&filter);
	if (rc == 0)
		rc = plan_check_clusters(args_text(args, OPT_SOURCE_CLUSTER_ID),
		    args_text(args, OPT_DESTINATION_CLUSTER_ID), err);
	return rc != 0 ? rc : check_target(args, err);
}

static struct plan_request request_of(const struct args *args)
{
	const int usage = args_choice(args, OPT_KEY_USAGE);

	return (struct plan_request){
	    .source_id = args_text(args, OPT_SOURCE_CLUSTER_ID),
	    .destination_id = args_text(args, OPT_DESTINATION_CLUSTER_ID),
	    .region = args_text(args, OPT_REGION),
	    .type = args_choice(args, OPT_HSM_TYPE) == HSM_TYPE_HSM1_MEDIUM ? HSM_TYPE_HSM1_MEDIUM
									    : HSM_TYPE_HSM2M_MEDIUM,
	    .mode = args_choice(args, OPT_MODE) == CLUSTER_MODE_NON_FIPS ? CLUSTER_MODE_NON_FIPS
									 : CLUSTER_MODE_FIPS,
	    .has_mode = args_has(args, OPT_MODE),
	    .is_unrelated = args_has(args, OPT_UNRELATED),
	    .to_kms = args_choice(args, OPT_TO) == TO_KMS,
	    .key_usage = usage < 0 ? NULL : usages[usage].value,
	    .hmac_hash = (enum hash_function)(HASH_SHA224 + args_choice(args, OPT_HMAC_HASH)),
	    .has_hmac_hash = args_has(args, OPT_HMAC_HASH),
	};
}

static void show(const struct plan *plan, const struct args *args, struct reply *reply)
{
	struct output output = output_begin(args, reply);

	if (output.format == OUTPUT_JSON)
		plan_write_json(reply_long_members(reply), plan);
	else if (output.format == OUTPUT_CSV)
		plan_write_csv(&output.text, plan, output_is_terminal());
	else
		plan_write_page(&output.text, plan, output.medium);
	output_end(&output, reply);
}

static void advise_rehearsal(
    struct command_context *context, const struct plan *plan, const char *directory)
{
	struct bytes script = BYTES_INIT, hint = BYTES_INIT;

	bytes_append_format(
	    &script, "%s%s/" RUNBOOK_SCRIPT, *directory == '-' ? "./" : "", directory);
	bytes_append_text(&hint, "\n  localhsm run -- bash ");
	quoted_append_word(&hint, bytes_text(&script));
	bytes_append_text(&hint, " --rehearsal --credentials FILE");
	if (!bytes_failed(&script) && !bytes_failed(&hint))
		context_hint_lines_after(context,
		    plan->is_from_lists
			? "Run 'localhsm twin' on the lists, and then rehearse it with:"
			: "Rehearse it with:",
		    bytes_text(&hint));
	bytes_done(&script);
	bytes_done(&hint);
}

static int write_runbook(struct command_context *context, const char *directory,
    const struct plan *plan, struct error *err)
{
	struct app *app = context->app;
	struct bytes text = BYTES_INIT;
	char *saved;
	const int rc = runbook_write(directory, plan, home_owner(&app->host.home), &saved, err);

	if (saved) {
		bytes_append_text(&text, "A migration has already made changes, so the earlier "
					 "plan was saved as ");
		quoted_append_word(&text, saved);
		bytes_append_text(&text, ". Keep it: it may be the only record of the keys and "
					 "users that the source had before.");
		context_warn_after(context, bytes_text(&text));
	}
	bytes_done(&text);
	free(saved);
	return rc;
}

static void warn_of_gaps(struct command_context *context, const struct plan *plan)
{
	char text[1024];

	for (size_t i = 0, shown = 0; i < plan->n_differences && shown < WARNED_GAPS_MAX; i++) {
		const struct lists_note *note = &plan->differences[i];
		const bool names_cluster = plan_has_cluster(plan) && note->cluster_id[0] != '\0';

		if (!note->is_gap)
			continue;
		(void)snprintf(text, sizeof(text), "%s%s%s: %s",
		    names_cluster ? note->cluster_id : "", names_cluster ? ": " : "", note->what,
		    note->reason);
		context_warn_after(context, text);
		shown++;
	}
}

static void conclude(
    struct command_context *context, const struct args *args, const struct plan *plan)
{
	const bool fails = args_has(args, OPT_CHECK) && !plan_passes(plan);

	if (fails || plan_is_doubtful(plan))
		context_warn_after(context, plan->summary);
	else if (plan->n_keys + plan->n_users > ROWS_IN_SIGHT)
		context_hint_after(context, plan->summary);
	warn_of_gaps(context, plan);
	if (args_has(args, OPT_RUNBOOK))
		advise_rehearsal(context, plan, args_text(args, OPT_RUNBOOK));
	if (fails)
		context_set_status(context, 1);
}

static int plan_in_estate(
    struct host *host, struct plan_request request, struct plan *plan, struct error *err)
{
	struct error ignored = ERROR_INIT;
	struct cluster_choice source, destination;
	int rc = host_open_estate(host, false, err);

	if (rc == 0)
		rc = cluster_choose(
		    host->estate, "--source-cluster-id", &source, &request.source_id, err);
	if (rc == 0)
		rc = estate_resolve_name(host->estate, &destination, &request.destination_id, err);
	if (rc == 0)
		rc = plan_check_clusters(request.source_id, request.destination_id, err);
	if (rc != 0)
		return rc;
	if (config_load(host->home.client, &host->config, &ignored) != 0)
		host->config = NULL;
	request.config = host->config;
	host_judge_leniencies(host);
	/* A plan names the guesses that it rests on, also under 'run --guess'. */
	guess_choose(GUESS_COUNT);
	return plan_make(host->estate, &request, plan, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct plan_request request = request_of(args);
	struct key_filter filter = KEY_FILTER_INIT;
	struct lists lists = LISTS_INIT;
	struct plan plan = {.n_keys = 0};
	int rc = read_filter(args, &filter, err);

	request.filter = &filter;
	request.left_keys = args_list(args, OPT_LEAVE_KEY, &request.n_left_keys);
	request.left_users = args_list(args, OPT_LEAVE_USER, &request.n_left_users);
	if (rc == 0 && args_has(args, OPT_LISTS))
		rc = plan_from_lists(
		    args_text(args, OPT_LISTS), &request, &app->host.ports, &lists, &plan, err);
	else if (rc == 0)
		rc = plan_in_estate(&app->host, request, &plan, err);
	if (rc == 0 && args_has(args, OPT_RUNBOOK))
		rc = write_runbook(context, args_text(args, OPT_RUNBOOK), &plan, err);
	if (rc == 0)
		show(&plan, args, reply);
	if (rc == 0)
		conclude(context, args, &plan);
	plan_done(&plan);
	lists_done(&lists);
	key_filter_done(&filter);
	return rc;
}

const struct command command_plan = {
    .path = "plan",
    .summary = "Show which keys can move to another cluster or to KMS, and how",
    .description =
	"Gives each key and user of a cluster a route to the destination, or the reason why there "
	"is none. The verdict comes first: how many keys move, which do not, what to do first, "
	"which findings of check remain, who "
	"must be present, what is lost, the downtime and the way back. The cut-over list and the "
	"IAM actions of the run follow. Of an existing destination it shows the labels that are "
	"taken, and the users and keys that only it has. plan needs no login and changes "
	"nothing.\n\n"
	"To plan for a real cluster, give --lists the directory that collect has written. plan "
	"then works in a temporary twin, and reports the gaps in the lists. To catch up after a "
	"migration, collect both clusters again, and add --destination-cluster-id. What the lists "
	"do not show is called presumed or unknown.\n\n"
	"Keys move by the routes in-place, restore (with a backup), replicate, wrap, trusted-wrap "
	"(an admin trusts the wrapping key), pem (public keys) and kms. A key with the route "
	"rotate must be replaced by a new one, and one with stays has no place on the destination. "
	"A key is undecided until you repair or choose what its reason names.\n\n"
	"--to cluster takes the route that carries most. A change of the HSM type alone is done in "
	"place, unless you give --region. Otherwise the new cluster is a clone, if a backup can be "
	"restored to it. If not, or with --unrelated, it is an unrelated cluster.\n\n"
	"With --runbook, plan also writes a script that carries out the plan and verifies each "
	"key. The script needs Python 3.7 or later. Rehearse it with 'localhsm run -- bash "
	"DIR/migrate.sh --rehearsal --credentials FILE'. It has run only against this simulation, "
	"never against AWS. If a migration has already made changes, plan first saves the "
	"directory's earlier plan as plan-DATE.json.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &plan_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Planning",
    .check = check,
    .run = run,
};
