/* The OBJ_ATTR attributes of keys, and the users of a key. */
#include "sdk3-key.h"

#include "error.h"
#include "hsm-user.h"
#include "key-numbers.h"
#include "visible.h"

#include <inttypes.h>
#include <stdio.h>

#define KMU SDK3_LISTED_BY_KMU
#define SET SDK3_SET_BY_CMU

/* What getAttribute counts, in bytes: for each attribute, and for a label or an id. */
#define HEAD_SIZE 8
#define TEXT_SIZE 144

/* In the order of listAttributes. */
static const struct sdk3_attribute table[] = {
    {"CLASS", 0, ATTR_CLASS, KMU},
    {"TOKEN", 1, ATTR_TOKEN, KMU},
    {"PRIVATE", 2, ATTR_PRIVATE, KMU},
    {"LABEL", 3, ATTR_LABEL, KMU | SET},
    {"TRUSTED", 134, ATTR_TRUSTED, SET},
    {"KEY_TYPE", 256, ATTR_KEY_TYPE, KMU},
    {"ID", 258, ATTR_ID, KMU},
    {"SENSITIVE", 259, ATTR_SENSITIVE, KMU},
    {"ENCRYPT", 260, ATTR_ENCRYPT, KMU | SET},
    {"DECRYPT", 261, ATTR_DECRYPT, KMU | SET},
    {"WRAP", 262, ATTR_WRAP, KMU | SET},
    {"UNWRAP", 263, ATTR_UNWRAP, KMU | SET},
    {"SIGN", 264, ATTR_SIGN, KMU | SET},
    {"VERIFY", 266, ATTR_VERIFY, KMU | SET},
    {"DERIVE", 268, ATTR_DERIVE, SET},
    {"LOCAL", 355, ATTR_LOCAL, KMU},
    {"MODULUS", 288, ATTR_MODULUS, KMU},
    {"MODULUS_BITS", 289, ATTR_MODULUS_SIZE_BITS, KMU},
    {"PUBLIC_EXPONENT", 290, ATTR_PUBLIC_EXPONENT, KMU},
    {"VALUE_LEN", 353, ATTR_KEY_LENGTH_BYTES, KMU},
    {"EXTRACTABLE", 354, ATTR_EXTRACTABLE, KMU},
    {"NEVER_EXTRACTABLE", 356, ATTR_NEVER_EXTRACTABLE, 0},
    {"ALWAYS_SENSITIVE", 357, ATTR_ALWAYS_SENSITIVE, 0},
    {"DESTROYABLE", 370, ATTR_DESTROYABLE, SET},
    {"KCV", 371, ATTR_CHECK_VALUE, KMU},
    {"WRAP_WITH_TRUSTED", 528, ATTR_WRAP_WITH_TRUSTED, SET},
    {"WRAP_TEMPLATE", 1073742353, ATTR_WRAP_TEMPLATE, SET},
    {"UNWRAP_TEMPLATE", 1073742354, ATTR_UNWRAP_TEMPLATE, SET},
    {"ALL", SDK3_ATTRIBUTE_ALL, ATTR_COUNT, 0},
};

/* What OBJ_ATTR_ALL shows, in its order. */
static const uint32_t all[] = {
    0, 256, 1, 2, 260, 261, 262, 263, 264, 266, 355, 259, 354, 3, 258, 353, 371, 288, 289, 290};

static const unsigned classes[] = {
    [KEY_CLASS_PUBLIC] = 2, [KEY_CLASS_PRIVATE] = 3, [KEY_CLASS_SECRET] = 4};
static const unsigned types[] = {[KEY_RSA] = 0,
    [KEY_DSA] = 1,
    [KEY_EC] = 3,
    [KEY_GENERIC_SECRET] = 16,
    [KEY_DES3] = 21,
    [KEY_AES] = 31,
    [KEY_ML_DSA] = 0x4a};
/* MODULUS_BITS of an EC key is OpenSSL's number for its curve. */
static const unsigned curves[] = {[CURVE_SECP224R1] = 713,
    [CURVE_SECP256R1] = 415,
    [CURVE_SECP384R1] = 715,
    [CURVE_SECP256K1] = 714,
    [CURVE_SECP521R1] = 716,
    [CURVE_ED25519] = 1087};

static size_t index_of(const unsigned *numbers, size_t count, uint64_t number)
{
	size_t i = 0;

	while (i < count && numbers[i] != number)
		i++;
	return i;
}

unsigned sdk3_class_number(enum key_class class)
{
	return classes[class];
}

unsigned sdk3_type_number(enum key_type type)
{
	return types[type];
}

bool sdk3_class_of(uint64_t number, enum key_class *class)
{
	size_t i = index_of(classes, ARRAY_LENGTH(classes), number);

	if (i < ARRAY_LENGTH(classes))
		*class = (enum key_class)i;
	return i < ARRAY_LENGTH(classes);
}

bool sdk3_type_of(uint64_t number, enum key_type *type)
{
	size_t i = index_of(types, ARRAY_LENGTH(types), number);

	if (i < ARRAY_LENGTH(types))
		*type = (enum key_type)i;
	return i < ARRAY_LENGTH(types);
}

const struct sdk3_attribute *sdk3_attribute_find(uint64_t number)
{
	for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
		if (table[i].number == number)
			return &table[i];
	}
	return NULL;
}

void sdk3_attributes_list(unsigned flags, struct bytes *out)
{
	bytes_append_text(
	    out, "Following are the possible attribute values for getAttributes:\n\n");
	for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
		if ((table[i].flags & flags) == flags)
			bytes_append_format(out, "      OBJ_ATTR_%-23s= %" PRIu32 "\n",
			    table[i].name, table[i].number);
	}
}

/* Each of these appends a value, and returns its size; 0 if the key has none. */

static size_t put_number(struct bytes *out, unsigned number, int size)
{
	bytes_append_format(out, "0x%0*x", 2 * size, number);
	return (size_t)size;
}

static size_t put_hex(struct bytes *out, struct key_number value)
{
	bytes_append_text(out, "0x");
	bytes_append_hex(out, value.data, value.len);
	return value.len;
}

static struct key_number number_of(const struct bytes *bytes)
{
	return (struct key_number){bytes->data, bytes->len};
}

/* small: the size of booleans, classes and types. */
static size_t put_value(
    struct bytes *out, const struct key_view *key, enum key_attribute attribute, int small)
{
	unsigned bits = key->type == KEY_EC ? curves[key->curve] : key->modulus_size_bits;

	switch ((int)attribute) {
	case ATTR_CLASS:
		return put_number(out, sdk3_class_number(key->class), small);
	case ATTR_KEY_TYPE:
		return put_number(out, sdk3_type_number(key->type), small);
	case ATTR_LABEL:
		visible_append_line(out, key->label);
		return TEXT_SIZE;
	case ATTR_ID:
		visible_append(out, VISIBLE_RECORD, (const char *)key->id, key->id_len);
		return TEXT_SIZE;
	case ATTR_KEY_LENGTH_BYTES:
		return put_number(out, key->key_length_bytes, 4);
	case ATTR_CHECK_VALUE:
		return key->has_check_value ? put_hex(out, (struct key_number){key->check_value, 3})
					    : 0;
	case ATTR_MODULUS:
		return put_hex(out, key->type == KEY_EC
					? key_bare_point(key->curve, number_of(&key->ec_point))
					: number_of(&key->modulus));
	case ATTR_MODULUS_SIZE_BITS:
		return bits > 0 ? put_number(out, bits, 4) : 0;
	case ATTR_PUBLIC_EXPONENT:
		return put_hex(out, number_of(&key->public_exponent));
	case ATTR_WRAP_TEMPLATE:
	case ATTR_UNWRAP_TEMPLATE:
		return 0;
	default:
		return put_number(out, key_view_flag(key, attribute), small);
	}
}

static void put_attribute(struct bytes *out, const struct key_view *key, uint64_t number, int small,
    struct sdk3_attribute_total *total)
{
	const struct sdk3_attribute *row = sdk3_attribute_find(number);
	struct bytes value = BYTES_INIT;
	size_t size = row ? put_value(&value, key, row->attribute, small) : 0;

	if (row && size > 0) {
		bytes_append_format(out, "OBJ_ATTR_%s\n%s\n", row->name, bytes_text(&value));
		total->count++;
		total->size += HEAD_SIZE + size;
	}
	out->failed |= bytes_failed(&value);
	bytes_done(&value);
}

int sdk3_attribute_print(const struct key_view *key, uint64_t number, struct bytes *out,
    struct sdk3_attribute_total *total, struct error *err)
{
	struct sdk3_attribute_total sum = {0, 0};

	if (number != SDK3_ATTRIBUTE_ALL)
		put_attribute(out, key, number, 4, &sum);
	for (size_t i = 0; number == SDK3_ATTRIBUTE_ALL && i < ARRAY_LENGTH(all); i++)
		put_attribute(out, key, all[i], 1, &sum);
	if (sum.count == 0) {
		char text[24];

		(void)snprintf(text, sizeof(text), "%" PRIu64, number);
		return error_raise(err, ERR_ATTRIBUTE_ABSENT, text);
	}
	if (total)
		*total = sum;
	return bytes_failed(out) ? error_raise(err, ERR_MEMORY) : 0;
}

static int put_user(struct connection *connection, const char *before, const char *name,
    struct bytes *out, struct error *err)
{
	struct hsm_user user;
	int rc = hsm_user_by_name(connection, name, &user, err);

	if (rc == 0)
		bytes_append_format(out, "%s %u\n", before, user.id);
	return rc;
}

int sdk3_key_info(
    struct connection *connection, const struct key_view *key, struct bytes *out, struct error *err)
{
	int rc = put_user(connection, "\tOwned by user", key->owner, out, err);

	if (key->n_sharees > 0)
		bytes_append_format(
		    out, "\n\talso, shared to following %zu user(s):\n\n", key->n_sharees);
	for (size_t i = 0; rc == 0 && i < key->n_sharees; i++)
		rc = put_user(connection, "\t\t", key->sharees[i].username, out, err);
	if (key->use_quorum > 0)
		bytes_append_format(out,
		    "         %u Users need to approve to use/manage this key\n", key->use_quorum);
	return rc == 0 && bytes_failed(out) ? error_raise(err, ERR_MEMORY) : rc;
}
