/*
 * Validates the keys that are declared for both a cloned cluster and its source cluster. The clone
 * gets a copy of each such key, so the two declarations can differ only in properties that can be
 * changed after the key is copied.
 */
#include "lab/apply/plan.h"

#include "base/error.h"
#include "localhsm/hsm-rules.h"

#include <inttypes.h>
#include <string.h>

/*
 * Two keys to compare: 'key' is declared for a cloned cluster, and 'source_key' is declared for the
 * cluster that it is cloned from.
 */
struct key_match {
	const struct declared_cluster *cluster, *source;
	const struct declared_key *key, *source_key;
};

static bool is_copy(const struct key_match *match, size_t half)
{
	const struct declared_key *key = match->key, *source_key = match->source_key;

	return half < key->n_halves && half < source_key->n_halves &&
	       key->halves[half].class == source_key->halves[half].class &&
	       strcmp(key->halves[half].label, source_key->halves[half].label) == 0;
}

/* Returns the source cluster's key that matches either half of 'key', or NULL. */
static const struct declared_key *find_original(const struct declared_cluster *cluster,
    const struct declared_key *key, const struct declared_cluster *source)
{
	for (size_t i = 0; i < key->n_halves; i++) {
		const struct declared_half *half =
		    declared_find_half(source, cluster->users[key->owner].username,
			key->halves[i].class, key->halves[i].label);

		if (half)
			return half->key;
	}
	return nullptr;
}

/*
 * The following functions check that a key is declared with the same type, size, and material in a
 * cloned cluster as in its source cluster.
 */

static int check_size(const struct key_match *match, struct error *err)
{
	const struct declared_key *key = match->key, *source_key = match->source_key;
	const char *member = declared_size_member(key);

	if (key->type == KEY_EC && key->curve != source_key->curve)
		return place_refuse_member(&key->place, "curve", err,
		    "this field must be set to %s, because the key will be copied from cluster %s",
		    key_curve_name(source_key->curve), match->source->name);
	if (key->type != KEY_EC && key->size != source_key->size)
		return place_refuse_member(&key->place, member, err,
		    "this field must be set to %" PRIu64
		    ", because the key will be copied from cluster %s",
		    source_key->size, match->source->name);
	if (key->type == KEY_RSA && key->exponent != source_key->exponent)
		return place_refuse_member(&key->place, "public-exponent", err,
		    "this field must be set to %" PRIu64
		    ", because the key will be copied from cluster %s",
		    source_key->exponent, match->source->name);
	return 0;
}

static int check_material(const struct key_match *match, struct error *err)
{
	const struct declared_key *key = match->key;

	if (!key->material_member ||
	    secret_equal(&key->material.secret, &match->source_key->material.secret))
		return 0;
	return place_refuse_member(&key->place, key->material_member, err,
	    "the key material differs from that of the original key in cluster %s. Specify the "
	    "same key material for both clusters",
	    match->source->name);
}

static int check_type_and_labels(const struct key_match *match, struct error *err)
{
	const struct declared_key *key = match->key, *source_key = match->source_key;

	if (key->type != source_key->type)
		return place_refuse_member(&key->place, "key-type", err,
		    "this field must be set to %s, because the key will be copied from cluster %s",
		    key_type_name(source_key->type), match->source->name);
	for (size_t i = 0; i < key->n_halves; i++) {
		if (!is_copy(match, i))
			return place_refuse_member(&key->place, key->halves[i].label_member, err,
			    "this field must be set to %s, because the key will be copied from "
			    "cluster %s",
			    source_key->halves[i].label, match->source->name);
	}
	return check_size(match, err);
}

/*
 * The following functions check that a key's quorum values and shared users in a cloned cluster are
 * consistent with those in its source cluster.
 */

static int check_quorum(const struct key_match *match, struct error *err)
{
	const struct declared_key *key = match->key, *source_key = match->source_key;

	if (key->manage_quorum == 0 || (key->manage_quorum == source_key->manage_quorum &&
					   key->use_quorum == source_key->use_quorum))
		return 0;
	return place_refuse_member(&key->place, "key-quorum-values", err,
	    "this key will be copied from cluster %s. Specify the same quorum values for both "
	    "clusters, because a key's quorum values can't be changed",
	    match->source->name);
}

static bool is_shared_with(const struct declared_key *key, const char *username)
{
	for (size_t i = 0; i < key->n_sharees; i++) {
		if (strcmp(key->sharees[i].username, username) == 0)
			return true;
	}
	return false;
}

/*
 * Checks that a cloned cluster declares every user that a key is shared with in the source cluster.
 * This is required because the clone's copy of the key remains shared with those users.
 */
static int check_shared_users(const struct key_match *match, struct error *err)
{
	const struct declared_key *key = match->key, *source_key = match->source_key;
	const struct declared_cluster *cluster = match->cluster;

	for (size_t i = 0; i < source_key->n_sharees; i++) {
		const char *name = source_key->sharees[i].username;
		size_t index = declared_find_user(cluster, name);

		if (index == PLAN_NONE || cluster->users[index].role != ROLE_CRYPTO_USER)
			return place_refuse(&key->place, err,
			    "this key will be copied from cluster %s, where it is shared with user "
			    "%s. Add that user to this cluster as a crypto user",
			    match->source->name, name);
	}
	for (size_t i = 0; source_key->manage_quorum > 0 && i < key->n_sharees; i++) {
		if (!is_shared_with(source_key, key->sharees[i].username))
			return place_refuse_member(&key->place, "shared-with", err,
			    "this key will be copied from cluster %s, where it is not shared with "
			    "user %s. Sharing the copy would require approval from %u users",
			    match->source->name, key->sharees[i].username,
			    source_key->manage_quorum);
	}
	return 0;
}

static int check_share_limit(const struct key_match *match, struct error *err)
{
	size_t count = match->source_key->n_sharees;

	for (size_t i = 0; i < match->key->n_sharees; i++)
		count += !is_shared_with(match->source_key, match->key->sharees[i].username);
	if (count <= KEY_SHAREES_MAX)
		return 0;
	return place_refuse_member(&match->key->place, "shared-with", err,
	    "this key will be copied from cluster %s, and the copy will be shared with everyone "
	    "who has access to the original. The key would be shared with %zu users in total, but "
	    "the limit is %d",
	    match->source->name, count, KEY_SHAREES_MAX);
}

/*
 * The following functions compare the attributes that are declared for the same key in a cloned
 * cluster and in its source cluster.
 */

static const struct attribute_value *find_value(
    const struct declared_half *half, enum key_attribute attribute)
{
	for (size_t i = 0; i < half->attributes.count; i++) {
		if (half->attributes.values[i].attribute == attribute)
			return &half->attributes.values[i];
	}
	return NULL;
}

static bool flag_of(const struct declared_half *half, enum key_attribute attribute)
{
	const struct attribute_value *value = find_value(half, attribute);

	return value ? value->flag : (key_default_flags(half->class) >> attribute) & 1U;
}

static bool has_value(const struct declared_half *half, const struct attribute_value *wanted)
{
	const struct attribute_value *value = find_value(half, wanted->attribute);
	size_t len = value ? value->binary.len : 0;

	if (wanted->attribute != ATTR_ID)
		return flag_of(half, wanted->attribute) == wanted->flag;
	return len == wanted->binary.len &&
	       (len == 0 || memcmp(value->binary.data, wanted->binary.data, len) == 0);
}

static int check_attributes(const struct key_match *match, size_t half, struct error *err)
{
	const struct declared_half *wanted = &match->key->halves[half];
	const struct declared_half *source = &match->source_key->halves[half];
	const struct place place = {
	    .within = &match->key->place, .name = wanted->attributes_member};
	bool needs_approval =
	    match->source_key->manage_quorum > 0 && wanted->class != KEY_CLASS_PUBLIC;

	for (size_t i = 0; i < wanted->attributes.count; i++) {
		const struct attribute_value *value = &wanted->attributes.values[i];

		if (!has_value(source, value) &&
		    (needs_approval || !flag_of(source, ATTR_MODIFIABLE) ||
			!key_attribute_can_become(match->cluster->type, match->key->type, value)))
			return place_refuse_member(&place, key_attribute_name(value->attribute),
			    err,
			    "this key will be copied from cluster %s, and the copy inherits the "
			    "original key's attributes. This attribute can't be changed to %s "
			    "after the key is copied",
			    match->source->name, value->text);
	}
	return 0;
}

static int check_replicated_key(const struct key_match *match, struct error *err)
{
	int rc = check_material(match, err);

	if (rc == 0)
		rc = check_type_and_labels(match, err);
	if (rc == 0)
		rc = check_quorum(match, err);
	if (rc == 0)
		rc = check_shared_users(match, err);
	if (rc == 0)
		rc = check_share_limit(match, err);
	for (size_t i = 0; rc == 0 && i < match->key->n_halves; i++)
		rc = check_attributes(match, i, err);
	return rc;
}

int apply_check_copies(const struct declared_cluster *cluster,
    const struct declared_cluster *source, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < cluster->n_keys; i++) {
		struct declared_key *key = &cluster->keys[i];

		key->source_key = find_original(cluster, key, source);
		if (key->source_key)
			rc = check_replicated_key(
			    &(struct key_match){cluster, source, key, key->source_key}, err);
	}
	return rc;
}
