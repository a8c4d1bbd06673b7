/* fault set, list, clear: trouble for HSMs, made on purpose. */
#include "localhsm/fault.h"

#include "commands/localhsm/commands.h"

#include "base/error.h"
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
    [FAULT_UNREACHABLE] = {"unreachable", "It does not answer", NULL},
    [FAULT_LOST_WRITE] = {"lost-write", "It confirms changes, but does not store them", NULL},
    [FAULT_SLOW] = {"slow", "It answers late", NULL},
    [FAULT_TAMPER] = {"tamper", "It has erased itself permanently", NULL},
    [FAULT_THROTTLED] = {"throttled", "It is busy, and refuses requests", NULL},
    [FAULT_LOST_ANSWER] = {"lost-answer", "It stores changes, but the client gets an error", NULL},
    [FAULT_REFUSES] = {"refuses", "It refuses changes, which the other HSMs keep", NULL},
};

static const struct option_spec set_options[] = {
    [OPT_HSM_ID] =
	{
	    .name = "hsm-id",
	    .complete = complete_hsms,
	    .type = OPTION_STRING,
	    .help = "HSM that gets the fault. For slow, throttled and lost-answer, the default is "
		    "all HSMs. For unreachable, lost-write and refuses, it is those of the only "
		    "cluster",
	    .flags = OPTION_NOT_EMPTY,
	},
    [OPT_KIND] =
	{
	    .name = "kind",
	    CHOICES(kinds),
	    .help = "Kind of fault",
	    .flags = OPTION_REQUIRED,
	},
    [OPT_CLUSTER_ID] =
	{
	    .name = "cluster-id",
	    .complete = complete_cluster_names,
	    .type = OPTION_STRING,
	    .help = "Id or name of the cluster whose HSMs all get the fault",
	    .flags = OPTION_NOT_EMPTY,
	},
    [OPT_REQUESTS] =
	{
	    .name = "requests",
	    .type = OPTION_U64,
	    .metavar = "COUNT",
	    .help = "Number of requests after which throttled, lost-answer or refuses ends. By "
		    "default it lasts until it is cleared",
	    .min = 1,
	    .max = FAULT_AMOUNT_MAX,
	},
    [OPT_DELAY] =
	{
	    .name = "delay",
	    .type = OPTION_STRING,
	    .metavar = "SPAN",
	    .help = "How late a slow HSM answers, like 250ms, 5s or 2m. The default is 1s",
	},
};

static const struct option_spec clear_options[] = {
    [OPT_HSM_ID] =
	{
	    .name = "hsm-id",
	    .complete = complete_hsms,
	    .type = OPTION_STRING,
	    .help = "HSM whose faults to clear. The default is all HSMs",
	    .flags = OPTION_NOT_EMPTY,
	},
    [OPT_KIND] =
	{
	    .name = "kind",
	    CHOICES(kinds),
	    .help = "Kind of fault to clear. The default is all kinds",
	},
    [OPT_CLUSTER_ID] =
	{
	    .name = "cluster-id",
	    .complete = complete_cluster_names,
	    .type = OPTION_STRING,
	    .help = "Clear only the faults of the cluster with this id or name",
	    .flags = OPTION_NOT_EMPTY,
	},
};

static const struct example set_examples[] = {
    {"Take an HSM off the network", "fault set --hsm-id <HSM_ID> --kind unreachable"},
    {"Open its case", "fault set --hsm-id <HSM_ID> --kind tamper"},
    {"Refuse one request and its three retries", "fault set --kind throttled --requests 4"},
    {"Lose the answer to the next change", "fault set --kind lost-answer --requests 1"},
    {"Let the next change fail on one HSM",
	"fault set --hsm-id <HSM_ID> --kind refuses --requests 1"},
    {"Make every answer a quarter of a second late", "fault set --kind slow --delay 250ms"},
};

static const struct example list_examples[] = {
    {"List the current faults", "fault list"},
};

static const struct example clear_examples[] = {
    {"Clear all faults", "fault clear"},
};

static const struct reply_node set_members[] = {
    OPTIONAL_STRING("hsm-id"),
    OPTIONAL_STRING("cluster-id"),
    {.name = "kind", .type = REPLY_STRING},
    {.name = "requests", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    {.name = "delay-ms", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
};

static const struct reply_node set_answer = OBJECT_NODE("", set_members);

static const struct reply_node fault_members[] = {
    {.name = "hsm-id", .type = REPLY_STRING},
    OPTIONAL_STRING("cluster-id"),
    {.name = "kind", .type = REPLY_STRING},
    {.name = "requests", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
    {.name = "delay-ms", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
};

static const struct reply_node fault[] = {
    OBJECT_NODE("", fault_members),
};

static const struct reply_node list_members[] = {
    LIST_NODE("faults", fault),
};

static const struct reply_node list_answer = OBJECT_NODE("", list_members);

static const struct reply_node clear_members[] = {{.name = "cleared", .type = REPLY_NUMBER}};

static const struct reply_node clear_answer = OBJECT_NODE("", clear_members);

static int read_delay(const char *text, uint32_t *milliseconds, struct error *err)
{
	int64_t span = 0;

	if (lab_span_read(text, &span, NULL) != 0 || span == 0 || span / 1000 > DELAY_MAX)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '--delay <SPAN>': use a span such as 250ms, 5s or 1m30s, "
		    "from 1ms to 60m",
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
		    "the argument '--requests' can only be used with the kinds throttled, "
		    "lost-answer and refuses");
	if (args_has(args, OPT_DELAY) && kind != FAULT_SLOW)
		return error_raise(
		    err, ERR_USAGE, "the argument '--delay' can only be used with the kind slow");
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
	if (rc == 0)
		reply_fault(reply, &request);
	return rc;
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
	reply_object(reply, NULL);
	reply_number(reply, "cleared", cleared);
	reply_end(reply);
	return 0;
}

const struct command command_fault_set = {
    .path = "fault set",
    .summary = "Give an HSM a fault",
    .description =
	"Gives one or more HSMs a fault. It lasts until it is cleared, or until the count of "
	"--requests is used up. Open sessions notice it at their next command.\n\n"
	"unreachable: the HSM does not answer. Its logins and session keys are lost. It misses "
	"all changes that the other HSMs get meanwhile: those users and keys are inconsistent "
	"afterwards, until they are created again or replicated.\n\n"
	"lost-write: the HSM confirms changes to users, keys and policies, but does not store "
	"them.\n\n"
	"slow: the cluster answers late, by --delay. With several slow HSMs, the slowest one "
	"counts.\n\n"
	"throttled: the cluster refuses requests, and they change nothing. A request is a command "
	"or a library call that goes to the HSMs, except connecting, login and logout. Each retry "
	"is a request too: by default a client survives 3 refusals and fails at the fourth, and "
	"with --default-retry-mode off it fails at the first.\n\n"
	"lost-answer: the cluster stores a change to users, token keys or policies, but the client "
	"gets an error. Only such changes count as requests. The client does not retry.\n\n"
	"refuses: the HSM refuses changes to users, token keys and policies. The other HSMs keep "
	"the change, and the command fails, in strict mode and outside it. AWS documents that for "
	"users and policies. A new key of Client SDK 3 succeeds if it reaches its minimum of HSMs, "
	"and is otherwise removed. Only such changes count as requests.\n\n"
	"Each cluster has one count of --requests, which all processes share, however many of its "
	"HSMs have the fault.\n\n"
	"tamper: the HSM has noticed that its case was opened, and has wiped itself. Its users "
	"and keys are gone, and it does not answer any more. It is in the state DEGRADED, and "
	"this fault cannot be cleared. After 15 minutes of the estate's clock, another HSM "
	"replaces it, with the content of the other HSMs.\n\n"
	"The control plane does not notice the other faults: describe-clusters still shows the "
	"HSM as ACTIVE. When an HSM is deleted, its faults are deleted, too.\n\n"
	"For a Luna appliance, --hsm-id is its serial number, address or label. It can be "
	"unreachable, or tampered with: then it is zeroized, and answers again after ten minutes.",
    .options = set_options,
    .n_options = ARRAY_LENGTH(set_options),
    .examples = set_examples,
    .n_examples = ARRAY_LENGTH(set_examples),
    .reply = &set_answer,
    .style = ANSWER_CLOUDHSM,
    .needs = NEEDS_ESTATE,
    .check = check_set,
    .run = run_set,
};

const struct command command_fault_list = {
    .path = "fault list",
    .summary = "List the faults of all HSMs",
    .description = "Lists the faults of all HSMs of the estate, the oldest HSM first. A fault that "
		   "ends by itself shows how many requests are left.",
    .examples = list_examples,
    .n_examples = ARRAY_LENGTH(list_examples),
    .reply = &list_answer,
    .style = ANSWER_CLOUDHSM,
    .needs = NEEDS_ESTATE,
    .run = run_list,
};

const struct command command_fault_clear = {
    .path = "fault clear",
    .summary = "Clear the faults of an HSM",
    .description =
	"Clears the faults of one HSM, of one cluster or of all, of one kind or of all, and "
	"prints how many there were. "
	"Changes that an HSM missed are not restored. An HSM that was tampered with "
	"cannot be repaired: that fault stays, and --kind tamper is refused.",
    .options = clear_options,
    .n_options = ARRAY_LENGTH(clear_options),
    .examples = clear_examples,
    .n_examples = ARRAY_LENGTH(clear_examples),
    .reply = &clear_answer,
    .style = ANSWER_CLOUDHSM,
    .needs = NEEDS_ESTATE,
    .check = check_target,
    .run = run_clear,
};
