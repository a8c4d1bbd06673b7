/* The functions that are about the library, its slots and sessions. */
#include "libraries/pkcs11/call.h"
#include "libraries/pkcs11/mechanism.h"
#include "libraries/pkcs11/slot-id.h"

/* The module */

static CK_RV check_arguments(const CK_C_INITIALIZE_ARGS *args)
{
	bool has_callbacks;

	if (!args)
		return CKR_OK;
	if (args->pReserved)
		return CKR_ARGUMENTS_BAD;
	has_callbacks =
	    args->CreateMutex || args->DestroyMutex || args->LockMutex || args->UnlockMutex;
	if (has_callbacks &&
	    (!args->CreateMutex || !args->DestroyMutex || !args->LockMutex || !args->UnlockMutex))
		return CKR_ARGUMENTS_BAD;
	return has_callbacks && (args->flags & CKF_OS_LOCKING_OK) == 0 ? CKR_CANT_LOCK : CKR_OK;
}

EXPORTED_CALL C_Initialize(void *args)
{
	struct error err = ERROR_INIT;
	CK_RV code = check_arguments(args);
	void *before;

	if (code != CKR_OK)
		return code;
	if (crypto_context_start(&err) != 0)
		return CKR_HOST_MEMORY;
	before = crypto_context_enter();
	if (call_enter(CALL_EXCLUSIVE) == CKR_OK)
		return call_leave(__func__, before, CKR_CRYPTOKI_ALREADY_INITIALIZED);
	return call_leave(__func__, before, module_open());
}

static CK_RV finalize(const void *reserved)
{
	if (reserved)
		return CKR_ARGUMENTS_BAD;
	module_close();
	return CKR_OK;
}

EXPORTED_CALL C_Finalize(void *reserved)
{
	void *before = crypto_context_enter();
	CK_RV code = call_enter(CALL_EXCLUSIVE);

	code = call_leave(__func__, before, code == CKR_OK ? finalize(reserved) : code);
	if (code == CKR_OK)
		crypto_context_end();
	return code;
}

static CK_RV get_info(CK_INFO *info)
{
	if (!info)
		return CKR_ARGUMENTS_BAD;
	*info = (CK_INFO){.cryptokiVersion = {2, 40}, .libraryVersion = {5, 18}};
	fill_text(info->manufacturerID, sizeof(info->manufacturerID), "CloudHSM");
	fill_text(info->libraryDescription, sizeof(info->libraryDescription), "CloudHSM PKCS#11");
	return CKR_OK;
}

EXPORTED_CALL C_GetInfo(CK_INFO *info)
{
	WITH_MODULE(get_info(info));
}

/* Slots */

static CK_RV list_slots(CK_SLOT_ID *list, CK_ULONG *count)
{
	CK_ULONG room;

	if (!count)
		return CKR_ARGUMENTS_BAD;
	room = *count;
	*count = (CK_ULONG)module.application.n_clusters;
	if (!list)
		return CKR_OK;
	if (room < module.application.n_clusters)
		return CKR_BUFFER_TOO_SMALL;
	for (size_t i = 0; i < module.application.n_clusters; i++)
		list[i] = slot_id(i);
	return CKR_OK;
}

EXPORTED_CALL C_GetSlotList(unsigned char token_present UNUSED, CK_SLOT_ID *list, CK_ULONG *count)
{
	WITH_TOKENS(list_slots(list, count));
}

static CK_RV get_slot_info(CK_SLOT_ID id, CK_SLOT_INFO *info)
{
	size_t slot = 0;
	CK_RV code = slot_find(id, &slot);

	if (code == CKR_OK && !info)
		code = CKR_ARGUMENTS_BAD;
	return code == CKR_OK ? slot_info(info) : code;
}

EXPORTED_CALL C_GetSlotInfo(CK_SLOT_ID id, CK_SLOT_INFO *info)
{
	WITH_MODULE(get_slot_info(id, info));
}

static CK_RV get_token_info(CK_SLOT_ID id, CK_TOKEN_INFO *info)
{
	size_t slot = 0;
	CK_RV code = slot_find(id, &slot);

	if (code == CKR_OK && !info)
		code = CKR_ARGUMENTS_BAD;
	return code == CKR_OK ? slot_token_info(slot, info) : code;
}

EXPORTED_CALL C_GetTokenInfo(CK_SLOT_ID id, CK_TOKEN_INFO *info)
{
	WITH_TOKENS(get_token_info(id, info));
}

static CK_RV list_mechanisms(CK_SLOT_ID id, CK_MECHANISM_TYPE *list, CK_ULONG *count)
{
	size_t slot = 0, n = 0;
	CK_RV code = slot_find(id, &slot);
	CK_ULONG room;

	if (code != CKR_OK || !count)
		return code != CKR_OK ? code : CKR_ARGUMENTS_BAD;
	while (mechanism_at(n))
		n++;
	room = *count;
	*count = (CK_ULONG)n;
	if (list && room < n)
		return CKR_BUFFER_TOO_SMALL;
	for (size_t i = 0; list && i < n; i++)
		list[i] = mechanism_at(i)->type;
	return CKR_OK;
}

EXPORTED_CALL C_GetMechanismList(CK_SLOT_ID id, CK_MECHANISM_TYPE *list, CK_ULONG *count)
{
	WITH_MODULE(list_mechanisms(id, list, count));
}

static CK_RV get_mechanism_info(CK_SLOT_ID id, CK_MECHANISM_TYPE type, CK_MECHANISM_INFO *info)
{
	const struct mechanism *mechanism = mechanism_listed(type);
	size_t slot = 0;
	CK_RV code = slot_find(id, &slot);

	if (code != CKR_OK || !info)
		return code != CKR_OK ? code : CKR_ARGUMENTS_BAD;
	if (!mechanism)
		return CKR_MECHANISM_INVALID;
	*info = (CK_MECHANISM_INFO){mechanism->min, mechanism->max, mechanism->flags};
	return CKR_OK;
}

EXPORTED_CALL C_GetMechanismInfo(CK_SLOT_ID id, CK_MECHANISM_TYPE type, CK_MECHANISM_INFO *info)
{
	WITH_MODULE(get_mechanism_info(id, type, info));
}

/* Sessions */

EXPORTED_CALL C_OpenSession(
    CK_SLOT_ID id, CK_FLAGS flags, void *application, CK_NOTIFY notify, CK_SESSION_HANDLE *session)
{
	WITH_TOKENS(application || notify || !session ? CKR_ARGUMENTS_BAD
						      : session_open(id, flags, session));
}

static CK_RV close_session(struct session *session)
{
	session_close(session);
	return CKR_OK;
}

EXPORTED_CALL C_CloseSession(CK_SESSION_HANDLE session)
{
	WITH_SESSION(session, close_session(s));
}

static CK_RV close_all_sessions(CK_SLOT_ID id)
{
	size_t slot = 0;
	CK_RV code = slot_find(id, &slot);

	if (code == CKR_OK)
		session_close_all(slot);
	return code;
}

EXPORTED_CALL C_CloseAllSessions(CK_SLOT_ID id)
{
	WITH_MODULE(close_all_sessions(id));
}

EXPORTED_CALL C_GetSessionInfo(CK_SESSION_HANDLE session, CK_SESSION_INFO *info)
{
	WITH_SESSION(session, info ? session_info(s, info) : CKR_ARGUMENTS_BAD);
}

EXPORTED_CALL C_Login(
    CK_SESSION_HANDLE session, CK_USER_TYPE type, unsigned char *pin, CK_ULONG len)
{
	WITH_SESSION(session, session_login(s, type, pin, len));
}

EXPORTED_CALL C_Logout(CK_SESSION_HANDLE session)
{
	WITH_SESSION(session, session_logout(s));
}

/* Random numbers */

/* They are an HSM's: without one there are none. */
static CK_RV make_random(const struct session *session, unsigned char *data, CK_ULONG len)
{
	const struct error *lost = &module.application.clusters[session->slot].error;
	struct error err = ERROR_INIT;

	if (lost->code != 0)
		return code_of(lost);
	return ports_random(&module.application.host.ports, data, len, &err) == 0 ? CKR_OK
										  : code_of(&err);
}

EXPORTED_CALL C_GenerateRandom(CK_SESSION_HANDLE session, unsigned char *data, CK_ULONG len)
{
	WITH_SESSION(session, data || len == 0 ? make_random(s, data, len) : CKR_ARGUMENTS_BAD);
}
