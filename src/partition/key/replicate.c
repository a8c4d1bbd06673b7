/* Keys move between clones of one HSM as masked objects: whole, and never in the clear. */
#include "base/error.h"
#include "base/guess.h"
#include "partition/gather/gather.h"
#include "partition/key/trace.h"
#include "partition/private.h"

#include <string.h>

#define MASK_PURPOSE "masked object"

int partition_extract_masked(struct partition *partition, const struct partition_session *session,
    uint64_t handle, struct key_object *key, struct error *err)
{
	int rc = partition_key_load(partition, session, handle, key, err);

	if (rc != 0)
		return rc;
	rc = partition_permit_key(partition, session, PERMIT_KEY_EXTRACT, key, err);
	if (rc == 0 && !key_view_flag(&key->view, ATTR_TOKEN))
		rc = error_raise(err, ERR_KEY_SESSION);
	if (rc == 0)
		rc = partition_audit_key(
		    partition, session, AUDIT_EXTRACT_MASKED_OBJECT, &key->view, err);
	if (rc == 0)
		rc = partition_trace_key(partition, TRACE_EXPORTED, key, err);
	if (rc != 0)
		key_object_done(key);
	return rc;
}

/* The handle is free, or the very same key stands there already: then there is nothing to write. */
static int check_place(const struct partition *partition, const struct key_object *key,
    bool *stands, struct error *err)
{
	struct key_object standing;
	int rc = partition_token_key_load(partition, key->view.reference, &standing, err);

	*stands = false;
	if (rc == ERR_KEY_NOT_SINGLE) {
		error_clear(err);
		return 0;
	}
	if (rc != 0)
		return rc;
	rc = key_object_equal(key, &standing, stands, err);
	key_object_done(&standing);
	if (rc == 0 && !*stands)
		rc = error_raise(err, ERR_KEY_EXISTS);
	return rc;
}

/*
 * What this type of HSM cannot change in a key, it does not take over from a clone either: a key of
 * its own cannot be so, or not any more.
 */
static int check_changes(
    const struct partition *partition, const struct key_object *object, struct error *err)
{
	const struct key_view *key = &object->view;
	const struct partition_row *row = &partition->row;
	int64_t now = store_now(partition->store);
	bool was_closed = key->class != KEY_CLASS_PUBLIC && key_view_flag(key, ATTR_LOCAL) &&
			  !key_view_flag(key, ATTR_EXTRACTABLE) &&
			  !key_view_flag(key, ATTR_NEVER_EXTRACTABLE);
	bool derives = key->type == KEY_RSA && key_view_flag(key, ATTR_DERIVE);
	const char *subject = NULL;

	if (derives && !policy_allows(row, POLICY_SET_DERIVE_RSA, now)) {
		subject = "An RSA key with derive=true";
	} else if (was_closed && !object->is_from_hsm1 &&
		   !policy_allows(row, POLICY_SET_EXTRACTABLE, now)) {
		/* A key from hsm1.medium is exempt, because it was derived and not changed. */
		guess_record(GUESS_REPLICATE_TO_HSM1);
		subject = "A key from hsm2m.medium with local=true, extractable=false, and "
			  "never-extractable=false";
	}
	return subject ? error_raise(err, ERR_POLICY, subject, hsm_type_name(row->type),
			     cluster_mode_name(row->mode))
		       : 0;
}

/* Whatever the HSM holds already: keys of this kind can live there. */
static int check_kind(
    const struct partition *partition, const struct key_object *key, struct error *err)
{
	if (memcmp(partition->row.lineage, key->lineage, sizeof(key->lineage)) != 0)
		return error_raise(err, ERR_CLUSTERS_UNRELATED);
	return partition_check_key(partition, &key->view, err);
}

/* A key that is new there. */
static int check_new(const struct partition *partition, const struct key_object *key,
    const struct key_counts *present, struct error *err)
{
	const struct key_counts one = {
	    .total = 1, .asymmetric = key->view.class != KEY_CLASS_SECRET};
	int rc = check_changes(partition, key, err);

	return rc != 0 ? rc : partition_check_limits(partition, present, &one, err);
}

int partition_check_insertable(const struct partition *partition, const struct key_object *key,
    const struct partition_outlook *outlook, struct error *err)
{
	bool stands = false;
	int rc = check_kind(partition, key, err);

	if (rc == 0 && !outlook->is_free)
		rc = check_place(partition, key, &stands, err);
	return rc != 0 || stands ? rc : check_new(partition, key, &outlook->keys, err);
}

/* Handles the insertion of a key that the HSM already has. */
static int confirm(const struct partition *partition, const struct partition_session *session,
    const struct key_view *key, struct error *err)
{
	bool is_everywhere = false;
	const int rc = gathering_is_everywhere(partition, NULL, key->reference, &is_everywhere, err);

	return rc != 0 || is_everywhere
		   ? rc
		   : partition_audit_key(partition, session, AUDIT_INSERT_MASKED_OBJECT, key, err);
}

int partition_insert_masked(struct partition *partition, struct partition_session *session,
    const struct key_object *key, struct error *err)
{
	struct key_counts present = {0};
	bool stands = false;
	int rc = partition_permit_key(partition, session, PERMIT_KEY_INSERT, key, err);

	if (rc == 0)
		rc = check_kind(partition, key, err);
	if (rc == 0)
		rc = partition_check_people(
		    partition, key, ERR_OWNER_MISSING, ERR_SHAREE_MISSING, err);
	if (rc == 0)
		rc = check_place(partition, key, &stands, err);
	if (rc != 0)
		return rc;
	if (stands)
		return confirm(partition, session, &key->view, err);
	rc = partition_count_keys(partition, session, &present, err);
	if (rc == 0)
		rc = check_new(partition, key, &present, err);
	if (rc == 0)
		rc = partition_check_id(partition, session, key, err);
	if (rc == 0)
		rc = partition_token_key_save(partition, key, err);
	if (rc == 0)
		rc = partition_yield_room(partition, session, err);
	if (rc == 0)
		rc = partition_audit_key(
		    partition, session, AUDIT_INSERT_MASKED_OBJECT, &key->view, err);
	return rc;
}

int partition_mask(struct partition *partition, const struct partition_session *session,
    uint64_t handle, struct bytes *masked, struct error *err)
{
	struct secret plain = SECRET_INIT;
	struct key_object key;
	int rc = partition_extract_masked(partition, session, handle, &key, err);

	if (rc != 0)
		return rc;
	rc = key_object_write(&key, &plain, err);
	if (rc == 0)
		rc = store_seal(partition->store, MASK_PURPOSE, &plain, masked, err);
	secret_done(&plain);
	key_object_done(&key);
	return rc;
}

int partition_unmask(struct partition *partition, struct partition_session *session,
    const struct bytes *masked, uint64_t handle, struct error *err)
{
	struct secret plain = SECRET_INIT;
	struct key_object key;
	int rc =
	    store_unseal(partition->store, MASK_PURPOSE, masked->data, masked->len, &plain, err);

	key_object_init(&key);
	if (rc == 0)
		rc = key_object_read(&plain, &key, err);
	key.is_from_hsm1 = true; /* Only Client SDK 3 writes masked objects to files. */
	if (rc == ERR_ESTATE_ALTERED ||
	    (rc == 0 && memcmp(partition->row.lineage, key.lineage, sizeof(key.lineage)) != 0))
		rc = error_raise(err, ERR_MASKED_OBJECT);
	key.view.reference = handle;
	if (rc == 0)
		rc = partition_insert_masked(partition, session, &key, err);
	secret_done(&plain);
	key_object_done(&key);
	return rc;
}
