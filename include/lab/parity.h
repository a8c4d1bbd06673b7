/*
 * Compares two recordings of scripts/probe: one from a cluster's owner ("there"), and one that was
 * just made in an estate with a journal ("here"). The first is a stranger's data.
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

/* The header and the steps were checked against the tables of recording.c. */
struct recording {
	struct json *header;
	struct json *steps;              /* the records by name, in their order */
	struct json *end;                /* NULL: it is incomplete */
	size_t cut_line;                 /* of a record that the file ends in; 0: none */
	size_t n_skipped, first_skipped; /* lines that are no records */
};

/* Call recording_done after a failure, too. ERR_LAB, ERR_FILE_READ, ERR_MEMORY. */
MUST_CHECK int recording_read(const char *path, struct recording *recording, struct error *err);
void recording_done(struct recording *recording);

/*
 * Makes the report, whose members commands/localhsm/parity.c declares. The caller frees it, after a
 * failure too. ERR_LAB if no step can be compared. ERR_INTERNAL if the journal does not fit here.
 * ERR_MEMORY.
 */
MUST_CHECK int parity_compare(const struct recording *here, const struct journal_report *journal,
    const struct recording *there, struct json **report, struct error *err);
/* Writes its members into the open object. */
void parity_write_json(struct json_writer *out, const struct json *report);
void parity_write_page(struct bytes *out, const struct json *report, struct page_medium medium);

#endif
