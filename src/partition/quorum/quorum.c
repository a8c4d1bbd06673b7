/* Quorum at one HSM: the values of its services, and the tokens that it hands out. */
#include "base/error.h"
#include "base/guess.h"
#include "base/leniency.h"
#include "base/ports.h"
#include "base/time.h"
#include "crypto/crypto.h"
#include "partition/private.h"

#include <stdlib.h>
#include <string.h>

static const char *const service_names[QUORUM_SERVICES] = {
    [QUORUM_USER] = "user",
    [QUORUM_QUORUM] = "quorum",
    [QUORUM_CLUSTER] = "cluster",
    [QUORUM_REGISTRATION] = "registration",
    [QUORUM_KEY_USAGE] = "key-usage",
    [QUORUM_KEY_MANAGEMENT] = "key-management",
};

const char *quorum_service_name(enum quorum_service service)
{
	return service_names[service];
}

static int check_service(
    const struct partition *partition, enum quorum_service service, struct error *err)
{
	return service == QUORUM_CLUSTER
		   ? partition_check_policy(partition, POLICY_QUORUM_CLUSTER, err)
		   : 0;
}

/* Values */

bool partition_user_approves(const struct user_row *user)
{
	return user->role == ROLE_ADMIN && user->quorum;
}

/* Registered or not: those who are not yet can do so whenever they like. */
static int count_admins(const struct partition *partition, unsigned *count, struct error *err)
{
	struct user_row *users = NULL;
	size_t n = 0;
	int rc = store_user_list(partition->store, partition->row.id, &users, &n, err);

	*count = 0;
	for (size_t i = 0; rc == 0 && i < n; i++)
		*count += users[i].role == ROLE_ADMIN;
	free(users);
	return rc;
}

static int check_value(const struct partition *partition, unsigned value, struct error *err)
{
	unsigned admins = 0;
	int rc;

	if (value == QUORUM_OFF)
		return 0;
	if (value < QUORUM_MIN || value > QUORUM_MAX)
		return error_raise(err, ERR_QUORUM_VALUE);
	rc = count_admins(partition, &admins, err);
	return rc != 0 || value <= admins ? rc : error_raise(err, ERR_QUORUM_VALUE);
}

/* AWS's own examples raise the value of user while that of quorum is 1. */
static int check_order(const struct partition *partition, enum quorum_service service,
    unsigned value, struct error *err)
{
	const unsigned *values = partition->row.quorum;
	unsigned user = service == QUORUM_USER ? value : values[QUORUM_USER];
	unsigned guard = service == QUORUM_QUORUM ? value : values[QUORUM_QUORUM];

	if (service == QUORUM_CLUSTER || guard == QUORUM_OFF || user <= guard)
		return 0;
	error_raise(err, ERR_QUORUM_VALUE);
	if (service == QUORUM_USER)
		error_advise(err,
		    "The quorum value for the 'user' service can't exceed the value for the "
		    "'quorum' service, which is %u. First raise that value to %u.",
		    guard, user);
	else
		error_advise(err,
		    "The quorum value for the 'quorum' service can't be lower than the value for "
		    "the 'user' service, which is %u. First lower that value to %u.",
		    user, guard);
	return ERR_QUORUM_VALUE;
}

static int check_unguarded(const struct partition *partition, enum quorum_service service,
    unsigned value, struct error *err)
{
	const unsigned *values = partition->row.quorum;

	if (values[QUORUM_QUORUM] >= QUORUM_MIN || values[service] < QUORUM_MIN ||
	    values[service] == value || guess_holds(GUESS_UNGUARDED_QUORUM_VALUE))
		return 0;
	error_raise(err, ERR_QUORUM_REQUIRED);
	error_set_hint(err, "This run assumes that one admin can't change a quorum value of 2 or "
			    "more. First set a quorum value for the 'quorum' service, and then "
			    "repeat this change with an approval for that service.");
	return ERR_QUORUM_REQUIRED;
}

int partition_quorum_set_value(struct partition *partition, const struct partition_session *session,
    enum quorum_service service, unsigned value, const struct quorum_approval *approval,
    struct error *err)
{
	const struct approve_request request = {.permission = PERMIT_QUORUM_SET_VALUE};
	const struct audit_entry entry = {.opcode = AUDIT_SET_M_VALUE,
	    .quorum = {.is_known = true, .service = service, .value = value}};
	int rc = partition_permit(partition, session, request.permission, err);

	if (rc == 0 && service >= QUORUM_VALUES)
		rc = error_raise(err, ERR_INTERNAL, "the quorum service has no value to set");
	if (rc == 0)
		rc = check_service(partition, service, err);
	if (rc == 0)
		rc = partition_approve(partition, session, &request, approval, err);
	if (rc == 0)
		rc = check_value(partition, value, err);
	if (rc == 0)
		rc = check_order(partition, service, value, err);
	if (rc == 0)
		rc = check_unguarded(partition, service, value, err);
	if (rc != 0)
		return rc;
	partition->row.quorum[service] = value;
	rc = store_partition_update(partition->store, &partition->row, err);
	return rc != 0 ? rc : partition_finish(partition, session, &entry, approval, err);
}

/* Tokens */

int64_t partition_token_left(const struct partition *partition, const struct token_row *row)
{
	int64_t age = store_monotonic_now(partition->store) - row->created;
	int64_t life = (int64_t)QUORUM_TOKEN_SECONDS * USEC_PER_SEC;

	return age < life ? life - age : 0;
}

bool partition_token_expired(const struct partition *partition, const struct token_row *row)
{
	return partition_token_left(partition, row) == 0;
}

static bool is_active(const struct partition *partition, const struct token_row *row)
{
	return row->is_alive && !partition_token_expired(partition, row);
}

/* Drops what nobody can use any more, and looks whether there is room for one more. */
static int sweep(struct partition *partition, const struct partition_session *session,
    enum quorum_service service, struct error *err)
{
	struct token_row *tokens = NULL;
	size_t count = 0, active = 0;
	int rc = store_token_list(partition->store, partition->row.id, &tokens, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (!is_active(partition, &tokens[i])) {
			rc = store_token_remove(partition->store, tokens[i].id, err);
			continue;
		}
		active++;
		if (service < QUORUM_VALUES && tokens[i].service == service &&
		    strcmp(tokens[i].username, session->username) == 0 &&
		    (service != QUORUM_CLUSTER || guess_holds(GUESS_SECOND_CLUSTER_TOKEN)))
			rc = error_raise(err, ERR_QUORUM_TOKEN_EXISTS);
	}
	free(tokens);
	return rc != 0 || active < TOKENS_MAX ? rc : error_raise(err, ERR_QUORUM_TOKEN_LIMIT);
}

/* A user may have many tokens for keys. A new one reads the others only if it must. */
static int make_room(struct partition *partition, const struct partition_session *session,
    enum quorum_service service, struct error *err)
{
	struct token_row oldest = {.id = 0};
	size_t count = 0;
	int rc =
	    store_token_count(partition->store, partition->row.id, &count, &oldest.created, err);

	if (rc != 0 || count == 0)
		return rc;
	if (service >= QUORUM_VALUES && count < TOKENS_MAX &&
	    !partition_token_expired(partition, &oldest))
		return 0;
	return sweep(partition, session, service, err);
}

/* The service's numbers; that of the cluster service is a guess. */
static const unsigned char service_numbers[QUORUM_SERVICES] = {
    [QUORUM_USER] = 3,
    [QUORUM_QUORUM] = 4,
    [QUORUM_KEY_USAGE] = 5,
    [QUORUM_KEY_MANAGEMENT] = 6,
    [QUORUM_CLUSTER] = 7,
};

static void put(unsigned char *at, size_t len, uint64_t value)
{
	while (len--) {
		at[len] = (unsigned char)value;
		value >>= 8;
	}
}

/*
 * Big endian: version (2 bytes; 1 of admin services, 2 of key services), service (2), number of the
 * token (4), 0 (4), key handle (4), nonce (16), username (32), seconds since 1970 (8), 0 (8).
 */
static int write_record(
    const struct partition *partition, struct token_row *token, struct error *err)
{
	unsigned char *record = token->record;

	memset(record, 0, TOKEN_RECORD_LEN);
	put(record, 2, token->service < QUORUM_VALUES ? 1 : 2);
	put(record + 2, 2, service_numbers[token->service]);
	put(record + 4, 4, partition->row.tokens_made);
	put(record + 12, 4, token->handle);
	memcpy(record + 32, token->username, strlen(token->username));
	put(record + 64, 8, (uint64_t)(store_now(partition->store) / USEC_PER_SEC));
	return ports_random(store_ports(partition->store), record + 16, 16, err);
}

static uint64_t get(const unsigned char *at, size_t len)
{
	uint64_t value = 0;

	for (size_t i = 0; i < len; i++)
		value = value << 8 | at[i];
	return value;
}

bool partition_record_read(
    const unsigned char record[TOKEN_RECORD_LEN], enum quorum_service *service, uint64_t *handle)
{
	*handle = get(record + 12, 4);
	for (enum quorum_service s = QUORUM_USER; s < QUORUM_SERVICES; s++) {
		if (service_numbers[s] && get(record + 2, 2) == service_numbers[s]) {
			*service = s;
			return true;
		}
	}
	return false;
}

int partition_may_register(
    const struct partition *partition, const struct partition_session *session, struct error *err)
{
	return partition_permit(partition, session, PERMIT_TOKEN_REGISTRATION, err);
}

int partition_token_permit(const struct partition *partition,
    const struct partition_session *session, enum quorum_service service, uint64_t handle,
    struct error *err)
{
	struct key_object key;
	int rc;

	if (service < QUORUM_VALUES) {
		rc = partition_permit(partition, session, PERMIT_TOKEN_ADMIN, err);
		return rc != 0 ? rc : check_service(partition, service, err);
	}
	if (service == QUORUM_REGISTRATION)
		return error_raise(
		    err, ERR_INTERNAL, "an HSM was asked to store a registration token");
	rc = partition_key_load(partition, session, handle, &key, err);
	if (rc != 0)
		return rc;
	rc = partition_permit_key(partition, session, PERMIT_TOKEN_KEY, &key, err);
	key_object_done(&key);
	return rc;
}

int partition_token_make(struct partition *partition, const struct partition_session *session,
    struct token_row *token, struct error *err)
{
	const struct audit_entry entry = {.opcode = AUDIT_GET_TOKEN,
	    .secret_handle = token->handle,
	    .quorum = {.is_known = true, .service = token->service}};
	int rc;

	token->created = store_monotonic_now(partition->store);
	memcpy(token->username, session->username, sizeof(token->username));
	partition->row.tokens_made++;
	rc = store_partition_update(partition->store, &partition->row, err);
	if (rc == 0)
		rc = write_record(partition, token, err);
	return rc != 0 ? rc : partition_audit(partition, session, &entry, err);
}

int partition_check_unneeded_token(const struct partition *partition,
    const struct partition_session *session, enum quorum_service service, struct error *err)
{
	int rc = partition_token_permit(partition, session, service, 0, err);

	if (rc != 0)
		return rc;
	if (service == QUORUM_QUORUM)
		return error_raise(err, ERR_QUORUM_OFF);
	if (leniency_allows(LENIENCY_ADMIN_TOKEN_WHILE_OFF))
		return 0;
	error_raise(err, ERR_QUORUM_OFF);
	return leniency_blame(LENIENCY_ADMIN_TOKEN_WHILE_OFF, err);
}

int partition_token_generate(struct partition *partition, const struct partition_session *session,
    enum quorum_service service, uint64_t handle, unsigned char record[TOKEN_RECORD_LEN],
    struct error *err)
{
	struct token_row token = {.login = session->login, .service = service, .handle = handle};
	int rc = partition_token_permit(partition, session, service, handle, err);

	if (rc == 0)
		rc = make_room(partition, session, service, err);
	if (rc == 0)
		rc = partition_token_make(partition, session, &token, err);
	if (rc == 0)
		rc = store_token_add(partition->store, partition->row.id, &token, err);
	if (rc == 0)
		memcpy(record, token.record, TOKEN_RECORD_LEN);
	return rc;
}

int partition_token_list(const struct partition *partition, const struct partition_session *session,
    struct token_row **rows, size_t *count, struct error *err)
{
	struct token_row *tokens = NULL;
	size_t n = 0, kept = 0;
	int rc = partition_permit(partition, session, PERMIT_TOKEN_LIST, err);

	if (rc == 0)
		rc = store_token_list(partition->store, partition->row.id, &tokens, &n, err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < n; i++) {
		if (is_active(partition, &tokens[i]))
			tokens[kept++] = tokens[i];
	}
	*rows = tokens;
	*count = kept;
	return 0;
}

int partition_token_required(const struct partition *partition, const struct token_row *row,
    unsigned *required, struct error *err)
{
	struct key_object key;
	int rc;

	*required = 0;
	if (row->service < QUORUM_VALUES) {
		*required = partition->row.quorum[row->service];
		return 0;
	}
	rc = partition_token_key_load(partition, row->handle, &key, err);
	if (rc == ERR_KEY_NOT_SINGLE) {
		/* A session key of somebody, or one that was deleted since. */
		error_clear(err);
		return 0;
	}
	if (rc != 0)
		return rc;
	*required = row->service == QUORUM_KEY_USAGE ? key.view.use_quorum : key.view.manage_quorum;
	key_object_done(&key);
	return 0;
}

int partition_token_delete(struct partition *partition, const struct partition_session *session,
    bool all, struct error *err)
{
	const struct audit_entry entry = {.opcode = AUDIT_DELETE_TOKEN};
	struct token_row *tokens = NULL;
	size_t count = 0;
	int rc = partition_permit(partition, session, PERMIT_TOKEN_DELETE, err);

	if (rc == 0)
		rc = store_token_list(partition->store, partition->row.id, &tokens, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (all || strcmp(tokens[i].username, session->username) == 0)
			rc = store_token_remove(partition->store, tokens[i].id, err);
	}
	free(tokens);
	return rc != 0 ? rc : partition_audit(partition, session, &entry, err);
}

int partition_token_withdraw(struct partition *partition, const struct partition_session *session,
    const unsigned char record[TOKEN_RECORD_LEN], struct error *err)
{
	struct token_row *tokens = NULL;
	size_t count = 0;
	int rc = store_token_list(partition->store, partition->row.id, &tokens, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (tokens[i].login == session->login &&
		    memcmp(tokens[i].record, record, TOKEN_RECORD_LEN) == 0)
			rc = store_token_remove(partition->store, tokens[i].id, err);
	}
	free(tokens);
	return rc;
}
