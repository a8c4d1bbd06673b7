/*
 * Turns the findings of 'localhsm check' into output. Call check_read_ignores() if the user has an
 * ignore file, then check_conclude(), and then one of the check_write functions.
 */
#ifndef LOCALHSM_LAB_CHECK_OUTPUT_H
#define LOCALHSM_LAB_CHECK_OUTPUT_H

#include "base/bytes.h"
#include "base/reply-node.h"
#include "lab/check.h"
#include "lab/document.h"
#include "localhsm/key.h"

struct json_writer;

/* One entry of the ignore file, in which the user lists the findings that are acceptable. */
struct check_ignore {
	size_t line;
	enum rule_id rule;
	/* Findings that are more severe than this are still reported. */
	enum severity max_severity;
	char cluster_id[RESOURCE_ID_MAX + 1]; /* Empty if the entry applies to all clusters. */
	/*
	 * If the ignore file entry names its resource with a number, this is that number formatted
	 * as a key reference. Otherwise, it is empty.
	 */
	char reference[KEY_REFERENCE_SIZE];
	const char *subject, *reason;
	bool is_used;
};

/*
 * One row of output: a finding, a skipped rule, or an unused entry of the ignore file. Strings that
 * don't apply to the row are NULL, except for 'cluster_id', which is empty.
 */
struct check_row {
	const char *rule, *cluster_id, *subject, *reason;
	const struct check_finding *finding;
	size_t line; /* The line number of an unused entry in the ignore file, or 0. */
	/*
	 * True if this row is an entry of the ignore file that can safely be removed, because its
	 * rule was fully checked and no finding matched the entry.
	 */
	bool is_stale;
};
enum check_list {
	CHECK_FOUND,
	CHECK_IGNORED,
	CHECK_OMITTED,
	CHECK_LIMITS,
	CHECK_UNUSED,
	CHECK_LISTS
};

/*
 * A report, split into lists for output. Initialize it to zero. All of its memory belongs to the
 * report, so check_report_done() frees it.
 */
struct check_result {
	struct check_report report;
	struct check_ignore *ignores;
	struct check_row *rows[CHECK_LISTS];
	size_t n_ignores, n_rows[CHECK_LISTS], counts[SEVERITIES];
	enum severity fail_on;
	bool has_passed;
	const char *verdict; /* The summary of the result, in complete sentences. */
};

/*
 * Reads the ignore file into 'result'. Fails with ERR_FILE_READ if the file can't be read, or with
 * ERR_LAB and a line number if an entry is invalid.
 */
MUST_CHECK int check_read_ignores(const char *path, struct check_result *result, struct error *err);
/*
 * Filters out the findings that the user's ignore file lists, and decides whether the check passed.
 * 'cluster_id' is the cluster that was checked, or NULL if all clusters were. The check fails if a
 * remaining finding is at least as severe as 'fail_on'. Pass SEVERITIES to make it always pass.
 */
MUST_CHECK int check_conclude(
    struct check_result *result, const char *cluster_id, enum severity fail_on, struct error *err);

void check_write_page(
    struct bytes *out, const struct check_result *result, struct page_medium medium);
/* The schema of the JSON output. check_write_json() writes these fields into an open object. */
extern const struct reply_node check_reply;
void check_write_json(struct json_writer *out, const struct check_result *result);
void check_write_csv(struct bytes *out, const struct check_result *result, bool for_terminal);
/* Writes JUnit XML with one test suite for each cluster and one test case for each rule. */
void check_write_junit(struct bytes *out, const struct check_result *result);

#endif
