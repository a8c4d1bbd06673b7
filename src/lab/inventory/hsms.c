/* Reads a cluster's users, quorum values, and mutual TLS settings from its ACTIVE HSMs. */
#include "lab/inventory/private.h"

#include "base/secret.h"
#include "partition/user/password.h"

#include <stdlib.h>
#include <string.h>

/* Records the user's role, lock state, and signing key registration for the HSMs in 'hsms'. */

static void record_user(struct inventory_user *user, const struct user_row *row, uint64_t hsms)
{
	user->spread.held_by |= hsms;
	user->admin_on |= row->role == ROLE_ADMIN ? hsms : 0;
	user->crypto_user_on |= row->role == ROLE_CRYPTO_USER ? hsms : 0;
	user->locked_on |= partition_user_is_locked(row) ? hsms : 0;
	user->mfa_on |= row->mfa ? hsms : 0;
	user->quorum_on |= row->quorum ? hsms : 0;
}

/*
 * Determines which HSMs have the same password hash and the same signing key for a user. 'rows'
 * contains the user's record from each ACTIVE HSM.
 */
static void compare_accounts(
    const struct inventory *cluster, const struct user_row *rows, struct inventory_user *user)
{
	user->same_password = pool_array(cluster->pool, cluster->n_hsms, sizeof(uint64_t));
	user->same_key = pool_array(cluster->pool, cluster->n_hsms, sizeof(uint64_t));
	for (size_t i = 0; !cluster->pool->failed && i < cluster->n_partitions; i++) {
		for (size_t j = 0; j < cluster->n_partitions; j++) {
			const uint64_t other = inventory_hsm_bit(cluster, j) & user->spread.held_by;

			if (partition_same_password(&rows[i], &rows[j]))
				user->same_password[cluster->hsm_indexes[i]] |= other;
			if (partition_user_same_key(&rows[i], &rows[j]))
				user->same_key[cluster->hsm_indexes[i]] |= other;
		}
	}
}

static int read_user_from_each_hsm(
    const struct inventory *cluster, struct inventory_user *user, struct error *err)
{
	struct user_row *rows = calloc(cluster->n_partitions, sizeof(*rows));
	int rc = 0;

	if (!rows)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < cluster->n_partitions; i++) {
		bool found = false;

		rc = store_user_get(cluster->store, cluster->partitions[i].row.id, user->name,
		    &rows[i], &found, err);
		if (rc == 0 && found)
			record_user(user, &rows[i], inventory_hsm_bit(cluster, i));
	}
	if (rc == 0)
		compare_accounts(cluster, rows, user);
	secret_wipe(rows, cluster->n_partitions * sizeof(*rows));
	free(rows);
	return rc;
}

static int add_user(struct inventory *cluster, const struct merged_user *merged, struct error *err)
{
	struct inventory_user *user = POOL_ADD(cluster->pool, cluster->users, cluster->n_users);
	const struct spread *spread = &user->spread;
	bool has_one_key;
	int rc = 0;

	*user = (struct inventory_user){
	    .role = merged->other_role == ROLE_NONE ? merged->row.role : ROLE_INCONSISTENT,
	    .lock_differs = merged->lock_differs,
	    .is_inconsistent = merged->holders < cluster->n_partitions || merged->lock_differs ||
			       merged->registration_differs || merged->other_role != ROLE_NONE,
	    .spread.differs = merged->differs};
	SET_TEXT(user->name, merged->row.name);
	user->password_differs = merged->differs && !user->is_inconsistent;
	if (merged->differs || merged->holders < cluster->n_partitions)
		rc = read_user_from_each_hsm(cluster, user, err);
	else
		record_user(user, &merged->row, cluster->serving);
	has_one_key = inventory_hsms_agree(user->same_key, spread->held_by);
	user->spread.missing_on = cluster->serving & ~spread->held_by;
	user->is_locked = user->locked_on != 0;
	user->mfa = has_one_key && user->mfa_on == spread->held_by;
	user->quorum = has_one_key && user->quorum_on == spread->held_by;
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
			cluster->quorum_lower_on[service] |= inventory_hsm_bit(cluster, i);
	}
}

static void add_policies(struct inventory *cluster)
{
	for (size_t service = 0; service < QUORUM_VALUES; service++)
		add_quorum(cluster, service);
	for (size_t i = 0; i < cluster->n_partitions; i++) {
		memcpy(cluster->hsms[cluster->hsm_indexes[i]].quorum,
		    cluster->partitions[i].row.quorum, sizeof(cluster->quorum));
		if (cluster->partitions[i].row.mtls_level == MTLS_CLUSTER)
			cluster->mtls_enforced_on |= inventory_hsm_bit(cluster, i);
	}
	if (cluster->mtls_enforced_on != 0)
		cluster->mtls_level =
		    cluster->mtls_enforced_on == inventory_hsms(cluster, HSM_ACTIVE)
			? MTLS_CLUSTER
			: MTLS_INCONSISTENT;
}

static bool is_in_service(const struct inventory_hsm *hsm)
{
	return hsm->state == HSM_ACTIVE && hsm->partition != 0;
}

static int open_partitions(struct inventory *cluster, struct error *err)
{
	int rc;

	cluster->partitions =
	    pool_array(cluster->pool, cluster->n_hsms, sizeof(*cluster->partitions));
	cluster->hsm_indexes =
	    pool_array(cluster->pool, cluster->n_hsms, sizeof(*cluster->hsm_indexes));
	rc = pool_check(cluster->pool, err);
	for (size_t i = 0; rc == 0 && i < cluster->n_hsms; i++) {
		if (!is_in_service(&cluster->hsms[i]))
			continue;
		cluster->hsm_indexes[cluster->n_partitions] = i;
		cluster->serving |= UINT64_C(1) << i;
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
