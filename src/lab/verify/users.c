/*
 * Users, and the policies of a cluster. What a backup carries must be there. What the plan lists
 * as lost is the operator's work: it is reported, and does not fail.
 */
#include "lab/verify/private.h"

#include <inttypes.h>
#include <string.h>

static bool shows(const struct verify_side *side, unsigned what)
{
	return side->cluster && inventory_shows(side->cluster, what);
}

static const struct inventory_user *find_listed(const struct verify_side *side, const char *name)
{
	return shows(side, SHOWN_USERS) ? inventory_user(side->cluster, name) : NULL;
}

static const struct planned_user *find_planned(const struct migration_plan *plan, const char *name)
{
	for (size_t i = 0; i < plan->n_users; i++) {
		if (strcmp(plan->users[i].name, name) == 0)
			return &plan->users[i];
	}
	return NULL;
}

static void add_difference(struct verification *verification, struct row *row, bool fails,
    const struct mismatch *difference)
{
	verify_add_difference(verification, row, difference);
	row->result = RESULT_DIFFERS;
	row->fails = row->fails || fails;
}

/* Returns whether the user has yet to register. */
static bool compare_registration(struct verification *verification, struct row *row, bool is_copied,
    const char *name, bool planned, bool listed)
{
	if (planned != listed && (planned || is_copied))
		add_difference(verification, row, is_copied,
		    &(struct mismatch){name, truth(planned), truth(listed)});
	return planned && !listed && !is_copied;
}

static bool compare_user(struct verification *verification, const struct planned_user *user,
    const struct inventory_user *copy, struct row *row)
{
	const struct inventory_user *original = find_listed(&verification->source, user->name);
	const bool is_copied = route_copies(user->route) || !route_moves(user->route);
	const char *role = user_role_name(copy->role);
	bool lacks_mfa, lacks_quorum;

	row->result = RESULT_SAME;
	if (strcmp(role, user->role) != 0)
		add_difference(
		    verification, row, true, &(struct mismatch){"role", user->role, role});
	if (copy->is_inconsistent)
		add_difference(verification, row, true,
		    &(struct mismatch){"coverage", "full", "inconsistent"});
	/* A plan does not say who was locked before. */
	if (copy->is_locked && !copy->lock_differs && original && !original->is_locked)
		add_difference(
		    verification, row, true, &(struct mismatch){"locked", "false", "true"});
	else if (copy->is_locked)
		row->detail = "The user is locked.";
	lacks_mfa = compare_registration(verification, row, is_copied, "mfa", user->mfa, copy->mfa);
	lacks_quorum = compare_registration(
	    verification, row, is_copied, "quorum", user->quorum, copy->quorum);
	if (lacks_mfa)
		verify_add_detail(
		    verification, row, "Set the second factor with 'user change-mfa token-sign'.");
	if (lacks_quorum)
		verify_add_detail(
		    verification, row, "Register with 'user change-quorum token-sign register'.");
	return lacks_mfa || lacks_quorum;
}

static bool must_arrive(const struct migration_plan *plan, const struct planned_user *user)
{
	return route_moves(user->route) || plan->kind == DESTINATION_IN_PLACE;
}

static void check_planned_users(struct verification *verification)
{
	const struct migration_plan *plan = &verification->plan;
	const struct verify_side *side = &verification->destination;
	size_t unregistered = 0, left = 0;

	for (size_t i = 0; i < plan->n_users; i++) {
		const struct planned_user *user = &plan->users[i];
		const struct inventory_user *copy = find_listed(side, user->name);
		struct row row = {.name = user->name,
		    .role = user->role,
		    .route = route_name(user->route),
		    .is_planned = true};

		if (!must_arrive(plan, user)) {
			left += !copy;
			continue;
		}
		if (copy) {
			unregistered += compare_user(verification, user, copy, &row);
		} else if (shows(side, SHOWN_USERS)) {
			row.result = RESULT_MISSING;
			row.fails = true;
		} else {
			row.result = RESULT_UNPROVED;
			row.detail = "No list has the users of the destination.";
		}
		verify_add_row(verification, &verification->users, &row);
	}
	if (unregistered > 0)
		verify_warn(verification, TOPIC_USERS,
		    "Second factors or quorum registrations are yet to be made for %zu %s. The "
		    "plan "
		    "lists them as lost.",
		    COUNTED(unregistered, "user"));
	if (left > 0)
		verify_warn(verification, TOPIC_USERS, "The plan leaves %zu %s on the source.",
		    COUNTED(left, "user"));
}

static void add_extra_users(struct verification *verification, const struct verify_side *side)
{
	const bool is_source = side == &verification->source;

	for (size_t i = 0; shows(side, SHOWN_USERS) && i < side->cluster->n_users; i++) {
		const struct inventory_user *user = &side->cluster->users[i];
		const struct planned_user *planned = find_planned(&verification->plan, user->name);
		struct row row = {
		    .name = user->name, .role = user_role_name(user->role), .result = RESULT_EXTRA};

		if (is_source ? planned || find_listed(&verification->destination, user->name)
			      : planned && must_arrive(&verification->plan, planned))
			continue;
		row.detail = is_source
				 ? "The source has this user, and the plan lacks it."
				 : "The destination has this user, and the plan does not put it "
				   "there.";
		if (user->is_inconsistent)
			verify_add_detail(verification, &row, "Its HSMs disagree about it.");
		verify_add_row(verification, &verification->users, &row);
	}
}

/* Returns whether there is anything to compare. */
static bool check_quorum(struct verification *verification, enum quorum_service service)
{
	const struct verify_side *from = &verification->source, *to = &verification->destination;
	const enum destination_kind kind = verification->plan.kind;
	const bool is_carried = kind == DESTINATION_NEW_CLONE || kind == DESTINATION_IN_PLACE;
	const char *name = quorum_service_name(service);
	uint64_t wanted = from->quorum[service], listed;

	if (shows(from, SHOWN_QUORUM) && from->cluster->quorum[service] > wanted)
		wanted = from->cluster->quorum[service];
	if (wanted == 0 || !shows(to, SHOWN_QUORUM))
		return false;
	listed = to->cluster->quorum[service];
	/* The plan lists as lost only what the destination lacked then. */
	if (listed < wanted)
		verify_add_finding(verification,
		    &(struct verify_finding){TOPIC_QUORUM,
			is_carried || listed < to->quorum[service],
			pool_format(&verification->pool,
			    "The quorum of the service %s is %" PRIu64
			    ", and the source's is %" PRIu64
			    ". Set it with 'quorum token-sign set-quorum-value --service %s "
			    "--value %" PRIu64 "'.",
			    name, listed, wanted, name, wanted)});
	return true;
}

static void check_mtls(struct verification *verification, bool is_carried)
{
	const struct verify_side *from = &verification->source, *to = &verification->destination;
	const char *lost = NULL;

	if (!shows(from, SHOWN_ANCHORS | SHOWN_MTLS) || !shows(to, SHOWN_ANCHORS | SHOWN_MTLS))
		verify_unchecked(
		    verification, "Mutual TLS: the lists do not show it for both sides.");
	else if (from->cluster->mtls_level == MTLS_CLUSTER &&
		 to->cluster->mtls_level != MTLS_CLUSTER)
		lost = "The source enforces mutual TLS, and the destination does not. Set it with "
		       "'cluster mtls set-enforcement'.";
	else if (from->cluster->n_anchors > to->cluster->n_anchors)
		lost =
		    "The destination has fewer trust anchors for mutual TLS than the source. Add "
		    "them with 'cluster mtls register-trust-anchor'.";
	if (lost)
		verify_add_finding(
		    verification, &(struct verify_finding){TOPIC_MTLS, is_carried, lost});
}

static void check_policies(struct verification *verification)
{
	bool is_checked = true;

	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++)
		is_checked = check_quorum(verification, service) && is_checked;
	if (!is_checked)
		verify_unchecked(verification,
		    "The quorum values of services: they are not known of both sides.");
	if (verification->plan.kind != DESTINATION_IN_PLACE)
		check_mtls(verification, verification->plan.kind == DESTINATION_NEW_CLONE);
}

void verify_check_users(struct verification *verification)
{
	if (verification->plan.kind == DESTINATION_KMS)
		return;
	check_planned_users(verification);
	add_extra_users(verification, &verification->source);
	add_extra_users(verification, &verification->destination);
	check_policies(verification);
}
