/* Parses the users, quorum values, and mutual TLS settings in cloudhsm-cli output. */
#include "lab/inventory-reader/private.h"

#include "base/error.h"
#include "json/json.h"
#include "localhsm/hsm-rules.h"

#include <strings.h>

static const char inconsistent[] = "inconsistent";

/*
 * Returns true if any entry in an array field has the given status. An example of such a field is
 * "mfa": [{"strategy": "token-sign", "status": "enabled"}].
 */
static bool has_status(const struct json *object, const char *member, const char *status)
{
	for (const struct json *at = reader_first_item(object, member); at; at = json_next(at)) {
		if (strcmp(json_text(at, "status"), status) == 0)
			return true;
	}
	return false;
}

struct listed_user *reader_find_user(const struct listed_cluster *cluster, const char *name)
{
	for (size_t i = 0; i < cluster->n_users; i++) {
		if (strcasecmp(cluster->users[i].name, name) == 0)
			return &cluster->users[i];
	}
	return NULL;
}

bool reader_copy_username(const char *name, char to[USERNAME_MAX + 1])
{
	struct error refusal = ERROR_INIT;

	return user_name_normalise(name, to, &refusal) == 0;
}

/*
 * Merges a second description of a user into 'known'. Returns true if the two descriptions agree.
 * The user ID is 0 unless the description came from listUsers.
 */
static bool merge_user(struct listed_user *known, const struct listed_user *user)
{
	if (known->id == 0) {
		known->id = user->id;
		known->fewest_failures = user->failures;
	}
	if (user->failures > known->failures)
		known->failures = user->failures;
	if (user->id != 0 && user->failures < known->fewest_failures)
		known->fewest_failures = user->failures;
	known->servers |= user->servers;
	known->is_locked = known->is_locked || user->is_locked;
	known->lock_differs = known->lock_differs || user->lock_differs;
	known->is_inconsistent = known->is_inconsistent || user->is_inconsistent;
	known->is_partial = known->is_partial || user->is_partial;
	known->mfa_differs = known->mfa_differs || user->mfa_differs;
	known->quorum_differs = known->quorum_differs || user->quorum_differs;
	return known->role == user->role && known->mfa == user->mfa &&
	       known->quorum == user->quorum && (user->id == 0 || user->id == known->id);
}

/*
 * Marks a user as inconsistent, because two HSMs reported different data for the user. This
 * indicates a problem in the cluster, not a damaged input file.
 */
static void record_hsm_conflict(struct saved_inventory *saved, const struct listed_cluster *cluster,
    struct listed_user *known, const struct listed_user *user)
{
	known->is_inconsistent = true;
	known->mfa_differs = known->mfa_differs || known->mfa != user->mfa;
	known->quorum_differs = known->quorum_differs || known->quorum != user->quorum;
	if (known->role != user->role)
		reader_add_text(saved, &cluster->evidence->mixed_role_users,
		    &cluster->evidence->n_mixed_role_users, known->name);
	reader_mark_cause(saved, GAP_PRESUMED);
}

void reader_add_user(struct saved_inventory *saved, struct listed_cluster *cluster,
    const char *name, const struct listed_user *user)
{
	struct listed_user *known = reader_find_user(cluster, name), named = *user;
	char what[READER_NAME_SIZE];

	reader_user_name(name, what);
	if (known) {
		const bool is_other_server =
		    known->servers != 0 && (user->servers & ~known->servers);

		if (merge_user(known, user))
			return;
		reader_gap(saved, cluster, what,
		    "the inventory files disagree about this user. localhsm used the user's "
		    "settings from the first file that it read");
		if (is_other_server)
			record_hsm_conflict(saved, cluster, known, user);
		else
			known->is_presumed = true;
	} else if (!reader_copy_username(name, named.name)) {
		reader_gap(
		    saved, cluster, what, "the user was ignored because the username is not valid");
	} else if (cluster->n_users == HSM_USERS_MAX) {
		reader_gap(saved, cluster, what,
		    "the user was ignored because an HSM can't have more than %d users",
		    HSM_USERS_MAX);
	} else {
		*POOL_ADD(&saved->pool, cluster->users, cluster->n_users) = named;
	}
}

static bool is_inconsistent(const struct json *user)
{
	return strcmp(json_text(user, "locked"), inconsistent) == 0 ||
	       strcmp(json_text(user, "cluster-coverage"), inconsistent) == 0;
}

static bool has_inconsistent_registration(const struct json *user)
{
	return has_status(user, "mfa", inconsistent) || has_status(user, "quorum", inconsistent);
}

static bool has_missing_fields(const struct json *user)
{
	return !json_member(user, "locked") || !json_member(user, "mfa");
}

static void note_user(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const struct json *object, const char *what)
{
	if (has_missing_fields(object))
		reader_note(saved, cluster, what,
		    "the 'user list' output is missing this user's 'locked' or 'mfa' field. By "
		    "default, localhsm assumes that a user is not locked and doesn't use MFA");
	if (is_inconsistent(object))
		reader_note(saved, cluster, what,
		    "the user is inconsistent across the real cluster's HSMs. In the twin, the "
		    "user exists on every HSM and is not locked");
	if (has_inconsistent_registration(object))
		reader_note(saved, cluster, what,
		    "the HSMs in the real cluster disagree about this user's MFA or quorum signing "
		    "key. In the twin, that signing key is not registered");
}

void reader_parse_user(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	const char *name = json_text(object, "username"), *role = json_text(object, "role");
	const struct listed_user user = {.role = user_role_from_name(role),
	    .is_locked = reader_is_true(object, "locked"),
	    .lock_differs = strcmp(json_text(object, "locked"), inconsistent) == 0,
	    .is_inconsistent = is_inconsistent(object) || has_inconsistent_registration(object),
	    .is_partial = strcmp(json_text(object, "cluster-coverage"), inconsistent) == 0,
	    .mfa_differs = has_status(object, "mfa", inconsistent),
	    .quorum_differs = has_status(object, "quorum", inconsistent),
	    .is_presumed = has_missing_fields(object),
	    .mfa = has_status(object, "mfa", "enabled"),
	    .quorum = has_status(object, "quorum", "enabled")};
	char what[READER_NAME_SIZE], kept[USERNAME_MAX + 1];

	reader_user_name(name, what);
	/*
	 * Skip the appliance user, which every HSM has built in. Its presence shows that the user
	 * list wasn't filtered.
	 */
	if (strcmp(role, user_role_name(ROLE_APPLIANCE_USER)) == 0) {
		cluster->evidence->has_users |= !cluster->evidence->users_are_truncated;
	} else if (user.role == ROLE_NONE && strcmp(role, inconsistent) != 0) {
		reader_gap(saved, cluster, what,
		    "this version of localhsm doesn't recognize the role %s", role);
	} else if (user.role == ROLE_NONE) {
		reader_gap_presumed(saved, cluster, what,
		    "the user has different roles on different HSMs, so 'user list' shows the role "
		    "as '%s'. The twin can't reproduce this inconsistency",
		    role);
		if (reader_copy_username(name, kept))
			reader_add_text(saved, &cluster->evidence->mixed_role_users,
			    &cluster->evidence->n_mixed_role_users, kept);
	} else {
		if (!reader_find_user(cluster, name))
			note_user(saved, cluster, object, what);
		reader_add_user(saved, cluster, name, &user);
	}
}

static bool has_anchor_reference(const struct listed_cluster *cluster, uint64_t reference)
{
	for (size_t i = 0; i < cluster->n_anchors; i++) {
		if (cluster->anchors[i].reference == reference)
			return true;
	}
	return false;
}

/* Inconsistent HSMs can use one reference for two certificates, which a twin can't reproduce. */
static unsigned choose_anchor_reference(
    struct saved_inventory *saved, const struct listed_cluster *cluster, const struct json *object)
{
	uint64_t listed = 0;
	unsigned unused = 1;

	if (reader_number(object, "certificate-reference", &listed) && listed > 0 &&
	    listed <= UINT8_MAX && !has_anchor_reference(cluster, listed))
		return (unsigned)listed;
	while (has_anchor_reference(cluster, unused))
		unused++;
	reader_note(saved, cluster, "a trust anchor",
	    "the trust anchor's certificate reference is missing, invalid, or also used by another "
	    "trust anchor, so the twin uses the reference 0x%02x",
	    unused);
	return unused;
}

void reader_parse_anchor(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	struct listed_anchor anchor = {
	    .certificate = pool_text(&saved->pool, json_text(object, "certificate")),
	    .is_inconsistent = strcmp(json_text(object, "cluster-coverage"), inconsistent) == 0};

	cluster->evidence->has_anchors |= !cluster->evidence->anchors_are_truncated;
	for (size_t i = 0; i < cluster->n_anchors; i++) {
		if (strcmp(cluster->anchors[i].certificate, anchor.certificate) == 0)
			return;
	}
	anchor.reference = choose_anchor_reference(saved, cluster, object);
	*POOL_ADD(&saved->pool, cluster->anchors, cluster->n_anchors) = anchor;
	if (anchor.is_inconsistent)
		reader_note(saved, cluster, "a trust anchor",
		    "the trust anchor is missing from some of the real cluster's HSMs. In the "
		    "twin, every HSM has the trust anchor");
}

void reader_parse_enforcement(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	const char *name = json_text(object, "mtls-enforcement-level");
	enum mtls_level level = MTLS_NONE;

	while (level < MTLS_INCONSISTENT && strcmp(name, mtls_level_name(level)) != 0)
		level++;
	if (strcmp(name, mtls_level_name(level)) != 0) {
		reader_gap(saved, cluster, "mutual TLS",
		    "this version of localhsm doesn't recognize the mutual TLS enforcement level "
		    "'%s'",
		    name);
	} else if (!cluster->has_mtls_level) {
		cluster->mtls_level = level;
		cluster->has_mtls_level = true;
	} else if (cluster->mtls_level != level) {
		reader_gap(saved, cluster, "mutual TLS",
		    "the inventory files disagree about the mutual TLS enforcement level, so "
		    "localhsm used the first value that it read");
	}
}

void reader_set_quorum(struct saved_inventory *saved, struct listed_cluster *cluster,
    enum quorum_service service, uint64_t value)
{
	const unsigned bit = 1U << service;

	if (value < QUORUM_OFF || value > QUORUM_MAX) {
		reader_gap(saved, cluster, quorum_service_name(service),
		    "the quorum value was ignored because it is outside the valid range");
		return;
	}
	if (!(cluster->evidence->quorum_services & bit))
		cluster->quorum[service] = (unsigned)value;
	else if (cluster->quorum[service] != value)
		reader_gap(saved, cluster, quorum_service_name(service),
		    "the inventory files disagree about this service's quorum value, so localhsm "
		    "used the first value that it read");
	cluster->evidence->quorum_services |= bit;
}

void reader_parse_quorum(
    struct saved_inventory *saved, struct listed_cluster *cluster, const struct json *object)
{
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		const char *name = quorum_service_name(service);
		uint64_t value = 0;

		if (json_member(object, name))
			reader_set_quorum(saved, cluster, service,
			    reader_number(object, name, &value) ? value : 0);
	}
}
