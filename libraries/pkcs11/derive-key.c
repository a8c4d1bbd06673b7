/* Keys that are derived: from an agreement on a curve, or with a counter. */
#include "libraries/pkcs11/template.h"

#include "base/bytes.h"
#include "libraries/pkcs11/attribute.h"
#include "libraries/pkcs11/mechanism.h"
#include "localhsm/config.h"
#include "localhsm/derive.h"

#include <string.h>

static const struct {
	CK_ULONG kdf;
	enum hash_function hash;
} kdfs[] = {
    {CKD_CLOUDHSM_X963_SHA1_KDF, HASH_SHA1},
    {CKD_CLOUDHSM_X963_SHA224_KDF, HASH_SHA224},
    {CKD_CLOUDHSM_X963_SHA256_KDF, HASH_SHA256},
    {CKD_CLOUDHSM_X963_SHA384_KDF, HASH_SHA384},
    {CKD_CLOUDHSM_X963_SHA512_KDF, HASH_SHA512},
};

static CK_RV read_ecdh(
    const struct session *session, const CK_MECHANISM *given, struct derive_parameters *parameters)
{
	CK_ECDH1_DERIVE_PARAMS ecdh;

	if (!given->pParameter || given->ulParameterLen != sizeof(ecdh))
		return CKR_MECHANISM_PARAM_INVALID;
	memcpy(&ecdh, given->pParameter, sizeof(ecdh));
	if (!ecdh.pPublicData || ecdh.ulPublicDataLen == 0 ||
	    (ecdh.ulSharedDataLen > 0 && !ecdh.pSharedData))
		return CKR_MECHANISM_PARAM_INVALID;
	parameters->mechanism = DERIVE_ECDH;
	parameters->shared_info = ecdh.pSharedData;
	parameters->shared_info_len = ecdh.ulSharedDataLen;
	parameters->point = ecdh.pPublicData;
	parameters->point_len = ecdh.ulPublicDataLen;
	if (ecdh.kdf == CKD_NULL)
		return config_ecdh_without_kdf(module.application.host.config, session->slot)
			   ? CKR_OK
			   : CKR_MECHANISM_PARAM_INVALID;
	for (size_t i = 0; i < ARRAY_LENGTH(kdfs); i++) {
		if (kdfs[i].kdf == ecdh.kdf) {
			parameters->has_kdf = true;
			parameters->hash = kdfs[i].hash;
			return CKR_OK;
		}
	}
	return CKR_MECHANISM_PARAM_INVALID;
}

/* What a counter KDF is fed with. */
struct fields {
	struct bytes before, after;
	bool has_counter;
	unsigned counter_bits;
	uint64_t length_bits; /* of the key */
};

static struct bytes *place_of(struct fields *fields)
{
	return fields->has_counter ? &fields->after : &fields->before;
}

static void append_wide(struct bytes *out, uint64_t value, CK_ULONG bits)
{
	for (CK_ULONG shift = bits; shift > 0; shift -= 8)
		bytes_append_u8(out, (uint8_t)(value >> (shift - 8)));
}

/* The structure of CloudHSM has the width alone; that of PKCS #11 3.0 a flag before it. */
static bool read_width(const CK_PRF_DATA_PARAM *field, CK_ULONG *width)
{
	CK_ULONG words[2];

	if (!field->pValue ||
	    (field->ulValueLen != sizeof(words[0]) && field->ulValueLen != sizeof(words)))
		return false;
	memcpy(words, field->pValue, field->ulValueLen);
	*width = words[field->ulValueLen / sizeof(words[0]) - 1];
	return *width >= 8 && *width <= 64 && *width % 8 == 0;
}

static CK_RV take_counter(const CK_PRF_DATA_PARAM *field, struct fields *fields)
{
	CK_ULONG width = 0;

	if (fields->has_counter || !read_width(field, &width) || width > 32)
		return CKR_MECHANISM_PARAM_INVALID;
	fields->has_counter = true;
	fields->counter_bits = (unsigned)width;
	return CKR_OK;
}

static CK_RV take_length(const CK_PRF_DATA_PARAM *field, struct fields *fields)
{
	CK_SP800_108_DKM_LENGTH_FORMAT format;

	if (!field->pValue || field->ulValueLen != sizeof(format))
		return CKR_MECHANISM_PARAM_INVALID;
	memcpy(&format, field->pValue, sizeof(format));
	if (format.dkmLengthMethod != SP800_108_DKM_LENGTH_SUM_OF_KEYS ||
	    format.ulWidthInBits < 8 || format.ulWidthInBits > 64 || format.ulWidthInBits % 8 != 0)
		return CKR_MECHANISM_PARAM_INVALID;
	append_wide(place_of(fields), fields->length_bits, format.ulWidthInBits);
	return CKR_OK;
}

static CK_RV take_bytes(const CK_PRF_DATA_PARAM *field, struct fields *fields)
{
	if (!field->pValue && field->ulValueLen > 0)
		return CKR_MECHANISM_PARAM_INVALID;
	bytes_append(place_of(fields), field->pValue, field->ulValueLen);
	return CKR_OK;
}

/* Each field where it stands. */
static CK_RV take_in_order(const CK_PRF_DATA_PARAM *list, CK_ULONG count, struct fields *fields)
{
	CK_RV code = CKR_OK;

	for (CK_ULONG i = 0; i < count && code == CKR_OK; i++) {
		switch (list[i].type) {
		case CK_SP800_108_ITERATION_VARIABLE:
			code = take_counter(&list[i], fields);
			break;
		case CK_SP800_108_DKM_LENGTH:
			code = take_length(&list[i], fields);
			break;
		case CK_SP800_108_BYTE_ARRAY:
		case SP800_108_BYTE_ARRAY:
			code = take_bytes(&list[i], fields);
			break;
		default:
			code = CKR_MECHANISM_PARAM_INVALID;
		}
	}
	return code;
}

static const CK_PRF_DATA_PARAM *find_field(
    const CK_PRF_DATA_PARAM *list, CK_ULONG count, CK_PRF_DATA_TYPE type)
{
	for (CK_ULONG i = 0; i < count; i++) {
		if (list[i].type == type)
			return &list[i];
	}
	return NULL;
}

/* The older form, whose fields have their places: counter ‖ label ‖ 00 ‖ context ‖ length. */
static CK_RV take_by_name(const CK_PRF_DATA_PARAM *list, CK_ULONG count, struct fields *fields)
{
	const CK_PRF_DATA_PARAM *counter = find_field(list, count, SP800_108_COUNTER_FORMAT);
	const CK_PRF_DATA_PARAM *label = find_field(list, count, SP800_108_PRF_LABEL);
	const CK_PRF_DATA_PARAM *context = find_field(list, count, SP800_108_PRF_CONTEXT);
	const CK_PRF_DATA_PARAM *length = find_field(list, count, SP800_108_DKM_FORMAT);
	CK_RV code = counter ? take_counter(counter, fields) : CKR_MECHANISM_PARAM_INVALID;

	if (code == CKR_OK && label)
		code = take_bytes(label, fields);
	bytes_append_u8(&fields->after, 0);
	if (code == CKR_OK && context)
		code = take_bytes(context, fields);
	if (code == CKR_OK)
		code = length ? take_length(length, fields) : CKR_MECHANISM_PARAM_INVALID;
	return code;
}

static CK_RV read_prf(CK_PRF_TYPE prf, struct derive_parameters *parameters)
{
	const struct mechanism *mechanism = mechanism_find(prf, USE_SIGN);

	if (!mechanism || mechanism->signs != NO_SIGNATURE || mechanism->cipher == CIPHER_RSA_RAW)
		return CKR_MECHANISM_PARAM_INVALID;
	parameters->prf = mechanism->cipher;
	parameters->hash = mechanism->hash;
	return CKR_OK;
}

static CK_RV read_counter(
    const CK_MECHANISM *given, struct fields *fields, struct derive_parameters *parameters)
{
	CK_SP800_108_KDF_PARAMS kdf;
	CK_RV code;

	if (!given->pParameter || given->ulParameterLen != sizeof(kdf))
		return CKR_MECHANISM_PARAM_INVALID;
	memcpy(&kdf, given->pParameter, sizeof(kdf));
	if (!kdf.pDataParams || kdf.ulNumberOfDataParams == 0)
		return CKR_MECHANISM_PARAM_INVALID;
	code = read_prf(kdf.prftype, parameters);
	if (code == CKR_OK)
		code = (find_field(kdf.pDataParams, kdf.ulNumberOfDataParams,
			    CK_SP800_108_ITERATION_VARIABLE)
			    ? take_in_order
			    : take_by_name)(kdf.pDataParams, kdf.ulNumberOfDataParams, fields);
	if (code == CKR_OK && !fields->has_counter)
		code = CKR_MECHANISM_PARAM_INVALID;
	if (code == CKR_OK && (bytes_failed(&fields->before) || bytes_failed(&fields->after)))
		code = CKR_HOST_MEMORY;
	parameters->mechanism = DERIVE_COUNTER;
	parameters->before = fields->before.data;
	parameters->before_len = fields->before.len;
	parameters->after = fields->after.data;
	parameters->after_len = fields->after.len;
	parameters->counter_bits = fields->counter_bits;
	return code;
}

static CK_RV derive(struct session *session, const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE base,
    enum key_type type, const struct template *template, CK_OBJECT_HANDLE *key)
{
	struct fields fields = {.length_bits = 8 * template->value_len};
	struct derive_parameters parameters = {.prf = CIPHER_HMAC};
	struct error err = ERROR_INIT;
	struct key_view view;
	CK_RV code = mechanism->mechanism == CKM_ECDH1_DERIVE
			 ? read_ecdh(session, mechanism, &parameters)
			 : read_counter(mechanism, &fields, &parameters);
	int rc;

	if (code == CKR_OK) {
		rc = key_derive_secret(session_connection(session), &parameters, base, type,
		    &template->engine, template->value_len, &view, &err);
		code = make_answer(session, template, rc, &view, &err, key);
		if (rc == ERR_KEY_TYPE_MISMATCH)
			code = CKR_KEY_TYPE_INCONSISTENT;
	}
	bytes_done(&fields.before);
	bytes_done(&fields.after);
	return code;
}

CK_RV derive_key(struct session *session, const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE base,
    const struct wanted *wanted, CK_OBJECT_HANDLE *key)
{
	enum key_class class = KEY_CLASS_SECRET;
	enum key_type type = KEY_AES;
	struct template template;
	CK_RV code = make_check_session(session);

	if (!mechanism_find(mechanism->mechanism, USE_DERIVE))
		return CKR_MECHANISM_INVALID;
	if (code == CKR_OK)
		code = template_kind(wanted, &type, &class);
	if (code == CKR_OK && class != KEY_CLASS_SECRET)
		code = CKR_ATTRIBUTE_VALUE_INVALID;
	if (code != CKR_OK)
		return code;
	code = template_read(wanted, MADE_DERIVED, type, class, &template);
	if (code == CKR_OK && template.value_len == 0)
		code = CKR_TEMPLATE_INCOMPLETE;
	if (code == CKR_OK)
		code = derive(session, mechanism, base, type, &template, key);
	template_done(&template);
	return code;
}
