/* What an application is told of each error: see the table. All else is CKR_FUNCTION_FAILED. */
#include "libraries/pkcs11/module.h"

#include "base/ports.h"

static const struct {
	enum error_code error;
	CK_RV code;
} codes[] = {
    {ERR_MEMORY, CKR_HOST_MEMORY},
    {ERR_CREDENTIALS, CKR_PIN_INCORRECT},
    {ERR_USER_LOCKED, CKR_PIN_INCORRECT},
    {ERR_MFA_REQUIRED, CKR_PIN_INCORRECT},
    {ERR_ALREADY_LOGGED_IN, CKR_USER_ALREADY_LOGGED_IN},
    {ERR_NOT_LOGGED_IN, CKR_USER_NOT_LOGGED_IN},
    {ERR_USER_REQUIRED, CKR_USER_NOT_LOGGED_IN},
    {ERR_CRYPTO_USER_REQUIRED, CKR_USER_NOT_LOGGED_IN},
    {ERR_HSM_DISCONNECTED, CKR_DEVICE_ERROR},
    {ERR_KEY_NOT_SINGLE, CKR_KEY_HANDLE_INVALID},
    {ERR_KEY_NOT_PERMITTED, CKR_KEY_FUNCTION_NOT_PERMITTED},
    {ERR_KEY_TYPE_MISMATCH, CKR_KEY_TYPE_INCONSISTENT},
    {ERR_KEY_LIMIT, CKR_DEVICE_MEMORY},
    {ERR_DATA_LENGTH, CKR_DATA_LEN_RANGE},
    {ERR_SIGNATURE, CKR_SIGNATURE_INVALID},
    {ERR_KEY_NOT_DESTROYABLE, CKR_ACTION_PROHIBITED},
    {ERR_KEY_NOT_MODIFIABLE, CKR_ACTION_PROHIBITED},
    {ERR_KEY_NOT_EXTRACTABLE, CKR_KEY_UNEXTRACTABLE},
    {ERR_WRAP_TRUSTED, CKR_KEY_NOT_WRAPPABLE},
    {ERR_WRAP_TEMPLATE, CKR_KEY_HANDLE_INVALID},
    {ERR_UNWRAP_TEMPLATE, CKR_TEMPLATE_INCONSISTENT},
    {ERR_WRAP_TOO_LARGE, CKR_KEY_SIZE_RANGE},
    {ERR_WRAP_LENGTH, CKR_KEY_SIZE_RANGE},
    {ERR_WRAP_SHORT, CKR_KEY_SIZE_RANGE},
    {ERR_UNWRAP_FAILED, CKR_WRAPPED_KEY_INVALID},
    {ERR_DECRYPTION, CKR_ENCRYPTED_DATA_INVALID},
    {ERR_DERIVE, CKR_MECHANISM_PARAM_INVALID},
    {ERR_SALT_LENGTH, CKR_MECHANISM_PARAM_INVALID},
    {ERR_LIBRARY, CKR_MECHANISM_INVALID},
};

CK_RV code_of(const struct error *err)
{
	ports_log(
	    &module.application.host.ports, LOG_LEVEL_ERROR, "cloudhsm_pkcs11", "%s", err->text);
	application_note_result(&module.application, (int)err->code);
	for (size_t i = 0; i < ARRAY_LENGTH(codes); i++) {
		if (codes[i].error == err->code)
			return codes[i].code;
	}
	return CKR_FUNCTION_FAILED;
}

void log_return(const char *name, CK_RV code)
{
	ports_log(&module.application.host.ports,
	    code == CKR_OK ? LOG_LEVEL_DEBUG : LOG_LEVEL_ERROR, "cloudhsm_pkcs11",
	    "%s returned 0x%08lx", name, code);
}
