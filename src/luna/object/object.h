/*
 * Declares the internals of Luna sessions and objects, for the files in this directory.
 *
 * Token objects are stored in the database, and session objects are kept in memory. Each operation
 * starts with luna_session_begin() or luna_session_check(), which verify the connection and the
 * login.
 *
 * A session on a high-availability group is connected to several partitions. It reads from the
 * first partition and writes to all of them.
 */
#ifndef LOCALHSM_LUNA_OBJECT_OBJECT_H
#define LOCALHSM_LUNA_OBJECT_OBJECT_H

#include "base/error.h"
#include "localhsm/luna-group.h"
#include "localhsm/luna-object.h"
#include "store/rows/luna.h"

/*
 * A key, certificate, or data object. Initialize it with zeros, and free it with
 * luna_object_done().
 */
struct luna_object {
	/* An ID that is unique across all appliances. Clones of the object keep the same ID. */
	uint64_t number;
	int64_t origin; /* Row ID of the partition in which the object was created. */
	struct luna_template attributes; /* The attributes that a client can read. */
	/* The secret or private key value, in the format that crypto.h uses. */
	struct secret material;
	struct bytes spki; /* The SubjectPublicKeyInfo, for a public or private key. */
};

struct luna_session {
	struct store *store;
	const char *host;
	struct luna_slot slot;
	/*
	 * The HSM partitions that the session is connected to. Operations run on the first one. If
	 * a partition becomes unreachable, it is removed from this list until the next login.
	 */
	struct luna_partition members[LUNA_GROUP_MAX];
	size_t n_members;
	bool is_logged_in;
	enum luna_role role;
	struct luna_object *objects; /* Session objects, which have CKA_TOKEN set to false. */
	size_t n_objects;
};

/* template.c */

/* Copies all attributes in 'from' to 'to', replacing any existing values. */
void luna_template_merge(struct luna_template *to, const struct luna_template *from);
bool luna_template_matches(
    const struct luna_template *attributes, const struct luna_template *filter);
/* Fails with CKR_TEMPLATE_INCOMPLETE if the template doesn't have the attribute. */
MUST_CHECK int luna_require(
    const struct luna_template *template, enum luna_attribute which, struct error *err);
/* Gets the curve that CKA_ECDSA_PARAMS specifies. Fails if the curve isn't supported. */
MUST_CHECK int luna_curve(
    const struct luna_template *template, enum key_curve *curve, struct error *err);
bool luna_is_class(const struct luna_template *attributes, enum luna_class class);
/* Returns true if the attributes describe a secret key or a private key. */
bool luna_is_sensitive(const struct luna_template *attributes);

/* rules.c */

enum luna_step { LUNA_CREATING, LUNA_MAKING_KEY, LUNA_COPYING, LUNA_SETTING };
/*
 * Checks that the template is allowed for this operation, merges it into 'attributes', and adds
 * defaults. The class and key type must already be set in 'attributes'.
 */
MUST_CHECK int luna_apply_template(const struct luna_partition *partition, enum luna_step step,
    const struct luna_template *template, struct luna_template *attributes, struct error *err);
/* Fails with the return code 'refusal' if the partition policy is turned off. */
MUST_CHECK int luna_check_policy(const struct luna_partition *partition,
    enum luna_partition_policy policy, enum luna_code refusal, struct error *err);
bool luna_is_fips(const struct luna_partition *partition);
/* Returns the number of bytes of partition storage that the object uses. */
uint64_t luna_storage_size(const struct luna_object *object);

/*
 * The following functions are defined in record.c. Those that access the database must be called
 * inside a transaction. Free each returned object with luna_object_done(), even if the function
 * fails.
 */

void luna_object_done(struct luna_object *object);
/*
 * Copies an object, including its key material, into the empty object 'to'. Call luna_object_done()
 * on 'to' afterward, even on failure.
 */
MUST_CHECK int luna_object_duplicate(
    struct luna_object *to, const struct luna_object *from, struct error *err);
/* Parses a stored row into an empty object. Call luna_object_done() afterward, even on failure. */
MUST_CHECK int luna_object_decode(
    const struct luna_row *row, struct luna_object *object, struct error *err);
/*
 * Loads an object from a partition, or sets *found to false if the object doesn't exist. 'object'
 * must be empty. Call luna_object_done() afterward, even on failure.
 */
MUST_CHECK int luna_object_read(struct store *store, const struct luna_partition *partition,
    uint64_t number, struct luna_object *object, bool *found, struct error *err);
/* Adds or replaces an object. Call luna_check_capacity() before committing the transaction. */
MUST_CHECK int luna_object_write(struct store *store, const struct luna_partition *partition,
    const struct luna_object *object, struct error *err);
MUST_CHECK int luna_object_erase(struct store *store, const struct luna_partition *partition,
    uint64_t number, struct error *err);
/* Fails with CKR_DEVICE_MEMORY if the partition's objects exceed its size. */
MUST_CHECK int luna_check_capacity(
    struct store *store, const struct luna_partition *partition, struct error *err);

/* The following functions, defined in clone.c, must be called inside a database transaction. */

/*
 * Checks that 'object' can be cloned from the source partition to the target partition. If 'object'
 * is NULL, checks only the requirements that apply to all objects.
 */
MUST_CHECK int luna_check_cloning(const struct luna_partition *source,
    const struct luna_partition *target, const struct luna_object *object, struct error *err);
/* Clones objects between the given partitions, so that they all contain the same objects. */
MUST_CHECK int luna_synchronize(
    struct store *store, const struct luna_partition *members, size_t count, struct error *err);

/* group.c */

bool luna_group_has(const struct luna_group *group, uint64_t partition);

/* session.c */

enum luna_required_login { LUNA_ANYBODY, LUNA_ANY_USER, LUNA_OFFICER };
/*
 * Begins a transaction, removes disconnected partitions from the session, and checks the login.
 * Always call store_luna_end() afterward, even on failure.
 */
MUST_CHECK int luna_session_begin(struct luna_session *session, enum luna_required_login need,
    enum luna_access access, struct luna_transaction *tx, struct error *err);
/*
 * Makes the same checks as luna_session_begin(), but doesn't leave a transaction open. Use it
 * before slow work, such as key generation.
 */
MUST_CHECK int luna_session_check(
    struct luna_session *session, enum luna_required_login need, struct error *err);
/* Returns true if the Crypto Officer or the Crypto User is logged in. */
bool luna_session_has_user(const struct luna_session *session);
/* Destroys the session object at position 'index' in session->objects. */
void luna_session_destroy_object(struct luna_session *session, size_t index);

/* object.c */

/*
 * Loads an object by handle. Fails with the return code 'missing' if the object doesn't exist or
 * isn't visible to the session.
 */
MUST_CHECK int luna_object_fetch(struct luna_session *session, uint64_t handle,
    enum luna_code missing, struct luna_object *object, struct error *err);
/* Adds new objects to the slot and returns their handles. If any object can't be added, none is. */
MUST_CHECK int luna_objects_add(struct luna_session *session, struct luna_object *objects,
    size_t count, uint64_t *handles, struct error *err);
/* Increments a key's CKA_USAGE_COUNT. Fails if the key has reached its CKA_USAGE_LIMIT. */
MUST_CHECK int luna_object_count_use(
    struct luna_session *session, uint64_t handle, struct error *err);

/* key.c */

/*
 * Initializes the attributes of a new key from the template. The template's key type determines
 * whether it is a secret key or a private key.
 */
MUST_CHECK int luna_key_begin(struct luna_session *session, const struct luna_template *template,
    struct luna_object *key, struct error *err);
const struct luna_key_sizes *luna_key_sizes_of(const struct luna_object *key);
/* Gets the length in bytes that was requested for a new secret key, and checks that it is valid. */
MUST_CHECK int luna_key_length(const struct luna_object *key, size_t *length, struct error *err);
/*
 * Sets the attributes that are computed from the key material, and checks the key's size or curve.
 */
MUST_CHECK int luna_key_finish(
    const struct luna_session *session, struct luna_object *key, struct error *err);

/* mechanism.c */

/* Looks up a mechanism by name. Fails if it doesn't support 'function' or FIPS mode disables it. */
MUST_CHECK int luna_mechanism_find(const struct luna_partition *partition, const char *name,
    enum luna_function function, const struct luna_mechanism **mechanism, struct error *err);

/* use.c */

/* A key and a mechanism that have been validated for one cryptographic operation. */
struct luna_use {
	const struct luna_call *call;
	const struct luna_mechanism *mechanism;
	struct luna_object key;
};
/*
 * Loads the key and checks that it permits the operation. The caller must free use->key with
 * luna_object_done(), even on failure.
 */
MUST_CHECK int luna_use_open(struct luna_session *session, const struct luna_call *call,
    enum luna_function function, struct luna_use *use, struct error *err);
/* Encrypts, decrypts, or computes a MAC over 'data', and appends the result to 'out'. */
MUST_CHECK int luna_use_cipher(const struct luna_use *use, enum key_purpose purpose,
    const void *data, size_t len, struct bytes *out, struct error *err);

#endif
