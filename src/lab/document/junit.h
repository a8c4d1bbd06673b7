/*
 * A verdict as JUnit XML, for the test reports of GitLab, Jenkins and GitHub. All texts may be the
 * user's: they stay text.
 */
#ifndef LOCALHSM_LAB_DOCUMENT_JUNIT_H
#define LOCALHSM_LAB_DOCUMENT_JUNIT_H

#include "base/bytes.h"

#include <stdbool.h>
#include <stddef.h>

/* From good to bad. */
enum junit_result { JUNIT_PASSED, JUNIT_SKIPPED, JUNIT_FAILED, JUNIT_RESULTS };

struct junit {
	/* The caller fills these for each test, and junit_add empties them. */
	struct bytes name;    /* unique in its suite: CI systems merge tests of one name */
	struct bytes message; /* one line */
	struct bytes detail;  /* any number of lines */

	const char *tool;
	struct bytes suites, tests; /* those that are finished, and those of the open suite */
	size_t all[JUNIT_RESULTS], in_suite[JUNIT_RESULTS];
	struct bytes suite;
};

void junit_begin(struct junit *junit, const char *tool);
/* The following tests belong to the suite localhsm.TOOL.NAME. One without tests is left out. */
void junit_suite(struct junit *junit, const char *name);
void junit_add(struct junit *junit, enum junit_result result);
/*
 * Appends the document, or marks out as failed. If there is no test, or the verdict is a failure
 * that no test shows, the verdict becomes a test.
 */
void junit_end(struct junit *junit, bool has_passed, const char *summary, struct bytes *out);

#endif
