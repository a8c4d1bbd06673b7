/*
 * Writes results as JUnit XML for the test reports of GitLab, Jenkins, and GitHub.
 *
 * Call junit_begin(), then junit_suite() and junit_add() as needed, and finally junit_end(). All
 * strings are escaped, so they can contain user input.
 */
#ifndef LOCALHSM_LAB_DOCUMENT_JUNIT_H
#define LOCALHSM_LAB_DOCUMENT_JUNIT_H

#include "base/bytes.h"
#include "base/hash-table.h"
#include "base/pool.h"

#include <stddef.h>

/* The test results, ordered from best to worst. */
enum junit_result { JUNIT_PASSED, JUNIT_SKIPPED, JUNIT_FAILED, JUNIT_RESULTS };

struct junit {
	/* The caller fills in these four fields for each test, and junit_add() clears them. */

	/*
	 * The test's name. It must be the same in every job, so avoid random IDs. A name that is
	 * repeated in a suite gets a number, because CI systems merge tests with the same name.
	 */
	struct bytes name;
	struct bytes message;  /* A one-line summary of the result. */
	struct bytes detail;   /* An optional explanation, which can have several lines. */
	unsigned milliseconds; /* The test's duration, or 0 if it wasn't timed separately. */

	const char *tool;
	/* The XML for the finished suites, and for the tests in the current suite. */
	struct bytes suites, tests;
	size_t all[JUNIT_RESULTS], in_suite[JUNIT_RESULTS];
	unsigned total_milliseconds, suite_milliseconds;
	struct bytes suite;
	struct hash_table names; /* The names in the current suite, allocated from 'pool'. */
	struct pool pool;
};

/* 'milliseconds' is the duration of the whole command. */
void junit_begin(struct junit *junit, const char *tool, unsigned milliseconds);
/* Starts a test suite named localhsm.TOOL.NAME. A suite without any tests is omitted. */
void junit_suite(struct junit *junit, const char *name);
/* Adds a test to the current suite, using the fields that the caller has filled in. */
void junit_add(struct junit *junit, enum junit_result result);
/* Adds a suite with a single test, and gives both the same name. */
void junit_add_alone(
    struct junit *junit, const char *name, const char *message, enum junit_result result);
/*
 * Appends the XML document to 'out', and frees the buffers. Marks 'out' as failed if memory runs
 * out.
 *
 * To make sure that CI systems show the overall result, this function adds an extra test in two
 * cases:
 * - The report contains no tests.
 * - 'has_passed' is false, but none of the tests failed.
 */
void junit_end(struct junit *junit, bool has_passed, const char *summary, struct bytes *out);

#endif
