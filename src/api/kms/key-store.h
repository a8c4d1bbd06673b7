/* Key stores: clusters that keep the material of keys of KMS. */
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

/* key-store-cluster.c: in a transaction, with the service's exceptions */

/* Whether the cluster has enough HSMs for a new key store or a new key. */
MUST_CHECK int key_store_check_hsms(struct store *store, const char *cluster, struct error *err);
/* A cluster that can have a key store. *row is the caller's. */
MUST_CHECK int key_store_cluster(
    struct estate *estate, const char *id, struct cluster_row *row, struct error *err);
/* Whether given is the cluster's CA certificate, however the file was saved. */
MUST_CHECK int key_store_check_anchor(
    const char *given, const struct cluster_row *cluster, struct error *err);
/* Whether a store can move to the cluster. */
MUST_CHECK int key_store_check_relation(struct estate *estate, const struct key_store *row,
    const struct cluster_row *cluster, struct error *err);

/* key-store-row.c: outside of a transaction */

/* As key_store_find. *row is the caller's, also on failure. */
MUST_CHECK int key_store_read(
    struct estate *estate, const char *id, struct key_store *row, struct error *err);
typedef int key_store_change_fn(
    struct estate *estate, struct key_store *row, void *context, struct error *err);
/*
 * Calls change with the key store in a bundle, so that KMS and the cluster change together or not
 * at all. A caller that has a bundle open must undo it after a failure.
 */
MUST_CHECK int key_store_change(struct estate *estate, const char *id, key_store_change_fn *change,
    void *context, struct error *err);

/*
 * key-store-link.c: what is done in the cluster, outside of a transaction. Logins stay with the
 * open estate, and are made when they are needed.
 */

/* Logs in as kmsuser, and changes the password, which the row then has. *error says why not; "": it
 * did. */
MUST_CHECK int key_store_connect(
    struct estate *estate, struct key_store *row, char error[48], struct error *err);
void key_store_disconnect(struct estate *estate, const char *id);
/* Ends the logins that other processes, such as a server, hold for a connected store. */
MUST_CHECK int key_store_end_logins(
    struct estate *estate, const struct key_store *row, struct error *err);
/*
 * Logs in for making the key, unless this process has a login. CustomKeyStoreInvalidStateException
 * if the store is not connected, and for every failure if key is NULL. KMSInvalidStateException,
 * here and below.
 */
MUST_CHECK int key_store_login(
    struct estate *estate, const char *id, const struct kms_key *key, struct error *err);
/* An AES key that cannot leave the cluster. */
MUST_CHECK int key_store_make_key(
    struct estate *estate, const struct key_store *row, struct kms_key *key, struct error *err);
/* AES-GCM: IV, ciphertext and tag, one after the other. */
MUST_CHECK int key_store_crypt(struct estate *estate, const struct kms_key *key, bool encrypts,
    const struct bytes *aad, const void *data, size_t len, struct bytes *out, struct error *err);

#endif
