/* Reads recent events from the HSMs' audit logs and from the log of API calls. */
#include "lab/status/read/private.h"

#include "base/time.h"
#include "json/json-twins.h"
#include "json/json.h"
#include "partition/audit-details.h"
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

/* The events of one log, newest first. 'at' has room for one more event than 'most'. */
struct recent {
	struct status_event *at;
	size_t count, most;
};

static bool is_repetition(const struct status_event *a, const struct status_event *b)
{
	return strcmp(a->source, b->source) == 0 && strcmp(a->actor, b->actor) == 0 &&
	       strcmp(a->what, b->what) == 0 && strcmp(a->subject, b->subject) == 0 &&
	       strcmp(a->key, b->key) == 0 && strcmp(a->failure, b->failure) == 0 &&
	       a->missed == b->missed;
}

/*
 * Appends an older event, or counts it as a repetition. Events aren't folded across another change
 * that succeeded, because the order of changes matters.
 */
static void fold_event(struct recent *recent, const struct status_event *event)
{
	for (size_t i = recent->count; i-- > 0;) {
		if (is_repetition(&recent->at[i], event)) {
			recent->at[i].count++;
			return;
		}
		if (recent->at[i].failure[0] == '\0')
			break;
	}
	recent->at[recent->count] = *event;
	recent->at[recent->count++].count = 1;
}

/* Moves the events to the status. 'has_unread' is true if the log has more than was read. */
static void add_recent(struct status *status, struct recent *recent, bool has_unread)
{
	for (size_t i = 0; i < recent->count; i++) {
		recent->at[i].may_be_more =
		    has_unread && recent->count <= recent->most && recent->at[i].count > 1;
		add_event(status, &recent->at[i]);
	}
	recent->count = 0;
}

/* The numbers of audit rows and API calls that are searched for events and their repetitions. */
#define AUDIT_ROWS_MAX 2048
#define API_CALLS_MAX 256
/* The number of audit rows in which the other HSMs' rows for the same change are searched. */
#define CHANGE_ROWS_MAX 384
/*
 * The maximum time between the audit rows for one change. The rows normally have the same time, but
 * cloudhsm_mgmt_util updates one HSM at a time.
 */
#define CHANGE_SPAN USEC_PER_MINUTE

static bool is_single_hsm_event(const struct audit_row *row)
{
	return row->response != AUDIT_SUCCESS || row->opcode == AUDIT_WRAP_KEY;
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

/* Increments 'event->missed' if the HSM existed at the time of the event, but didn't log it. */
static int count_if_missed(struct store *store, int64_t partition, const struct audit_row *rows,
    size_t count, struct status_event *event, struct error *err)
{
	struct audit_row earlier;
	bool has_logged = is_single_hsm_event(rows), found = false;
	int rc;

	for (size_t i = 0; i < count; i++)
		has_logged = has_logged || rows[i].partition == partition;
	if (has_logged)
		return 0;
	rc = store_audit_before(store, partition, rows->number, 0, 0, &earlier, &found, err);
	event->missed += found;
	return rc;
}

/* Adds the event for one change. 'rows' contains the change's audit rows, newest first. */
static int add_change(const struct status *status, struct audit_reader *reader,
    const struct audit_row *rows, size_t count, struct recent *recent, struct error *err)
{
	const struct audit_row *first = &rows[count - 1];
	struct status_event event = {.at = first->at, .hsms = (unsigned)count};
	struct audit_details details;
	struct audit_row login = *first;
	bool found = audit_names_actor(first->opcode);
	int rc = found || first->session == 0
		     ? 0
		     : store_audit_before(reader->store, first->partition, first->number,
			   first->session, AUDIT_LOGIN, &login, &found, err);

	/* A client tries the next HSM if the user is locked, so the last HSM has the best reason.
	 */
	if (rc == 0)
		rc = audit_read_details(
		    reader, first->response == AUDIT_SUCCESS ? first : rows, &details, err);
	if (rc != 0)
		return rc;
	SET_TEXT(event.source, first->cluster_id);
	SET_TEXT(event.actor, found ? login.username : "");
	SET_TEXT(event.what, details.what);
	SET_TEXT(event.subject, details.subject);
	SET_TEXT(event.key, details.key);
	SET_TEXT(event.label, details.label);
	event.is_backup_label = details.is_backup_label;
	SET_TEXT(event.failure, details.reason);
	for (size_t i = 0; i < status->n_clusters; i++) {
		const struct status_cluster *cluster = &status->clusters[i];

		for (size_t j = 0; rc == 0 && j < cluster->n_hsms &&
				   strcmp(cluster->cluster_id, event.source) == 0;
		    j++)
			rc = count_if_missed(
			    reader->store, cluster->hsms[j].partition, rows, count, &event, err);
	}
	if (rc == 0)
		fold_event(recent, &event);
	return rc;
}

/*
 * Moves all rows that describe the same change as rows[0] to the front, and returns how many there
 * are.
 */
static size_t gather_change(struct audit_row *rows, size_t count)
{
	size_t n = 1;

	for (size_t i = 1; i < count && i < CHANGE_ROWS_MAX; i++) {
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

/*
 * Gives each half of a generated key pair its own row, because the other HSMs log the halves
 * separately. The rows remain sorted, newest first.
 */
static int split_pairs(struct audit_row **rows, size_t *count, struct error *err)
{
	struct audit_row *split = calloc(2 * *count + 1, sizeof(*split));
	size_t n_split = 0;

	if (!split)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < *count; i++) {
		struct audit_row parts[2];

		for (size_t j = audit_split(&(*rows)[i], parts); j > 0; j--)
			split[n_split++] = parts[j - 1];
	}
	free(*rows);
	*rows = split;
	*count = n_split;
	return 0;
}

static int add_audit_events(struct collector *collector, struct recent *recent, struct error *err)
{
	struct audit_reader reader = {.store = collector->store};
	struct audit_row *rows = NULL;
	uint64_t changes = 0;
	size_t count = 0;
	bool has_unread;
	int rc;

	for (int opcode = 0; opcode < AUDIT_OPCODES; opcode++)
		changes |= audit_opcode_change(opcode) ? AUDIT_BIT(opcode) : 0;
	rc = store_audit_latest(collector->store, changes, AUDIT_ROWS_MAX, &rows, &count, err);
	has_unread = count == AUDIT_ROWS_MAX;
	if (rc == 0)
		rc = split_pairs(&rows, &count, err);
	for (size_t at = 0, n; rc == 0 && at < count && recent->count <= recent->most; at += n) {
		n = gather_change(rows + at, count - at);
		rc = add_change(collector->status, &reader, rows + at, n, recent, err);
	}
	add_recent(collector->status, recent, has_unread);
	audit_reader_done(&reader);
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

static int add_call(struct recent *recent, const struct api_call_row *row, struct error *err)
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
	fold_event(recent, &event);
	return 0;
}

int status_add_events(struct collector *collector, struct error *err)
{
	struct status *status = collector->status;
	size_t most = collector->query->events, count = 0;
	struct recent recent = {.most = most};
	struct api_call_row *rows = NULL;
	int rc;

	if (most == 0)
		return 0;
	recent.at = pool_array(&status->pool, most + 1, sizeof(*recent.at));
	if (!recent.at)
		return error_raise(err, ERR_MEMORY);
	rc = add_audit_events(collector, &recent, err);
	if (rc == 0)
		rc = store_api_call_latest(collector->store, API_CALLS_MAX, &rows, &count, err);
	for (size_t i = 0; rc == 0 && i < count && recent.count <= most; i++)
		rc = add_call(&recent, &rows[i], err);
	add_recent(status, &recent, count == API_CALLS_MAX);
	api_call_rows_free(rows, count);
	if (status->n_events > most)
		status->n_events = most;
	return rc;
}
