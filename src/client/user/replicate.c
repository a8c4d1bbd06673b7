/* Copying a user between clusters that are clones of each other. */
#include "client/private.h"

#include "base/guess.h"

#include <stdio.h>
#include <string.h>

/* The user as every HSM of the source holds it. */
struct extraction {
	const char *name;
	enum user_role role;
	struct user_copy copy;
	size_t holders;
	bool passwords_differ;
};

static int extract_link(struct hsm_link *link, struct extraction *extraction, struct error *err)
{
	struct error answer = ERROR_INIT;
	struct user_copy copy;
	int rc = partition_user_extract(
	    &link->partition, &link->session, extraction->name, extraction->role, &copy, &answer);

	if (rc == ERR_USER_UNKNOWN)
		return 0;
	if (rc) {
		*err = answer;
	} else if (extraction->holders++ == 0) {
		extraction->copy = copy;
	} else if (!partition_user_consistent(&extraction->copy, &copy)) {
		rc = error_raise(err, ERR_USER_INCONSISTENT);
	} else if (!partition_user_equal(&extraction->copy, &copy)) {
		extraction->passwords_differ = true;
	}
	secret_wipe(&copy, sizeof(copy));
	return rc;
}

static int extract_before(struct connection *source, struct fan_out *fan_out, struct error *err)
{
	struct extraction *extraction = fan_out->context;
	uint32_t odd = 0; /* the HSMs that lack the user, or differ from the first that does not */
	int rc = 0;

	extraction->holders = 0;
	for (size_t i = 0; !rc && i < source->n_links; i++) {
		const size_t before = extraction->holders;

		if (source->links[i].session.role != ROLE_NONE)
			rc = extract_link(&source->links[i], extraction, err);
		odd |= rc || extraction->holders == before ? LINK_BIT(i) : 0;
	}
	if (!rc && !extraction->holders)
		rc = error_raise(
		    err, connection_first_login(source) ? ERR_USER_UNKNOWN : ERR_ADMIN_REQUIRED);
	else if (!rc && extraction->holders < source->n_hsms)
		rc = error_raise(err, ERR_USER_INCONSISTENT);
	if ((rc == ERR_USER_INCONSISTENT || rc == ERR_USER_UNKNOWN) && source->n_absent > 0) {
		advise_absent_hsm(source, err);
		if (rc == ERR_USER_UNKNOWN)
			error_add_hint(err, " The user isn't on any other HSM, so also check the name and role.");
	} else if (rc == ERR_USER_INCONSISTENT) {
		error_advise(err, "The user %s is missing or different on %s. ", extraction->name,
		    connection_name_hsms(source, odd).list);
		error_add_hint(err, error_hint(ERR_USER_INCONSISTENT));
	}
	return rc;
}

static int extract_each(struct hsm_link *link, void *context, struct error *err)
{
	const struct extraction *extraction = context;

	return partition_user_extracted(&link->partition, &link->session, &extraction->copy, err);
}

/* A write, though no user changes: that one has left is written down. */
static int extract(struct connection *source, struct extraction *extraction, struct error *err)
{
	struct fan_out fan_out = {.before = extract_before,
	    .each = extract_each,
	    .context = extraction,
	    .durability = STORE_NO_FLUSH};

	return connection_fan_out(source, &fan_out, err);
}

/* What the HSMs of the destination answered. */
struct insertion {
	const struct user_copy *copy;
	size_t refused, locked;
	enum error_code reason; /* one that holds for the whole cluster; ERR_OK: none */
	struct error first;
	char hsm_id[RESOURCE_ID_MAX + 1]; /* who answered so */
};

static bool is_of_the_cluster(int rc)
{
	return rc == ERR_CLUSTERS_UNRELATED || rc == ERR_QUORUM_REQUIRED || rc == ERR_LIMITED_WRITE;
}

static int insert_each(struct hsm_link *link, void *context, struct error *err)
{
	struct insertion *insertion = context;
	bool is_locked = false;
	int rc = partition_user_insert(
	    &link->partition, &link->session, insertion->copy, &is_locked, err);

	if (rc && insertion->refused++ == 0) {
		insertion->first = *err;
		memcpy(insertion->hsm_id, link->hsm.hsm_id, sizeof(insertion->hsm_id));
	}
	insertion->locked += is_locked;
	if (is_of_the_cluster(rc) && insertion->reason == ERR_OK)
		insertion->reason = (enum error_code)rc;
	return rc;
}

/* If the destination accepts no copy of the user, suggests creating the user there instead. */
static void advise_creation(const char *cluster_id, const struct user_row *user, struct error *err)
{
	if (err->code == ERR_QUORUM_REQUIRED)
		error_advise(err,
		    "This command has no --approval option, so create the user instead. In an "
		    "interactive session, log in to the destination cluster as an admin, and run "
		    "'quorum token-sign generate --service user --token <FILE> --cluster-id %s'. "
		    "Suspend the session with Ctrl-Z, and sign the token with 'localhsm approve "
		    "<FILE>'. Then resume the session with fg, and run 'user create --username %s "
		    "--role %s --approval <FILE> --cluster-id %s'.",
		    cluster_id, user->name, user_role_name(user->role), cluster_id);
	else if (err->code == ERR_POLICY)
		error_advise(err,
		    "If the destination cluster doesn't have this user, create the user with "
		    "'{cli}user create --username %s --role %s --cluster-id %s'.",
		    user->name, user_role_name(user->role), cluster_id);
}

static int tell(const char *cluster_id, struct insertion *insertion, const struct fan_out *fan_out,
    struct error *err)
{
	const size_t asked = fan_out->asked;
	char refused[24], connections[24];

	if (insertion->reason != ERR_OK) {
		error_raise(err, insertion->reason);
		advise_creation(cluster_id, &insertion->copy->row, err);
		return (int)err->code;
	}
	advise_creation(cluster_id, &insertion->copy->row, &insertion->first);
	snprintf(refused, sizeof(refused), "%zu", asked - fan_out->accepted);
	snprintf(connections, sizeof(connections), "%zu", asked);
	error_raise(err, ERR_USER_REPLICATE_FAILED, refused, connections);
	client_advise_refusal(&insertion->first, insertion->hsm_id, err);
	return (int)err->code;
}

static int insert(struct connection *destination, const struct user_copy *copy,
    struct user_view *user, struct error *err)
{
	struct insertion insertion = {.copy = copy};
	struct fan_out fan_out = {.kind = "user-replicate",
	    .subject = copy->row.name,
	    .each = insert_each,
	    .context = &insertion,
	    .keep_partial = true,
	    .failed_on_some = destination->single.address ? ERR_OK : ERR_USER_REPLICATE_FAILED};
	int rc = connection_fan_out(destination, &fan_out, err);

	/* The refusal of a single HSM needs no summary. */
	if (rc && destination->single.address)
		return rc;
	if (rc && insertion.refused && (fan_out.committed || !fan_out.accepted) &&
	    !error_is_fault((enum error_code)rc))
		rc = tell(connection_cluster_id(destination), &insertion, &fan_out, err);
	if (rc)
		return rc;
	user_view_of(&copy->row, fan_out.accepted == destination->n_hsms, user);
	if (insertion.locked)
		user->locked =
		    insertion.locked == fan_out.accepted ? USER_LOCKED : USER_LOCK_INCONSISTENT;
	return 0;
}

static void warn_of_passwords(struct connection *source, const char *name)
{
	struct bytes text = BYTES_INIT;

	bytes_append_format(&text,
	    "The source cluster's HSMs might have different passwords for user %s. The password "
	    "was copied from %s. To make the passwords consistent, run 'user change-password' on "
	    "both clusters.",
	    name, source->links[0].hsm.hsm_id);
	connection_warn(source, &text);
}

int user_replicate(struct connection *source, struct connection *destination, const char *username,
    enum user_role role, struct user_view *user, struct error *err)
{
	char name[USERNAME_MAX + 1];
	struct extraction extraction = {.name = name, .role = role};
	int rc = connection_stored_name(source, username, name, err);

	if (!rc && connection_is_same(source, destination))
		rc = error_raise(err, ERR_CLUSTERS_SAME);
	if (!rc)
		rc = extract(source, &extraction, err);
	/* What counts here is where the password was wrong. */
	extraction.copy.row.failures = 0;
	if (!rc && extraction.passwords_differ && !guess_holds(GUESS_REPLICATE_FIRST_PASSWORD))
		rc = error_raise(err, ERR_USER_INCONSISTENT);
	if (!rc)
		rc = insert(destination, &extraction.copy, user, err);
	if (rc == 0 && extraction.passwords_differ)
		warn_of_passwords(source, name);
	secret_wipe(&extraction, sizeof(extraction));
	return rc;
}
