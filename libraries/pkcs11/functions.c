/*
 * This file defines the exported PKCS #11 functions that manage the library, its slots, and its
 * sessions.
 */
#include "libraries/pkcs11/call.h"
#include "libraries/pkcs11/mechanism.h"
#include "libraries/pkcs11/slot-id.h"
#include "libraries/pkcs11/watch.h"

/*
 * Validates the arguments of C_Initialize. Returns NULL if they are valid. Otherwise, returns an
 * error message and sets *code to the PKCS #11 return code.
 */
static const char *check_init_args(const CK_C_INITIALIZE_ARGS *args, CK_RV *code)
{
	*code = CKR_ARGUMENTS_BAD;
	if (!args)
		return NULL;
	if (args->pReserved)
		return "pReserved is not NULL" FIX "Set it to NULL";
	if (!args->CreateMutex && !args->DestroyMutex && !args->LockMutex && !args->UnlockMutex)
		return NULL;
	if (!args->CreateMutex || !args->DestroyMutex || !args->LockMutex || !args->UnlockMutex)
		return "Only some of the mutex functions are set" FIX
		       "Set all four mutex functions, or none of them";
	*code = CKR_CANT_LOCK;
	return args->flags & CKF_OS_LOCKING_OK
		   ? NULL
		   : "The library can't use the application's mutex functions" FIX
		     "Set CKF_OS_LOCKING_OK";
}

static struct result initialize(const CK_C_INITIALIZE_ARGS *args, bool is_initialized)
{
	CK_RV code = CKR_OK;
	const char *problem = check_init_args(args, &code);

	if (problem && !is_initialized) {
		application_close(&module.application);
		application_ensure_log(&module.application);
	}
	if (problem)
		return refuse(code, "%s", problem);
	if (is_initialized)
		return refuse(CKR_CRYPTOKI_ALREADY_INITIALIZED,
		    "The library is already initialized" FIX
		    "Call C_Initialize only once in each process. You can also ignore this return "
		    "code, as most language bindings do");
	watch_initialize();
	return module_open();
}

EXPORTED_CALL C_Initialize(void *args)
{
	struct error err = ERROR_INIT;
	int rc = crypto_context_start(&err);
	void *before = crypto_context_enter();
	bool is_initialized = call_lock(CALL_EXCLUSIVE);
	struct result result = rc == 0
				   ? initialize(args, is_initialized)
				   : with_code(refuse_error(&err),
					 rc == ERR_MEMORY ? CKR_HOST_MEMORY : CKR_GENERAL_ERROR);

	if (is_ok(result) || is_initialized)
		return call_leave(__func__, before, result);
	/* Log the failure first, because module_close() also closes the log. */
	log_return(__func__, result);
	if (rc == 0)
		module_close();
	call_unlock(before);
	return result_code(result);
}

static struct result finalize(bool is_initialized, const void *reserved)
{
	/*
	 * Some language bindings call C_Finalize several times and ignore the result, so don't log
	 * a repeated call as an error.
	 */
	if (!is_initialized)
		return refuse_harmless(
		    CKR_CRYPTOKI_NOT_INITIALIZED, "The library is not initialized in this process");
	if (reserved)
		return refuse(CKR_ARGUMENTS_BAD, "pReserved is not NULL" FIX "Set it to NULL");
	module_close();
	return RESULT_OK;
}

EXPORTED_CALL C_Finalize(void *reserved)
{
	void *before;
	CK_RV code;

	/*
	 * If OpenSSL has already shut down, we can't clean up. Report success anyway, because the
	 * resources are released when the process exits.
	 */
	if (crypto_context_is_gone())
		return CKR_OK;
	before = crypto_context_enter();
	code = call_leave(__func__, before, finalize(call_lock(CALL_EXCLUSIVE), reserved));
	if (code == CKR_OK)
		crypto_context_end();
	return code;
}

static struct result get_info(CK_INFO *info)
{
	if (!info)
		return refuse_null("pInfo");
	*info = (CK_INFO){
	    .cryptokiVersion = {2, 40}, .libraryVersion = {SDK_VERSION_MAJOR, SDK_VERSION_MINOR}};
	slot_fill_text(info->manufacturerID, sizeof(info->manufacturerID), "CloudHSM");
	slot_fill_text(
	    info->libraryDescription, sizeof(info->libraryDescription), "CloudHSM PKCS#11");
	return RESULT_OK;
}

EXPORTED_CALL C_GetInfo(CK_INFO *info)
{
	WITH_MODULE(get_info(info));
}

/* Slot and token management functions. */

static struct result list_slots(CK_SLOT_ID *list, CK_ULONG *count)
{
	struct result result = count ? output_length(module.application.n_clusters, list, count)
				     : refuse_null("pulCount");

	for (size_t i = 0; is_ok(result) && list && i < module.application.n_clusters; i++)
		list[i] = slot_id(i);
	return result;
}

EXPORTED_CALL C_GetSlotList(unsigned char token_present UNUSED, CK_SLOT_ID *list, CK_ULONG *count)
{
	WITH_TOKENS(list_slots(list, count));
}

static struct result get_slot_info(CK_SLOT_ID id, CK_SLOT_INFO *info)
{
	size_t slot = 0;
	struct result result = slot_find(id, &slot);

	if (is_ok(result) && !info)
		result = refuse_null("pInfo");
	return is_ok(result) ? slot_info(info) : result;
}

EXPORTED_CALL C_GetSlotInfo(CK_SLOT_ID id, CK_SLOT_INFO *info)
{
	WITH_MODULE(get_slot_info(id, info));
}

static struct result get_token_info(CK_SLOT_ID id, CK_TOKEN_INFO *info)
{
	size_t slot = 0;
	struct result result = slot_find(id, &slot);

	if (is_ok(result) && !info)
		result = refuse_null("pInfo");
	return is_ok(result) ? slot_token_info(slot, info) : result;
}

EXPORTED_CALL C_GetTokenInfo(CK_SLOT_ID id, CK_TOKEN_INFO *info)
{
	WITH_TOKENS(get_token_info(id, info));
}

static struct result list_mechanisms(CK_SLOT_ID id, CK_MECHANISM_TYPE *list, CK_ULONG *count)
{
	size_t slot = 0, n = 0;
	struct result result = slot_find(id, &slot);

	while (mechanism_at(n))
		n++;
	if (is_ok(result))
		result = count ? output_length(n, list, count) : refuse_null("pulCount");
	for (size_t i = 0; is_ok(result) && list && i < n; i++)
		list[i] = mechanism_at(i)->type;
	return result;
}

EXPORTED_CALL C_GetMechanismList(CK_SLOT_ID id, CK_MECHANISM_TYPE *list, CK_ULONG *count)
{
	WITH_MODULE(list_mechanisms(id, list, count));
}

static struct result get_mechanism_info(
    CK_SLOT_ID id, CK_MECHANISM_TYPE type, CK_MECHANISM_INFO *info)
{
	const struct mechanism *mechanism = mechanism_listed(type);
	size_t slot = 0;
	struct result result = slot_find(id, &slot);

	if (!is_ok(result) || !info)
		return !is_ok(result) ? result : refuse_null("pInfo");
	if (!mechanism)
		return mechanism_refuse(type, 0);
	*info = (CK_MECHANISM_INFO){mechanism->min, mechanism->max, mechanism->flags};
	return RESULT_OK;
}

EXPORTED_CALL C_GetMechanismInfo(CK_SLOT_ID id, CK_MECHANISM_TYPE type, CK_MECHANISM_INFO *info)
{
	WITH_MODULE(get_mechanism_info(id, type, info));
}

/* Session management functions. */

EXPORTED_CALL C_OpenSession(
    CK_SLOT_ID id, CK_FLAGS flags, void *application, CK_NOTIFY notify, CK_SESSION_HANDLE *session)
{
	WITH_TOKENS(application || notify
			? refuse(CKR_ARGUMENTS_BAD,
			      "CloudHSM does not support session callbacks" FIX
			      "Pass NULL for pApplication and Notify. For pkcs11-provider, set "
			      "pkcs11-module-quirks = no-session-callbacks")
			: session_open(id, flags, session));
}

/*
 * Implements C_CloseSession.
 *
 * Sessions and logins are lost when the estate is reopened. We count an invalid handle as an
 * attempt to close one of those lost sessions. Closing the last session normally logs the user out,
 * so when no lost sessions remain, we also clear the record of lost logins.
 */
static struct result close_session(CK_SESSION_HANDLE handle)
{
	struct session *session = NULL;
	struct result result = session_find(handle, &session);

	if (is_ok(result)) {
		risk_track_session(&module.application, handle, RISK_RELEASED);
		session_close(session);
	} else if (module.lost_logins != 0 && --module.n_lost == 0) {
		module.lost_logins = 0;
	}
	return result;
}

EXPORTED_CALL C_CloseSession(CK_SESSION_HANDLE session)
{
	if (crypto_context_is_gone())
		return CKR_OK;
	WITH_TOKENS(close_session(session));
}

static struct result close_all_sessions(CK_SLOT_ID id)
{
	size_t slot = 0;
	struct result result = slot_find(id, &slot);

	if (is_ok(result))
		session_close_all(slot);
	return result;
}

EXPORTED_CALL C_CloseAllSessions(CK_SLOT_ID id)
{
	if (crypto_context_is_gone())
		return CKR_OK;
	WITH_MODULE(close_all_sessions(id));
}

EXPORTED_CALL C_GetSessionInfo(CK_SESSION_HANDLE session, CK_SESSION_INFO *info)
{
	WITH_SESSION(session, info ? session_info(s, info) : refuse_null("pInfo"));
}

EXPORTED_CALL C_Login(
    CK_SESSION_HANDLE session, CK_USER_TYPE type, unsigned char *pin, CK_ULONG len)
{
	WITH_SESSION(session, session_login(s, type, pin, len));
}

EXPORTED_CALL C_Logout(CK_SESSION_HANDLE session)
{
	if (crypto_context_is_gone())
		return CKR_OK;
	WITH_SESSION(session, session_logout(s));
}

/* On AWS, random numbers come from an HSM, so this call fails if no HSM is reachable. */
static struct result generate_random(
    const struct session *session, unsigned char *data, CK_ULONG len)
{
	const struct error *lost = &module.application.clusters[session->slot].error;
	struct error err = ERROR_INIT;

	if (lost->code != 0)
		return refuse_error(lost);
	return ports_random(&module.application.host.ports, data, len, &err) == 0
		   ? RESULT_OK
		   : refuse_error(&err);
}

EXPORTED_CALL C_GenerateRandom(CK_SESSION_HANDLE session, unsigned char *data, CK_ULONG len)
{
	WITH_REQUEST(
	    session, data || len == 0 ? generate_random(s, data, len) : refuse_null("RandomData"));
}
