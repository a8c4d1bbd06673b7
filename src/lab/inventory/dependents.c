/*
 * Predicts whether this host's client and KMS could connect to each HSM of a cluster. It inspects
 * the stored state and makes no connections.
 */
#include "lab/inventory/private.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/files.h"
#include "base/secret.h"
#include "crypto/crypto.h"
#include "kms/kms.h"
#include "localhsm/api-kms.h"
#include "localhsm/config.h"
#include "partition/user/password.h"
#include "store/rows/estate.h"
#include "store/rows/summary.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CERTIFICATE_FILE_MAX ((size_t)1 << 20)

/* Records which of the cluster's HSMs have their address in the client configuration. */

static void find_known_hsms(struct inventory *cluster, const struct config *config)
{
	const size_t entry = cluster->client.index;

	for (size_t i = 0; i < config_server_count(config, entry); i++) {
		for (size_t j = 0; j < cluster->n_hsms; j++) {
			if (topology_is_address(
				cluster->hsms[j].address, true, config_server(config, entry, i)))
				cluster->client_knows |= UINT64_C(1) << j;
		}
	}
}

/*
 * Reads the client's certificate file into 'chain'. If the file is unreadable, sets 'is_unreadable'
 * and still succeeds. Fails only if memory runs out.
 */
static int read_chain(
    struct inventory *cluster, const char *path, struct bytes *chain, struct error *err)
{
	static const char end_line[] = "-----END CERTIFICATE-----";
	struct inventory_client_certificate *certificate = &cluster->client_certificate;
	struct error failure = ERROR_INIT;
	struct bytes file = BYTES_INIT;
	const char *text, *issuers;
	int rc = file_read_regular(path, CERTIFICATE_FILE_MAX, &file, &failure);

	if (rc == 0)
		rc = crypto_certificates_from_pem(path, file.data, file.len, chain, &failure);
	/* Wipe the buffer, because the certificate file might also contain the private key. */
	bytes_wipe(&file);
	if (rc == ERR_MEMORY)
		return error_raise(err, ERR_MEMORY);
	text = bytes_text(chain);
	issuers = strstr(text, end_line);
	certificate->path = pool_text(cluster->pool, path);
	certificate->is_unreadable = rc != 0 || !issuers;
	if (rc != 0 || !issuers)
		return 0;
	issuers += strlen(end_line);
	certificate->expires = inventory_certificate_expiry(
	    cluster->pool, pool_copy(cluster->pool, text, (size_t)(issuers - text)));
	certificate->ca_expires = inventory_certificate_expiry(cluster->pool, issuers);
	return 0;
}

/* Finds the HSMs that would reject this host's client. */
static int find_rejecting_hsms(
    struct inventory *cluster, const struct config *config, struct error *err)
{
	struct bytes chain = BYTES_INIT;
	bool has_certificate = false, is_mutual = false;
	const char *path = config_mtls_certificate(config, cluster->client.index, &has_certificate);
	int rc = has_certificate ? read_chain(cluster, path, &chain, err) : 0;
	const bool is_known = !cluster->client_certificate.is_unreadable;

	for (size_t i = 0; rc == 0 && is_known && i < cluster->n_partitions; i++) {
		struct error refusal = ERROR_INIT;

		rc = partition_admit(&cluster->partitions[i],
		    has_certificate ? bytes_text(&chain) : NULL, &is_mutual, &refusal);
		if (rc == ERR_CERTIFICATE_INVALID) {
			cluster->client_refused_on |= inventory_hsm_bit(cluster, i);
			rc = 0;
		} else if (rc != 0) {
			*err = refusal;
		}
	}
	bytes_done(&chain);
	return rc;
}

/*
 * Finds the HSMs on which 'password' is wrong for the user. Password hashing is slow, so HSMs that
 * store the same password hash are tested only once.
 */
static int try_password(struct inventory *cluster, const struct inventory_user *user,
    const struct secret *password, struct error *err)
{
	uint64_t untried = user->crypto_user_on;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < cluster->n_partitions; i++) {
		const uint64_t same =
		    user->same_password ? user->same_password[cluster->hsm_indexes[i]] : untried;
		bool found = false, is_right = false;
		struct user_row row;

		if (!(untried & inventory_hsm_bit(cluster, i)))
			continue;
		rc = store_user_get(
		    cluster->store, cluster->partitions[i].row.id, user->name, &row, &found, err);
		if (rc == 0 && found)
			rc = partition_inspect_password(
			    &cluster->partitions[i], &row, password, &is_right, err);
		secret_wipe(&row, sizeof(row));
		cluster->kms_refused_on |= is_right ? 0 : same & untried;
		untried &= ~same;
	}
	return rc;
}

static int check_kms_password(struct inventory *cluster, const char *store_id, struct error *err)
{
	const struct inventory_user *user = inventory_user(cluster, KMS_USER);
	struct secret password = SECRET_INIT;
	struct key_store row;
	int rc;

	if (!user)
		return 0;
	rc = key_store_find(cluster->store, cluster->region, store_id, &row, err);
	if (rc != 0)
		return rc;
	rc = key_store_unseal(cluster->store, &row, &password, err);
	if (rc == 0)
		rc = try_password(cluster, user, &password, err);
	secret_done(&password);
	key_store_done(&row);
	return rc;
}

static int read_kms_keys(struct inventory *cluster, const char *store_id, struct error *err)
{
	struct kms_key *keys = NULL;
	size_t count = 0;
	int rc = kms_key_list(
	    cluster->store, &(struct kms_range){.region = cluster->region}, &keys, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (strcmp(keys[i].key_store, store_id) == 0 && !kms_is_scheduled(&keys[i]))
			*POOL_ADD(cluster->pool, cluster->kms_keys, cluster->n_kms_keys) =
			    (struct inventory_kms_key){
				keys[i].handle, pool_text(cluster->pool, keys[i].id)};
	}
	kms_keys_free(keys, count);
	array_sort(
	    cluster->kms_keys, cluster->n_kms_keys, sizeof(*cluster->kms_keys), compare_references);
	return rc;
}

static int is_cluster_gone(struct store *store, const char *id, bool *is_gone, struct error *err)
{
	struct cluster_row row;
	bool found = false;
	const int rc = store_cluster_get(store, id, &row, &found, err);

	*is_gone = rc == 0 && (!found || row.state == CLUSTER_DELETED);
	if (rc == 0 && found)
		cluster_row_done(&row);
	return rc;
}

/* NOLINTBEGIN(readability-non-const-parameter): POOL_ADD changes count */
static int add_orphans(struct pool *pool, struct store *store, const char *region,
    struct unmatched_key_store **orphans, size_t *count, struct error *err)
{
	struct key_store *rows = NULL;
	size_t n_rows = 0;
	int rc = key_store_list(store, region, &rows, &n_rows, err);

	for (size_t i = 0; rc == 0 && i < n_rows; i++) {
		struct unmatched_key_store orphan = {.is_orphaned = false};

		SET_TEXT(orphan.id, rows[i].id);
		SET_TEXT(orphan.cluster_id, rows[i].cluster_id);
		rc = is_cluster_gone(store, orphan.cluster_id, &orphan.is_orphaned, err);
		if (orphan.is_orphaned)
			*POOL_ADD(pool, *orphans, *count) = orphan;
	}
	key_stores_free(rows, n_rows);
	return rc;
}
/* NOLINTEND(readability-non-const-parameter) */

int inventory_read_orphaned_stores(struct pool *pool, struct store *store,
    struct unmatched_key_store **orphans, size_t *count, struct error *err)
{
	struct kms_region_row *regions = NULL;
	size_t n_regions = 0;
	int rc = store_kms_regions(store, &regions, &n_regions, err);

	*orphans = NULL;
	*count = 0;
	for (size_t i = 0; rc == 0 && i < n_regions; i++)
		rc = add_orphans(pool, store, regions[i].region, orphans, count, err);
	free(regions);
	return rc == 0 ? pool_check(pool, err) : rc;
}

int inventory_read_dependents(
    struct inventory *inventory, const struct config *config, struct error *err)
{
	int rc = 0;

	assert(inventory->step == INVENTORY_SETTINGS_READ);
	if (inventory->client.is_known) {
		find_known_hsms(inventory, config);
		rc = find_rejecting_hsms(inventory, config, err);
	}
	/* A cluster can have at most one KMS custom key store. */
	if (rc == 0 && inventory->n_key_stores > 0)
		rc = check_kms_password(inventory, inventory->key_stores->id, err);
	if (rc == 0 && inventory->n_key_stores > 0)
		rc = read_kms_keys(inventory, inventory->key_stores->id, err);
	return rc == 0 ? pool_check(inventory->pool, err) : rc;
}
