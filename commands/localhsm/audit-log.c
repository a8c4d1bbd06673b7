/* audit-log: what the HSMs of a cluster wrote down of management commands. */
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/time.h"
#include "base/visible.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/common/complete.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/cluster-choice.h"
#include "commands/localhsm/lab-time.h"
#include "commands/localhsm/log-gap.h"
#include "commands/localhsm/output.h"
#include "localhsm/audit.h"
#include "localhsm/quorum.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum option {
	OPT_CLUSTER_ID,
	OPT_HSM_ID,
	OPT_USERNAME,
	OPT_KEY,
	OPT_FAILED,
	OPT_SINCE,
	OPT_LIMIT,
	OPT_OUTPUT
};

static const struct option_choice formats[] = {FORMATS_BASIC};

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_CHOICE_OPTION(
	"The ID or name of the cluster whose audit logs you want to print", ONLY_CLUSTER),
    [OPT_HSM_ID] =
	{
	    .name = "hsm-id",
	    .complete = complete_hsms,
	    .type = OPTION_STRING,
	    .help = "Print only the log of this HSM. By default, the output includes all of the "
		    "cluster's HSMs, even deleted ones",
	    .flags = OPTION_NOT_EMPTY,
	},
    [OPT_USERNAME] = {.name = "username",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.help = "Print only the events that this user caused, or that changed this account"},
    [OPT_KEY] = {.name = "key",
	.type = OPTION_STRING,
	.flags = OPTION_NOT_EMPTY,
	.help = "Print only the events of the key with this key reference or label"},
    [OPT_FAILED] = {.name = "failed",
	.type = OPTION_FLAG,
	.help = "Print only failed logins and rejected quorum approvals"},
    [OPT_SINCE] = SINCE_OPTION("events"),
    [OPT_LIMIT] = {.name = "limit",
	.type = OPTION_U64,
	.metavar = "NUMBER",
	.min = 1,
	.max = UINT32_MAX,
	.help = "Limit the output to the NUMBER most recent events"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
};

static const struct reply_node event_node = OBJECT_OF({
    {.name = "timestamp", .type = REPLY_NUMBER},
    {.name = "hsm-id", .type = REPLY_STRING},
    {.name = "message", .type = REPLY_STRING},
});

static const struct reply_node answer = OBJECT_OF({
    LIST_NODE("events", &event_node),
    OPTIONAL_STRING("logs"),
    OPTIONAL_STRING("logs-until"),
});

/* No HSM of this estate has ever been rebooted. */
#define REBOOT_COUNTER 1

/* "01/16/18 01:48:49.824999", in UTC */
static void put_time(int64_t at, struct bytes *out)
{
	char text[TIME_TEXT_SIZE];

	bytes_append_format(out, "Time: %s.%06" PRId64 ", usecs:%" PRId64 "\n",
	    time_format(at, "%m/%d/%y %T", text), time_fraction(at), at);
}

static void put_quorum(const struct audit_event *event, struct bytes *out)
{
	if (!event->quorum.is_known)
		return;
	bytes_append_format(out, "%s : %s\n", audit_field_name(AUDIT_FIELD_SERVICE),
	    quorum_service_name(event->quorum.service));
	if (event->quorum.value)
		bytes_append_format(
		    out, "%s : %u\n", audit_field_name(AUDIT_FIELD_VALUE), event->quorum.value);
	if (event->secret_handle)
		bytes_append_format(out, "%s : %" PRIu64 "\n", audit_field_name(AUDIT_FIELD_KEY),
		    event->secret_handle);
}

static void put_event(const struct audit_event *event, struct bytes *out)
{
	put_time(event->at, out);
	bytes_append_format(out,
	    "Sequence No : 0x%" PRIx64 "\nReboot counter : 0x%x\n"
	    "Command Type(hex) : CN_MGMT_CMD (0x0)\nOpcode : %s\nSession Handle : 0x%" PRIx64
	    "\nResponse : %s\nLog type : %s\n",
	    event->sequence, REBOOT_COUNTER, event->opcode, event->session, event->response,
	    audit_log_type_name(event->type));
	if (event->type == AUDIT_USER_DETAILS) {
		bytes_append_text(out, "User Name : ");
		visible_append_line(out, event->username);
		bytes_append_format(out, "\nUser Type : %s\n", audit_user_type(event->role));
	}
	put_quorum(event, out);
	if (event->type == AUDIT_KEY_DETAILS)
		bytes_append_format(out,
		    "Priv/Secret Key Handle : %" PRIu64 "\nPublic Key Handle : %" PRIu64 "\n",
		    event->secret_handle, event->public_handle);
}

static int reply_event(struct reply *reply, const struct audit_event *event, struct error *err)
{
	struct bytes message = BYTES_INIT;
	int rc = 0;

	put_event(event, &message);
	if (bytes_failed(&message)) {
		rc = error_raise(err, ERR_MEMORY);
	} else {
		reply_object(reply, NULL);
		reply_number(reply, "timestamp", (uint64_t)(event->at / 1000));
		reply_string(reply, "hsm-id", event->hsm_id);
		reply_string(reply, "message", bytes_text(&message));
		reply_end(reply);
	}
	bytes_done(&message);
	return rc;
}

/* The columns are fixed, so that one long name does not widen all rows. */
#define ROW "%-19s  %-15s  %-8s  %-6s  %s"

static void put_part(struct bytes *row, const char *before, const char *text, const char *after)
{
	if (*text != '\0')
		bytes_append_format(row, "%s%s%s", before, text, after);
}

static void put_key(struct bytes *row, const char *before, const struct audit_details *details)
{
	put_part(row, before, details->key, "");
	put_part(row, details->is_backup_label ? " (label in a backup: " : " (", details->label, ")");
}

static void put_row(const struct audit_event *event, struct bytes *out)
{
	const struct audit_details *details = &event->details;
	const bool is_red = event->has_failed && output_is_terminal();
	struct bytes row = BYTES_INIT;
	char time[TIME_TEXT_SIZE];

	bytes_append_format(&row, ROW, time_format(event->at, "%F %T", time), event->hsm_id,
	    *event->actor ? event->actor : "-", event->has_failed ? "failed" : "ok", details->what);
	put_part(&row, " ", details->subject, "");
	put_key(&row, *details->subject ? " for key " : " ", details);
	put_key(&row, " with public key ", &event->public_half);
	put_part(&row, ": ", details->reason, "");
	bytes_append_format(out, "\n%s", is_red ? screen_colour(PAGE_BAD) : "");
	visible_append_line(out, bytes_text(&row));
	bytes_append_text(out, is_red ? SCREEN_PLAIN : "");
	out->failed = out->failed || row.failed;
	bytes_done(&row);
}

static void put_table(const struct audit_log *log, struct bytes *out)
{
	bytes_append_format(out, ROW, "TIME (UTC)", "HSM", "USER", "RESULT", "EVENT");
	for (size_t i = 0; i < log->count; i++)
		put_row(&log->events[i], out);
}

/* Points out the events that a filter can't find, because the log doesn't have the name. */
static void explain_no_match(struct command_context *context, const struct audit_query *query)
{
	struct bytes command = BYTES_INIT;

	bytes_append_format(&command, "\n  localhsm audit-log %s --output text %s",
	    query->cluster_id, query->key ? "| grep 'key deleted'" : "--failed");
	if (query->key)
		context_warn_lines_after(context,
		    "No event matches. If the key was deleted, specify it by its reference, "
		    "because a label is known only while the cluster or one of its backups has "
		    "the key. To list the deleted keys, run:",
		    bytes_text(&command));
	else if (query->username)
		context_hint_lines_after(context,
		    "No event matches. If a login names a user who doesn't exist, the log shows "
		    "'...' instead of the name. To list all failures, run:",
		    bytes_text(&command));
	bytes_done(&command);
}

static int check(const struct args *args, struct error *err)
{
	int64_t since;

	return args_has(args, OPT_SINCE) ? lab_since_read(args_text(args, OPT_SINCE), 0, &since, err) : 0;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct audit_query query = {.cluster_id = args_text(args, OPT_CLUSTER_ID),
	    .hsm_id = args_text(args, OPT_HSM_ID),
	    .username = args_text(args, OPT_USERNAME),
	    .key = args_text(args, OPT_KEY),
	    .limit = args_number(args, OPT_LIMIT, UINT64_MAX),
	    .wants_only_failures = args_has(args, OPT_FAILED),
	    .wants_details = output_is_text(args)};
	struct cluster_choice choice;
	struct log_gap gap = {.exists = false};
	struct audit_log log;
	struct output output;
	int rc = query.cluster_id
		     ? estate_resolve_past_name(app->host.estate, &choice, &query.cluster_id, err)
		     : cluster_choose(app->host.estate, "--cluster-id", &choice, &query.cluster_id, err);

	if (rc == 0 && args_has(args, OPT_SINCE))
		rc = lab_since_read(
		    args_text(args, OPT_SINCE), estate_now(app->host.estate), &query.since, err);
	if (rc == 0)
		rc = estate_audit_log(app->host.estate, &query, &log, err);
	if (rc != 0)
		return rc;
	/* No session key comes before the first login. */
	rc = estate_log_gap(
	    app->host.estate, log.begun > query.since ? log.begun : query.since, &gap, err);
	output = output_begin(args, reply);
	if (output.format == OUTPUT_JSON) {
		reply_array(reply, "events");
		for (size_t i = 0; rc == 0 && i < log.count; i++)
			rc = reply_event(reply, &log.events[i], err);
		reply_end(reply);
	} else {
		put_table(&log, &output.text);
	}
	if (log.count == 0)
		explain_no_match(context, &query);
	log_gap_reply(context, output.format == OUTPUT_JSON ? reply : NULL, &gap, "Session keys");
	output_end(&output, reply);
	free(log.events);
	return rc;
}

const struct command command_audit_log = {
    .path = "audit-log",
    .summary = "Print the audit log of a cluster's HSMs",
    .description =
	"Prints the audit log that AWS CloudHSM would send to CloudWatch Logs. The log records "
	"successful and failed logins, logouts, and commands that manage users, keys, quorum "
	"authentication, and mutual TLS. It never contains secrets. A log is kept after "
	"its HSM or cluster is deleted.\n\n"
	"Text output has one line for each event, with the time, the HSM, the user who ran the "
	"command, the result, and the action. The line also says why a login failed, and shows a "
	"key's label if the cluster or one of its backups still has the key. An admin can unlock "
	"a locked user with 'cloudhsm-cli user change-password'.",
    .details =
	"## Facts that localhsm adds\n\n"
	"The JSON output imitates the log in the CloudHSM User Guide, which lacks some of these "
	"facts. That log identifies a key only by its handle, never by its label. It doesn't name "
	"the user who ran a key command, although AWS's events on hsm1.medium have had a "
	"'User id' line since 2022. It has the same response for a wrong role as for an unknown "
	"user, and doesn't say whether a rejected user had a wrong password, lacked MFA, or was "
	"locked. It doesn't mark the failure that locks a user out.\n\n"
	"localhsm derives these facts from the user's other events and the HSM's current "
	"contents. If those allow several reasons, the line names all of them. This can happen if "
	"the user has MFA, or if the HSM was restored from a backup in which the user might have "
	"been locked. Each HSM counts failed logins separately, so a user is locked on one HSM at "
	"a time. A label is the key's latest label, not its label at the time of the event. "
	"A deleted key's label comes from the newest backup that has the key, and is marked "
	"because the key might have been renamed later.\n\n"
	"To find out who copied a key out of a cluster, look for 'key wrapped' and 'key copied out "
	"for replication'. The second also stands for a masked object that key_mgmt_util "
	"extracted.\n\n"
	"## Events\n\n"
	"In JSON output, each event has a timestamp in milliseconds since the Unix epoch, an HSM "
	"ID, and a message in AWS's format. To print only the messages, pipe the output through "
	"jq -r '.data.events[].message'. Each HSM numbers its events consecutively, starting at "
	"0x0. Times are in UTC and come from the simulated clock. The username in an event "
	"identifies the affected user. A different user may have run the command. To find out who "
	"ran the command, look for the CN_LOGIN event with the same session handle. A command "
	"that sets up MFA also sets the password, so it logs two events.\n\n"
	"When a command uses quorum approval, the HSM logs a CN_APPROVE_TOKEN event for each "
	"approver. These events belong to the session that ran the command. A rejected approval "
	"logs the same event with the response RET_MXN_AUTH_FAILED. If a signature was invalid, "
	"the event identifies the user who signed. For other failures, the event identifies the "
	"user who ran the command. After 16 identical failures in a row, an HSM stops logging "
	"that failure until a different event occurs. localhsm adds its own lines, which begin "
	"with LOCALHSM_, to quorum events. These lines show the quorum service, the new quorum "
	"value, or the affected key.\n\n"
	"An HSM logs CN_BACKUP_BEGIN and CN_BACKUP_END when it is backed up. If an HSM is "
	"restored from a backup, its log begins with CN_RESTORE_BEGIN and CN_RESTORE_END. When "
	"you create a key, one HSM logs the command, and the other HSMs log "
	"CN_INSERT_MASKED_OBJECT_USER. A key pair causes one CN_GENERATE_KEY_PAIR event, which has "
	"both handles. In single-command mode, cloudhsm-cli exits without logging "
	"out. The CN_CLOSE_SESSION event for that command is written the next time a user logs "
	"in.\n\n"
	"## Missing events\n\n"
	"Each change is saved in the same database transaction as its log event, so every change "
	"is logged. If the power fails, recent events may be lost for operations that don't "
	"change stored data, such as logins and key wrapping. If localhsm doesn't know the number "
	"that AWS uses for an opcode, the log shows only the opcode's name. If localhsm doesn't "
	"know AWS's name for an opcode, the log shows a substitute name that begins with "
	"LOCALHSM_.\n\n"
	"To stop logging operations on session keys, run 'localhsm set logs changes'. The output "
	"then shows this setting in its 'logs' field, to remind you that some events are missing. "
	"If you later restore full logging, the 'logs-until' field shows when reduced logging "
	"ended.",
    OPTIONS(options),
    EXAMPLES({
	{"Print the logs of all HSMs, if you have only one cluster", "audit-log"},
	{"Find out who deleted a key", "audit-log --key 0x0000000050f8dbb8 --output text"},
	{"Find out why a user can't log in", "audit-log --username alice --failed --output text"},
	{"Print the log of one HSM", "audit-log --cluster-id <CLUSTER_ID> --hsm-id <HSM_ID>"},
	{"Print the 20 most recent events from the last hour", "audit-log --since 1h --limit 20"},
    }),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .needs = NEEDS_ESTATE,
    .check = check,
    .run = run,
};
