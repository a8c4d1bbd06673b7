/* Reads the users and the policies of a cluster from its ACTIVE HSMs. */
#include "lab/inventory/private.h"

#include "base/secret.h"

/* Users */

static int look_at_user(const struct inventory *cluster, size_t hsm,
    const struct merged_user *merged, struct inventory_user *user, struct error *err)
{
	struct user_row row = merged->row;
	bool found = true;
	int rc = merged->differs || merged->holders < cluster->n_partitions
		     ? store_user_get(cluster->store, cluster->partitions[hsm].row.id, user->name,
			   &row, &found, err)
		     : 0;

	*(found ? &user->spread.held_by : &user->spread.missing_on) |= inventory_bit(cluster, hsm);
	if (rc == 0 && found) {
		const bool has_same_key = partition_user_same_key(&merged->row, &row);

		user->locked_on |= partition_user_is_locked(&row) ? inventory_bit(cluster, hsm) : 0;
		user->mfa = user->mfa && row.mfa && has_same_key;
		user->quorum = user->quorum && row.quorum && has_same_key;
	}
	secret_wipe(&row, sizeof(row));
	return rc;
}

static int add_user(struct inventory *cluster, const struct merged_user *merged, struct error *err)
{
	struct inventory_user *user = POOL_ADD(cluster->pool, cluster->users, cluster->n_users);
	int rc = 0;

	*user = (struct inventory_user){
	    .role = merged->other_role == ROLE_NONE ? merged->row.role : ROLE_INCONSISTENT,
	    .lock_differs = merged->lock_differs,
	    .mfa = true,
	    .quorum = true,
	    .is_inconsistent = merged->holders < cluster->n_partitions || merged->lock_differs ||
			       merged->registration_differs || merged->other_role != ROLE_NONE,
	    .spread.differs = merged->differs};
	SET_TEXT(user->name, merged->row.name);
	user->password_differs = merged->differs && !user->is_inconsistent;
	for (size_t i = 0; rc == 0 && i < cluster->n_partitions; i++)
		rc = look_at_user(cluster, i, merged, user, err);
	user->is_locked = user->locked_on != 0;
	return rc;
}

/* Policies */

static void add_anchor(struct inventory *cluster, size_t hsm, const struct anchor_row *row)
{
	const int64_t expires = inventory_expiry(row->certificate);
	struct inventory_anchor *anchor = NULL;

	for (size_t i = 0; !anchor && i < cluster->n_anchors; i++) {
		if (cluster->anchors[i].reference == row->reference &&
		    cluster->anchors[i].expires == expires)
			anchor = &cluster->anchors[i];
	}
	if (!anchor) {
		anchor = POOL_ADD(cluster->pool, cluster->anchors, cluster->n_anchors);
		*anchor = (struct inventory_anchor){row->reference, expires};
	}
	anchor->held_by |= inventory_bit(cluster, hsm);
	anchor->is_inconsistent = anchor->held_by != inventory_hsms(cluster, HSM_ACTIVE);
}

int inventory_read_anchors(struct inventory *inventory, struct error *err)
{
	int rc = 0;

	for (size_t hsm = 0; rc == 0 && hsm < inventory->n_partitions; hsm++) {
		struct anchor_row *rows = NULL;
		size_t count = 0;

		rc = store_anchor_list(
		    inventory->store, inventory->partitions[hsm].row.id, &rows, &count, err);
		for (size_t i = 0; rc == 0 && i < count; i++)
			add_anchor(inventory, hsm, &rows[i]);
		anchor_rows_free(rows, count);
	}
	return rc;
}

static void add_quorum(struct inventory *cluster, size_t service)
{
	cluster->quorum[service] = QUORUM_OFF;
	for (size_t i = 0; i < cluster->n_partitions; i++) {
		if (cluster->partitions[i].row.quorum[service] > cluster->quorum[service])
			cluster->quorum[service] = cluster->partitions[i].row.quorum[service];
	}
	for (size_t i = 0; i < cluster->n_partitions; i++) {
		if (cluster->partitions[i].row.quorum[service] < cluster->quorum[service])
			cluster->quorum_lower_on[service] |= inventory_bit(cluster, i);
	}
}

static void add_policies(struct inventory *cluster)
{
	for (size_t service = 0; service < QUORUM_VALUES; service++)
		add_quorum(cluster, service);
	for (size_t i = 0; i < cluster->n_partitions; i++) {
		if (cluster->partitions[i].row.mtls_level == MTLS_CLUSTER)
			cluster->mtls_enforced_on |= inventory_bit(cluster, i);
	}
	if (cluster->mtls_enforced_on != 0)
		cluster->mtls_level =
		    cluster->mtls_enforced_on == inventory_hsms(cluster, HSM_ACTIVE)
			? MTLS_CLUSTER
			: MTLS_INCONSISTENT;
}

static bool serves(const struct inventory_hsm *hsm)
{
	return hsm->state == HSM_ACTIVE && hsm->partition != 0;
}

static int open_partitions(struct inventory *cluster, struct error *err)
{
	int rc;

	cluster->partitions =
	    pool_array(cluster->pool, cluster->n_hsms, sizeof(*cluster->partitions));
	cluster->places = pool_array(cluster->pool, cluster->n_hsms, sizeof(*cluster->places));
	rc = pool_check(cluster->pool, err);
	for (size_t i = 0; rc == 0 && i < cluster->n_hsms; i++) {
		if (!serves(&cluster->hsms[i]))
			continue;
		cluster->places[cluster->n_partitions] = i;
		rc = partition_open(cluster->store, cluster->hsms[i].partition,
		    &cluster->partitions[cluster->n_partitions++], err);
	}
	return rc;
}

int inventory_open_hsms(struct inventory *inventory, struct error *err)
{
	int rc = open_partitions(inventory, err);

	inventory->has_contents = inventory->n_partitions > 0;
	if (rc == 0)
		add_policies(inventory);
	if (rc != 0 || !inventory->has_contents)
		return rc;
	rc = merged_users_list(
	    inventory->partitions, inventory->n_partitions, &inventory->merged_users, err);
	if (rc == 0)
		rc = merged_keys_list(
		    inventory->partitions, inventory->n_partitions, &inventory->merged_keys, err);
	for (size_t i = 0; rc == 0 && i < inventory->merged_users.count; i++)
		rc = add_user(inventory, &inventory->merged_users.users[i], err);
	return rc;
}
