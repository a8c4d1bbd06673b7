/*
 * Judges a migration by its plan and by lists that were saved after it. It needs no estate, and
 * writes nothing.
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
	const char *lists;          /* of a directory with the lists of both sides */
	const char *results;        /* of the run's CSV; NULL: it is looked for beside the plan */
	const char *destination_id; /* NULL: the plan, the run or the lists name it */
	bool allows_new_keys;       /* and users: those that the plan lacks are waived */
	int64_t now;
};

/*
 * ERR_FILE_READ; ERR_VERIFY if an input is of another kind. Lists that lack something are no
 * error: the migration is then not complete. The texts of request are borrowed until verify_free.
 */
MUST_CHECK int verify_migration(
    const struct verify_request *request, struct verification **verification, struct error *err);
void verify_free(struct verification *verification); /* takes NULL */

bool verify_is_complete(const struct verification *verification);
/* The verdict in a few sentences. */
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
