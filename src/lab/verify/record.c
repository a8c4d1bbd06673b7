/* Builds key records from the plan and from KMS public keys, and compares their key material. */
#include "lab/verify/private.h"

#include "base/error.h"
#include "crypto/crypto.h"
#include "json/json.h"
#include "localhsm/api-kms.h"

#include <stdlib.h>
#include <string.h>

static bool parse_text_attribute(
    struct key_view *view, enum key_attribute attribute, const char *text)
{
	if (attribute == ATTR_KEY_TYPE)
		return key_type_from_name(text, &view->type);
	if (attribute == ATTR_CLASS)
		return key_class_from_name(text, &view->class);
	if (attribute == ATTR_CURVE)
		return key_curve_from_name(text, &view->curve);
	if (attribute == ATTR_MLDSA_ALGORITHM)
		return mldsa_algorithm_from_name(text, &view->mldsa_algorithm);
	if (attribute == ATTR_LABEL)
		SET_TEXT(view->label, text);
	return attribute != ATTR_LABEL || strlen(text) < sizeof(view->label);
}

static bool parse_hex_attribute(
    struct key_view *view, enum key_attribute attribute, const char *text)
{
	struct bytes small = BYTES_INIT;
	struct bytes *value = attribute == ATTR_MODULUS           ? &view->modulus
			      : attribute == ATTR_PUBLIC_EXPONENT ? &view->public_exponent
			      : attribute == ATTR_EC_POINT        ? &view->ec_point
								  : &small;
	bool is_valid;

	bytes_clear(value);
	is_valid = bytes_from_hex(value, text, strlen(text)) && small.len <= sizeof(view->id);
	if (is_valid && attribute == ATTR_ID) {
		view->id_len = small.len;
		memcpy(view->id, bytes_text(&small), small.len);
	} else if (is_valid && attribute == ATTR_CHECK_VALUE &&
		   small.len == sizeof(view->check_value)) {
		view->has_check_value = true;
		memcpy(view->check_value, bytes_text(&small), small.len);
	}
	bytes_done(&small);
	return is_valid;
}

bool verify_draft_parse_attribute(struct key_draft *draft, const struct json *member)
{
	const enum key_attribute attribute = key_attribute_from_name(json_name(member));
	const char *text = json_string(member);
	struct key_view *view = &draft->view;
	uint64_t value = 0;

	if (attribute == ATTR_COUNT ||
	    (attribute != ATTR_LABEL && text && strcmp(text, "inconsistent") == 0))
		return true;
	draft->known |= FACT(attribute);
	switch (key_attribute_kind(attribute)) {
	case ATTRIBUTE_BOOL:
		view->flags |= json_bool(member) ? FACT(attribute) : 0;
		return json_type_of(member) == JSON_BOOL;
	case ATTRIBUTE_NUMBER:
		if (!json_uint(member, &value) || value > UINT32_MAX)
			return false;
		*(attribute == ATTR_KEY_LENGTH_BYTES ? &view->key_length_bytes
						     : &view->modulus_size_bits) = (uint32_t)value;
		return true;
	case ATTRIBUTE_HEX:
		return text && parse_hex_attribute(view, attribute, text);
	case ATTRIBUTE_TEXT:
	case ATTRIBUTE_WORD:
		break;
	}
	return text && parse_text_attribute(view, attribute, text);
}

void verify_draft_finish(struct pool *pool, struct key_draft *draft, struct key_record *key)
{
	key_record_make(pool, key, &draft->view, draft->known);
	key->provenance = PROVENANCE_LISTED;
	key_record_normalize(pool, key);
	key_view_done(&draft->view);
}

bool verify_parse_public_key(struct pool *pool, const struct bytes *spki, struct key_record *key)
{
	struct crypto_public_info info = {0};
	struct error ignored = ERROR_INIT;
	struct key_draft draft = {.known = FACT(ATTR_KEY_TYPE) | FACT(ATTR_CURVE) | MATERIAL_FACTS};

	if (spki->len == 0 || crypto_public_info(spki->data, spki->len, &info, &ignored) != 0)
		return false;
	draft.view = (struct key_view){.reference = key->reference,
	    .type = info.type,
	    .class = KEY_CLASS_PUBLIC,
	    .curve = info.curve,
	    .ec_point = info.ec_point,
	    .public_exponent = info.public_exponent,
	    .modulus = info.modulus};
	info.ec_point = info.public_exponent = info.modulus = (struct bytes)BYTES_INIT;
	crypto_public_info_done(&info);
	verify_draft_finish(pool, &draft, key);
	return true;
}

void verify_compare_material(struct verification *verification, struct row *row,
    const struct key_record *original, const struct key_record *copy)
{
	const enum key_match match = key_same_material(original, copy, NULL);
	const struct key_evidence evidence = key_evidence(original);

	row->result = match == MATCH_SAME ? RESULT_SAME : RESULT_UNPROVED;
	if (match != MATCH_DIFFERENT && evidence.digits && key_evidence(copy).digits &&
	    key_differences(original, copy, MATERIAL_FACTS) == 0)
		row->proof = evidence.is_public ? "public key" : "check value";
	/*
	 * If the destination cluster generated its key, the key can't be a copy, even if all
	 * compared attributes match. In that case, report the 'local' attribute as the difference.
	 */
	if (match == MATCH_DIFFERENT && row->n_differences == 0)
		verify_add_difference(verification, row,
		    &(struct mismatch){
			key_fact_name(ATTR_LOCAL), "false", key_value(copy, ATTR_LOCAL)});
}

bool verify_is_kms_user_key(const struct key_record *key)
{
	return strcmp(key->owner, KMS_USER) == 0;
}

bool verify_is_plain_word(const char *text)
{
	const size_t len =
	    strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.");

	return len > 0 && text[len] == '\0';
}
