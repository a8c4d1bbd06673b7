/* Keys that exist: changing, sharing, deleting. */
#include "client/private.h"

#include <string.h>

/* The key is selected and changed in one transaction. */
struct change {
	const char *kind; /* as in struct fan_out */
	const struct key_filter *filter;
	struct selected_key key;
	const struct attribute_value *value;
	const struct quorum_approval *approval;
	char username[USERNAME_MAX + 1];
	enum user_role role;
	struct key_object before;   /* a session key as it was: no transaction undoes its change */
	struct key_object promoted; /* what becomes of it with token=true */
	size_t promoted_to;         /* HSMs that were asked to take it */
};

/* A session key's change goes to the HSM that holds it: others may know its handle otherwise. */
static int select_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	struct change *change = fan_out->context;
	int rc = select_one(connection, change->filter, &change->key, err);

	if (rc || change->key.version != 0)
		return rc;
	fan_out->only = holder_of(connection, &change->key);
	key_object_done(&change->before);
	return load_selected(connection, &change->key, &change->before, err);
}

static const char *label_in(const struct key_filter *filter)
{
	for (size_t i = 0; i < filter->count; i++) {
		if (!filter->conditions[i].is_reference && filter->conditions[i].attribute == ATTR_LABEL)
			return filter->conditions[i].text;
	}
	return NULL;
}

static int send_change(struct connection *connection, struct change *change,
    struct fan_out *fan_out, struct error *err)
{
	int rc;

	fan_out->subject = label_in(change->filter);
	fan_out->context = change;
	fan_out->approvals[0] = change->approval;
	rc = connection_fan_out(connection, fan_out, err);
	if (!fan_out->committed && change->before.view.reference)
		session_keys_replace(
		    &holder_of(connection, &change->key)->session.keys, &change->before);
	key_object_done(&change->before);
	key_object_done(&change->promoted);
	return rc;
}

/* A token key that one HSM lacks is changed where it is. */
static int change_each(struct connection *connection, struct change *change,
    int (*each)(struct hsm_link *, void *, struct error *), enum error_code standing,
    struct error *err)
{
	struct fan_out fan_out = {.kind = change->kind,
	    .before = select_before,
	    .each = each,
	    .absent = ERR_KEY_NOT_SINGLE,
	    .standing = standing};

	return send_change(connection, change, &fan_out, err);
}

static int set_attribute_each(struct hsm_link *link, void *context, struct error *err)
{
	struct change *change = context;

	return partition_key_set_attribute(&link->partition, &link->session, change->key.handle,
	    change->value, change->approval, err);
}

/* token=true makes a token key of a session key, for every HSM. */
static int promote_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	struct change *change = fan_out->context;
	struct hsm_link *holder;
	int rc = connection_check_availability(connection, err);

	if (!rc)
		rc = select_before(connection, fan_out, err);
	if (rc)
		return rc;
	fan_out->only = NULL;
	holder = holder_of(connection, &change->key);
	return partition_key_promote(&holder->partition, &holder->session, change->key.handle,
	    change->value, &change->promoted, err);
}

static int promote_each(struct hsm_link *link, void *context, struct error *err)
{
	struct change *change = context;

	enum key_arrival arrival = change->promoted_to++ ? KEY_COPIED_HERE : KEY_MADE_HERE;

	return partition_key_insert(
	    &link->partition, &link->session, &change->promoted, arrival, err);
}

static int promote(struct connection *connection, struct change *change, struct error *err)
{
	struct fan_out fan_out = {.kind = change->kind,
	    .before = promote_before, .each = promote_each, .remedy = REMEDY_KEYS_FOLLOW};

	return send_change(connection, change, &fan_out, err);
}

/*
 * Two attributes can be set only once. The refusal of the HSMs that have the value already must not
 * keep it from the others, or an inconsistent key could not be repaired.
 */
static enum error_code refusal_if_set(const struct attribute_value *value)
{
	if (value->attribute == ATTR_EXTRACTABLE && !value->flag)
		return ERR_ATTRIBUTE_VALUE;
	if (value->attribute == ATTR_MODIFIABLE && !value->flag)
		return ERR_KEY_NOT_MODIFIABLE;
	return ERR_OK;
}

int key_set_attribute(struct connection *connection, const struct key_filter *filter,
    const struct attribute_value *value, const struct quorum_approval *approval, struct error *err)
{
	struct change change;

	memset(&change, 0, sizeof(change));
	change.kind = "key-set-attribute";
	change.filter = filter;
	change.value = value;
	change.approval = approval;
	if (value->attribute == ATTR_TOKEN)
		return promote(connection, &change, err);
	return change_each(connection, &change, set_attribute_each, refusal_if_set(value), err);
}

static int share_each(struct hsm_link *link, void *context, struct error *err)
{
	struct change *change = context;

	return partition_key_share(&link->partition, &link->session, change->key.handle,
	    change->username, change->role, change->approval, err);
}

static int unshare_each(struct hsm_link *link, void *context, struct error *err)
{
	struct change *change = context;

	return partition_key_unshare(&link->partition, &link->session, change->key.handle,
	    change->username, change->role, change->approval, err);
}

static int delete_each(struct hsm_link *link, void *context, struct error *err)
{
	struct change *change = context;

	return partition_key_delete(&link->partition, &link->session, change->key.handle, err);
}

/* The first HSM that has one of these session keys; NULL: none. */
static struct hsm_link *session_holder(
    struct connection *connection, const uint64_t *handles, size_t count)
{
	for (size_t at = 0; at < connection->n_links; at++) {
		for (size_t i = 0; i < count; i++) {
			if (session_keys_get(&connection->links[at].session.keys, handles[i]))
				return &connection->links[at];
		}
	}
	return NULL;
}

struct ending {
	const uint64_t *handles;
	size_t count;
};

static int end_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	const struct ending *ending = fan_out->context;

	fan_out->only = session_holder(connection, ending->handles, ending->count);
	return fan_out->only ? 0 : error_raise(err, ERR_KEY_NOT_SINGLE, "0");
}

static int end_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct ending *ending = context;

	return partition_keys_end(
	    &link->partition, &link->session, ending->handles, ending->count, err);
}

int key_end_session_keys(
    struct connection *connection, const uint64_t *handles, size_t count, struct error *err)
{
	struct ending ending = {handles, count};
	int rc = 0;

	while (rc == 0 && session_holder(connection, handles, count)) {
		struct fan_out fan_out = {.before = end_before,
		    .each = end_each,
		    .context = &ending,
		    .durability = STORE_NO_FLUSH,
		    .may_skip_write = true};

		rc = connection_fan_out(connection, &fan_out, err);
		for (size_t i = 0; rc == 0 && i < count; i++)
			session_keys_remove(&fan_out.only->session.keys, handles[i]);
	}
	return rc;
}

static int change_sharing(struct connection *connection, const char *kind, const struct key_filter *filter,
    const char *username, enum user_role role, const struct quorum_approval *approval,
    int (*each)(struct hsm_link *, void *, struct error *), enum error_code standing,
    struct error *err)
{
	struct change change;
	int rc;

	memset(&change, 0, sizeof(change));
	change.kind = kind;
	change.filter = filter;
	change.role = role;
	change.approval = approval;
	rc = connection_stored_name(connection, username, change.username, err);
	return rc ? rc : change_each(connection, &change, each, standing, err);
}

int key_share(struct connection *connection, const struct key_filter *filter, const char *username,
    enum user_role role, const struct quorum_approval *approval, struct error *err)
{
	return change_sharing(
	    connection, "key-share", filter, username, role, approval, share_each, ERR_SHARE_TWICE, err);
}

int key_unshare(struct connection *connection, const struct key_filter *filter,
    const char *username, enum user_role role, const struct quorum_approval *approval,
    struct error *err)
{
	return change_sharing(
	    connection, "key-unshare", filter, username, role, approval, unshare_each, ERR_SHARE_NOT_SHARED, err);
}

/* The check that keys are on two HSMs stands in the way of deleting what is left on one. */
static int delete_before(struct connection *connection, struct fan_out *fan_out, struct error *err)
{
	const struct change *change = fan_out->context;
	int rc = select_before(connection, fan_out, err);

	fan_out->deleted_key = rc ? 0 : change->key.handle;
	if (!rc && connection->n_absent == 1 && connection_checks_availability(connection))
		fan_out->meanwhile =
		    "If only that HSM still has the key, disable the key availability check "
		    "before you delete the key again.";
	return rc;
}

/* Whether the filter names a session key by its handle, as applications do. */
static bool names_session_key(struct connection *connection, const struct key_filter *filter)
{
	return filter->count > 0 && filter->conditions[0].is_reference &&
	       session_holder(connection, &filter->conditions[0].reference, 1);
}

int key_delete(struct connection *connection, const struct key_filter *filter, struct error *err)
{
	struct change change;
	struct fan_out fan_out = {.kind = "key-delete",
	    .before = delete_before,
	    .each = delete_each,
	    .absent = ERR_KEY_NOT_SINGLE,
	    .may_skip_write = true,
	    .durability = names_session_key(connection, filter) ? STORE_NO_FLUSH : STORE_FLUSH};

	memset(&change, 0, sizeof(change));
	change.filter = filter;
	return send_change(connection, &change, &fan_out, err);
}
