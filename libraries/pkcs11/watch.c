/* This file observes how an application uses the library, and tells 'localhsm run' about mistakes.
 */
#include "libraries/pkcs11/watch.h"

#include "base/names.h"
#include "base/text.h"
#include "libraries/pkcs11/binding.h"
#include "localhsm/application-report.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

/*
 * localhsm responds so quickly that threads which share a session without a lock rarely collide. We
 * therefore pause in the first few Init calls that take a session over from another thread. The
 * pause is longer than the 5 ms after which Python switches threads.
 */
#define PAUSE_MS 10
#define PAUSES_MAX 20
/* A child process may detect the fork from this many errors, if it then calls C_Initialize. */
#define FORK_PROBES_MAX 2

#define LABEL_FIX                                                                                  \
	"If the application selects its token by label, configure it with this label. Some "       \
	"manuals still say \"cavium\", which was the label in Client SDK 3."

static struct {
	unsigned n_pauses;
	unsigned n_fork_failures;
	pid_t failing_process; /* The process whose calls 'n_fork_failures' counts, or 0. */
	bool has_reported_handle, has_reported_collision;
	/* The handles of the sessions that were open in the parent process. */
	CK_SESSION_HANDLE inherited[SESSIONS_MAX];
	size_t n_inherited;
	bool has_opened_session;
	char label_note[256]; /* The reported note about the token's label, or "". */
} watch;

#define IS_ONE_OF(name, ...)                                                                       \
	text_is_among((name), (const char *const[]){__VA_ARGS__, NULL}, SIZE_MAX)

/* A failed cleanup call does no harm. A child process often inherits its parent's destructors. */
static bool is_cleanup(const char *name)
{
	return IS_ONE_OF(name, "C_Finalize", "C_CloseAllSessions", "C_CloseSession", "C_Logout",
	    "C_DestroyObject");
}

static bool starts_operation(const char *name)
{
	return IS_ONE_OF(name, "C_SignInit", "C_VerifyInit", "C_EncryptInit", "C_DecryptInit",
	    "C_DigestInit", "C_FindObjectsInit");
}

static void count_request(const char *name)
{
	if (IS_ONE_OF(name, "C_SignInit", "C_VerifyInit", "C_EncryptInit", "C_DecryptInit",
		"C_DigestInit", "C_WrapKey", "C_GenerateRandom"))
		risk_count_request(&module.application, RISK_REQUEST_USE);
	else if (IS_ONE_OF(name, "C_GenerateKey", "C_GenerateKeyPair", "C_CreateObject",
		     "C_UnwrapKey", "C_DeriveKey"))
		risk_count_request(&module.application, RISK_REQUEST_CREATE);
	else if (IS_ONE_OF(name, "C_FindObjectsInit", "C_GetAttributeValue", "C_SetAttributeValue",
		     "C_DestroyObject"))
		risk_count_request(&module.application, RISK_REQUEST_MANAGE);
}

void watch_call(const char *name, CK_RV code)
{
	if (code == CKR_OK) {
		log_success(name);
		count_request(name);
	} else if (code == CKR_CRYPTOKI_NOT_INITIALIZED && module.is_open && !is_cleanup(name)) {
		if (watch.failing_process != getpid()) {
			watch.failing_process = getpid();
			watch.n_fork_failures = 0;
			risk_report(&module.application, RISK_USE_AFTER_FORK);
		}
		watch.n_fork_failures++;
	}
}

void watch_initialize(void)
{
	if (!risk_is_watched(&module.application) || !module.is_open)
		return;
	if (watch.failing_process == getpid() && watch.n_fork_failures <= FORK_PROBES_MAX)
		risk_withdraw(&module.application, RISK_USE_AFTER_FORK);
	watch.failing_process = 0;
	watch.n_inherited = 0;
	for (size_t i = 0; i < SESSIONS_MAX; i++) {
		if (module.sessions[i].is_open)
			watch.inherited[watch.n_inherited++] = session_handle(&module.sessions[i]);
	}
}

static void check_inherited_handle(CK_SESSION_HANDLE handle)
{
	for (size_t i = 0; i < watch.n_inherited && !watch.has_reported_handle; i++) {
		watch.has_reported_handle = watch.inherited[i] == handle;
		if (watch.has_reported_handle)
			risk_report(&module.application, RISK_USE_AFTER_FORK);
	}
}

/*
 * Returns true if the session was open when another session logged out. A newer session counts too,
 * if the session that logged in is still open, because the application keeps it open for the login.
 */
static bool relied_on_login(const struct session *session)
{
	for (size_t i = 0; i < SESSIONS_MAX && !session->lost_login; i++) {
		const struct session *other = &module.sessions[i];

		if (other->slot == session->slot && other->lost_login && other->has_logged_in)
			return !session->has_logged_out;
	}
	return session->lost_login;
}

static void watch_failure(const char *name, const struct session *session, CK_RV code)
{
	if (code == CKR_OPERATION_ACTIVE && starts_operation(name) && session->thread != gettid() &&
	    !watch.has_reported_collision) {
		watch.has_reported_collision = true;
		risk_report(&module.application, RISK_SHARED_SESSION);
	}
	if (session->is_open && connection_role(session_connection(session)) == ROLE_NONE &&
	    (code == CKR_USER_NOT_LOGGED_IN || code == CKR_OBJECT_HANDLE_INVALID ||
		code == CKR_KEY_HANDLE_INVALID || code == CKR_FUNCTION_FAILED))
		risk_count_missing_login(&module.application, relied_on_login(session));
}

/* Records which thread started an operation, and returns true if the thread should pause. */
static bool watch_operation(struct session *session)
{
	const pid_t previous = session->thread;

	session->thread = gettid();
	if (previous == 0 || previous == session->thread || watch.has_reported_collision ||
	    watch.n_pauses == PAUSES_MAX)
		return false;
	watch.n_pauses++;
	return risk_applies(RISK_SHARED_SESSION);
}

bool watch_session_call(
    const char *name, CK_SESSION_HANDLE handle, struct session *session, CK_RV code)
{
	if (is_cleanup(name))
		return false;
	if (code == CKR_SESSION_HANDLE_INVALID)
		check_inherited_handle(handle);
	if (!session || !session->is_open)
		return false;
	if (code != CKR_OK) {
		watch_failure(name, session, code);
		return false;
	}
	risk_track_session(&module.application, handle, RISK_USED);
	return starts_operation(name) && watch_operation(session);
}

void watch_pause(void)
{
	(void)nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, NULL);
}

void watch_token_label(const char *label)
{
	if (!risk_is_watched(&module.application) || watch.has_opened_session ||
	    watch.label_note[0] != '\0')
		return;
	(void)snprintf(watch.label_note, sizeof(watch.label_note),
	    "%.64s read the PKCS #11 token's label, which is \"%s\", and never opened a session.",
	    program_invocation_short_name, label);
	(void)application_report_note(&module.application, watch.label_note, LABEL_FIX);
}

void watch_new_session(CK_SESSION_HANDLE handle)
{
	if (!watch.has_opened_session && watch.label_note[0] != '\0')
		application_withdraw_note(&module.application, watch.label_note, LABEL_FIX);
	if (risk_is_watched(&module.application) && binding_find() == BINDING_SUNPKCS11)
		risk_advise_for_sunpkcs11();
	watch.has_opened_session = true;
	risk_track_session(&module.application, handle, RISK_CREATED);
}

void watch_search(
    const struct session *session, const CK_ATTRIBUTE *template, CK_ULONG count, const char *label)
{
	struct bytes search = BYTES_INIT;

	if (!risk_is_watched(&module.application) || session->n_found == 0)
		return;
	bytes_append_u64(&search, session->slot);
	for (CK_ULONG i = 0; i < count; i++) {
		bytes_append_u64(&search, template[i].type);
		bytes_append_blob(&search, template[i].pValue, template[i].ulValueLen);
	}
	bytes_append(&search, session->found, session->n_found * sizeof(*session->found));
	if (!bytes_failed(&search))
		risk_count_search(
		    &module.application, names_hash(bytes_text(&search), search.len), label);
	bytes_done(&search);
}

void watch_login(struct session *session)
{
	if (!risk_is_watched(&module.application))
		return;
	for (size_t i = 0; i < SESSIONS_MAX; i++) {
		struct session *other = &module.sessions[i];

		if (other->slot == session->slot)
			other->has_logged_in = other->has_logged_out = other->lost_login = false;
	}
	session->has_logged_in = true;
	risk_count_login(&module.application, session_connection(session));
}

void watch_logout(const struct session *session)
{
	if (!risk_is_watched(&module.application))
		return;
	for (size_t i = 0; i < SESSIONS_MAX; i++) {
		struct session *other = &module.sessions[i];

		if (other->is_open && other->slot == session->slot) {
			other->has_logged_out = other == session;
			other->lost_login = other != session;
		}
	}
	risk_count_logout(&module.application, session_connection(session), false);
}
