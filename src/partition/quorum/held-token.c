/*
 * This file implements the quorum tokens of Client SDK 3, which an HSM stores until they are
 * approved and used.
 */
#include "partition/quorum/held-token.h"

#include "partition/private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_own(const struct partition_session *session, const struct held_token_row *row)
{
	return strcmp(row->token.username, session->username) == 0;
}

static int drop(struct partition *partition, const struct held_token_row *row, struct error *err)
{
	return store_held_token_remove(partition->store, partition->row.id, row->token.id, err);
}

int partition_held_list(const struct partition *partition, const struct partition_session *session,
    struct held_token_row **rows, size_t *count, struct error *err)
{
	int rc = partition_permit(partition, session, PERMIT_TOKEN_LIST, err);

	return rc != 0
		   ? rc
		   : store_held_token_list(partition->store, partition->row.id, rows, count, err);
}

/* If the token table is full, deletes the oldest token. Fails if that token hasn't expired yet. */
static int make_room(
    struct partition *partition, const struct partition_session *session, struct error *err)
{
	struct held_token_row *rows = NULL;
	size_t count = 0;
	int rc = partition_held_list(partition, session, &rows, &count, err);

	if (rc == 0 && count >= TOKENS_MAX)
		rc = partition_token_expired(partition, &rows[0].token)
			 ? drop(partition, &rows[0], err)
			 : error_raise(err, ERR_QUORUM_TOKEN_LIMIT);
	free(rows);
	return rc;
}

int partition_held_get(struct partition *partition, const struct partition_session *session,
    struct held_token_row *row, struct error *err)
{
	struct token_row *token = &row->token;
	unsigned required = 0;
	int rc = partition_token_permit(partition, session, token->service, token->handle, err);

	if (rc == 0 && !is_own(session, row))
		rc = error_raise(err, ERR_USER_NOT_SELF);
	if (rc == 0)
		rc = partition_token_required(partition, token, &required, err);
	if (rc == 0 && required < QUORUM_MIN)
		rc = error_raise(err, ERR_QUORUM_OFF);
	if (rc == 0)
		rc = make_room(partition, session, err);
	if (rc == 0)
		rc = partition_token_make(partition, session, token, err);
	token->id = (int64_t)partition->row.tokens_made;
	return rc != 0 ? rc : store_held_token_put(partition->store, partition->row.id, row, err);
}

int partition_held_delete(struct partition *partition, const struct partition_session *session,
    unsigned id, struct error *err)
{
	const struct audit_entry entry = {.opcode = AUDIT_DELETE_TOKEN};
	struct held_token_row *rows = NULL;
	size_t count = 0;
	bool found = id == 0;
	int rc = partition_held_list(partition, session, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (!is_own(session, &rows[i]) || (id != 0 && rows[i].token.id != id))
			continue;
		found = true;
		rc = drop(partition, &rows[i], err);
	}
	free(rows);
	if (rc == 0 && !found)
		rc = error_raise(err, ERR_TOKEN_UNKNOWN);
	return rc != 0 ? rc : partition_audit(partition, session, &entry, err);
}

/*
 * Finds the logged-in user's quorum token that 'approval' refers to. One signature must not approve
 * two requests, so *found is set to false if the approval refers to several tokens on this HSM.
 */
static int find(const struct partition *partition, const struct partition_session *session,
    const struct quorum_approval *approval, struct held_token_row *row, bool *found,
    struct error *err)
{
	struct held_token_row *rows = NULL;
	size_t count = 0, n_matches = 0;
	int rc = partition_held_list(partition, session, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (approval_holds_record(approval, &rows[i].token)) {
			*row = rows[i];
			n_matches++;
		}
	}
	free(rows);
	*found = n_matches == 1 && is_own(session, row);
	return rc;
}

static void add_approver(struct token_approvers *approvers, const char *name)
{
	for (size_t i = 0; i < approvers->count; i++) {
		if (strcmp(approvers->names[i], name) == 0)
			return;
	}
	/* Extra approvers can be dropped, because no quorum needs more than TOKEN_APPROVERS_MAX. */
	if (approvers->count < TOKEN_APPROVERS_MAX)
		(void)snprintf(approvers->names[approvers->count++], USERNAME_MAX + 1, "%s", name);
}

static int accept_signatures(const struct partition *partition,
    const struct partition_session *session, const struct token_row *token,
    const struct quorum_approval *approval, struct error *err)
{
	struct key_object key;
	int rc;

	if (token->service < QUORUM_VALUES)
		return partition_accept_signatures(partition, session, token, NULL, approval, err);
	rc = partition_key_load(partition, session, token->handle, &key, err);
	if (rc != 0)
		return rc;
	rc = partition_accept_signatures(partition, session, token, &key, approval, err);
	key_object_done(&key);
	return rc;
}

int partition_held_approve(struct partition *partition, const struct partition_session *session,
    const struct quorum_approval *approval, struct error *err)
{
	struct held_token_row row = {0};
	bool found = false;
	int rc = find(partition, session, approval, &row, &found, err);

	if (rc == 0 && !found)
		rc = error_raise(err, ERR_TOKEN_UNKNOWN);
	if (rc == 0)
		rc = partition_token_permit(
		    partition, session, row.token.service, row.token.handle, err);
	if (rc == 0)
		rc = accept_signatures(partition, session, &row.token, approval, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < approval->n_signatures; i++)
		add_approver(&row.approvers, approval->signatures[i].username);
	return store_held_token_put(partition->store, partition->row.id, &row, err);
}

/*
 * Sets *is_approved if the token has enough approvals for this service and key. Uses the current
 * quorum value, which might have changed since the token was generated.
 */
static int check_approved(const struct partition *partition, const struct held_token_row *row,
    enum quorum_service service, uint64_t handle, bool *is_approved, struct error *err)
{
	unsigned required = 0;
	int rc = 0;

	if (row->token.service == service && row->token.handle == handle)
		rc = partition_token_required(partition, &row->token, &required, err);
	*is_approved = rc == 0 && required >= QUORUM_MIN && row->approvers.count >= required;
	return rc;
}

int partition_held_choose(const struct partition *partition,
    const struct partition_session *session, enum quorum_service service, uint64_t handle,
    struct bytes *records, struct error *err)
{
	struct held_token_row *rows = NULL;
	size_t count = 0;
	bool is_approved = false;
	int rc = store_held_token_list(partition->store, partition->row.id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && !is_approved && i < count; i++) {
		if (is_own(session, &rows[i]))
			rc =
			    check_approved(partition, &rows[i], service, handle, &is_approved, err);
		if (is_approved)
			bytes_append(records, rows[i].token.record, TOKEN_RECORD_LEN);
	}
	free(rows);
	return rc == 0 && bytes_failed(records) ? error_raise(err, ERR_MEMORY) : rc;
}

int partition_held_check(const struct partition *partition, const struct partition_session *session,
    enum quorum_service service, uint64_t handle, const struct quorum_approval *approval,
    struct error *err)
{
	struct held_token_row row = {0};
	bool is_approved = false;
	int rc = find(partition, session, approval, &row, &is_approved, err);

	if (rc == 0 && is_approved)
		rc = check_approved(partition, &row, service, handle, &is_approved, err);
	if (rc != 0 || is_approved)
		return rc;
	return error_raise(err, service < QUORUM_VALUES ? ERR_QUORUM_REQUIRED : ERR_QUORUM_FAILED);
}

int partition_held_spend(struct partition *partition, const struct partition_session *session,
    const struct quorum_approval *approval, struct error *err)
{
	struct held_token_row row = {0};
	bool found = false;
	int rc = find(partition, session, approval, &row, &found, err);

	return rc == 0 && found ? drop(partition, &row, err) : rc;
}

/*
 * Sets the number of approvals that a service requires, for Client SDK 3.
 *
 * If the 'quorum' service requires fewer approvals than the 'user' service, a smaller group of
 * admins can weaken the quorum for user management. In that state, the only allowed change is to
 * raise the 'quorum' service's value to at least the 'user' service's value.
 */
int partition_held_set_value(struct partition *partition, const struct partition_session *session,
    enum quorum_service service, unsigned value, const struct quorum_approval *approval,
    struct error *err)
{
	const unsigned *values = partition->row.quorum;
	unsigned quorum_value = service == QUORUM_QUORUM ? value : values[QUORUM_QUORUM];
	int rc = partition_permit(partition, session, PERMIT_QUORUM_SET_VALUE, err);

	if (rc != 0)
		return rc;
	if (value < QUORUM_MIN)
		return error_raise(err, ERR_QUORUM_VALUE);
	if (quorum_value < values[QUORUM_USER])
		return error_raise(err, ERR_QUORUM_ORDER);
	return partition_quorum_set_value(partition, session, service, value, approval, err);
}
