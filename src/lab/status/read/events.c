/* Reads recent events from the HSMs' audit logs and from the log of API calls. */
#include "lab/status/read/private.h"

#include "base/time.h"
#include "json/json-twins.h"
#include "json/json.h"
#include "partition/audit-names.h"
#include "store/rows/summary.h"

#include <stdlib.h>
#include <string.h>

/*
 * Inserts an event so that the list stays sorted, newest first. Events with equal times keep the
 * order in which they were added.
 */
static void add_event(struct status *status, const struct status_event *event)
{
	size_t at = status->n_events;

	*POOL_ADD(&status->pool, status->events, status->n_events) = *event;
	for (; at > 0 && at < status->n_events && status->events[at - 1].at < event->at; at--) {
		status->events[at] = status->events[at - 1];
		status->events[at - 1] = *event;
	}
}

/*
 * An upper bound on the audit rows for one change. Each HSM logs one row, and a cluster has at most
 * 28 HSMs.
 */
#define ROWS_PER_CHANGE 32
/*
 * The maximum time between the audit rows for one change. The rows normally have the same time, but
 * cloudhsm_mgmt_util updates one HSM at a time.
 */
#define CHANGE_SPAN USEC_PER_MINUTE

static bool is_single_hsm_event(const struct audit_row *row)
{
	return row->response != AUDIT_SUCCESS || row->opcode == AUDIT_WRAP_KEY;
}

static uint64_t key_of(const struct audit_row *row)
{
	return audit_opcode_log_type(row->opcode) == AUDIT_KEY_DETAILS
		   ? row->secret_handle | row->public_handle
		   : 0;
}

/*
 * Returns true if two audit rows describe the same change on different HSMs. Creating a key on one
 * HSM and copying it to the others counts as one change.
 */
static bool is_same_change(const struct audit_row *a, const struct audit_row *b)
{
	const uint64_t both = AUDIT_BIT(a->opcode) | AUDIT_BIT(b->opcode);

	return llabs(a->at - b->at) <= (is_single_hsm_event(a) ? 0 : CHANGE_SPAN) &&
	       a->response == b->response && a->partition != b->partition &&
	       (a->opcode == b->opcode || (both & ~AUDIT_KEY_ARRIVALS) == 0) &&
	       a->secret_handle == b->secret_handle && a->public_handle == b->public_handle &&
	       strcmp(a->cluster_id, b->cluster_id) == 0 && strcmp(a->username, b->username) == 0;
}

/*
 * Completes an audit event with information from one HSM. If the label of the affected key is still
 * unknown, looks it up on that HSM. If the HSM existed at the time of the event but didn't log it,
 * increments 'event->missed'.
 */
static int add_details_from_hsm(struct store *store, int64_t partition,
    const struct audit_row *rows, size_t count, struct status_event *event, struct error *err)
{
	struct audit_row earlier;
	struct key_row key;
	bool has_logged = is_single_hsm_event(rows), found = false;
	int rc = key_of(rows) != 0 && event->label[0] == '\0'
		     ? store_key_get(store, partition, key_of(rows), &key, &found, err)
		     : 0;

	if (rc == 0 && found)
		SET_TEXT(event->label, key.label);
	for (size_t i = 0; i < count; i++)
		has_logged = has_logged || rows[i].partition == partition;
	if (rc != 0 || has_logged)
		return rc;
	rc = store_audit_before(store, partition, rows->number, 0, 0, &earlier, &found, err);
	event->missed += found;
	return rc;
}

/* Adds the event for one change. 'rows' contains the change's audit rows, newest first. */
static int add_change(
    struct collector *collector, const struct audit_row *rows, size_t count, struct error *err)
{
	const struct status *status = collector->status;
	const struct audit_row *first = &rows[count - 1];
	struct status_event event = {.at = first->at, .hsms = (unsigned)count};
	const struct audit_quorum quorum = audit_quorum_unpack(first->public_handle);
	struct audit_row login = *first;
	bool found = audit_names_actor(first->opcode);
	int rc = found || first->session == 0
		     ? 0
		     : store_audit_before(collector->store, first->partition, first->number,
			   first->session, AUDIT_LOGIN, &login, &found, err);

	SET_TEXT(event.source, first->cluster_id);
	SET_TEXT(event.actor, found ? login.username : "");
	SET_TEXT(event.subject, first->username);
	if (key_of(first) != 0)
		key_reference_text(key_of(first), event.subject);
	else if (quorum.value != 0)
		(void)snprintf(event.subject, sizeof(event.subject), "%s=%u",
		    quorum_service_name(quorum.service), quorum.value);
	audit_describe(first->opcode, first->response, event.what);
	if (first->response != AUDIT_SUCCESS)
		SET_TEXT(event.failure, audit_response_text(first->response));
	for (size_t i = 0; i < status->n_clusters; i++) {
		const struct status_cluster *cluster = &status->clusters[i];

		for (size_t j = 0; rc == 0 && j < cluster->n_hsms &&
				   strcmp(cluster->cluster_id, event.source) == 0;
		     j++)
			rc = add_details_from_hsm(
			    collector->store, cluster->hsms[j].partition, rows, count, &event, err);
	}
	if (rc == 0)
		add_event(collector->status, &event);
	return rc;
}

/*
 * Moves all rows that describe the same change as rows[0] to the front, and returns how many there
 * are.
 */
static size_t gather_change(struct audit_row *rows, size_t count)
{
	size_t n = 1;

	for (size_t i = 1; i < count; i++) {
		const struct audit_row row = rows[i];
		size_t n_matching = 0;

		while (n_matching < n && is_same_change(&rows[n_matching], &row))
			n_matching++;
		if (n_matching < n)
			continue;
		memmove(rows + n + 1, rows + n, (i - n) * sizeof(row));
		rows[n++] = row;
	}
	return n;
}

static int add_audit_events(struct collector *collector, struct error *err)
{
	const size_t most = collector->query->events;
	struct audit_row *rows = NULL;
	uint64_t changes = 0;
	size_t count = 0;
	int rc;

	for (int opcode = 0; opcode < AUDIT_OPCODES; opcode++)
		changes |= audit_opcode_change(opcode) ? AUDIT_BIT(opcode) : 0;
	rc = store_audit_latest(
	    collector->store, changes, most * ROWS_PER_CHANGE, &rows, &count, err);
	for (size_t at = 0, n; rc == 0 && at < count && collector->status->n_events < most;
	     at += n) {
		n = gather_change(rows + at, count - at);
		rc = add_change(collector, rows + at, n, err);
	}
	free(rows);
	return rc;
}

static const char *actor_of(const struct json *identity)
{
	const struct json *role =
	    json_member(json_member(identity, "sessionContext"), "sessionIssuer");

	return json_text(role ? role : identity, "userName");
}

/*
 * Returns the ID of the resource that an API call created, or else the resource named in its
 * request.
 */
static const char *subject_of(const struct json *record)
{
	static const char *const created[][2] = {
	    {"hsm", "hsmId"}, {"cluster", "clusterId"}, {"keyMetadata", "keyId"}};
	static const char *const names[] = {"hsmId", "backupId", "clusterId", "resourceId",
	    "aliasName", "keyId", "customKeyStoreId"};
	const struct json *request = json_member(record, "requestParameters");
	const struct json *response = json_member(record, "responseElements");
	const char *subject = "";

	for (size_t i = 0; !*subject && i < ARRAY_LENGTH(created); i++)
		subject = json_text(json_member(response, created[i][0]), created[i][1]);
	for (size_t i = 0; !*subject && i < ARRAY_LENGTH(names); i++)
		subject = json_text(request, names[i]);
	return subject;
}

static int add_call(struct status *status, const struct api_call_row *row, struct error *err)
{
	struct status_event event = {.at = row->at};
	struct json *record = json_parse_with_twins(row->record);
	const char *subject;

	/*
	 * The stored JSON passed an integrity check when it was read, so parsing can fail only if
	 * memory runs out.
	 */
	if (!record)
		return error_raise(err, ERR_MEMORY);
	SET_TEXT(event.source, row->region);
	SET_TEXT(event.what, json_text(record, "eventName"));
	SET_TEXT(event.actor, actor_of(json_member(record, "userIdentity")));
	SET_TEXT(event.failure, json_text(record, "errorCode"));
	subject = subject_of(record);
	/* Omit an ID that doesn't fit, because a truncated ID would be misleading. */
	SET_TEXT(event.subject, strlen(subject) < sizeof(event.subject) ? subject : "");
	json_free(record);
	add_event(status, &event);
	return 0;
}

int status_add_events(struct collector *collector, struct error *err)
{
	struct status *status = collector->status;
	size_t most = collector->query->events, count = 0;
	struct api_call_row *rows = NULL;
	int rc;

	if (most == 0)
		return 0;
	rc = add_audit_events(collector, err);
	if (rc == 0)
		rc = store_api_call_latest(collector->store, most, &rows, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_call(status, &rows[i], err);
	api_call_rows_free(rows, count);
	if (status->n_events > most)
		status->n_events = most;
	return rc;
}
