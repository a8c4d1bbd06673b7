/*
 * What localhsm shows about an estate, for any front end: no function here needs a shell.
 *
 * JSON is streamed, because a comparison or a journal can have many thousand entries. A function
 * writes members into an object that the caller has opened, so each front end adds its own
 * envelope. After an error the caller discards the output.
 */
#ifndef LOCALHSM_REPORT_H
#define LOCALHSM_REPORT_H

#include "base/attributes.h"
#include "localhsm/journal.h"
#include "localhsm/movement.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct cluster_view;
struct compare_request;
struct comparison;
struct error;
struct estate;
struct json_writer;
struct plan;
struct store;

void report_cluster(struct json_writer *out, const struct cluster_view *cluster);
/* Writes a whole object, into an open array. */
MUST_CHECK int report_appliance(
    struct json_writer *out, struct store *store, uint64_t serial, struct error *err);

/* The differences, with the commands that fix them. ERR_MEMORY. */
MUST_CHECK int report_comparison(struct json_writer *out, const struct comparison *comparison,
    const struct compare_request *request, struct error *err);

struct rehearsal_options {
	uint64_t calls_per_second; /* of cloudhsm-cli on the real service; at least 1 */
	double price;              /* of one HSM for an hour */
	bool has_price;
	bool shows_all; /* a page lists every command, and each moved key in a row */
};

/* A guess or a leniency, and how many commands met it. */
struct met_guess {
	char *text;
	bool is_refusal; /* text is what was said, in words that the service may not use */
	size_t count;
};

struct met_list {
	struct met_guess *at; /* in the order in which they were met */
	size_t count;
};

/* What was done since the journal began. */
struct rehearsal {
	struct rehearsal_options options;
	struct journal_report journal;
	struct movement movement;
	struct met_list guesses, leniencies;
	size_t n_refused;
	double cost; /* of the HSM hours */
};
/* The caller calls rehearsal_done, also on failure. Errors as estate_journal_read. */
MUST_CHECK int rehearsal_read(struct estate *estate, const struct rehearsal_options *options,
    struct rehearsal *rehearsal, struct error *err);
void rehearsal_done(struct rehearsal *rehearsal);

enum page_form { PAGE_TEXT, PAGE_MARKDOWN, PAGE_HTML };

void report_rehearsal(struct json_writer *out, const struct rehearsal *rehearsal);
/* Appends a document. If memory runs out, out is marked as failed. */
void report_rehearsal_page(
    struct bytes *out, const struct rehearsal *rehearsal, enum page_form form);

void report_plan(struct json_writer *out, const struct plan *plan);
/* These append to out, and mark it as failed if memory runs out. */
void report_plan_page(struct bytes *out, const struct plan *plan, enum page_form form);
/* A row for each key and user. For a terminal, control characters are shown as escapes. */
void report_plan_csv(struct bytes *out, const struct plan *plan, bool for_terminal);
/* The verdict in a sentence or two: "329 of 394 keys can move. 65 cannot." */
void report_plan_summary(struct bytes *out, const struct plan *plan);

#endif
