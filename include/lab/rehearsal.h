/* What was done since the journal began, and where the keys went: what `localhsm report` shows. */
#ifndef LOCALHSM_LAB_REHEARSAL_H
#define LOCALHSM_LAB_REHEARSAL_H

#include "base/attributes.h"
#include "base/pool.h"
#include "base/reply-node.h"
#include "lab/document.h"
#include "lab/movement.h"
#include "localhsm/journal.h"
#include "localhsm/logs.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;
struct error;
struct estate;
struct json_writer;
struct leniency;

struct rehearsal_options {
	uint64_t calls_per_second; /* of cloudhsm-cli on the real service; at least 1 */
	double price;              /* of one HSM for an hour */
	bool has_price;
	bool shows_all; /* a page lists every command, and each moved key in a row */
};

/* A guess or a leniency, and how many commands met it. */
struct met_guess {
	const char *text;
	const struct leniency *leniency; /* NULL for a guess, and for one of a later release */
	bool is_refusal; /* text is what was said, in words that the service may not use */
	size_t count;
};

struct met_list {
	struct met_guess *at; /* in the order in which they were met */
	size_t count;
};

/* What was done since the journal began. */
struct rehearsal {
	struct pool pool;
	struct rehearsal_options options;
	struct journal_report whole;
	/* A view of that, without the commands of localhsm's own that have changed nothing. */
	struct journal_report journal;
	struct movement movement;
	struct log_gap gap;
	struct met_list guesses, leniencies;
	size_t n_refused;       /* Failed commands, including failed library calls. */
	size_t n_library_calls; /* The journal records a library call only if it fails. */
	double cost;            /* of the HSM hours */
};
/* The caller calls rehearsal_done, also on failure. Errors as estate_journal_read. */
MUST_CHECK int rehearsal_read(struct estate *estate, const struct rehearsal_options *options,
    struct rehearsal *rehearsal, struct error *err);
void rehearsal_done(struct rehearsal *rehearsal);

/* Writes the members that rehearsal_reply declares into an open object. */
extern const struct reply_node rehearsal_reply;
void rehearsal_write_json(struct json_writer *out, const struct rehearsal *rehearsal);
/* Appends a document. If memory runs out, out is marked as failed. */
void rehearsal_write_page(
    struct bytes *out, const struct rehearsal *rehearsal, struct page_medium medium);

#endif
