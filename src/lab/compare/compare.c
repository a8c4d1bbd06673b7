/* Comparing two clusters: which they are, their quorum values, and the list of what is found. */
#include "lab/compare/private.h"

#include "base/error.h"
#include "lab/check.h"
#include "localhsm/estate.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/quorum.h"
#include "store/store.h"

#include <stdio.h>
#include <string.h>

const char *difference_kind_name(enum difference_kind kind)
{
	static const char *const names[] = {
	    [DIFFERENCE_QUORUM_VALUE] = "quorum-value",
	    [DIFFERENCE_USER_COVERAGE] = "user-coverage",
	    [DIFFERENCE_USER] = "user",
	    [DIFFERENCE_ROLE] = "role",
	    [DIFFERENCE_LOCKED] = "locked",
	    [DIFFERENCE_PASSWORD] = "password",
	    [DIFFERENCE_MFA] = "mfa",
	    [DIFFERENCE_QUORUM] = "quorum",
	    [DIFFERENCE_KEY] = "key",
	    [DIFFERENCE_MATERIAL] = "material",
	    [DIFFERENCE_OWNER] = "owner",
	    [DIFFERENCE_ATTRIBUTE] = "attribute",
	    [DIFFERENCE_SHAREE] = "sharee",
	    [DIFFERENCE_KEY_QUORUM_VALUE] = "key-quorum-value",
	    [DIFFERENCE_KEY_COVERAGE] = "key-coverage",
	    [DIFFERENCE_TRUST_ANCHOR] = "trust-anchor",
	    [DIFFERENCE_MTLS] = "mtls",
	    [DIFFERENCE_UNKNOWN] = "unknown",
	};

	return names[kind];
}

/* The list */

void comparison_done(struct comparison *comparison)
{
	pool_done(&comparison->pool);
	memset(comparison, 0, sizeof(*comparison));
}

/* While a cluster is migrated, its HSMs refuse all that a command here could do. */
static bool is_limited(const struct compared_cluster *side)
{
	for (size_t i = 0; i < side->cluster.n_partitions; i++) {
		if (side->cluster.partitions[i].row.limited_write)
			return true;
	}
	return false;
}

/* Replicating takes both sides: what is on one HSM less may not be read, either. */
static const struct inventory_hsm *find_faulty(
    const struct compare *compare, enum fix fix, enum side changed)
{
	bool takes_both = compare_fix_replicates(fix);
	const struct inventory_hsm *faulty = NULL;

	for (enum side side = SIDE_SOURCE; !faulty && side < SIDES; side++) {
		if (takes_both || side == changed)
			faulty = inventory_faulty_hsm(&compare->sides[side].cluster);
	}
	return faulty;
}

/* Why no command would do as things are, whatever it is; NULL where one does. */
static const char *ask_clusters(const struct compare *compare, enum fix fix, bool changes_source)
{
	const enum side changed = changes_source ? SIDE_SOURCE : SIDE_DESTINATION;
	const struct inventory_hsm *faulty = find_faulty(compare, fix, changed);
	const char *doubt = compare_doubt_fix(compare, fix);

	if (doubt)
		return doubt;
	if (is_limited(&compare->sides[changed]))
		return error_text(ERR_LIMITED_WRITE);
	if (!faulty)
		return NULL;
	return pool_format(&compare->found->pool,
	    "This difference can be fixed only while every HSM is working. A simulated failure is active on HSM %s. To see the failure, run 'localhsm fault list'",
	    faulty->hsm_id);
}

/* Admins replicate keys and make them trusted; the rest is for the owner of the key. */
static bool is_for_owner(const struct difference *difference)
{
	return difference->fix == FIX_KEY_DELETE || difference->fix == FIX_KEY_SHARE ||
	       difference->fix == FIX_KEY_UNSHARE ||
	       (difference->fix == FIX_KEY_SET_ATTRIBUTE &&
		   strcmp(difference->member, key_attribute_name(ATTR_TRUSTED)) != 0);
}

/* Returns the quorum service that must approve one command of a repair, or NULL. */
static const char *find_approval(const struct compared_cluster *side,
    const struct difference *difference, const struct later_fix *step)
{
	const enum quorum_service service =
	    step->fix == FIX_SET_QUORUM_VALUE ? QUORUM_QUORUM : QUORUM_USER;

	/* These commands have no --approval option. */
	if (step->fix == FIX_KEY_DELETE || compare_fix_replicates(step->fix))
		return NULL;
	if (step->owner)
		return difference->has_key_quorum ? quorum_service_name(QUORUM_KEY_MANAGEMENT) : NULL;
	/* Admins need no approval to mark a key as trusted. */
	if (step->fix == FIX_KEY_SET_ATTRIBUTE)
		return NULL;
	return side->quorum[service] >= QUORUM_MIN ? quorum_service_name(service) : NULL;
}

static void add_prerequisites(struct compare *compare, struct difference *difference)
{
	struct repair_prerequisites *all =
	    pool_array(&compare->found->pool, difference->n_later + 1, sizeof(*all));

	for (size_t i = 0; all && i <= difference->n_later; i++) {
		const struct later_fix step = compare_step(difference, i);
		const struct compared_cluster *side =
		    &compare->sides[step.changes_source ? SIDE_SOURCE : SIDE_DESTINATION];

		all[i] = check_find_prerequisites(
		    &side->cluster, step.owner, find_approval(side, difference, &step));
		/* Replication logs in to both clusters. */
		for (enum side j = SIDE_SOURCE; compare_fix_replicates(step.fix) && j < SIDES; j++)
			all[i].needs_session |=
			    check_find_prerequisites(&compare->sides[j].cluster, NULL, NULL).needs_session;
	}
	difference->prerequisites = all;
}

void compare_add(struct compare *compare, const struct difference *difference)
{
	struct comparison *found = compare->found;
	struct pool *pool = &found->pool;
	struct difference *added = POOL_ADD(pool, found->differences, found->count);
	const bool has_reason = !compare->is_apart || difference->kind == DIFFERENCE_UNKNOWN;
	const char *refusal = NULL;

	if (!compare->is_apart && difference->fix != FIX_NONE)
		refusal = ask_clusters(compare, difference->fix, difference->changes_source);
	/* A repair is suggested only as a whole, so that nothing is deleted that can't be replaced. */
	for (size_t i = 0; !compare->is_apart && !refusal && i < difference->n_later; i++)
		refusal = ask_clusters(compare, difference->later[i].fix, difference->later[i].changes_source);
	*added = *difference;
	added->name = pool_text(pool, difference->name);
	added->label = pool_text(pool, difference->label);
	added->member = pool_text(pool, difference->member);
	added->source = pool_text(pool, difference->source);
	added->destination = pool_text(pool, difference->destination);
	added->destination_reference = pool_text(pool, difference->destination_reference);
	added->fix = refusal || compare->is_apart ? FIX_NONE : difference->fix;
	added->owner = is_for_owner(added) ? pool_text(pool, difference->owner) : NULL;
	added->reason = refusal ? refusal : pool_text(pool, has_reason ? difference->reason : NULL);
	if (refusal || compare->is_apart) {
		added->n_later = 0;
		added->explanation = NULL;
	}
	if (added->fix != FIX_NONE || added->n_later > 0)
		add_prerequisites(compare, added);
}

/* Quorum values */

/* An hsm1.medium has no such service, and lacks nothing for it. */
static bool has_service(const struct compare *compare, enum quorum_service service)
{
	return hsm_type_has_quorum(compare->sides[SIDE_SOURCE].cluster.type, service) &&
	       hsm_type_has_quorum(compare->sides[SIDE_DESTINATION].cluster.type, service);
}

/* Admins of the destination who can approve, as it is. */
static unsigned count_approvers(const struct compare *compare)
{
	const struct merged_users *merged = &compare->sides[SIDE_DESTINATION].cluster.merged_users;
	unsigned count = 0;

	for (size_t i = 0; i < merged->count; i++) {
		const struct merged_user *user = &merged->users[i];

		count += partition_user_approves(&user->row) && user->other_role == ROLE_NONE &&
			 !user->registration_differs &&
			 !compare_is_disputed(compare, SIDE_DESTINATION, user->row.name) &&
			 user->holders == compare->sides[SIDE_DESTINATION].cluster.n_partitions;
	}
	return count;
}

/* There must be enough who can approve, and nothing to come that would then take approvals. */
static const char *refuse_value(
    const struct compare *compare, enum quorum_service service, bool is_raised)
{
	const unsigned *source = compare->sides[SIDE_SOURCE].cluster.quorum;
	const unsigned value = source[service];

	if (service != QUORUM_CLUSTER && source[QUORUM_QUORUM] >= QUORUM_MIN &&
	    source[QUORUM_USER] > source[QUORUM_QUORUM])
		return "The source's quorum value for the 'user' service exceeds its value for the 'quorum' service, which the destination would reject. First raise the source's value for the 'quorum' service";
	if (is_raised && compare->has_more)
		return "Raise quorum values last, because a quorum depends on the admins and can make further changes require approval. First fix the differences between the clusters' users";
	if (value < QUORUM_MIN ||
	    value <= (is_raised ? compare->approvers : count_approvers(compare)))
		return NULL;
	return "The destination doesn't have enough admins with registered signing keys to meet this quorum value. First ask more admins to register a signing key";
}

static void compare_quorum_value(
    struct compare *compare, enum quorum_service service, bool is_raised)
{
	unsigned a = compare->sides[SIDE_SOURCE].cluster.quorum[service];
	unsigned b = compare->sides[SIDE_DESTINATION].cluster.quorum[service];
	const char *reason = refuse_value(compare, service, is_raised);
	char texts[SIDES][12];
	const struct difference difference = {
	    .kind = DIFFERENCE_QUORUM_VALUE,
	    .name = quorum_service_name(service),
	    .source = texts[SIDE_SOURCE],
	    .destination = texts[SIDE_DESTINATION],
	    .fix = reason ? FIX_NONE : FIX_SET_QUORUM_VALUE,
	    .reason = reason,
	};

	if (a == b || (a > b) != is_raised || !has_service(compare, service) ||
	    !compare_knows(compare, SHOWN_QUORUM))
		return;
	(void)snprintf(texts[SIDE_SOURCE], sizeof(texts[SIDE_SOURCE]), "%u", a);
	(void)snprintf(texts[SIDE_DESTINATION], sizeof(texts[SIDE_DESTINATION]), "%u", b);
	compare_add(compare, &difference);
	if (!reason)
		compare->sides[SIDE_DESTINATION].quorum[service] = a;
}

/*
 * While the service quorum is on, each value takes approvals, so it is lowered first and raised
 * last. The order is the other one if that would put the value of user above it in between.
 */
static bool changes_quorum_first(const struct compare *compare, bool is_raised)
{
	const unsigned *low =
	    compare->sides[is_raised ? SIDE_DESTINATION : SIDE_SOURCE].cluster.quorum;
	const unsigned *high =
	    compare->sides[is_raised ? SIDE_SOURCE : SIDE_DESTINATION].cluster.quorum;
	bool is_reversed =
	    low[QUORUM_QUORUM] >= QUORUM_MIN && high[QUORUM_USER] > low[QUORUM_QUORUM];

	return is_raised ? is_reversed : !is_reversed;
}

static void compare_quorum_values(struct compare *compare, bool is_raised)
{
	bool is_first = changes_quorum_first(compare, is_raised);

	if (is_first)
		compare_quorum_value(compare, QUORUM_QUORUM, is_raised);
	for (enum quorum_service i = 0; i < QUORUM_VALUES; i++) {
		if (i != QUORUM_QUORUM)
			compare_quorum_value(compare, i, is_raised);
	}
	if (!is_first)
		compare_quorum_value(compare, QUORUM_QUORUM, is_raised);
}

/* A cluster's value is the highest on its HSMs, so equal values can hide an HSM with a lower one.
 */
static void compare_quorum_per_hsm(struct compare *compare, enum quorum_service service)
{
	const struct inventory *a = &compare->sides[SIDE_SOURCE].cluster;
	const struct inventory *b = &compare->sides[SIDE_DESTINATION].cluster;
	char value[12];
	const struct difference difference = {
	    .kind = DIFFERENCE_QUORUM_VALUE,
	    .name = quorum_service_name(service),
	    .source = a->quorum_lower_on[service] ? "inconsistent" : value,
	    .destination = b->quorum_lower_on[service] ? "inconsistent" : value,
	    .reason =
		"Some HSMs have a lower quorum value for this service. Run 'localhsm check' to "
		"see how to repair the cluster",
	};

	(void)snprintf(value, sizeof(value), "%u", a->quorum[service]);
	if (a->quorum[service] == b->quorum[service] &&
	    (a->quorum_lower_on[service] | b->quorum_lower_on[service]) != 0)
		compare_add(compare, &difference);
}

static int compare_all(struct compare *compare, struct error *err)
{
	int rc;

	compare->clones = inventory_are_clones(
	    &compare->sides[SIDE_SOURCE].cluster, &compare->sides[SIDE_DESTINATION].cluster);
	compare->found->clones = compare->clones;
	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		memcpy(compare->sides[i].quorum, compare->sides[i].cluster.quorum,
		    sizeof(compare->sides[i].quorum));
	compare_count_missing_users(compare);
	rc = compare_open_keys(compare, err);
	if (rc == 0)
		rc = compare_read_deletions(compare, err);
	/* Each twin hashes its own passwords, and a clone of it has those. */
	compare->has_passwords =
	    compare->clones && !(compare->by_lists && compare->facts[SIDE_SOURCE].count > 1);
	compare->found->has_passwords = compare->has_passwords;
	compare->found->by_lists = compare->by_lists;
	if (rc != 0)
		return rc;
	compare_tell_gaps(compare);
	compare_quorum_values(compare, false);
	rc = compare_users(compare, false, err);
	if (rc == 0)
		rc = compare_keys(compare, err);
	if (rc == 0)
		rc = compare_users(compare, true, err);
	if (rc == 0)
		compare_mtls(compare);
	compare_quorum_values(compare, true);
	for (enum quorum_service i = 0; i < QUORUM_VALUES; i++)
		compare_quorum_per_hsm(compare, i);
	return rc == 0 ? pool_check(&compare->found->pool, err) : rc;
}

int compare_clusters(struct estate *estate, const struct compare_request *request,
    struct comparison *comparison, struct error *err)
{
	struct estate *source_estate = request->source_estate ? request->source_estate : estate;
	struct store *store = estate_store(estate), *source = estate_store(source_estate);
	struct compare compare = {
	    .store = store,
	    .is_apart = source != store,
	    .found = comparison,
	    .deletes_last_copies = request->deletes_last_copies,
	    .sides = {{.takes_one_hsm = request->source_takes_one_hsm},
		{.takes_one_hsm = request->destination_takes_one_hsm}},
	};
	int rc;

	memset(comparison, 0, sizeof(*comparison));
	if (!compare.is_apart && strcmp(request->source_id, request->destination_id) == 0)
		return error_raisef(
		    err, ERR_LAB, "Cluster %s can't be compared with itself", request->source_id);
	rc = store_begin_read(store, err);
	if (rc == 0 && compare.is_apart)
		rc = store_begin_read(source, err);
	if (rc == 0)
		rc = inventory_open_active(&compare.pool, source_estate, request->source_id,
		    "compared", compare.is_apart, &compare.sides[SIDE_SOURCE].cluster, err);
	if (rc == 0)
		rc = inventory_open_active(&compare.pool, estate, request->destination_id,
		    "compared", false, &compare.sides[SIDE_DESTINATION].cluster, err);
	for (enum side i = SIDE_SOURCE; rc == 0 && i < SIDES; i++)
		rc = inventory_read_settings(
		    &compare.sides[i].cluster, i == SIDE_SOURCE ? source_estate : estate, NULL, err);
	if (rc == 0)
		rc = compare_all(&compare, err);
	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		inventory_done(&compare.sides[i].cluster);
	pool_done(&compare.pool);
	store_end_read(source);
	store_end_read(store);
	if (rc != 0)
		comparison_done(comparison);
	return rc;
}
