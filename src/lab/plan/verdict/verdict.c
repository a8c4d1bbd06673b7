/* What a plan means for people: method, attendance, losses, downtime and the way back. */
#include "lab/plan/private.h"

#include "localhsm/hsm-rules.h"
#include "localhsm/quorum.h"

#define MINUTES_PER_HSM 30 /* in place, by AWS's guide */

static enum route route_of(const struct plan *plan, const struct plan_user *user)
{
	return plan->decisions[user->decision].route;
}

static size_t count_users(const struct plan *plan, enum route route)
{
	size_t count = 0;

	for (size_t i = 0; i < plan->n_users; i++)
		count += route_of(plan, &plan->users[i]) == route;
	return count;
}

/* Method */

/* Why --to cluster makes no clone. */
static void note_no_clone(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	if (planner->request->is_unrelated)
		return;
	if (plan->source.mode != plan->destination.mode) {
		plan_note(planner, NOTE_METHOD, "It cannot be a clone: a backup keeps its mode.");
	} else if (estate_check_backup_copy(plan->source.region, plan->destination.region, NULL) !=
		   0) {
		plan_note(planner, NOTE_METHOD,
		    "It cannot be a clone: a backup stays in its partition of AWS.");
	} else if (!hsm_type_takes_backup(plan->destination.type, plan->source.type)) {
		plan_note(planner, NOTE_METHOD, "It cannot be a clone: its HSM type is older.");
	} else {
		plan_note(planner, NOTE_METHOD,
		    "It cannot be a clone while the source has 3DES keys, which this type "
		    "refuses.");
		planner->rests_on_des3 = true;
	}
}

static void note_method(struct planner *planner)
{
	static const char *const methods[] = {
	    [DESTINATION_CLONE] =
		"The destination is a clone, so whole keys and users are replicated.",
	    [DESTINATION_CLUSTER] = "The destination is no clone, so each key is wrapped.",
	    [DESTINATION_NEW_CLONE] = "A new cluster is restored from a fresh backup.",
	    [DESTINATION_NEW_CLUSTER] = "A new cluster is created, and each key is wrapped.",
	    [DESTINATION_IN_PLACE] = "AWS replaces one HSM after the other.",
	    [DESTINATION_KMS] = "Each key is wrapped, and imported into a KMS key of its own.",
	};
	const struct plan *plan = planner->plan;
	const bool names_zone =
	    !(plan->source.presumed & SHOWN_SUBNETS) && name_is_plain(plan->extra_hsm_zone);

	plan_note(planner, NOTE_METHOD, "%s", methods[plan->kind]);
	if (plan->kind == DESTINATION_IN_PLACE)
		plan_note(planner, NOTE_METHOD, "For a clone beside the source, give --region.");
	if (plan->kind == DESTINATION_NEW_CLONE)
		plan_note(planner, NOTE_METHOD,
		    "To cause it, the run adds an extra HSM to the source%s%s, and removes it. An "
		    "older backup (--backup-id) would bring back deleted users and keys.",
		    names_zone ? " in " : "", names_zone ? plan->extra_hsm_zone : "");
	if (plan->kind == DESTINATION_NEW_CLUSTER)
		note_no_clone(planner);
	if (plan->kind == DESTINATION_NEW_CLONE && planner->could_be_in_place)
		plan_note(planner, NOTE_METHOD, "It cannot be done in place: %s",
		    planner->in_place_refusal.text);
	if ((plan->kind == DESTINATION_NEW_CLONE || plan->kind == DESTINATION_IN_PLACE) &&
	    plan->n_keys < plan->total_keys)
		plan_note(planner, NOTE_METHOD, "This also moves the %zu %s outside the filter.",
		    COUNTED(plan->total_keys - plan->n_keys, "key"));
}

/* The destination */

static void note_new_destination(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	plan_note(planner, NOTE_DESTINATION, "It gets %zu HSMs%s.", plan->destination.n_hsms,
	    plan->source.presumed & SHOWN_HSMS ? "; how many the source has is presumed"
	    : plan->destination.n_hsms > plan->source.n_hsms
		? ", because clients use only keys that are on two"
		: ", like the source");
	if (plan->retention_days > 0)
		plan_note(planner, NOTE_DESTINATION, "Its backup retention is %u days.",
		    plan->retention_days);
	else
		plan_note(planner, NOTE_DESTINATION,
		    "Its backup retention is AWS's default, because the source's is unknown.");
	if (!plan_changes_region(plan))
		plan_note(planner, NOTE_DESTINATION,
		    "It is in the source's subnets, unless you give the run --subnet-ids.");
	if (plan->destination.is_dual_stack)
		plan_note(planner, NOTE_DESTINATION,
		    "Its network type is DUALSTACK, so its subnets need IPv6 addresses.");
	else if (!plan->destination.knows_network_type)
		plan_note(planner, NOTE_DESTINATION,
		    "It gets the source's network type, which the lists do not show.");
	if (plan->n_tags > 0)
		plan_note(planner, NOTE_DESTINATION, "It gets %zu %s of the source%s.",
		    COUNTED(plan->n_tags, "tag"),
		    planner->tally.tags_left > 0 ? ", and the run's own in the place of the last"
						 : "");
}

static void note_existing_destination(struct planner *planner)
{
	struct name_list users = NAME_LIST_INIT, keys = NAME_LIST_INIT;
	const struct plan *plan = planner->plan;

	for (size_t i = 0; i < plan->n_destination_users; i++)
		name_list_add(&users, plan->destination_users[i].name);
	for (size_t i = 0; i < plan->destination_keys.count; i++) {
		if (plan->destination_keys.rows[i].possible_copy == 0)
			name_list_add_key(&keys, &plan->destination_keys.rows[i]);
	}
	if (planner->tally.present > 0)
		plan_note(planner, NOTE_DESTINATION, "It has %zu of the keys already.",
		    planner->tally.present);
	if (users.count > 0)
		plan_note(planner, NOTE_DESTINATION, "It has %zu %s that the source lacks: %s.",
		    COUNTED(users.count, "user"), name_list_text(&users));
	if (keys.count > 0)
		plan_note(planner, NOTE_DESTINATION, "It has %zu %s that the source %s: %s.",
		    COUNTED(keys.count, "key"), plan->gaps > 0 ? "is not known to have" : "lacks",
		    name_list_text(&keys));
	if (users.count + keys.count > 0)
		plan_note(planner, NOTE_DESTINATION, "The run changes none of that.%s",
		    plan->kind == DESTINATION_CLONE ? " Check it: users and keys that were deleted "
						      "on the source return with an older backup."
						    : "");
}

static void note_split(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const struct plan_tally *tally = &planner->tally;
	const size_t left = plan->n_keys - plan->n_moving;

	if (!plan_is_unrelated(plan) || tally->left_by_split >= left || tally->indestructible > 0)
		return;
	if (tally->refused_by_clone == 0) {
		plan_note(planner, NOTE_SPLIT,
		    "A clone in %s mode would leave %zu %s behind instead of %zu. Plan it with "
		    "--to cluster.",
		    cluster_mode_name(plan->source.mode), COUNTED(tally->left_by_split, "key"),
		    left);
		return;
	}
	plan_note(planner, NOTE_SPLIT,
	    "A split would leave %zu %s behind instead of %zu: wrap or replace the 3DES keys "
	    "(%zu), delete them from the source, and clone the rest. Begin with --to cluster "
	    "--mode NON_FIPS --filter attr.key-type=des3.",
	    COUNTED(tally->left_by_split, "key"), left, tally->refused_by_clone);
	planner->rests_on_des3 = true;
}

/* Attendance */

static bool logs_in(const struct planner *planner UNUSED, const struct plan_user *user)
{
	return user->logs_in;
}

static bool approves(const struct planner *planner UNUSED, const struct plan_user *user)
{
	return user->approves;
}

/* A user whom the destination has already keeps what is registered there. */
static bool loses_registration(const struct planner *planner, const struct plan_user *user)
{
	const enum route route = route_of(planner->plan, user);
	const struct merged_user *there = plan_find_user(&planner->destination, user->name);

	if (route != ROUTE_CREATE && route != ROUTE_EXISTS)
		return false;
	return (user->mfa && !(there && there->row.mfa)) ||
	       (user->quorum && !(there && there->row.quorum));
}

/* "<before> alice, bob<after>", unless there are no such users. */
static void note_users(struct planner *planner, enum note_kind kind, const char *before,
    bool (*is_named)(const struct planner *, const struct plan_user *), const char *after)
{
	const struct plan *plan = planner->plan;
	struct name_list names = NAME_LIST_INIT;

	for (size_t i = 0; i < plan->n_users; i++) {
		if (is_named(planner, &plan->users[i]))
			name_list_add(&names, plan->users[i].name);
	}
	if (names.count > 0)
		plan_note(planner, kind, "%s %s%s", before, name_list_text(&names), after);
}

static void note_admins(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const bool replicates =
	    plan->by_route[ROUTE_REPLICATE] + count_users(plan, ROUTE_REPLICATE) > 0;
	const bool creates = count_users(plan, ROUTE_CREATE) > 0;
	const bool on_source = replicates || planner->tally.needs_trust > 0;
	const bool on_destination = replicates || creates ||
				    plan->kind == DESTINATION_NEW_CLUSTER ||
				    (plan->kind != DESTINATION_KMS && planner->tally.trusted > 0);

	if (on_source || on_destination)
		plan_note(planner, NOTE_PRESENT, "An admin of %s.",
		    !on_destination ? "the source"
		    : on_source     ? "each cluster"
				    : "the destination");
	if (creates &&
	    planner->destination.cluster.partitions->row.quorum[QUORUM_USER] >= QUORUM_MIN)
		plan_note(planner, NOTE_PRESENT,
		    "%u admins of the destination approve each new user.",
		    planner->destination.cluster.partitions->row.quorum[QUORUM_USER]);
}

static void note_present(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const size_t before = plan->n_notes;

	note_admins(planner);
	note_users(planner, NOTE_PRESENT, "Owners who log in:", logs_in, ".");
	note_users(planner, NOTE_PRESENT, "Approvers, for each key with a quorum:", approves, ".");
	if (plan->kind == DESTINATION_IN_PLACE)
		plan_note(planner, NOTE_PRESENT,
		    "Every crypto user logs in, so that the run can check all keys first. AWS does "
		    "not ask for that: see the run's --allow-missing-passwords.");
	if (plan->n_notes == before)
		plan_note(planner, NOTE_PRESENT, "Nobody has to log in%s.",
		    plan->n_moving > 0 ? ", except the owners to prove their keys" : "");
}

/* Losses */

static void note_lost_policies(struct planner *planner)
{
	const struct inventory *from = &planner->source.cluster,
			       *to = &planner->destination.cluster;

	for (enum quorum_service i = 0; i < QUORUM_VALUES; i++) {
		if (from->quorum[i] >= QUORUM_MIN && from->quorum[i] > to->quorum[i])
			plan_note(planner, NOTE_LOST, "The quorum of %u for the service %s.",
			    from->quorum[i], quorum_service_name(i));
	}
	if (planner->source.cluster.mtls_level == MTLS_CLUSTER &&
	    planner->destination.cluster.mtls_level != MTLS_CLUSTER)
		plan_note(
		    planner, NOTE_LOST, "The enforcement of mutual TLS, and its trust anchors.");
	else if (from->n_anchors > to->n_anchors)
		plan_note(planner, NOTE_LOST, "%zu %s for mutual TLS.",
		    COUNTED(from->n_anchors - to->n_anchors, "trust anchor"));
}

static void note_lost_in_cluster(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const struct plan_tally *tally = &planner->tally;
	const size_t created = count_users(plan, ROUTE_CREATE);

	if (hsm_type_takes_sdk3(plan->source.type) && !hsm_type_takes_sdk3(plan->destination.type))
		plan_note(planner, NOTE_LOST, "Access by Client SDK 3.");
	if (plan->kind == DESTINATION_NEW_CLONE)
		plan_note(planner, NOTE_LOST,
		    "Changes made after the backup, until they are replicated.");
	if (tally->remade > 0)
		plan_note(planner, NOTE_LOST,
		    "References, local and always-sensitive of %zu %s; reference PEM files must be "
		    "made again.",
		    COUNTED(tally->remade, "key"));
	if (tally->templates > 0)
		plan_note(planner, NOTE_LOST, "The templates of %zu %s.",
		    COUNTED(tally->templates, "key"));
	if (tally->trusted_templates > 0)
		plan_note(planner, NOTE_LOST,
		    "The unwrap template of %zu trusted %s: the run trusts the copy without it.",
		    COUNTED(tally->trusted_templates, "key"));
	else if (tally->trusted > 0 && plan->source.is_twin)
		plan_note(planner, NOTE_LOST,
		    "Any unwrap template of %zu trusted %s, which no list shows: the run trusts "
		    "the "
		    "copy without it.",
		    COUNTED(tally->trusted, "key"));
	if (tally->unlabelled > 0)
		plan_note(planner, NOTE_LOST,
		    "The empty label of %zu %s: the old reference becomes the label.",
		    COUNTED(tally->unlabelled, "key"));
	if (created > 0)
		plan_note(planner, NOTE_LOST, "The passwords of %zu %s: they are set anew.",
		    COUNTED(created, "user"));
	note_users(planner, NOTE_LOST, "Second factors and quorum registrations of",
	    loses_registration, ".");
	/* A clone does not get what was set after its backup. */
	if (plan_is_unrelated(plan) || plan->kind == DESTINATION_CLONE)
		note_lost_policies(planner);
}

static void note_lost_in_kms(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const struct plan_tally *tally = &planner->tally;

	if (plan->n_moving == 0)
		return;
	if (tally->symmetric > 0)
		plan_note(planner, NOTE_LOST,
		    "KMS cannot read the old ciphertexts of %zu AES %s: re-encrypt that data.",
		    COUNTED(tally->symmetric, "key"));
	plan_note(planner, NOTE_LOST,
	    "HSMs of your own, with their users, passwords, references and attributes.");
	if (tally->quorum > 0)
		plan_note(
		    planner, NOTE_LOST, "The quorum of %zu %s.", COUNTED(tally->quorum, "key"));
	if (tally->shared > 0)
		plan_note(
		    planner, NOTE_LOST, "The sharees of %zu %s.", COUNTED(tally->shared, "key"));
	if (tally->narrowed > 0)
		plan_note(planner, NOTE_LOST, "The second usage of %zu %s.",
		    COUNTED(tally->narrowed, "key"));
	if (tally->decrypting > 0)
		plan_note(planner, NOTE_LOST, "Decryption other than OAEP, for %zu RSA %s.",
		    COUNTED(tally->decrypting, "key"));
}

static void note_lost(struct planner *planner)
{
	plan_note_members(planner);
	if (planner->plan->kind == DESTINATION_KMS)
		note_lost_in_kms(planner);
	else
		note_lost_in_cluster(planner);
}

/* What the run's own guards cost. AWS asks for neither. */
static void note_guards(struct planner *planner)
{
	const bool is_in_place = planner->plan->kind == DESTINATION_IN_PLACE;

	if (is_in_place && plan_may_have_key_store(&planner->source))
		plan_note(planner, NOTE_DOWNTIME,
		    "The keys of a KMS key store cannot be used from before collect until after "
		    "the run, which wants the store disconnected, unless you give it "
		    "--allow-connected-key-store.");
	if (is_in_place)
		plan_note(planner, NOTE_DOWNTIME,
		    "From collect on, users and token keys must not change, unless you give the "
		    "run --allow-new-keys and --allow-warnings.");
	else
		plan_note(planner, NOTE_DOWNTIME,
		    "From collect until the cut-over, the source must get no new token keys. With "
		    "the run's --allow-new-keys, a second run must move them.");
}

static void note_downtime(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const enum destination_kind kind = plan->kind;

	if (kind == DESTINATION_IN_PLACE)
		plan_note(planner, NOTE_DOWNTIME,
		    "Users and token keys cannot change for about %zu minutes. Keys stay usable, "
		    "but operations can fail while AWS makes a backup.",
		    plan->source.n_hsms * MINUTES_PER_HSM);
	else if (kind == DESTINATION_KMS)
		plan_note(planner, NOTE_DOWNTIME,
		    "Keys stay usable on the source. Applications need new code that calls KMS.");
	else
		plan_note(planner, NOTE_DOWNTIME, "%s Clients restart with the new configuration.",
		    kind == DESTINATION_NEW_CLONE
			? "Operations on the source can fail while the backup is made."
			: "Keys stay usable on the source.");
	if ((kind == DESTINATION_CLONE || kind == DESTINATION_NEW_CLONE) &&
	    plan_may_have_key_store(&planner->source))
		plan_note(planner, NOTE_DOWNTIME,
		    "The keys of a KMS key store cannot be used while it moves to the clone.");
	note_guards(planner);
}

static void note_way_back(struct planner *planner)
{
	static const char keep_source[] = "The source keeps all its keys.";
	const struct plan *plan = planner->plan;

	if (plan->kind == DESTINATION_IN_PLACE)
		plan_note(planner, NOTE_WAY_BACK,
		    "A rollback within 24 hours of the start. After the migration it restores an "
		    "older backup: later changes are undone, and deleted users and keys return.");
	else if (plan->kind == DESTINATION_KMS)
		plan_note(planner, NOTE_WAY_BACK, "%s KMS exports none, so keep it, or a backup.",
		    keep_source);
	else
		plan_note(planner, NOTE_WAY_BACK,
		    "%s Keys made on the destination must be %s back.", keep_source,
		    plan_is_unrelated(plan) ? "wrapped" : "replicated");
	if ((plan->kind == DESTINATION_CLONE || plan->kind == DESTINATION_NEW_CLONE) &&
	    plan->source.type == HSM_TYPE_HSM1_MEDIUM &&
	    plan->destination.type != plan->source.type)
		plan_note(
		    planner, NOTE_WAY_BACK, "Users cannot be replicated back to hsm1.medium.");
}

void plan_write_verdict(struct planner *planner)
{
	note_method(planner);
	if (plan_makes_cluster(planner->plan))
		note_new_destination(planner);
	else
		note_existing_destination(planner);
	plan_note_first(planner);
	plan_note_findings(planner);
	note_split(planner);
	note_present(planner);
	note_lost(planner);
	note_downtime(planner);
	note_way_back(planner);
	plan_note_doubts(planner);
	plan_note_cut_over(planner);
}
