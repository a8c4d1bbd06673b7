/*
 * Verifies a migration by comparing its plan with an inventory of the clusters. The inventory must
 * be collected after the migration. This module only reads files, and doesn't use the simulator's
 * state.
 */
#ifndef LOCALHSM_LAB_VERIFY_H
#define LOCALHSM_LAB_VERIFY_H

#include "base/attributes.h"
#include "base/reply-node.h"
#include "lab/document.h"

#include <stdint.h>

struct bytes;
struct error;
struct json_writer;
struct saved_inventory;
struct verification;

struct verify_request {
	const char *plan;  /* Path of plan.json. */
	const char *lists; /* Path of the inventory directory for both clusters. */
	/*
	 * Path of the CSV file in which the runbook recorded its results, or NULL to look for that
	 * file next to plan.json.
	 */
	const char *results;
	/* The destination cluster's ID, or NULL to determine it from the input files. */
	const char *destination_id;
	bool allows_new_keys; /* If true, ignore keys and users that are not in the plan. */
	int64_t now;
};

/*
 * Verifies a migration. On success, the caller must free *verification with verify_free(), and must
 * keep the strings in 'request' valid until then.
 *
 * Returns ERR_FILE_READ if an input can't be read, or ERR_VERIFY if an input has the wrong format.
 * An incomplete inventory is not an error, but makes verify_is_complete() return false.
 */
MUST_CHECK int verify_migration(
    const struct verify_request *request, struct verification **verification, struct error *err);
/* Frees the result of verify_migration(). Does nothing if 'verification' is NULL. */
/* Returns the inventory that was verified. It is valid until verify_free() is called. */
const struct saved_inventory *verify_inventory(const struct verification *verification);
void verify_free(struct verification *verification);

bool verify_is_complete(const struct verification *verification);
/*
 * Returns a summary of the verification result, including the key counts. The summary contains no
 * user-supplied text.
 */
const char *verify_summary(const struct verification *verification);

/* verify_reply declares the JSON fields that verify_write_json() adds to an open object. */
extern const struct reply_node verify_reply;
void verify_write_json(struct json_writer *out, const struct verification *verification);
/* Appends the result as text, Markdown, or HTML. Marks 'out' as failed if memory runs out. */
void verify_write_page(
    struct bytes *out, const struct verification *verification, struct page_medium medium);
/* Appends the result as JUnit XML, with one test case for each key, user, and finding. */
void verify_write_junit(
    struct bytes *out, const struct verification *verification, unsigned milliseconds);

#endif
