/* Maps localhsm errors to the PKCS #11 return codes of Luna's client library. */
#include "luna/object/object.h"

#include <stdarg.h>

static const struct luna_return returns[] = {
#define RETURN(name, number) {"CKR_" #name, number},
#include "localhsm/luna-returns.def"
#undef RETURN
};

static const struct {
	enum error_code error;
	enum luna_code code;
} errors[] = {
    {ERR_LUNA_MISSING, LUNA_CKR_TOKEN_NOT_PRESENT},
    {ERR_LUNA_ZEROIZED, LUNA_CKR_TOKEN_NOT_PRESENT},
    {ERR_LUNA_UNREACHABLE, LUNA_CKR_DEVICE_ERROR},
    {ERR_LUNA_PIN, LUNA_CKR_PIN_INCORRECT},
    {ERR_LUNA_LOCKED, LUNA_CKR_PIN_LOCKED},
    {ERR_LUNA_NO_ROLE, LUNA_CKR_USER_PIN_NOT_INITIALIZED},
    {ERR_LUNA_PIN_LENGTH, LUNA_CKR_PIN_LEN_RANGE},
    {ERR_DATA_LENGTH, LUNA_CKR_DATA_LEN_RANGE},
    {ERR_DECRYPTION, LUNA_CKR_ENCRYPTED_DATA_INVALID},
    {ERR_SIGNATURE, LUNA_CKR_SIGNATURE_INVALID},
    {ERR_KEY_NUMBERS, LUNA_CKR_ATTRIBUTE_VALUE_INVALID},
    {ERR_DERIVE, LUNA_CKR_MECHANISM_PARAM_INVALID},
};

int luna_refuse(struct error *err, enum luna_code code, const char *format, ...)
{
	char reason[ERROR_TEXT_MAX];
	va_list list;

	va_start(list, format);
	sentence_vprint(reason, sizeof(reason), format, list);
	va_end(list);
	return error_classify(err, error_raise(err, ERR_LUNA_REFUSED, returns[code].name, reason),
	    CAUSE_NONE, (int)code);
}

const struct luna_return *luna_return_of(const struct error *err)
{
	for (size_t i = 0; i < ARRAY_LENGTH(errors); i++) {
		if (errors[i].error == err->code)
			return &returns[errors[i].code];
	}
	return err->code == ERR_LUNA_REFUSED ? &returns[err->number] : NULL;
}
