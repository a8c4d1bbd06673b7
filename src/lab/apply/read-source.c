/*
 * Validates the keys that are declared for both a clone and its source cluster. These keys are
 * replicated, so the two declarations can differ only in properties that can be changed later.
 */
#include "lab/apply/plan.h"

#include "base/error.h"
#include "localhsm/hsm-rules.h"

#include <inttypes.h>
#include <string.h>

#define COPIED "the key is copied from %s"

/*
 * A key that is declared for the clone ('key'), and a source cluster key to compare it with
 * ('source_key').
 */
struct pair {
	const struct declared_cluster *cluster, *source;
	const struct declared_key *key, *other;
};

static bool is_copy(const struct pair *pair, size_t half)
{
	const struct declared_key *key = pair->key, *other = pair->other;

	return half < key->n_halves && half < other->n_halves &&
	       key->halves[half].class == other->halves[half].class &&
	       strcmp(key->halves[half].label, other->halves[half].label) == 0;
}

static bool is_common(const struct pair *pair)
{
	const char *owner = pair->cluster->users[pair->key->owner].username;
	const char *other = pair->source->users[pair->other->owner].username;

	return strcmp(owner, other) == 0 && (is_copy(pair, 0) || is_copy(pair, 1));
}

/* Type, size, and key material */

static int check_size(const struct pair *pair, struct error *err)
{
	const struct declared_key *key = pair->key, *other = pair->other;
	const char *member = declared_size_member(key);

	if (key->type == KEY_EC && key->curve != other->curve)
		return place_refuse_member(&key->place, "curve", err, "it must be %s: " COPIED,
		    key_curve_name(other->curve), pair->source->name);
	if (key->type != KEY_EC && key->size != other->size)
		return place_refuse_member(&key->place, member, err,
		    "it must be %" PRIu64 ": " COPIED, other->size, pair->source->name);
	if (key->type == KEY_RSA && key->exponent != other->exponent)
		return place_refuse_member(&key->place, "public-exponent", err,
		    "it must be %" PRIu64 ": " COPIED, other->exponent, pair->source->name);
	return 0;
}

static int check_material(const struct pair *pair, struct error *err)
{
	const struct declared_key *key = pair->key;

	if (!key->material_member ||
	    secret_equal(&key->material.secret, &pair->other->material.secret))
		return 0;
	return place_refuse_member(&key->place, key->material_member, err,
	    COPIED ", so that cluster must declare the same material", pair->source->name);
}

static int check_kind(const struct pair *pair, struct error *err)
{
	const struct declared_key *key = pair->key, *other = pair->other;

	if (key->type != other->type)
		return place_refuse_member(&key->place, "key-type", err, "it must be %s: " COPIED,
		    key_type_name(other->type), pair->source->name);
	for (size_t i = 0; i < key->n_halves; i++) {
		if (!is_copy(pair, i))
			return place_refuse_member(&key->place, key->halves[i].label_member, err,
			    "it must be %s: " COPIED, other->halves[i].label, pair->source->name);
	}
	return check_size(pair, err);
}

/* Quorum values and shared users */

static int check_quorum(const struct pair *pair, struct error *err)
{
	const struct declared_key *key = pair->key, *other = pair->other;

	if (key->manage_quorum == 0 ||
	    (key->manage_quorum == other->manage_quorum && key->use_quorum == other->use_quorum))
		return 0;
	return place_refuse_member(&key->place, "key-quorum-values", err,
	    COPIED ", where it has different quorum values, and those values can't be changed",
	    pair->source->name);
}

static bool has_sharee(const struct declared_key *key, const char *username)
{
	for (size_t i = 0; i < key->n_sharees; i++) {
		if (strcmp(key->sharees[i].username, username) == 0)
			return true;
	}
	return false;
}

/*
 * A replicated key keeps its shares, so the clone must have every user that the source key is
 * shared with.
 */
static int check_sharees(const struct pair *pair, struct error *err)
{
	const struct declared_key *key = pair->key, *other = pair->other;
	const struct declared_cluster *cluster = pair->cluster;

	for (size_t i = 0; i < other->n_sharees; i++) {
		const char *name = other->sharees[i].username;
		size_t index = declared_find_user(cluster, name);

		if (index == PLAN_NONE || cluster->users[index].role != ROLE_CRYPTO_USER)
			return place_refuse(&key->place, err,
			    COPIED ", where it is shared with %s, who is not a crypto user here",
			    pair->source->name, name);
	}
	for (size_t i = 0; other->manage_quorum > 0 && i < key->n_sharees; i++) {
		if (!has_sharee(other, key->sharees[i].username))
			return place_refuse_member(&key->place, "shared-with", err,
			    COPIED ", where it is not shared with %s, and sharing it requires "
				   "approval from %u users",
			    pair->source->name, key->sharees[i].username, other->manage_quorum);
	}
	return 0;
}

static int check_share_limit(const struct pair *pair, struct error *err)
{
	size_t count = pair->other->n_sharees;

	for (size_t i = 0; i < pair->key->n_sharees; i++)
		count += !has_sharee(pair->other, pair->key->sharees[i].username);
	if (count <= KEY_SHAREES_MAX)
		return 0;
	return place_refuse_member(&pair->key->place, "shared-with", err,
	    "including the users that it is shared with in %s, the key would be shared with %zu "
	    "users, but the limit is %d",
	    pair->source->name, count, KEY_SHAREES_MAX);
}

/* Attributes */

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

static bool is_as(const struct declared_half *half, const struct attribute_value *wanted)
{
	const struct attribute_value *value = find_value(half, wanted->attribute);
	size_t len = value ? value->binary.len : 0;

	if (wanted->attribute != ATTR_ID)
		return flag_of(half, wanted->attribute) == wanted->flag;
	return len == wanted->binary.len &&
	       (len == 0 || memcmp(value->binary.data, wanted->binary.data, len) == 0);
}

static int check_attributes(const struct pair *pair, size_t half, struct error *err)
{
	const struct declared_half *wanted = &pair->key->halves[half];
	const struct declared_half *source = &pair->other->halves[half];
	const struct place place = {.within = &pair->key->place, .name = wanted->attributes_member};
	bool is_guarded = pair->other->manage_quorum > 0 && wanted->class != KEY_CLASS_PUBLIC;

	for (size_t i = 0; i < wanted->attributes.count; i++) {
		const struct attribute_value *value = &wanted->attributes.values[i];

		if (!is_as(source, value) &&
		    (is_guarded || !flag_of(source, ATTR_MODIFIABLE) ||
			!key_attribute_can_become(pair->cluster->type, pair->key->type, value)))
			return place_refuse_member(&place, key_attribute_name(value->attribute),
			    err,
			    COPIED ", where this attribute has a different value that can't be "
				   "changed to %s",
			    pair->source->name, value->text);
	}
	return 0;
}

static int check_pair(const struct pair *pair, struct error *err)
{
	int rc = check_material(pair, err);

	if (rc == 0)
		rc = check_kind(pair, err);
	if (rc == 0)
		rc = check_quorum(pair, err);
	if (rc == 0)
		rc = check_sharees(pair, err);
	if (rc == 0)
		rc = check_share_limit(pair, err);
	for (size_t i = 0; rc == 0 && i < pair->key->n_halves; i++)
		rc = check_attributes(pair, i, err);
	return rc;
}

int apply_check_copies(const struct declared_cluster *cluster,
    const struct declared_cluster *source, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; i < cluster->n_keys; i++) {
		for (size_t j = 0; rc == 0 && j < source->n_keys; j++) {
			const struct pair pair = {
			    cluster, source, &cluster->keys[i], &source->keys[j]};

			if (is_common(&pair))
				rc = check_pair(&pair, err);
		}
	}
	return rc;
}
