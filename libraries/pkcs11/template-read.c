/*
 * This file implements C_GetAttributeValue for CKA_WRAP_TEMPLATE and CKA_UNWRAP_TEMPLATE, whose
 * values are arrays of attributes. An application first gets the type and length of each element.
 * It then allocates a buffer for each element, and calls again to get the values.
 */
#include "libraries/pkcs11/template.h"

bool template_is_nested(CK_ATTRIBUTE_TYPE type)
{
	return type == CKA_WRAP_TEMPLATE || type == CKA_UNWRAP_TEMPLATE;
}

static void append_value(const struct key_condition *condition, struct bytes *value)
{
	CK_ULONG number = (CK_ULONG)condition->number;

	switch ((int)condition->attribute) {
	case ATTR_LABEL:
		bytes_append_text(value, condition->text);
		return;
	case ATTR_ID:
		bytes_append(value, condition->binary.data, condition->binary.len);
		return;
	case ATTR_CLASS:
		number = key_class_rows[number].pkcs11;
		break;
	case ATTR_KEY_TYPE:
		number = key_type_rows[number].pkcs11;
		break;
	case ATTR_KEY_LENGTH_BYTES:
		break;
	default:
		bytes_append_u8(value, number != 0);
		return;
	}
	bytes_append(value, &number, sizeof(number));
}

static struct result fill_element(const struct key_condition *condition, CK_ATTRIBUTE *element)
{
	struct bytes value = BYTES_INIT;
	struct result result;

	append_value(condition, &value);
	element->type = key_attribute_rows[condition->attribute].pkcs11;
	result = bytes_failed(&value)
		     ? refuse_memory()
		     : output_copy(value.data, value.len, element->pValue, &element->ulValueLen);
	bytes_done(&value);
	return result;
}

static struct result fill(const struct key_filter *conditions, CK_ATTRIBUTE *attribute)
{
	CK_ULONG needed = (CK_ULONG)(conditions->count * sizeof(CK_ATTRIBUTE));
	CK_ATTRIBUTE *elements = attribute->pValue;
	struct result result = RESULT_OK;

	if (elements && attribute->ulValueLen < needed) {
		result = output_length(needed, elements, &attribute->ulValueLen);
		attribute->ulValueLen = CK_UNAVAILABLE_INFORMATION;
		return result;
	}
	attribute->ulValueLen = needed;
	for (size_t i = 0; elements && i < conditions->count; i++) {
		struct result one = fill_element(&conditions->conditions[i], &elements[i]);

		if (!is_ok(one))
			result = one;
	}
	return result;
}

struct result template_fill_nested(
    const struct session *session, CK_OBJECT_HANDLE key, CK_ATTRIBUTE *attribute)
{
	struct key_filter conditions = KEY_FILTER_INIT;
	struct error err = ERROR_INIT;
	struct result result;

	if (key_get_template(session_connection(session), key,
		attribute->type == CKA_UNWRAP_TEMPLATE, &conditions, &err) != 0)
		return refuse_error(&err);
	result = fill(&conditions, attribute);
	key_filter_done(&conditions);
	return result;
}
