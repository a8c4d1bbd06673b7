/* Formats a key's attributes and users in the style of Client SDK 3. */
#include "commands/sdk3/key.h"

#include "base/error.h"
#include "base/visible.h"
#include "commands/sdk3/dialect.h"
#include "localhsm/hsm-user.h"
#include "localhsm/key-numbers.h"

#include <inttypes.h>
#include <stdio.h>

/*
 * These constants are used to compute the total size that getAttribute prints. Each attribute has a
 * header of HEAD_SIZE bytes. A label or ID counts as TEXT_SIZE bytes, regardless of its length.
 */
#define HEAD_SIZE 8
#define TEXT_SIZE 144

void sdk3_attributes_list(unsigned flags, struct bytes *out)
{
	bytes_append_text(
	    out, "Following are the possible attribute values for getAttributes:\n\n");
	for (size_t i = 0; sdk3_attribute_at(i); i++) {
		const struct sdk3_attribute *row = sdk3_attribute_at(i);

		if ((row->flags & flags) == flags)
			bytes_append_format(
			    out, "      OBJ_ATTR_%-23s= %" PRIu32 "\n", row->name, row->number);
	}
}

/* The next two functions append a value in hexadecimal, and return its size in bytes. */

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

/*
 * Appends the value of a key's attribute to 'out'. Returns the size of the value in bytes, or 0 if
 * the key doesn't have the attribute. 'scalar_size' is the size to use for Booleans, key classes,
 * and key types.
 */
static size_t put_value(
    struct bytes *out, const struct key_view *key, enum key_attribute attribute, int scalar_size)
{
	unsigned bits =
	    key->type == KEY_EC ? key_curve_rows[key->curve].nid : key->modulus_size_bits;

	switch ((int)attribute) {
	case ATTR_CLASS:
		return put_number(out, key_class_rows[key->class].pkcs11, scalar_size);
	case ATTR_KEY_TYPE:
		return put_number(out, key_type_rows[key->type].pkcs11, scalar_size);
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
		return put_number(out, key_view_flag(key, attribute), scalar_size);
	}
}

static void put_attribute(struct bytes *out, const struct key_view *key, uint64_t number,
    int scalar_size, struct sdk3_attribute_total *total)
{
	const struct sdk3_attribute *row = sdk3_attribute_find(number);
	struct bytes value = BYTES_INIT;
	size_t size = row ? put_value(&value, key, row->attribute, scalar_size) : 0;

	if (row && size > 0) {
		bytes_append_format(out, "OBJ_ATTR_%s\n%s\n", row->name, bytes_text(&value));
		total->count++;
		total->size += HEAD_SIZE + size;
	}
	out->failed |= bytes_failed(&value);
	bytes_done(&value);
}

int sdk3_attribute_print(enum sdk3_dialect dialect, const struct key_view *key, uint64_t number,
    struct bytes *out, struct sdk3_attribute_total *total, struct error *err)
{
	struct sdk3_attribute_total sum = {0, 0};
	size_t count = 0;
	const uint32_t *all = sdk3_all_attributes(dialect, &count);

	if (number != SDK3_ATTRIBUTE_ALL)
		put_attribute(out, key, number, 4, &sum);
	for (size_t i = 0; number == SDK3_ATTRIBUTE_ALL && i < count; i++)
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
