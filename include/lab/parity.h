/*
 * Compares two recordings from scripts/probe, to find out where localhsm differs from AWS. One
 * recording comes from a real cluster, and must be treated as untrusted input. The other is created
 * locally, on a temporary localhsm cluster.
 *
 * Load both with recording_read(), pass them to parity_compare(), and print the report with one of
 * the parity_write functions.
 */
#ifndef LOCALHSM_LAB_PARITY_H
#define LOCALHSM_LAB_PARITY_H

#include "base/attributes.h"
#include "lab/document.h"

#include <stddef.h>

struct bytes;
struct error;
struct journal_report;
struct json;
struct json_writer;

/*
 * A parsed recording, which contains the results of running scripts/probe against one cluster. The
 * header and steps have been validated against the schemas in recording.c.
 */
struct recording {
	struct json *header;
	/* An object that maps each step's name to its record, in recorded order. */
	struct json *steps;
	struct json *end; /* The final record, or NULL if the recording is incomplete. */
	size_t cut_line;  /* The line number of a truncated last record, or 0 if there is none. */
	/* The number of lines that weren't JSON records, and the line number of the first one. */
	size_t n_skipped, first_skipped;
};

/*
 * Reads and validates a file of recorded output from the test script scripts/probe. Call
 * recording_done() afterward, even if this function fails. Fails with ERR_LAB, ERR_FILE_READ, or
 * ERR_MEMORY.
 */
MUST_CHECK int recording_read(const char *path, struct recording *recording, struct error *err);
void recording_done(struct recording *recording);

/*
 * Compares the output of the test script scripts/probe on a simulated cluster ('local') with its
 * output on a real cluster ('recorded'), and builds a JSON report. The report's fields are declared
 * in commands/localhsm/parity.c. Initialize '*report' to NULL, and free it afterward, even if this
 * function fails.
 *
 * Fails with ERR_LAB if the two runs have no test steps that can be compared. Fails with
 * ERR_INTERNAL if the journal in 'journal' doesn't match 'local'. Can also fail with ERR_MEMORY.
 */
MUST_CHECK int parity_compare(const struct recording *local, const struct journal_report *journal,
    const struct recording *recorded, struct json **report, struct error *err);
/* Writes the report's fields into the JSON object that is currently open. */
void parity_write_json(struct json_writer *out, const struct json *report);
void parity_write_page(struct bytes *out, const struct json *report, struct page_medium medium);

#endif
