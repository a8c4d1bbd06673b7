/*
 * This file parses the CK_PRF_DATA_PARAM array, which lists the input fields of the SP 800-108
 * counter KDF. The application can use a fixed field order or define its own.
 */
#include "libraries/pkcs11/kdf-fields.h"

#include <string.h>

/* PKCS #11 3.0 numbers these two field types differently than AWS does. */
#define STANDARD_DKM_LENGTH 3
#define STANDARD_BYTE_ARRAY 4

#define USE_AWS_HEADER                                                                             \
	"Compile the program with the definitions in the current cloudhsm_pkcs11_vendor_defs.h"

static struct bytes *current_buffer(struct kdf_input *input)
{
	return input->counter_bits > 0 ? &input->after : &input->before;
}

static struct result read_counter_field(const CK_PRF_DATA_PARAM *field, struct kdf_input *input)
{
	CK_SP800_108_COUNTER_FORMAT format;

	if (input->counter_bits > 0)
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "pDataParams has more than one counter" FIX "Remove the extra counters");
	/* The structure of PKCS #11 3.0 is longer, because it has a flag before the width. */
	if (!field->pValue || field->ulValueLen != sizeof(format))
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "The counter field has an invalid length" FIX
		    "Pass a CK_SP800_108_COUNTER_FORMAT of %zu bytes. " USE_AWS_HEADER,
		    sizeof(format));
	memcpy(&format, field->pValue, sizeof(format));
	if (format.ulWidthInBits != 16 && format.ulWidthInBits != 32)
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "CloudHSM does not support a counter of %lu bits" FIX
		    "Set the counter's ulWidthInBits to 16 or 32",
		    format.ulWidthInBits);
	input->counter_bits = (unsigned)format.ulWidthInBits;
	return RESULT_OK;
}

/* Returns the width in a length structure, or 0 if the field doesn't contain that structure. */
static CK_ULONG length_width(const CK_PRF_DATA_PARAM *field)
{
	CK_SP800_108_DKM_LENGTH_FORMAT format;

	if (!field->pValue || field->ulValueLen != sizeof(format))
		return 0;
	memcpy(&format, field->pValue, sizeof(format));
	return format.dkmLengthMethod == SP800_108_DKM_LENGTH_SUM_OF_KEYS &&
		       format.ulWidthInBits <= 64
		   ? format.ulWidthInBits
		   : 0;
}

static struct result read_length_field(const CK_PRF_DATA_PARAM *field, struct kdf_input *input)
{
	const CK_ULONG width = length_width(field);

	if (width != 8 && width != 16 && width != 32 && width != 64)
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "The length field in pDataParams is invalid" FIX
		    "Pass a CK_SP800_108_DKM_LENGTH_FORMAT. Set its dkmLengthMethod to "
		    "SP800_108_DKM_LENGTH_SUM_OF_KEYS, and its ulWidthInBits to 8, 16, 32, or 64");
	for (CK_ULONG shift = width; shift > 0; shift -= 8)
		bytes_append_u8(
		    current_buffer(input), (uint8_t)(input->length_bits >> (shift - 8)));
	return RESULT_OK;
}

static struct result read_bytes_field(const CK_PRF_DATA_PARAM *field, struct kdf_input *input)
{
	if (!field->pValue && field->ulValueLen > 0)
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "In a field of type %lu, pValue is NULL, but ulValueLen is not 0" FIX
		    "Pass a valid pointer, or set the length to 0",
		    field->type);
	bytes_append(current_buffer(input), field->pValue, field->ulValueLen);
	return RESULT_OK;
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

/*
 * Returns true if the application numbers the field types as PKCS #11 3.0 does. Reading such fields
 * with AWS's numbers could silently derive another key.
 *
 * - Type 2 exists only in AWS's header.
 * - Type 4 exists only in PKCS #11 3.0.
 * - Type 3 is a byte array in AWS's header, but a length structure in PKCS #11 3.0.
 */
static bool has_standard_numbers(const CK_PRF_DATA_PARAM *list, CK_ULONG count)
{
	const CK_PRF_DATA_PARAM *length = find_field(list, count, STANDARD_DKM_LENGTH);

	return !find_field(list, count, CK_SP800_108_DKM_LENGTH) &&
	       (find_field(list, count, STANDARD_BYTE_ARRAY) ||
		   (length && length_width(length) > 0));
}

static struct result read_field(const CK_PRF_DATA_PARAM *field, struct kdf_input *input)
{
	if (field->type == CK_SP800_108_ITERATION_VARIABLE)
		return read_counter_field(field, input);
	if (field->type == CK_SP800_108_DKM_LENGTH)
		return read_length_field(field, input);
	if (field->type == CK_SP800_108_BYTE_ARRAY || field->type == SP800_108_BYTE_ARRAY)
		return read_bytes_field(field, input);
	return refuse(CKR_MECHANISM_PARAM_INVALID,
	    "pDataParams has an unsupported field of type %lu" FIX
	    "With CK_SP800_108_ITERATION_VARIABLE, use only CK_SP800_108_DKM_LENGTH and "
	    "CK_SP800_108_BYTE_ARRAY fields",
	    field->type);
}

static struct result read_custom_layout(
    const CK_PRF_DATA_PARAM *list, CK_ULONG count, struct kdf_input *input)
{
	struct result result = RESULT_OK;

	if (has_standard_numbers(list, count))
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "pDataParams has the field types of PKCS #11 3.0, which CloudHSM numbers "
		    "differently" FIX USE_AWS_HEADER);
	for (CK_ULONG i = 0; i < count && is_ok(result); i++)
		result = read_field(&list[i], input);
	return result;
}

/*
 * Parses KDF parameters that use the fixed layout. In this layout, the KDF input is always:
 *
 *     counter || label || 0x00 || context || length
 */
static struct result read_fixed_layout(
    const CK_PRF_DATA_PARAM *list, CK_ULONG count, struct kdf_input *input)
{
	const CK_PRF_DATA_PARAM *counter = find_field(list, count, SP800_108_COUNTER_FORMAT);
	const CK_PRF_DATA_PARAM *label = find_field(list, count, SP800_108_PRF_LABEL);
	const CK_PRF_DATA_PARAM *context = find_field(list, count, SP800_108_PRF_CONTEXT);
	const CK_PRF_DATA_PARAM *length = find_field(list, count, SP800_108_DKM_FORMAT);
	struct result result;

	if (!counter || !length)
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "pDataParams is missing a required field" FIX
		    "For the fixed layout, include both SP800_108_COUNTER_FORMAT and "
		    "SP800_108_DKM_FORMAT. For a custom layout, include "
		    "CK_SP800_108_ITERATION_VARIABLE");
	result = read_counter_field(counter, input);
	if (is_ok(result) && label)
		result = read_bytes_field(label, input);
	bytes_append_u8(&input->after, 0);
	if (is_ok(result) && context)
		result = read_bytes_field(context, input);
	if (is_ok(result))
		result = read_length_field(length, input);
	/*
	 * AWS might reject extra fields. We ignore them, unless the user has turned on strict mode.
	 */
	if (is_ok(result) && count > 2U + (label != NULL) + (context != NULL))
		result = refuse_if_strict(LENIENCY_PKCS11_KDF_FIELDS, CKR_MECHANISM_PARAM_INVALID);
	return result;
}

struct result kdf_read_fields(
    const CK_PRF_DATA_PARAM *list, CK_ULONG count, struct kdf_input *input)
{
	struct result result;

	if (!list)
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "pDataParams must not be NULL" FIX "Pass the array of fields");
	result = find_field(list, count, CK_SP800_108_ITERATION_VARIABLE)
		     ? read_custom_layout(list, count, input)
		     : read_fixed_layout(list, count, input);
	return is_ok(result) && (bytes_failed(&input->before) || bytes_failed(&input->after))
		   ? refuse_memory()
		   : result;
}
