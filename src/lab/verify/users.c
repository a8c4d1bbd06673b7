/*
 * Users, and the policies of a cluster. What a backup carries must be on a clone, also on one that
 * is older than the plan. Elsewhere, what the plan lists as lost is reported, and does not fail.
 */
#include "lab/verify/private.h"

#include "localhsm/api-kms.h"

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

static void add_difference(struct verification *verification, struct row *row, bool fails,
    const struct mismatch *difference)
{
	verify_add_difference(verification, row, difference);
	row->result = RESULT_DIFFERS;
	row->end = fails ? END_FAILED : row->end;
}

/* Returns whether the user lacks it. */
static bool compare_registration(struct verification *verification, struct row *row, bool is_copied,
    const char *name, bool planned, bool listed)
{
	if (planned != listed && (planned || is_copied))
		add_difference(verification, row, is_copied,
		    &(struct mismatch){name, truth(planned), truth(listed)});
	return planned && !listed;
}

static bool compare_user(struct verification *verification, const struct planned_user *user,
    const struct inventory_user *copy, struct row *row)
{
	const struct inventory_user *original = find_listed(&verification->source, user->name);
	const bool is_copied = route_copies(user->route) || !route_moves(user->route) ||
			       (user->route == ROUTE_EXISTS && is_clone(&verification->plan));
	const char *role = user_role_name(copy->role);
	bool lacks_mfa, lacks_quorum;

	row->result = RESULT_SAME;
	row->end = END_MET;
	if (strcmp(role, user->role) != 0)
		add_difference(
		    verification, row, true, &(struct mismatch){"role", user->role, role});
	if (copy->is_inconsistent)
		add_difference(verification, row, true,
		    &(struct mismatch){"coverage", "full", "inconsistent"});
	if (copy->is_locked && !copy->lock_differs &&
	    (original ? !original->is_locked
		      : is_in_place(&verification->plan) && !user->may_be_locked))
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
	return (lacks_mfa || lacks_quorum) && !is_copied;
}

static bool must_arrive(const struct migration_plan *plan, const struct planned_user *user)
{
	return !user->is_waived && (route_moves(user->route) || is_in_place(plan));
}

static enum waiver find_waiver(const struct planned_user *user)
{
	if (user->is_waived)
		return WAIVER_USER;
	if (user->route != ROUTE_STAYS)
		return WAIVER_NONE;
	return strcmp(user->name, KMS_USER) == 0 ? WAIVER_FINAL : WAIVER_FILTER;
}

static void judge_left_user(const struct planned_user *user, bool is_there, struct row *row)
{
	static const char *const reasons[WAIVERS] = {
	    [WAIVER_NONE] =
		("The plan left the user undecided. Remove the cause, then plan and run "
		 "again. 'localhsm plan --leave-user' waives a user."),
	    [WAIVER_FILTER] = "No selected key needs the user.",
	    [WAIVER_USER] = "--leave-user waives the user.",
	    [WAIVER_FINAL] = "A key store of KMS can move only to a clone.",
	};

	row->is_planned = false;
	row->result = is_there ? RESULT_EXTRA : RESULT_MISSING;
	row->waiver = find_waiver(user);
	row->end = row->waiver == WAIVER_NONE ? END_GAP : END_WAIVED;
	row->detail = reasons[row->waiver];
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
			judge_left_user(user, copy != NULL, &row);
			left += !copy && row.end == END_WAIVED;
		} else if (copy) {
			unregistered += compare_user(verification, user, copy, &row);
		} else if (shows(side, SHOWN_USERS)) {
			row.result = RESULT_MISSING;
			row.end = END_FAILED;
		} else {
			row.result = RESULT_UNPROVED;
			row.detail = "No list has the users of the destination.";
		}
		verify_settle_user(verification, &row, row.end);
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

/* A user of the source whom the plan lacks, or has with another role. */
static void judge_new_user(
    struct verification *verification, const struct inventory_user *user, struct row *row)
{
	const struct inventory_user *copy = find_listed(&verification->destination, user->name);

	row->detail = "The source has this user, and the plan lacks it.";
	row->end = END_WAIVED;
	if (copy && copy->role == user->role && !copy->is_inconsistent) {
		row->end = END_MET;
		verify_add_detail(verification, row, "The destination has it, too.");
	} else if (strcmp(user->name, KMS_USER) == 0 && !is_clone(&verification->plan)) {
		row->waiver = WAIVER_FINAL;
	} else if (verification->request.allows_new_keys) {
		row->waiver = WAIVER_USER;
	} else {
		row->end = END_FAILED;
		verify_add_detail(
		    verification, row, "Plan and run again, or give --allow-new-keys.");
	}
	verify_settle_user(verification, row, row->end);
}

static bool is_known(const struct verification *verification, const struct verify_side *side,
    const struct inventory_user *user)
{
	const struct planned_user *planned = verify_find_user(&verification->plan, user->name);

	if (side == &verification->destination)
		return planned || find_listed(&verification->source, user->name);
	return planned && (user->role == ROLE_INCONSISTENT ||
			      strcmp(planned->role, user_role_name(user->role)) == 0);
}

static void add_extra_users(struct verification *verification, const struct verify_side *side)
{
	for (size_t i = 0; shows(side, SHOWN_USERS) && i < side->cluster->n_users; i++) {
		const struct inventory_user *user = &side->cluster->users[i];
		struct row row = {.name = user->name,
		    .role = user_role_name(user->role),
		    .result = RESULT_EXTRA,
		    .end = END_NONE,
		    .detail = "The destination has this user, and the plan does not put it there."};

		if (is_known(verification, side, user))
			continue;
		if (side == &verification->source)
			judge_new_user(verification, user, &row);
		if (user->is_inconsistent)
			verify_add_detail(verification, &row, "Its HSMs disagree about it.");
		verify_add_row(verification, &verification->users, &row);
	}
}

/* Returns whether there is anything to compare. */
static bool check_quorum(struct verification *verification, enum quorum_service service)
{
	const struct verify_side *from = &verification->source, *to = &verification->destination;
	const bool is_carried = is_clone(&verification->plan) || is_in_place(&verification->plan);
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
		check_mtls(verification, is_clone(&verification->plan));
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
