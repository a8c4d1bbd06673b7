/* This file logs failures, and maps each internal error to a PKCS #11 return code. */
#include "libraries/pkcs11/result.h"

#include "base/hints.h"
#include "base/ports.h"
#include "libraries/pkcs11/binding.h"
#include "libraries/pkcs11/handle.h"
#include "libraries/pkcs11/names.h"
#include "localhsm/application-report.h"
#include "localhsm/config.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The cause of this thread's most recent failure. The error's hint contains the advice for the
 * user.
 */
static thread_local struct {
	struct error cause;
	bool is_harmless;
	/* The function that reported the failure, and its return code. NULL after a later call. */
	const char *call;
	CK_RV code;
} latest;

/* Maps internal errors to PKCS #11 return codes. Unlisted errors map to CKR_FUNCTION_FAILED. */
static const struct {
	enum error_code error;
	CK_RV code;
} translations[] = {
    {ERR_MEMORY, CKR_HOST_MEMORY},
    {ERR_CREDENTIALS, CKR_PIN_INCORRECT},
    {ERR_USER_LOCKED, CKR_PIN_INCORRECT},
    {ERR_MFA_REQUIRED, CKR_PIN_INCORRECT},
    {ERR_ALREADY_LOGGED_IN, CKR_USER_ALREADY_LOGGED_IN},
    {ERR_NOT_LOGGED_IN, CKR_USER_NOT_LOGGED_IN},
    {ERR_USER_REQUIRED, CKR_USER_NOT_LOGGED_IN},
    {ERR_CRYPTO_USER_REQUIRED, CKR_USER_NOT_LOGGED_IN},
    {ERR_HSM_DISCONNECTED, CKR_DEVICE_ERROR},
    {ERR_ANSWER_LOST, CKR_DEVICE_ERROR},
    {ERR_DATABASE_CONNECT, CKR_DEVICE_ERROR},
    {ERR_DATABASE_FULL, CKR_DEVICE_ERROR},
    {ERR_DATABASE_LOST, CKR_DEVICE_ERROR},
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

CK_RV result_code_for_error(const struct error *err)
{
	application_note_result(&module.application, (int)err->code);
	for (size_t i = 0; i < ARRAY_LENGTH(translations); i++) {
		if (translations[i].error == err->code)
			return translations[i].code;
	}
	return CKR_FUNCTION_FAILED;
}

/*
 * Writes a line to the log. If no log is open, errors go to standard error instead, so that the
 * user can still see why a call failed.
 */
static void write_line(const char *text, const char *joint, const char *fix)
{
	if (module.application.host.log)
		ports_log(&module.application.host.ports,
		    latest.is_harmless ? LOG_LEVEL_INFO : LOG_LEVEL_ERROR, LOG_MODULE, "%s%s%s",
		    text, joint, fix);
	else if (!latest.is_harmless)
		(void)fprintf(stderr, LOG_MODULE ": %s%s%s\n", text, joint, fix);
}

static void record_cause(const struct error *cause, bool is_harmless)
{
	latest.cause = *cause;
	latest.is_harmless = is_harmless;
	latest.call = NULL;
	write_line(cause->text, cause->hint[0] != '\0' ? error_joint(cause) : "", cause->hint);
}

static PRINTF_LIKE(2, 0) void format_cause(bool is_harmless, const char *format, va_list args)
{
	char message[ERROR_TEXT_MAX + ERROR_HINT_MAX], *fix;
	struct error cause;

	(void)vsnprintf(message, sizeof(message), format, args);
	fix = strrchr(message, FIX[0]);
	if (fix)
		*fix++ = '\0';
	error_raise(&cause, ERR_LAB, message);
	error_set_hint(&cause, fix ? fix : "");
	/*
	 * The advice might tell the user to run configure-pkcs11, but that tool can't edit every
	 * configuration file. Adapt the advice to the file that is in use.
	 */
	if (hint_names_tool(&cause))
		application_fit_hint(&module.application, &cause);
	record_cause(&cause, is_harmless);
}

void log_cause(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	format_cause(false, format, args);
	va_end(args);
}

void log_harmless_cause(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	format_cause(true, format, args);
	va_end(args);
}

bool cause_is_harmless(void)
{
	return latest.is_harmless;
}

struct error *cause_save(void)
{
	struct error *copy = malloc(sizeof(*copy));

	if (copy)
		*copy = latest.cause;
	return copy;
}

void cause_restore(const struct error *cause)
{
	latest.cause = *cause;
	latest.is_harmless = false;
}

void log_error(const struct error *err)
{
	struct error fitted = *err;

	application_advise(CONFIG_PKCS11, &fitted);
	/*
	 * When a login fails, the error's own hint explains why. Append that hint to the general
	 * advice.
	 */
	if (err->code == ERR_CREDENTIALS && err->hint[0] != '\0') {
		error_add_hint(&fitted, ". ");
		error_add_hint_of(&fitted, err);
	}
	application_fit_hint(&module.application, &fitted);
	record_cause(&fitted, false);
}

/*
 * Returns true for errors that usually result from an earlier failure. For example, if a test fails
 * before it logs out, later tests get CKR_USER_ALREADY_LOGGED_IN. Cleanup code often
 * fails too, because it runs before the setup has finished.
 */
static bool is_secondary(const char *name, CK_RV code)
{
	if (strcmp(name, "C_Logout") == 0 || strcmp(name, "C_FindObjectsFinal") == 0 ||
	    (strcmp(name, "C_DestroyObject") == 0 && code == CKR_OBJECT_HANDLE_INVALID))
		return true;
	return code == CKR_USER_ALREADY_LOGGED_IN || code == CKR_CRYPTOKI_ALREADY_INITIALIZED ||
	       code == CKR_SESSION_HANDLE_INVALID || code == CKR_OPERATION_ACTIVE ||
	       code == CKR_OPERATION_NOT_INITIALIZED;
}

void log_return(const char *name, struct result result)
{
	const CK_RV code = result_code(result);
	char line[128];

	if (code == CKR_OK) {
		ports_log(&module.application.host.ports, LOG_LEVEL_DEBUG, LOG_MODULE,
		    "%s returned 0x%08lx", name, code);
		return;
	}
	(void)snprintf(line, sizeof(line), "%s failed, returning 0x%08lx", name, code);
	write_line(line, "", "");
	if (latest.is_harmless)
		return;
	latest.call = name;
	latest.code = code;
	application_report_error(&module.application,
	    &(struct failed_call){name, return_code_name(code).text, is_secondary(name, code)},
	    &latest.cause);
}

void log_success(const char *name)
{
	if (latest.call && strcmp(latest.call, name) == 0)
		application_withdraw_error(&module.application,
		    &(struct failed_call){
			.name = name, .result = return_code_name(latest.code).text},
		    &latest.cause);
	latest.call = NULL;
}

struct result refuse_handle(CK_RV code, uint64_t object)
{
	return refuse(code,
	    "The handle 0x%" PRIx64
	    " doesn't refer to an object that the current user can access" FIX
	    "Log in, and get handles from C_FindObjects instead of storing them, because a handle "
	    "is valid only until C_Finalize. Note that a key without CKA_TOKEN is destroyed when "
	    "its session closes",
	    handle_for_log(object));
}

#define NOT_PERMITTED "Key 0x%" PRIx64 " does not permit this operation, because its %s is false"

struct result refuse_key(const struct error *err, uint64_t handle, CK_ATTRIBUTE_TYPE usage)
{
	if (err->code == ERR_KEY_NOT_SINGLE)
		return refuse_handle(result_code_for_error(err), handle);
	if (err->code != ERR_KEY_NOT_PERMITTED)
		return refuse_error(err);
	if (binding_find() == BINDING_SUNPKCS11)
		return refuse(result_code_for_error(err),
		    NOT_PERMITTED FIX
		    "Add 'attributes(*,CLASS,*) = { %s = true }' to SunPKCS11's configuration, and "
		    "create the key again. Replace CLASS with CKO_SECRET_KEY, CKO_PRIVATE_KEY, or "
		    "CKO_PUBLIC_KEY. For a token key, you can also change the attribute with "
		    "cloudhsm-cli key set-attribute",
		    handle_for_log(handle), attribute_name(usage).text, attribute_name(usage).text);
	return refuse(result_code_for_error(err),
	    NOT_PERMITTED FIX
	    "Create the key with %s true. On CloudHSM, most usage attributes default to false. For "
	    "a token key, you can also change the attribute with cloudhsm-cli key set-attribute",
	    handle_for_log(handle), attribute_name(usage).text, attribute_name(usage).text);
}

struct result refuse_if_strict(enum leniency_id leniency, CK_RV code)
{
	struct error err = ERROR_INIT;

	return leniency_check(leniency, &err) == 0 ? RESULT_OK
						   : with_code(refuse_error(&err), code);
}
