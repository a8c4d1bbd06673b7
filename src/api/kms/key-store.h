/*
 * Declares helpers for custom key stores, which keep the key material of KMS keys in a CloudHSM
 * cluster.
 */
#ifndef LOCALHSM_API_KMS_KEY_STORE_H
#define LOCALHSM_API_KMS_KEY_STORE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "kms/kms.h"

#include <stddef.h>

struct cluster_row;

/*
 * The following functions check a key store's CloudHSM cluster (key-store-cluster.c). They require
 * an open transaction, and report problems as KMS exceptions.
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
 * Checks that a custom key store can be moved to 'cluster'. As on AWS, the new cluster must share a
 * backup history with the current cluster.
 */
MUST_CHECK int key_store_check_relation(struct estate *estate, const struct key_store *row,
    const struct cluster_row *cluster, struct error *err);

/*
 * Functions that load and update custom key stores (key-store-row.c). Each function starts its own
 * transaction.
 */

/* Calls key_store_find() in a read transaction. The caller must free *row, even on failure. */
MUST_CHECK int key_store_read(
    struct estate *estate, const char *id, struct key_store *row, struct error *err);
typedef int key_store_change_fn(
    struct estate *estate, struct key_store *row, void *context, struct error *err);
/*
 * Loads a custom key store and passes it to the change() callback. All changes to KMS and to the
 * cluster are committed in one transaction. If the caller has already started a transaction with
 * estate_bundle_begin(), the caller must roll it back on failure.
 */
MUST_CHECK int key_store_change(struct estate *estate, const char *id, key_store_change_fn *change,
    void *context, struct error *err);

/*
 * Functions that access a custom key store's cluster (key-store-link.c). Call them outside a
 * transaction. They log in to the cluster when needed, and cache the connection for later calls.
 */

/*
 * Logs in to the cluster as kmsuser, changes that user's password, and saves the new password in
 * 'row'. On success, 'error' is empty. If the connection fails, the function still returns 0, but
 * sets 'error' to a KMS ConnectionErrorCode.
 */
MUST_CHECK int key_store_connect(
    struct estate *estate, struct key_store *row, char error[48], struct error *err);
/* Logs this process out of the key store's cluster, if it is logged in. */
void key_store_disconnect(struct estate *estate, const char *id);
/* Logs kmsuser out of the key store's cluster in all processes, including any running server. */
MUST_CHECK int key_store_end_logins(
    struct estate *estate, const struct key_store *row, struct error *err);
/*
 * Logs in to a custom key store's cluster, unless this process is already logged in. 'key' is the
 * new KMS key for CreateKey, and NULL for GenerateRandom.
 *
 * Fails with CustomKeyStoreInvalidStateException if the key store is disconnected. If the login
 * fails, the error is KMSInvalidStateException for CreateKey, and
 * CustomKeyStoreInvalidStateException for GenerateRandom.
 */
MUST_CHECK int key_store_login(
    struct estate *estate, const char *id, const struct kms_key *key, struct error *err);
/*
 * Generates a non-extractable AES key in a custom key store's cluster, and records its handle in
 * 'key'. Fails with CustomKeyStoreInvalidStateException if the key store is disconnected, and with
 * KMSInvalidStateException if the cluster can't generate the key.
 */
MUST_CHECK int key_store_make_key(
    struct estate *estate, const struct key_store *row, struct kms_key *key, struct error *err);
/*
 * Encrypts or decrypts data with AES-GCM in a custom key store's cluster. The encrypted data
 * consists of the IV, the ciphertext, and the tag. Fails with KMSInvalidStateException if the
 * cluster can't use the key.
 */
MUST_CHECK int key_store_crypt(struct estate *estate, const struct kms_key *key, bool encrypts,
    const struct bytes *aad, const void *data, size_t len, struct bytes *out, struct error *err);

#endif
