/* What the plan, the lists and KMS say of a key, in one spelling so that it can be compared. */
#include "lab/verify/private.h"

#include "base/error.h"
#include "crypto/crypto.h"
#include "json/json.h"
#include "localhsm/api-kms.h"
#include "localhsm/key-numbers.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define HEX_DIGITS "0123456789abcdefABCDEF"

const char *fact_name(unsigned fact)
{
	static const char *const names[] = {"owner", "sharees", "manage-quorum", "use-quorum"};

	return fact < FACT_OWNER ? key_attribute_name((enum key_attribute)fact)
				 : names[fact - FACT_OWNER];
}

static const char *number(struct verification *verification, uint64_t value)
{
	return value == 0 ? "0" : pool_format(&verification->pool, "%" PRIu64, value);
}

static void take_bytes(struct verification *verification, struct key_facts *facts,
    enum key_attribute attribute, const unsigned char *data, size_t len)
{
	struct bytes text = BYTES_INIT;

	while ((attribute == ATTR_MODULUS || attribute == ATTR_PUBLIC_EXPONENT) && len > 0 &&
	       *data == 0) {
		data++;
		len--;
	}
	if (len == 0) {
		facts->of[attribute] = attribute == ATTR_ID ? "0x" : NULL;
		return;
	}
	bytes_append_text(&text, "0x");
	bytes_append_hex(&text, data, len);
	facts->of[attribute] = pool_take(&verification->pool, &text);
}

/* A word that this version does not know stays as it is, and so differs from all others. */
static const char *word(
    struct verification *verification, enum key_attribute attribute, const char *text)
{
	enum mldsa_algorithm algorithm;
	enum key_curve curve;
	enum key_class class;
	enum key_type type;

	if (attribute == ATTR_KEY_TYPE && key_type_from_name(text, &type))
		return key_type_name(type);
	if (attribute == ATTR_CLASS && key_class_from_name(text, &class))
		return key_class_name(class);
	if (attribute == ATTR_CURVE && key_curve_from_name(text, &curve))
		return key_curve_name(curve);
	if (attribute == ATTR_MLDSA_ALGORITHM && mldsa_algorithm_from_name(text, &algorithm))
		return mldsa_algorithm_name(algorithm);
	return pool_text(&verification->pool, text);
}

static bool take_hex(struct verification *verification, struct key_facts *facts,
    enum key_attribute attribute, const char *text)
{
	struct bytes value = BYTES_INIT;
	const bool is_hex = bytes_from_hex(&value, text, strlen(text));

	if (is_hex)
		take_bytes(verification, facts, attribute, value.data, value.len);
	verification->pool.failed |= bytes_failed(&value);
	bytes_done(&value);
	return is_hex;
}

bool facts_take_attribute(
    struct verification *verification, struct key_facts *facts, const struct json *member)
{
	const enum key_attribute attribute = key_attribute_from_name(json_name(member));
	const char *text = json_string(member);
	uint64_t value = 0;

	if (attribute == ATTR_COUNT ||
	    (attribute != ATTR_LABEL && text && strcmp(text, "inconsistent") == 0))
		return true;
	switch (key_attribute_kind(attribute)) {
	case ATTRIBUTE_BOOL:
		facts->of[attribute] = truth(json_bool(member));
		return json_type_of(member) == JSON_BOOL;
	case ATTRIBUTE_NUMBER:
		if (!json_uint(member, &value))
			return false;
		facts->of[attribute] = number(verification, value);
		return true;
	case ATTRIBUTE_HEX:
		return text && take_hex(verification, facts, attribute, text);
	case ATTRIBUTE_TEXT:
	case ATTRIBUTE_WORD:
		break;
	}
	if (text)
		facts->of[attribute] = word(verification, attribute, text);
	return text != NULL;
}

static int by_username(const void *a, const void *b)
{
	return strcmp(
	    ((const struct key_sharee *)a)->username, ((const struct key_sharee *)b)->username);
}

void facts_take_sharees(
    struct verification *verification, struct key_facts *facts, struct key_sharee *all, size_t n)
{
	struct bytes names = BYTES_INIT;

	array_sort(all, n, sizeof(*all), by_username);
	for (size_t i = 0; i < n; i++)
		bytes_append_format(&names, "%s%s", i > 0 ? "," : "", all[i].username);
	facts->of[FACT_SHAREES] = n > 0 ? pool_take(&verification->pool, &names) : "";
}

static void take_view(
    struct verification *verification, struct key_facts *facts, const struct key_view *view)
{
	for (enum key_attribute attribute = 0; attribute < ATTR_COUNT; attribute++) {
		if (key_attribute_kind(attribute) == ATTRIBUTE_BOOL)
			facts->of[attribute] = truth(key_view_flag(view, attribute));
	}
	facts->of[ATTR_LABEL] = view->label;
	facts->of[ATTR_KEY_TYPE] = key_type_name(view->type);
	facts->of[ATTR_CLASS] = key_class_name(view->class);
	facts->of[ATTR_CURVE] = key_curve_name(view->curve);
	facts->of[ATTR_MLDSA_ALGORITHM] = mldsa_algorithm_name(view->mldsa_algorithm);
	facts->of[ATTR_KEY_LENGTH_BYTES] = number(verification, view->key_length_bytes);
	if (view->type == KEY_RSA)
		facts->of[ATTR_MODULUS_SIZE_BITS] = number(verification, view->modulus_size_bits);
	take_bytes(verification, facts, ATTR_ID, view->id, view->id_len);
	take_bytes(
	    verification, facts, ATTR_CHECK_VALUE, view->check_value, sizeof(view->check_value));
	take_bytes(verification, facts, ATTR_EC_POINT, view->ec_point.data, view->ec_point.len);
	take_bytes(verification, facts, ATTR_MODULUS, view->modulus.data, view->modulus.len);
	take_bytes(verification, facts, ATTR_PUBLIC_EXPONENT, view->public_exponent.data,
	    view->public_exponent.len);
}

void facts_from_list(
    struct verification *verification, struct key_facts *facts, const struct listed_key *key)
{
	const struct key_view *view = &key->view;

	facts->reference = view->reference;
	facts->is_inconsistent = key->is_inconsistent;
	take_view(verification, facts, view);
	for (enum key_attribute attribute = 0; attribute < ATTR_COUNT; attribute++) {
		if (!listed_key_shows(key, attribute))
			facts->of[attribute] = NULL;
	}
	if (view->owner[0] != '\0')
		facts->of[FACT_OWNER] = view->owner;
	if (!key->refusal)
		facts_take_sharees(verification, facts, view->sharees, view->n_sharees);
	if (key->has_quorum_values) {
		facts->of[FACT_MANAGE_QUORUM] = number(verification, view->manage_quorum);
		facts->of[FACT_USE_QUORUM] = number(verification, view->use_quorum);
	}
	facts_finish(verification, facts);
}

bool facts_from_public_key(
    struct verification *verification, struct key_facts *facts, const struct bytes *spki)
{
	struct crypto_public_info info = {0};
	struct error refusal = ERROR_INIT;

	if (spki->len == 0 || crypto_public_info(spki->data, spki->len, &info, &refusal) != 0)
		return false;
	facts->of[ATTR_KEY_TYPE] = key_type_name(info.type);
	if (info.type == KEY_EC)
		facts->of[ATTR_CURVE] = key_curve_name(info.curve);
	take_bytes(verification, facts, ATTR_EC_POINT, info.ec_point.data, info.ec_point.len);
	take_bytes(verification, facts, ATTR_MODULUS, info.modulus.data, info.modulus.len);
	take_bytes(verification, facts, ATTR_PUBLIC_EXPONENT, info.public_exponent.data,
	    info.public_exponent.len);
	crypto_public_info_done(&info);
	facts_finish(verification, facts);
	return true;
}

static bool is(const struct key_facts *facts, unsigned fact, const char *value)
{
	return facts->of[fact] && strcmp(facts->of[fact], value) == 0;
}

/* hsm1.medium prints the bare point, and hsm2m.medium puts a DER header before it. */
static void strip_point(struct verification *verification, struct key_facts *facts)
{
	const char *text = facts->of[ATTR_EC_POINT];
	struct bytes point = BYTES_INIT;
	enum key_curve curve;

	if (text && facts->of[ATTR_CURVE] && key_curve_from_name(facts->of[ATTR_CURVE], &curve) &&
	    bytes_from_hex(&point, text, strlen(text))) {
		const struct key_number bare =
		    key_bare_point(curve, (struct key_number){point.data, point.len});

		if (bare.len < point.len)
			take_bytes(verification, facts, ATTR_EC_POINT, bare.data, bare.len);
	}
	verification->pool.failed |= bytes_failed(&point);
	bytes_done(&point);
}

void facts_finish(struct verification *verification, struct key_facts *facts)
{
	strip_point(verification, facts);
	/* The length and the check value of a pair depend on how an HSM encodes it. */
	if (!is(facts, ATTR_CLASS, key_class_name(KEY_CLASS_SECRET)))
		facts->of[ATTR_KEY_LENGTH_BYTES] = NULL;
	if (is(facts, ATTR_KEY_TYPE, key_type_name(KEY_RSA)) ||
	    is(facts, ATTR_KEY_TYPE, key_type_name(KEY_EC)))
		facts->of[ATTR_CHECK_VALUE] = NULL;
	/* Zeros may stand for a value that the HSM has not computed. */
	if (is(facts, ATTR_CHECK_VALUE, "0x000000"))
		facts->of[ATTR_CHECK_VALUE] = NULL;
	/* Many DSA keys can have one modulus. */
	if (is(facts, ATTR_KEY_TYPE, key_type_name(KEY_DSA)))
		facts->of[ATTR_MODULUS] = NULL;
	facts_forget(facts, FACT(ATTR_WRAP_TEMPLATE) | FACT(ATTR_UNWRAP_TEMPLATE));
}

void facts_forget(struct key_facts *facts, uint64_t which)
{
	for (unsigned fact = 0; fact < FACTS; fact++) {
		if (which & FACT(fact))
			facts->of[fact] = NULL;
	}
}

uint64_t facts_known(const struct key_facts *facts)
{
	uint64_t known = 0;

	for (unsigned fact = 0; fact < FACTS; fact++)
		known |= facts->of[fact] ? FACT(fact) : 0;
	return known;
}

uint64_t facts_differing(const struct key_facts *a, const struct key_facts *b)
{
	uint64_t differing = 0;

	for (unsigned fact = 0; fact < FACTS; fact++) {
		if (a->of[fact] && b->of[fact] && strcmp(a->of[fact], b->of[fact]) != 0)
			differing |= FACT(fact);
	}
	return differing;
}

const char *facts_proof(const struct key_facts *a, const struct key_facts *b)
{
	const uint64_t shown = facts_known(a) & facts_known(b);

	if (facts_differing(a, b) & MATERIAL_FACTS)
		return NULL;
	if (shown & (FACT(ATTR_MODULUS) | FACT(ATTR_EC_POINT)))
		return "public key";
	return shown & FACT(ATTR_CHECK_VALUE) ? "check value" : NULL;
}

bool facts_have_transport_label(const struct key_facts *facts)
{
	const char *label = facts->of[ATTR_LABEL], *owner = facts->of[FACT_OWNER];

	return label && owner && plan_is_transport_label(label, owner);
}

bool facts_are_of_transport_key(const struct key_facts *facts)
{
	return facts_have_transport_label(facts) && facts->of[ATTR_ID] &&
	       strlen(facts->of[ATTR_ID]) >= strlen("0x") + (size_t)2 * TRANSPORT_ID_BYTES;
}

bool facts_are_of_kms_user(const struct key_facts *facts)
{
	return is(facts, FACT_OWNER, KMS_USER);
}

const char *read_reference(const char *text, uint64_t *reference)
{
	char *end;

	if (strncmp(text, "0x", 2) != 0 || strspn(text + 2, HEX_DIGITS) == 0)
		return NULL;
	errno = 0;
	*reference = strtoull(text, &end, 16);
	return errno == 0 ? end : NULL;
}

bool is_plain_word(const char *text)
{
	const size_t len =
	    strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.");

	return len > 0 && text[len] == '\0';
}
