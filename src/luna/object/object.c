/*
 * Finds, reads, modifies, and destroys a session's objects. For a high-availability group, each
 * change is applied to every connected partition.
 */
#include "luna/object/object.h"

#include "base/array.h"
#include "localhsm/digest.h"

#include <inttypes.h>

/*
 * Computes an object's PKCS #11 handle. The handle is even in the partition where the object was
 * created, and odd for a clone in another partition. In a session on a high-availability group, the
 * handle is always even.
 */
static uint64_t handle_of(const struct luna_session *session, const struct luna_object *object)
{
	return 2 * object->number +
	       (!session->slot.is_group && object->origin != session->members[0].row);
}

static bool is_visible(const struct luna_session *session, const struct luna_object *object)
{
	return luna_session_has_user(session) || !luna_flag(&object->attributes, LUNA_CKA_PRIVATE);
}

static bool is_token(const struct luna_object *object)
{
	return luna_flag(&object->attributes, LUNA_CKA_TOKEN);
}

/*
 * Returns the index in session->objects of the object with this number, or session->n_objects if
 * there is none.
 */
static size_t index_of(const struct luna_session *session, uint64_t number)
{
	size_t i = 0;

	while (i < session->n_objects && session->objects[i].number != number)
		i++;
	return i;
}

static int load(const struct luna_session *session, uint64_t handle, enum luna_code missing,
    struct luna_object *object, struct error *err)
{
	uint64_t number = handle / 2;
	size_t index = index_of(session, number);
	bool found = index < session->n_objects;
	int rc = found ? luna_object_duplicate(object, &session->objects[index], err)
		       : luna_object_read(
			     session->store, &session->members[0], number, object, &found, err);

	if (rc != 0 ||
	    (found && is_visible(session, object) && handle_of(session, object) == handle))
		return rc;
	return luna_refuse(err, missing, "object %" PRIu64 " was not found; %s", handle,
	    luna_session_has_user(session) ? "list the objects to see their handles"
					   : "log in to see private objects");
}

int luna_object_fetch(struct luna_session *session, uint64_t handle, enum luna_code missing,
    struct luna_object *object, struct error *err)
{
	struct luna_transaction tx;
	int rc = luna_session_begin(session, LUNA_ANYBODY, LUNA_READ, &tx, err);

	if (rc == 0)
		rc = load(session, handle, missing, object, err);
	return store_luna_end(&tx, rc, err);
}

static int keep_in_session(
    struct luna_session *session, const struct luna_object *object, struct error *err)
{
	struct luna_object copy = {0}, *objects = session->objects;
	size_t index = index_of(session, object->number);
	int rc = luna_object_duplicate(&copy, object, err);

	if (rc == 0 && index == session->n_objects)
		objects = array_add(objects, &session->n_objects, sizeof(*objects));
	if (rc != 0 || !objects) {
		luna_object_done(&copy);
		return error_raise(err, ERR_MEMORY);
	}
	session->objects = objects;
	luna_object_done(&objects[index]);
	objects[index] = copy;
	return 0;
}

static int save(struct luna_session *session, const struct luna_object *object, struct error *err)
{
	const struct luna_partition *members = session->members;
	int rc = 0;

	for (size_t i = 1; rc == 0 && i < session->n_members; i++)
		rc = luna_check_cloning(&members[0], &members[i], object, err);
	if (rc == 0 && !is_token(object))
		return keep_in_session(session, object, err);
	for (size_t i = 0; rc == 0 && i < session->n_members; i++) {
		rc = luna_object_write(session->store, &members[i], object, err);
		if (rc == 0)
			rc = luna_check_capacity(session->store, &members[i], err);
	}
	return rc;
}

static int set_fingerprint(struct luna_object *object, enum luna_attribute which,
    enum hash_function hash, struct error *err)
{
	const struct secret *values = object->attributes.values;
	struct bytes content = BYTES_INIT;
	unsigned char digest[DIGEST_MAX];
	int rc;

	bytes_append(&content, values[LUNA_CKA_OUID].data, values[LUNA_CKA_OUID].len);
	bytes_append(&content, values[LUNA_CKA_VALUE].data, values[LUNA_CKA_VALUE].len);
	bytes_append(&content, object->spki.data, object->spki.len);
	bytes_append(&content, object->material.data, object->material.len);
	rc = bytes_failed(&content) ? error_raise(err, ERR_MEMORY)
				    : digest_whole(hash, content.data, content.len, digest, err);
	if (rc == 0)
		luna_set(&object->attributes, which, digest, digest_length(hash));
	bytes_wipe(&content);
	return rc;
}

/*
 * Assigns a new object's number, unique ID (CKA_OUID), and fingerprints. The unique ID is the
 * object's number followed by the HSM's serial number, both little-endian.
 */
static int assign_identity(
    const struct luna_session *session, struct luna_object *object, struct error *err)
{
	const struct luna_partition *partition = &session->members[0];
	uint8_t ouid[12];
	int rc = store_luna_count(session->store, 0, "object", &object->number, err);

	object->origin = partition->row;
	for (size_t i = 0; i < sizeof(ouid); i++)
		ouid[i] = (uint8_t)((i < 8 ? object->number : partition->appliance.serial) >>
				    (i % 8 * 8));
	luna_set(&object->attributes, LUNA_CKA_OUID, ouid, sizeof(ouid));
	if (rc == 0)
		rc = set_fingerprint(object, LUNA_CKA_FINGERPRINT_SHA1, HASH_SHA1, err);
	return rc == 0 ? set_fingerprint(object, LUNA_CKA_FINGERPRINT_SHA256, HASH_SHA256, err)
		       : rc;
}

int luna_objects_add(struct luna_session *session, struct luna_object *objects, size_t count,
    uint64_t *handles, struct error *err)
{
	size_t before = session->n_objects;
	struct luna_transaction tx;
	int rc = luna_session_begin(session, LUNA_OFFICER, LUNA_WRITE, &tx, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = assign_identity(session, &objects[i], err);
		if (rc == 0)
			rc = save(session, &objects[i], err);
		handles[i] = handle_of(session, &objects[i]);
	}
	rc = store_luna_end(&tx, rc, err);
	while (rc != 0 && session->n_objects > before)
		luna_session_destroy_object(session, before);
	return rc;
}

int luna_object_copy(struct luna_session *session, uint64_t handle,
    const struct luna_template *changes, uint64_t *copy, struct error *err)
{
	struct luna_object object = {0};
	int rc = luna_object_fetch(session, handle, LUNA_CKR_OBJECT_HANDLE_INVALID, &object, err);

	if (rc == 0)
		rc = luna_apply_template(
		    &session->members[0], LUNA_COPYING, changes, &object.attributes, err);
	if (rc == 0)
		rc = luna_objects_add(session, &object, 1, copy, err);
	luna_object_done(&object);
	return rc;
}

static int begin_change(struct luna_session *session, enum luna_required_login need,
    uint64_t handle, struct luna_transaction *tx, struct luna_object *object, struct error *err)
{
	int rc = luna_session_begin(session, need, LUNA_WRITE, tx, err);

	return rc == 0 ? load(session, handle, LUNA_CKR_OBJECT_HANDLE_INVALID, object, err) : rc;
}

/* Changes the attributes of the copy of an object in the partition session->members[member]. */
typedef int edit_fn(const struct luna_session *session, size_t member,
    const struct luna_template *changes, struct luna_template *attributes, struct error *err);

/*
 * Edits one member's own copy of a token object. The copies can differ after an outage, so none may
 * overwrite another. A member that lacks the object receives a clone of 'original'.
 */
static int edit_copy(struct luna_session *session, size_t member,
    const struct luna_object *original, edit_fn *edit, const struct luna_template *changes,
    struct error *err)
{
	const struct luna_partition *partition = &session->members[member];
	struct luna_object copy = {0};
	bool found = false;
	int rc = luna_object_read(session->store, partition, original->number, &copy, &found, err);

	if (rc == 0 && !found)
		rc = luna_object_duplicate(&copy, original, err);
	if (rc == 0)
		rc = edit(session, member, changes, &copy.attributes, err);
	if (rc == 0 && member > 0)
		rc = luna_check_cloning(&session->members[0], partition, &copy, err);
	if (rc == 0)
		rc = luna_object_write(session->store, partition, &copy, err);
	luna_object_done(&copy);
	return rc == 0 ? luna_check_capacity(session->store, partition, err) : rc;
}

static int edit_object(struct luna_session *session, enum luna_required_login need, uint64_t handle,
    edit_fn *edit, const struct luna_template *changes, struct error *err)
{
	struct luna_object object = {0};
	struct luna_transaction tx;
	int rc = begin_change(session, need, handle, &tx, &object, err);

	if (rc == 0 && !is_token(&object)) {
		rc = edit(session, 0, changes, &object.attributes, err);
		if (rc == 0)
			rc = save(session, &object, err);
	} else {
		for (size_t i = 0; rc == 0 && i < session->n_members; i++)
			rc = edit_copy(session, i, &object, edit, changes, err);
	}
	luna_object_done(&object);
	return store_luna_end(&tx, rc, err);
}

static int set_attributes(const struct luna_session *session, size_t member,
    const struct luna_template *changes, struct luna_template *attributes, struct error *err)
{
	/* Some attributes can be set only once, but the first member must be able to catch up. */
	if (member > 0 && luna_template_matches(attributes, changes))
		return 0;
	return luna_apply_template(&session->members[0], LUNA_SETTING, changes, attributes, err);
}

int luna_object_set(struct luna_session *session, uint64_t handle,
    const struct luna_template *changes, struct error *err)
{
	return edit_object(session, LUNA_OFFICER, handle, set_attributes, changes, err);
}

static int count_use(const struct luna_session *session UNUSED, size_t member UNUSED,
    const struct luna_template *changes UNUSED, struct luna_template *key, struct error *err)
{
	const uint32_t count = luna_number(key, LUNA_CKA_USAGE_COUNT);

	if (luna_has(key, LUNA_CKA_USAGE_LIMIT) && count >= luna_number(key, LUNA_CKA_USAGE_LIMIT))
		return luna_refuse(
		    err, LUNA_CKR_KEY_NOT_ACTIVE, "the key has reached its CKA_USAGE_LIMIT");
	luna_set_number(key, LUNA_CKA_USAGE_COUNT, count + 1);
	return 0;
}

int luna_object_count_use(struct luna_session *session, uint64_t handle, struct error *err)
{
	return edit_object(session, LUNA_ANY_USER, handle, count_use, NULL, err);
}

int luna_object_destroy(struct luna_session *session, uint64_t handle, struct error *err)
{
	struct luna_object object = {0};
	struct luna_transaction tx;
	int rc = begin_change(session, LUNA_OFFICER, handle, &tx, &object, err);

	if (rc == 0 && !is_token(&object))
		luna_session_destroy_object(session, index_of(session, object.number));
	for (size_t i = 0; rc == 0 && is_token(&object) && i < session->n_members; i++)
		rc = luna_object_erase(session->store, &session->members[i], object.number, err);
	luna_object_done(&object);
	return store_luna_end(&tx, rc, err);
}

int luna_object_get(struct luna_session *session, uint64_t handle, struct luna_template *attributes,
    struct error *err)
{
	struct luna_object object = {0};
	int rc = luna_object_fetch(session, handle, LUNA_CKR_OBJECT_HANDLE_INVALID, &object, err);

	if (rc == 0)
		luna_template_merge(attributes, &object.attributes);
	luna_object_done(&object);
	return attributes->failed ? error_raise(err, ERR_MEMORY) : rc;
}

int luna_object_size(
    struct luna_session *session, uint64_t handle, uint64_t *size, struct error *err)
{
	struct luna_object object = {0};
	int rc = luna_object_fetch(session, handle, LUNA_CKR_OBJECT_HANDLE_INVALID, &object, err);

	if (rc == 0)
		*size = luna_storage_size(&object);
	luna_object_done(&object);
	return rc;
}

int luna_object_get_spki(
    struct luna_session *session, uint64_t handle, struct bytes *spki, struct error *err)
{
	struct luna_object key = {0};
	int rc = luna_object_fetch(session, handle, LUNA_CKR_OBJECT_HANDLE_INVALID, &key, err);

	if (rc == 0 && key.spki.len == 0)
		rc = luna_refuse(err, LUNA_CKR_KEY_TYPE_INCONSISTENT,
		    "object %" PRIu64 " is not a public or private key", handle);
	if (rc == 0)
		bytes_append(spki, key.spki.data, key.spki.len);
	luna_object_done(&key);
	return bytes_failed(spki) ? error_raise(err, ERR_MEMORY) : rc;
}

static void report_if_match(const struct luna_session *session, const struct luna_object *object,
    const struct luna_template *filter, luna_object_fn *callback, void *context)
{
	if (is_visible(session, object) && luna_template_matches(&object->attributes, filter))
		callback(context, handle_of(session, object), &object->attributes);
}

int luna_object_find(struct luna_session *session, const struct luna_template *filter,
    luna_object_fn *callback, void *context, struct error *err)
{
	struct luna_row *rows = NULL;
	struct luna_transaction tx;
	size_t count = 0;
	int rc = luna_session_begin(session, LUNA_ANYBODY, LUNA_READ, &tx, err);

	if (rc == 0 && filter->failed)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = store_luna_list(
		    session->store, LUNA_ROW_OBJECT, session->members[0].row, &rows, &count, err);
	rc = store_luna_end(&tx, rc, err);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct luna_object object = {0};

		rc = luna_object_decode(&rows[i], &object, err);
		if (rc == 0)
			report_if_match(session, &object, filter, callback, context);
		luna_object_done(&object);
	}
	for (size_t i = 0; rc == 0 && i < session->n_objects; i++)
		report_if_match(session, &session->objects[i], filter, callback, context);
	luna_rows_free(rows, count);
	return rc;
}
