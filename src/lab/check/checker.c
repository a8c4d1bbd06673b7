/* Applies the table of rules to a cluster, and collects the findings. */
#include "lab/check/checker.h"

#include "base/error.h"
#include "base/plural.h"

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

/* Findings */

static void add_finding(struct checker *checker)
{
	struct check_report *report = checker->report;
	struct pool *pool = &report->pool;
	struct check_finding *added = POOL_ADD(pool, report->findings, report->n_findings);

	added->rule = checker->rule;
	added->severity = checker->severity;
	SET_TEXT(added->cluster_id, checker->cluster->cluster_id);
	added->subject = added->name = pool_text(pool, checker->name);
	added->label = pool_text(pool, checker->label);
	if (added->label && added->label[0] != '\0')
		added->subject = pool_format(pool, "%s (%s)", added->name, added->label);
	added->message = pool_take(pool, &checker->message);
	added->advice = pool_take(pool, &checker->advice);
	added->command = pool_take(pool, &checker->command);
	if (added->command[0] == '\0')
		added->command = NULL;
}

static void end_finding(struct checker *checker)
{
	if (checker->name && checker->severity >= checker->least)
		add_finding(checker);
	checker->name = checker->label = NULL;
	bytes_done(&checker->message);
	bytes_done(&checker->advice);
	bytes_done(&checker->command);
}

void found(struct checker *checker, const char *name)
{
	end_finding(checker);
	checker->name = name ? name : checker->cluster->cluster_id;
	checker->severity = check_rules[checker->rule].severity;
}

void found_key(struct checker *checker, const struct key_record *key)
{
	found(checker, checker->reference);
	key_reference_text(key->reference, checker->reference);
	checker->label = key->label;
}

void name_hsms(const struct checker *checker, uint64_t mask, struct bytes *text)
{
	const char *separator = "";

	for (size_t i = 0; i < checker->cluster->n_hsms; i++) {
		if (!((mask >> i) & 1U))
			continue;
		bytes_append_format(text, "%s%s", separator, checker->cluster->hsms[i].hsm_id);
		separator = ", ";
	}
	bytes_append_text(text, mask == 0 ? "some HSMs" : "");
}

/* Commands */

void name_cluster(struct checker *checker)
{
	if (checker->cluster->option_id)
		quoted_append_words(&checker->command, "--cluster-id", checker->cluster->option_id);
}

void name_region(struct checker *checker)
{
	if (checker->cluster->region[0] != '\0')
		quoted_append_words(&checker->command, "--region", checker->cluster->region);
}

void step_key(struct checker *checker, const char *attribute, const char *value)
{
	char filter[sizeof("key-reference=") + KEY_REFERENCE_SIZE];

	/* Each of many keys can have advice that nobody has asked for. */
	if (checker->severity < checker->least)
		return;
	(void)snprintf(filter, sizeof(filter), "key-reference=%s", checker->reference);
	if (attribute)
		step_cli(checker, "key", "set-attribute", "--filter", filter, "--name", attribute,
		    "--value", value);
	else
		step_cli(checker, "key", "delete", "--filter", filter);
}

const char *migration_note(const struct inventory *cluster)
{
	return cluster_state_is_migrating(cluster->state) ? " Wait until the migration has ended."
							  : "";
}

void advise_owner(struct checker *checker, const struct key_record *key)
{
	advise(checker, " Run this as %s.%s%s", key->owner,
	    key->manage_quorum >= QUORUM_MIN ? NEEDS_APPROVAL : "",
	    migration_note(checker->cluster));
}

void advise_admin(struct checker *checker, enum quorum_service service)
{
	advise(checker, " Run this as an admin.%s%s",
	    checker->cluster->quorum[service] >= QUORUM_MIN ? NEEDS_APPROVAL : "",
	    migration_note(checker->cluster));
}

/* What was not checked */

void check_omit(
    struct check_report *report, enum rule_id rule, const char *cluster_id, const char *format, ...)
{
	struct check_omission *added =
	    POOL_ADD(&report->pool, report->omissions, report->n_omissions);
	va_list arguments;

	added->rule = rule;
	SET_TEXT(added->cluster_id, cluster_id);
	va_start(arguments, format);
	added->reason = pool_vformat(&report->pool, format, arguments);
	va_end(arguments);
}

void not_checked(struct checker *checker, const char *reason)
{
	check_omit(checker->report, checker->rule, checker->cluster->cluster_id, "%s", reason);
}

bool shows(struct checker *checker, unsigned facts)
{
	static const struct {
		unsigned facts;
		bool is_of_hsms; /* and not of the control plane */
		const char *reason;
	} answers[] = {
	    {SHOWN_USERS, true, "The lists lack the answer of 'user list'."},
	    {SHOWN_QUORUM, true,
		"The lists lack the answer of 'quorum token-sign list-quorum-values'."},
	    {SHOWN_ANCHORS, true,
		"The lists lack the answer of 'cluster mtls list-trust-anchors'."},
	    {SHOWN_MTLS, true, "The lists lack the answer of 'cluster mtls get-enforcement'."},
	    {SHOWN_KEY_STORES, false,
		"The lists lack the answer of 'aws kms describe-custom-key-stores'."},
	    {UINT_MAX, false, "The lists lack the answer of 'aws cloudhsmv2 describe-clusters'."},
	};
	const struct inventory *cluster = checker->cluster;

	for (size_t i = 0; i < ARRAY_LENGTH(answers); i++) {
		/* One omission says that for all rules. */
		if ((facts & answers[i].facts) && answers[i].is_of_hsms &&
		    !(cluster->has_contents && is_in_service(cluster)))
			return false;
		if (facts & answers[i].facts & ~cluster->shown) {
			not_checked(checker, answers[i].reason);
			return false;
		}
	}
	return true;
}

bool key_is_shown(const struct key_record *key, uint64_t attributes)
{
	return key_knows(key, FACT(FACT_OWNER) | attributes) && !key->has_conflict;
}

void keys_not_checked(struct checker *checker, size_t count)
{
	if (count > 0)
		check_omit(checker->report, checker->rule, checker->cluster->cluster_id,
		    "The lists show too little of %zu %s.", COUNTED(count, "key"));
}

void for_each_key(struct checker *checker, uint64_t attributes,
    void (*judge)(struct checker *checker, const struct key_record *key))
{
	size_t unknown = 0;

	for (size_t i = 0; i < checker->cluster->n_keys; i++) {
		if (key_is_shown(&checker->cluster->keys[i], attributes))
			judge(checker, &checker->cluster->keys[i]);
		else
			unknown++;
	}
	keys_not_checked(checker, unknown);
}

/* The report */

static void note_scope(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	checker->rule = RULE_COUNT;
	if (!cluster->has_contents || !is_in_service(cluster))
		not_checked(checker, cluster->is_from_lists
					 ? "Its users, keys and policies are not in the lists. Run "
					   "collect for it, with --cluster-id."
					 : "Its users, keys and policies cannot be read now.");
	else if (cluster->lists.n_serials > 0 &&
		 cluster->lists.n_serials < count_hsms(inventory_hsms(cluster, HSM_ACTIVE)))
		not_checked(
		    checker, "The lists do not show what the HSMs that did not answer hold.");
	if (cluster->is_twin)
		not_checked(checker, "This is a twin, which lacks some traits of the real cluster. "
				     "Check that one with --lists.");
}

int check_apply(const struct inventory *inventory, enum severity least, struct check_report *report,
    struct error *err)
{
	struct checker checker = {.cluster = inventory, .report = report, .least = least};
	struct checked_cluster *added =
	    POOL_ADD(&report->pool, report->clusters, report->n_clusters);

	SET_TEXT(added->cluster_id, inventory->cluster_id);
	SET_TEXT(added->region, inventory->region);
	SET_TEXT(added->name, inventory->name);
	added->listed_at = inventory->lists.saved_at;
	if (inventory->shown & SHOWN_HSMS)
		added->hsms = inventory->n_hsms;
	added->users = inventory->n_users;
	added->keys = inventory->n_keys;
	note_scope(&checker);
	for (size_t i = 0; i < RULE_COUNT; i++) {
		checker.rule = (enum rule_id)i;
		functions[i](&checker);
		end_finding(&checker);
	}
	return pool_check(&report->pool, err);
}

static size_t rank_of(const struct check_finding *finding)
{
	return (size_t)(SEVERITY_CRITICAL - finding->severity) * RULE_COUNT + finding->rule;
}

/* By counting, which keeps the order of clusters and subjects. */
int check_sort(struct check_report *report, struct error *err)
{
	struct check_finding *sorted = calloc(report->n_findings + 1, sizeof(*sorted));
	size_t starts[SEVERITIES * RULE_COUNT + 1] = {0};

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
