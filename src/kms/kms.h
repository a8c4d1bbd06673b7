/*
 * This module stores KMS keys, aliases, grants, and custom key stores. It enforces their rules, and
 * runs timed events such as rotation and deletion. The code in src/api/kms parses requests and
 * writes responses, and accesses the 'kms' table only through this module.
 *
 * Functions that take a store require an open transaction. They return 0, or an error code with
 * 'err' filled in. Times are on the store_monotonic_now() clock, and 0 means that a time isn't set.
 *
 * To change a key, load it, modify the struct or call a kms_material_*() function, and then call
 * kms_key_put(). That call also reschedules the key's timed events and updates its replicas.
 */
#ifndef LOCALHSM_KMS_KMS_H
#define LOCALHSM_KMS_KMS_H

#include "base/arn.h"
#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/secret.h"
#include "base/time.h"
#include "localhsm/api-kms.h"
#include "localhsm/estate.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

#define KMS_KEY_ID_LEN 36 /* A key ID is a UUID, or "mrk-" followed by 32 hexadecimal digits. */
#define KMS_MATERIAL_ID_LEN 64 /* Number of hexadecimal digits in a key material ID. */
#define KMS_STORE_ID_LEN 21    /* Length of "cks-" plus 17 hexadecimal digits. */
#define KMS_GRANT_ID_LEN 64    /* Number of hexadecimal digits in a grant ID. */
#define KMS_ALIAS_MAX 256      /* Maximum length of an alias name, in characters. */
#define KMS_SYMMETRIC_LEN 32   /* Length of a symmetric key, in bytes. */
/* Maximum length of a key material description, in characters. */
#define KMS_MATERIAL_DESCRIPTION_MAX 256
#define KMS_DAY USEC_PER_DAY

/*
 * The values of the next three enums are stored in the database, so add new values only at the end.
 */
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
/*
 * NULL-terminated lists of the API names of key specs, usages, and origins, indexed by enum value.
 * Extra names at the end of a list are valid on AWS, but localhsm doesn't simulate them.
 */
extern const char *const kms_spec_names[], *const kms_usage_names[], *const kms_origin_names[];

/*
 * Temporary states of a multi-Region key. These values are stored in the database, so don't
 * renumber them.
 */
enum kms_transition { KMS_STEADY, KMS_BEING_CREATED, KMS_BEING_UPDATED, KMS_TRANSITIONS };

struct kms_key {
	int64_t number; /* Database row ID, or 0 if the key hasn't been stored yet. */
	char region[REGION_MAX + 1];
	char id[KMS_KEY_ID_LEN + 1];
	/* AWS account ID. It isn't stored with the key, but is set when the key is loaded. */
	char account[ACCOUNT_SIZE];
	enum kms_spec spec;
	enum kms_usage usage;
	enum kms_origin origin;
	bool is_disabled;
	/* True if the current key material and all earlier versions are present. */
	bool has_material;
	/* ID of the current key material, or "" if the key has never had key material. */
	char material[KMS_MATERIAL_ID_LEN + 1];
	int64_t created, deletion;
	uint64_t rotation_days; /* Rotation period, or 0 if automatic rotation is off. */
	int64_t next_rotation;
	/*
	 * Start and end of an on-demand rotation. A rotation is in progress only if the end is set.
	 * A stored key can have the start of a rotation that is complete.
	 */
	int64_t on_demand_start, on_demand_end;
	char *description; /* NULL if the description is empty. */
	/* SubjectPublicKeyInfo of a key pair. It is empty for secret keys. */
	struct bytes public_key;
	/*
	 * For a key in a custom key store, the key store's ID and the key's handle in the cluster.
	 */
	char key_store[KMS_STORE_ID_LEN + 1];
	uint64_t handle;
	/* kms_check_key_store() sets the next two flags. */
	bool is_unavailable; /* True if the key's custom key store isn't connected. */
	bool is_key_store_connecting;
	bool is_managed; /* True for an AWS managed key. */
	bool is_replica;
	enum kms_transition transition;
	int64_t transition_end;
	uint64_t
	    /*
	     * Deletion waiting period, in days, for a primary key that still has replicas. The
	     * period starts when the last replica is deleted.
	     */
	    deletion_days;
};
void kms_key_done(struct kms_key *key);
#define KMS_ARN_SIZE 128
void kms_arn(const struct kms_key *key, char arn[KMS_ARN_SIZE]);
/*
 * Returns true if 'text' is an ARN for the key. The account ID and AWS partition are ignored,
 * because they may have changed since the ARN was issued.
 */
bool kms_is_arn_of(const struct kms_key *key, const char *text);

/* One version of a key's material. A key that has been rotated has several versions. */
struct kms_material {
	int64_t number, key; /* Database row IDs of this key material and of its KMS key. */
	char region[REGION_MAX + 1];
	char id[KMS_MATERIAL_ID_LEN + 1];
	int64_t rotated; /* Time when the key was rotated to this material, or 0 if it never was. */
	bool on_demand;  /* True if the rotation was requested with RotateKeyOnDemand. */
	/* True if the material was imported and is waiting for the next rotation. */
	bool is_pending;
	int64_t expires;
	char description[4 * KMS_MATERIAL_DESCRIPTION_MAX + 1];
	/* The encrypted key material. It is empty if the material was deleted or has expired. */
	struct bytes sealed;
};
void kms_material_done(struct kms_material *material);

/* Generic decoding of database rows into arrays of structs (list.c). */

struct kms_row;
struct kms_query;
struct kms_reader {
	size_t size;
	/* Decodes a row into a zero-initialized item. */
	int (*read)(const struct kms_row *row, void *item, struct error *err);
	void (*done)(void *item); /* Frees the contents of an item. This callback can be NULL. */
};
/* Decodes the rows that match 'query' into an array. Free *items with kms_items_free(). */
MUST_CHECK int kms_list(struct store *store, const struct kms_query *query,
    const struct kms_reader *reader, void **items, size_t *count, struct error *err);
void kms_items_free(const struct kms_reader *reader, void *items, size_t count);

/* Key storage (key.c). */

/*
 * Adds or replaces a key, and schedules its next timed event. For a primary key, also updates the
 * replicas.
 */
MUST_CHECK int kms_key_put(struct store *store, struct kms_key *key, struct error *err);
/*
 * These two functions load a key by its key ID or its database row ID. If the key is found, the
 * caller must call kms_key_done().
 */
MUST_CHECK int kms_key_get(struct store *store, const char *region, const char *id,
    struct kms_key *key, bool *found, struct error *err);
MUST_CHECK int kms_key_at(
    struct store *store, int64_t number, struct kms_key *key, bool *found, struct error *err);

/* Selects the keys, aliases, or grants to list. By default, they are listed in creation order. */
struct kms_range {
	const char *region;
	int64_t key; /* The row ID of the KMS key that owns the aliases or grants, or 0 for any. */
	uint64_t limit; /* The maximum number of items, or 0 for no limit. */
	/* If not NULL, the items are sorted by ID or alias name, and start after this value. */
	const char *after_name;
};
/* Lists a Region's keys. Free the array with kms_keys_free(). */
MUST_CHECK int kms_key_list(struct store *store, const struct kms_range *range,
    struct kms_key **keys, size_t *count, struct error *err);
/*
 * Lists the keys that have the same key ID as 'key', across all Regions. Free the array with
 * kms_keys_free().
 */
MUST_CHECK int kms_key_list_related(struct store *store, const struct kms_key *key,
    struct kms_key **keys, size_t *count, struct error *err);
void kms_keys_free(struct kms_key *keys, size_t count);

/*
 * Assigns a key material ID to a key in a custom key store. Only the ID is stored, because the key
 * material itself is in the CloudHSM cluster.
 */
MUST_CHECK int kms_material_add_reference(
    struct store *store, struct kms_key *key, struct error *err);

/* Multi-Region keys, which share an ID and key material across Regions (multi-region.c). */

/* Generates a random ID for a new single-Region or multi-Region key. */
MUST_CHECK int kms_key_make_id(
    struct store *store, struct kms_key *key, bool is_multi_region, struct error *err);
bool kms_is_multi_region(const struct kms_key *key);
bool kms_is_primary(const struct kms_key *key);
#define KMS_UNIQUE_NAME_SIZE (KMS_KEY_ID_LEN + 1 + REGION_MAX + 1)
/*
 * Returns a name for the key that is unique across all Regions. The name is the key ID, followed by
 * the Region for a multi-Region key.
 */
const char *kms_unique_name(const struct kms_key *key, char name[KMS_UNIQUE_NAME_SIZE]);
/*
 * Call this after setting 'err' to a multi-Region key error whose exception type AWS doesn't
 * document. The user can tell localhsm to assume that AWS returns ValidationException for such
 * errors. In that case, this function changes 'err' to that exception. Returns the resulting error
 * code.
 */
int kms_apply_exception_guess(struct error *err);
/* Fails with UnsupportedOperationException unless the key is a multi-Region primary key. */
MUST_CHECK int kms_check_primary(const struct kms_key *key, struct error *err);
/*
 * Stores a new replica key, which stays in the Creating state for 'duration' microseconds. The
 * caller must set the replica's Region and description first, and free the replica afterward.
 */
MUST_CHECK int kms_replicate(struct store *store, const struct kms_key *primary,
    struct kms_key *replica, int64_t duration, struct error *err);
/*
 * Makes the replica in 'region' the primary key, and the old primary key a replica. Both keys stay
 * in the Updating state for 'duration' microseconds.
 */
MUST_CHECK int kms_move_primary(struct store *store, struct kms_key *primary, const char *region,
    int64_t duration, struct error *err);
/* Copies the primary key's key material and rotation settings to its replicas. */
MUST_CHECK int kms_synchronize(
    struct store *store, const struct kms_key *primary, struct error *err);
/*
 * Sets *in_all_regions to true if the primary key and all of its replicas have the key material
 * with this ID. For a single-Region key, the result is always true.
 */
MUST_CHECK int kms_material_in_all_regions(struct store *store, const struct kms_key *key,
    const char *id, bool *in_all_regions, struct error *err);

/*
 * AWS managed keys (managed.c). Each key is created the first time that DescribeKey is called with
 * its alias, such as alias/aws/s3.
 */

#define KMS_MANAGED_PREFIX "alias/aws/"
/* Returns true if AWS predefines this alias for one of its services, such as "alias/aws/s3". */
bool kms_is_predefined(const char *alias);
/* Copies the predefined alias at 'index' into 'alias'. Returns false if 'index' is past the end. */
bool kms_predefined_at(size_t index, char alias[KMS_ALIAS_MAX + 1]);
/* Creates a predefined alias and its AWS managed key. The alias must not exist yet. */
MUST_CHECK int kms_managed_create(
    struct store *store, const char *region, const char *alias, struct error *err);
/*
 * Rejects an attempt to use an AWS managed key. Sets 'err' to AccessDeniedException, and returns
 * the error code. 'arn' is the ARN of the key or of its alias.
 */
int kms_refuse_managed(const char *arn, struct error *err);
/* Fails with AccessDeniedException if the key is an AWS managed key. */
MUST_CHECK int kms_check_customer_key(const struct kms_key *key, struct error *err);

/* Key lookup (find.c). */

/* Returns true if 'name' has the format of a single-Region or multi-Region key ID. */
bool kms_is_key_id(const char *name);
/*
 * Sets 'err' to AccessDeniedException, and returns the error code. The error message doesn't reveal
 * whether the resource exists. 'denied' is the part of the message that reads "<action> on
 * <resource>". Pass NULL to use the current API operation as the action.
 */
MUST_CHECK int kms_refuse_access(
    struct store *store, const char *region, const char *denied, struct error *err);

enum kms_names { KMS_BY_ID, KMS_BY_ANY_NAME };
/*
 * Finds a key by its ID or ARN. With KMS_BY_ANY_NAME, an alias name or alias ARN is also accepted.
 * On success, the caller must call kms_key_done().
 */
MUST_CHECK int kms_key_find(struct store *store, const char *region, const char *name,
    enum kms_names names, struct kms_key *key, struct error *err);

/* Key states (state.c). */

/* Sets key->is_unavailable if the key is in a custom key store that isn't connected. */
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
/* Derives the key's state from its fields. A scheduled deletion overrides all other states. */
enum kms_state kms_state(const struct kms_key *key);
/*
 * Returns true if the key is scheduled for deletion, even if it is still waiting for its replicas
 * to be deleted.
 */
bool kms_is_scheduled(const struct kms_key *key);
const char *kms_state_name(enum kms_state state);

/* Groups KMS operations by the key states in which they are allowed. */
enum kms_action {
	KMS_USE, /* Cryptographic operations, such as Encrypt and Sign. */
	KMS_GET_PUBLIC_KEY,
	KMS_SET_ENABLED, /* The EnableKey and DisableKey operations. */
	KMS_MODIFY,      /* Changes to the key's description, tags, or aliases. */
	KMS_CANCEL_DELETION,
	KMS_ROTATE,
	KMS_CREATE_GRANT,
	KMS_SCHEDULE_DELETION,
	KMS_REPLICATE,
	KMS_PREPARE_IMPORT,
	KMS_IMPORT,
	KMS_DELETE_MATERIAL,
	KMS_ACTIONS
};
/*
 * Fails with DisabledException or KMSInvalidStateException if the key's state doesn't allow
 * 'action'. Fails with AccessDeniedException for an AWS managed key.
 */
MUST_CHECK int kms_check_state(
    const struct kms_key *key, enum kms_action action, struct error *err);
/*
 * Fails with InvalidKeyUsageException unless the key has the specified usage. 'operation' is the
 * API operation to name in the error message, such as "Sign".
 */
MUST_CHECK int kms_check_usage(
    const struct kms_key *key, enum kms_usage usage, const char *operation, struct error *err);
/*
 * Fails with UnsupportedOperationException unless the key has the specified origin. Fails with
 * AccessDeniedException for an AWS managed key.
 */
MUST_CHECK int kms_check_origin(
    const struct kms_key *key, enum kms_origin origin, struct error *err);

/* Key material (material.c). */

/*
 * Computes a key material ID, which is a hash of the key ID and the material. The ID doesn't depend
 * on the Region or the account. If an earlier localhsm release stored this material under a
 * different ID, the stored ID is used instead.
 */
MUST_CHECK int kms_material_id(struct store *store, const struct kms_key *key,
    const struct secret *plain, char id[KMS_MATERIAL_ID_LEN + 1], struct error *err);
/*
 * Adds key material to a stored key. The caller must then call kms_key_put(). The new material
 * becomes the current material, unless template->is_pending is set.
 *
 * 'template' supplies the material's metadata, such as its expiration time, and can be NULL. To
 * reimport material that was deleted, pass the material's existing metadata as 'template'.
 * Reimporting doesn't change which material is current.
 */
MUST_CHECK int kms_material_add(struct store *store, struct kms_key *key,
    const struct secret *plain, const struct kms_material *template, struct error *err);
/* Generates random material for a symmetric key, and adds it with kms_material_add(). */
MUST_CHECK int kms_material_generate(struct store *store, struct kms_key *key,
    const struct kms_material *template, struct error *err);
MUST_CHECK int kms_material_get(struct store *store, const char *region, const char *id,
    struct kms_material *material, bool *found, struct error *err);
/* Lists a key's material in creation order. Free the array with kms_materials_free(). */
MUST_CHECK int kms_material_list(struct store *store, const struct kms_key *key,
    struct kms_material **materials, size_t *count, struct error *err);
void kms_materials_free(struct kms_material *materials, size_t count);
/* Decrypts stored key material into 'plain'. */
MUST_CHECK int kms_material_open(struct store *store, const struct kms_material *material,
    struct secret *plain, struct error *err);
/*
 * Deletes imported key material from this key, but not from related keys in other Regions. The
 * caller must then call kms_key_put().
 *
 * The material's metadata is normally kept. It is deleted only for a single-Region key whose
 * material is in the PENDING_ROTATION state.
 */
MUST_CHECK int kms_material_drop(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err);
/*
 * Deletes key material for the DeleteImportedKeyMaterial operation. If the material is in the
 * PENDING_ROTATION state, its metadata is also deleted, except on a replica key.
 */
MUST_CHECK int kms_material_delete(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err);
/*
 * Copies all versions of the primary key's material to a replica. For imported keys, only the
 * metadata is copied, because users must import the material in each Region. The caller must then
 * call kms_key_put() for the replica.
 */
MUST_CHECK int kms_material_share(
    struct store *store, const struct kms_key *primary, struct kms_key *replica, struct error *err);
/*
 * Finds the key material that is pending rotation. If it is found, the caller must call
 * kms_material_done().
 */
MUST_CHECK int kms_material_pending(struct store *store, const struct kms_key *key,
    struct kms_material *material, bool *found, struct error *err);
/*
 * Makes pending key material the key's current material. The caller must then call kms_key_put().
 */
MUST_CHECK int kms_material_promote(
    struct store *store, struct kms_key *key, struct kms_material *material, struct error *err);

/* Tags and key policies (tag.c). */

/* Adds or replaces a tag. Call kms_tag_check_count() after storing all the tags in a request. */
MUST_CHECK int kms_tag_put(struct store *store, const struct kms_key *key, const char *name,
    const char *value, struct error *err);
/* Fails with TagException if the key has too many tags. */
MUST_CHECK int kms_tag_check_count(
    struct store *store, const struct kms_key *key, struct error *err);
int kms_refuse_tag_count(struct error *err);
MUST_CHECK int kms_tag_remove(
    struct store *store, const struct kms_key *key, const char *name, struct error *err);
/* Lists the key's tags. The caller must free *tags. */
MUST_CHECK int kms_tag_list(struct store *store, const struct kms_key *key, struct tag **tags,
    size_t *count, struct error *err);
/*
 * Gets the key's policy, which the caller must free. Sets *policy to NULL if the key uses the
 * default policy.
 */
MUST_CHECK int kms_policy_get(
    struct store *store, const struct kms_key *key, char **policy, struct error *err);
MUST_CHECK int kms_policy_put(
    struct store *store, const struct kms_key *key, const char *policy, struct error *err);
/* Removes the key's tags and its policy. */
MUST_CHECK int kms_remove_tags_and_policy(
    struct store *store, const struct kms_key *key, struct error *err);

/* Aliases (alias.c). */

#define KMS_ALIAS_PREFIX "alias/"
struct kms_alias {
	int64_t number, key; /* Database row IDs of this alias and of its target key. */
	char name[KMS_ALIAS_MAX + 1];
	char arn[KMS_ARN_SIZE + KMS_ALIAS_MAX];
	int64_t created, updated;
};
/* Returns true if the name starts with "alias/aws/". */
bool kms_alias_is_reserved(const char *name);
/* Validates an alias name. Call this before you create, update, or delete an alias. */
MUST_CHECK int kms_alias_check_name(const char *name, struct error *err);
MUST_CHECK int kms_alias_create(
    struct store *store, const char *name, const struct kms_key *key, struct error *err);
MUST_CHECK int kms_alias_update(
    struct store *store, const char *name, const struct kms_key *key, struct error *err);
MUST_CHECK int kms_alias_delete(
    struct store *store, const char *region, const char *name, struct error *err);
/*
 * Loads an alias. A missing alias isn't an error. In that case, alias->number is 0, and alias->arn
 * is the ARN that the alias would have.
 */
MUST_CHECK int kms_alias_get(struct store *store, const char *region, const char *name,
    struct kms_alias *alias, struct error *err);
/*
 * Loads the key that an alias refers to. On success, the caller must call kms_key_done(). If the
 * alias is for an AWS managed key that hasn't been created yet, such as alias/aws/s3, the call
 * fails with AccessDeniedException.
 */
MUST_CHECK int kms_alias_resolve(struct store *store, const char *region, const char *name,
    struct kms_key *key, struct error *err);

/* Lists the aliases in 'range'. The caller must free *aliases. */
MUST_CHECK int kms_alias_list(struct store *store, const struct kms_range *range,
    struct kms_alias **aliases, size_t *count, struct error *err);
/*
 * Merges the predefined aliases that have no key yet into the result of kms_alias_list(). 'range'
 * must have a limit and an 'after_name'. The result can exceed that limit.
 */
MUST_CHECK int kms_alias_add_predefined(struct store *store, const struct kms_range *range,
    struct kms_alias **aliases, size_t *count, struct error *err);

/* Grants (grant.c). */

struct kms_grant {
	int64_t number, key; /* Database row IDs of this grant and of its KMS key. */
	char id[KMS_GRANT_ID_LEN + 1];
	int64_t created;
	/* The grant's principals, operations, and constraints, as a JSON object. */
	struct bytes terms;
};
/*
 * Creates a grant and writes its ID to 'id'. If the key already has an identical named grant,
 * writes the existing grant's ID instead. 'terms' is the grant's JSON. 'identity' is a canonical
 * form of that JSON for detecting duplicates, or NULL for an unnamed grant.
 */
MUST_CHECK int kms_grant_create(struct store *store, const struct kms_key *key,
    const struct bytes *terms, const struct bytes *identity, char id[KMS_GRANT_ID_LEN + 1],
    struct error *err);
/* Deletes a grant. If 'key' isn't 0, it is the row ID of the KMS key that must own the grant. */
MUST_CHECK int kms_grant_delete(struct store *store, const char *region, int64_t key,
    const char *id, bool *found, struct error *err);
/*
 * Lists the grants that 'range' selects. If 'id' isn't NULL, lists only the grant with that ID.
 * Free *grants with kms_grants_free().
 */
MUST_CHECK int kms_grant_list(struct store *store, const struct kms_range *range, const char *id,
    struct kms_grant **grants, size_t *count, struct error *err);
void kms_grants_free(struct kms_grant *grants, size_t count);

/* Custom key stores (key-store.c). */

/* These values are stored in the database, so don't renumber them. */
enum key_store_state {
	KEY_STORE_DISCONNECTED,
	KEY_STORE_CONNECTED,
	KEY_STORE_FAILED,
	/*
	 * These two states are stored as the state in which they end, and a TASK_KEY_STORE_READY.
	 * Never pass them to key_store_put().
	 */
	KEY_STORE_CONNECTING,
	KEY_STORE_DISCONNECTING,
	KEY_STORE_STATES
};
/* Returns the state's API name, such as "CONNECTED". */
const char *key_store_state_name(enum key_store_state state);

struct key_store {
	int64_t number; /* Database row ID, or 0 if the key store hasn't been stored yet. */
	char region[REGION_MAX + 1];
	char id[KMS_STORE_ID_LEN + 1];
	char name[KMS_STORE_NAME_SIZE];
	char cluster_id[RESOURCE_ID_MAX + 1];
	enum key_store_state state;
	/* ConnectionErrorCode of a failed connection, such as "INVALID_CREDENTIALS". */
	char error[48];
	int64_t created;
	struct bytes password; /* The encrypted kmsuser password. */
};
void key_store_done(struct key_store *row);
MUST_CHECK int key_store_put(struct store *store, struct key_store *row, struct error *err);
MUST_CHECK int key_store_remove(
    struct store *store, const struct key_store *row, struct error *err);
/* Loads a custom key store, if it exists. The caller must call key_store_done(). */
MUST_CHECK int key_store_get(struct store *store, const char *region, const char *id,
    struct key_store *row, bool *found, struct error *err);
/*
 * Loads a custom key store. Fails with CustomKeyStoreNotFoundException if it doesn't exist. The
 * caller must call key_store_done().
 */
MUST_CHECK int key_store_find(struct store *store, const char *region, const char *id,
    struct key_store *row, struct error *err);
/* Lists the Region's custom key stores. Free *rows with key_stores_free(). */
MUST_CHECK int key_store_list(struct store *store, const char *region, struct key_store **rows,
    size_t *count, struct error *err);
void key_stores_free(struct key_store *rows, size_t count);
/* Encrypts the kmsuser password into row->password. key_store_unseal() decrypts it. */
MUST_CHECK int key_store_seal(
    struct store *store, struct key_store *row, const struct secret *password, struct error *err);
MUST_CHECK int key_store_unseal(
    struct store *store, const struct key_store *row, struct secret *password, struct error *err);

/*
 * Adds a CloudTrail record for an action that KMS performs automatically, such as deleting a key
 * after its waiting period. 'material' is the ID of the affected key material, or NULL.
 */
MUST_CHECK int kms_record_event(struct store *store, const char *name, const struct kms_key *key,
    const char *material, struct error *err);

/* Timed events (due.c). */

/*
 * Starts an on-demand rotation that completes after 'duration' microseconds, or immediately if
 * 'duration' is 0. Until then, the key uses its current material. If a rotation is already in
 * progress, no second rotation is started. The caller must then call kms_key_put().
 */
MUST_CHECK int kms_rotate_on_demand(
    struct store *store, struct kms_key *key, int64_t duration, struct error *err);
/*
 * Schedules the key for deletion in 'days' days. For a primary key that has replicas, the waiting
 * period starts when the last replica is deleted.
 */
MUST_CHECK int kms_schedule_deletion(
    struct store *store, struct kms_key *key, uint64_t days, struct error *err);
/*
 * Schedules a background task for the key's next timed event, or cancels the task if there is no
 * such event.
 */
MUST_CHECK int kms_schedule_task(struct store *store, const struct kms_key *key, struct error *err);
/*
 * Called after a key in a custom key store is deleted, to remove its key material from the cluster.
 */
typedef int kms_deleted_fn(void *context, const struct kms_key *key, struct error *err);
/*
 * Runs a key's background task. Depending on what is due, the task deletes the key, rotates it,
 * expires its key material, or ends its Creating or Updating state.
 */
MUST_CHECK int kms_key_due(struct store *store, const char *resource_id, kms_deleted_fn *deleted,
    void *context, struct error *err);
/* Loads the key that a TASK_KMS_KEY refers to. If the key is found, call kms_key_done(). */
MUST_CHECK int kms_key_of_task(struct store *store, const char *resource_id, struct kms_key *key,
    bool *found, struct error *err);
/* Hides a new key for a few seconds, to simulate KMS's eventual consistency. */
MUST_CHECK int kms_hide_new_key(struct store *store, const struct kms_key *key, struct error *err);
MUST_CHECK int kms_key_is_hidden(
    struct store *store, const struct kms_key *key, bool *is_hidden, struct error *err);

#endif
