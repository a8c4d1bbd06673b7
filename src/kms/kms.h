/*
 * The keys, aliases, grants and key stores of KMS: their rows, their rules, and what falls due by
 * the estate's clock. src/api/kms reads requests and writes answers, and never sees the table kms.
 *
 * All calls are made within a transaction of the store, and return 0 or an enum error_code with err
 * filled. Times are of store_monotonic_now; 0: there is none.
 */
#ifndef LOCALHSM_KMS_KMS_H
#define LOCALHSM_KMS_KMS_H

#include "base/arn.h"
#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/secret.h"
#include "base/time.h"
#include "localhsm/estate.h"
#include "store/store.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define KMS_KEY_ID_LEN 36                /* a UUID, or "mrk-" and 32 hexadecimal digits */
#define KMS_MATERIAL_ID_LEN 64           /* hexadecimal digits */
#define KMS_STORE_ID_LEN 21              /* "cks-" and 17 hexadecimal digits */
#define KMS_GRANT_ID_LEN 64              /* hexadecimal digits */
#define KMS_ALIAS_MAX 256                /* characters */
#define KMS_SYMMETRIC_LEN 32             /* bytes of a symmetric key */
#define KMS_MATERIAL_DESCRIPTION_MAX 256 /* characters */
#define KMS_DAY USEC_PER_DAY

/* These three are stored by their numbers: new ones go to the end. */
enum kms_spec {
	KMS_SYMMETRIC_DEFAULT,
	KMS_RSA_2048,
	KMS_RSA_3072,
	KMS_RSA_4096,
	KMS_ECC_NIST_P256,
	KMS_ECC_NIST_P384,
	KMS_ECC_NIST_P521,
	KMS_ECC_SECG_P256K1,
	KMS_ECC_NIST_EDWARDS25519,
	KMS_HMAC_224,
	KMS_HMAC_256,
	KMS_HMAC_384,
	KMS_HMAC_512,
	KMS_ML_DSA_44,
	KMS_ML_DSA_65,
	KMS_ML_DSA_87,
	KMS_SPECS
};
enum kms_usage {
	KMS_ENCRYPT_DECRYPT,
	KMS_SIGN_VERIFY,
	KMS_GENERATE_VERIFY_MAC,
	KMS_KEY_AGREEMENT,
	KMS_USAGES
};
enum kms_origin { KMS_ORIGIN_AWS_KMS, KMS_ORIGIN_EXTERNAL, KMS_ORIGIN_AWS_CLOUDHSM, KMS_ORIGINS };
/* Their names in the API, NULL-terminated. Those after the last are not simulated. */
extern const char *const kms_spec_names[], *const kms_usage_names[], *const kms_origin_names[];

/* What a multi-Region key goes through for some seconds. Stored by these numbers. */
enum kms_transition { KMS_STEADY, KMS_BEING_CREATED, KMS_BEING_UPDATED, KMS_TRANSITIONS };

struct kms_key {
	int64_t number; /* of its row; 0: it is not stored yet */
	char region[REGION_MAX + 1];
	char id[KMS_KEY_ID_LEN + 1];
	char account[ACCOUNT_SIZE]; /* the estate's: it is not stored with the key */
	enum kms_spec spec;
	enum kms_usage usage;
	enum kms_origin origin;
	bool is_disabled;
	bool has_material;                      /* none is missing that was ever current */
	char material[KMS_MATERIAL_ID_LEN + 1]; /* the current one; "": there never was one */
	int64_t created, deletion;
	uint64_t rotation_days; /* 0: it does not rotate by itself */
	int64_t next_rotation;
	char *description;       /* "" is NULL */
	struct bytes public_key; /* SubjectPublicKeyInfo; empty for secret keys */
	/* Where its material is in a cluster: the id of the key store, and the handle there. */
	char key_store[KMS_STORE_ID_LEN + 1];
	uint64_t handle;
	bool is_unavailable; /* the key store is not connected: who looks for the key says so */
	bool is_managed;     /* by AWS, for one of its services */
	bool is_replica;
	enum kms_transition transition;
	int64_t transition_end;
	uint64_t
	    deletion_days; /* the waiting period of a primary key that waits for its replicas */
};
void kms_key_done(struct kms_key *key);
#define KMS_ARN_SIZE 128
void kms_arn(const struct kms_key *key, char arn[KMS_ARN_SIZE]);
/* Whether the text is an ARN that the key has or had: its account and partition may be older. */
bool kms_is_arn_of(const struct kms_key *key, const char *text);

/* What a key encrypts with: one, or after rotations several of them. */
struct kms_material {
	int64_t number, key; /* key: the number of its row */
	char region[REGION_MAX + 1];
	char id[KMS_MATERIAL_ID_LEN + 1];
	int64_t rotated; /* when it became the current one by a rotation */
	bool on_demand;  /* somebody has asked for that rotation */
	bool is_pending; /* imported for the next rotation */
	int64_t expires;
	char description[4 * KMS_MATERIAL_DESCRIPTION_MAX + 1];
	struct bytes sealed; /* empty: it was deleted, or has expired */
};
void kms_material_done(struct kms_material *material);

/* list.c: rows of one kind, as the structs that they stand for */

struct kms_row;
struct kms_query;
struct kms_reader {
	size_t size;
	/* Fills an item of zeros. */
	int (*read)(const struct kms_row *row, void *item, struct error *err);
	void (*done)(void *item); /* may be NULL */
};
/* *items is for kms_items_free. */
MUST_CHECK int kms_list(struct store *store, const struct kms_query *query,
    const struct kms_reader *reader, void **items, size_t *count, struct error *err);
void kms_items_free(const struct kms_reader *reader, void *items, size_t count);

/* key.c */

/* Adds or replaces it, puts the task for what falls due next, and updates its replicas. */
MUST_CHECK int kms_key_put(struct store *store, struct kms_key *key, struct error *err);
/* *key is the caller's if it is found. */
MUST_CHECK int kms_key_get(struct store *store, const char *region, const char *id,
    struct kms_key *key, bool *found, struct error *err);
MUST_CHECK int kms_key_at(
    struct store *store, int64_t number, struct kms_key *key, bool *found, struct error *err);
/* In the order of creation, those after a number, and so many at most; for kms_keys_free. */
MUST_CHECK int kms_key_list(struct store *store, const char *region, int64_t after, uint64_t most,
    struct kms_key **keys, size_t *count, struct error *err);
/* The keys with the id of this one in all regions, as they are stored; for kms_keys_free. */
MUST_CHECK int kms_key_list_related(struct store *store, const struct kms_key *key,
    struct kms_key **keys, size_t *count, struct error *err);
void kms_keys_free(struct kms_key *keys, size_t count);

/* Gives a key that is in a cluster the id of its material there, which is none here. */
MUST_CHECK int kms_material_name(struct store *store, struct kms_key *key, struct error *err);

/* multi-region.c: keys with one id and the same material in several regions */

/* Gives a new key an id of the one kind or the other. */
MUST_CHECK int kms_key_make_id(
    struct store *store, struct kms_key *key, bool is_multi_region, struct error *err);
bool kms_is_multi_region(const struct kms_key *key);
bool kms_is_primary(const struct kms_key *key);
/* A name that no other key of the estate has: the id, and for a multi-Region key its region too. */
#define KMS_UNIQUE_NAME_SIZE (KMS_KEY_ID_LEN + 1 + REGION_MAX + 1)
const char *kms_unique_name(const struct kms_key *key, char name[KMS_UNIQUE_NAME_SIZE]);
/* After a refusal whose exception is guessed: see KMS_MULTI_REGION_REFUSALS. Returns its code. */
int kms_guess_exception(struct error *err);
/* UnsupportedOperationException for a replica and for a single-Region key. */
MUST_CHECK int kms_check_primary(const struct kms_key *key, struct error *err);
/*
 * Stores a replica, which is Creating for that many microseconds. The caller sets its region and
 * description, and frees it.
 */
MUST_CHECK int kms_replicate(struct store *store, const struct kms_key *primary,
    struct kms_key *replica, int64_t lasts, struct error *err);
/* The primary key and its replica in that region swap roles, and are Updating for that long. */
MUST_CHECK int kms_move_primary(struct store *store, struct kms_key *primary, const char *region,
    int64_t lasts, struct error *err);
/* Gives the replicas what they share with the primary key. */
MUST_CHECK int kms_synchronize(
    struct store *store, const struct kms_key *primary, struct error *err);
/* Whether each key with the id of this one holds that material. */
MUST_CHECK int kms_material_is_everywhere(struct store *store, const struct kms_key *key,
    const char *id, bool *is_everywhere, struct error *err);

/* managed.c: the keys that AWS manages, one for each predefined alias that was described */

#define KMS_MANAGED_START "alias/aws/"
bool kms_is_predefined(const char *alias);
/* Steps through the predefined aliases, from 0. False after the last. */
bool kms_predefined_at(size_t index, char alias[KMS_ALIAS_MAX + 1]);
/* Makes the key of a predefined alias, and the alias, which must not exist yet. */
MUST_CHECK int kms_managed_create(
    struct store *store, const char *region, const char *alias, struct error *err);
/* AccessDeniedException for the ARN of such a key or alias. */
int kms_refuse_managed(const char *arn, struct error *err);
/* The same if AWS manages the key. */
MUST_CHECK int kms_check_customer_key(const struct kms_key *key, struct error *err);

/* find.c */

/* Whether it has the form of a key's id: a UUID, or that of a multi-Region key. */
bool kms_is_key_id(const char *name);
/*
 * Raises the AccessDeniedException with which KMS hides whether a resource exists. denied is the
 * action and its resource, or NULL for the call's operation on the resource that it names.
 */
MUST_CHECK int kms_refuse_access(
    struct store *store, const char *region, const char *denied, struct error *err);

enum kms_names { KMS_BY_ID, KMS_BY_ANY_NAME };
/* name: an id or ARN, and where that is allowed an alias, or its ARN. *key is the caller's. */
MUST_CHECK int kms_key_find(struct store *store, const char *region, const char *name,
    enum kms_names names, struct kms_key *key, struct error *err);

/* state.c */

/* Sets is_unavailable if the key is in a key store that is not connected. */
MUST_CHECK int kms_check_key_store(struct store *store, struct kms_key *key, struct error *err);

enum kms_state {
	KMS_ENABLED,
	KMS_DISABLED,
	KMS_PENDING_DELETION,
	KMS_PENDING_IMPORT,
	KMS_UNAVAILABLE,
	KMS_CREATING,
	KMS_UPDATING,
	KMS_PENDING_REPLICA_DELETION,
	KMS_STATES
};
enum kms_state kms_state(const struct kms_key *key);
/* Whether its deletion is scheduled, with or without a date. */
bool kms_is_scheduled(const struct kms_key *key);
const char *kms_state_name(enum kms_state state);

/* What an operation does, as far as states of keys matter. */
enum kms_action {
	KMS_USE,    /* encrypt, sign, and the like */
	KMS_SHOW,   /* its public key */
	KMS_SWITCH, /* enable, disable */
	KMS_CHANGE, /* whatever goes only for keys that stay */
	KMS_KEEP,   /* cancel the deletion */
	KMS_ROTATE,
	KMS_ALLOW,    /* a grant */
	KMS_SCHEDULE, /* its deletion */
	KMS_REPLICATE,
	KMS_PREPARE_IMPORT,
	KMS_IMPORT,
	KMS_DELETE_MATERIAL,
	KMS_ACTIONS
};
MUST_CHECK int kms_check_state(
    const struct kms_key *key, enum kms_action action, struct error *err);
/* InvalidKeyUsageException; operation: "Sign". */
MUST_CHECK int kms_check_usage(
    const struct kms_key *key, enum kms_usage usage, const char *operation, struct error *err);
/* UnsupportedOperationException: the operation is for keys of one origin. */
MUST_CHECK int kms_check_origin(
    const struct kms_key *key, enum kms_origin origin, struct error *err);

/* material.c */

/*
 * The id that this material has in this key: a digest of the key's id and the material, and so the
 * same in each region and estate. Material that an earlier release has stored keeps its id.
 */
MUST_CHECK int kms_material_id(struct store *store, const struct kms_key *key,
    const struct secret *plain, char id[KMS_MATERIAL_ID_LEN + 1], struct error *err);
/*
 * Gives a stored key material. template has the rest of its row, or is NULL. New material becomes
 * the current one, unless it is pending; to restore material, pass its row. The caller puts the
 * key.
 */
MUST_CHECK int kms_material_add(struct store *store, struct kms_key *key,
    const struct secret *plain, const struct kms_material *template, struct error *err);
/* The same with random material, for a symmetric key. */
MUST_CHECK int kms_material_generate(struct store *store, struct kms_key *key,
    const struct kms_material *template, struct error *err);
MUST_CHECK int kms_material_get(struct store *store, const char *region, const char *id,
    struct kms_material *material, bool *found, struct error *err);
/* In the order of creation; for kms_materials_free. */
MUST_CHECK int kms_material_list(struct store *store, const struct kms_key *key,
    struct kms_material **materials, size_t *count, struct error *err);
void kms_materials_free(struct kms_material *materials, size_t count);
MUST_CHECK int kms_material_open(struct store *store, const struct kms_material *material,
    struct secret *plain, struct error *err);
/*
 * Deletes imported material, of this key only. Its row stays, unless it was pending in a
 * single-Region key. The caller puts the key.
 */
MUST_CHECK int kms_material_drop(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err);
/* The same at the user's request: material that is pending in a primary key goes with its row. */
MUST_CHECK int kms_material_delete(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err);
/*
 * Gives a replica the list of materials that its primary key has. Imported material is listed, but
 * never copied. The caller puts the replica.
 */
MUST_CHECK int kms_material_share(
    struct store *store, const struct kms_key *primary, struct kms_key *replica, struct error *err);
/* The material that waits for a rotation; *material is the caller's if it is found. */
MUST_CHECK int kms_material_pending(struct store *store, const struct kms_key *key,
    struct kms_material *material, bool *found, struct error *err);
/* Makes that material the current one. The caller puts the key. */
MUST_CHECK int kms_material_promote(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err);

/* tag.c */

/* Adds or replaces a tag. After the last one of a request, call kms_tag_check_count. */
MUST_CHECK int kms_tag_put(struct store *store, const struct kms_key *key, const char *name,
    const char *value, struct error *err);
MUST_CHECK int kms_tag_check_count(
    struct store *store, const struct kms_key *key, struct error *err);
int kms_refuse_tag_count(struct error *err);
MUST_CHECK int kms_tag_remove(
    struct store *store, const struct kms_key *key, const char *name, struct error *err);
MUST_CHECK int kms_tag_list(struct store *store, const struct kms_key *key, struct tag **tags,
    size_t *count, struct error *err);
/* *policy is NULL if the key has the default policy. */
MUST_CHECK int kms_policy_get(
    struct store *store, const struct kms_key *key, char **policy, struct error *err);
MUST_CHECK int kms_policy_put(
    struct store *store, const struct kms_key *key, const char *policy, struct error *err);
/* Removes the tags and the policy. */
MUST_CHECK int kms_tag_clear(struct store *store, const struct kms_key *key, struct error *err);

/* alias.c */

#define KMS_ALIAS_START "alias/"
struct kms_alias {
	int64_t number, key; /* key: the number of its row */
	char name[KMS_ALIAS_MAX + 1];
	char arn[KMS_ARN_SIZE + KMS_ALIAS_MAX];
	int64_t created, updated;
};
/* Whether it begins with alias/aws/. */
bool kms_alias_is_reserved(const char *name);
/* Needs no transaction. The next three take a name that has passed. */
MUST_CHECK int kms_alias_check_name(const char *name, struct error *err);
MUST_CHECK int kms_alias_create(
    struct store *store, const char *name, const struct kms_key *key, struct error *err);
MUST_CHECK int kms_alias_update(
    struct store *store, const char *name, const struct kms_key *key, struct error *err);
MUST_CHECK int kms_alias_delete(
    struct store *store, const char *region, const char *name, struct error *err);
/* If there is no such alias, it has its ARN and the number 0. */
MUST_CHECK int kms_alias_get(struct store *store, const char *region, const char *name,
    struct kms_alias *alias, struct error *err);
/* *key is the caller's. AccessDeniedException for a predefined alias that has no key yet. */
MUST_CHECK int kms_alias_resolve(struct store *store, const char *region, const char *name,
    struct kms_key *key, struct error *err);

/* Which aliases or grants to list, in the order of creation. */
struct kms_range {
	const char *region;
	int64_t key, after; /* numbers of rows; 0: any */
	uint64_t most;
};
/* The caller frees *aliases. */
MUST_CHECK int kms_alias_list(struct store *store, const struct kms_range *range,
    struct kms_alias **aliases, size_t *count, struct error *err);

/* grant.c */

struct kms_grant {
	int64_t number, key; /* key: the number of its row */
	char id[KMS_GRANT_ID_LEN + 1];
	int64_t created;
	struct bytes terms; /* JSON */
};
/*
 * identity: the terms of a named grant in a fixed order; NULL without a name. If the key has an
 * equal grant, returns the id of that one.
 */
MUST_CHECK int kms_grant_create(struct store *store, const struct kms_key *key,
    const struct bytes *terms, const struct bytes *identity, char id[KMS_GRANT_ID_LEN + 1],
    struct error *err);
/* key: the number of the key that must have the grant, or 0. */
MUST_CHECK int kms_grant_delete(struct store *store, const char *region, int64_t key,
    const char *id, bool *found, struct error *err);
/* id may be NULL. *grants is for kms_grants_free. */
MUST_CHECK int kms_grant_list(struct store *store, const struct kms_range *range, const char *id,
    struct kms_grant **grants, size_t *count, struct error *err);
void kms_grants_free(struct kms_grant *grants, size_t count);

/* key-store.c */

/* Stored by these numbers. */
enum key_store_state {
	KEY_STORE_DISCONNECTED,
	KEY_STORE_CONNECTED,
	KEY_STORE_FAILED,
	KEY_STORE_STATES
};
const char *key_store_state_name(enum key_store_state state); /* "CONNECTED" */

struct key_store {
	int64_t number; /* of its row; 0: it is not stored yet */
	char region[REGION_MAX + 1];
	char id[KMS_STORE_ID_LEN + 1];
	char name[257];
	char cluster_id[RESOURCE_ID_MAX + 1];
	enum key_store_state state;
	char error[48]; /* why it has failed: "INVALID_CREDENTIALS" */
	int64_t created;
	struct bytes password; /* of kmsuser, sealed */
};
void key_store_done(struct key_store *row);
MUST_CHECK int key_store_put(struct store *store, struct key_store *row, struct error *err);
MUST_CHECK int key_store_remove(
    struct store *store, const struct key_store *row, struct error *err);
/* *row is the caller's. */
MUST_CHECK int key_store_get(struct store *store, const char *region, const char *id,
    struct key_store *row, bool *found, struct error *err);
/* CustomKeyStoreNotFoundException. *row is the caller's. */
MUST_CHECK int key_store_find(struct store *store, const char *region, const char *id,
    struct key_store *row, struct error *err);
/* *rows is for key_stores_free. */
MUST_CHECK int key_store_list(struct store *store, const char *region, struct key_store **rows,
    size_t *count, struct error *err);
void key_stores_free(struct key_store *rows, size_t count);
MUST_CHECK int key_store_seal(
    struct store *store, struct key_store *row, const struct secret *password, struct error *err);
MUST_CHECK int key_store_unseal(
    struct store *store, const struct key_store *row, struct secret *password, struct error *err);

/* event.c: adds to the record of calls what KMS has done by itself. material may be NULL. */
MUST_CHECK int kms_record_event(struct store *store, const char *name, const struct kms_key *key,
    const char *material, struct error *err);

/* due.c */

/* New material for a symmetric key; what was encrypted before can still be decrypted. */
MUST_CHECK int kms_rotate(
    struct store *store, struct kms_key *key, bool on_demand, struct error *err);
/* Starts the waiting period; that of a primary key starts after its last replica is deleted. */
MUST_CHECK int kms_schedule_deletion(
    struct store *store, struct kms_key *key, uint64_t days, struct error *err);
/* Puts the task for the first thing that falls due for the key, or none. */
MUST_CHECK int kms_expect(struct store *store, const struct kms_key *key, struct error *err);
/* Called after a key of a key store was deleted, for its material in the cluster. */
typedef int kms_deleted_fn(void *context, const struct kms_key *key, struct error *err);
/* The task: deletes the key, rotates it, lets material expire, or ends a transition. */
MUST_CHECK int kms_key_due(struct store *store, const char *resource_id, kms_deleted_fn *deleted,
    void *context, struct error *err);

#endif
