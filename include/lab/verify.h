/*
 * Verifies a migration against its plan and an inventory that was collected afterward. This
 * module only reads files, and doesn't need an estate.
 */
#ifndef LOCALHSM_LAB_VERIFY_H
#define LOCALHSM_LAB_VERIFY_H

#include "base/attributes.h"
#include "base/reply-node.h"
#include "lab/document.h"

#include <stdbool.h>
#include <stdint.h>

struct bytes;
struct error;
struct json_writer;
struct verification;

struct verify_request {
	const char *plan;           /* the path of plan.json */
	const char *lists;          /* the inventory directory for both clusters */
	const char *results;        /* the results CSV, or NULL to look next to the plan */
	const char *destination_id; /* NULL to determine it from the other inputs */
	bool allows_new_keys;       /* excludes keys and users that are not in the plan */
	int64_t now;
};

/*
 * Returns ERR_FILE_READ, or ERR_VERIFY if an input has the wrong format. Missing data is not an
 * error, but fails the verification. The request's strings are borrowed until verify_free.
 */
MUST_CHECK int verify_migration(
    const struct verify_request *request, struct verification **verification, struct error *err);
void verify_free(struct verification *verification); /* takes NULL */

bool verify_is_complete(const struct verification *verification);
/* Returns the headline and the counts, which contain no user-supplied text. */
const char *verify_summary(const struct verification *verification);

/* Writes the members that verify_reply declares into an open object. */
extern const struct reply_node verify_reply;
void verify_write_json(struct json_writer *out, const struct verification *verification);
/* Appends a document. If memory runs out, out is marked as failed. */
void verify_write_page(
    struct bytes *out, const struct verification *verification, struct page_medium medium);
/* Each key, user and finding is a test. */
void verify_write_junit(struct bytes *out, const struct verification *verification);

#endif
