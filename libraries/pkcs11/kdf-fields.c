/*
 * This file parses the CK_PRF_DATA_PARAM array, which lists the input fields of the SP 800-108
 * counter KDF. The application can use a fixed field order or define its own. AWS and PKCS #11 3.0
 * number the field types differently. If the application defines its own order, we accept either
 * numbering.
 */
#include "libraries/pkcs11/kdf-fields.h"

#include <string.h>

#define COUNTER_BITS_MAX 32
#define LENGTH_BITS_MAX 64

/*
 * The numbers that identify two types of KDF input field: the key length and a byte array. AWS's
 * header and PKCS #11 3.0 use different numbers for these types. Both use 1 for the counter.
 */
struct numbering {
	CK_PRF_DATA_TYPE length, bytes;
};
static const struct numbering aws_numbering = {CK_SP800_108_DKM_LENGTH, CK_SP800_108_BYTE_ARRAY};
/*
 * The values of the KDF field type constants in PKCS #11 3.0. Applications that were built with
 * older localhsm headers also use these values.
 */
static const struct numbering standard_numbering = {3, 4};

static struct bytes *current_buffer(struct kdf_input *input)
{
	return input->counter_bits > 0 ? &input->after : &input->before;
}

static bool is_width(CK_ULONG bits, CK_ULONG max_bits)
{
	return bits >= 8 && bits <= max_bits && bits % 8 == 0;
}

/*
 * Parses the counter field. CloudHSM's structure contains only the counter's width, whereas the
 * PKCS #11 3.0 structure has a flag before the width.
 */
static struct result read_counter_field(const CK_PRF_DATA_PARAM *field, struct kdf_input *input)
{
	CK_ULONG words[2], width;

	if (input->counter_bits > 0)
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "pDataParams has more than one counter" FIX "Remove the extra counters");
	if (!field->pValue ||
	    (field->ulValueLen != sizeof(words[0]) && field->ulValueLen != sizeof(words)))
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "The counter field has an invalid length" FIX
		    "Pass a CK_SP800_108_COUNTER_FORMAT of %zu bytes",
		    sizeof(words[0]));
	memcpy(words, field->pValue, field->ulValueLen);
	width = words[field->ulValueLen / sizeof(words[0]) - 1];
	if (!is_width(width, COUNTER_BITS_MAX))
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "CloudHSM does not support a counter of %lu bits" FIX
		    "Set the counter's ulWidthInBits to 16 or 32",
		    width);
	input->counter_bits = (unsigned)width;
	if (field->ulValueLen == sizeof(words))
		return refuse_if_strict(LENIENCY_PKCS11_KDF_FIELDS, CKR_MECHANISM_PARAM_INVALID);
	return width == 16 || width == 32
		   ? RESULT_OK
		   : refuse_if_strict(LENIENCY_PKCS11_KDF_WIDTH, CKR_MECHANISM_PARAM_INVALID);
}

static bool parse_length_format(const CK_PRF_DATA_PARAM *field, CK_ULONG *width)
{
	CK_SP800_108_DKM_LENGTH_FORMAT format;

	if (!field->pValue || field->ulValueLen != sizeof(format))
		return false;
	memcpy(&format, field->pValue, sizeof(format));
	*width = format.ulWidthInBits;
	return format.dkmLengthMethod == SP800_108_DKM_LENGTH_SUM_OF_KEYS &&
	       is_width(*width, LENGTH_BITS_MAX);
}

static struct result read_length_field(const CK_PRF_DATA_PARAM *field, struct kdf_input *input)
{
	CK_ULONG width = 0;

	if (!parse_length_format(field, &width))
		return refuse(CKR_MECHANISM_PARAM_INVALID,
		    "The length field in pDataParams is invalid" FIX
		    "Pass a CK_SP800_108_DKM_LENGTH_FORMAT. Set its dkmLengthMethod to "
		    "SP800_108_DKM_LENGTH_SUM_OF_KEYS, and its ulWidthInBits to 8, 16, 32, or 64");
	for (CK_ULONG shift = width; shift > 0; shift -= 8)
		bytes_append_u8(
		    current_buffer(input), (uint8_t)(input->length_bits >> (shift - 8)));
	return (width & (width - 1)) == 0
		   ? RESULT_OK
		   : refuse_if_strict(LENIENCY_PKCS11_KDF_WIDTH, CKR_MECHANISM_PARAM_INVALID);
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
 * Detects whether the application uses the KDF field type constants of AWS or of PKCS #11 3.0:
 *
 * - Type 2 exists only in AWS's header.
 * - Type 4 exists only in PKCS #11 3.0.
 * - Type 3 is a byte array in AWS's header, but a length structure in PKCS #11 3.0.
 */
static const struct numbering *numbering_of(const CK_PRF_DATA_PARAM *list, CK_ULONG count)
{
	const CK_PRF_DATA_PARAM *type_3_field = find_field(list, count, standard_numbering.length);
	CK_ULONG width = 0;

	if (find_field(list, count, aws_numbering.length))
		return &aws_numbering;
	if (find_field(list, count, standard_numbering.bytes) ||
	    (type_3_field && parse_length_format(type_3_field, &width)))
		return &standard_numbering;
	return &aws_numbering;
}

static struct result read_field(
    const CK_PRF_DATA_PARAM *field, const struct numbering *numbering, struct kdf_input *input)
{
	if (field->type == CK_SP800_108_ITERATION_VARIABLE)
		return read_counter_field(field, input);
	if (field->type == numbering->length)
		return read_length_field(field, input);
	if (field->type == numbering->bytes || field->type == SP800_108_BYTE_ARRAY)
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
	const struct numbering *numbering = numbering_of(list, count);
	struct result result = RESULT_OK;

	if (numbering == &standard_numbering)
		result = refuse_if_strict(LENIENCY_PKCS11_KDF_FIELDS, CKR_MECHANISM_PARAM_INVALID);
	for (CK_ULONG i = 0; i < count && is_ok(result); i++)
		result = read_field(&list[i], numbering, input);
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
