/* A key as a plan keeps it. A key_view is several times as large, and a cluster has 16,666. */
#include "lab/plan/private.h"

#include <string.h>

static bool add_text(struct bytes *texts, const char *text)
{
	bytes_append(texts, text, strlen(text) + 1);
	return true;
}

static bool add_hex(struct bytes *texts, const void *data, size_t len)
{
	bytes_append_text(texts, "0x");
	bytes_append_hex(texts, data, len);
	bytes_append_char(texts, '\0');
	return true;
}

static bool add_number(struct bytes *texts, uint32_t number)
{
	bytes_append_format(texts, "%u", (unsigned)number);
	bytes_append_char(texts, '\0');
	return true;
}

/* Whether key list shows the attribute of such a key. Appends the value, unless it is a flag. */
static bool add_value(struct bytes *texts, const struct key_view *key, enum key_attribute attribute)
{
	if (attribute == ATTR_ID)
		return add_hex(texts, key->id, key->id_len);
	if (attribute == ATTR_CHECK_VALUE && key->has_check_value)
		return add_hex(texts, key->check_value, sizeof(key->check_value));
	if (attribute == ATTR_MLDSA_ALGORITHM && key->type == KEY_ML_DSA)
		return add_text(texts, mldsa_algorithm_name(key->mldsa_algorithm));
	if (attribute == ATTR_KEY_LENGTH_BYTES)
		return add_number(texts, key->key_length_bytes);
	if (attribute == ATTR_EC_POINT && key->type == KEY_EC)
		return add_hex(texts, key->ec_point.data, key->ec_point.len);
	if (attribute == ATTR_CURVE && key->type == KEY_EC)
		return add_text(texts, key_curve_name(key->curve));
	if (attribute == ATTR_PUBLIC_EXPONENT && key->type == KEY_RSA)
		return add_hex(texts, key->public_exponent.data, key->public_exponent.len);
	if (attribute == ATTR_MODULUS && key->type == KEY_RSA)
		return add_hex(texts, key->modulus.data, key->modulus.len);
	if (attribute == ATTR_MODULUS_SIZE_BITS && key->type == KEY_RSA)
		return add_number(texts, key->modulus_size_bits);
	return key_attribute_kind(attribute) == ATTRIBUTE_BOOL;
}

static void add_sharees(struct bytes *texts, const struct key_view *key)
{
	const char *last = "";

	for (size_t i = 0; i < key->n_sharees; i++) {
		const char *next = NULL;

		for (size_t j = 0; j < key->n_sharees; j++) {
			const char *name = key->sharees[j].username;

			if (strcmp(name, last) > 0 && (!next || strcmp(name, next) < 0))
				next = name;
		}
		if (!next)
			break;
		add_text(texts, next);
		last = next;
	}
	add_text(texts, "");
}

struct key_view plan_real_view(
    const struct plan_side *side, const struct key_view *key, const struct key_identity *identity)
{
	struct key_view real = *key;
	const struct key_view *listed;

	if (!side->record || identity->provenance != PROVENANCE_LISTED)
		return real;
	listed = &identity->listed->view;
	real.has_check_value = listed->has_check_value;
	memcpy(real.check_value, listed->check_value, sizeof(real.check_value));
	real.key_length_bytes = listed->key_length_bytes;
	real.ec_point = listed->ec_point;
	real.public_exponent = listed->public_exponent;
	real.modulus = listed->modulus;
	return real;
}

/* Whether the real key has this value, as far as anybody knows. */
static bool is_fact(
    const struct plan_side *side, const struct key_identity *identity, enum key_attribute attribute)
{
	if (!side->record || identity->provenance == PROVENANCE_OWN)
		return true;
	if (identity->provenance == PROVENANCE_LISTED)
		return listed_key_shows(identity->listed, attribute);
	return identity->provenance == PROVENANCE_COPY &&
	       (attribute == ATTR_ID || key_attribute_kind(attribute) == ATTRIBUTE_BOOL);
}

static struct plan_key describe(
    const struct plan_side *side, const struct key_view *key, const struct key_identity *identity)
{
	struct plan_key row = {
	    .reference = key->reference,
	    .is_described = identity->has_shape && key->owner[0] != '\0',
	    .spec = key_view_spec(key),
	    .class = key->class,
	    .flags = key->flags,
	    .manage_quorum = key->manage_quorum,
	    .use_quorum = key->use_quorum,
	    .shows_quorum = identity->provenance != PROVENANCE_UNRECORDED,
	};

	if (side->record && identity->provenance == PROVENANCE_LISTED) {
		row.presumed = identity->listed->absent;
		row.shows_quorum = identity->listed->has_quorum_values;
	}
	return row;
}

int plan_row_make(struct pool *pool, struct plan_key *row, const struct plan_side *side,
    const struct key_view *key, const struct key_identity *identity, struct error *err)
{
	static const enum key_attribute order[] = {EACH_PRINTED_ATTRIBUTE(KEY_ROW_CONSTANT)};
	const struct key_view real = plan_real_view(side, key, identity);
	struct bytes texts = BYTES_INIT;
	size_t sharees, values;

	*row = describe(side, key, identity);
	memcpy(row->owner, key->owner, sizeof(row->owner));
	add_text(&texts, key->label);
	sharees = texts.len;
	add_sharees(&texts, key);
	values = texts.len;
	for (size_t i = 0; i < ARRAY_LENGTH(order); i++) {
		if (is_fact(side, identity, order[i]) && add_value(&texts, &real, order[i]))
			row->shown |= ATTRIBUTE_BIT(order[i]);
	}
	row->label = pool_take(pool, &texts);
	if (pool->failed)
		return error_raise(err, ERR_MEMORY);
	row->sharees = row->label + sharees;
	row->values = row->label + values;
	return 0;
}

const char *plan_key_value(const struct plan_key *key, enum key_attribute attribute)
{
	static const enum key_attribute order[] = {EACH_PRINTED_ATTRIBUTE(KEY_ROW_CONSTANT)};
	const char *value = key->values;

	if (!(key->shown & ATTRIBUTE_BIT(attribute)))
		return NULL;
	for (const enum key_attribute *at = order; *at != attribute; at++) {
		if ((key->shown & ATTRIBUTE_BIT(*at)) && key_attribute_kind(*at) != ATTRIBUTE_BOOL)
			value = plan_next_text(value);
	}
	return value;
}

const char *plan_next_text(const char *text)
{
	return text + strlen(text) + 1;
}
