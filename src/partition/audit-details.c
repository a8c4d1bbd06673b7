/*
 * Derives the details of audit events.
 *
 * An HSM logs only two responses for a failed login, so the reason comes from replaying the user's
 * events by the rules of user/login.c. If the events allow several reasons, all of them are named.
 */
#include "partition/audit-details.h"

#include "base/array.h"
#include "base/error.h"
#include "base/redact.h"
#include "partition/partition.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CREATIONS                                                                                  \
	(AUDIT_BIT(AUDIT_CREATE_USER) | AUDIT_BIT(AUDIT_CREATE_CO) |                               \
	    AUDIT_BIT(AUDIT_CREATE_APPLIANCE_USER))
#define MFA_CHANGES (AUDIT_BIT(AUDIT_REGISTER_MFA) | AUDIT_BIT(AUDIT_DEREGISTER_MFA))
/* After these events, the number of failed logins starts again at zero. */
#define RESETS                                                                                     \
	(CREATIONS | AUDIT_BIT(AUDIT_LOGIN) | AUDIT_BIT(AUDIT_CHANGE_PSWD) |                       \
	    AUDIT_BIT(AUDIT_DELETE_USER))
#define UNKNOWN_FAILURES 1000

/* What is known about a user on one HSM at one point in the log. */
struct user_state {
	bool is_role_known;
	enum user_role role; /* ROLE_NONE if the user doesn't exist. */
	bool has_mfa;
	bool stays_unlocked; /* True if a later state shows that the user wasn't locked. */
};

struct login_event {
	struct user_state state;
	const char *reason; /* NULL until the events of this event's HSM have been replayed. */
};

/* One user's events on all HSMs, oldest first, and the events that begin a restored HSM's log. */
struct login_history {
	char username[USERNAME_MAX + 1];
	struct audit_row *rows;
	struct login_event *events;
	size_t count;
};

/* The bounds of the number of consecutive failed logins that an HSM has counted. */
struct failures {
	unsigned least, most;
};

static bool is_any_of(const struct audit_row *row, uint64_t opcodes)
{
	return row->response == AUDIT_SUCCESS && (AUDIT_BIT(row->opcode) & opcodes) != 0;
}

static bool locks(unsigned failures)
{
	return partition_user_is_locked(&(struct user_row){.failures = failures});
}

/*
 * Starts with the user's current state, and undoes one event after another. This finds the role and
 * MFA setting of a user who came from a backup, and whose creation is therefore not in the log.
 */
static int replay_backward(
    struct store *store, struct login_history *history, int64_t partition, struct error *err)
{
	struct user_state state = {.role = ROLE_NONE};
	struct user_row user;
	size_t users = 0;
	bool found = false;
	int rc = store_user_get(store, partition, history->username, &user, &found, err);

	if (rc == 0)
		rc = store_user_count(store, partition, &users, err);
	state.is_role_known = users > 0; /* A deleted or zeroized HSM has no users. */
	if (rc == 0 && found)
		state = (struct user_state){true, user.role, user.mfa, !locks(user.failures)};
	for (size_t i = history->count; i-- > 0;) {
		const struct audit_row *row = &history->rows[i];

		if (row->partition != partition)
			continue;
		history->events[i].state = state;
		if (is_any_of(row, MFA_CHANGES))
			state.has_mfa = row->opcode == AUDIT_DEREGISTER_MFA;
		if (!is_any_of(row, RESETS))
			continue;
		state.is_role_known = true;
		state.role = is_any_of(row, CREATIONS) ? ROLE_NONE : row->role;
		state.stays_unlocked = row->opcode == AUDIT_LOGIN;
	}
	return rc;
}

static const char *explain_unknown_user(const struct audit_row *row, const struct user_state *user)
{
	if (!user->is_role_known)
		return "wrong username or wrong role";
	if (user->role == ROLE_NONE)
		return "no such user on this HSM";
	if (user->role == row->role)
		return "the user has no password";
	if (user->role == ROLE_ADMIN)
		return "wrong role, the user is an admin";
	return user->role == ROLE_CRYPTO_USER ? "wrong role, the user is a crypto-user"
					      : "wrong role";
}

/* Explains why an existing user was rejected, and counts the failure as the HSM did. */
static const char *explain_rejection(
    const struct audit_row *row, const struct user_state *user, struct failures *failures)
{
	const bool may_be_locked = locks(failures->most) && !user->stays_unlocked;

	if (user->role == ROLE_UNACTIVATED_ADMIN)
		return row->role == ROLE_ADMIN ? "the HSM is not activated" : "wrong password";
	if (locks(failures->least))
		return "the user is locked";
	failures->most++;
	/* An HSM doesn't count a login that merely omits MFA, but logs it like any other. */
	if (user->has_mfa)
		return may_be_locked ? "wrong password, missing or invalid MFA, or locked user"
				     : "wrong password, or missing or invalid MFA";
	if (locks(++failures->least))
		return may_be_locked ? "wrong password or locked user; the user is now locked"
				     : "wrong password; this failure locked the user out";
	return may_be_locked ? "wrong password, or the user was already locked" : "wrong password";
}

/*
 * Gives each failed login on one HSM its reason. A restored HSM inherits the count of its backup,
 * which is certainly zero only if the logs show the user's password being set, and no failure.
 */
static void replay_forward(struct login_history *history, int64_t partition)
{
	struct failures failures = {0, UNKNOWN_FAILURES};
	struct user_state known = {.is_role_known = false};
	bool was_set_up = false, has_failed = false;

	for (size_t i = 0; i < history->count; i++) {
		const struct audit_row *row = &history->rows[i];
		struct login_event *event = &history->events[i];

		was_set_up |= is_any_of(row, CREATIONS | AUDIT_BIT(AUDIT_CHANGE_PSWD));
		has_failed |= row->response == AUDIT_LOGIN_FAILURE;
		if (row->partition != partition)
			continue;
		if (row->opcode == AUDIT_RESTORE_BEGIN && was_set_up && !has_failed)
			failures.most = 0;
		if (is_any_of(row, MFA_CHANGES | AUDIT_BIT(AUDIT_DELETE_USER)))
			known.has_mfa = row->opcode == AUDIT_REGISTER_MFA;
		if (is_any_of(row, RESETS)) {
			failures = (struct failures){0, 0};
			known.is_role_known = true;
			known.role = row->opcode == AUDIT_DELETE_USER ? ROLE_NONE : row->role;
		}
		/* Activation is logged as a password change, with the admin's old role. */
		if (row->opcode == AUDIT_CHANGE_PSWD && row->role == ROLE_UNACTIVATED_ADMIN)
			known.role = ROLE_ADMIN;
		if (known.is_role_known) {
			event->state.is_role_known = true;
			event->state.role = known.role;
		}
		event->state.has_mfa |= known.has_mfa;
		if (row->response == AUDIT_NO_SUCH_USER)
			event->reason = explain_unknown_user(row, &event->state);
		else if (row->response != AUDIT_SUCCESS)
			event->reason = explain_rejection(row, &event->state, &failures);
	}
}

/* Returns the user's history, which is read only once. Returns NULL on failure. */
static struct login_history *history_of(
    struct audit_reader *reader, const char *username, struct error *err)
{
	struct login_history *history;

	for (size_t i = 0; i < reader->n_histories; i++) {
		if (strcmp(reader->histories[i].username, username) == 0)
			return &reader->histories[i];
	}
	history = array_grow(reader->histories, reader->n_histories, sizeof(*history));
	if (!history) {
		error_raise(err, ERR_MEMORY);
		return NULL;
	}
	reader->histories = history;
	history += reader->n_histories++;
	*history = (struct login_history){.count = 0};
	(void)snprintf(history->username, sizeof(history->username), "%s", username);
	if (store_audit_of_user(reader->store, username, RESETS | MFA_CHANGES, AUDIT_RESTORE_BEGIN,
		&history->rows, &history->count, err) != 0)
		return NULL;
	history->events = calloc(history->count + 1, sizeof(*history->events));
	if (!history->events)
		error_raise(err, ERR_MEMORY);
	return history->events ? history : NULL;
}

static int by_number(const void *number, const void *row)
{
	return COMPARE(*(const int64_t *)number, ((const struct audit_row *)row)->number);
}

static int explain_login(struct audit_reader *reader, const struct audit_row *row,
    const char **reason, struct error *err)
{
	struct login_history *history = history_of(reader, row->username, err);
	const struct audit_row *found;
	const struct login_event *event;

	if (!history)
		return (int)err->code;
	found = array_find(&row->number, history->rows, history->count, sizeof(*row), by_number);
	if (!found)
		return error_raise(err, ERR_INTERNAL, "a login is missing from its user's history");
	event = &history->events[found - history->rows];
	if (!event->reason) {
		if (replay_backward(reader->store, history, row->partition, err) != 0)
			return (int)err->code;
		replay_forward(history, row->partition);
	}
	*reason = event->reason;
	return 0;
}

size_t audit_split(const struct audit_row *row, struct audit_row parts[2])
{
	parts[0] = *row;
	if (row->opcode != AUDIT_GENERATE_KEY_PAIR || row->secret_handle == 0 ||
	    row->public_handle == 0)
		return 1;
	parts[1] = *row;
	parts[0].secret_handle = 0;
	parts[1].public_handle = 0;
	return 2;
}

uint64_t audit_key_of(const struct audit_row *row)
{
	/* A quorum event stores its service in 'public_handle'. See audit_quorum_pack(). */
	return row->secret_handle == 0 && audit_opcode_log_type(row->opcode) == AUDIT_KEY_DETAILS
		   ? row->public_handle
		   : row->secret_handle;
}

int audit_read_details(struct audit_reader *reader, const struct audit_row *row,
    struct audit_details *details, struct error *err)
{
	const struct audit_quorum quorum = audit_quorum_unpack(row->public_handle);

	*details = (struct audit_details){.reason = ""};
	(void)snprintf(
	    details->what, sizeof(details->what), "%s", audit_describe(row->opcode, row->response));
	if (!audit_names_actor(row->opcode) && quorum.value != 0)
		(void)snprintf(details->subject, sizeof(details->subject), "%s=%u",
		    quorum_service_name(quorum.service), quorum.value);
	else if (!audit_names_actor(row->opcode))
		(void)snprintf(details->subject, sizeof(details->subject), "%s", row->username);
	if (row->response == AUDIT_QUORUM_REFUSED)
		details->reason = "the approval was missing or invalid";
	if (audit_key_of(row) != 0) {
		key_reference_text(audit_key_of(row), details->key);
		return store_key_label(reader->store, row->cluster_id, audit_key_of(row),
		    details->label, &details->is_backup_label, err);
	}
	if (row->opcode != AUDIT_LOGIN)
		return 0;
	(void)snprintf(
	    details->what, sizeof(details->what), "login as %s", user_role_name(row->role));
	if (row->response == AUDIT_SUCCESS)
		return 0;
	details->reason = "no such user";
	return strcmp(row->username, REDACTED) == 0
		   ? 0
		   : explain_login(reader, row, &details->reason, err);
}

void audit_reader_done(struct audit_reader *reader)
{
	for (size_t i = 0; i < reader->n_histories; i++) {
		free(reader->histories[i].rows);
		free(reader->histories[i].events);
	}
	free(reader->histories);
}
