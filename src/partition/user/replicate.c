/* Users move between clones of one HSM: whole, with the hash of the password and the public key. */
#include "base/error.h"
#include "base/guess.h"
#include "partition/gather/gather.h"
#include "partition/private.h"
#include "partition/user/password.h"

#include <string.h>

int partition_user_extract(const struct partition *partition,
    const struct partition_session *session, const char *name, enum user_role role,
    struct user_copy *copy, struct error *err)
{
	int rc = partition_permit(partition, session, PERMIT_USER_EXTRACT, err);

	memset(copy, 0, sizeof(*copy));
	memcpy(copy->lineage, partition->row.lineage, sizeof(copy->lineage));
	copy->type = partition->row.type;
	return rc != 0 ? rc : partition_user_find(partition, name, role, &copy->row, err);
}

int partition_user_extracted(struct partition *partition, const struct partition_session *session,
    const struct user_copy *copy, struct error *err)
{
	const struct audit_entry entry = {
	    .opcode = AUDIT_EXTRACT_USER, .username = copy->row.name, .role = copy->row.role};

	return partition_audit(partition, session, &entry, err);
}

static bool same_attributes(const struct user_row *a, const struct user_row *b)
{
	return strcmp(a->name, b->name) == 0 && a->role == b->role && a->mfa == b->mfa &&
	       a->quorum == b->quorum && a->public_key_len == b->public_key_len &&
	       memcmp(a->public_key, b->public_key, a->public_key_len) == 0;
}

bool partition_same_password(const struct user_row *a, const struct user_row *b)
{
	return a->verifier.cost == b->verifier.cost &&
	       memcmp(a->verifier.salt, b->verifier.salt, sizeof(a->verifier.salt)) == 0 &&
	       memcmp(a->verifier.hash, b->verifier.hash, sizeof(a->verifier.hash)) == 0;
}

static bool same_user(const struct user_row *a, const struct user_row *b)
{
	return same_attributes(a, b) && partition_same_password(a, b);
}

bool partition_user_consistent(const struct user_copy *a, const struct user_copy *b)
{
	return same_attributes(&a->row, &b->row) &&
	       partition_user_is_locked(&a->row) == partition_user_is_locked(&b->row);
}

bool partition_user_equal(const struct user_copy *a, const struct user_copy *b)
{
	return partition_user_consistent(a, b) && partition_same_password(&a->row, &b->row);
}

/* The command takes no approval: where users are made by quorum, it makes none. */
static int check_unguarded(const struct partition *partition, struct error *err)
{
	if (partition->row.quorum[QUORUM_USER] < QUORUM_MIN ||
	    !guess_holds(GUESS_REPLICATE_USER_QUORUM))
		return 0;
	return error_raise(err, ERR_QUORUM_REQUIRED);
}

/* Whether a user of such an HSM can live here at all. */
static int check_origin(
    const struct partition *partition, const struct user_copy *copy, struct error *err)
{
	if (memcmp(partition->row.lineage, copy->lineage, sizeof(copy->lineage)) != 0)
		return error_raise(err, ERR_CLUSTERS_UNRELATED);
	return partition->row.type < copy->type
		   ? error_raise(err, ERR_POLICY, "A user of hsm2m.medium",
			 hsm_type_name(partition->row.type), cluster_mode_name(partition->row.mode))
		   : 0;
}

/* One who is new here. */
static int check_new(const struct partition *partition, int64_t more, struct error *err)
{
	int rc = check_unguarded(partition, err);

	return rc != 0 ? rc : partition_check_user_room(partition, more, err);
}

int partition_check_user_insertable(const struct partition *partition, const struct user_copy *copy,
    int64_t more, struct error *err)
{
	int rc = check_origin(partition, copy, err);

	return rc != 0 ? rc : check_new(partition, more, err);
}

static int audit_copy(const struct partition *partition, const struct partition_session *session,
    const struct user_copy *copy, struct error *err)
{
	const struct audit_entry entry = {
	    .opcode = copy->row.role == ROLE_ADMIN ? AUDIT_CREATE_CO : AUDIT_CREATE_USER,
	    .username = copy->row.name,
	    .role = copy->row.role};

	return partition_audit(partition, session, &entry, err);
}

static int add_copy(struct partition *partition, const struct partition_session *session,
    const struct user_copy *copy, struct error *err)
{
	int rc = check_new(partition, 0, err);

	if (rc == 0)
		rc = store_user_add(partition->store, partition->row.id, &copy->row, err);
	return rc != 0 ? rc : audit_copy(partition, session, copy, err);
}

/* Handles the insertion of a user whom the HSM already has. */
static int confirm(const struct partition *partition, const struct partition_session *session,
    const struct user_copy *copy, struct error *err)
{
	bool is_everywhere = false;
	const int rc = gathering_is_everywhere(partition, copy->row.name, 0, &is_everywhere, err);

	return rc != 0 || is_everywhere ? rc : audit_copy(partition, session, copy, err);
}

static int refuse_other(
    const struct user_row *standing, const struct user_row *copy, struct error *err)
{
	int rc;

	if (same_attributes(standing, copy) && !guess_holds(GUESS_REPLICATE_OTHER_PASSWORD))
		return 0;
	rc = error_raise(err, ERR_USER_EXISTS);
	if (same_attributes(standing, copy))
		error_advise(err,
		    "The destination already has this user, and only the password hashes differ. "
		    "Even the same password has a different hash each time that it is set. If the "
		    "user can log in to the destination, you don't need to copy the user. "
		    "Otherwise, set the user's password there.");
	else
		error_advise(err,
		    "The destination has a user with this name, but with different properties, "
		    "such as the role or the signing key. Run 'localhsm compare' to see the "
		    "differences.");
	return rc;
}

int partition_user_insert(struct partition *partition, const struct partition_session *session,
    const struct user_copy *copy, bool *is_locked, struct error *err)
{
	struct user_row standing;
	bool found = false;
	int rc = partition_permit(partition, session, PERMIT_USER_INSERT, err);

	if (rc == 0)
		rc = check_origin(partition, copy, err);
	if (rc == 0)
		rc = store_user_get(
		    partition->store, partition->row.id, copy->row.name, &standing, &found, err);
	if (rc == 0 && found)
		rc = same_user(&standing, &copy->row)
			 ? confirm(partition, session, copy, err)
			 : refuse_other(&standing, &copy->row, err);
	else if (rc == 0)
		rc = add_copy(partition, session, copy, err);
	if (rc == 0)
		*is_locked = found && partition_user_is_locked(&standing);
	return rc;
}
