/*
 * Determines which 'localhsm check' findings will still apply after the migration, and which types
 * of destination would resolve them.
 */
#include "lab/plan/private.h"

#include "base/array.h"
#include "base/bytes.h"

#include <stdlib.h>
#include <string.h>

/*
 * The part of a cluster that a finding is about. The scope determines whether the destination
 * inherits the finding.
 */
enum finding_scope {
	SCOPE_HSMS, /* Problems with the health of the cluster's HSMs or with its backups. */
	SCOPE_INCONSISTENCY, /* Inconsistencies between the cluster's HSMs. */
	/* Problems with the Availability Zones, the number of HSMs, or the backup settings. */
	SCOPE_SETTINGS,
	SCOPE_HSM_TYPE,
	/* Problems with the cluster certificate, which all clones of a cluster share. */
	SCOPE_CERTIFICATE,
	/*
	 * Problems with policies, lockouts, and similar state. A new cluster inherits these
	 * problems only if it is restored from a backup.
	 */
	SCOPE_CONTENTS,
	SCOPE_KEY_COUNT,
	/* Problems with users. They persist even if the users are re-created on another cluster. */
	SCOPE_USERS,
	/*
	 * Problems with an individual key. They persist even if the key is wrapped and copied to
	 * another cluster.
	 */
	SCOPE_KEY,
	/*
	 * Problems with a KMS custom key store, which keeps using the source cluster after the
	 * migration.
	 */
	SCOPE_KEY_STORE,
	/* Problems that the destination cluster already has before the migration. */
	SCOPE_DESTINATION,
	/* Problems with incomplete input data. The migration plan reports these separately. */
	SCOPE_INVENTORY,
	SCOPES
};

/*
 * Returns the scope of a rule's findings. The switch has no default case, so that the compiler
 * warns if a new rule is missing.
 */
static enum finding_scope scope_of(enum rule_id rule)
{
	switch (rule) {
	case RULE_NOT_READY:
	case RULE_NO_HSM:
	case RULE_UNREACHABLE:
	case RULE_HSM_FAULT:
	case RULE_KEY_AVAILABILITY:
	case RULE_ONE_HSM:
	case RULE_DEGRADED:
	case RULE_NO_BACKUP:
	case RULE_BACKUP_AGE:
	case RULE_BACKUP_COPY_AGE:
		return SCOPE_HSMS;
	case RULE_INCONSISTENT_USER:
	case RULE_INCONSISTENT_PASSWORD:
	case RULE_INCONSISTENT_POLICY:
	case RULE_INCONSISTENT_KEY:
	case RULE_ADMIN_PASSWORD:
	case RULE_KEY_UNUSABLE:
		return SCOPE_INCONSISTENCY;
	case RULE_TWO_HSMS:
	case RULE_ONE_ZONE:
	case RULE_BACKUP_RETENTION:
	case RULE_BACKUP_COPY:
		return SCOPE_SETTINGS;
	case RULE_OLD_HSM_TYPE:
		return SCOPE_HSM_TYPE;
	case RULE_CERTIFICATE_EXPIRY:
		return SCOPE_CERTIFICATE;
	case RULE_ADMINS_LOCKED:
	case RULE_QUORUM_UNMET:
	case RULE_QUORUM_NO_SPARE:
	case RULE_LOCKED_APPROVER:
	case RULE_MTLS_ANCHOR:
	case RULE_MTLS_CLIENT:
	case RULE_MTLS_CLIENT_EXPIRY:
	case RULE_NO_MTLS_QUORUM:
	case RULE_LOCKED_USER:
	case RULE_TRANSPORT_KEY:
		return SCOPE_CONTENTS;
	case RULE_KEY_CAPACITY:
		return SCOPE_KEY_COUNT;
	case RULE_ONE_ADMIN:
	case RULE_USER_CAPACITY:
	case RULE_NO_QUORUM:
	case RULE_ADMIN_MFA:
		return SCOPE_USERS;
	case RULE_KEY_QUORUM_UNMET:
	case RULE_KEY_QUORUM_NO_SPARE:
	case RULE_KEY_OWNER:
	case RULE_EXTRACTABLE_KEY:
	case RULE_WRAP_AND_DECRYPT:
	case RULE_TRUSTED_KEY:
	case RULE_TRUSTED_UNWRAP:
	case RULE_RETIRED_ALGORITHM:
	case RULE_DUPLICATE_LABEL:
	case RULE_DUPLICATE_ID:
		return SCOPE_KEY;
	case RULE_KEY_STORE:
	case RULE_KEY_STORE_BROKEN:
	case RULE_KEY_STORE_ORPHANED:
	case RULE_KMS_KEY:
		return SCOPE_KEY_STORE;
	case RULE_DAMAGED_LIST:
	case RULE_OLD_LIST:
	case RULE_MISSING_LIST:
		return SCOPE_INVENTORY;
	case RULE_COUNT:
		break;
	}
	return SCOPE_USERS;
}

#define KIND(name) (1U << DESTINATION_##name)
#define BY_BACKUP (KIND(IN_PLACE) | KIND(NEW_CLONE))
#define LIKE_SOURCE (BY_BACKUP | KIND(NEW_CLUSTER))
#define EXISTING (KIND(CLONE) | KIND(CLUSTER))
#define ALL_KINDS (LIKE_SOURCE | EXISTING | KIND(KMS))

/*
 * For each category of 'localhsm check' finding, specifies which types of migration destination
 * inherit the problem and which resolve it. Both masks have one bit for each value of enum
 * destination_kind.
 */
static const struct {
	unsigned kept_by, resolved_by;
	const char *advice;
} scopes[SCOPES] = {
    [SCOPE_HSMS] = {KIND(IN_PLACE), ~KIND(IN_PLACE),
	" To avoid this issue, migrate to a new cluster. To do so, run 'localhsm plan' again with "
	"the --region option. The new cluster can be in the same Region as the source."},
    [SCOPE_INCONSISTENCY] = {KIND(IN_PLACE), 0,
	" Fix this issue before you migrate. Otherwise, you could lose data."},
    [SCOPE_SETTINGS] = {LIKE_SOURCE, ~LIKE_SOURCE, ""},
    [SCOPE_HSM_TYPE] = {0, ALL_KINDS, ""},
    [SCOPE_CERTIFICATE] = {BY_BACKUP, ~(BY_BACKUP | KIND(CLONE)),
	" To avoid this issue, migrate to a new, empty cluster that has its own certificate. To do "
	"so, run 'localhsm plan' again with --unrelated."},
    [SCOPE_CONTENTS] = {BY_BACKUP, ~(BY_BACKUP | KIND(CLONE)), ""},
    [SCOPE_KEY_COUNT] = {LIKE_SOURCE, ~BY_BACKUP, ""},
    [SCOPE_USERS] = {~KIND(KMS), KIND(KMS), ""},
    [SCOPE_KEY] = {~KIND(KMS), KIND(KMS), ""},
    [SCOPE_KEY_STORE] = {ALL_KINDS, 0, ""},
    [SCOPE_DESTINATION] = {ALL_KINDS, 0,
	" The destination cluster already has this issue, and the migration won't fix it."},
};

static int by_reference(const void *reference, const void *key)
{
	return COMPARE(
	    *(const uint64_t *)reference, ((const struct plan_key *)key)->record->reference);
}

/*
 * Returns true if the migration copies the key to a destination that doesn't have it yet. 'name' is
 * the key reference in hexadecimal.
 */
static bool adds_key(const struct plan *plan, const char *name)
{
	const struct plan_key *key = NULL;
	uint64_t reference;

	if (key_reference_parse(name, &reference, NULL))
		key = array_find(&reference, plan->keys, plan->n_keys, sizeof(*key), by_reference);
	return key && key->copy == 0 && route_moves(plan->decisions[key->decision].route);
}

static bool adds_admin(const struct plan *plan)
{
	for (size_t i = 0; i < plan->n_users; i++) {
		if (plan->users[i].role == ROLE_ADMIN && plan_adds_user(plan, &plan->users[i]))
			return true;
	}
	return false;
}

/*
 * Returns true if the migration creates the key, user, or cluster that a 'localhsm check' finding
 * is about. Don't call this function for an in-place migration or one that restores a backup.
 */
static bool adds_subject(const struct planner *planner, const struct check_finding *found)
{
	const struct plan *plan = planner->plan;
	const struct inventory *source = &planner->source.cluster;
	const struct inventory_user *user;
	const struct plan_user *row;

	if (found->label)
		return adds_key(plan, found->name);
	user = inventory_user(source, found->name);
	if (!user)
		return !plan_uses_existing_cluster(plan);
	row = &plan->users[user - source->users];
	return plan_uses_existing_cluster(plan) ? plan_adds_user(plan, row)
						: route_moves(plan->decisions[row->decision].route);
}

/*
 * Returns true if the runbook resolves the finding as a side effect, for example by adding an
 * admin.
 */
static bool is_resolved_by_script(const struct planner *planner, enum rule_id rule)
{
	const struct plan *plan = planner->plan;

	if (rule == RULE_ONE_ADMIN)
		return adds_admin(plan);
	if (rule == RULE_ONE_ZONE)
		return plan_creates_cluster(plan) &&
		       (plan_changes_region(plan) || planner->source.cluster.n_subnets > 1);
	return false;
}

static bool remains(
    const struct planner *planner, const struct check_finding *found, enum finding_scope scope)
{
	const struct plan *plan = planner->plan;
	const unsigned kind = 1U << plan->kind;

	if (!(scopes[scope].kept_by & kind) || is_resolved_by_script(planner, found->rule))
		return false;
	if (scope == SCOPE_KEY_COUNT && plan->destination.type != plan->source.type)
		return false;
	if (scope == SCOPE_DESTINATION || scope == SCOPE_KEY_STORE || (kind & BY_BACKUP))
		return true;
	if (scope == SCOPE_KEY_COUNT)
		return plan->n_keys == plan->total_keys;
	return adds_subject(planner, found);
}

/*
 * A group of 'localhsm check' findings that will still apply after the migration. All of them have
 * the same rule and severity.
 */
struct remainder {
	struct plan_finding row;
	struct name_list subjects;
	struct bytes dates;
};

/*
 * Returns true if the plan shows only the number of keys that a finding affects, and not their
 * names. This applies to findings with the lowest severity (advice), which often affect every key.
 */
static bool shows_only_count(const struct check_finding *found)
{
	return found->label && found->severity == SEVERITY_ADVICE;
}

static void add_finding(struct remainder *remainder, const struct check_finding *found)
{
	remainder->row.count++;
	if (!shows_only_count(found) && strcmp(found->name, found->cluster_id) != 0)
		name_list_add_label(&remainder->subjects, found->label ? found->label : found->name,
		    plan_name_is_plain(found->name) ? found->name : "?");
	/*
	 * Copy the finding's message into the plan only if it is about certificate expiration.
	 * Other messages can contain untrusted text.
	 */
	if (found->rule == RULE_CERTIFICATE_EXPIRY)
		bytes_append_format(&remainder->dates, " %s", found->message);
}

static void add_group(
    struct planner *planner, const struct check_group *group, enum finding_scope scope)
{
	const struct check_finding *first = group->first;
	struct plan *plan = planner->plan;
	struct remainder remainder = {.dates = BYTES_INIT};

	for (const struct check_finding *at = first; at < first + group->count; at++) {
		if (remains(planner, at, scope))
			add_finding(&remainder, at);
	}
	if (remainder.row.count == 0)
		return;
	remainder.row.rule = check_rules[first->rule].name;
	remainder.row.title = check_rules[first->rule].title;
	remainder.row.severity = first->severity;
	remainder.row.is_of_destination = scope == SCOPE_DESTINATION;
	remainder.row.subjects =
	    shows_only_count(first)
		? pool_format(&plan->pool, "%zu %s", COUNTED(remainder.row.count, "key"))
		: name_list_text(planner, &remainder.subjects);
	remainder.row.details = pool_take(&plan->pool, &remainder.dates);
	remainder.row.resolved_by = scopes[scope].resolved_by;
	remainder.row.advice = scopes[scope].advice;
	*POOL_ADD(&plan->pool, plan->findings, plan->n_findings) = remainder.row;
}

static const struct check_report *report_of(const struct plan_side *side)
{
	return side->listed_checks.n_clusters > 0 ? &side->listed_checks : &side->checks;
}

static void collect_findings(struct planner *planner, const struct plan_side *side)
{
	const struct check_report *report = report_of(side);
	struct check_group group = {NULL, 0};

	while (report->n_clusters > 0 &&
	       check_next_group(report, report->clusters[0].cluster_id, &group)) {
		const enum finding_scope scope = scope_of(group.first->rule);

		if (scope != SCOPE_INVENTORY)
			add_group(
			    planner, &group, side == &planner->source ? scope : SCOPE_DESTINATION);
	}
}

static void note_finding(struct planner *planner, const struct plan_finding *finding)
{
	const char *subjects =
	    *finding->subjects != '\0'
		? pool_format(&planner->plan->pool, " This affects %s.", finding->subjects)
		: "";

	plan_note(planner, NOTE_OPEN_ISSUE, "%s: %s.%s%s%s [%s]", severity_name(finding->severity),
	    finding->title, subjects, finding->details, finding->advice, finding->rule);
}

void plan_note_findings(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	collect_findings(planner, &planner->source);
	collect_findings(planner, &planner->destination);
	for (size_t i = 0; i < plan->n_findings; i++)
		note_finding(planner, &plan->findings[i]);
}

void plan_note_unapplied_rules(struct planner *planner, const struct plan_side *side)
{
	const struct check_report *report = report_of(side);
	struct name_list rules = NAME_LIST_INIT;
	bool is_named[RULE_COUNT] = {false};

	for (size_t i = 0; side->cluster.twin && i < report->n_omissions; i++) {
		const enum rule_id rule = report->omissions[i].rule;

		if (rule == RULE_COUNT || is_named[rule])
			continue;
		is_named[rule] = true;
		name_list_add(&rules, check_rules[rule].name);
	}
	if (rules.count > 0)
		plan_note(planner, NOTE_UNCHECKED,
		    "The %s cluster's inventory doesn't have enough data for 'localhsm check' to "
		    "evaluate these rules: %s.",
		    plan_side_name(planner, side), name_list_text(planner, &rules));
}
