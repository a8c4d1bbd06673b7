/* What the user must do before a run. */
#include "lab/plan/private.h"

#include "localhsm/api-kms.h"
#include "localhsm/mtls.h"

/* AWS's quotas of a region. */
#define DEFAULT_CLUSTERS 4
#define DEFAULT_HSMS 6

static void note_gaps(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	if (plan->gaps > 0)
		plan_note(planner, NOTE_FIRST,
		    "Close the gaps %s (%zu), and plan again: keys or users may be missing from "
		    "this plan.",
		    plan->is_from_lists ? "in the lists" : "that 'localhsm twin' reported",
		    plan->gaps);
}

/* What the rules of check have found */

static void add_subjects(
    const struct plan_side *side, enum rule_id rule, enum severity least, struct name_list *list)
{
	for (size_t i = 0; i < side->checks.n_findings; i++) {
		const struct check_finding *found = &side->checks.findings[i];

		/* A user is named once. */
		if (found->rule != rule || found->severity < least ||
		    (rule == RULE_INCONSISTENT_PASSWORD &&
			check_find(&side->checks, RULE_INCONSISTENT_USER, found->name)))
			continue;
		name_list_add(
		    list, found->label && name_is_plain(found->label) ? found->label : found->name);
	}
}

static void note_lock_outs(struct planner *planner, const struct plan_side *side)
{
	static const enum rule_id rules[] = {
	    RULE_ADMINS_LOCKED, RULE_QUORUM_UNMET, RULE_KEY_QUORUM_UNMET, RULE_KEY_OWNER};

	for (size_t i = 0; i < ARRAY_LENGTH(rules); i++) {
		struct name_list names = NAME_LIST_INIT;

		add_subjects(side, rules[i], SEVERITY_CRITICAL, &names);
		if (names.count > 0)
			plan_note(planner, NOTE_FIRST,
			    "Repair the %s, as 'localhsm check' advises. %s: %s.",
			    plan_side_name(planner, side), check_rules[rules[i]].title,
			    name_list_text(&names));
	}
}

/* "1 user (carol) and 2 keys", of all that the cluster has. Nothing if its HSMs agree. */
static void say_disagreement(const struct plan_side *side, struct bytes *out)
{
	struct name_list users = NAME_LIST_INIT, keys = NAME_LIST_INIT;
	const struct inventory *cluster = &side->cluster;

	add_subjects(side, RULE_INCONSISTENT_USER, SEVERITY_WARNING, &users);
	add_subjects(side, RULE_INCONSISTENT_PASSWORD, SEVERITY_WARNING, &users);
	add_subjects(side, RULE_INCONSISTENT_KEY, SEVERITY_WARNING, &keys);
	for (size_t i = 0; i < cluster->n_omitted; i++)
		keys.count += cluster->keys[cluster->n_keys + i].is_inconsistent;
	if (users.count > 0)
		bytes_append_format(
		    out, "%zu %s (%s)", COUNTED(users.count, "user"), name_list_text(&users));
	if (keys.count > 0)
		bytes_append_format(
		    out, "%s%zu %s", out->len > 0 ? " and " : "", COUNTED(keys.count, "key"));
	if (check_find(&side->checks, RULE_INCONSISTENT_POLICY, NULL))
		bytes_append_format(
		    out, "%squorum values or mutual TLS", out->len > 0 ? ", and about " : "");
}

static void note_disagreement(struct planner *planner, const struct plan_side *side)
{
	struct plan *plan = planner->plan;
	struct bytes what = BYTES_INIT;
	const char *why = "AWS synchronizes keys later, but never users or policies.";

	say_disagreement(side, &what);
	if (plan->kind == DESTINATION_IN_PLACE) {
		why = "AWS fills each new HSM from the backup of one, and can lose what that one "
		      "lacks. The run will not start.";
		plan->needs_repair = what.len > 0;
	} else if (plan->kind == DESTINATION_NEW_CLONE) {
		why = "The backup is of one HSM, and the clone gets only what that one has.";
	}
	if (what.len > 0)
		plan_note(planner, NOTE_FIRST,
		    "The HSMs of the %s disagree about %s, so repair first. %s",
		    plan_side_name(planner, side), bytes_text(&what), why);
	plan->pool.failed |= bytes_failed(&what);
	bytes_done(&what);
}

/* Labels and ids */

static void note_clashes(struct planner *planner)
{
	struct name_list taken = NAME_LIST_INIT, same_id = NAME_LIST_INIT;
	const struct plan *plan = planner->plan;

	for (size_t i = 0; i < plan->n_keys; i++) {
		if (plan->keys[i].n_label_taken_by > 0)
			name_list_add_key(&taken, &plan->keys[i]);
		if (plan->keys[i].shares_id)
			name_list_add_key(&same_id, &plan->keys[i]);
	}
	if (taken.count > 0)
		plan_note(planner, NOTE_FIRST,
		    "The label of %zu %s (%s) is taken on the destination. Rename one key of each "
		    "such label: a look-up by label will find two, and Java's KeyStore then fails.",
		    COUNTED(taken.count, "key"), name_list_text(&taken));
	if (same_id.count > 0)
		plan_note(planner, NOTE_FIRST,
		    "The id of %zu %s (%s) is not unique. AWS says that ids must be unique, and "
		    "may "
		    "refuse the second key; that is unknown for hsm2m.medium and for the halves of "
		    "a pair. Change the ids, or try one such key first.",
		    COUNTED(same_id.count, "key"), name_list_text(&same_id));
}

static const char *fate_of_label(const struct plan *plan, size_t remade)
{
	if (plan->kind == DESTINATION_KMS)
		return "The description of the KMS key gets that too.";
	if (remade > 0)
		return "A key that is wrapped or imported gets that too, and an application that "
		       "searches for the old bytes does not find it. Rename the keys, here and in "
		       "the application.";
	return "The keys keep their labels, but neither the run nor verify can prove that.";
}

static void note_inexact_labels(struct planner *planner)
{
	struct name_list keys = NAME_LIST_INIT;
	const struct plan *plan = planner->plan;
	size_t remade = 0;

	for (size_t i = 0; i < plan->n_keys; i++) {
		const enum route route = plan->decisions[plan->keys[i].decision].route;

		if (!plan->keys[i].has_inexact_label || !route_moves(route))
			continue;
		name_list_add_key(&keys, &plan->keys[i]);
		remade += route == ROUTE_WRAP || route == ROUTE_TRUSTED_WRAP || route == ROUTE_PEM;
	}
	if (keys.count > 0)
		plan_note(planner, NOTE_FIRST,
		    "Check the label of %zu %s (%s): lists show U+FFFD in the place of bytes that "
		    "are not UTF-8. %s",
		    COUNTED(keys.count, "key"), name_list_text(&keys), fate_of_label(plan, remade));
}

/* The host that runs the script */

/* A twin's client host is configured to fit, which says nothing about the real one. */
static void note_client(struct planner *planner, const struct plan_side *side)
{
	if (!side->cluster.twin)
		return;
	if (check_find(&side->checks, RULE_ONE_HSM, NULL))
		plan_note(planner, NOTE_FIRST,
		    "The %s has one HSM, and the client uses only keys that are on two. Add an "
		    "HSM, "
		    "or make sure that the client has --disable-key-availability-check.",
		    plan_side_name(planner, side));
	if (side->cluster.mtls_level == MTLS_CLUSTER)
		plan_note(planner, NOTE_FIRST,
		    "The %s enforces mutual TLS. Make sure that the client has a certificate for "
		    "it.",
		    plan_side_name(planner, side));
}

/* In place */

static void note_in_place(struct planner *planner)
{
	plan_note(planner, NOTE_FIRST,
	    "Make sure that a client has connected in the last 7 days, and that all that did have "
	    "SDK 5.9 or later; 5.13 if they verify ECDSA signatures. None may use a deprecated "
	    "mechanism. Otherwise AWS may refuse or revert the migration.");
	plan_note(planner, NOTE_FIRST,
	    "If Terraform manages the cluster, give it prevent_destroy, and apply nothing until "
	    "hsm_type has the new value. Terraform may replace a cluster whose type differs, which "
	    "deletes it with its keys.");
	if (plan_may_have_key_store(&planner->source))
		plan_note(planner, NOTE_FIRST,
		    "If a KMS key store is connected, disconnect it, and have an admin set the "
		    "password of " KMS_USER ", so that the run can check its keys. AWS does not "
		    "ask for that: see Downtime.");
}

/* A new cluster */

/* A twin's quotas were raised until its clusters fitted, in all regions. They are no facts. */
static uint64_t limit_of(const struct planner *planner, uint64_t quota, uint64_t by_default)
{
	return planner->source.cluster.twin && quota > by_default ? by_default : quota;
}

/* Asks for so many more in the region. */
static void note_quota(struct planner *planner, const struct estate_quotas *quotas,
    const char *region, unsigned clusters, size_t hsms)
{
	const uint64_t most_clusters = limit_of(planner, quotas->clusters, DEFAULT_CLUSTERS);
	const char *what = clusters > 0 ? "one more cluster and" : "the source's extra HSM:";
	const char *unit = plural(hsms, "HSM", "HSMs");

	if ((clusters == 0 || quotas->clusters_used + clusters <= most_clusters) &&
	    quotas->hsms_used + hsms <= limit_of(planner, quotas->hsms, DEFAULT_HSMS))
		return;
	if (!planner->source.cluster.twin)
		plan_note(planner, NOTE_FIRST,
		    "Raise the quotas of %s for %s %zu more %s: here with %s'localhsm set "
		    "quota-hsms', on AWS with Service Quotas.",
		    region, what, hsms, unit,
		    clusters > 0 ? "'localhsm set quota-clusters' and " : "");
	else
		plan_note(planner, NOTE_FIRST,
		    "Check in Service Quotas that %s has room for %s %zu more %s. The real quotas "
		    "are unknown; AWS's defaults are %d clusters and %d HSMs. For a rehearsal, "
		    "raise "
		    "those of the twin with 'localhsm set'.",
		    region, what, hsms, unit, DEFAULT_CLUSTERS, DEFAULT_HSMS);
}

static void note_quotas(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const bool has_extra_hsm = plan->kind == DESTINATION_NEW_CLONE;
	const size_t most = plan->source.n_hsms + has_extra_hsm;

	note_quota(
	    planner, &planner->quotas, plan->destination.region, 1, plan->destination.n_hsms);
	/* The extra HSM is gone before the new cluster gets its first. */
	if (has_extra_hsm && plan_changes_region(plan))
		note_quota(planner, &planner->source_quotas, plan->source.region, 0, 1);
	if (most > planner->quotas.hsms_per_cluster)
		plan_note(planner, NOTE_FIRST,
		    "The quota of HSMs in a cluster leaves no room for %zu. %s", most,
		    has_extra_hsm ? "Give the run a recent backup with --backup-id."
				  : "Raise it with 'localhsm set quota-hsms-per-cluster'.");
}

static void note_new_cluster(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	note_quotas(planner);
	if (plan->destination.type == HSM_TYPE_HSM1_MEDIUM)
		plan_note(planner, NOTE_FIRST,
		    "Choose another type for the real migration: AWS creates no more %s clusters.",
		    hsm_type_name(HSM_TYPE_HSM1_MEDIUM));
	if (plan->kind == DESTINATION_NEW_CLONE) {
		plan_note(planner, NOTE_FIRST,
		    "Get the right to cloudhsm:DeleteHsm, which AWS's power-user policy lacks. "
		    "Without it the extra HSM stays, and is billed.");
		plan_note(planner, NOTE_FIRST,
		    "Keep the source's CA certificate (customerCA.crt) at hand: the clone works "
		    "with no other.");
	}
	if (plan_changes_region(plan))
		plan_note(planner, NOTE_FIRST,
		    "Prepare subnets in %s, and a network route to them from the host that runs "
		    "the script. The new cluster's security group must admit that host.",
		    plan->destination.region);
	else
		plan_note(planner, NOTE_FIRST,
		    "Be ready to attach the new cluster's security group to the host that runs the "
		    "script. Until then the network does not let it reach the new HSMs.");
}

void plan_note_first(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	note_disagreement(planner, &planner->source);
	if (plan_has_cluster(plan))
		note_disagreement(planner, &planner->destination);
	note_lock_outs(planner, &planner->source);
	note_lock_outs(planner, &planner->destination);
	note_gaps(planner);
	note_clashes(planner);
	note_inexact_labels(planner);
	note_client(planner, &planner->source);
	note_client(planner, &planner->destination);
	if (plan->kind == DESTINATION_IN_PLACE)
		note_in_place(planner);
	if (plan_makes_cluster(plan))
		note_new_cluster(planner);
	plan_note(planner, NOTE_FIRST,
	    "Make sure that the host that runs migrate.sh has Python 3.7 or later.");
}
