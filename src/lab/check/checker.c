/*
 * Applies the rules in check-rules.def to a cluster, and collects the findings in a report.
 *
 * Rules read only a struct inventory, so the same rule works for a simulated cluster and for the
 * saved inventory of a real one. A rule first calls checker_require() to make sure that its data is
 * available. For each problem, it calls finding_begin(), describes the problem with say(), and adds
 * a fix with advise() or a function from repair.h. The finding is added to the report when the next
 * finding begins or the rule returns.
 *
 * Missing data never counts as a pass. A rule that can't be fully applied must record that with
 * checker_note_missing(), which makes the check of an inventory fail, or with checker_note_limit()
 * if no inventory could have the data.
 */
#include "lab/check/checker.h"

#include "base/error.h"
#include "base/plural.h"
#include "lab/check/repair/repair.h"

#include <assert.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

const struct rule check_rules[RULE_COUNT] = {
#define RULE(constant, function, name, area, severity, ...)                                        \
	{name, area, SEVERITY_##severity, __VA_ARGS__},
#include "lab/check-rules.def"
#undef RULE
};

static void (*const functions[RULE_COUNT])(struct checker *) = {
#define RULE(constant, function, ...) rule_##function,
#include "lab/check-rules.def"
#undef RULE
};

const char *severity_name(enum severity severity)
{
	static const char *const names[SEVERITIES] = {"advice", "warning", "critical"};

	return names[severity];
}

/*
 * These rules suggest irreversible changes to keys. Such a change must not be suggested for a key
 * that has other problems, so these rules run after the other rules, in this order.
 */
static const enum rule_id irreversible[] = {
    RULE_TRANSPORT_KEY, RULE_TRUSTED_KEY, RULE_EXTRACTABLE_KEY};

static bool is_irreversible(enum rule_id rule)
{
	for (size_t i = 0; i < ARRAY_LENGTH(irreversible); i++) {
		if (irreversible[i] == rule)
			return true;
	}
	return false;
}

/* Recording findings */

/*
 * Copies 'text' into the pool, unless it equals the previous finding's text, 'last'. This saves
 * memory when thousands of findings have the same message.
 */
static const char *intern_text(struct pool *pool, const struct bytes *text, const char *last)
{
	pool->failed |= bytes_failed(text);
	if (last && strcmp(last, bytes_text(text)) == 0)
		return last;
	return pool_copy(pool, bytes_text(text), text->len);
}

static void add_finding(struct checker *checker)
{
	static const struct check_finding none = {.name = NULL};
	struct check_report *report = checker->report;
	struct pool *pool = &report->pool;
	struct check_finding *added = POOL_ADD(pool, report->findings, report->n_findings);
	const struct check_finding *last =
	    report->n_findings > 1 && !pool->failed ? added - 1 : &none;
	const char *user = checker->terms.user;

	added->rule = checker->rule;
	added->severity = checker->severity;
	added->needs_restore = checker->needs_restore;
	SET_TEXT(added->cluster_id, checker->cluster->cluster_id);
	added->subject = added->name = pool_text(pool, checker->name);
	added->label = pool_text(pool, checker->label);
	if (added->label && added->label[0] != '\0' && !report->is_brief)
		added->subject = pool_format(pool, "%s (%s)", added->name, added->label);
	added->message = intern_text(pool, &checker->message, last->message);
	added->advice = intern_text(pool, &checker->advice, last->advice);
	pool->failed |= bytes_failed(&checker->command);
	if (checker->command.len == 0)
		return;
	added->command = intern_text(pool, &checker->command, last->command);
	added->terms = checker->terms;
	added->terms.user = user && last->terms.user && strcmp(user, last->terms.user) == 0
				? last->terms.user
				: pool_text(pool, user);
}

static void end_finding(struct checker *checker)
{
	if (checker->name && checker->severity >= checker->min_severity)
		add_finding(checker);
	checker->name = checker->label = NULL;
	checker->needs_restore = checker->omits_text = false;
	bytes_clear(&checker->message);
	bytes_clear(&checker->advice);
	bytes_clear(&checker->command);
	checker->terms = (struct repair_prerequisites){0};
}

void checker_done(struct checker *checker)
{
	checker->pool->failed |= checker->scratch.failed;
	pool_done(&checker->scratch);
	bytes_done(&checker->message);
	bytes_done(&checker->advice);
	bytes_done(&checker->command);
	bytes_done(&checker->later_step);
}

void finding_begin(struct checker *checker, const char *name)
{
	assert(checker->report && checker->rule < RULE_COUNT);
	end_finding(checker);
	checker->name = name ? name : checker->cluster->cluster_id;
	checker->severity = check_rules[checker->rule].severity;
}

void finding_begin_key(struct checker *checker, const struct key_record *key)
{
	assert(key >= checker->cluster->keys &&
	       key < checker->cluster->keys + checker->cluster->n_keys);
	finding_begin(checker, checker->reference);
	key_reference_text(key->reference, checker->reference);
	checker->label = key->label;
	checker->omits_text = checker->report->is_brief;
	if (!is_irreversible(checker->rule))
		checker->has_finding[key - checker->cluster->keys] = true;
}

const char *checker_hsm_names(struct checker *checker, uint64_t mask)
{
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < checker->cluster->n_hsms; i++) {
		if ((mask >> i) & 1U)
			bytes_append_format(&text, "%s%s", text.len > 0 ? ", " : "",
			    checker->cluster->hsms[i].hsm_id);
	}
	if (text.len == 0)
		bytes_append_text(&text, "some HSMs");
	return pool_take(&checker->scratch, &text);
}

const char *checker_key_name(struct checker *checker, const struct key_record *key)
{
	char reference[KEY_REFERENCE_SIZE];

	key_reference_text(key->reference, reference);
	if (key->label && key->label[0] != '\0')
		return pool_format(&checker->scratch, "%s (%s)", reference, key->label);
	return pool_text(&checker->scratch, reference);
}

/* Functions that record which rules were skipped */

void check_omit(struct check_report *report, enum rule_id rule, const char *cluster_id,
    bool is_limit, const char *format, ...)
{
	struct check_omission *added =
	    POOL_ADD(&report->pool, report->omissions, report->n_omissions);
	va_list arguments;

	added->rule = rule;
	added->is_limit = is_limit;
	SET_TEXT(added->cluster_id, cluster_id);
	va_start(arguments, format);
	added->reason = pool_vformat(&report->pool, format, arguments);
	va_end(arguments);
}

void checker_note_missing(struct checker *checker, const char *subject, const char *reason)
{
	check_omit(
	    checker->report, checker->rule, checker->cluster->cluster_id, false, "%s", reason);
	for (size_t i = 0; i < checker->n_missing; i++) {
		if (strcmp(checker->missing[i].subject, subject) == 0)
			return;
	}
	*POOL_ADD(&checker->scratch, checker->missing, checker->n_missing) =
	    (struct missing_data){subject, reason};
}

void checker_note_limit(struct checker *checker, const char *reason)
{
	check_omit(
	    checker->report, checker->rule, checker->cluster->cluster_id, true, "%s", reason);
}

bool checker_require(struct checker *checker, unsigned facts)
{
	static const struct {
		unsigned facts;
		bool is_from_hsms; /* True if the data comes from the HSMs, not from the AWS API. */
		const char *subject, *reason;
	} sources[] = {
	    {SHOWN_USERS, true, "users", "The inventory is missing the output of 'user list'."},
	    {SHOWN_QUORUM, true, "quorum-values",
		"The inventory is missing the output of 'quorum token-sign list-quorum-values'."},
	    {SHOWN_ANCHORS, true, "trust-anchors",
		"The inventory is missing the output of 'cluster mtls list-trust-anchors'."},
	    {SHOWN_MTLS, true, "mtls-enforcement",
		"The inventory is missing the output of 'cluster mtls get-enforcement'."},
	    {SHOWN_KEY_STORES, false, "key-stores",
		"The inventory is missing the output of 'aws kms describe-custom-key-stores'."},
	    {UINT_MAX, false, "clusters",
		"The inventory is missing the output of 'aws cloudhsmv2 describe-clusters'."},
	};
	const struct inventory *cluster = checker->cluster;

	for (size_t i = 0; i < ARRAY_LENGTH(sources); i++) {
		/*
		 * Skip the rule if it needs data from the HSMs and the cluster's contents are
		 * unavailable. There is no need to tell the user here, because note_scope() has
		 * already added one note that covers all such rules.
		 */
		if ((facts & sources[i].facts) && sources[i].is_from_hsms &&
		    !(cluster->has_contents && check_is_in_service(cluster)))
			return false;
		if (facts & sources[i].facts & ~cluster->shown) {
			checker_note_missing(checker, sources[i].subject, sources[i].reason);
			return false;
		}
	}
	return true;
}

bool check_key_is_known(const struct key_record *key, uint64_t attributes)
{
	return key_knows(key, FACT(FACT_OWNER) | (attributes & ~key->disputed)) &&
	       !key->has_conflict;
}

bool checker_lacks_key_list(const struct checker *checker, const struct key_record *key)
{
	return checker->has_unlisted_user && !key_knows(key, FACT(FACT_OWNER));
}

void checker_note_unknown_keys(struct checker *checker, size_t count)
{
	if (count > 0)
		checker_note_missing(checker, "keys",
		    pool_format(&checker->scratch,
			"The inventory has incomplete owner or attribute data for %zu key%s.",
			count, plural(count, "", "s")));
}

void checker_for_each_key(struct checker *checker, uint64_t attributes,
    void (*examine)(struct checker *checker, const struct key_record *key))
{
	const struct inventory *cluster = checker->cluster;
	size_t unknown = 0;
	bool has_limit = false;

	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];

		if (check_key_is_known(key, attributes))
			examine(checker, key);
		else if (cluster->saved.is_from_sdk3 &&
			 check_key_is_known(key, attributes & ~ATTRIBUTE(MODIFIABLE)))
			has_limit = true;
		else
			unknown += !checker_lacks_key_list(checker, key);
	}
	if (has_limit)
		checker_note_limit(
		    checker, "The Client SDK 3 tools don't show whether a key is modifiable.");
	checker_note_unknown_keys(checker, unknown);
}

/* Building the report */

static void note_inventory_scope(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	for (size_t i = 0; i < cluster->n_users; i++)
		checker->has_unlisted_user |= cluster->users[i].is_unlisted;
	if (!cluster->has_contents && inventory_shows(cluster, SHOWN_HSMS) &&
	    inventory_hsms(cluster, HSM_ACTIVE) == 0)
		checker_note_limit(checker,
		    "The cluster has no active HSM, so its users, keys, and "
		    "policies can't be listed.");
	else if (!cluster->has_contents)
		checker_note_missing(checker, cluster->cluster_id,
		    "The inventory doesn't include this cluster's users, keys, or policies.");
	else if (inventory_is_partly_listed(cluster))
		checker_note_missing(checker, "hsms",
		    "Some HSMs didn't respond when the inventory was collected, so their users and "
		    "keys weren't checked.");
	else if (cluster->saved.n_serials == 0 && !cluster->saved.is_from_sdk3)
		checker_note_missing(checker, "hsm-info",
		    "The inventory is missing the output of 'cluster hsm-info', which shows "
		    "whether "
		    "every HSM responded.");
}

static void note_scope(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	checker->rule = RULE_COUNT;
	if (cluster->is_from_lists)
		note_inventory_scope(checker);
	else if (!cluster->has_contents || !check_is_in_service(cluster))
		checker_note_missing(checker, cluster->cluster_id,
		    "localhsm can't read the cluster's users, keys, or policies, because the "
		    "cluster isn't ready or has no active HSM.");
	if (cluster->is_twin)
		checker_note_limit(checker,
		    "This cluster is a twin, and has only dummy keys. The real cluster might have "
		    "problems that the twin doesn't have. To check the real cluster, run 'localhsm "
		    "check --inventory DIR' on that cluster's inventory.");
}

static void apply_rule(struct checker *checker, enum rule_id rule)
{
	checker->rule = rule;
	functions[rule](checker);
	end_finding(checker);
}

/*
 * Applies every rule to the cluster. RULE_MISSING_LIST runs last, because it reports the input data
 * that the other rules needed but couldn't find.
 */
static void apply_rules(struct checker *checker)
{
	for (enum rule_id rule = 0; rule < RULE_COUNT; rule++) {
		if (!is_irreversible(rule) && rule != RULE_MISSING_LIST)
			apply_rule(checker, rule);
	}
	for (size_t i = 0; i < ARRAY_LENGTH(irreversible); i++)
		apply_rule(checker, irreversible[i]);
	apply_rule(checker, RULE_MISSING_LIST);
}

int check_apply(const struct inventory *inventory, const struct check_repairs *repairs,
    enum severity min_severity, struct check_report *report, struct error *err)
{
	struct checker checker = {.cluster = inventory,
	    .report = report,
	    .pool = &report->pool,
	    .key_repairs = repairs ? repairs->keys : NULL,
	    .min_severity = min_severity};
	struct checked_cluster *added =
	    POOL_ADD(&report->pool, report->clusters, report->n_clusters);

	SET_TEXT(added->cluster_id, inventory->cluster_id);
	SET_TEXT(added->region, inventory->region);
	SET_TEXT(added->name, inventory->name);
	added->listed_at = inventory->saved.saved_at;
	if (inventory->shown & SHOWN_HSMS)
		added->hsms = inventory->n_hsms;
	added->users = inventory->n_users;
	added->keys = inventory->n_keys;
	note_scope(&checker);
	checker.has_finding = pool_array(&checker.scratch, inventory->n_keys, sizeof(bool));
	repair_prepare(&checker);
	if (!checker.scratch.failed)
		apply_rules(&checker);
	checker_record_coverage(&checker, added);
	checker_done(&checker);
	return pool_check(&report->pool, err);
}

void check_add_orphaned_store(
    struct check_report *report, const char *store_id, const char *cluster_id)
{
	struct inventory deleted = {.state = CLUSTER_DELETED};
	struct checker checker = {.cluster = &deleted,
	    .report = report,
	    .pool = &report->pool,
	    .orphaned_store = store_id};

	SET_TEXT(deleted.cluster_id, cluster_id);
	apply_rule(&checker, RULE_KEY_STORE_ORPHANED);
	checker_done(&checker);
}

void check_add_undescribed_cluster(
    struct check_report *report, const char *store_id, const char *cluster_id)
{
	struct inventory first = {.is_from_lists = true};
	struct checker checker = {.cluster = &first,
	    .report = report,
	    .pool = &report->pool,
	    .rule = RULE_KEY_STORE_ORPHANED};

	SET_TEXT(first.cluster_id, report->n_clusters > 0 ? report->clusters[0].cluster_id : "");
	checker_note_missing(&checker, cluster_id,
	    pool_format(&checker.scratch,
		"KMS key store %s uses cluster %s, but the inventory doesn't show whether that "
		"cluster still exists.",
		store_id, cluster_id));
	apply_rule(&checker, RULE_MISSING_LIST);
	checker_done(&checker);
}

void check_note_unreadable_config(struct check_report *report, const struct error *cause)
{
	static const enum rule_id rules[] = {
	    RULE_KEY_AVAILABILITY, RULE_MTLS_CLIENT, RULE_MTLS_CLIENT_EXPIRY};

	for (size_t i = 0; i < ARRAY_LENGTH(rules); i++)
		check_omit(report, rules[i], "", false,
		    "This host's client configuration can't be read. Run 'localhsm doctor' for "
		    "help. The error was: %s",
		    error_fact(cause).text);
}

static size_t rank_of(const struct check_finding *finding)
{
	return (size_t)(SEVERITY_CRITICAL - finding->severity) * RULE_COUNT + finding->rule;
}

/* Uses a counting sort, which is stable, so findings of equal rank keep their order. */
int check_sort(struct check_report *report, struct error *err)
{
	struct check_finding *sorted = calloc(report->n_findings + 1, sizeof(*sorted));
	size_t starts[(size_t)SEVERITIES * RULE_COUNT + 1] = {0};

	if (!sorted)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < report->n_findings; i++)
		starts[rank_of(&report->findings[i]) + 1]++;
	for (size_t i = 1; i < ARRAY_LENGTH(starts); i++)
		starts[i] += starts[i - 1];
	for (size_t i = 0; i < report->n_findings; i++)
		sorted[starts[rank_of(&report->findings[i])]++] = report->findings[i];
	if (report->n_findings > 0)
		memcpy(report->findings, sorted, report->n_findings * sizeof(*sorted));
	free(sorted);
	return pool_check(&report->pool, err);
}

const struct check_finding *check_find(
    const struct check_report *report, enum rule_id rule, const char *name)
{
	for (size_t i = 0; i < report->n_findings; i++) {
		if (report->findings[i].rule == rule &&
		    (!name || strcmp(report->findings[i].name, name) == 0))
			return &report->findings[i];
	}
	return NULL;
}

bool check_next_group(
    const struct check_report *report, const char *cluster_id, struct check_group *group)
{
	const struct check_finding *all = report->findings;
	size_t first = group->first ? (size_t)(group->first - all) + group->count : 0, end;

	while (first < report->n_findings && strcmp(all[first].cluster_id, cluster_id) != 0)
		first++;
	for (end = first; end < report->n_findings && rank_of(&all[end]) == rank_of(&all[first]) &&
			  strcmp(all[end].cluster_id, cluster_id) == 0;)
		end++;
	if (end > first)
		*group = (struct check_group){&all[first], end - first};
	return end > first;
}

void check_report_done(struct check_report *report)
{
	pool_done(&report->pool);
	*report = (struct check_report){0};
}
