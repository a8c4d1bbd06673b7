/* This file ends the logins of lost connections, and extends logins to new and returning HSMs. */
#include "partition/user/login-record.h"

#include "base/array.h"
#include "partition/private.h"
#include "partition/user/password.h"
#include "store/rows/audit.h"
#include "store/rows/summary.h"

#include <stdlib.h>
#include <string.h>

/*
 * A login's audit entry describes the connection in 'public_handle', which isn't displayed for a
 * login. The lowest byte must be zero, or audit_quorum_unpack() would find a quorum service there.
 */
#define TO_CLUSTER UINT64_C(0x100)
#define TO_ONE_HSM UINT64_C(0x200)
#define MATCHES_ALL_HSMS UINT64_C(0x400)
#define ANCHOR_SHIFT 16

/* The login of a running process on one HSM, and what that HSM's audit log says about it. */
struct login_record {
	const struct partition *hsm;
	struct login_row row;
	uint64_t connection;   /* The description in the audit entry, or 0 if it has none. */
	int64_t verified_at;   /* When the client last presented or set the password on this HSM. */
	bool changed_password; /* True if this login has set the user's password. */
	bool has_old_password; /* True if another login has set the password since. */
};

struct login_records {
	struct login_record *items;
	size_t count;
};

static uint64_t pack_connection(const struct partition_session *session)
{
	return (uint64_t)session->anchor << ANCHOR_SHIFT |
	       (session->is_single ? TO_ONE_HSM : TO_CLUSTER);
}

static uint32_t anchor_of(const struct login_record *login)
{
	return (uint32_t)(login->connection >> ANCHOR_SHIFT);
}

static void assign_login(struct partition_session *session, const struct login_row *login)
{
	session->login = login->id;
	session->role = login->role;
	memcpy(session->username, login->username, sizeof(session->username));
}

int partition_audit_login(
    const struct partition *partition, const struct partition_session *session, struct error *err)
{
	const struct audit_entry entry = {.opcode = AUDIT_LOGIN,
	    .public_handle =
		pack_connection(session) | (session->matches_all_hsms ? MATCHES_ALL_HSMS : 0)};

	return partition_audit(partition, session, &entry, err);
}

/* Call this for each of the HSM's logins and password changes, oldest first. */
static void apply_event(struct login_record *login, const struct audit_row *event)
{
	if (strcmp(event->username, login->row.username) != 0)
		return;
	if (event->session != login->row.id) {
		login->has_old_password |= event->opcode == AUDIT_CHANGE_PSWD;
		return;
	}
	if (event->opcode == AUDIT_LOGIN)
		login->connection = event->public_handle;
	else
		login->connection &= ~MATCHES_ALL_HSMS;
	login->verified_at = event->at;
	login->changed_password = event->opcode == AUDIT_CHANGE_PSWD;
	login->has_old_password = false;
}

/* Appends the HSM's logins to 'logins'. The caller frees logins->items, even on failure. */
static int read_logins(const struct partition *hsm, struct login_records *logins, struct error *err)
{
	struct login_row *rows = NULL;
	struct audit_row *events = NULL;
	size_t n_rows = 0, n_events = 0;
	int rc = store_login_list(hsm->store, hsm->row.id, &rows, &n_rows, err);

	for (size_t i = 0; rc == 0 && i < n_rows; i++) {
		struct login_record login = {.hsm = hsm, .row = rows[i]}, *grown;

		if (!rows[i].is_alive)
			continue;
		if (!events)
			rc = store_audit_of_logins(hsm->store, hsm->row.id, AUDIT_LOGIN,
			    AUDIT_CHANGE_PSWD, &events, &n_events, err);
		if (rc != 0)
			break;
		for (size_t j = 0; j < n_events; j++)
			apply_event(&login, &events[j]);
		grown = array_grow(logins->items, logins->count, sizeof(*grown));
		if (grown) {
			grown[logins->count++] = login;
			logins->items = grown;
		} else {
			rc = error_raise(err, ERR_MEMORY);
		}
	}
	free(events);
	free(rows);
	return rc;
}

/* Ending logins */

int partition_close_login(
    const struct partition *partition, const struct login_row *login, struct error *err)
{
	const struct audit_entry entry = {.opcode = AUDIT_CLOSE_SESSION};
	struct partition_session session = {.login = 0};
	/* A running process might still rely on the login, so its caches must be invalidated. */
	const int rc = login->is_alive ? store_login_remove(partition->store, login->id, err)
				       : store_login_close(partition->store, login->id, err);

	assign_login(&session, login);
	return rc != 0 ? rc : partition_audit(partition, &session, &entry, err);
}

static bool is_own_login(const struct login_row *login, const char *username)
{
	return login->is_own && strcmp(login->username, username) == 0;
}

/* Ends this process's logins as 'own_user', or those of all running processes if it is NULL. */
static int end_logins(const struct partition *partition, const char *own_user, struct error *err)
{
	struct login_row *rows = NULL;
	size_t count = 0;
	int rc = store_login_list(partition->store, partition->row.id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (own_user ? is_own_login(&rows[i], own_user) : rows[i].is_alive)
			rc = partition_close_login(partition, &rows[i], err);
	}
	free(rows);
	return rc;
}

int partition_end_logins(const struct partition *partition, struct error *err)
{
	return end_logins(partition, NULL, err);
}

int partition_end_own_logins(
    const struct partition *partition, const char *username, struct error *err)
{
	return end_logins(partition, username, err);
}

int partition_end_dropped_logins(const struct partition *partition, struct error *err)
{
	struct login_records logins = {NULL, 0};
	int rc = read_logins(partition, &logins, err);

	for (size_t i = 0; rc == 0 && i < logins.count; i++) {
		const struct login_record *login = &logins.items[i];
		bool is_allowed = true;

		if (login->connection != 0)
			rc = partition_allows_connection(
			    partition, anchor_of(login), &is_allowed, err);
		if (rc == 0 && !is_allowed)
			rc = partition_close_login(partition, &login->row, err);
	}
	free(logins.items);
	return rc;
}

/* Extending logins */

/* Reads the user of a login. Sets *found only if a password is enough to log in as that user. */
static int find_user(const struct partition *hsm, const struct login_row *login,
    struct user_row *user, bool *found, struct error *err)
{
	const int rc = store_user_get(hsm->store, hsm->row.id, login->username, user, found, err);

	*found = rc == 0 && *found && user->role == login->role && !user->mfa &&
		 !partition_user_is_locked(user);
	return rc;
}

/* Returns true if the client still has the password that the login's HSM has. */
static bool knows_password(const struct login_records *logins, const struct login_record *login)
{
	for (size_t i = 0; i < logins->count; i++) {
		const struct login_record *other = &logins->items[i];

		if (other->row.slot == login->row.slot && other->changed_password &&
		    other->verified_at > login->verified_at)
			return false;
	}
	return !login->has_old_password;
}

static int add_login(const struct login_record *login, const struct partition *to,
    struct user_row *user, struct error *err)
{
	struct partition_session session = {
	    .anchor = anchor_of(login), .matches_all_hsms = login->connection & MATCHES_ALL_HSMS};
	int rc;

	assign_login(&session, &login->row);
	rc = store_login_copy(to->store, to->row.id, &login->row, &session.login, err);
	if (rc == 0 && user->failures > 0) {
		user->failures = 0;
		rc = store_user_update(to->store, to->row.id, user, err);
	}
	return rc != 0 ? rc : partition_audit_login(to, &session, err);
}

/* Logs the client in to the HSM 'to', if that HSM accepts its connection and its password. */
static int extend_login(const struct login_record *login, const struct partition *to,
    bool *is_accepted, struct error *err)
{
	struct user_row known, user;
	int rc = partition_allows_connection(to, anchor_of(login), is_accepted, err);

	if (rc == 0 && *is_accepted)
		rc = store_user_get(
		    to->store, login->hsm->row.id, login->row.username, &known, is_accepted, err);
	if (rc != 0 || !*is_accepted)
		return rc;
	rc = find_user(to, &login->row, &user, is_accepted, err);
	*is_accepted = *is_accepted && ((login->connection & MATCHES_ALL_HSMS) ||
					   partition_same_password(&known, &user));
	return *is_accepted ? add_login(login, to, &user, err) : rc;
}

int partition_extend_logins(
    const struct partition *members, size_t count, const struct partition *to, struct error *err)
{
	struct login_records logins = {NULL, 0};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = read_logins(&members[i], &logins, err);
	if (rc == 0)
		rc = partition_end_logins(to, err);
	for (size_t i = 0; rc == 0 && i < logins.count; i++) {
		const struct login_record *login = &logins.items[i];
		bool is_accepted = false;

		if ((login->connection & TO_CLUSTER) && knows_password(&logins, login))
			rc = extend_login(login, to, &is_accepted, err);
		/* A process has only one login on each HSM, so skip its remaining records. */
		for (size_t j = i + 1; is_accepted && j < logins.count; j++) {
			if (logins.items[j].row.slot == login->row.slot)
				logins.items[j].connection = 0;
		}
	}
	free(logins.items);
	return rc;
}

static int check_claim(const struct partition *hsm, const struct login_row *login,
    const struct password_verifier *offered, const struct partition_session *session,
    bool *is_valid, struct error *err)
{
	struct audit_row entry;
	struct user_row user;
	int rc = store_audit_before(
	    hsm->store, hsm->row.id, INT64_MAX, login->id, AUDIT_LOGIN, &entry, is_valid, err);

	*is_valid = rc == 0 && *is_valid &&
		    (entry.public_handle & ~MATCHES_ALL_HSMS) == pack_connection(session);
	if (!*is_valid)
		return rc;
	rc = find_user(hsm, login, &user, is_valid, err);
	return *is_valid ? partition_is_password_of(hsm, &user, offered, is_valid, err) : rc;
}

int partition_claim_login(const struct partition *partition, const char *username,
    enum user_role role, const struct password_verifier *offered, struct partition_session *session,
    struct error *err)
{
	struct login_row *rows = NULL;
	size_t count = 0;
	bool is_valid = false;
	int rc = store_login_list(partition->store, partition->row.id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && !is_valid && i < count; i++) {
		if (is_own_login(&rows[i], username) && rows[i].role == role)
			rc = check_claim(partition, &rows[i], offered, session, &is_valid, err);
		/*
		 * The drill drops a connection only in the client, so the HSM's record of the login
		 * can still have that connection's quorum tokens and session key counts.
		 */
		if (rc == 0 && is_valid)
			rc = store_login_reset(partition->store, rows[i].id, err);
		if (rc == 0 && is_valid)
			assign_login(session, &rows[i]);
	}
	free(rows);
	return rc;
}
