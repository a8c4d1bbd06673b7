/* Parses the keys in 'key list --verbose' output. */
#include "lab/inventory-reader/private.h"

#include "base/array.h"
#include "json/json.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/key-numbers.h"

static const char inconsistent[] = "inconsistent";

/*
 * A static string that explains why a key is unusable, or NULL if the key was parsed successfully.
 */
typedef const char *key_problem;

static key_problem read_hex(
    struct pool *pool, const struct json *attributes, const char *member, struct bytes *bytes)
{
	const char *text = json_text(attributes, member);
	bool is_valid;

	bytes_clear(bytes);
	if (strcmp(text, inconsistent) == 0)
		return NULL;
	is_valid = bytes_from_hex(bytes, text, strlen(text));
	pool->failed |= bytes_failed(bytes);
	return is_valid ? NULL : "one of the key's attribute values is not valid hexadecimal";
}

static key_problem read_rsa(struct pool *pool, const struct json *attributes, struct key_view *view)
{
	key_problem reason = read_hex(pool, attributes, "modulus", &view->modulus);
	uint64_t bits = 0;

	if (!reason)
		reason = read_hex(pool, attributes, "public-exponent", &view->public_exponent);
	if (reason)
		return reason;
	if (!reader_number(attributes, "modulus-size-bits", &bits))
		bits = 8 * view->modulus.len;
	if (bits > RSA_BITS_MAX)
		return "the key's modulus is too large: the limit is " DIGITS_OF(
		    RSA_BITS_MAX) " bits";
	view->modulus_size_bits = (uint32_t)bits;
	return bits ? NULL : "the key's modulus is missing from the inventory";
}

static key_problem read_ec(struct pool *pool, const struct json *attributes, struct listed_key *key)
{
	struct key_view *view = &key->view;
	struct bytes *point = &view->ec_point;
	key_problem reason = read_hex(pool, attributes, "ec-point", point);
	struct key_number bare;

	if (reason)
		return reason;
	if (!key_curve_from_name(json_text(attributes, "curve"), &view->curve))
		return "this version of localhsm doesn't recognize the key's curve";
	bare = key_bare_point(view->curve, (struct key_number){point->data, point->len});
	key->has_der_point = bare.len < point->len;
	if (key->has_der_point)
		memmove(point->data, bare.data, bare.len);
	point->len = bare.len;
	return NULL;
}

static key_problem read_type(
    struct pool *pool, const struct json *attributes, struct listed_key *key)
{
	struct key_view *view = &key->view;
	uint64_t length = 0;

	if (!key_class_from_name(json_text(attributes, "class"), &view->class))
		key->absent |= ATTRIBUTE_BIT(ATTR_CLASS);
	if (!key_type_from_name(json_text(attributes, "key-type"), &view->type))
		key->absent |= ATTRIBUTE_BIT(ATTR_KEY_TYPE);
	if (reader_number(attributes, "key-length-bytes", &length) && length <= UINT16_MAX)
		view->key_length_bytes = (uint32_t)length;
	if (key->absent & ATTRIBUTE_BIT(ATTR_CLASS))
		return "the key's class is missing from the inventory";
	if (key->absent & ATTRIBUTE_BIT(ATTR_KEY_TYPE))
		return "this version of localhsm doesn't recognize the key's type";
	if ((view->class != KEY_CLASS_SECRET) != key_type_rows[view->type].is_pair)
		return "the key's class is not valid for its type";
	switch (view->type) {
	case KEY_RSA:
		return read_rsa(pool, attributes, view);
	case KEY_EC:
		return read_ec(pool, attributes, key);
	case KEY_DSA:
		view->modulus_size_bits = DSA_BITS;
		return read_hex(pool, attributes, "modulus", &view->modulus);
	case KEY_ML_DSA:
		return mldsa_algorithm_from_name(
			   json_text(attributes, "mldsa-algorithm"), &view->mldsa_algorithm)
			   ? NULL
			   : "this version of localhsm doesn't recognize the key's algorithm";
	case KEY_AES:
	case KEY_DES3:
	case KEY_GENERIC_SECRET:
		break;
	}
	return view->key_length_bytes > 0 ? NULL : "the key's length is missing from the inventory";
}

static key_problem read_identifiers(
    struct pool *pool, const struct json *attributes, struct key_view *view)
{
	struct bytes value = BYTES_INIT;
	key_problem reason = NULL;

	if (!reader_copy_text(json_text(attributes, "label"), view->label, sizeof(view->label)))
		return "the key's label is too long: the limit is " DIGITS_OF(
		    KEY_LABEL_MAX) " characters";
	reason = read_hex(pool, attributes, "id", &value);
	if (!reason && value.len > sizeof(view->id))
		reason = "the key's ID is too long: the limit is " DIGITS_OF(KEY_ID_MAX) " bytes";
	if (!reason && value.len > 0) {
		memcpy(view->id, value.data, value.len);
		view->id_len = value.len;
	}
	if (!reason)
		reason = read_hex(pool, attributes, "check-value", &value);
	view->has_check_value = !reason && value.len == sizeof(view->check_value);
	if (view->has_check_value)
		memcpy(view->check_value, value.data, value.len);
	bytes_done(&value);
	return reason;
}

/* Reads the Boolean attributes. A missing attribute gets the default value for a new key. */
static void read_flags(const struct json *attributes, struct listed_key *key)
{
	for (enum key_attribute attribute = 0; attribute < ATTR_COUNT; attribute++) {
		const struct json *value;

		if (key_attribute_kind(attribute) != ATTRIBUTE_BOOL)
			continue;
		value = json_member(attributes, key_attribute_name(attribute));
		if (reader_equals_bool(value, true))
			key->view.flags |= ATTRIBUTE_BIT(attribute);
		else if (!reader_equals_bool(value, false))
			key->absent |= ATTRIBUTE_BIT(attribute);
	}
	key->view.flags |= key->absent & key_default_flags(key->view.class);
	if (!key_view_flag(&key->view, ATTR_EXTRACTABLE) && key_view_flag(&key->view, ATTR_LOCAL))
		key->view.flags |= key->absent & ATTRIBUTE_BIT(ATTR_NEVER_EXTRACTABLE);
}

static void find_absent_values(const struct json *attributes, struct listed_key *key)
{
	const struct key_view *view = &key->view;

	for (enum key_attribute attribute = 0; attribute < ATTR_COUNT; attribute++) {
		if (key->is_inconsistent && attribute != ATTR_LABEL &&
		    strcmp(json_text(attributes, key_attribute_name(attribute)), inconsistent) == 0)
			key->view.inconsistent |= ATTRIBUTE_BIT(attribute);
	}
	if (!json_string(json_member(attributes, "label")))
		key->absent |= ATTRIBUTE_BIT(ATTR_LABEL);
	if (!json_string(json_member(attributes, "id")))
		key->absent |= ATTRIBUTE_BIT(ATTR_ID);
	/* Without the modulus or EC point, a public key can't be matched with its private key. */
	if (view->type == KEY_RSA && view->modulus.len == 0)
		key->absent |= ATTRIBUTE_BIT(ATTR_MODULUS);
	if (view->type == KEY_EC && view->ec_point.len == 0)
		key->absent |= ATTRIBUTE_BIT(ATTR_EC_POINT);
	if (view->type == KEY_RSA && view->public_exponent.len == 0)
		key->absent |= ATTRIBUTE_BIT(ATTR_PUBLIC_EXPONENT);
}

static key_problem read_key_info(
    struct saved_inventory *saved, const struct json *info, struct listed_key *key)
{
	struct key_view *view = &key->view;
	const struct json *owners = json_member(info, "key-owners"),
			  *sharees = json_member(info, "shared-users"),
			  *values = json_member(info, "key-quorum-values");
	uint64_t manage = 0, use = 0;

	if (json_count(owners) != 1 ||
	    !reader_copy_username(json_text(json_first(owners), "username"), view->owner))
		return "the key's owner is missing from the inventory";
	if (json_type_of(sharees) != JSON_ARRAY || json_count(sharees) > HSM_USERS_MAX)
		return "the inventory doesn't show which users the key is shared with";
	for (const struct json *at = json_first(sharees); at; at = json_next(at)) {
		struct key_sharee *all = array_add(view->sharees, &view->n_sharees, sizeof(*all));

		saved->pool.failed |= !all;
		view->sharees = all ? all : view->sharees;
		if (!all || !reader_copy_username(
				json_text(at, "username"), all[view->n_sharees - 1].username))
			return "the inventory is missing the name of a user that the key is shared "
			       "with";
	}
	/* Clients before version 5.14 don't print key quorum values. */
	key->has_quorum_values = reader_number(values, "manage-key-quorum-value", &manage);
	if (!reader_number(values, "use-key-quorum-value", &use))
		key->has_quorum_values = false;
	view->manage_quorum = (unsigned)manage;
	view->use_quorum = (unsigned)use;
	return NULL;
}

/*
 * Parses a key, and returns the reason if it is unusable. Parsing continues after a problem,
 * because the partial data of an unusable key is stored too.
 */
static key_problem read_key(
    struct saved_inventory *saved, const struct json *object, struct listed_key *key)
{
	const struct json *info = json_member(object, "key-info"),
			  *attributes = json_member(object, "attributes");
	key_problem info_problem = read_key_info(saved, info, key);
	key_problem type_problem = read_type(&saved->pool, attributes, key);
	key_problem identifier_problem = read_identifiers(&saved->pool, attributes, &key->view);

	read_flags(attributes, key);
	find_absent_values(attributes, key);
	if (identifier_problem)
		key->absent |= ATTRIBUTE_BIT(ATTR_ID);
	if (identifier_problem && key->view.label[0] == '\0')
		key->absent |= ATTRIBUTE_BIT(ATTR_LABEL);
	if (!info || !attributes)
		return "the inventory has only part of the key's data. Run 'key list --verbose' as "
		       "the key's owner";
	if (info_problem)
		return info_problem;
	return type_problem ? type_problem : identifier_problem;
}

/*
 * Returns true if any value in a key's JSON is the string "inconsistent". Labels and usernames are
 * ignored, because that string is a valid label or username. As a result, inconsistent labels can't
 * be detected here.
 */
/* NOLINTNEXTLINE(misc-no-recursion): the JSON and YAML parsers limit the depth */
static bool is_inconsistent(const struct json *value)
{
	for (const struct json *at = json_first(value); at; at = json_next(at)) {
		if (is_inconsistent(at) && at != json_member(value, "label") &&
		    at != json_member(value, "username"))
			return true;
	}
	return json_string(value) && strcmp(json_string(value), inconsistent) == 0;
}

struct listed_key *reader_add_key(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	uint64_t reference = 0;
	struct listed_key *key;

	if (!reader_number(object, "key-reference", &reference)) {
		reader_gap(saved, cluster, "a key", "the key reference '%s' is not a number",
		    json_text(object, "key-reference"));
		return NULL;
	}
	key = POOL_ADD(&saved->pool, cluster->keys, cluster->n_keys);
	if (saved->pool.failed)
		return NULL;
	key->view.reference = reference;
	key->is_inconsistent = is_inconsistent(object);
	key->is_partial = strcmp(json_text(json_member(object, "key-info"), "cluster-coverage"),
			      inconsistent) == 0;
	key->refusal = read_key(saved, object, key);
	return key;
}

void listed_key_record(struct pool *pool, const struct listed_key *key, struct key_record *record)
{
	const struct key_view *view = &key->view;
	const uint64_t unknown =
	    key->absent | view->inconsistent | (key->has_quorum_values ? 0 : QUORUM_FACTS) |
	    (view->owner[0] != '\0' ? 0 : FACT(FACT_OWNER)) |
	    (key->refusal ? FACT(FACT_SHAREES) : 0) |
	    (view->key_length_bytes > 0 ? 0 : FACT(ATTR_KEY_LENGTH_BYTES)) |
	    (view->modulus_size_bits > 0 ? 0 : FACT(ATTR_MODULUS_SIZE_BITS)) |
	    (view->curve != CURVE_NONE ? 0 : FACT(ATTR_CURVE)) |
	    (view->mldsa_algorithm != MLDSA_NONE ? 0 : FACT(ATTR_MLDSA_ALGORITHM));

	key_record_make(pool, record, view, ~unknown);
	record->provenance = PROVENANCE_LISTED;
	record->presumed = key->absent;
	record->disputed = view->inconsistent;
	record->is_inconsistent = key->is_inconsistent;
	record->is_partial = key->is_partial;
	record->has_conflict = key->has_conflict;
	record->is_omitted = key->is_omitted;
	memcpy(record->fingerprint, key->fingerprint, sizeof(record->fingerprint));
}
