/*
 * Declares helpers for custom key stores, which keep the key material of KMS keys in a CloudHSM
 * cluster.
 */
#ifndef LOCALHSM_API_KMS_KEY_STORE_H
#define LOCALHSM_API_KMS_KEY_STORE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "kms/kms.h"
#include "localhsm/estate.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cluster_row;

/*
 * Cluster checks (key-store-cluster.c). They require an open transaction, and raise KMS exceptions.
 */

/*
 * Checks that the cluster has active HSMs in enough Availability Zones for a new key store or key.
 */
MUST_CHECK int key_store_check_hsms(struct store *store, const char *cluster, struct error *err);
/*
 * Loads a cluster, and checks that it can host a custom key store. On success, the caller must free
 * *row.
 */
MUST_CHECK int key_store_find_cluster(
    struct estate *estate, const char *id, struct cluster_row *row, struct error *err);
/* Checks that 'given' is the cluster's CA certificate, ignoring differences in PEM formatting. */
MUST_CHECK int key_store_check_anchor(
    const char *given, const struct cluster_row *cluster, struct error *err);
/*
 * Checks that the key store can move to 'cluster', which must share a backup history with its
 * current cluster.
 */
MUST_CHECK int key_store_check_relation(struct estate *estate, const struct key_store *row,
    const struct cluster_row *cluster, struct error *err);

/* Key store access (key-store-row.c). These functions start their own transactions. */

/* Calls key_store_find() in a read transaction. The caller must free *row, even on failure. */
MUST_CHECK int key_store_read(
    struct estate *estate, const char *id, struct key_store *row, struct error *err);
typedef int key_store_change_fn(
    struct estate *estate, struct key_store *row, void *context, struct error *err);
/*
 * Loads a key store and calls change() on it. The changes to KMS and to the cluster are committed
 * atomically. If the caller has already called estate_bundle_begin(), the caller must roll back on
 * failure.
 */
MUST_CHECK int key_store_change(struct estate *estate, const char *id, key_store_change_fn *change,
    void *context, struct error *err);

/*
 * Operations on the key store's cluster (key-store-link.c). Call these functions outside a
 * transaction. They log in to the cluster when needed, and cache the login in the estate handle.
 */

/*
 * Logs in as kmsuser, changes that user's password, and saves the new password in 'row'. If the
 * connection fails, returns 0 and sets 'error' to a KMS ConnectionErrorCode. If it succeeds,
 * 'error' is empty.
 */
MUST_CHECK int key_store_connect(
    struct estate *estate, struct key_store *row, char error[48], struct error *err);
/* Logs this process out of the key store's cluster, if it is logged in. */
void key_store_disconnect(struct estate *estate, const char *id);
/*
 * Ends the kmsuser logins that other processes, such as a server, have for a connected key store.
 */
MUST_CHECK int key_store_end_logins(
    struct estate *estate, const struct key_store *row, struct error *err);
/*
 * Logs in to the key store's cluster before 'key' is generated, unless this process is already
 * logged in. Raises CustomKeyStoreInvalidStateException if the key store is disconnected. Other
 * cluster failures raise KMSInvalidStateException, or CustomKeyStoreInvalidStateException if 'key'
 * is NULL.
 */
MUST_CHECK int key_store_login(
    struct estate *estate, const char *id, const struct kms_key *key, struct error *err);
/*
 * Generates a non-extractable AES key in the cluster, and records its handle in 'key'. Raises
 * KMSInvalidStateException if the cluster can't generate the key.
 */
MUST_CHECK int key_store_make_key(
    struct estate *estate, const struct key_store *row, struct kms_key *key, struct error *err);
/*
 * Encrypts or decrypts with AES-GCM in the cluster. The encrypted data consists of the IV, the
 * ciphertext, and the tag. Raises KMSInvalidStateException if the cluster can't use the key.
 */
MUST_CHECK int key_store_crypt(struct estate *estate, const struct kms_key *key, bool encrypts,
    const struct bytes *aad, const void *data, size_t len, struct bytes *out, struct error *err);

#endif
