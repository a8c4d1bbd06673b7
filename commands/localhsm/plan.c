/* Implements 'localhsm plan', which shows how to migrate a cluster's keys and users. */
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
#include "lab/inventory-reader.h"
#include "lab/plan-history.h"
#include "lab/plan-runbook.h"
#include "localhsm/config.h"
#include "localhsm/snapshot.h"

#include <stdio.h>
#include <stdlib.h>

#define WARNED_GAPS_MAX 5

enum option {
	OPT_INVENTORY,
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
	OPT_LEAVE_SETTING,
	OPT_OUTPUT,
	OPT_SAVE,
	OPT_CHECK,
	OPT_RUNBOOK,
};
enum plan_target { TO_CLUSTER, TO_KMS };

static const struct option_choice targets[] = {
    [TO_CLUSTER] = {"cluster", "A new cluster, or the source cluster upgraded to another HSM type"},
    [TO_KMS] = {"kms", "KMS keys with imported key material"},
};
static const struct option_choice types[] = {
    [HSM_TYPE_HSM1_MEDIUM] = {"hsm1.medium"}, [HSM_TYPE_HSM2M_MEDIUM] = {"hsm2m.medium"}};
static const struct option_choice modes[] = {
    [CLUSTER_MODE_FIPS] = {"FIPS"}, [CLUSTER_MODE_NON_FIPS] = {"NON_FIPS"}};
static const struct option_choice usages[] = {
    {"SIGN_VERIFY"}, {"ENCRYPT_DECRYPT"}, {"KEY_AGREEMENT"}};
/* These choices must be in the same order as enum hash_function, starting at HASH_SHA224. */
static const struct option_choice hashes[] = {{"sha224"}, {"sha256"}, {"sha384"}, {"sha512"}};
/* These values must equal those of protection_name(). */
static const struct option_choice settings[PROTECTIONS] = {
    [PROTECTION_QUORUM] = {"quorum", "The quorum values of the admins' services"},
    [PROTECTION_MFA] = {"mfa", "Each user's multi-factor authentication"},
    [PROTECTION_MTLS] = {"mtls", "The trust anchors and the enforcement of mutual TLS"},
};

static const struct option_choice formats[] = {FORMATS_PAGE, FORMAT_CSV};

static const struct option_spec options[] = {
    [OPT_INVENTORY] = {.name = "inventory",
	.type = OPTION_PATH,
	.metavar = "DIR",
	.help = "The directory that contains an inventory of your real clusters, as saved by the "
		"collect script"},
    [OPT_SOURCE_CLUSTER_ID] = {.name = "source-cluster-id",
	.positional = "SOURCE",
	.type = OPTION_STRING,
	.help = "The ID or name of the cluster to migrate from",
	.flags = OPTION_NOT_EMPTY,
	.default_text = ONLY_CLUSTER,
	.complete = complete_cluster_names},
    [OPT_DESTINATION_CLUSTER_ID] = {.name = "destination-cluster-id",
	.positional = "DESTINATION",
	.type = OPTION_STRING,
	.help = "The ID or name of an existing cluster to migrate to",
	.flags = OPTION_NOT_EMPTY,
	.one_of = 1,
	.complete = complete_cluster_names},
    [OPT_TO] = {.name = "to",
	CHOICES(targets),
	.help = "The type of destination to create",
	.one_of = 1},
    [OPT_HSM_TYPE] = {.name = "hsm-type",
	CHOICES(types),
	.default_text = "hsm2m.medium",
	.help = "The HSM type of the destination. AWS rejects new hsm1.medium clusters. This "
		"option requires --to cluster"},
    [OPT_MODE] = {.name = "mode",
	CHOICES(modes),
	.default_text = "the source's mode",
	.help = "The cluster mode (FIPS or non-FIPS) of the new cluster. This option requires --to "
		"cluster"},
    [OPT_UNRELATED] = {.name = "unrelated",
	.type = OPTION_FLAG,
	.help = "Migrate to a new, empty cluster instead of restoring a backup of the source. The "
		"new cluster gets its own certificate. This option requires --to cluster"},
    [OPT_REGION] = {.name = "region",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.default_text = "the source's Region",
	.help = "The Region of the destination. This option requires --to"},
    [OPT_KEY_USAGE] = {.name = "key-usage",
	CHOICES(usages),
	.help = "The KMS key usage to assign if a private key allows several operations, such as "
		"signing and decryption. This option also applies if a private key's attributes "
		"don't allow any of those operations. This option requires --to kms"},
    [OPT_HMAC_HASH] = {.name = "hmac-hash",
	CHOICES(hashes),
	.default_text = "sha256",
	.help = "The hash function that your applications use with HMAC keys (generic secrets). "
		"This option requires --to kms"},
    [OPT_FILTER] = {.name = "filter",
	.type = OPTION_LIST,
	.help = "Migrate only the keys that match this filter. As in 'cloudhsm-cli key list', "
		"specify key-reference=0x<HEX>, or one or more attr.<KEY_ATTRIBUTE>=<VALUE> "
		"conditions that must all match"},
    [OPT_LEAVE_KEY] = {.name = "leave-key",
	.type = OPTION_LIST,
	.metavar = "KEY",
	.help = "Exclude the keys with these references or labels from the migration. A value "
		"that matches a label is never read as a reference. The runbook and 'localhsm "
		"verify' fail if a key that you didn't exclude stays on the source"},
    [OPT_LEAVE_USER] = {.name = "leave-user",
	.type = OPTION_LIST,
	.metavar = "USERNAME",
	.help = "Exclude these users from the migration, but not their keys. For example, you can "
		"exclude an admin that you plan to create yourself. An in-place migration or a new "
		"clone still includes every user"},
    [OPT_LEAVE_SETTING] = {.name = "leave-setting",
	.type = OPTION_LIST,
	.choices = settings,
	.n_choices = ARRAY_LENGTH(settings),
	.metavar = "SETTING",
	.help = "Exclude these settings from the migration. Otherwise, the runbook and 'localhsm "
		"verify' fail until the destination cluster has them too"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
    [OPT_SAVE] = SAVE_OPTION(".html, .md, or .csv"),
    [OPT_CHECK] = {.name = "check",
	.type = OPTION_FLAG,
	.help = "Exit with status 1 if any key can't be migrated. This check ignores the keys that "
		"you exclude. The check also fails if a cluster has a leftover transport key, if "
		"the filter matches no keys, or if the inventory is missing data other than the "
		"details of a connected key store's keys. For an in-place migration, those details "
		"are required too, and the source's HSMs must be consistent. If the plan can't "
		"choose a migration method for a user, the check fails only if a key depends on "
		"that user"},
    [OPT_RUNBOOK] = {.name = "runbook",
	.type = OPTION_PATH,
	.flags = OPTION_WRITTEN,
	.metavar = "DIR",
	.help = "The directory in which to create the runbook (" RUNBOOK_SCRIPT
		"). The command also saves the plan (" RUNBOOK_PLAN ") and the " RUNBOOK_COLLECT
		" script in that directory"},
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
			return error_raisef(err, ERR_USAGE, "--%s requires --to %s",
			    options[needs[i].option].name, targets[needs[i].target].value);
	}
	if (args_has(args, OPT_LEAVE_SETTING) && args_choice(args, OPT_TO) == TO_KMS)
		return error_raisef(err, ERR_USAGE,
		    "--leave-setting requires a destination cluster, because KMS has none of these "
		    "settings");
	if (args_has(args, OPT_REGION) && !args_has(args, OPT_TO))
		return error_raisef(err, ERR_USAGE,
		    "--region requires --to. If you specify --destination-cluster-id, omit "
		    "--region, because localhsm looks up the cluster's Region");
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
	    .inventory_path = args_text(args, OPT_INVENTORY),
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

static void show(struct command_context *context, const struct plan *plan, const struct args *args,
    struct reply *reply)
{
	const struct app *app = context->app;
	struct output output = output_begin(args, reply);

	if (args_has(args, OPT_INVENTORY))
		output.medium.names = &app->inventory_names;
	else
		output_name_clusters(&output, app->host.estate);
	do {
		if (output.format == OUTPUT_JSON)
			plan_write_json(reply_long_members(reply), plan);
		else if (output.format == OUTPUT_CSV)
			plan_write_csv(&output.text, plan, output.is_terminal);
		else
			plan_write_page(&output.text, plan, output.medium);
	} while (output_next(&output, context));
	output_end(&output, reply);
}

static void advise_rehearsal(
    struct command_context *context, const struct plan *plan, const char *directory)
{
	const bool needs_ca = plan->kind == DESTINATION_NEW_CLUSTER;
	struct bytes script = BYTES_INIT, hint = BYTES_INIT;

	bytes_append_format(
	    &script, "%s%s/" RUNBOOK_SCRIPT, *directory == '-' ? "./" : "", directory);
	/* 'localhsm report' needs the journal, which 'localhsm twin' turns on by itself. */
	if (!plan->is_from_lists)
		bytes_append_text(&hint, "\n  localhsm set journal on");
	if (needs_ca)
		bytes_append_text(&hint,
		    "\n  openssl req -x509 -newkey rsa:2048 -nodes -days 3652 -subj "
		    "/CN=rehearsal -keyout rehearsal-ca.key -out rehearsal-ca.crt");
	bytes_append_text(&hint, "\n  localhsm run -- bash ");
	quoted_append_word(&hint, bytes_text(&script));
	bytes_append_text(&hint, " --rehearsal --credentials FILE");
	if (needs_ca)
		bytes_append_text(&hint, " --ca-cert rehearsal-ca.crt --ca-key rehearsal-ca.key");
	if (!bytes_failed(&script) && !bytes_failed(&hint))
		context_hint_lines_after(context,
		    plan->is_from_lists ? "To rehearse the migration, first create a twin from the "
					  "inventory with 'localhsm twin'. Then run:"
					: "To rehearse the migration, run:",
		    bytes_text(&hint));
	bytes_done(&script);
	bytes_done(&hint);
}

/* The runbook looks for a signing key under its cluster's ID, but a clone inherits its keys. */
static void prepare_signing_keys(struct command_context *context, const struct host *host)
{
	struct error error = ERROR_INIT;

	if (snapshot_promote_keys(host->estate, home_owner(&host->home), &error) == 0)
		return;
	error_after_change(&error);
	error_prefix(&error, "A rehearsal might not find the users' signing keys");
	context_warn_after(context, error.text);
}

static int write_runbook(struct command_context *context, const char *directory,
    const struct plan *plan, struct error *err)
{
	struct app *app = context->app;
	struct bytes text = BYTES_INIT;
	char *saved = NULL;
	int rc = plan_history_check_method(directory, plan, app->host.estate, err);

	if (rc == 0)
		rc = runbook_write(directory, plan, home_owner(&app->host.home), &saved, err);
	if (rc == 0 && !plan->is_from_lists)
		prepare_signing_keys(context, &app->host);
	if (saved) {
		bytes_append_text(&text,
		    "The output directory contains an earlier plan that you probably used "
		    "for a migration. Keep the earlier plan, because it may be the only "
		    "record of the source's keys and users before that migration. localhsm "
		    "saved a copy in this file: ");
		quoted_append_word(&text, saved);
		context_warn_after(context, bytes_text(&text));
	}
	bytes_done(&text);
	free(saved);
	return rc;
}

static void warn_of_gaps(struct command_context *context, const struct plan *plan)
{
	char text[1024];

	for (size_t i = 0, shown = 0; i < plan->n_inventory_notes && shown < WARNED_GAPS_MAX; i++) {
		const struct reader_note *note = &plan->inventory_notes[i];
		const bool names_cluster =
		    plan_uses_existing_cluster(plan) && note->cluster_id[0] != '\0';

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
	const bool is_summary_shown = output_format(args) == OUTPUT_TEXT;

	if (!is_summary_shown && (fails || plan_needs_warning(plan)))
		context_warn_after(context, plan->summary);
	else if (!is_summary_shown)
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
	/*
	 * A migration plan states that it relies on localhsm's guesses. The user can reverse one of
	 * those guesses with 'localhsm run --guess', so restore the defaults before computing the
	 * plan.
	 */
	guess_choose(GUESS_COUNT);
	return plan_make(host->estate, &request, plan, err);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct plan_request request = request_of(args);
	struct key_filter filter = KEY_FILTER_INIT;
	struct saved_inventory saved = SAVED_INVENTORY_INIT;
	struct bytes temporary_hsms = BYTES_INIT;
	struct plan plan = {.n_keys = 0};
	int rc = read_filter(args, &filter, err);

	if (args_has(args, OPT_RUNBOOK))
		plan_history_temporary_hsms(args_text(args, OPT_RUNBOOK), &temporary_hsms);
	request.temporary_hsms = bytes_text(&temporary_hsms);
	request.filter = &filter;
	request.filter_args = args_list(args, OPT_FILTER, &request.n_filter_args);
	request.excluded_keys = args_list(args, OPT_LEAVE_KEY, &request.n_excluded_keys);
	request.excluded_users = args_list(args, OPT_LEAVE_USER, &request.n_excluded_users);
	request.excluded_settings =
	    args_list(args, OPT_LEAVE_SETTING, &request.n_excluded_settings);
	if (rc == 0 && request.inventory_path)
		rc = plan_from_lists(
		    request.inventory_path, &request, &app->host.ports, &saved, &plan, err);
	else if (rc == 0)
		rc = plan_in_estate(&app->host, request, &plan, err);
	(void)app_name_inventory(app, &saved);
	plan.has_runbook = args_has(args, OPT_RUNBOOK);
	if (rc == 0 && plan.has_runbook)
		rc = write_runbook(context, args_text(args, OPT_RUNBOOK), &plan, err);
	if (rc == 0)
		show(context, &plan, args, reply);
	if (rc == 0)
		conclude(context, args, &plan);
	plan_done(&plan);
	bytes_done(&temporary_hsms);
	saved_inventory_done(&saved);
	key_filter_done(&filter);
	return rc;
}

const struct command command_plan = {
    .path = "plan",
    .summary = "Plan a migration to another cluster or to KMS",
    .description =
	"Shows which of a cluster's keys and users can be migrated, and the migration method for "
	"each one. The plan first shows how many keys can be migrated, and names the keys that "
	"will exist only on the source. It then lists the preparation steps, the people who must "
	"take part, and the settings that will change. It also describes the downtime, cutover, "
	"rollback, and required IAM permissions. The command doesn't change any cluster or log in "
	"to any HSM.\n\n"
	"To plan the migration of a real cluster, run the collect script on one of its client "
	"hosts, and pass the resulting directory with --inventory. The plan reports any data that "
	"is missing from the inventory, and lists the values that it assumed. To migrate keys "
	"that were created after an earlier migration, collect a new inventory of both clusters, "
	"and run this command with --destination-cluster-id. Without --inventory, the command "
	"plans the migration of a simulated cluster.",
    .details =
	"With '--to cluster', the command chooses the migration method that preserves the most "
	"keys and settings. If only the HSM type changes and you don't specify --region, AWS "
	"upgrades the source cluster in place. If the cluster isn't upgraded in place, a backup "
	"of the source is restored to a new cluster. That new cluster is called a clone. If the "
	"backup can't be restored, or if you specify --unrelated, the destination is an empty "
	"cluster, and each key is copied separately. Non-extractable keys can be migrated only in "
	"place or to a clone.\n\n"
	"The plan assigns a migration method to each key. The methods 'in-place', 'restore' (from "
	"a backup), and 'replicate' preserve the key's reference. The methods 'wrap' and "
	"'trusted-wrap' encrypt the key with a transport key. For 'trusted-wrap', an admin must "
	"mark the transport key as trusted. The method 'pem' exports and imports a public key, "
	"and the method 'kms' imports a key into KMS.\n\n"
	"If a key won't be migrated, the plan shows a status instead of a method. The status "
	"'rotate' means that you must replace the key with a new one. The status 'stays' means "
	"that the key remains on the source because the destination doesn't support it. In JSON "
	"and CSV output, keys that you exclude with --leave-key also have the status 'stays'. The "
	"status 'undecided' means that you must first fix the problem that the plan reports for "
	"the key. The runbook doesn't start while it would leave a key on the source that you "
	"haven't excluded with --leave-key or --filter.\n\n"
	"With --runbook, the command also writes the runbook, a script named migrate.sh that "
	"performs the migration and verifies each key. The runbook requires Python 3.7 or later. "
	"To rehearse the migration, run 'localhsm run -- bash DIR/migrate.sh --rehearsal "
	"--credentials FILE'. The runbook has been tested only against the localhsm simulator, "
	"never against AWS. If the --runbook directory already contains a plan, the command "
	"replaces that plan, as localhsm-migration(7) describes.",
    OPTIONS(options),
    EXAMPLES({
	{"Show which keys can be migrated to KMS",
	    "plan --source-cluster-id <CLUSTER_ID> --to kms"},
	{"Plan the migration of a real cluster, using the inventory in the directory 'lists'",
	    "plan --inventory lists --to cluster"},
	{"Plan a migration to a new cluster in another Region, and write the runbook",
	    "plan --source-cluster-id <CLUSTER_ID> --to cluster --region eu-west-1 --runbook "
	    "runbook"},
	{"Check that all AES keys can be migrated to an existing cluster",
	    "plan --source-cluster-id <SOURCE_CLUSTER_ID> --destination-cluster-id "
	    "<DESTINATION_CLUSTER_ID> --filter attr.key-type=aes --check"},
    }),
    .reply = &plan_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Planning",
    .check = check,
    .run = run,
};
