/* fault set, list, clear: trouble for HSMs, made on purpose. */
#include "localhsm/fault.h"

#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "base/plural.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/cluster-choice.h"
#include "commands/localhsm/lab-time.h"
#include "lab/luna.h"
#include "localhsm/estate.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum option { OPT_HSM_ID, OPT_KIND, OPT_CLUSTER_ID, OPT_REQUESTS, OPT_DELAY };

#define DELAY_MAX 3600000 /* an hour */

static const struct option_choice kinds[] = {
    [FAULT_UNREACHABLE] = {"unreachable", "The HSM doesn't respond", NULL},
    [FAULT_LOST_WRITE] = {"lost-write", "The HSM acknowledges changes but doesn't store them",
	NULL},
    [FAULT_SLOW] = {"slow", "The HSM responds slowly", NULL},
    [FAULT_TAMPER] = {"tamper", "The HSM permanently erases its users and keys", NULL},
    [FAULT_THROTTLED] = {"throttled", "The HSM is busy and rejects requests", NULL},
    [FAULT_LOST_ANSWER] = {"lost-answer",
	"The HSM saves a user, key, or policy change, but the client gets an error",
	NULL},
    [FAULT_REFUSES] = {"refuses",
	"The HSM rejects user, key, and policy changes that the other HSMs accept", NULL},
};

static const struct option_spec set_options[] = {
    [OPT_HSM_ID] =
	{
	    .name = "hsm-id",
	    .complete = complete_hsms,
	    .type = OPTION_STRING,
	    .help = "The HSM to inject the fault into. By default, the fault affects all HSMs. If "
		    "you have several clusters, you must specify --hsm-id or --cluster-id for the "
		    "'unreachable', 'lost-write', and 'refuses' faults. The 'tamper' fault always "
		    "requires --hsm-id",
	    .flags = OPTION_NOT_EMPTY,
	},
    [OPT_KIND] =
	{
	    .name = "kind",
	    CHOICES(kinds),
	    .help = "The type of fault",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_CLUSTER_ID] = CLUSTER_CHOICE_OPTION(
	"Inject the fault into all HSMs in the cluster with this ID or name", NULL),
    [OPT_REQUESTS] =
	{
	    .name = "requests",
	    .type = OPTION_U64,
	    .metavar = "COUNT",
	    .help = "Clear a 'throttled', 'lost-answer', or 'refuses' fault automatically after "
		    "this many requests. By default, the fault lasts until you clear it",
	    .min = 1,
	    .max = FAULT_AMOUNT_MAX,
	},
    [OPT_DELAY] =
	{
	    .name = "delay",
	    .type = OPTION_STRING,
	    .metavar = "SPAN",
	    .help = "The delay for a 'slow' fault, such as 250ms, 5s, or 2m. The default is 1s",
	},
};

static const struct option_spec clear_options[] = {
    [OPT_HSM_ID] =
	{
	    .name = "hsm-id",
	    .complete = complete_hsms,
	    .type = OPTION_STRING,
	    .help = "Clear only the faults on this HSM. By default, faults are cleared on all "
		    "HSMs",
	    .flags = OPTION_NOT_EMPTY,
	},
    [OPT_KIND] =
	{
	    .name = "kind",
	    CHOICES(kinds),
	    .help = "Clear only faults of this type. By default, all types are cleared",
	},
    [OPT_CLUSTER_ID] = CLUSTER_CHOICE_OPTION(
	"Clear only the faults in the cluster with this ID or name", NULL),
};

static const struct reply_node set_answer = OBJECT_OF({
    OPTIONAL_STRING("hsm-id"),
    OPTIONAL_STRING("cluster-id"),
    {.name = "kind", .type = REPLY_STRING},
    {.name = "requests", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    {.name = "delay-ms", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
});

static const struct reply_node fault = OBJECT_OF({
    {.name = "hsm-id", .type = REPLY_STRING},
    OPTIONAL_STRING("cluster-id"),
    {.name = "kind", .type = REPLY_STRING},
    {.name = "requests", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    {.name = "delay-ms", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
});

static const struct reply_node list_answer = OBJECT_OF({
    LIST_NODE("faults", &fault),
});

static const struct reply_node clear_answer = OBJECT_OF({{.name = "cleared", .type = REPLY_NUMBER}});

static int read_delay(const char *text, uint32_t *milliseconds, struct error *err)
{
	int64_t span = 0;

	if (lab_span_read(text, &span, NULL) != 0 || span == 0 || span / 1000 > DELAY_MAX)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '--delay <SPAN>': specify a duration from 1ms to 60m, "
		    "such as 250ms, 5s, or 1m30s",
		    text);
	*milliseconds = (uint32_t)(span / 1000);
	return 0;
}

static int check_target(const struct args *args, struct error *err)
{
	if (args_has(args, OPT_HSM_ID) && args_has(args, OPT_CLUSTER_ID))
		return error_raise(
		    err, ERR_USAGE, "the argument '--hsm-id' cannot be used with '--cluster-id'");
	return 0;
}

static int read_request(const struct args *args, struct fault_request *request, struct error *err)
{
	enum fault_kind kind = (enum fault_kind)args_choice(args, OPT_KIND);
	int rc = check_target(args, err);

	*request = (struct fault_request){
	    args_text(args, OPT_HSM_ID), args_text(args, OPT_CLUSTER_ID), kind};
	if (rc != 0)
		return rc;
	if (!request->hsm_id && kind == FAULT_TAMPER)
		return error_raise(err, ERR_USAGE, "'--kind tamper' requires '--hsm-id <HSM_ID>'");
	if (args_has(args, OPT_REQUESTS) && !fault_kind_is_counted(kind))
		return error_raise(err, ERR_USAGE,
		    "the argument '--requests' can only be used with the 'throttled', "
		    "'lost-answer', and 'refuses' faults");
	if (args_has(args, OPT_DELAY) && kind != FAULT_SLOW)
		return error_raise(
		    err, ERR_USAGE, "the argument '--delay' can only be used with '--kind slow'");
	if (args_has(args, OPT_REQUESTS))
		request->amount = (uint32_t)args_number(args, OPT_REQUESTS, 0);
	return args_has(args, OPT_DELAY)
		   ? read_delay(args_text(args, OPT_DELAY), &request->amount, err)
		   : 0;
}

static int check_set(const struct args *args, struct error *err)
{
	struct fault_request request;

	return read_request(args, &request, err);
}

static void reply_fault(struct reply *reply, const struct fault_request *shown)
{
	reply_object(reply, NULL);
	if (shown->hsm_id)
		reply_string(reply, "hsm-id", shown->hsm_id);
	if (shown->cluster_id)
		reply_string(reply, "cluster-id", shown->cluster_id);
	reply_string(reply, "kind", fault_kind_name(shown->kind));
	if (shown->amount > 0)
		reply_number(
		    reply, shown->kind == FAULT_SLOW ? "delay-ms" : "requests", shown->amount);
	reply_end(reply);
}

static int run_set(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct fault_request request;
	struct cluster_choice choice;
	int rc = read_request(args, &request, err);

	/* The other kinds go to all clusters by default. */
	if (rc == 0 && !request.hsm_id && request.kind != FAULT_SLOW &&
	    request.kind != FAULT_THROTTLED && request.kind != FAULT_LOST_ANSWER)
		rc = cluster_choose(
		    app->host.estate, "--cluster-id", &choice, &request.cluster_id, err);
	else if (rc == 0)
		rc = estate_resolve_name(app->host.estate, &choice, &request.cluster_id, err);
	if (rc == 0)
		rc = lab_fault_set(app->host.estate, &request, err);
	if (rc != 0)
		return rc;
	if (request.hsm_id)
		context_summarize(context, "Injected the '%s' fault into HSM %s.",
		    fault_kind_name(request.kind), request.hsm_id);
	else
		context_summarize(context, "Injected the '%s' fault into every HSM of %s.",
		    fault_kind_name(request.kind),
		    request.cluster_id ? request.cluster_id : "the estate");
	reply_fault(reply, &request);
	return 0;
}

static int list_appliances(struct store *store, struct reply *reply, struct error *err)
{
	struct luna_appliance *all = NULL;
	size_t count = 0;
	int rc = luna_appliance_list(store, &all, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		char serial[24];

		if (!all[i].is_cut_off)
			continue;
		(void)snprintf(serial, sizeof(serial), "%" PRIu64, all[i].serial);
		reply_fault(
		    reply, &(struct fault_request){.hsm_id = serial, .kind = FAULT_UNREACHABLE});
	}
	free(all);
	return rc;
}

static int run_list(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply, struct error *err)
{
	struct app *app = context->app;
	struct fault_view *faults = NULL;
	size_t count = 0;
	int rc = estate_fault_list(app->host.estate, &faults, &count, err);

	if (rc != 0)
		return rc;
	reply_object(reply, NULL);
	reply_array(reply, "faults");
	for (size_t i = 0; i < count; i++)
		reply_fault(reply, &(struct fault_request){faults[i].hsm_id, faults[i].cluster_id,
				       faults[i].kind, faults[i].amount});
	rc = list_appliances(estate_store(app->host.estate), reply, err);
	reply_end(reply);
	reply_end(reply);
	free(faults);
	return rc;
}

static int run_clear(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	enum fault_kind kind =
	    args_has(args, OPT_KIND) ? (enum fault_kind)args_choice(args, OPT_KIND) : FAULT_KINDS;
	size_t cleared = 0;
	const char *cluster_id = args_text(args, OPT_CLUSTER_ID);
	struct cluster_choice choice;
	int rc = estate_resolve_name(app->host.estate, &choice, &cluster_id, err);

	if (rc == 0)
		rc = cluster_id ? estate_fault_clear_cluster(
				      app->host.estate, cluster_id, kind, &cleared, err)
				: lab_fault_clear(app->host.estate, args_text(args, OPT_HSM_ID),
				      kind, &cleared, err);
	if (rc != 0)
		return rc;
	if (cleared == 0)
		context_summarize(context, "No active fault matched, so nothing was changed.");
	else
		context_summarize(context, "Cleared %zu %s.", COUNTED(cleared, "fault"));
	reply_object(reply, NULL);
	reply_number(reply, "cleared", cleared);
	reply_end(reply);
	return 0;
}

const struct command command_fault = {
    .path = "fault",
    .summary = "Inject faults into HSMs, and list or clear them",
    .description = "Without a subcommand, lists the active faults, as 'localhsm fault list' does.",
    EXAMPLES({{"List the current faults", "fault"}}),
    .reply = &list_answer,
    .style = ANSWER_FIELDS,
    .needs = NEEDS_ESTATE,
    .run = run_list,
};

const struct command command_fault_set = {
    .path = "fault set",
    .summary = "Inject a fault into one or more HSMs",
    .description =
	"Injects a fault into one or more HSMs, so that you can test how scripts and applications "
	"handle failures. The fault lasts until you clear it, or until it has affected the number "
	"of requests that you specify with --requests. The fault also affects sessions that are "
	"already open, starting with their next command.",
    .details =
	"## Kinds of fault\n\n"
	"With the 'unreachable' fault, the HSM doesn't respond, and loses its logins and session "
	"keys. It also misses any changes that the other HSMs receive in the meantime. It later "
	"receives the missing token keys, but you must repeat any other change.\n\n"
	"With the 'lost-write' fault, the HSM acknowledges changes to users, keys, and policies, "
	"but doesn't store them.\n\n"
	"With the 'slow' fault, the cluster's responses are delayed by the time that you specify "
	"with --delay. If several HSMs are slow, the longest delay applies.\n\n"
	"With the 'throttled' fault, the cluster rejects requests, so they have no effect. By "
	"default, a client retries three times and fails on the fourth rejection.\n\n"
	"With the 'lost-answer' fault, the cluster stores a change to users, token keys, or "
	"policies, but the client gets an error and doesn't retry.\n\n"
	"With the 'refuses' fault, the HSM rejects changes to users, token keys, and policies. "
	"The client's command fails, but the healthy HSMs in the cluster still store the change. "
	"The AWS documentation describes this behavior for changes to users and policies.\n\n"
	"With the 'tamper' fault, the HSM detects that its enclosure was opened, erases its users "
	"and keys, and stops responding. Its state changes to DEGRADED, and you can't clear the "
	"fault. After 15 minutes on the simulated clock, the HSM is replaced with a new HSM that "
	"has the same users and keys as the other HSMs. If the HSM is still being created, its "
	"creation fails instead, and it stays DEGRADED until you delete it.\n\n"
	"## Duration and detection\n\n"
	"The --requests limit applies to the total number of requests that all clients send to "
	"the affected HSMs in a cluster. localhsm-faults(7) describes what counts as a request, "
	"and the error that each client reports.\n\n"
	"The control plane detects only the 'tamper' fault. For all other faults, "
	"describe-clusters continues to report the HSM as ACTIVE. Deleting an HSM also removes "
	"its faults.\n\n"
	"## Luna appliances\n\n"
	"For a Luna appliance, pass its serial number, IP address, or label to --hsm-id. "
	"Appliances support only the 'unreachable' and 'tamper' faults. After a 'tamper' fault, "
	"the appliance is zeroized, and it responds again after 10 minutes.",
    OPTIONS(set_options),
    EXAMPLES({
	{"Disconnect an HSM from the network", "fault set --hsm-id <HSM_ID> --kind unreachable"},
	{"Simulate physical tampering with an HSM", "fault set --hsm-id <HSM_ID> --kind tamper"},
	{"Throttle the next four requests", "fault set --kind throttled --requests 4"},
	{"Drop the response to the next write request",
	    "fault set --kind lost-answer --requests 1"},
	{"Make the next write request fail on one HSM",
	    "fault set --hsm-id <HSM_ID> --kind refuses --requests 1"},
	{"Delay every response by 250 milliseconds", "fault set --kind slow --delay 250ms"},
    }),
    .reply = &set_answer,
    .style = ANSWER_FIELDS,
    .needs = NEEDS_ESTATE,
    .check = check_set,
    .run = run_set,
};

const struct command command_fault_list = {
    .path = "fault list",
    .summary = "List the active faults on all HSMs",
    .description =
	"Lists the faults that are currently active on each HSM. The HSMs are listed from oldest "
	"to newest. If a fault was set with --requests, the output shows how many requests "
	"remain.",
    EXAMPLES({{"List the current faults", "fault list"}}),
    .reply = &list_answer,
    .style = ANSWER_FIELDS,
    .needs = NEEDS_ESTATE,
    .run = run_list,
};

const struct command command_fault_clear = {
    .path = "fault clear",
    .summary = "Clear injected faults",
    .description = "Clears injected faults, and prints how many were cleared. By default, the "
		   "command clears all faults. Use the options to select an HSM, a cluster, or a "
		   "fault type. If an HSM missed changes during a fault, it is still out of sync "
		   "after you clear the fault. You can't clear a 'tamper' fault, because the HSM "
		   "has erased its contents.",
    OPTIONS(clear_options),
    EXAMPLES({{"Clear all faults", "fault clear"}}),
    .reply = &clear_answer,
    .style = ANSWER_FIELDS,
    .needs = NEEDS_ESTATE,
    .check = check_target,
    .run = run_clear,
};
