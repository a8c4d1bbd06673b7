/* api-log: the calls of the control plane, as CloudTrail records them. */
#include "commands/localhsm/commands.h"

#include "base/error.h"
#include "base/time.h"
#include "base/visible.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/aws/answer.h"
#include "commands/localhsm/lab-time.h"
#include "commands/localhsm/log-gap.h"
#include "commands/localhsm/output.h"
#include "json/json-twins.h"
#include "json/json.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"

#include <stdio.h>
#include <string.h>

enum option { OPT_EVENT_NAME, OPT_SINCE, OPT_LIMIT, OPT_OUTPUT };

/* The names of all operations, and of what KMS does by itself, that begin with word. */
static void complete_names(
    void *app UNUSED, const char *word, void (*add)(void *to, const char *candidate), void *to)
{
	static const struct api_service *const services[] = {
	    &api_cloudhsmv2, &api_kms, &api_cloudhsm};
	static const char *const events[] = {"DeleteExpiredKeyMaterial", "DeleteKey"};
	size_t len = strlen(word);

	for (size_t i = 0; i < ARRAY_LENGTH(services); i++) {
		for (size_t j = 0; j < services[i]->n_groups; j++) {
			const struct api_group *group = services[i]->groups[j];

			for (size_t k = 0; k < group->count; k++) {
				const char *name = group->operations[k].name;

				if (strncmp(name, word, len) == 0 &&
				    (i == 0 || !api_operation_find(services[0], name)))
					add(to, name);
			}
		}
	}
	for (size_t i = 0; i < ARRAY_LENGTH(events); i++) {
		if (strncmp(events[i], word, len) == 0)
			add(to, events[i]);
	}
}

static const struct option_choice formats[] = {FORMATS_BASIC};

static const struct option_spec options[] = {
    [OPT_EVENT_NAME] =
	{
	    .name = "event-name",
	    .type = OPTION_STRING,
	    .complete = complete_names,
	    .help = "Print only calls to this operation, such as CreateHsm",
	},
    [OPT_SINCE] = SINCE_OPTION("calls"),
    [OPT_LIMIT] =
	{
	    .name = "limit",
	    .type = OPTION_U64,
	    .metavar = "NUMBER",
	    .min = 1,
	    .max = UINT32_MAX,
	    .help = "Limit the output to the NUMBER most recent calls",
	},
    [OPT_OUTPUT] = OUTPUT_OPTION_JSON(formats),
};

static const struct reply_node identity_fields[] = {
    OPTIONAL_STRING("type"),
    OPTIONAL_STRING("principalId"),
    OPTIONAL_STRING("arn"),
    {.name = "accountId", .type = REPLY_STRING},
    OPTIONAL_STRING("accessKeyId"),
    OPTIONAL_STRING("userName"),
    {.name = "sessionContext", .type = REPLY_JSON, .flags = REPLY_OPTIONAL},
    OPTIONAL_STRING("invokedBy"),
};

static const struct reply_node record_node = OBJECT_OF({
    {.name = "eventVersion", .type = REPLY_STRING},
    OBJECT_NODE("userIdentity", identity_fields),
    {.name = "eventTime", .type = REPLY_STRING},
    {.name = "eventSource", .type = REPLY_STRING},
    {.name = "eventName", .type = REPLY_STRING},
    {.name = "awsRegion", .type = REPLY_STRING},
    {.name = "sourceIPAddress", .type = REPLY_STRING},
    {.name = "userAgent", .type = REPLY_STRING},
    OPTIONAL_STRING("errorCode"),
    OPTIONAL_STRING("errorMessage"),
    {.name = "requestParameters", .type = REPLY_JSON},
    {.name = "responseElements", .type = REPLY_JSON},
    OPTIONAL_STRING("requestID"),
    {.name = "eventID", .type = REPLY_STRING},
    {.name = "readOnly", .type = REPLY_BOOL},
    {.name = "resources", .type = REPLY_JSON, .flags = REPLY_OPTIONAL},
    {.name = "eventType", .type = REPLY_STRING},
    {.name = "managementEvent", .type = REPLY_BOOL, .flags = REPLY_OPTIONAL},
    {.name = "recipientAccountId", .type = REPLY_STRING},
    {.name = "serviceEventDetails", .type = REPLY_JSON, .flags = REPLY_OPTIONAL},
    {.name = "eventCategory", .type = REPLY_STRING},
});

static const struct reply_node answer = OBJECT_OF({
    LIST_NODE("Records", &record_node),
    OPTIONAL_STRING("logs"),
    OPTIONAL_STRING("logs-until"),
    OPTIONAL_STRING("dropped-before"),
    {.name = "cap", .type = REPLY_NUMBER, .flags = REPLY_OPTIONAL},
});

static int reply_record(void *to, const char *record, struct error *err)
{
	struct json *document = json_parse_with_twins(record);

	if (!document)
		return error_raise(err, ERR_MEMORY);
	aws_answer_fill(to, &record_node, NULL, document);
	json_free(document);
	return reply_is_lost(to) ? error_raise(err, ERR_INTERRUPTED) : 0;
}

/* The columns are fixed, so that no record has to be kept. */
#define ROW "%-20s  %-14s %-8.*s  %-22s  %s"

static int put_row(void *to, const char *record, struct error *err)
{
	char row[256];
	struct json *call = json_parse_with_twins(record);
	const char *source, *refusal;

	if (!call)
		return error_raise(err, ERR_MEMORY);
	source = json_text(call, "eventSource");
	refusal = json_member(call, "errorCode") ? json_text(call, "errorCode") : "ok";
	(void)snprintf(row, sizeof(row), ROW, json_text(call, "eventTime"),
	    json_text(call, "awsRegion"), (int)strcspn(source, "."), source,
	    json_text(call, "eventName"), refusal);
	bytes_append_char(to, '\n');
	visible_append_line(to, row);
	json_free(call);
	return 0;
}

static void clear_if_same(void *name, const char *candidate)
{
	const char **unknown = name;

	if (*unknown && strcmp(*unknown, candidate) == 0)
		*unknown = NULL;
}

static int check(const struct args *args, struct error *err)
{
	const char *since = args_text(args, OPT_SINCE);
	const char *unknown = args_text(args, OPT_EVENT_NAME);
	int64_t time;

	complete_names(NULL, "", clear_if_same, &unknown);
	if (unknown)
		return error_raisef(err, ERR_USAGE,
		    "invalid value '%s' for '--event-name <EVENT_NAME>': specify the name of a "
		    "cloudhsmv2, kms, or cloudhsm operation, such as CreateHsm or Sign",
		    unknown);
	return since ? lab_since_read(since, 0, &time, err) : 0;
}

/* After the records, because the cap may drop some while a slow reader reads. reply may be NULL. */
static int reply_missing(
    struct command_context *context, struct reply *reply, int64_t since, struct error *err)
{
	const struct app *app = context->app;
	char time[TIME_TEXT_SIZE], hint[160];
	struct log_gap gap;
	int64_t before = 0;
	int rc = estate_log_gap(app->host.estate, since, &gap, err);

	if (rc == 0)
		rc = api_log_dropped(app->host.estate, since, &before, err);
	if (rc != 0)
		return rc;
	log_gap_reply(context, reply, &gap, "Read-only calls");
	if (before == 0)
		return 0;
	time_format(before, TIME_RFC3339, time);
	if (reply) {
		reply_string(reply, "dropped-before", time);
		reply_number(reply, "cap", API_LOG_MAX);
	}
	(void)snprintf(hint, sizeof(hint),
	    "The API log stores at most %d calls, so the oldest records were deleted. The log is "
	    "incomplete before %s.",
	    API_LOG_MAX, time);
	context_hint_after(context, hint);
	return 0;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const char *since = args_text(args, OPT_SINCE);
	struct api_log_filter filter = {
	    .event_name = args_text(args, OPT_EVENT_NAME),
	    .newest = args_number(args, OPT_LIMIT, 0),
	};
	struct app *app = context->app;
	struct output output;
	int rc = since ? lab_since_read(since, estate_now(app->host.estate), &filter.since, err) : 0;

	if (rc != 0)
		return rc;
	output = output_begin(args, reply);
	if (output.format == OUTPUT_JSON) {
		reply_long_array(reply, "Records");
		rc = api_log_read(app->host.estate, &filter, reply_record, reply, err);
		reply_end(reply);
	} else {
		bytes_append_format(&output.text, ROW, "TIME", "REGION", -1, "SERVICE", "CALL", "RESULT");
		rc = api_log_read(app->host.estate, &filter, put_row, &output.text, err);
	}
	/* The shell reports a failed write, unless the reader has only left. */
	if (reply_is_lost(reply)) {
		error_clear(err);
		rc = 0;
	} else if (rc == 0) {
		rc = reply_missing(context, output.format == OUTPUT_JSON ? reply : NULL, api_log_since(app->host.estate, &filter), err);
	}
	output_end(&output, reply);
	return rc;
}

const struct command command_api_log = {
    .path = "api-log",
    .summary = "Print the log of AWS API calls in CloudTrail format",
    .description =
	"Prints the API calls to all simulated services in all Regions, oldest first, in the "
	"format that AWS CloudTrail uses. The log includes rejected calls and the KMS events "
	"DeleteKey and DeleteExpiredKeyMaterial. Certificates and policies appear exactly as they "
	"were submitted. To convert the output to a CloudTrail log file, pipe it through 'jq "
	".data'. With --output text, each call is printed on one line.",
    .details =
	"A call isn't logged if the client rejects it before sending it. Calls that fail because "
	"of a corrupt database aren't logged either. Each page of a paginated result counts as "
	"one call. Clusters that you create with 'localhsm up' don't appear in the log, because "
	"that command doesn't use the API. Every record shows the same caller, regardless of the "
	"credentials that a client uses. The default caller is the IAM user 'admin', and you can "
	"change it with 'localhsm set caller'.\n\n"
	"A call is logged after it completes, and the call still succeeds if its record can't be "
	"written. For example, records are lost if you don't have write access to the database. "
	"The record of a read-only call is also lost if other processes keep the database locked "
	"for more than one second. If the power fails, the latest records may be lost, but only "
	"for calls that changed no data. Records are kept for 90 days, as measured by the "
	"simulated clock.\n\n"
	"The log stores up to 100000 calls. When it is full, the oldest records are deleted in "
	"batches of 100. The 'dropped-before' output field then contains a timestamp. Records "
	"older than that timestamp might be missing.\n\n"
	"To stop logging read-only calls, run 'localhsm set logs changes'. The output then shows "
	"this setting in its 'logs' field, to remind you that some calls are missing. If you "
	"later restore full logging, the 'logs-until' field shows when reduced logging ended.",
    OPTIONS(options),
    EXAMPLES({
	{"Print all recorded calls", "api-log"},
	{"Print the last call that deleted an HSM", "api-log --event-name DeleteHsm --limit 1"},
	{"Print one line for each call in the last 10 minutes",
	    "api-log --since 10m --output text"},
    }),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .needs = NEEDS_ESTATE,
    .check = check,
    .run = run,
};
