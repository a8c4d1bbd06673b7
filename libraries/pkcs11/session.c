/* This file manages PKCS #11 sessions, and the login that all sessions of a slot share. */
#include "libraries/pkcs11/module.h"

#include "base/secret.h"
#include "libraries/pkcs11/handle.h"
#include "libraries/pkcs11/slot-id.h"
#include "libraries/pkcs11/watch.h"
#include "localhsm/client.h"

#include <stdlib.h>
#include <string.h>

#define GENERATION_SHIFT 16
/*
 * Maximum number of session keys to delete in one transaction. The limit keeps other writers from
 * being blocked for long.
 */
#define DELETE_BATCH_MAX 256

struct owned_key {
	struct hash_link link; /* Link in module.owned_keys, which is indexed by object ID. */
	TAILQ_ENTRY(owned_key) in_session;
	struct session *session;
};

void operation_end(struct operation *operation)
{
	key_use_free(operation->use);
	cipher_free(operation->cipher);
	digest_free(operation->digest);
	free(operation->refusal_cause);
	free(operation->deferred);
	*operation = (struct operation){.mechanism = NULL};
}

CK_SESSION_HANDLE session_handle(const struct session *session)
{
	return (CK_SESSION_HANDLE)session->generation << GENERATION_SHIFT |
	       (CK_SESSION_HANDLE)(session - module.sessions + 1);
}

struct result session_find(CK_SESSION_HANDLE handle, struct session **session)
{
	CK_SESSION_HANDLE index = (handle & ((1U << GENERATION_SHIFT) - 1)) - 1;

	if (index >= SESSIONS_MAX || !module.sessions[index].is_open ||
	    session_handle(&module.sessions[index]) != handle)
		return refuse(CKR_SESSION_HANDLE_INVALID,
		    "No open session has the handle 0x%lx" FIX
		    "Open a new session with C_OpenSession. Session handles become invalid after "
		    "C_Finalize or fork(). Loading a snapshot or losing the database connection "
		    "also closes all sessions",
		    handle);
	*session = &module.sessions[index];
	return RESULT_OK;
}

struct connection *session_connection(const struct session *session)
{
	return module.application.clusters[session->slot].connection;
}

struct result session_open(CK_SLOT_ID id, CK_FLAGS flags, CK_SESSION_HANDLE *handle)
{
	size_t slot = 0;
	struct result result = handle ? slot_find(id, &slot) : refuse_null("phSession");

	if (!is_ok(result))
		return result;
	if ((flags & CKF_SERIAL_SESSION) == 0)
		return refuse(CKR_SESSION_PARALLEL_NOT_SUPPORTED,
		    "Parallel sessions are not supported" FIX
		    "Include CKF_SERIAL_SESSION in the flags");
	if (!hash_table_reserve(&module.open))
		return refuse_memory();
	for (; module.first_free < SESSIONS_MAX; module.first_free++) {
		struct session *session = &module.sessions[module.first_free];

		if (session->is_open || session->n_calls > 0)
			continue;
		*session = (struct session){.is_open = true,
		    .is_rw = (flags & CKF_RW_SESSION) != 0,
		    .generation = (uint16_t)(session->generation + 1),
		    .slot = slot};
		TAILQ_INIT(&session->owned_keys);
		hash_table_add(&module.open, &session->link, slot);
		*handle = session_handle(session);
		watch_new_session(*handle);
		return RESULT_OK;
	}
	return refuse(CKR_SESSION_COUNT,
	    "The application has reached the limit of %d open sessions" FIX
	    "Close unused sessions with C_CloseSession",
	    SESSIONS_MAX);
}

static void disown(struct owned_key *key)
{
	hash_table_remove(&module.owned_keys, &key->link);
	TAILQ_REMOVE(&key->session->owned_keys, key, in_session);
	free(key);
}

void session_disown(size_t slot, uint64_t handle)
{
	struct hash_link *link = hash_table_find(&module.owned_keys, handle);

	while (link && HASH_ITEM(link, struct owned_key, link)->session->slot != slot)
		link = hash_table_find_next(link);
	if (!link)
		return;
	risk_track_key(&module.application, module.application.clusters[slot].connection, handle,
	    RISK_RELEASED);
	disown(HASH_ITEM(link, struct owned_key, link));
}

struct result session_own(struct session *session, uint64_t handle)
{
	struct owned_key *key =
	    hash_table_reserve(&module.owned_keys) ? malloc(sizeof(*key)) : NULL;

	if (!key)
		return refuse_memory();
	/*
	 * The hash table might still contain an older session key with the same ID, if that key was
	 * lost when its HSM failed. Remove the stale entry first.
	 */
	session_disown(session->slot, handle);
	key->session = session;
	hash_table_add(&module.owned_keys, &key->link, handle);
	TAILQ_INSERT_TAIL(&session->owned_keys, key, in_session);
	risk_track_key(&module.application, session_connection(session), handle, RISK_CREATED);
	return RESULT_OK;
}

/*
 * Removes a batch of the oldest keys from the session's list, and stores their IDs in 'handles'.
 * Returns the number of keys removed.
 */
static size_t remove_key_batch(struct session *session, uint64_t handles[DELETE_BATCH_MAX])
{
	struct owned_key *key = TAILQ_FIRST(&session->owned_keys), *next;
	size_t count = 0;

	for (; key && count < DELETE_BATCH_MAX; key = next) {
		next = TAILQ_NEXT(key, in_session);
		handles[count++] = key->link.hash;
		handle_forget(session->slot, key->link.hash);
		risk_track_key(
		    &module.application, session_connection(session), key->link.hash, RISK_DROPPED);
		disown(key);
	}
	return count;
}

static void forget_keys(struct session *session)
{
	uint64_t handles[DELETE_BATCH_MAX];

	while (!TAILQ_EMPTY(&session->owned_keys))
		(void)remove_key_batch(session, handles);
}

static void destroy_keys(struct session *session)
{
	uint64_t handles[DELETE_BATCH_MAX];

	while (!TAILQ_EMPTY(&session->owned_keys)) {
		struct error ignored = ERROR_INIT;
		const size_t count = remove_key_batch(session, handles);

		cache_clear();
		if (key_end_session_keys(session_connection(session), handles, count, &ignored) !=
		    0)
			error_clear(&ignored);
	}
}

/* Frees the state of a closed session, and makes its structure available again. */
static void release(struct session *session)
{
	const size_t number = (size_t)(session - module.sessions);

	operation_end(&session->sign);
	operation_end(&session->verify);
	operation_end(&session->digest);
	operation_end(&session->encrypt);
	operation_end(&session->decrypt);
	free(session->found);
	*session = (struct session){.generation = session->generation, .slot = session->slot};
	if (number < module.first_free)
		module.first_free = number;
}

void session_drop(struct session *session)
{
	risk_track_session(&module.application, session_handle(session), RISK_DROPPED);
	forget_keys(session);
	hash_table_remove(&module.open, &session->link);
	session->is_open = false;
	if (session->n_calls == 0)
		release(session);
}

struct result session_begin_call(CK_SESSION_HANDLE handle, struct session **session)
{
	const struct result result = session_find(handle, session);

	if (is_ok(result))
		(*session)->n_calls++;
	return result;
}

struct result session_end_call(struct session *session, struct result result)
{
	session->n_calls--;
	if (session->is_open)
		return result;
	destroy_keys(session);
	if (session->n_calls == 0)
		release(session);
	/* A success must be reported, because the call may have created or deleted a token key. */
	if (is_ok(result))
		return result;
	return refuse(CKR_SESSION_CLOSED, "Another thread closed the session during this call" FIX
					  "Close a session only after its calls have returned");
}

/* Closing the last session of a slot also logs the user out. */
void session_close(struct session *session)
{
	struct error ignored = ERROR_INIT;
	struct connection *connection;

	if (!session->is_open)
		return;
	destroy_keys(session);
	session_drop(session);
	if (hash_table_find(&module.open, session->slot))
		return;
	module.application.clusters[session->slot].expects_login = false;
	connection = session_connection(session);
	if (connection_role(connection) == ROLE_NONE)
		return;
	risk_count_logout(&module.application, connection, true);
	if (client_logout(connection, &ignored) != 0)
		(void)refuse_error(&ignored);
}

void session_close_all(size_t slot)
{
	module.lost_logins &= ~SLOT_BIT(slot);
	for (size_t i = 0; i < SESSIONS_MAX; i++) {
		if (module.sessions[i].slot == slot)
			session_close(&module.sessions[i]);
	}
}

struct result session_info(const struct session *session, CK_SESSION_INFO *info)
{
	bool is_user = connection_role(session_connection(session)) != ROLE_NONE;

	*info = (CK_SESSION_INFO){.slotID = slot_id(session->slot),
	    .flags = CKF_SERIAL_SESSION | (session->is_rw ? CKF_RW_SESSION : 0)};
	if (session->is_rw)
		info->state = is_user ? CKS_RW_USER_FUNCTIONS : CKS_RW_PUBLIC_SESSION;
	else
		info->state = is_user ? CKS_RO_USER_FUNCTIONS : CKS_RO_PUBLIC_SESSION;
	return RESULT_OK;
}

/* A drill masks the password even if the login is refused before an HSM checks the password. */
static void offer_password(const unsigned char *pin, CK_ULONG len)
{
	const unsigned char *colon = memchr(pin, ':', len);
	const size_t start = colon ? (size_t)(colon + 1 - pin) : 0;
	struct secret password = SECRET_INIT;

	if (secret_set(&password, pin + start, len - start) == 0)
		ports_offer_password(&module.application.host.ports, &password);
	secret_done(&password);
}

struct result session_login(
    struct session *session, CK_USER_TYPE type, const unsigned char *pin, CK_ULONG len)
{
	struct connection *connection = session_connection(session);
	struct secret text = SECRET_INIT;
	struct error err = ERROR_INIT;
	int rc;

	if (pin && module.application.host.ports.trial)
		offer_password(pin, len);
	if (type != CKU_USER)
		return refuse(CKR_USER_TYPE_INVALID,
		    "userType is %lu, but CloudHSM supports only CKU_USER. It has no security "
		    "officer (SO) role" FIX
		    "Log in as a crypto user with CKU_USER. For admin tasks, use cloudhsm-cli",
		    type);
	if (connection_role(connection) != ROLE_NONE)
		return refuse(CKR_USER_ALREADY_LOGGED_IN,
		    "A user is already logged in, and all sessions of a slot share one login" FIX
		    "Log in only once, or call C_Logout first. In a test suite, an earlier test "
		    "may have failed before it closed its session");
	if (!pin)
		return refuse_null("pPin");
	if (secret_set(&text, pin, len) != 0)
		return refuse_memory();
	cache_clear();
	rc = application_login(connection, secret_text(&text), &err);
	module.application.clusters[session->slot].expects_login |= rc == 0;
	if (rc == 0) {
		module.lost_logins &= ~SLOT_BIT(session->slot);
		watch_login(session);
	}
	secret_done(&text);
	return rc == 0 ? RESULT_OK : refuse_error(&err);
}

struct result session_logout(const struct session *session)
{
	struct error err = ERROR_INIT;

	module.application.clusters[session->slot].expects_login = false;
	module.lost_logins &= ~SLOT_BIT(session->slot);
	if (connection_role(session_connection(session)) == ROLE_NONE)
		return refuse(CKR_USER_NOT_LOGGED_IN,
		    "No user is logged in" FIX
		    "Call C_Logout only once, because it logs out all sessions of the slot");
	watch_logout(session);
	cache_clear();
	/* Logging out destroys all session keys of the slot, so stop tracking them. */
	for (size_t i = 0; i < SESSIONS_MAX; i++) {
		if (module.sessions[i].slot == session->slot)
			forget_keys(&module.sessions[i]);
	}
	return client_logout(session_connection(session), &err) == 0 ? RESULT_OK
								     : refuse_error(&err);
}
