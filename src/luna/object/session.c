/*
 * Implements PKCS #11 slots, sessions, and logins for Luna. A slot is either one partition or a
 * high-availability group of partitions. A single partition is handled as a group with one member.
 */
#include "luna/object/object.h"

#include "base/guess.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static bool has_any(
    const struct luna_group *group, const struct luna_partition *partitions, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (luna_group_has(group, partitions[i].serial))
			return true;
	}
	return false;
}

static struct luna_slot slot_of(uint64_t serial, const char label[LUNA_NAME_MAX + 1], bool is_group)
{
	struct luna_slot slot = {.serial = serial, .is_group = is_group};

	memcpy(slot.label, label, sizeof(slot.label));
	return slot;
}

int luna_slots(struct store *store, const char *host, struct luna_slot **slots, size_t *count,
    struct error *err)
{
	struct luna_partition *partitions = NULL;
	struct luna_group *groups = NULL;
	size_t n_partitions = 0, n_groups = 0;
	int rc = luna_client_slots(store, host, &partitions, &n_partitions, err);

	if (rc == 0)
		rc = luna_group_list(store, &groups, &n_groups, err);
	if (rc == 0) {
		*count = 0;
		*slots = calloc(n_partitions + n_groups + 1, sizeof(**slots));
		rc = *slots ? 0 : error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; rc == 0 && i < n_partitions; i++)
		(*slots)[(*count)++] = slot_of(partitions[i].serial, partitions[i].name, false);
	for (size_t i = 0; rc == 0 && i < n_groups; i++) {
		if (has_any(&groups[i], partitions, n_partitions))
			(*slots)[(*count)++] = slot_of(groups[i].serial, groups[i].label, true);
	}
	free(groups);
	free(partitions);
	return rc;
}

static bool is_connected(const struct luna_session *session, const struct luna_partition *partition)
{
	for (size_t i = 0; i < session->n_members; i++) {
		const struct luna_partition *member = &session->members[i];

		if (member->row == partition->row)
			return member->appliance.epoch == partition->appliance.epoch;
	}
	return false;
}

/*
 * Refreshes the session's list of reachable partitions. Adds new partitions only if 'may_connect'
 * is true.
 */
static int find_members(struct luna_session *session, bool may_connect, struct error *err)
{
	struct luna_group group = {.members = {session->slot.serial}, .n_members = 1};
	struct luna_partition *partitions = NULL;
	size_t count = 0, kept = 0;
	int rc = luna_client_slots(session->store, session->host, &partitions, &count, err);

	if (rc == 0 && session->slot.is_group)
		rc = luna_group_get(session->store, session->slot.serial, &group, err);
	for (size_t i = 0; rc == 0 && i < count && kept < LUNA_GROUP_MAX; i++) {
		if (luna_group_has(&group, partitions[i].serial) &&
		    (may_connect || is_connected(session, &partitions[i])))
			partitions[kept++] = partitions[i];
	}
	if (kept > 0)
		memcpy(session->members, partitions, kept * sizeof(*partitions));
	free(partitions);
	if (rc != 0)
		return rc;
	session->n_members = kept;
	if (kept == 0)
		return luna_refuse(err, LUNA_CKR_DEVICE_ERROR,
		    "the connection to %s was lost; check the appliance with 'localhsm status', "
		    "and then open a new session",
		    session->slot.label);
	return 0;
}

int luna_slot_partition(struct store *store, const char *host, const struct luna_slot *slot,
    struct luna_partition *partition, struct error *err)
{
	struct luna_session session = {.store = store, .host = host, .slot = *slot};
	int rc = find_members(&session, true, err);

	if (rc == 0)
		*partition = session.members[0];
	return rc;
}

int luna_session_open(struct store *store, const char *host, const struct luna_slot *slot,
    struct luna_session **session, struct error *err)
{
	struct luna_session *made = malloc(sizeof(*made));
	int rc;

	if (!made)
		return error_raise(err, ERR_MEMORY);
	*made = (struct luna_session){.store = store, .host = host, .slot = *slot};
	rc = find_members(made, true, err);
	if (rc == 0)
		*session = made;
	else
		free(made);
	return rc;
}

void luna_session_destroy_object(struct luna_session *session, size_t index)
{
	struct luna_object *object = &session->objects[index];

	assert(index < session->n_objects);
	luna_object_done(object);
	session->n_objects--;
	memmove(object, object + 1, (session->n_objects - index) * sizeof(*object));
}

void luna_session_close(struct luna_session *session)
{
	if (!session)
		return;
	for (size_t i = 0; i < session->n_objects; i++)
		luna_object_done(&session->objects[i]);
	free(session->objects);
	free(session);
}

static bool is_user(enum luna_role role)
{
	return role == LUNA_CRYPTO_OFFICER || role == LUNA_CRYPTO_USER;
}

bool luna_session_has_user(const struct luna_session *session)
{
	return session->is_logged_in && is_user(session->role);
}

int luna_session_begin(struct luna_session *session, enum luna_required_login need,
    enum luna_access access, struct luna_transaction *tx, struct error *err)
{
	int rc;

	*tx = (struct luna_transaction){.is_own = false};
	if (!session)
		return luna_refuse(err, LUNA_CKR_SESSION_HANDLE_INVALID, "open a session first");
	rc = store_luna_begin(session->store, access, tx, err);
	if (rc == 0)
		rc = find_members(session, false, err);
	if (rc != 0 || need == LUNA_ANYBODY)
		return rc;
	if (!luna_session_has_user(session))
		return luna_refuse(
		    err, LUNA_CKR_USER_NOT_LOGGED_IN, "log in as Crypto Officer first");
	if (need == LUNA_OFFICER && session->role != LUNA_CRYPTO_OFFICER)
		return luna_refuse(err, LUNA_CKR_USER_NOT_AUTHORIZED,
		    "the Crypto User can use keys but can't manage them; log in as Crypto Officer");
	return 0;
}

int luna_session_check(
    struct luna_session *session, enum luna_required_login need, struct error *err)
{
	struct luna_transaction tx;
	int rc = luna_session_begin(session, need, LUNA_READ, &tx, err);

	return store_luna_end(&tx, rc, err);
}

static int synchronize(struct luna_session *session, struct error *err)
{
	struct luna_transaction tx;
	int rc = luna_session_begin(session, LUNA_ANYBODY, LUNA_WRITE, &tx, err);

	guess_record(GUESS_CKDEMO_HA_LOGIN);
	if (rc == 0)
		rc = luna_synchronize(session->store, session->members, session->n_members, err);
	return store_luna_end(&tx, rc, err);
}

int luna_session_login(
    struct luna_session *session, enum luna_role role, const struct secret *pin, struct error *err)
{
	int rc = luna_session_check(session, LUNA_ANYBODY, err);

	if (rc != 0)
		return rc;
	if (session->is_logged_in)
		return luna_refuse(err, LUNA_CKR_USER_ALREADY_LOGGED_IN,
		    "a user is already logged in; log out first");
	if (session->slot.is_group && !is_user(role))
		return luna_refuse(err, LUNA_CKR_USER_TYPE_INVALID,
		    "only the Crypto Officer or the Crypto User can log in to an HA group");
	rc = find_members(session, true, err);
	for (size_t i = 0; rc == 0 && i < session->n_members; i++)
		rc = luna_partition_login(
		    session->store, session->members[i].serial, role, pin, err);
	if (rc == 0 && session->n_members > 1 && role == LUNA_CRYPTO_OFFICER)
		rc = synchronize(session, err);
	session->is_logged_in = rc == 0;
	session->role = role;
	return rc;
}

int luna_session_logout(struct luna_session *session, struct error *err)
{
	int rc = luna_session_check(session, LUNA_ANYBODY, err);

	if (rc != 0)
		return rc;
	if (!session->is_logged_in)
		return luna_refuse(err, LUNA_CKR_USER_NOT_LOGGED_IN, "nobody is logged in");
	session->is_logged_in = false;
	for (size_t i = session->n_objects; i-- > 0;) {
		if (luna_flag(&session->objects[i].attributes, LUNA_CKA_PRIVATE))
			luna_session_destroy_object(session, i);
	}
	return 0;
}

int luna_session_change_pin(struct luna_session *session, const struct secret *old_pin,
    const struct secret *new_pin, struct error *err)
{
	int rc = luna_session_check(session, LUNA_ANYBODY, err);

	if (rc != 0)
		return rc;
	if (session->slot.is_group)
		return luna_refuse(err, LUNA_CKR_FUNCTION_NOT_SUPPORTED,
		    "you can't change the PIN of an HA group; change the PIN of each partition in "
		    "the group instead");
	return luna_partition_change_pin(session->store, session->slot.serial,
	    session->is_logged_in ? session->role : LUNA_CRYPTO_OFFICER, old_pin, new_pin, err);
}

int luna_session_init_pin(struct luna_session *session, const struct secret *pin, struct error *err)
{
	const struct luna_appliance *hsm;
	int rc = luna_session_check(session, LUNA_ANYBODY, err);

	if (rc != 0)
		return rc;
	if (!session->is_logged_in || session->role != LUNA_SO)
		return luna_refuse(
		    err, LUNA_CKR_USER_NOT_LOGGED_IN, "log in as Security Officer first");
	hsm = &session->members[0].appliance;
	rc = luna_partition_reset_pin(session->store, &(struct luna_so){hsm->serial, hsm->epoch},
	    session->slot.serial, LUNA_CRYPTO_OFFICER, pin, err);
	if (rc == ERR_LUNA_HSM_POLICY)
		return luna_refuse(err, LUNA_CKR_FUNCTION_REJECTED,
		    "HSM policy 15 (SO can reset partition PIN) is off, so only the Crypto Officer "
		    "can change the PIN");
	return rc;
}

int luna_session_info(
    struct luna_session *session, struct luna_session_info *info, struct error *err)
{
	int rc = luna_session_check(session, LUNA_ANYBODY, err);

	if (rc == 0)
		*info = (struct luna_session_info){
		    session->is_logged_in, session->role, session->n_members};
	return rc;
}
