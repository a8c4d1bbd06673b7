/* What `localhsm check` makes of a report: the ignore file, the verdict, and the documents. */
#ifndef LOCALHSM_LAB_CHECK_OUTPUT_H
#define LOCALHSM_LAB_CHECK_OUTPUT_H

#include "base/bytes.h"
#include "base/reply-node.h"
#include "lab/check.h"
#include "lab/document.h"
#include "localhsm/key.h"

struct json_writer;

/* A line of the ignore file. */
struct check_ignore {
	size_t line;
	enum rule_id rule;
	enum severity most;                   /* that it accepts */
	char cluster_id[RESOURCE_ID_MAX + 1]; /* "": any */
	char reference[KEY_REFERENCE_SIZE];   /* the subject as a key's; "" if it is no number */
	const char *subject, *reason;
	bool is_used;
};

/* A finding, an omission or an unused entry. What it lacks is NULL, but a cluster_id is "". */
struct check_row {
	const char *rule, *cluster_id, *subject, *reason;
	const struct check_finding *finding;
	size_t line;   /* of an entry */
	bool is_stale; /* an entry whose rule was checked in full */
};
enum check_list {
	CHECK_FOUND,
	CHECK_IGNORED,
	CHECK_OMITTED,
	CHECK_LIMITS,
	CHECK_UNUSED,
	CHECK_LISTS
};

/* It begins as zeros, and lives in its report's pool. */
struct check_result {
	struct check_report report;
	struct check_ignore *ignores;
	struct check_row *rows[CHECK_LISTS];
	size_t n_ignores, n_rows[CHECK_LISTS], counts[SEVERITIES];
	enum severity fail_on;
	bool has_passed;
	const char *verdict; /* The summary of the result, in complete sentences. */
};

/* ERR_FILE_READ; ERR_LAB with the number of the line. */
MUST_CHECK int check_read_ignores(const char *path, struct check_result *result, struct error *err);
/* Fills in the rest. cluster_id is that of the request. fail_on SEVERITIES: it always passes. */
MUST_CHECK int check_conclude(
    struct check_result *result, const char *cluster_id, enum severity fail_on, struct error *err);

void check_write_page(
    struct bytes *out, const struct check_result *result, struct page_medium medium);
/* Writes the members that check_reply declares into an open object. */
extern const struct reply_node check_reply;
void check_write_json(struct json_writer *out, const struct check_result *result);
void check_write_csv(struct bytes *out, const struct check_result *result, bool for_terminal);
/* Each cluster is a suite, and each rule a test. */
void check_write_junit(struct bytes *out, const struct check_result *result);

#endif
