/* What the files about Luna's objects share. */
#ifndef LOCALHSM_LUNA_OBJECT_OBJECT_H
#define LOCALHSM_LUNA_OBJECT_OBJECT_H

#include "base/error.h"
#include "localhsm/luna-group.h"
#include "localhsm/luna-object.h"
#include "store/rows/luna.h"

/* Begins as zeros, and ends with luna_object_done. */
struct luna_object {
	uint64_t number;                 /* unique in the estate, and the same in all clones */
	int64_t origin;                  /* the row of the partition that made it */
	struct luna_template attributes; /* those that can be read */
	struct secret material;          /* of a secret or private key, as in crypto.h */
	struct bytes spki;               /* of either half of a pair */
};

struct luna_session {
	struct store *store;
	const char *host;
	struct luna_slot slot;
	/* The first does the work. One that fails stays out until the next login. */
	struct luna_partition members[LUNA_GROUP_MAX];
	size_t n_members;
	bool is_logged_in;
	enum luna_role role;
	struct luna_object *objects; /* those without CKA_TOKEN */
	size_t n_objects;
};

/* template.c */

void luna_template_merge(struct luna_template *to, const struct luna_template *from);
bool luna_template_matches(
    const struct luna_template *attributes, const struct luna_template *filter);
MUST_CHECK int luna_require(
    const struct luna_template *template, enum luna_attribute which, struct error *err);
MUST_CHECK int luna_curve(
    const struct luna_template *template, enum key_curve *curve, struct error *err);
bool luna_is_class(const struct luna_template *attributes, enum luna_class class);
/* A secret or private key. */
bool luna_is_sensitive(const struct luna_template *attributes);

/* rules.c */

enum luna_step { LUNA_CREATING, LUNA_MAKING_KEY, LUNA_COPYING, LUNA_SETTING };
/* Applies a template to attributes, which have their class and key type already. */
MUST_CHECK int luna_apply(const struct luna_partition *partition, enum luna_step step,
    const struct luna_template *template, struct luna_template *attributes, struct error *err);
MUST_CHECK int luna_check_policy(const struct luna_partition *partition,
    enum luna_partition_policy policy, enum luna_code refusal, struct error *err);
bool luna_is_fips(const struct luna_partition *partition);
/* The bytes that it takes of the partition. */
uint64_t luna_room_of(const struct luna_object *object);

/* record.c: in a transaction. Objects are the caller's, also on failure. */

void luna_object_done(struct luna_object *object);
MUST_CHECK int luna_object_duplicate(
    struct luna_object *to, const struct luna_object *from, struct error *err);
MUST_CHECK int luna_object_decode(
    const struct luna_row *row, struct luna_object *object, struct error *err);
MUST_CHECK int luna_object_read(struct store *store, const struct luna_partition *partition,
    uint64_t number, struct luna_object *object, bool *found, struct error *err);
/* Adds or replaces it. Call luna_check_room before the transaction ends. */
MUST_CHECK int luna_object_write(struct store *store, const struct luna_partition *partition,
    const struct luna_object *object, struct error *err);
MUST_CHECK int luna_object_erase(struct store *store, const struct luna_partition *partition,
    uint64_t number, struct error *err);
MUST_CHECK int luna_check_room(
    struct store *store, const struct luna_partition *partition, struct error *err);

/* clone.c: in a transaction */

/* object NULL: any object. */
MUST_CHECK int luna_check_cloning(const struct luna_partition *source,
    const struct luna_partition *target, const struct luna_object *object, struct error *err);
/* Gives each member the objects of all others. */
MUST_CHECK int luna_synchronize(
    struct store *store, const struct luna_partition *members, size_t count, struct error *err);

/* group.c */

bool luna_group_has(const struct luna_group *group, uint64_t partition);

/* session.c */

enum luna_need { LUNA_ANYBODY, LUNA_ANY_USER, LUNA_OFFICER };
/* Begins a transaction, drops members that have failed, and checks the login. Always call
 * store_luna_end. */
MUST_CHECK int luna_session_begin(struct luna_session *session, enum luna_need need,
    enum luna_access access, struct luna_transaction *tx, struct error *err);
/* The same checks before work that is too slow for a transaction. */
MUST_CHECK int luna_session_check(
    struct luna_session *session, enum luna_need need, struct error *err);
bool luna_session_has_user(const struct luna_session *session);
/* Destroys the session object at an index. */
void luna_session_forget(struct luna_session *session, size_t index);

/* object.c */

/* Reads the object of a handle. missing is the refusal if the session does not see it. */
MUST_CHECK int luna_object_fetch(struct luna_session *session, uint64_t handle,
    enum luna_code missing, struct luna_object *object, struct error *err);
/* Adds new objects to the slot: all or none. */
MUST_CHECK int luna_objects_add(struct luna_session *session, struct luna_object *objects,
    size_t count, uint64_t *handles, struct error *err);
/* Counts one use of a key that has CKA_USAGE_LIMIT. */
MUST_CHECK int luna_object_count_use(
    struct luna_session *session, uint64_t handle, struct error *err);

/* key.c */

/* Gives a new secret or private key its attributes, by the type in the template. */
MUST_CHECK int luna_key_begin(struct luna_session *session, const struct luna_template *template,
    struct luna_object *key, struct error *err);
const struct luna_key_sizes *luna_sizes_of(const struct luna_object *key);
/* The length that the template of a secret key asks for. */
MUST_CHECK int luna_key_length(const struct luna_object *key, size_t *length, struct error *err);
/* Sets the attributes that follow from the material, and checks the size. */
MUST_CHECK int luna_key_finish(
    const struct luna_session *session, struct luna_object *key, struct error *err);

/* mechanism.c */

MUST_CHECK int luna_mechanism_find(const struct luna_partition *partition, const char *name,
    enum luna_function function, const struct luna_mechanism **mechanism, struct error *err);

/* use.c */

/* A key that may do what a call asks for. */
struct luna_use {
	const struct luna_call *call;
	const struct luna_mechanism *mechanism;
	struct luna_object key;
};
/* Always leaves use->key for luna_object_done. */
MUST_CHECK int luna_use_open(struct luna_session *session, const struct luna_call *call,
    enum luna_function function, struct luna_use *use, struct error *err);
MUST_CHECK int luna_use_cipher(const struct luna_use *use, enum key_purpose purpose,
    const void *data, size_t len, struct bytes *out, struct error *err);

#endif
