/*
 * Builds, modifies, and compares key records. A record stores its Boolean attributes as flags, and
 * its other values as the strings that 'key list' prints.
 */
#include "lab/key.h"

#include "base/array.h"
#include "base/error.h"
#include "base/pool.h"
#include "localhsm/api-kms.h"
#include "localhsm/key-numbers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEX_PREFIX "0x"
#define PREFIX_LEN (sizeof(HEX_PREFIX) - 1)
#define TEMPLATE_FACTS (FACT(ATTR_WRAP_TEMPLATE) | FACT(ATTR_UNWRAP_TEMPLATE))
#define TEXT_FACTS (ALL_FACTS & ~FLAG_FACTS & ~TEMPLATE_FACTS)
#define RSA_FACTS (FACT(ATTR_MODULUS) | FACT(ATTR_PUBLIC_EXPONENT) | FACT(ATTR_MODULUS_SIZE_BITS))
#define EC_FACTS (FACT(ATTR_EC_POINT) | FACT(ATTR_CURVE))

static_assert(__builtin_popcountll(TEXT_FACTS) == KEY_TEXTS,
    "The number of key attributes that are stored as strings has changed. Update the KEY_TEXTS "
    "constant in lab/key.h");

/* Returns a property's index in key_record.texts. The property must be in TEXT_FACTS. */
#define TEXT_INDEX(fact) __builtin_popcountll(TEXT_FACTS &(FACT(fact) - 1))

const char *key_fact_name(unsigned fact)
{
	static const char *const names[] = {"owner", "sharees", "manage-quorum", "use-quorum"};

	return fact < FACT_OWNER ? key_attribute_name((enum key_attribute)fact)
				 : names[fact - FACT_OWNER];
}

/* Returns a bit mask of the key properties whose values are available in 'view'. */

static uint64_t facts_of_view(const struct key_view *view)
{
	return ALL_FACTS & ~TEMPLATE_FACTS & ~(view->has_check_value ? 0 : FACT(ATTR_CHECK_VALUE)) &
	       ~(view->type == KEY_RSA ? 0 : RSA_FACTS) & ~(view->type == KEY_EC ? 0 : EC_FACTS) &
	       ~(view->type == KEY_ML_DSA ? 0 : FACT(ATTR_MLDSA_ALGORITHM)) &
	       ~(view->modulus.len > 0 ? 0 : FACT(ATTR_MODULUS)) &
	       ~(view->public_exponent.len > 0 ? 0 : FACT(ATTR_PUBLIC_EXPONENT)) &
	       ~(view->ec_point.len > 0 ? 0 : FACT(ATTR_EC_POINT));
}

static const char *hex(struct pool *pool, const void *data, size_t len)
{
	struct bytes text = BYTES_INIT;

	if (len == 0)
		return HEX_PREFIX;
	bytes_append_text(&text, HEX_PREFIX);
	bytes_append_hex(&text, data, len);
	return pool_take(pool, &text);
}

static const char *number(struct pool *pool, uint32_t value)
{
	return value == 0 ? "0" : pool_format(pool, "%" PRIu32, value);
}

static const char *join_sharees(struct pool *pool, const struct key_record *key)
{
	struct bytes text = BYTES_INIT;

	if (key->n_sharees <= 1)
		return key->n_sharees == 0 ? "" : key->sharees[0];
	for (size_t i = 0; i < key->n_sharees; i++)
		bytes_append_format(&text, "%s%s", i > 0 ? "," : "", key->sharees[i]);
	return pool_take(pool, &text);
}

static const char *text_of(
    struct pool *pool, const struct key_record *key, const struct key_view *view, unsigned fact)
{
	switch (fact) {
	case ATTR_KEY_TYPE:
		return key_type_name(view->type);
	case ATTR_LABEL:
		return key->label;
	case ATTR_ID:
		return hex(pool, view->id, view->id_len);
	case ATTR_CHECK_VALUE:
		return hex(pool, view->check_value, sizeof(view->check_value));
	case ATTR_CLASS:
		return key_class_name(view->class);
	case ATTR_MLDSA_ALGORITHM:
		return mldsa_algorithm_name(view->mldsa_algorithm);
	case ATTR_KEY_LENGTH_BYTES:
		return number(pool, view->key_length_bytes);
	case ATTR_EC_POINT:
		return hex(pool, view->ec_point.data, view->ec_point.len);
	case ATTR_CURVE:
		return key_curve_name(view->curve);
	case ATTR_PUBLIC_EXPONENT:
		return hex(pool, view->public_exponent.data, view->public_exponent.len);
	case ATTR_MODULUS:
		return hex(pool, view->modulus.data, view->modulus.len);
	case ATTR_MODULUS_SIZE_BITS:
		return number(pool, view->modulus_size_bits);
	case FACT_OWNER:
		return key->owner;
	case FACT_SHAREES:
		return join_sharees(pool, key);
	default:
		return number(
		    pool, fact == FACT_MANAGE_QUORUM ? view->manage_quorum : view->use_quorum);
	}
}

static void copy_sharees(struct pool *pool, struct key_record *key, const struct key_view *view)
{
	static const char *const nobody[] = {NULL};
	const char **names = NULL;

	key->sharees = nobody;
	if (view->n_sharees > 0)
		names = (const char **)pool_array(pool, view->n_sharees + 1, sizeof(*names));
	if (!names)
		return;
	for (size_t i = 0; i < view->n_sharees; i++)
		names[i] = pool_text(pool, view->sharees[i].username);
	array_sort((void *)names, view->n_sharees, sizeof(*names), compare_texts);
	for (size_t i = 0; i < view->n_sharees; i++) {
		if (i == 0 || strcmp(names[i], names[key->n_sharees - 1]) != 0)
			names[key->n_sharees++] = names[i];
	}
	names[key->n_sharees] = NULL;
	key->sharees = names;
}

static const char *significant_digits(const char *text)
{
	text += PREFIX_LEN;
	while (text[0] == '0' && text[1] == '0')
		text += 2;
	return text;
}

/*
 * Returns the significant hexadecimal digits of the public key, or NULL if it is unknown. The DER
 * header of an EC point is skipped, because hsm2m.medium prints the header and hsm1.medium doesn't.
 */
static const char *find_public_digits(const struct key_record *key, const struct key_view *view)
{
	const struct key_number point = {view->ec_point.data, view->ec_point.len};

	if (key_knows(key, FACT(ATTR_MODULUS)))
		return significant_digits(key_value(key, ATTR_MODULUS));
	if (!key_knows(key, FACT(ATTR_EC_POINT)) || view->curve == CURVE_NONE)
		return NULL;
	return key_value(key, ATTR_EC_POINT) + PREFIX_LEN +
	       2 * (point.len - key_bare_point(view->curve, point).len);
}

void key_record_make(
    struct pool *pool, struct key_record *key, const struct key_view *view, uint64_t known)
{
	char reference[KEY_REFERENCE_SIZE];

	*key = (struct key_record){.reference = view->reference,
	    .known = known & facts_of_view(view),
	    .flags = view->flags,
	    .spec = key_view_spec(view),
	    .class = view->class,
	    .manage_quorum = view->manage_quorum,
	    .use_quorum = view->use_quorum,
	    .label = pool_text(pool, view->label),
	    .owner = pool_text(pool, view->owner),
	    .is_generated = (known & view->flags & FACT(ATTR_LOCAL)) != 0};
	key->name = key->label[0] != '\0'
			? key->label
			: pool_text(pool, key_reference_text(view->reference, reference));
	copy_sharees(pool, key, view);
	for (unsigned fact = 0; fact < KEY_FACTS; fact++) {
		if (key->known & TEXT_FACTS & FACT(fact))
			key->texts[TEXT_INDEX(fact)] = text_of(pool, key, view, fact);
	}
	/*
	 * After an allocation failure, the attribute strings are placeholders rather than valid
	 * hexadecimal. Mark every attribute as unknown, so that no code tries to parse them.
	 */
	if (pool->failed)
		key->known = 0;
	key->public_digits = find_public_digits(key, view);
}

void key_record_set_label(struct key_record *key, const char *label)
{
	key->known |= FACT(ATTR_LABEL);
	key->texts[TEXT_INDEX(ATTR_LABEL)] = key->label = label;
	if (label[0] != '\0')
		key->name = label;
}

void key_record_set_owner(struct key_record *key, const char *owner)
{
	key->known |= FACT(FACT_OWNER);
	key->texts[TEXT_INDEX(FACT_OWNER)] = key->owner = owner;
}

static void copy_fields(struct key_record *key, const struct key_record *other, uint64_t copied)
{
	if (copied & FACT(ATTR_LABEL))
		key_record_set_label(key, other->label);
	if (copied & FACT(ATTR_KEY_TYPE))
		key->spec.type = other->spec.type;
	if (copied & FACT(ATTR_CLASS))
		key->class = other->class;
	if (copied & FACT(ATTR_CURVE))
		key->spec.curve = other->spec.curve;
	if (copied & FACT(ATTR_MLDSA_ALGORITHM))
		key->spec.mldsa_algorithm = other->spec.mldsa_algorithm;
	if (key->spec.size == 0)
		key->spec.size = other->spec.size;
	if (copied & (FACT(ATTR_MODULUS) | FACT(ATTR_EC_POINT)))
		key->public_digits = other->public_digits;
	if (copied & FACT(ATTR_LOCAL))
		key->is_generated = other->is_generated;
	if (copied & FACT(FACT_OWNER))
		key->owner = other->owner;
	if (copied & FACT(FACT_SHAREES)) {
		key->sharees = other->sharees;
		key->n_sharees = other->n_sharees;
	}
	if (copied & FACT(FACT_MANAGE_QUORUM))
		key->manage_quorum = other->manage_quorum;
	if (copied & FACT(FACT_USE_QUORUM))
		key->use_quorum = other->use_quorum;
}

void key_record_fill_unknown(struct key_record *key, const struct key_record *other, uint64_t facts)
{
	const uint64_t copied = facts & other->known & ~key->known;

	key->known |= copied;
	key->flags = (key->flags & ~copied) | (other->flags & copied);
	for (unsigned fact = 0; fact < KEY_FACTS; fact++) {
		if (copied & TEXT_FACTS & FACT(fact))
			key->texts[TEXT_INDEX(fact)] = other->texts[TEXT_INDEX(fact)];
	}
	copy_fields(key, other, copied);
}

static void replace_digits(
    struct pool *pool, struct key_record *key, unsigned fact, const char *digits)
{
	if (digits && digits != key_value(key, fact) + PREFIX_LEN)
		key->texts[TEXT_INDEX(fact)] = pool_format(pool, HEX_PREFIX "%s", digits);
}

void key_record_normalize(struct pool *pool, struct key_record *key)
{
	const char *exponent = key_value(key, ATTR_PUBLIC_EXPONENT);

	if (key_knows(key, FACT(ATTR_MODULUS)))
		replace_digits(pool, key, ATTR_MODULUS, key->public_digits);
	if (key_knows(key, FACT(ATTR_EC_POINT)))
		replace_digits(pool, key, ATTR_EC_POINT, key->public_digits);
	if (exponent)
		replace_digits(pool, key, ATTR_PUBLIC_EXPONENT, significant_digits(exponent));
	/*
	 * Ignore the length and key check value of an asymmetric key, because they depend on how
	 * the HSM encodes the key.
	 */
	if (!key_knows(key, FACT(ATTR_CLASS)) || key->class != KEY_CLASS_SECRET)
		key->known &= ~FACT(ATTR_KEY_LENGTH_BYTES);
	if (!key_evidence(key).digits || key_evidence(key).is_public)
		key->known &= ~FACT(ATTR_CHECK_VALUE);
}

static void parse_hex(const struct key_record *key, unsigned fact, struct bytes *value)
{
	const char *text = key_value(key, fact);

	if (text && !bytes_from_hex(value, text, strlen(text)))
		value->failed = true;
}

/*
 * Decodes a hexadecimal property into 'to', and returns its length. Returns 0 if the value is
 * unknown, invalid, or longer than 'size'.
 */
static size_t parse_into(
    const struct key_record *key, unsigned fact, struct bytes *buffer, void *to, size_t size)
{
	const size_t before = buffer->len;

	parse_hex(key, fact, buffer);
	if (bytes_failed(buffer) || buffer->len == before || buffer->len - before > size)
		return 0;
	memcpy(to, buffer->data + before, buffer->len - before);
	return buffer->len - before;
}

/*
 * Appends the RSA public exponent to 'exponent'. HSM policy checks need an exponent, so if the
 * attribute is unknown, this function falls back on the value in key->spec.
 */
static void put_exponent(const struct key_record *key, struct bytes *exponent)
{
	parse_hex(key, ATTR_PUBLIC_EXPONENT, exponent);
	if (exponent->len == 0 && key->spec.public_exponent != 0)
		bytes_append_u64(exponent, key->spec.public_exponent);
}

int key_record_view(const struct key_record *key, struct key_view *view, struct error *err)
{
	const char *length = key_value(key, ATTR_KEY_LENGTH_BYTES);
	const bool is_secret = key->class == KEY_CLASS_SECRET;
	struct bytes buffer = BYTES_INIT;
	bool failed;

	*view = (struct key_view){.reference = key->reference,
	    .manage_quorum = key->manage_quorum,
	    .use_quorum = key->use_quorum,
	    .type = key->spec.type,
	    .class = key->class,
	    .flags = key->flags & FLAG_FACTS,
	    .key_length_bytes =
		(uint32_t)(is_secret ? key->spec.size : strtoul(length ? length : "0", NULL, 10)),
	    .curve = key->spec.curve,
	    .modulus_size_bits = is_secret ? 0 : (uint32_t)key->spec.size,
	    .mldsa_algorithm = key->spec.mldsa_algorithm};
	(void)snprintf(view->owner, sizeof(view->owner), "%s", key->owner);
	(void)snprintf(view->label, sizeof(view->label), "%s", key->label);
	view->id_len = parse_into(key, ATTR_ID, &buffer, view->id, sizeof(view->id));
	view->has_check_value = parse_into(key, ATTR_CHECK_VALUE, &buffer, view->check_value,
				    sizeof(view->check_value)) > 0;
	parse_hex(key, ATTR_EC_POINT, &view->ec_point);
	parse_hex(key, ATTR_MODULUS, &view->modulus);
	put_exponent(key, &view->public_exponent);
	view->sharees = key->n_sharees > 0 ? calloc(key->n_sharees, sizeof(*view->sharees)) : NULL;
	for (; view->sharees && view->n_sharees < key->n_sharees; view->n_sharees++)
		(void)snprintf(view->sharees[view->n_sharees].username, USERNAME_MAX + 1, "%s",
		    key->sharees[view->n_sharees]);
	failed = view->n_sharees < key->n_sharees || bytes_failed(&buffer) ||
		 bytes_failed(&view->ec_point) || bytes_failed(&view->modulus) ||
		 bytes_failed(&view->public_exponent);
	bytes_done(&buffer);
	return failed ? error_raise(err, ERR_MEMORY) : 0;
}

const char *key_value(const struct key_record *key, unsigned fact)
{
	if (!(key->known & FACT(fact)))
		return NULL;
	if (FLAG_FACTS & FACT(fact))
		return key->flags & FACT(fact) ? "true" : "false";
	return key->texts[TEXT_INDEX(fact)];
}

/*
 * Compares two keys by one string property, which is selected by the lowest set bit of 'facts'.
 * 'facts' must not be 0.
 */
static int order_first_text(const struct key_record *a, const struct key_record *b, uint64_t facts)
{
	const int index = TEXT_INDEX(__builtin_ctzll(facts));

	return a->texts[index] == b->texts[index] ? 0 : strcmp(a->texts[index], b->texts[index]);
}

uint64_t key_differences(const struct key_record *a, const struct key_record *b, uint64_t facts)
{
	const uint64_t known = facts & a->known & b->known;
	uint64_t differing = (a->flags ^ b->flags) & known & FLAG_FACTS;

	for (uint64_t left = known & TEXT_FACTS; left != 0; left &= left - 1) {
		if (order_first_text(a, b, left) != 0)
			differing |= left & -left;
	}
	return differing;
}

/*
 * An RSA key and its modulus. key_link_pairs() sorts these entries to match public keys with
 * private keys.
 */
struct rsa_entry {
	const char *modulus;
	struct key_record *key;
};

static int by_modulus_and_owner(const void *a, const void *b)
{
	const struct rsa_entry *x = a, *y = b;
	const int order = strcmp(x->modulus, y->modulus);

	return order != 0 ? order : strcmp(x->key->owner, y->key->owner);
}

/* Links the public and private keys among 'entries', which all have the same modulus and owner. */
static void link_pair(const struct rsa_entry *entries, size_t count)
{
	uint64_t public_flags = 0, private_flags = 0;

	for (size_t i = 0; i < count; i++) {
		const struct key_record *key = entries[i].key;

		if (key->class == KEY_CLASS_PUBLIC)
			public_flags |= key->flags & key->known;
		else
			private_flags |= key->flags & key->known;
	}
	for (size_t i = 0; i < count; i++)
		entries[i].key->paired_flags =
		    entries[i].key->class == KEY_CLASS_PUBLIC ? private_flags : public_flags;
}

void key_link_pairs(struct pool *pool, struct key_record *keys, size_t count)
{
	struct rsa_entry *entries = calloc(count + 1, sizeof(*entries));
	size_t n_entries = 0;

	if (!entries) {
		pool->failed = true;
		return;
	}
	for (size_t i = 0; i < count; i++) {
		const char *modulus = key_is_described(&keys[i]) && keys[i].spec.type == KEY_RSA
					  ? key_evidence(&keys[i]).digits
					  : NULL;

		if (modulus)
			entries[n_entries++] = (struct rsa_entry){modulus, &keys[i]};
	}
	array_sort(entries, n_entries, sizeof(*entries), by_modulus_and_owner);
	for (size_t first = 0, end = 0; first < n_entries; first = end) {
		while (end < n_entries && by_modulus_and_owner(&entries[first], &entries[end]) == 0)
			end++;
		link_pair(&entries[first], end - first);
	}
	free(entries);
}

/*
 * Returns the usage attributes that may be turned off on a migrated key without counting as a
 * mismatch. 'localhsm check' recommends these restrictions:
 * - A key that can both wrap keys and decrypt data may be limited to one of those purposes.
 * - Unwrapping may be turned off on a trusted key.
 *
 * An RSA key pair counts as one key, because its public key wraps and its private key decrypts.
 *
 * Keep these rules in sync with stricter_settings() in the runbook.
 */
static uint64_t optional_usage(const struct key_record *copy)
{
	const uint64_t pair_facts = FACT(ATTR_WRAP) | FACT(ATTR_DECRYPT) | FACT(ATTR_TRUSTED);
	const uint64_t flags = (copy->flags & copy->known) | (copy->paired_flags & pair_facts);
	const bool is_for_wrapping = flags & FACT(ATTR_WRAP);
	const bool is_for_data = flags & FACT(ATTR_DECRYPT);
	uint64_t optional = is_for_data ? FACT(ATTR_WRAP) : 0;

	/*
	 * A key that kmsuser owns must keep all of its usage attributes, because KMS depends on
	 * them.
	 */
	if (strcmp(copy->owner, KMS_USER) == 0)
		return 0;
	/*
	 * A migrated wrapping key may have 'decrypt' set to false only if the key is modifiable or
	 * trusted. Otherwise, the attribute can't be set to true again, so existing ciphertexts
	 * could be lost forever.
	 */
	if (is_for_wrapping && (flags & (FACT(ATTR_MODIFIABLE) | FACT(ATTR_TRUSTED))))
		optional |= FACT(ATTR_DECRYPT);
	if ((is_for_wrapping || is_for_data) && (flags & FACT(ATTR_TRUSTED)))
		optional |= FACT(ATTR_UNWRAP);
	return optional;
}

uint64_t key_stricter_facts(const struct key_record *original, const struct key_record *copy)
{
	const uint64_t if_true = FACT(ATTR_WRAP_WITH_TRUSTED);
	const uint64_t if_false = FACT(ATTR_EXTRACTABLE) | FACT(ATTR_DESTROYABLE) |
				  FACT(ATTR_MODIFIABLE) | optional_usage(copy);

	return key_differences(original, copy, (copy->flags & if_true) | (~copy->flags & if_false));
}

int key_order(const struct key_record *a, const struct key_record *b, uint64_t facts)
{
	const uint64_t known = facts & a->known, flags = known & FLAG_FACTS;
	int order = facts & BY_REFERENCE ? COMPARE(a->reference, b->reference) : 0;

	if (order == 0 && (facts & BY_NAME))
		order = strcmp(a->name, b->name);
	if (order == 0)
		order = COMPARE(known, facts & b->known);
	if (order == 0)
		order = COMPARE(a->flags & flags, b->flags & flags);
	for (uint64_t left = known & TEXT_FACTS; order == 0 && left != 0; left &= left - 1)
		order = order_first_text(a, b, left);
	return order;
}
