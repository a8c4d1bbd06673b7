/* Keys of one HSM are changed, shared and deleted, by who may. */
#include "base/error.h"
#include "base/guess.h"
#include "partition/private.h"
#include "partition/rules/key-attributes.h"

/* Changes made to a copy; the session's key or the stored one takes them whole. */
static int save_changed(struct partition *partition, struct partition_session *session,
    struct key_object *changed, struct error *err)
{
	if (!session_keys_get(&session->keys, changed->view.reference))
		return partition_token_key_save(partition, changed, err);
	session_keys_replace(&session->keys, changed);
	return 0;
}

/* The key, for a change of its that its quorum for key-management may guard. */
static int load_for(const struct partition *partition, const struct partition_session *session,
    enum permission permission, uint64_t handle, const struct quorum_approval *approval,
    struct key_object *key, struct error *err)
{
	struct approve_request request = {.permission = permission, .key = key};
	int rc = partition_key_load(partition, session, handle, key, err);

	if (rc != 0)
		return rc;
	rc = partition_permit_key(partition, session, permission, key, err);
	if (rc == 0)
		rc = partition_approve(partition, session, &request, approval, err);
	if (rc != 0)
		key_object_done(key);
	return rc;
}

/* What closes every change: the approval is used up, and the change written down. */
static int finish(struct partition *partition, const struct partition_session *session,
    enum audit_opcode opcode, const struct key_view *key, const struct quorum_approval *approval,
    struct error *err)
{
	int rc = partition_spend(partition, session, approval, err);

	return rc != 0 ? rc : partition_audit_key(partition, session, opcode, key, err);
}

int partition_key_set_attribute(struct partition *partition, struct partition_session *session,
    uint64_t handle, const struct attribute_value *value, const struct quorum_approval *approval,
    struct error *err)
{
	bool by_admin = session->role == ROLE_ADMIN && value->attribute == ATTR_TRUSTED;
	struct key_object key;
	int rc = load_for(partition, session,
	    by_admin ? PERMIT_KEY_SET_TRUSTED : PERMIT_KEY_SET_ATTRIBUTE, handle, approval, &key,
	    err);

	/* Neither the key's owner nor an approval can help a crypto user to change this attribute. */
	if (value->attribute == ATTR_TRUSTED && (rc == ERR_KEY_NOT_OWNER || rc == ERR_QUORUM_FAILED))
		error_advise(err, "Only an admin can change the trusted attribute. Ask an admin to do so.");
	if (rc != 0)
		return rc;
	rc = key_rules_set(partition, session->role, &key, value, err);
	if (rc == 0 && by_admin && key.view.manage_quorum >= QUORUM_MIN &&
	    !guess_holds(GUESS_TRUSTED_WITHOUT_QUORUM)) {
		rc = error_raise(err, ERR_QUORUM_FAILED);
		error_set_hint(
		    err, "This run assumes that an admin can't change the 'trusted' attribute of a "
			 "key that has a quorum. Use a key without a quorum.");
	}
	if (rc == 0 && value->attribute == ATTR_ID)
		rc = partition_check_id(partition, session, &key, err);
	/* Before the session's key is another one, which no transaction undoes. */
	if (rc == 0)
		rc = finish(partition, session, AUDIT_MODIFY_OBJECT, &key.view, approval, err);
	if (rc == 0)
		rc = save_changed(partition, session, &key, err);
	key_object_done(&key);
	return rc;
}

static int remove_session_key(const struct partition *partition, struct partition_session *session,
    const struct key_view *key, struct error *err)
{
	int rc = partition_session_room_change(partition, session, key, -1, err);

	if (rc == 0)
		session_keys_remove(&session->keys, key->reference);
	return rc;
}

int partition_key_promote(struct partition *partition, struct partition_session *session,
    uint64_t handle, const struct attribute_value *value, struct key_object *promoted,
    struct error *err)
{
	const struct key_object *own = session_keys_get(&session->keys, handle);
	int rc;

	if (!own || !value->flag)
		return error_raise(
		    err, ERR_ATTRIBUTE_VALUE, "token", value->flag ? "true" : "false");
	if (!key_view_flag(&own->view, ATTR_MODIFIABLE))
		return error_raise(err, ERR_KEY_NOT_MODIFIABLE);
	rc = partition_permit_new_key(partition, session, PERMIT_KEY_MAKE, true, err);
	if (rc != 0)
		return rc;
	rc = partition_audit_key(partition, session, AUDIT_MODIFY_OBJECT, &own->view, err);
	if (rc == 0)
		rc = key_object_copy(promoted, own, err);
	if (rc != 0)
		return rc;
	promoted->view.flags |= UINT64_C(1) << ATTR_TOKEN;
	return remove_session_key(partition, session, &own->view, err);
}

int partition_apply_share(struct key_object *key, const char *username, struct error *err)
{
	if (key->view.n_sharees >= KEY_SHAREES_MAX)
		return error_raise(err, ERR_SHARE_LIMIT);
	return key_object_add_sharee(key, username, err);
}

int partition_key_share(struct partition *partition, struct partition_session *session,
    uint64_t handle, const char *username, enum user_role role,
    const struct quorum_approval *approval, struct error *err)
{
	struct key_object key;
	int rc = load_for(partition, session, PERMIT_KEY_SHARE, handle, approval, &key, err);

	if (rc != 0)
		return rc;
	rc = partition_check_sharee(partition, &key, username, role, err);
	if (rc == 0)
		rc = partition_apply_share(&key, username, err);
	if (rc == 0)
		rc = partition_token_key_save(partition, &key, err);
	if (rc == 0)
		rc = finish(partition, session, AUDIT_SHARE_OBJECT, &key.view, approval, err);
	key_object_done(&key);
	return rc;
}

int partition_apply_unshare(struct key_object *key, const char *username, struct error *err)
{
	int rc;

	if (!key_object_is_shared_with(key, username))
		return error_raise(err, ERR_SHARE_NOT_SHARED);
	key_object_remove_sharee(key, username);
	rc = partition_check_quorum_values(key, err);
	if (rc == ERR_QUORUM_VALUE && key->view.n_sharees + 1 < KEY_SHAREES_MAX)
		error_advise(err,
		    "Without user %s, too few users would remain to meet the key's quorum. First "
		    "share the key with another crypto user.",
		    username);
	else if (rc == ERR_QUORUM_VALUE)
		error_advise(err,
		    "The key's quorum requires the maximum number of users, so you can't remove "
		    "or replace any of them. Create a new key instead.");
	if (rc == 0 || guess_holds(GUESS_UNSHARE_QUORUM))
		return rc;
	error_clear(err);
	return 0;
}

int partition_key_unshare(struct partition *partition, struct partition_session *session,
    uint64_t handle, const char *username, enum user_role role,
    const struct quorum_approval *approval, struct error *err)
{
	struct key_object key;
	int rc = load_for(partition, session, PERMIT_KEY_UNSHARE, handle, approval, &key, err);

	if (rc != 0)
		return rc;
	rc = role == ROLE_CRYPTO_USER ? partition_apply_unshare(&key, username, err)
				      : error_raise(err, ERR_SHARE_ROLE);
	if (rc == 0)
		rc = partition_token_key_save(partition, &key, err);
	if (rc == 0)
		rc = finish(partition, session, AUDIT_SHARE_OBJECT, &key.view, approval, err);
	key_object_done(&key);
	return rc;
}

int partition_check_deletable(const struct key_object *key, struct error *err)
{
	return key_view_flag(&key->view, ATTR_DESTROYABLE)
		   ? 0
		   : error_raise(err, ERR_KEY_NOT_DESTROYABLE);
}

static int remove_key(struct partition *partition, struct partition_session *session,
    const struct key_object *key, struct error *err)
{
	uint64_t handle = key->view.reference;
	bool is_own = session_keys_get(&session->keys, handle) != NULL;
	int rc = partition_check_deletable(key, err);

	if (rc == 0 && partition_logs_key(partition, &key->view))
		rc = partition_audit_key(partition, session,
		    is_own ? AUDIT_DESTROY_OBJECT : AUDIT_TOMBSTONE_OBJECT, &key->view, err);
	if (rc != 0)
		return rc;
	return is_own ? remove_session_key(partition, session, &key->view, err)
		      : store_key_remove(partition->store, partition->row.id, handle, err);
}

int partition_key_delete(struct partition *partition, struct partition_session *session,
    uint64_t handle, struct error *err)
{
	struct key_object key;
	int rc = load_for(partition, session, PERMIT_KEY_DELETE, handle, NULL, &key, err);

	if (rc != 0)
		return rc;
	rc = remove_key(partition, session, &key, err);
	key_object_done(&key);
	return rc;
}

int partition_keys_end(struct partition *partition, struct partition_session *session,
    const uint64_t *handles, size_t count, struct error *err)
{
	struct key_counts left = session->keys.counts;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < count; i++) {
		const struct key_object *key = session_keys_get(&session->keys, handles[i]);

		if (!key)
			continue;
		left.total--;
		left.asymmetric -= key->view.class != KEY_CLASS_SECRET;
		if (partition_logs_key(partition, &key->view))
			rc = partition_audit_key(
			    partition, session, AUDIT_DESTROY_OBJECT, &key->view, err);
	}
	return rc != 0 ? rc : partition_session_room_set(partition, session, &left, err);
}
