/* Creates a cluster's declared keys, and updates existing keys that differ from the declaration. */
#include "lab/apply/make.h"

#include "base/error.h"
#include "lab/apply/clone.h"
#include "lab/apply/find.h"
#include "lab/apply/inspect.h"
#include "localhsm/client.h"
#include "localhsm/kept-key.h"
#include "localhsm/key-numbers.h"
#include "localhsm/waits.h"

#include <inttypes.h>

/* The following functions copy existing keys to the HSMs that lack them. */

/* Gets the mask of the reachable HSMs that lack an existing key. */
static int find_gaps(
    const struct target *target, const struct declared_key *key, uint32_t *gaps, struct error *err)
{
	uint32_t holders = UINT32_MAX;
	const int rc = key->is_partial ? inspect_key_holders(
					     target->job->lab, target->cluster, key, &holders, err)
				       : 0;

	*gaps = inspect_reachable(&target->cluster->topology) & ~holders;
	return rc;
}

/* Warns about a key that is still missing on some HSMs. */
static int check_coverage(const struct target *target, struct declared_key *key, struct error *err)
{
	const struct declared_cluster *cluster = target->cluster;
	uint32_t gaps = 0;
	const int rc = find_gaps(target, key, &gaps, err);

	if (rc != 0 || gaps == 0)
		return rc;
	key->is_synchronized = false;
	if (cluster->topology.n_hsms - inspect_count(gaps) < cluster->hsms_for_keys)
		apply_warn(target->job, &key->place,
		    "clients can't use this key, because HSM %s lacks it, and the cluster doesn't "
		    "copy it there" CHECK_ADVICE,
		    inspect_first_hsm(&cluster->topology, gaps), cluster->cluster_id);
	else
		apply_warn(target->job, &key->place,
		    "HSM %s lacks this key, and the cluster doesn't copy it there" CHECK_ADVICE,
		    inspect_first_hsm(&cluster->topology, gaps), cluster->cluster_id);
	return 0;
}

int apply_synchronize_keys(const struct target *target, struct error *err)
{
	struct declared_cluster *cluster = target->cluster;
	bool has_gaps = false;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < cluster->n_keys; i++) {
		uint32_t gaps = 0;

		rc = find_gaps(target, &cluster->keys[i], &gaps, err);
		cluster->keys[i].is_synchronized = gaps != 0;
		has_gaps |= gaps != 0;
	}
	if (rc != 0 || !has_gaps)
		return rc;
	rc = estate_synchronize_now(target->job->lab->estate, cluster->cluster_id, err);
	for (size_t i = 0; rc == 0 && i < cluster->n_keys; i++)
		rc = check_coverage(target, &cluster->keys[i], err);
	return rc == 0 ? apply_find_keys(target->connection, cluster, err) : rc;
}

/* The following functions replicate keys from a source cluster to its clone. */

/*
 * Replicates a key or a key pair. A pair is replicated in one transaction, because the next
 * 'localhsm apply' would fail if only one of its keys existed.
 */
static int copy_key(
    const struct target *target, const struct declared_key *source, struct error *err)
{
	struct estate *estate = target->job->lab->estate;
	int rc = estate_bundle_begin(estate, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < source->n_halves; i++) {
		struct key_view view;

		rc = key_replicate(target->source_connection, target->connection,
		    KEY_HANDLE(source->halves[i].reference), &view, err);
		if (rc == 0)
			key_view_done(&view);
	}
	return estate_bundle_end(estate, rc, err);
}

int apply_copy_keys(const struct target *target, struct error *err)
{
	bool has_copied = false;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < target->cluster->n_keys; i++) {
		struct declared_key *key = &target->cluster->keys[i];

		if (key->halves[0].is_there || !key->source_key)
			continue;
		/* The contents of a new clone weren't known until its backup was restored. */
		if (apply_check_source(target->job->plan, target->cluster, key, err) != 0)
			return (int)err->code;
		rc = copy_key(target, key->source_key, err);
		if (rc != 0)
			return place_blame(&key->place, NULL, err);
		/*
		 * If a later step fails, the error message says how many resources were already
		 * created. Count the copied key now, so that it is included.
		 */
		target->job->report->created += !key->is_copied;
		key->is_copied = has_copied = true;
	}
	/* A copy has the original key's attributes, which may differ from the declared ones. */
	return has_copied ? apply_find_keys(target->connection, target->cluster, err) : 0;
}

/* The following functions generate or import new keys. */

static int generate_key(struct connection *connection, struct declared_key *key,
    const struct key_template templates[2], struct error *err)
{
	const struct key_spec spec = {key->type, key->size, key->exponent, key->curve};
	struct key_view views[2] = {{.reference = 0}, {.reference = 0}};
	int rc = key_generate(
	    connection, &spec, &templates[0], &views[0], &templates[1], &views[1], err);

	for (size_t i = 0; rc == 0 && i < key->n_halves; i++) {
		key->halves[i].reference = views[i].reference;
		key_view_done(&views[i]);
	}
	return rc;
}

static int import_half(struct connection *connection, const struct declared_key *key,
    struct declared_half *half, const struct key_template *template, struct error *err)
{
	const struct key_number secret = {key->material.secret.data, key->material.secret.len};
	const struct key_number spki = {key->material.spki.data, key->material.spki.len};
	struct key_numbers numbers = {.curve = CURVE_NONE};
	struct key_view view;
	int rc;

	if (half->class == KEY_CLASS_SECRET)
		numbers.value = secret;
	else
		numbers.encoded = half->class == KEY_CLASS_PRIVATE ? secret : spki;
	rc = key_create(connection, template, key->type, half->class, &numbers, &view, err);
	if (rc != 0)
		return rc;
	half->reference = view.reference;
	key_view_done(&view);
	return 0;
}

/*
 * Imports a key or a key pair. A pair is imported in one transaction, because the next 'localhsm
 * apply' would fail if only one of its keys existed.
 */
static int import_key(const struct target *target, struct declared_key *key,
    const struct key_template templates[2], struct error *err)
{
	struct estate *estate = target->job->lab->estate;
	int rc = estate_bundle_begin(estate, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < key->n_halves; i++)
		rc = import_half(target->connection, key, &key->halves[i], &templates[i], err);
	return estate_bundle_end(estate, rc, err);
}

static int create_key(const struct target *target, struct declared_key *key, struct error *err)
{
	const char *sharees[KEY_SHAREES_MAX];
	const struct key_template templates[2] = {
	    {.label = key->halves[0].label,
		.attributes = &key->halves[0].attributes,
		.share_with = sharees,
		.n_share_with = key->n_sharees,
		.has_quorum = key->manage_quorum > 0,
		.manage_quorum = key->manage_quorum,
		.use_quorum = key->use_quorum},
	    {.label = key->halves[1].label, .attributes = &key->halves[1].attributes},
	};
	int rc;

	for (size_t i = 0; i < KEY_SHAREES_MAX; i++)
		sharees[i] = key->sharees[i].username;
	rc = key->material_member ? import_key(target, key, templates, err)
				  : generate_key(target->connection, key, templates, err);
	for (size_t i = 0; rc == 0 && i < key->n_halves; i++)
		key->halves[i].is_there = true;
	return rc;
}

/* The following functions update existing keys. */

static int set_attributes(struct connection *connection, const struct declared_half *half,
    bool modifiable, struct error *err)
{
	const struct key_filter *filter = KEY_HANDLE(half->reference);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < half->attributes.count; i++) {
		const struct attribute_value *value = &half->attributes.values[i];

		if ((half->to_set & (UINT32_C(1) << i)) &&
		    (value->attribute == ATTR_MODIFIABLE) == modifiable)
			rc = key_set_attribute(connection, filter, value, NULL, err);
	}
	return rc;
}

static int share(struct connection *connection, const struct declared_key *key, struct error *err)
{
	const struct key_filter *filter = KEY_HANDLE(key->halves[0].reference);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < key->n_sharees; i++) {
		if (key->sharees[i].is_missing)
			rc = key_share(connection, filter, key->sharees[i].username,
			    ROLE_CRYPTO_USER, NULL, err);
	}
	return rc;
}

/*
 * Shares a key and updates its attributes in one transaction. The 'modifiable' attribute is set
 * last, because no attribute can be changed once it is false.
 */
static int change_key(
    const struct target *target, const struct declared_key *key, struct error *err)
{
	struct estate *estate = target->job->lab->estate;
	int rc = estate_bundle_begin(estate, err);

	if (rc != 0)
		return rc;
	rc = share(target->connection, key, err);
	for (size_t i = 0; rc == 0 && i < key->n_halves; i++)
		rc = set_attributes(target->connection, &key->halves[i], false, err);
	for (size_t i = 0; rc == 0 && i < key->n_halves; i++)
		rc = set_attributes(target->connection, &key->halves[i], true, err);
	return estate_bundle_end(estate, rc, err);
}

static int ensure_key(const struct target *target, struct declared_key *key, struct error *err)
{
	enum lab_action action = key->is_copied ? LAB_CREATED : LAB_UNCHANGED;
	int rc = 0;

	if (!key->halves[0].is_there) {
		rc = create_key(target, key, err);
		action = LAB_CREATED;
	} else if (declared_key_needs_update(key)) {
		rc = change_key(target, key, err);
		action = key->is_copied ? LAB_CREATED : LAB_CHANGED;
	} else if (key->is_synchronized) {
		action = LAB_CHANGED;
	}
	if (rc != 0)
		return place_blame(&key->place, NULL, err);
	if (key->other_exponent != 0)
		apply_warn(target->job, &key->place,
		    "the existing key keeps its public exponent, %" PRIu64
		    ", because a key's exponent can't be changed",
		    key->other_exponent);
	target->job->report->created -= key->is_copied;
	return apply_report_item(target->job, target->cluster,
	    key->n_halves == 2 ? LAB_KEY_PAIR : LAB_KEY, key->halves[0].label, action, err);
}

/* The following functions create and update keys, logging in as each key owner in turn. */

static int ensure_keys_of(const struct target *target, size_t owner, struct error *err)
{
	struct declared_cluster *cluster = target->cluster;
	const struct declared_user *user = &cluster->users[owner];
	bool as_owner = declared_owner_has_work(cluster, owner);
	int rc = 0;

	if (as_owner)
		rc = kept_key_login(target->connection, target->job->lab->home, user->username,
		    user->role, &user->password, err);
	if (rc != 0)
		return place_blame(&user->place, NULL, err);
	for (size_t i = 0; rc == 0 && i < cluster->n_keys; i++) {
		if (cluster->keys[i].owner == owner)
			rc = ensure_key(target, &cluster->keys[i], err);
	}
	return rc == 0 && as_owner ? client_logout(target->connection, err) : rc;
}

int apply_make_keys(const struct target *target, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < target->cluster->n_users; i++)
		rc = ensure_keys_of(target, i, err);
	return rc;
}
