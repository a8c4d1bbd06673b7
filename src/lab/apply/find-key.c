/* Compares a cluster's declared keys with its existing keys, and records the required changes. */
#include "lab/apply/find.h"

#include "base/error.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/key-search.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

/* Checks that the existing key has the declared type, and the declared size or curve. */
static int check_type_and_size(
    const struct declared_key *key, const struct key_view *view, struct error *err)
{
	uint64_t size = key->type == KEY_RSA ? view->modulus_size_bits : view->key_length_bytes;

	if (view->type != key->type)
		return place_refuse_member(&key->place, "key-type", err,
		    "the existing key has type %s, and a key's type cannot be changed",
		    key_type_name(view->type));
	if (key->type == KEY_EC && view->curve != key->curve)
		return place_refuse_member(&key->place, "curve", err,
		    "the existing key uses curve %s, and a key's curve cannot be changed",
		    key_curve_name(view->curve));
	if (key->type != KEY_EC && size != key->size)
		return place_refuse_member(&key->place, declared_size_member(key), err,
		    "the size of the existing key is %" PRIu64
		    " %s, and a key's size cannot be changed",
		    size, key->type == KEY_RSA ? "bits" : "bytes");
	return 0;
}

static int check_material(struct connection *connection, const struct declared_key *key,
    const struct key_view *view, struct error *err)
{
	char reference[KEY_REFERENCE_SIZE];
	bool is_same = false;

	if (!key->material_member)
		return 0;
	if (key_has_material(connection, view->reference, &key->material, &is_same, err) != 0)
		return place_blame(&key->place, key->material_member, err);
	if (is_same)
		return 0;
	return place_refuse_member(&key->place, key->material_member, err,
	    "the existing key %s has this label, but its key material is different. Key material "
	    "can't be replaced. Use another label, or delete the existing key if you no longer "
	    "need it",
	    key_reference_text(view->reference, reference));
}

static int check_quorum(
    const struct declared_key *key, const struct key_view *view, struct error *err)
{
	if (key->manage_quorum == 0 || view->class == KEY_CLASS_PUBLIC ||
	    (view->manage_quorum == key->manage_quorum && view->use_quorum == key->use_quorum))
		return 0;
	return place_refuse_member(&key->place, "key-quorum-values", err,
	    "the existing key's quorum values are %u for management and %u for use. A key's quorum "
	    "values cannot be changed",
	    view->manage_quorum, view->use_quorum);
}

static bool has_value(const struct key_view *view, const struct attribute_value *value)
{
	if (value->attribute != ATTR_ID)
		return key_view_flag(view, value->attribute) == value->flag;
	return view->id_len == value->binary.len &&
	       (view->id_len == 0 || memcmp(view->id, value->binary.data, view->id_len) == 0);
}

static int find_attributes(enum hsm_type hsm, const struct declared_key *key,
    struct declared_half *half, const struct key_view *view, struct error *err)
{
	const struct place place = {.within = &key->place, .name = half->attributes_member};

	half->to_set = 0;
	for (size_t i = 0; i < half->attributes.count; i++) {
		const struct attribute_value *value = &half->attributes.values[i];

		if (has_value(view, value) && !key_view_is_inconsistent(view, value->attribute))
			continue;
		if (!key_view_flag(view, ATTR_MODIFIABLE) ||
		    !key_attribute_can_become(hsm, key->type, value))
			return place_refuse_member(&place, key_attribute_name(value->attribute),
			    err, "this attribute of the existing key cannot be changed to %s",
			    value->text);
		half->to_set |= UINT32_C(1) << i;
	}
	return 0;
}

static const struct key_sharee *find_shared_user(const struct key_view *view, const char *username)
{
	for (size_t i = 0; i < view->n_sharees; i++) {
		if (strcasecmp(view->sharees[i].username, username) == 0)
			return &view->sharees[i];
	}
	return NULL;
}

/*
 * Sets 'is_missing' for each user in the key's "shared-with" list who doesn't yet have access to
 * the key on all of its HSMs. Users who have access but aren't in the list keep their access.
 */
static int find_missing_shares(
    struct declared_key *key, const struct key_view *view, struct error *err)
{
	size_t added = 0;

	for (size_t i = 0; view->class != KEY_CLASS_PUBLIC && i < key->n_sharees; i++) {
		const struct key_sharee *sharee = find_shared_user(view, key->sharees[i].username);

		key->sharees[i].is_missing = !sharee || sharee->coverage != view->cluster_coverage;
		added += !sharee;
	}
	if (added == 0 || view->n_sharees + added <= KEY_SHAREES_MAX)
		return 0;
	return place_refuse_member(&key->place, "shared-with", err,
	    "the key would be shared with %zu users, but the limit is %d. Unshare it from other "
	    "users first",
	    view->n_sharees + added, KEY_SHAREES_MAX);
}

/*
 * Rejects changes to a key that requires quorum approval, because 'localhsm apply' can't obtain
 * approvals.
 */
static int check_approval(const struct declared_key *key, const struct declared_half *half,
    const struct key_view *view, struct error *err)
{
	bool is_changed = half->to_set != 0;

	for (size_t i = 0; view->class != KEY_CLASS_PUBLIC && i < key->n_sharees; i++)
		is_changed = is_changed || key->sharees[i].is_missing;
	if (!is_changed || view->manage_quorum < QUORUM_MIN)
		return 0;
	return place_refuse(&key->place, err,
	    "the existing key differs from its description in the file, and changing the key "
	    "requires approval from %u users" APPROVAL_ADVICE,
	    view->manage_quorum);
}

static int record_existing_key(struct connection *connection, enum hsm_type hsm,
    struct declared_key *key, struct declared_half *half, const struct key_view *view,
    struct error *err)
{
	int rc;

	if (half->is_there)
		return place_refuse_member(&key->place, half->label_member, err,
		    "the cluster already has more than one key with this label, class, and owner, "
		    "so localhsm can't tell which key you mean");
	half->is_there = true;
	half->reference = view->reference;
	key->is_partial |= view->cluster_coverage != COVERAGE_FULL;
	if (key->has_exponent && key_view_spec(view).public_exponent != key->exponent)
		key->other_exponent = key_view_spec(view).public_exponent;
	rc = check_material(connection, key, view, err);
	if (rc == 0)
		rc = check_type_and_size(key, view, err);
	if (rc == 0)
		rc = check_quorum(key, view, err);
	if (rc == 0)
		rc = find_attributes(hsm, key, half, view, err);
	if (rc == 0)
		rc = find_missing_shares(key, view, err);
	return rc == 0 ? check_approval(key, half, view, err) : rc;
}

struct key_search {
	struct connection *connection;
	struct declared_cluster *cluster;
	struct error *err;
	int rc;
};

static void match_key(void *context, const struct key_view *view)
{
	struct key_search *search = context;
	const struct declared_cluster *cluster = search->cluster;
	struct declared_half *half =
	    declared_find_half(cluster, view->owner, view->class, view->label);

	if (search->rc == 0 && half && key_view_flag(view, ATTR_TOKEN))
		search->rc = record_existing_key(
		    search->connection, cluster->type, half->key, half, view, search->err);
}

static int check_pairs_are_complete(const struct declared_cluster *cluster, struct error *err)
{
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct declared_key *key = &cluster->keys[i];

		if (key->n_halves == 2 && key->halves[0].is_there != key->halves[1].is_there)
			return place_refuse_member(&key->place,
			    key->halves[key->halves[0].is_there ? 1 : 0].label_member, err,
			    "the cluster contains only half of this key pair. The key that this "
			    "field names is missing");
	}
	return 0;
}

int apply_find_keys(
    struct connection *connection, struct declared_cluster *cluster, struct error *err)
{
	const struct key_filter all = KEY_FILTER_INIT;
	struct key_search search = {connection, cluster, err, 0};

	if (cluster->n_keys == 0)
		return 0;
	for (size_t i = 0; i < cluster->n_keys; i++) {
		for (size_t j = 0; j < cluster->keys[i].n_halves; j++)
			cluster->keys[i].halves[j].is_there = false;
	}
	/* Unlike key_list_each(), a search also works on a cluster that has only one HSM left. */
	if (key_search_each(connection, &all, UINT64_MAX, match_key, &search, err) != 0)
		return place_blame(&cluster->keys_place, NULL, err);
	return search.rc == 0 ? check_pairs_are_complete(cluster, err) : search.rc;
}

bool declared_key_needs_update(const struct declared_key *key)
{
	bool differs = false;

	for (size_t i = 0; i < key->n_halves; i++)
		differs = differs || key->halves[i].to_set != 0;
	for (size_t i = 0; i < key->n_sharees; i++)
		differs = differs || key->sharees[i].is_missing;
	return differs;
}

bool declared_owner_has_work(const struct declared_cluster *cluster, size_t owner)
{
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct declared_key *key = &cluster->keys[i];

		if (key->owner == owner &&
		    (!key->halves[0].is_there || declared_key_needs_update(key)))
			return true;
	}
	return false;
}
