/* What this host's client and KMS would find at each HSM of a cluster. Nobody connects. */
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

#include <string.h>

#define CERTIFICATE_FILE_MAX ((size_t)1 << 20)

/* The client */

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

static bool read_chain(const char *path, struct bytes *chain)
{
	struct error ignored = ERROR_INIT;
	struct bytes file = BYTES_INIT;
	const bool is_read =
	    file_read_regular(path, CERTIFICATE_FILE_MAX, &file, &ignored) == 0 &&
	    crypto_certificates_from_pem(path, file.data, file.len, chain, &ignored) == 0;

	/* It may have the private key in it, too. */
	bytes_wipe(&file);
	return is_read;
}

/* A file that cannot be read is a fault of the host, which doctor reports. */
static int find_refusals(struct inventory *cluster, const struct config *config, struct error *err)
{
	struct bytes chain = BYTES_INIT;
	bool has_certificate = false, is_mutual = false;
	const char *path = config_mtls_certificate(config, cluster->client.index, &has_certificate);
	const bool is_known = !has_certificate || read_chain(path, &chain);
	int rc = 0;

	for (size_t i = 0; rc == 0 && is_known && i < cluster->n_partitions; i++) {
		struct error refusal = ERROR_INIT;

		rc = partition_admit(&cluster->partitions[i],
		    has_certificate ? bytes_text(&chain) : NULL, &is_mutual, &refusal);
		if (rc == ERR_CERTIFICATE_INVALID) {
			cluster->client_refused_on |= inventory_bit(cluster, i);
			rc = 0;
		} else if (rc != 0) {
			*err = refusal;
		}
	}
	bytes_done(&chain);
	return rc;
}

/* KMS */

/* Hashing is slow, so each record is tried once. */
static int try_password(struct inventory *cluster, const struct inventory_user *user,
    const struct secret *password, struct error *err)
{
	uint64_t untried = user->crypto_user_on;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < cluster->n_partitions; i++) {
		const uint64_t same =
		    user->same_password ? user->same_password[cluster->places[i]] : untried;
		bool found = false, is_right = false;
		struct user_row row;

		if (!(untried & inventory_bit(cluster, i)))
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

static int read_password(struct inventory *cluster, const char *store_id, struct error *err)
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
	int rc = kms_key_list(cluster->store, cluster->region, 0, 0, &keys, &count, err);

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

int inventory_read_dependents(
    struct inventory *inventory, const struct config *config, struct error *err)
{
	int rc = 0;

	if (inventory->client.is_known) {
		find_known_hsms(inventory, config);
		rc = find_refusals(inventory, config, err);
	}
	/* A cluster has at most one. */
	if (rc == 0 && inventory->n_key_stores > 0)
		rc = read_password(inventory, inventory->key_stores->id, err);
	if (rc == 0 && inventory->n_key_stores > 0)
		rc = read_kms_keys(inventory, inventory->key_stores->id, err);
	return rc == 0 ? pool_check(inventory->pool, err) : rc;
}
