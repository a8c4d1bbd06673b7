/* Applies the table of rules to a cluster, and collects the findings. */
#include "lab/check/checker.h"

#include "base/array.h"
#include "base/error.h"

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

static char *copy_text(struct checker *checker, const char *text)
{
	char *copy = strdup(text);

	checker->no_memory |= !copy;
	return copy;
}

static void add_finding(struct checker *checker)
{
	struct check_report *report = checker->report;
	struct check_finding *all = array_add(report->findings, &report->n_findings, sizeof(*all));
	char subject[KEY_REFERENCE_SIZE + KEY_LABEL_SIZE + sizeof(" ()")];
	const bool has_label = checker->label && checker->label[0] != '\0';

	checker->no_memory |= !all || bytes_failed(&checker->message) ||
			      bytes_failed(&checker->advice) || bytes_failed(&checker->command);
	if (!all)
		return;
	report->findings = all;
	if (has_label)
		(void)snprintf(subject, sizeof(subject), "%s (%s)", checker->name, checker->label);
	all[report->n_findings - 1] = (struct check_finding){.rule = checker->rule,
	    .severity = checker->severity,
	    .name = copy_text(checker, checker->name),
	    .label = checker->label ? copy_text(checker, checker->label) : NULL,
	    .subject = copy_text(checker, has_label ? subject : checker->name),
	    .message = copy_text(checker, bytes_text(&checker->message)),
	    .advice = copy_text(checker, bytes_text(&checker->advice)),
	    .command = checker->command.len > 0 ? copy_text(checker, bytes_text(&checker->command))
						: NULL};
	SET_TEXT(all[report->n_findings - 1].cluster_id, checker->cluster->cluster.cluster_id);
}

static void end_finding(struct checker *checker)
{
	if (checker->name && checker->severity >= checker->least)
		add_finding(checker);
	checker->name = checker->label = NULL;
	bytes_clear(&checker->message);
	bytes_clear(&checker->advice);
	bytes_clear(&checker->command);
}

void found(struct checker *checker, const char *name)
{
	end_finding(checker);
	checker->name = name ? name : checker->cluster->cluster.cluster_id;
	checker->severity = check_rules[checker->rule].severity;
}

void found_key(struct checker *checker, const struct key_view *key)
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
	if (checker->cluster->cluster.region[0] != '\0')
		quoted_append_words(
		    &checker->command, "--region", checker->cluster->cluster.region);
}

void step_key(struct checker *checker, const char *attribute, const char *value)
{
	char filter[sizeof("key-reference=") + KEY_REFERENCE_SIZE];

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

void advise_owner(struct checker *checker, const struct key_view *key)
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

bool check_omit(
    struct check_report *report, enum rule_id rule, const char *cluster_id, const char *format, ...)
{
	struct check_omission *all =
	    array_add(report->omissions, &report->n_omissions, sizeof(*all));
	struct check_omission *added;
	va_list arguments;

	if (!all)
		return false;
	report->omissions = all;
	added = &all[report->n_omissions - 1];
	added->rule = rule;
	SET_TEXT(added->cluster_id, cluster_id);
	va_start(arguments, format);
	if (vasprintf(&added->reason, format, arguments) < 0)
		added->reason = NULL;
	va_end(arguments);
	return added->reason != NULL;
}

void not_checked(struct checker *checker, const char *reason)
{
	checker->no_memory |= !check_omit(
	    checker->report, checker->rule, checker->cluster->cluster.cluster_id, "%s", reason);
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

bool key_is_shown(const struct listed_key *key, uint64_t attributes)
{
	return key->view.owner[0] != '\0' && !key->has_conflict &&
	       !((key->absent | key->view.inconsistent) & attributes);
}

void keys_not_checked(struct checker *checker, size_t count)
{
	if (count > 0)
		checker->no_memory |= !check_omit(checker->report, checker->rule,
		    checker->cluster->cluster.cluster_id, "The lists show too little of %zu %s.",
		    count, count == 1 ? "key" : "keys");
}

void for_each_key(struct checker *checker, uint64_t attributes,
    void (*judge)(struct checker *checker, const struct key_view *key))
{
	size_t unknown = 0;

	for (size_t i = 0; i < checker->cluster->n_keys; i++) {
		if (key_is_shown(&checker->cluster->keys[i], attributes))
			judge(checker, &checker->cluster->keys[i].view);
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
	else if (cluster->n_reached > 0 &&
		 cluster->n_reached < count_hsms(inventory_hsms(cluster, HSM_ACTIVE)))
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
	struct checked_cluster *all =
	    array_add(report->clusters, &report->n_clusters, sizeof(*all));

	if (!all)
		return error_raise(err, ERR_MEMORY);
	report->clusters = all;
	all[report->n_clusters - 1] = inventory->cluster;
	if (inventory->shown & SHOWN_HSMS)
		all[report->n_clusters - 1].hsms = inventory->n_hsms;
	all[report->n_clusters - 1].users = inventory->n_users;
	all[report->n_clusters - 1].keys = inventory->n_keys;
	note_scope(&checker);
	for (size_t i = 0; i < RULE_COUNT; i++) {
		checker.rule = (enum rule_id)i;
		functions[i](&checker);
		end_finding(&checker);
	}
	bytes_done(&checker.message);
	bytes_done(&checker.advice);
	bytes_done(&checker.command);
	return checker.no_memory ? error_raise(err, ERR_MEMORY) : 0;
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
	free(report->findings);
	report->findings = sorted;
	return 0;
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
	for (size_t i = 0; i < report->n_findings; i++) {
		const struct check_finding *finding = &report->findings[i];

		free(finding->name);
		free(finding->label);
		free(finding->subject);
		free(finding->message);
		free(finding->advice);
		free(finding->command);
	}
	for (size_t i = 0; i < report->n_omissions; i++)
		free(report->omissions[i].reason);
	free(report->clusters);
	free(report->findings);
	free(report->omissions);
	*report = (struct check_report){0};
}
