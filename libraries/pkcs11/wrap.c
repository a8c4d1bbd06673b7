/* This file implements C_WrapKey and C_UnwrapKey. */
#include "libraries/pkcs11/template.h"

#include "libraries/pkcs11/gcm-advice.h"
#include "libraries/pkcs11/mechanism.h"
#include "localhsm/config.h"

#include <string.h>

/*
 * The application's output buffers for C_WrapKey. If the wrapped key doesn't fit in 'out', we
 * cancel the operation. Otherwise, localhsm would record the key as exported even though the
 * application never received it.
 */
struct wrap_output {
	unsigned char *out, *iv;
	CK_ULONG *out_len;
	struct result result;
};

static int copy_wrapped_key(void *context, const struct wrapped_key *wrapped, struct error *err)
{
	struct wrap_output *output = context;

	output->result =
	    output_copy(wrapped->data.data, wrapped->data.len, output->out, output->out_len);
	if (!is_ok(output->result) || !output->out)
		return error_raise(err, ERR_INTERRUPTED);
	if (output->iv)
		memcpy(output->iv, wrapped->iv, WRAP_IV_LEN);
	return 0;
}

/*
 * Converts an internal wrapping error to a PKCS #11 error. The internal error doesn't say whether
 * the wrapping key or the key being wrapped is at fault, so we look up the keys to find out.
 */
static struct result refuse_wrapping(const struct session *session, CK_OBJECT_HANDLE wrapping,
    CK_OBJECT_HANDLE key, const struct error *err)
{
	enum key_class class = KEY_CLASS_SECRET;

	switch ((int)err->code) {
	case ERR_KEY_NOT_SINGLE:
		return object_class(session, wrapping, &class)
			   ? refuse_handle(CKR_KEY_HANDLE_INVALID, key)
			   : refuse_handle(CKR_WRAPPING_KEY_HANDLE_INVALID, wrapping);
	case ERR_KEY_TYPE_MISMATCH:
		return object_class(session, key, &class) && class == KEY_CLASS_PUBLIC
			   ? refuse(CKR_KEY_NOT_WRAPPABLE,
				 "A public key can't be wrapped" FIX
				 "Read it with C_GetAttributeValue instead")
			   : with_code(refuse_error(err), CKR_WRAPPING_KEY_TYPE_INCONSISTENT);
	default:
		return refuse_key(err, wrapping, CKA_WRAP);
	}
}

/*
 * Looks up a wrapping mechanism. The client configuration can map the standard CKM_AES_KEY_WRAP to
 * one of CloudHSM's three padding variants.
 */
static const struct mechanism *find_wrapping(const struct session *session, CK_MECHANISM_TYPE type)
{
	static const CK_MECHANISM_TYPE mapped[] = {
	    [AES_KEY_WRAP_NO_PAD] = CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD,
	    [AES_KEY_WRAP_PKCS5_PAD] = CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD,
	    [AES_KEY_WRAP_ZERO_PAD] = CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD};
	enum aes_key_wrap mapping;

	if (type == CKM_AES_KEY_WRAP &&
	    config_aes_key_wrap(module.application.host.config, session->slot, &mapping))
		type = mapped[mapping];
	return mechanism_find(type, USE_WRAP);
}

struct result wrap_key(struct session *session, const CK_MECHANISM *given,
    CK_OBJECT_HANDLE wrapping, CK_OBJECT_HANDLE key, unsigned char *out, CK_ULONG *out_len)
{
	const struct mechanism *mechanism = find_wrapping(session, given->mechanism);
	struct wrap_output output = {.result = RESULT_OK};
	const struct wrap_keeper keeper = {copy_wrapped_key, &output};
	struct wrapped_key wrapped = WRAPPED_KEY_INIT;
	struct wrap_parameters parameters;
	struct error err = ERROR_INIT;
	struct result result;
	int rc;

	if (!mechanism)
		return mechanism_refuse(given->mechanism, USE_WRAP);
	output.out = out;
	output.out_len = out_len;
	result = parameter_wrap(mechanism, given, true, &parameters, &output.iv);
	if (!is_ok(result))
		return result;
	rc = key_wrap(session_connection(session), &parameters, KEY_HANDLE(key),
	    KEY_HANDLE(wrapping), NULL, &keeper, &wrapped, &err);
	wrapped_key_done(&wrapped);
	if (rc == ERR_INTERRUPTED)
		return output.result;
	return rc == 0 ? RESULT_OK : refuse_wrapping(session, wrapping, key, &err);
}

static struct result unwrap(struct session *session, const struct wrap_parameters *parameters,
    CK_OBJECT_HANDLE unwrapping, const unsigned char *wrapped, CK_ULONG wrapped_len,
    const struct template *template, CK_OBJECT_HANDLE *key)
{
	struct error err = ERROR_INIT;
	struct key_view view;
	int rc = key_unwrap(session_connection(session), parameters, KEY_HANDLE(unwrapping),
	    template->type, template->class, &template->key_template, wrapped, wrapped_len, NULL,
	    &view, &err);

	if (rc == ERR_UNWRAP_FAILED && parameters->mechanism == WRAP_AES_GCM &&
	    gcm_iv_is_zero(parameters->iv))
		return gcm_refuse_zero_iv(&err);
	/* The wrapped RSA key is too short, so the template isn't at fault. */
	if (rc == ERR_KEY_SIZE && err.number != 0)
		return with_code(refuse_error(&err), CKR_WRAPPED_KEY_INVALID);
	switch (rc) {
	case ERR_KEY_NOT_SINGLE:
		return refuse_handle(CKR_UNWRAPPING_KEY_HANDLE_INVALID, unwrapping);
	case ERR_KEY_TYPE_MISMATCH:
		return with_code(refuse_error(&err), CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT);
	case ERR_KEY_NOT_PERMITTED:
		return refuse_key(&err, unwrapping, CKA_UNWRAP);
	default:
		return make_finish_key(session, template, rc, &view, &err, key);
	}
}

struct result unwrap_key(struct session *session, const CK_MECHANISM *given,
    CK_OBJECT_HANDLE unwrapping, const unsigned char *wrapped, CK_ULONG wrapped_len,
    const struct raw_template *raw, CK_OBJECT_HANDLE *key)
{
	const struct mechanism *mechanism = find_wrapping(session, given->mechanism);
	enum key_class class = KEY_CLASS_SECRET;
	enum key_type type = KEY_AES;
	struct wrap_parameters parameters;
	struct template template;
	struct result result;
	unsigned char *iv;

	if (!mechanism)
		return mechanism_refuse(given->mechanism, USE_WRAP);
	result = make_check_session(session);
	if (is_ok(result))
		result = parameter_wrap(mechanism, given, false, &parameters, &iv);
	if (is_ok(result))
		result = template_read_kind(raw, &type, &class);
	if (is_ok(result) && (class == KEY_CLASS_PUBLIC || type == KEY_ML_DSA))
		result = refuse_value(
		    "Only secret keys and RSA or EC private keys can be unwrapped" FIX
		    "Check CKA_CLASS and CKA_KEY_TYPE. To import a public key, use C_CreateObject");
	if (!is_ok(result))
		return result;
	result = template_read(raw, ORIGIN_UNWRAPPED, type, class, &template);
	if (is_ok(result))
		result =
		    unwrap(session, &parameters, unwrapping, wrapped, wrapped_len, &template, key);
	template_done(&template);
	return result;
}
