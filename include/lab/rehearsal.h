/*
 * Builds the output of 'localhsm report', which summarizes a rehearsal. The report lists the
 * recorded commands, and shows where each key was copied.
 */
#ifndef LOCALHSM_LAB_REHEARSAL_H
#define LOCALHSM_LAB_REHEARSAL_H

#include "base/attributes.h"
#include "base/pool.h"
#include "base/reply-node.h"
#include "lab/document.h"
#include "lab/movement.h"
#include "localhsm/journal.h"
#include "localhsm/logs.h"

#include <stddef.h>
#include <stdint.h>

struct bytes;
struct error;
struct estate;
struct json_writer;
struct leniency;

struct rehearsal_options {
	/*
	 * Number of cloudhsm-cli commands that are assumed to run per second on a real cluster.
	 * Must be at least 1.
	 */
	uint64_t calls_per_second;
	double price; /* Price of one HSM per hour. */
	bool has_price;
	bool shows_all; /* If true, list every command and every migrated key individually. */
};

/*
 * Describes one way in which localhsm might differ from AWS, and counts the commands that were
 * affected. Either localhsm relied on a guess, or it accepted a request that AWS may reject.
 */
struct guess_usage {
	const char *text;
	/*
	 * If localhsm accepted a request that AWS may reject, this field describes that type of
	 * request. Otherwise, it is NULL. It is also NULL if the recorded type is unknown to this
	 * version of localhsm.
	 */
	const struct leniency *leniency;
	bool is_error_message; /* True if 'text' is an error message that AWS may word differently.
				*/
	size_t count;
};

struct guess_usages {
	/* The guesses and accepted requests, in order of first occurrence. */
	struct guess_usage *at;
	size_t count;
};

/* The data for a report on everything that happened since the journal was turned on. */
struct rehearsal {
	struct pool pool;
	struct rehearsal_options options;
	struct journal_report full_journal;
	/*
	 * The journal without localhsm's read-only commands. This is a shallow copy of
	 * 'full_journal'.
	 */
	struct journal_report journal;
	struct movement movement;
	struct log_gap gap;
	struct guess_usages guesses, leniencies;
	size_t n_failed; /* Number of failed commands, including failed library calls. */
	/*
	 * Number of failed calls to the client libraries, such as PKCS #11. Successful calls are
	 * not recorded.
	 */
	size_t n_library_calls;
	double cost; /* Estimated cost of the HSM-hours on AWS. */
};
/*
 * Collects the data for 'localhsm report'. Returns the same errors as estate_journal_read(). The
 * caller must call rehearsal_done(), even after a failure.
 */
MUST_CHECK int rehearsal_read(struct estate *estate, const struct rehearsal_options *options,
    struct rehearsal *rehearsal, struct error *err);
void rehearsal_done(struct rehearsal *rehearsal);

/* rehearsal_reply declares the JSON fields that rehearsal_write_json() adds to an open object. */
extern const struct reply_node rehearsal_reply;
void rehearsal_write_json(struct json_writer *out, const struct rehearsal *rehearsal);
/* Appends the report as text, Markdown, or HTML. Marks 'out' as failed if memory runs out. */
void rehearsal_write_page(
    struct bytes *out, const struct rehearsal *rehearsal, struct page_medium medium);

#endif
