/* This file implements the locking and logging that surround each exported PKCS #11 function. */
#include "libraries/pkcs11/call.h"

#include "base/text.h"
#include "libraries/pkcs11/certificate-store.h"
#include "libraries/pkcs11/names.h"
#include "libraries/pkcs11/watch.h"
#include "localhsm/client-trial.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

/* The type of operation that this thread's current call has sent to an HSM, or NULL. */
static thread_local const char *requested_kind;

/*
 * Locks the library's mutex and refreshes the connections to the clusters. An unreachable HSM is
 * not an error here, because some PKCS #11 functions work without an HSM.
 */
static struct result refresh(enum call_kind kind)
{
	struct application *application = &module.application;
	struct error err = ERROR_INIT;
	int rc = kind == CALL_REQUEST ? application_enter(application, &err)
				      : application_resume(application, &err);

	if (rc == 0 || application->n_clusters > 0)
		return RESULT_OK;
	return with_code(
	    refuse_error(&err), err.code == ERR_MEMORY ? CKR_HOST_MEMORY : CKR_DEVICE_ERROR);
}

/*
 * Acquires the library's read-write lock, which must be taken before the mutex. Returns true if the
 * library is initialized in this process.
 */
static bool begin(enum call_kind kind)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, module_init);
	if (kind == CALL_EXCLUSIVE)
		application_begin_exclusive(&module.application);
	else
		application_begin(&module.application);
	return module.is_open && !module.application.is_inherited;
}

bool call_lock(enum call_kind kind)
{
	bool is_initialized = begin(kind);

	application_lock(&module.application);
	return is_initialized;
}

struct result call_enter(enum call_kind kind)
{
	bool is_initialized = begin(kind), is_gone = crypto_context_is_gone();

	if (is_initialized && !is_gone && (kind == CALL_REQUEST || kind == CALL_CONTINUATION))
		return refresh(kind);
	application_lock(&module.application);
	if (is_gone)
		return refuse(CKR_GENERAL_ERROR, CRYPTO_CONTEXT_GONE);
	if (is_initialized)
		return RESULT_OK;
	if (module.is_open)
		return refuse(CKR_CRYPTOKI_NOT_INITIALIZED,
		    "The library was initialized in a parent process, before fork()" FIX
		    "In the child process, call C_Initialize and log in again");
	return refuse(CKR_CRYPTOKI_NOT_INITIALIZED,
	    "The library is not initialized" FIX "Call C_Initialize, and check its return code");
}

struct result call_request(
    const struct session *session, struct operation *operation, const char *kind)
{
	struct connection *connection = session_connection(session);
	struct error err = ERROR_INIT;

	/* Without a login, only certificates can be used. An inactive operation sends nothing. */
	if ((connection_role(connection) == ROLE_NONE && !certificate_store_is_enabled(session)) ||
	    (operation && !operation->mechanism))
		return RESULT_OK;
	if (connection_request(connection, &err) == 0 &&
	    (!operation || connection_trial_operation(connection, kind, &err) == 0)) {
		requested_kind = kind;
		return RESULT_OK;
	}
	if (operation)
		operation_end(operation);
	if (err.code == ERR_THROTTLED)
		log_cause("Received error from the server. Error: This operation is already in "
			  "progress. Internal error code: 0x000000BB");
	return refuse_error(&err);
}

void call_unlock(void *before)
{
	application_unlock(&module.application);
	application_end(&module.application);
	crypto_context_leave(before);
}

/*
 * Returns true if a failed call shows that the application can't do its work. Cleaning up
 * doesn't count, and neither do routine results or the later calls of a failed operation.
 */
static bool is_failed_work(const char *name, CK_RV code)
{
	static const char *const chores[] = {"C_Initialize", "C_Finalize", "C_CloseSession",
	    "C_CloseAllSessions", "C_Logout", "C_DestroyObject"};

	if (text_is_among(name, chores, ARRAY_LENGTH(chores)))
		return false;
	return code != CKR_OK && code != CKR_SIGNATURE_INVALID && code != CKR_BUFFER_TOO_SMALL &&
	       code != CKR_ATTRIBUTE_TYPE_INVALID && code != CKR_ATTRIBUTE_SENSITIVE &&
	       code != CKR_OPERATION_NOT_INITIALIZED && !cause_is_harmless();
}

static void tell_drill(const char *name, CK_RV code)
{
	const struct ports *ports = &module.application.host.ports;
	char failure[128];

	if (requested_kind && !strstr(name, "Update") &&
	    (code == CKR_OK || code == CKR_SIGNATURE_INVALID))
		trial_note_completed(ports, requested_kind);
	requested_kind = NULL;
	if (code == CKR_OK && strcmp(name, "C_OpenSession") == 0)
		trial_note(ports, EVENT_SESSION, NULL);
	if (code == CKR_OK && strcmp(name, "C_GenerateRandom") == 0)
		trial_note(ports, EVENT_RANDOM, NULL);
	(void)snprintf(failure, sizeof(failure), "%s from %s", return_code_name(code).text, name);
	trial_end_call(ports, name, is_failed_work(name, code) ? failure : NULL);
}

CK_RV call_leave(const char *name, void *before, struct result result)
{
	if (!is_ok(result) || (module.is_open && module.logs_all))
		log_return(name, result);
	if (module.application.host.ports.trial)
		tell_drill(name, result_code(result));
	if (risk_is_watched(&module.application))
		watch_call(name, result_code(result));
	call_unlock(before);
	return result_code(result);
}

CK_RV call_leave_session(const char *name, void *before, CK_SESSION_HANDLE handle,
    struct session *session, struct result result)
{
	const bool should_pause = risk_is_watched(&module.application) &&
				  watch_session_call(name, handle, session, result_code(result));
	const CK_RV code = call_leave(name, before, result);

	if (should_pause)
		watch_pause();
	return code;
}
