/*
 * This file runs the scheduled tasks of KMS keys. When KMS deletes a key in a custom key store, it
 * also tries to delete the key material from the cluster. Nothing is deleted from the cluster if
 * the key store is disconnected. An HSM that is unreachable or rejects the deletion keeps its copy.
 */
#include "estate/private.h"

#include "base/error.h"
#include "kms/kms.h"
#include "localhsm/api-kms.h"
#include "partition/partition.h"
#include "topology/topology.h"

/*
 * Deletes the key material as kmsuser. The handle might have been reused, so the key is deleted
 * only if its label is the ARN of the KMS key.
 */
static int delete_as_kms(struct partition *partition, const struct kms_key *key, struct error *err)
{
	struct partition_session session = {.username = KMS_USER, .role = ROLE_CRYPTO_USER};
	struct key_object stored;
	int rc = partition_key_load(partition, &session, key->handle, &stored, err);

	if (rc != 0)
		return rc;
	if (kms_is_arn_of(key, stored.view.label))
		rc = partition_key_delete(partition, &session, key->handle, err);
	key_object_done(&stored);
	return rc;
}

static int delete_on_hsm(
    struct store *store, int64_t id, const struct kms_key *key, struct error *err)
{
	struct partition partition;
	int rc = partition_open(store, id, &partition, err);

	if (rc == 0)
		rc = delete_as_kms(&partition, key, err);
	if (rc == 0 || error_is_fault((enum error_code)rc))
		return rc;
	error_clear(err);
	return 0;
}

static int delete_in_cluster(
    struct estate *estate, const char *cluster_id, const struct kms_key *key, struct error *err)
{
	struct topology_cluster cluster;
	bool found = false;
	int rc = topology_find(estate->store, cluster_id, NULL, 0, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	/*
	 * Invalidate the cached copy of the HSMs' data, so that the next backup doesn't include the
	 * deleted key.
	 */
	estate->whole->frozen = (struct frozen){0};
	for (size_t i = 0; rc == 0 && i < cluster.n_hsms; i++) {
		if (cluster.hsms[i].reachable && !cluster.hsms[i].loses_writes)
			rc = delete_on_hsm(estate->store, cluster.hsms[i].partition, key, err);
	}
	topology_cluster_done(&cluster);
	return rc;
}

static int delete_material(void *context, const struct kms_key *key, struct error *err)
{
	struct estate *estate = context;
	struct key_store row;
	bool found = false;
	int rc = key_store_get(estate->store, key->region, key->key_store, &row, &found, err);

	if (rc == 0 && found && row.state == KEY_STORE_CONNECTED)
		rc = delete_in_cluster(estate, row.cluster_id, key, err);
	key_store_done(&row);
	return rc;
}

int estate_kms_key_due(struct estate *estate, const char *resource_id, struct error *err)
{
	return kms_key_due(estate->store, resource_id, delete_material, estate, err);
}
