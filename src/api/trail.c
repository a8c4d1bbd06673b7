/*
 * The record of calls, in the format of CloudTrail. The ids of the caller and of its access key are
 * those of AWS's documentation. A record of an earlier release can have twins: see json-twins.h.
 */
#include "api/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/ports.h"
#include "base/redact.h"
#include "json/json.h"
#include "localhsm/caller.h"
#include "localhsm/logs.h"
#include "localhsm/resource.h"
#include "store/rows/estate.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* For how long the record of a call that changed nothing waits for others who write. */
#define WAIT_MS 1000

static void put_json(struct json_writer *writer, const char *name, const struct json *value,
    const struct api_shape *shape);

/*
 * "ClusterId" as CloudTrail writes it: "clusterId". The keys of a map are the caller's, and stay.
 * within is NULL in an answer.
 */
static void put_member(struct json_writer *writer, const struct json *member, const struct api_shape *within)
{
	char *name = strdup(json_name(member));

	if (!name) {
		writer->out->failed = true;
		return;
	}
	if (!within || !within->elements)
		name[0] = (char)tolower((unsigned char)name[0]);
	put_json(writer, name, member, within ? api_member_shape(within, json_name(member)) : NULL);
	free(name);
}

static void put_json(struct json_writer *writer, const char *name, const struct json *value,
    const struct api_shape *shape)
{
	enum json_type type = json_type_of(value);

	if (type != JSON_OBJECT && type != JSON_ARRAY) {
		json_write_value(writer, name, value);
		return;
	}
	if (type == JSON_OBJECT)
		json_write_object(writer, name);
	else
		json_write_array(writer, name);
	for (const struct json *at = json_first(value); at; at = json_next(at)) {
		if (type == JSON_OBJECT)
			put_member(writer, at, shape);
		else
			put_json(writer, NULL, at, shape ? shape->elements : NULL);
	}
	json_write_end(writer);
}

/* null for what has no members. */
static void put_members(struct json_writer *writer, const char *name, const struct json *value,
    const struct api_shape *shape)
{
	if (value && json_count(value) > 0)
		put_json(writer, name, value, shape);
	else
		json_write_raw(writer, name, "null");
}

static void put_session(struct json_writer *writer, const struct identity *caller)
{
	json_write_object(writer, "sessionContext");
	json_write_object(writer, "sessionIssuer");
	json_write_text(writer, "type", "Role");
	json_write_text(writer, "principalId", IDENTITY_ROLE_ID);
	json_write_text(writer, "arn", caller->principal);
	json_write_text(writer, "accountId", caller->account);
	json_write_text(writer, "userName", caller->name);
	json_write_end(writer);
	json_write_end(writer);
}

static void put_identity(struct json_writer *writer, const struct identity *caller)
{
	static const char *const types[] = {
	    [IDENTITY_USER] = "IAMUser", [IDENTITY_ROLE] = "AssumedRole", [IDENTITY_ROOT] = "Root"};
	const bool is_role = caller->kind == IDENTITY_ROLE;

	json_write_object(writer, "userIdentity");
	json_write_text(writer, "type", types[caller->kind]);
	json_write_text(writer, "principalId", caller->id);
	json_write_text(writer, "arn", caller->arn);
	json_write_text(writer, "accountId", caller->account);
	json_write_text(
	    writer, "accessKeyId", is_role ? "ASIAIOSFODNN7EXAMPLE" : "AKIAIOSFODNN7EXAMPLE");
	if (is_role)
		put_session(writer, caller);
	else
		json_write_optional(writer, "userName", caller->name);
	json_write_end(writer);
}

/* given: NULL for a new one. */
static int put_uuid(struct json_writer *writer, const char *name, const char *given,
    const struct ports *ports, struct error *err)
{
	char made[UUID_SIZE];
	int rc = given ? 0 : ports_uuid(ports, made, err);

	if (rc == 0)
		json_write_text(writer, name, given ? given : made);
	return rc;
}

static void put_call(struct json_writer *writer, const struct trail_call *call)
{
	json_write_text(writer, "eventSource", call->service->event_source);
	json_write_text(writer, "eventName", call->operation->name);
}

static void put_outcome(struct json_writer *writer, const struct trail_call *call)
{
	struct redaction redaction = {.refusal = NULL};
	struct json *input = trail_input(call, &redaction);
	struct bytes message = BYTES_INIT;

	if (!call->answer) {
		redaction_append_refusal(&redaction, &message);
		json_write_text(
		    writer, "errorCode", call->service->exception_name(call->error->code));
		json_write_text(writer, "errorMessage", bytes_text(&message));
	}
	put_members(writer, "requestParameters", input, &call->operation->input);
	put_members(
	    writer, "responseElements", call->operation->is_read_only ? NULL : call->answer, NULL);
	writer->out->failed = writer->out->failed || !input || bytes_failed(&message);
	bytes_done(&message);
	json_free(input);
	redaction_done(&redaction);
}

static void put_kind(struct json_writer *writer, const struct trail_call *call, const char *account)
{
	json_write_bool(writer, "readOnly", call->operation->is_read_only);
	json_write_text(writer, "eventType", "AwsApiCall");
	json_write_bool(writer, "managementEvent", true);
	json_write_text(writer, "recipientAccountId", account);
	json_write_text(writer, "eventCategory", "Management");
}

static int make_record(
    struct estate *estate, const struct trail_call *call, struct bytes *record, struct error *err)
{
	const struct ports *ports = store_ports(estate_store(estate));
	struct json_writer writer;
	struct identity caller;
	int rc = estate_caller(estate, estate_chosen_region(estate), &caller, err);

	if (rc != 0)
		return rc;
	json_writer_init(&writer, record, 0);
	json_write_object(&writer, NULL);
	json_write_text(&writer, "eventVersion", "1.09");
	put_identity(&writer, &caller);
	json_write_time(&writer, "eventTime", estate_now(estate));
	put_call(&writer, call);
	json_write_text(&writer, "awsRegion", estate_chosen_region(estate));
	json_write_text(&writer, "sourceIPAddress", call->caller->source_ip);
	json_write_text(&writer, "userAgent", call->caller->user_agent);
	put_outcome(&writer, call);
	rc = put_uuid(&writer, "requestID", call->caller->request_id, ports, err);
	if (rc == 0)
		rc = put_uuid(&writer, "eventID", NULL, ports, err);
	put_kind(&writer, call, caller.account);
	json_write_end(&writer);
	return rc == 0 && bytes_failed(record) ? error_raise(err, ERR_MEMORY) : rc;
}

/* A call that changed nothing may lose its record with the machine's power, or to a crowd. */
static int write_record(
    struct estate *estate, const struct trail_call *call, struct bytes *record, struct error *err)
{
	struct store *store = estate_store(estate);
	bool changes = call->answer && !call->operation->is_read_only;
	int rc = changes ? store_begin(store, STORE_FLUSH, err)
			 : store_begin_within(store, STORE_APPEND, WAIT_MS, err);

	if (rc != 0)
		return rc;
	rc = make_record(estate, call, record, err);
	if (rc == 0)
		rc = store_api_call_add(store, estate_chosen_region(estate), bytes_text(record), err);
	if (rc == 0)
		rc = journal_note_call(estate, call, err);
	return store_end(store, rc, err);
}

void trail_add(struct estate *estate, const struct trail_call *call)
{
	struct error ignored = ERROR_INIT;
	struct bytes record = BYTES_INIT;
	bool is_read_only = call->operation->is_read_only;
	int rc = 0;

	/* A call without a transaction has not seen whether the setting has changed. */
	if (is_read_only && store_transactions(estate_store(estate)) == call->transactions)
		rc = estate_settle(estate, &ignored);
	if (rc == 0 && !(is_read_only && estate_logs_only_changes(estate)))
		rc = write_record(estate, call, &record, &ignored);
	if (rc != 0)
		ports_log(store_ports(estate_store(estate)), LOG_LEVEL_WARN, "api",
		    "Could not add the %s call to the API log: %s", call->operation->name,
		    ignored.text);
	bytes_done(&record);
}
