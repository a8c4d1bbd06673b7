/* Reads the users, keys and policies of a cluster from its ACTIVE HSMs. */
#include "lab/check/contents.h"

#include "base/array.h"
#include "base/secret.h"

#include <stdlib.h>
#include <string.h>

static uint64_t bit_of(const struct contents *contents, size_t hsm)
{
	return UINT64_C(1) << contents->places[hsm];
}

/* Users */

static int look_at_user(const struct contents *contents, size_t hsm,
    const struct merged_user *merged, struct inventory_user *user, struct error *err)
{
	struct user_row row = merged->row;
	bool found = true;
	int rc = merged->differs || merged->holders < contents->n_hsms
		     ? store_user_get(contents->store, contents->hsms[hsm].row.id, user->name, &row,
			   &found, err)
		     : 0;

	*(found ? &user->spread.held_by : &user->spread.missing_on) |= bit_of(contents, hsm);
	if (rc == 0 && found) {
		const bool has_same_key = partition_user_same_key(&merged->row, &row);

		user->locked_on |= partition_user_is_locked(&row) ? bit_of(contents, hsm) : 0;
		user->mfa = user->mfa && row.mfa && has_same_key;
		user->quorum = user->quorum && row.quorum && has_same_key;
	}
	secret_wipe(&row, sizeof(row));
	return rc;
}

static int add_user(struct contents *contents, const struct merged_user *merged, struct error *err)
{
	struct inventory_user *user = &contents->cluster->users[contents->cluster->n_users++];
	int rc = 0;

	*user = (struct inventory_user){
	    .role = merged->other_role == ROLE_NONE ? merged->row.role : ROLE_INCONSISTENT,
	    .lock_differs = merged->lock_differs,
	    .mfa = true,
	    .quorum = true,
	    .is_inconsistent = merged->holders < contents->n_hsms || merged->lock_differs ||
			       merged->registration_differs || merged->other_role != ROLE_NONE,
	    .spread.differs = merged->differs};
	SET_TEXT(user->name, merged->row.name);
	user->password_differs = merged->differs && !user->is_inconsistent;
	for (size_t i = 0; rc == 0 && i < contents->n_hsms; i++)
		rc = look_at_user(contents, i, merged, user, err);
	user->is_locked = user->locked_on != 0;
	return rc == 0 && (user->is_inconsistent || merged->differs)
		   ? repair_user(contents, merged, &user->spread, err)
		   : rc;
}

/* Keys */

static int find_holders(const struct contents *contents, const struct merged_key *key,
    struct spread *spread, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < contents->n_hsms; i++) {
		struct key_row row;
		bool found = key->holders == contents->n_hsms || i == key->first;

		if (!found && key->holders > 1)
			rc = store_key_get(contents->store, contents->hsms[i].row.id, key->handle,
			    &row, &found, err);
		*(found ? &spread->held_by : &spread->missing_on) |= bit_of(contents, i);
	}
	return rc;
}

/* As in 'key list', a key has the users whom any HSM shares it with. */
static int add_sharees(const struct partition *hsm, struct key_object *key, struct error *err)
{
	struct key_object other;
	int rc = partition_inspect_key(hsm, key->view.reference, &other, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < other.view.n_sharees; i++) {
		if (!key_object_is_shared_with(key, other.view.sharees[i].username))
			rc = key_object_add_sharee(key, other.view.sharees[i].username, err);
	}
	key_object_done(&other);
	return rc;
}

static int add_key(struct contents *contents, const struct merged_key *merged, struct error *err)
{
	struct inventory *cluster = contents->cluster;
	struct spread *spread = &cluster->key_spreads[cluster->n_keys];
	struct listed_key *key = &cluster->keys[cluster->n_keys];
	struct key_object object;
	int rc =
	    partition_inspect_key(&contents->hsms[merged->first], merged->handle, &object, err);

	if (rc != 0)
		return rc;
	cluster->n_keys++;
	spread->differs = merged->differs;
	key->has_quorum_values = true;
	key->is_inconsistent = merged->differs || merged->holders < contents->n_hsms;
	rc = find_holders(contents, merged, spread, err);
	if (rc == 0 && key->is_inconsistent)
		rc = repair_key(contents, &object, spread, err);
	for (size_t i = 0; rc == 0 && merged->differs && i < contents->n_hsms; i++) {
		if (i != merged->first && (spread->held_by & bit_of(contents, i)))
			rc = add_sharees(&contents->hsms[i], &object, err);
	}
	key->view = object.view;
	object.view = (struct key_view){0};
	key_object_done(&object);
	return rc;
}

/* So that one query reads the next keys. */
static void expect_keys(const struct contents *contents, size_t first)
{
	const struct merged_key *keys = &contents->keys.keys[first];
	uint64_t handles[STORE_KEY_BATCH];
	size_t count = 0;

	for (; count < STORE_KEY_BATCH && first + count < contents->keys.count; count++)
		handles[count] = keys[count].handle;
	store_key_expect(contents->store, contents->hsms[keys->first].row.id, handles, count);
}

static int add_items(struct contents *contents, struct error *err)
{
	struct inventory *cluster = contents->cluster;
	int rc = merged_users_list(contents->hsms, contents->n_hsms, &contents->users, err);

	if (rc == 0)
		rc = merged_keys_list(contents->hsms, contents->n_hsms, &contents->keys, err);
	if (rc != 0)
		return rc;
	cluster->users = calloc(contents->users.count + 1, sizeof(*cluster->users));
	cluster->keys = calloc(contents->keys.count + 1, sizeof(*cluster->keys));
	cluster->key_spreads = calloc(contents->keys.count + 1, sizeof(*cluster->key_spreads));
	if (!cluster->users || !cluster->keys || !cluster->key_spreads)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < contents->users.count; i++)
		rc = add_user(contents, &contents->users.users[i], err);
	for (size_t i = 0; rc == 0 && i < contents->keys.count; i++) {
		if (i % STORE_KEY_BATCH == 0)
			expect_keys(contents, i);
		rc = add_key(contents, &contents->keys.keys[i], err);
	}
	store_key_expect(contents->store, 0, NULL, 0);
	return rc;
}

/* Policies */

static int add_anchor(
    const struct contents *contents, size_t hsm, const struct anchor_row *row, struct error *err)
{
	struct inventory *cluster = contents->cluster;
	const int64_t expires = inventory_expiry(row->certificate);
	size_t i = 0;

	while (i < cluster->n_anchors && (cluster->anchors[i].reference != row->reference ||
					     cluster->anchors[i].expires != expires))
		i++;
	if (i == cluster->n_anchors) {
		struct inventory_anchor *anchors =
		    array_add(cluster->anchors, &cluster->n_anchors, sizeof(*anchors));

		if (!anchors)
			return error_raise(err, ERR_MEMORY);
		cluster->anchors = anchors;
		anchors[i] = (struct inventory_anchor){row->reference, expires};
	}
	cluster->anchors[i].held_by |= bit_of(contents, hsm);
	cluster->anchors[i].is_inconsistent =
	    cluster->anchors[i].held_by != inventory_hsms(cluster, HSM_ACTIVE);
	return 0;
}

static int add_anchors(const struct contents *contents, size_t hsm, struct error *err)
{
	struct anchor_row *rows = NULL;
	size_t count = 0;
	int rc = store_anchor_list(contents->store, contents->hsms[hsm].row.id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_anchor(contents, hsm, &rows[i], err);
	anchor_rows_free(rows, count);
	return rc;
}

static void add_quorum(const struct contents *contents, size_t service)
{
	struct inventory *cluster = contents->cluster;

	for (size_t i = 0; i < contents->n_hsms; i++) {
		if (contents->hsms[i].row.quorum[service] > cluster->quorum[service])
			cluster->quorum[service] = contents->hsms[i].row.quorum[service];
	}
	for (size_t i = 0; i < contents->n_hsms; i++) {
		if (contents->hsms[i].row.quorum[service] < cluster->quorum[service])
			cluster->quorum_lower_on[service] |= bit_of(contents, i);
	}
}

static int add_policies(const struct contents *contents, struct error *err)
{
	struct inventory *cluster = contents->cluster;
	int rc = 0;

	for (size_t service = 0; service < QUORUM_VALUES; service++)
		add_quorum(contents, service);
	for (size_t i = 0; rc == 0 && i < contents->n_hsms; i++) {
		if (contents->hsms[i].row.mtls_level == MTLS_CLUSTER)
			cluster->mtls_enforced_on |= bit_of(contents, i);
		rc = add_anchors(contents, i, err);
	}
	if (cluster->mtls_enforced_on != 0)
		cluster->mtls_level =
		    cluster->mtls_enforced_on == inventory_hsms(cluster, HSM_ACTIVE)
			? MTLS_CLUSTER
			: MTLS_INCONSISTENT;
	return rc;
}

static int open_hsms(struct contents *contents, struct error *err)
{
	const struct inventory *cluster = contents->cluster;
	int rc = 0;

	contents->hsms = calloc(cluster->n_hsms + 1, sizeof(*contents->hsms));
	contents->places = calloc(cluster->n_hsms + 1, sizeof(*contents->places));
	if (!contents->hsms || !contents->places)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < cluster->n_hsms; i++) {
		if (cluster->hsms[i].state != HSM_ACTIVE || cluster->hsms[i].partition == 0)
			continue;
		contents->places[contents->n_hsms] = i;
		rc = partition_open(contents->store, cluster->hsms[i].partition,
		    &contents->hsms[contents->n_hsms++], err);
	}
	return rc;
}

int inventory_read_contents(struct store *store, struct inventory *inventory, struct error *err)
{
	struct contents contents = {.store = store, .cluster = inventory};
	int rc = open_hsms(&contents, err);

	inventory->has_contents = contents.n_hsms > 0;
	for (size_t service = 0; service < QUORUM_VALUES; service++)
		inventory->quorum[service] = QUORUM_OFF;
	if (rc == 0 && inventory->has_contents)
		rc = add_policies(&contents, err);
	if (rc == 0 && inventory->has_contents)
		rc = add_items(&contents, err);
	merged_users_done(&contents.users);
	free(contents.keys.keys);
	free(contents.hsms);
	free(contents.places);
	free(contents.user_lives.words.items);
	free(contents.key_lives.words.items);
	free(contents.key_changes.rows);
	return rc;
}
