/*
 * This file populates a new simulated HSM to match the users, keys, and settings in an inventory.
 * The limits of the HSM type and mode are enforced. As with a restore from a backup, no login or
 * permission is required.
 */
#include "base/error.h"
#include "partition/key/trace.h"
#include "partition/private.h"

#include <stdlib.h>
#include <string.h>

/*
 * Adds a user to the HSM. user->verifier must contain the password hash as a client would send it
 * at login.
 */
static int add_user(struct partition *partition, const struct user_row *user, struct error *err)
{
	struct user_row row = *user;
	int rc = partition_verifier_seal(partition, &user->verifier, &row.verifier, err);

	return rc ? rc : store_user_add(partition->store, partition->row.id, &row, err);
}

int partition_fill_users(
    struct partition *partition, const struct user_row *users, size_t count, struct error *err)
{
	struct store *store = partition->store;
	struct user_row *existing = NULL;
	size_t n = 0;
	int rc = store_user_list(store, partition->row.id, &existing, &n, err);

	/* Remove all existing users except the appliance user, which every HSM has. */
	for (size_t i = 0; !rc && i < n; i++) {
		if (existing[i].role != ROLE_APPLIANCE_USER)
			rc = store_user_remove(store, partition->row.id, existing[i].name, err);
	}
	free(existing);
	/* Check that the last user fits after all the others have been added. */
	if (!rc)
		rc = partition_check_user_room(partition, (int64_t)count - 1, err);
	for (size_t i = 0; !rc && i < count; i++)
		rc = add_user(partition, &users[i], err);
	return rc;
}

int partition_fill_quorum(
    struct partition *partition, const unsigned values[QUORUM_VALUES], struct error *err)
{
	memcpy(partition->row.quorum, values, sizeof(partition->row.quorum));
	return store_partition_update(partition->store, &partition->row, err);
}

int partition_fill_anchor(
    struct partition *partition, unsigned reference, const char *pem, struct error *err)
{
	struct anchor_row row = {.reference = reference};
	struct bytes normal = BYTES_INIT;
	int rc = partition_anchor_check(partition, reference, pem, &normal, err);

	if (!rc) {
		row.certificate = bytes_detach(&normal, NULL);
		rc = store_anchor_add(partition->store, partition->row.id, &row, err);
		free(row.certificate);
	}
	bytes_done(&normal);
	return rc;
}

int partition_fill_key(struct partition *partition, struct key_object *key, struct error *err)
{
	const struct key_counts one = {
	    .total = 1, .asymmetric = key->view.class != KEY_CLASS_SECRET};
	struct key_row existing;
	bool found = false;
	int rc = partition_check_key(partition, &key->view, err);

	if (!rc)
		rc =
		    partition_check_people(partition, key, ERR_USER_UNKNOWN, ERR_USER_UNKNOWN, err);
	/* An existing key can have too few users for its quorum, if one of its users was deleted.
	 */
	if (!rc)
		rc = partition_check_quorum_range(&key->view, QUORUM_MAX, err);
	if (!rc)
		rc = partition_check_room(partition, NULL, &one, err);
	if (!rc)
		rc = store_key_get(partition->store, partition->row.id, key->view.reference,
		    &existing, &found, err);
	if (!rc && found)
		rc = error_raise(err, ERR_KEY_EXISTS);
	if (rc)
		return rc;
	memcpy(key->lineage, partition->row.lineage, sizeof(key->lineage));
	rc = partition_token_key_save(partition, key, err);
	return rc != 0 ? rc : partition_trace_key(partition, TRACE_HELD, key, err);
}
