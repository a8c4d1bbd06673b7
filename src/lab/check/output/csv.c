/*
 * Writes the result of a check as CSV. Ignored findings and skipped rules also get rows, so that
 * the output hides nothing.
 */
#include "lab/check-output.h"

#include "lab/document/csv.h"

#define COLUMNS 11

void check_write_csv(struct bytes *out, const struct check_result *result, bool for_terminal)
{
	static const char *const kinds[] = {
	    "finding", "ignored", "not-checked", "limit", "unused-ignore"};
	static const char *const heads[COLUMNS] = {"kind", "rule", "severity", "cluster-id",
	    "subject", "label", "message", "advice", "command", "source", "reason"};
	static const struct check_finding none = {.name = NULL};
	const struct csv csv = {out, COLUMNS, for_terminal};

	csv_put_row(&csv, heads);
	for (size_t list = 0; list < CHECK_LISTS; list++) {
		for (size_t i = 0; i < result->n_rows[list]; i++) {
			const struct check_row *row = &result->rows[list][i];
			const struct check_finding *finding = row->finding ? row->finding : &none;

			csv_put_row(
			    &csv, (const char *const[COLUMNS]){
				      row->is_stale ? "stale-ignore" : kinds[list], row->rule,
				      row->finding ? severity_name(finding->severity) : NULL,
				      row->cluster_id, row->subject, finding->label,
				      finding->message, finding->advice, finding->command,
				      row->finding ? check_rules[finding->rule].source : NULL,
				      row->reason});
		}
	}
}
