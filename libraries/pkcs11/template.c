/* Reads templates of new keys. */
#include "libraries/pkcs11/template.h"

#include "base/bytes.h"
#include "libraries/pkcs11/attribute.h"

#include <string.h>

static CK_RV read_number(const CK_ATTRIBUTE *attribute, CK_ULONG *number)
{
	if (!attribute->pValue || attribute->ulValueLen != sizeof(*number))
		return CKR_ATTRIBUTE_VALUE_INVALID;
	memcpy(number, attribute->pValue, sizeof(*number));
	return CKR_OK;
}

static CK_RV expect_number(const CK_ATTRIBUTE *attribute, CK_ULONG wanted)
{
	CK_ULONG number = 0;
	CK_RV code = read_number(attribute, &number);

	return code == CKR_OK && number != wanted ? CKR_TEMPLATE_INCONSISTENT : code;
}

static CK_RV read_flag(const CK_ATTRIBUTE *attribute, bool *flag)
{
	if (!attribute->pValue || attribute->ulValueLen != sizeof(CK_BBOOL))
		return CKR_ATTRIBUTE_VALUE_INVALID;
	*flag = *(const CK_BBOOL *)attribute->pValue != CK_FALSE;
	return CKR_OK;
}

static CK_RV copy_label(const CK_ATTRIBUTE *attribute, char label[KEY_LABEL_SIZE])
{
	if (attribute->ulValueLen >= KEY_LABEL_SIZE ||
	    (attribute->ulValueLen > 0 &&
		(!attribute->pValue || memchr(attribute->pValue, 0, attribute->ulValueLen))))
		return CKR_ATTRIBUTE_VALUE_INVALID;
	if (attribute->ulValueLen > 0)
		memcpy(label, attribute->pValue, attribute->ulValueLen);
	label[attribute->ulValueLen] = '\0';
	return CKR_OK;
}

static CK_RV read_label(const CK_ATTRIBUTE *attribute, struct template *template)
{
	CK_RV code = copy_label(attribute, template->label);

	if (code == CKR_OK && template->label[0] != '\0')
		template->engine.label = template->label;
	return code;
}

/* Big endian, without a sign. */
static CK_RV read_exponent(const CK_ATTRIBUTE *attribute, struct template *template)
{
	const unsigned char *bytes = attribute->pValue;
	uint64_t *exponent = &template->public_exponent;

	*exponent = 0;
	template->has_exponent = true;
	if (!bytes || attribute->ulValueLen == 0 || attribute->ulValueLen > sizeof(*exponent))
		return CKR_ATTRIBUTE_VALUE_INVALID;
	for (CK_ULONG i = 0; i < attribute->ulValueLen; i++)
		*exponent = *exponent << 8 | bytes[i];
	return CKR_OK;
}

static CK_RV read_curve(const CK_ATTRIBUTE *attribute, enum key_curve *curve)
{
	*curve =
	    key_curve_from_oid(attribute->pValue, attribute->pValue ? attribute->ulValueLen : 0);
	return *curve != CURVE_NONE ? CKR_OK : CKR_ATTRIBUTE_VALUE_INVALID;
}

static CK_RV take_number(const CK_ATTRIBUTE *attribute, struct key_number *number)
{
	if (!attribute->pValue || attribute->ulValueLen == 0)
		return CKR_ATTRIBUTE_VALUE_INVALID;
	*number = (struct key_number){attribute->pValue, attribute->ulValueLen};
	return CKR_OK;
}

/* One for the engine's list, which refuses what is given twice. */
static struct attribute_value *next_value(struct template *template, enum key_attribute attribute)
{
	struct attribute_value *value = &template->values[template->list.count];

	for (size_t i = 0; i < template->list.count; i++) {
		if (template->values[i].attribute == attribute)
			return NULL;
	}
	if (template->list.count == TEMPLATE_FLAGS_MAX)
		return NULL;
	template->list.count++;
	*value = (struct attribute_value){.attribute = attribute, .text = "", .binary = BYTES_INIT};
	return value;
}

static CK_RV take_id(const CK_ATTRIBUTE *attribute, struct template *template)
{
	struct attribute_value *value = next_value(template, ATTR_ID);

	if (!value)
		return CKR_TEMPLATE_INCONSISTENT;
	if (attribute->ulValueLen > KEY_ID_MAX || (attribute->ulValueLen > 0 && !attribute->pValue))
		return CKR_ATTRIBUTE_VALUE_INVALID;
	bytes_append(&value->binary, attribute->pValue, attribute->ulValueLen);
	return bytes_failed(&value->binary) ? CKR_HOST_MEMORY : CKR_OK;
}

static CK_RV take_flag(
    const CK_ATTRIBUTE *attribute, enum key_attribute flag, struct template *template)
{
	struct attribute_value *value;
	bool on = false;
	CK_RV code = read_flag(attribute, &on);

	if (code != CKR_OK)
		return code;
	if (flag == ATTR_TOKEN) {
		template->engine.session = !on;
		return CKR_OK;
	}
	/* Only an admin can trust a key, and not through this library. */
	if (flag == ATTR_TRUSTED)
		return on ? CKR_ATTRIBUTE_VALUE_INVALID : CKR_OK;
	value = next_value(template, flag);
	if (!value)
		return CKR_TEMPLATE_INCONSISTENT;
	value->flag = on;
	return CKR_OK;
}

/* Every key is private: another value than the default is refused. */
static CK_RV check_private(const CK_ATTRIBUTE *attribute)
{
	bool is_private = false;
	CK_RV code = read_flag(attribute, &is_private);

	return code == CKR_OK && !is_private ? CKR_ATTRIBUTE_VALUE_INVALID : code;
}

/* One attribute of a template in the template, as the engine compares it. */
static CK_RV read_condition(
    const CK_ATTRIBUTE *attribute, struct conditions *conditions, struct key_condition *condition)
{
	enum key_class class = KEY_CLASS_SECRET;
	enum key_type type = KEY_AES;
	CK_ULONG number = 0;
	bool flag = false;
	CK_RV code;

	switch (attribute->type) {
	case CKA_LABEL:
		*condition =
		    (struct key_condition){.attribute = ATTR_LABEL, .text = conditions->label};
		return copy_label(attribute, conditions->label);
	case CKA_ID:
		*condition = (struct key_condition){.attribute = ATTR_ID};
		bytes_append(&condition->binary, attribute->pValue, attribute->ulValueLen);
		return bytes_failed(&condition->binary) ? CKR_HOST_MEMORY : CKR_OK;
	case CKA_CLASS:
		code = read_number(attribute, &number);
		if (code == CKR_OK && !key_class_from_pkcs11(number, &class))
			code = CKR_ATTRIBUTE_VALUE_INVALID;
		*condition = (struct key_condition){.attribute = ATTR_CLASS, .number = class};
		return code;
	case CKA_KEY_TYPE:
		code = read_number(attribute, &number);
		if (code == CKR_OK && !key_type_from_pkcs11(number, &type))
			code = CKR_ATTRIBUTE_VALUE_INVALID;
		*condition = (struct key_condition){.attribute = ATTR_KEY_TYPE, .number = type};
		return code;
	case CKA_VALUE_LEN:
		code = read_number(attribute, &number);
		*condition =
		    (struct key_condition){.attribute = ATTR_KEY_LENGTH_BYTES, .number = number};
		return code;
	default:
		*condition = (struct key_condition){.attribute = attribute_flag(attribute->type)};
		code = read_flag(attribute, &flag);
		condition->number = flag;
		return condition->attribute == ATTR_COUNT ? CKR_TEMPLATE_INCONSISTENT : code;
	}
}

static CK_RV read_conditions(const CK_ATTRIBUTE *attribute, struct conditions *conditions)
{
	const CK_ATTRIBUTE *list = attribute->pValue;
	size_t count = attribute->ulValueLen / sizeof(*list);
	CK_RV code = CKR_OK;

	if (attribute->ulValueLen % sizeof(*list) != 0 || count > TEMPLATE_FLAGS_MAX ||
	    (count > 0 && !list) || conditions->filter.count > 0)
		return CKR_ATTRIBUTE_VALUE_INVALID;
	conditions->filter.conditions = conditions->conditions;
	for (size_t i = 0; i < count && code == CKR_OK; i++)
		code = read_condition(
		    &list[i], conditions, &conditions->conditions[conditions->filter.count++]);
	return code;
}

static void conditions_done(struct conditions *conditions)
{
	for (size_t i = 0; i < conditions->filter.count; i++)
		bytes_done(&conditions->conditions[i].binary);
}

/* The private half of a new pair is sensitive, whatever the template says. */
static bool is_open_pair(const CK_ATTRIBUTE *sensitive, enum making making, enum key_class class)
{
	return making == MADE_GENERATED && class == KEY_CLASS_PRIVATE &&
	       *(const CK_BBOOL *)sensitive->pValue == CK_FALSE;
}

/* What makes the key, and is no attribute to the engine. */
static CK_RV take_material(
    const CK_ATTRIBUTE *attribute, enum making making, struct template *template)
{
	struct key_numbers *numbers = &template->numbers;

	switch (attribute->type) {
	case CKA_VALUE_LEN:
		return read_number(attribute, &template->value_len);
	case CKA_MODULUS_BITS:
		return read_number(attribute, &template->modulus_bits);
	case CKA_CLOUDHSM_PARAMETER_SET:
		return read_number(attribute, &template->parameter_set);
	case CKA_PUBLIC_EXPONENT:
		return making == MADE_GENERATED ? read_exponent(attribute, template)
						: take_number(attribute, &numbers->public_exponent);
	case CKA_EC_PARAMS:
		return read_curve(attribute, &numbers->curve);
	case CKA_EC_POINT:
		return take_number(attribute, &numbers->ec_point);
	case CKA_VALUE:
		return take_number(attribute, &numbers->value);
	case CKA_MODULUS:
		return take_number(attribute, &numbers->modulus);
	case CKA_PRIVATE_EXPONENT:
		return take_number(attribute, &numbers->private_exponent);
	case CKA_PRIME_1:
		return take_number(attribute, &numbers->primes[0]);
	case CKA_PRIME_2:
		return take_number(attribute, &numbers->primes[1]);
	case CKA_EXPONENT_1:
	case CKA_EXPONENT_2:
	case CKA_COEFFICIENT:
		return CKR_OK; /* they follow from the others */
	default:
		return CKR_ATTRIBUTE_TYPE_INVALID;
	}
}

static CK_RV take(const CK_ATTRIBUTE *attribute, enum making making, enum key_type type,
    enum key_class class, struct template *template)
{
	enum key_attribute flag = attribute_flag(attribute->type);
	CK_RV code = attribute_may_be_given(attribute->type, making, type, class);

	if (code != CKR_OK)
		return code;
	if (flag != ATTR_COUNT) {
		code = take_flag(attribute, flag, template);
		return code == CKR_OK && flag == ATTR_SENSITIVE &&
			       is_open_pair(attribute, making, class)
			   ? CKR_ATTRIBUTE_VALUE_INVALID
			   : code;
	}
	switch (attribute->type) {
	case CKA_CLASS:
		return expect_number(attribute, key_class_rows[class].pkcs11);
	case CKA_KEY_TYPE:
		return expect_number(attribute, key_type_rows[type].pkcs11);
	case CKA_PRIVATE:
		return check_private(attribute);
	case CKA_LABEL:
		return read_label(attribute, template);
	case CKA_ID:
		return take_id(attribute, template);
	case CKA_WRAP_TEMPLATE:
		return read_conditions(attribute, &template->wraps);
	case CKA_UNWRAP_TEMPLATE:
		return read_conditions(attribute, &template->unwraps);
	default:
		return take_material(attribute, making, template);
	}
}

/* An attribute may be repeated, but not with another value. */
static bool is_consistent(const struct wanted *wanted, CK_ULONG index)
{
	const CK_ATTRIBUTE *one = &wanted->attributes[index];

	for (CK_ULONG i = 0; i < index; i++) {
		const CK_ATTRIBUTE *other = &wanted->attributes[i];

		if (other->type == one->type &&
		    (other->ulValueLen != one->ulValueLen ||
			(one->pValue && other->pValue &&
			    memcmp(other->pValue, one->pValue, one->ulValueLen) != 0)))
			return false;
	}
	return true;
}

CK_RV template_read(const struct wanted *wanted, enum making making, enum key_type type,
    enum key_class class, struct template *template)
{
	CK_RV code = CKR_OK;

	*template = (struct template){.engine = {.session = true}};
	template->list.values = template->values;
	template->engine.attributes = &template->list;
	template->engine.wrap_template = &template->wraps.filter;
	template->engine.unwrap_template = &template->unwraps.filter;
	for (CK_ULONG i = 0; i < wanted->count && code == CKR_OK; i++)
		code = is_consistent(wanted, i)
			   ? take(&wanted->attributes[i], making, type, class, template)
			   : CKR_TEMPLATE_INCONSISTENT;
	return code;
}

void template_done(struct template *template)
{
	for (size_t i = 0; i < template->list.count; i++)
		bytes_done(&template->values[i].binary);
	conditions_done(&template->wraps);
	conditions_done(&template->unwraps);
}

static CK_RV find_number(const struct wanted *wanted, CK_ATTRIBUTE_TYPE type, CK_ULONG *number)
{
	for (CK_ULONG i = 0; i < wanted->count; i++) {
		if (wanted->attributes[i].type == type)
			return read_number(&wanted->attributes[i], number);
	}
	return CKR_TEMPLATE_INCOMPLETE;
}

CK_RV template_kind(const struct wanted *wanted, enum key_type *type, enum key_class *class)
{
	CK_ULONG number = 0;
	CK_RV code = find_number(wanted, CKA_CLASS, &number);

	if (code != CKR_OK)
		return code;
	/* As measured on the real service. */
	if (number == CKO_DATA)
		return CKR_TEMPLATE_INCOMPLETE;
	if (number == CKO_CERTIFICATE)
		return CKR_FUNCTION_FAILED;
	if (!key_class_from_pkcs11(number, class))
		return CKR_ATTRIBUTE_VALUE_INVALID;
	code = find_number(wanted, CKA_KEY_TYPE, &number);
	if (code != CKR_OK)
		return code;
	return key_type_from_pkcs11(number, type) ? CKR_OK : CKR_ATTRIBUTE_VALUE_INVALID;
}

bool template_is_certificate(const struct wanted *wanted)
{
	CK_ULONG number = 0;

	return find_number(wanted, CKA_CLASS, &number) == CKR_OK && number == CKO_CERTIFICATE;
}

bool template_may_be_certificate(const struct wanted *wanted)
{
	CK_ULONG number = 0;

	return find_number(wanted, CKA_CLASS, &number) != CKR_OK || number == CKO_CERTIFICATE;
}
