/* Checks whether a CloudHSM cluster can host a custom key store. */
#include "api/kms/key-store.h"

#include "base/error.h"
#include "crypto/crypto.h"
#include "localhsm/api-kms.h"
#include "store/rows/estate.h"

#include <stdlib.h>
#include <string.h>

/* Counts the Availability Zones in which the cluster has an active HSM. */
static int count_zones(struct store *store, const char *cluster, size_t *zones, struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_hsm_list(store, cluster, &hsms, &count, err);

	*zones = 0;
	for (size_t i = 0; rc == 0 && i < count; i++) {
		bool is_new = hsms[i].state == HSM_ACTIVE;

		for (size_t j = 0; j < i && is_new; j++)
			is_new =
			    hsms[j].state != HSM_ACTIVE || strcmp(hsms[j].zone, hsms[i].zone) != 0;
		*zones += is_new;
	}
	free(hsms);
	return rc;
}

int key_store_check_hsms(struct store *store, const char *cluster, struct error *err)
{
	size_t zones = 0;
	int rc = count_zones(store, cluster, &zones, err);

	if (rc != 0 || zones >= KMS_STORE_HSMS_MIN)
		return rc;
	error_raise_known(err, ERR_KMS_CLUSTER_HSMS, "%s",
	    "CloudHSM cluster must contain active HSMs in at least two Availability Zones");
	error_advise(err,
	    "Add HSMs to cluster %s until it has them in two zones, and wait until they are "
	    "ACTIVE.",
	    cluster);
	return ERR_KMS_CLUSTER_HSMS;
}

int key_store_find_cluster(
    struct estate *estate, const char *id, struct cluster_row *row, struct error *err)
{
	struct store *store = estate_store(estate);
	bool found = false;
	int rc = store_cluster_get(store, id, row, &found, err);

	if (rc != 0)
		return rc;
	if (found && (row->state == CLUSTER_DELETED ||
			 strcmp(row->region, estate_chosen_region(estate)) != 0)) {
		cluster_row_done(row);
		found = false;
	}
	if (!found)
		return error_raise_advice(
		    err, ERR_KMS_CLUSTER_MISSING, "Cluster %s does not exist in this Region.", id);
	if (row->state != CLUSTER_ACTIVE)
		rc = error_raise_known(
		    err, ERR_KMS_CLUSTER_INACTIVE, "%s", "Cluster is not active.");
	if (rc == 0)
		rc = key_store_check_hsms(store, id, err);
	if (rc != 0)
		cluster_row_done(row);
	return rc;
}

int key_store_check_anchor(const char *given, const struct cluster_row *cluster, struct error *err)
{
	struct bytes ours = BYTES_INIT, theirs = BYTES_INIT;
	struct error ignored = ERROR_INIT;
	const char *text = cluster->trust_anchor ? cluster->trust_anchor : "";
	bool same =
	    crypto_certificates_from_pem("it", given, strlen(given), &theirs, &ignored) == 0 &&
	    crypto_certificates_from_pem("it", text, strlen(text), &ours, &ignored) == 0 &&
	    strcmp(bytes_text(&ours), bytes_text(&theirs)) == 0;

	bytes_done(&ours);
	bytes_done(&theirs);
	return same ? 0
		    : error_raisef(err, ERR_KMS_TRUST_ANCHOR,
			  "TrustAnchorCertificate is not the customerCA.crt of cluster %s.",
			  cluster->cluster_id);
}

int key_store_check_relation(struct estate *estate, const struct key_store *row,
    const struct cluster_row *cluster, struct error *err)
{
	struct cluster_row before;
	bool found = false;
	int rc = store_cluster_get(estate_store(estate), row->cluster_id, &before, &found, err);

	if (rc != 0 || !found)
		return rc;
	if (memcmp(before.lineage, cluster->lineage, sizeof(before.lineage)) != 0)
		rc = error_raisef(err, ERR_KMS_CLUSTER_UNRELATED,
		    "Cluster %s does not share its backups with %s.", cluster->cluster_id,
		    row->cluster_id);
	cluster_row_done(&before);
	return rc;
}
