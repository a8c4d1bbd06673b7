/* Applies the ignore file to the findings, and decides whether the check passed. */
#include "lab/check-output.h"

#include "base/array.h"
#include "base/plural.h"
#include "base/text.h"

/*
 * An entry in the sorted index of the ignore file. The index keeps lookups fast when the file lists
 * thousands of keys.
 */
struct ignore_index_entry {
	const char *text; /* This must be the first field, because compare_texts() sorts by it. */
	struct check_ignore *entry;
	bool is_path; /* True if 'text' includes the entry's cluster ID, as a directory name. */
};

/* Returns true if two cluster IDs match. An empty ID matches any cluster. */
static bool cluster_ids_match(const char *cluster_id, const char *other)
{
	return *cluster_id == '\0' || *other == '\0' || strcmp(cluster_id, other) == 0;
}

/*
 * Returns the reason that the ignore file gives for ignoring the finding, or NULL if the finding
 * isn't ignored. If several entries apply, the most specific one wins. All matching entries are
 * marked as used.
 */
static const char *find_ignore_reason(
    const struct check_finding *finding, struct ignore_index_entry *index, size_t count)
{
	const char *const texts[] = {"*", finding->label, finding->name, finding->subject};
	const char *reason = NULL;

	for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
		const struct ignore_index_entry *at =
		    index + (texts[i] ? array_lower_bound(
					    &texts[i], index, count, sizeof(*index), compare_texts)
				      : count);

		for (; at < index + count && strcmp(at->text, texts[i]) == 0; at++) {
			if (at->entry->rule != finding->rule ||
			    !(at->is_path ||
				cluster_ids_match(at->entry->cluster_id, finding->cluster_id)))
				continue;
			at->entry->is_used = true;
			if (finding->severity <= at->entry->max_severity)
				reason = at->entry->reason;
		}
	}
	return reason;
}

static void add_row(struct check_result *result, enum check_list list, struct check_row row)
{
	*POOL_ADD(&result->report.pool, result->rows[list], result->n_rows[list]) = row;
}

static void add_findings(struct check_result *result)
{
	struct ignore_index_entry *index =
	    pool_array(&result->report.pool, 3 * result->n_ignores, sizeof(*index));
	size_t count = 0;

	if (!index)
		return;
	for (size_t i = 0; i < result->n_ignores; i++) {
		struct check_ignore *entry = &result->ignores[i];

		index[count++] = (struct ignore_index_entry){entry->subject, entry, false};
		if (entry->reference[0] != '\0')
			index[count++] =
			    (struct ignore_index_entry){entry->reference, entry, false};
		/* The path of a damaged file, such as CLUSTER-ID/keys.json, looks like a prefix. */
		if (entry->rule == RULE_DAMAGED_LIST && entry->cluster_id[0] != '\0')
			index[count++] =
			    (struct ignore_index_entry){pool_format(&result->report.pool, "%s/%s",
							    entry->cluster_id, entry->subject),
				entry, true};
	}
	array_sort(index, count, sizeof(*index), compare_texts);
	for (size_t i = 0; i < result->report.n_findings; i++) {
		const struct check_finding *finding = &result->report.findings[i];
		const char *reason = find_ignore_reason(finding, index, count);

		result->counts[finding->severity] += !reason;
		add_row(result, reason ? CHECK_IGNORED : CHECK_FOUND,
		    (struct check_row){check_rules[finding->rule].name, finding->cluster_id,
			finding->subject, reason, .finding = finding});
	}
}

static bool was_checked(const struct check_report *report, const struct check_ignore *entry)
{
	for (size_t i = 0; i < report->n_omissions; i++) {
		const struct check_omission *omission = &report->omissions[i];

		if ((omission->rule == entry->rule || omission->rule == RULE_COUNT) &&
		    cluster_ids_match(omission->cluster_id, entry->cluster_id))
			return false;
	}
	return report->n_clusters > 0;
}

void check_append_counts(struct bytes *out, const size_t counts[SEVERITIES])
{
	static const char *const nouns[SEVERITIES] = {[SEVERITY_ADVICE] = "advisory finding",
	    [SEVERITY_WARNING] = "warning",
	    [SEVERITY_CRITICAL] = "critical finding"};
	size_t total = 0, written = 0;

	for (size_t i = 0; i < SEVERITIES; i++)
		total += counts[i] > 0;
	if (total == 0)
		bytes_append_text(out, "no findings");
	for (size_t i = SEVERITIES; i-- > 0;) {
		if (counts[i] == 0)
			continue;
		if (written++ > 0)
			bytes_append_format(
			    out, "%s %s", total > 2 ? "," : "", written == total ? "and " : "");
		bytes_append_format(
		    out, "%zu %s%s", counts[i], nouns[i], plural(counts[i], "", "s"));
	}
}

static void write_verdict(struct check_result *result, enum severity fail_on)
{
	const struct check_row *worst = result->rows[CHECK_FOUND];
	const size_t ignored = result->n_rows[CHECK_IGNORED];
	struct bytes text = BYTES_INIT;

	result->fail_on = fail_on;
	result->has_passed = (result->report.n_clusters > 0 || fail_on == SEVERITIES) &&
			     (!worst || worst->finding->severity < fail_on);
	if (result->report.n_clusters == 0 && !worst) {
		result->verdict = "Nothing was checked, because there are no clusters.";
		return;
	}
	if (fail_on == SEVERITIES)
		bytes_append_text(&text, "Finished with ");
	else
		bytes_append_text(&text, result->has_passed ? "Passed with " : "Failed with ");
	check_append_counts(&text, result->counts);
	bytes_append_char(&text, '.');
	if (ignored > 0)
		bytes_append_format(&text, " The ignore file excluded %zu finding%s.", ignored,
		    plural(ignored, "", "s"));
	if (result->n_rows[CHECK_OMITTED] > 0)
		bytes_append_text(&text, " Some rules could not be checked.");
	result->verdict = pool_take(&result->report.pool, &text);
}

int check_conclude(
    struct check_result *result, const char *cluster_id, enum severity fail_on, struct error *err)
{
	const struct check_report *report = &result->report;

	add_findings(result);
	if (report->n_clusters == 0)
		add_row(result, CHECK_OMITTED,
		    (struct check_row){
			.cluster_id = "", .reason = "There are no clusters to check."});
	for (size_t i = 0; i < report->n_omissions; i++) {
		const struct check_omission *omission = &report->omissions[i];

		add_row(result, omission->is_limit ? CHECK_LIMITS : CHECK_OMITTED,
		    (struct check_row){
			omission->rule == RULE_COUNT ? NULL : check_rules[omission->rule].name,
			omission->cluster_id, .reason = omission->reason});
	}
	for (size_t i = 0; i < result->n_ignores; i++) {
		const struct check_ignore *entry = &result->ignores[i];
		const char *own =
		    entry->cluster_id[0] == '\0' && starts_with(entry->subject, "cluster-")
			? entry->subject
			: entry->cluster_id;

		/*
		 * Report the entries in the ignore file that matched no finding. If only one
		 * cluster was checked, an entry without a cluster ID isn't marked as stale, because
		 * it might apply to another cluster.
		 */
		if (!entry->is_used && (!cluster_id || cluster_ids_match(own, cluster_id)))
			add_row(result, CHECK_UNUSED,
			    (struct check_row){check_rules[entry->rule].name, entry->cluster_id,
				entry->subject, entry->reason, NULL, entry->line,
				(!cluster_id || *own != '\0') && was_checked(report, entry)});
	}
	write_verdict(result, fail_on);
	return pool_check(&report->pool, err);
}
