/* Keys leave the HSM under a wrapping key, and come in by unwrapping. */
#include "libraries/pkcs11/template.h"

#include "libraries/pkcs11/mechanism.h"
#include "localhsm/config.h"

#include <string.h>

/* Where the wrapped key goes: what does not fit has not left the HSM. */
struct room {
	unsigned char *out, *iv;
	CK_ULONG *out_len;
	CK_RV code;
};

static int keep(void *context, const struct wrapped_key *wrapped, struct error *err)
{
	struct room *room = context;

	room->code = give(wrapped->data.data, wrapped->data.len, room->out, room->out_len);
	if (room->code != CKR_OK || !room->out)
		return error_raise(err, ERR_INTERRUPTED);
	if (room->iv)
		memcpy(room->iv, wrapped->iv, WRAP_IV_LEN);
	return 0;
}

/* The engine names the error and not the key, of which there are two. */
static CK_RV code_of_wrapping(const struct session *session, CK_OBJECT_HANDLE wrapping,
    CK_OBJECT_HANDLE key, const struct error *err)
{
	enum key_class class = KEY_CLASS_SECRET;
	CK_RV code = code_of(err);

	switch ((int)err->code) {
	case ERR_KEY_NOT_SINGLE:
		return object_class(session, wrapping, &class) == CKR_OK
			   ? CKR_KEY_HANDLE_INVALID
			   : CKR_WRAPPING_KEY_HANDLE_INVALID;
	case ERR_KEY_TYPE_MISMATCH:
		return object_class(session, key, &class) == CKR_OK && class == KEY_CLASS_PUBLIC
			   ? CKR_KEY_NOT_WRAPPABLE
			   : CKR_WRAPPING_KEY_TYPE_INCONSISTENT;
	default:
		return code;
	}
}

/* The standard's mechanism is what the configuration says: the HSM has three ways to pad. */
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

CK_RV wrap_key(struct session *session, const CK_MECHANISM *given, CK_OBJECT_HANDLE wrapping,
    CK_OBJECT_HANDLE key, unsigned char *out, CK_ULONG *out_len)
{
	const struct mechanism *mechanism = find_wrapping(session, given->mechanism);
	struct room room = {.code = CKR_OK};
	const struct wrap_keeper keeper = {keep, &room};
	struct wrapped_key wrapped = WRAPPED_KEY_INIT;
	struct wrap_parameters parameters;
	struct error err = ERROR_INIT;
	CK_RV code;
	int rc;

	if (!mechanism)
		return CKR_MECHANISM_INVALID;
	room.out = out;
	room.out_len = out_len;
	code = parameter_wrap(mechanism, given, true, &parameters, &room.iv);
	if (code != CKR_OK)
		return code;
	rc = key_wrap(session_connection(session), &parameters, KEY_HANDLE(key),
	    KEY_HANDLE(wrapping), NULL, &keeper, &wrapped, &err);
	wrapped_key_done(&wrapped);
	if (rc == ERR_INTERRUPTED)
		return room.code;
	return rc == 0 ? CKR_OK : code_of_wrapping(session, wrapping, key, &err);
}

static CK_RV code_of_unwrapping(const struct error *err, CK_RV code)
{
	switch ((int)err->code) {
	case ERR_KEY_NOT_SINGLE:
		return CKR_UNWRAPPING_KEY_HANDLE_INVALID;
	case ERR_KEY_TYPE_MISMATCH:
		return CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT;
	default:
		return code;
	}
}

CK_RV unwrap_key(struct session *session, const CK_MECHANISM *given, CK_OBJECT_HANDLE unwrapping,
    const unsigned char *wrapped, CK_ULONG wrapped_len, const struct wanted *wanted,
    CK_OBJECT_HANDLE *key)
{
	const struct mechanism *mechanism = find_wrapping(session, given->mechanism);
	enum key_class class = KEY_CLASS_SECRET;
	enum key_type type = KEY_AES;
	struct wrap_parameters parameters;
	struct error err = ERROR_INIT;
	struct template template;
	struct key_view view;
	unsigned char *iv;
	CK_RV code = make_check_session(session);
	int rc;

	if (!mechanism)
		return CKR_MECHANISM_INVALID;
	if (code == CKR_OK)
		code = parameter_wrap(mechanism, given, false, &parameters, &iv);
	if (code == CKR_OK)
		code = template_kind(wanted, &type, &class);
	if (code == CKR_OK && (class == KEY_CLASS_PUBLIC || type == KEY_ML_DSA))
		code = CKR_ATTRIBUTE_VALUE_INVALID;
	if (code != CKR_OK)
		return code;
	code = template_read(wanted, MADE_UNWRAPPED, type, class, &template);
	if (code == CKR_OK) {
		rc = key_unwrap(session_connection(session), &parameters, KEY_HANDLE(unwrapping),
		    type, class, &template.engine, wrapped, wrapped_len, NULL, &view, &err);
		code = make_answer(session, &template, rc, &view, &err, key);
		if (rc != 0)
			code = code_of_unwrapping(&err, code);
	}
	template_done(&template);
	return code;
}
