/*
 * Declares the internal state of a reply, which is the output that a command builds with the
 * functions in cli/reply.h.
 *
 * The framework calls answer_init() before the command runs, answer_finish() if the command
 * succeeds, and answer_done() in every case. The functions in cli/reply.h don't return errors. They
 * store the first error in the reply, and answer_finish() returns it.
 */
#ifndef LOCALHSM_CLI_ANSWER_H
#define LOCALHSM_CLI_ANSWER_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "cli/reply.h"
#include "cli/table.h"
#include "json/writer.h"

#include <stddef.h>

/*
 * The maximum nesting depth of a command's output. The tests in tests/table check each schema
 * against this limit.
 */
#define ANSWER_DEPTH 24

struct shell;

struct answer_level {
	/* The schema of the JSON object, array, or map that is being written. */
	const struct reply_node *node;
	size_t next; /* The index in the object's schema of the next field to write. */
};

/* One page of API results, as recorded by reply_page(). */
struct answer_page {
	size_t count;
	char *next_token;
};

struct reply {
	const struct reply_node *root;
	bool envelope; /* True if the output is wrapped in {"error_code": 0, "data": ...}. */
	bool filled;
	/* The output that hasn't been written yet. It is unused after answer_make_tree(). */
	struct bytes body;
	struct json_writer writer;
	struct answer_level levels[ANSWER_DEPTH];
	size_t depth;
	/* The page boundaries, if the output comes from a paginated API call. */
	struct answer_page *pages;
	size_t n_pages;
	/*
	 * True if the command supplied its own JSON with reply_instead(), bypassing the output
	 * schema.
	 */
	bool is_other;
	bool is_document; /* True if reply_document() supplied the output as text. */
	/* True if the command has already printed its own error message (see reply_refused()). */
	bool is_refused;
	bool flows; /* True if the output may be streamed (see reply_long_array()). */
	/* Writes 'body' to standard output and clears it. If NULL, the output is never streamed. */
	void (*pour)(struct reply *reply);
	/*
	 * The state of the command-line framework. The pour() callback needs it to write the
	 * output.
	 */
	struct shell *shell;
	int lost;        /* The errno value if streaming to standard output failed, or 0. */
	unsigned output; /* The AWS CLI output format, as an enum aws_output. */
	/* The first error that occurred. Values that are added after an error are ignored. */
	struct error error;
};

void answer_init(struct reply *reply, const struct reply_node *root, bool envelope);
/* Frees the memory that the reply owns. */
void answer_done(struct reply *reply);
/*
 * Stores the command's output as a JSON tree instead of text, so that the output can be queried or
 * converted to another format. Call this before adding any value. Don't use it if the output is
 * wrapped in {"error_code": ..., "data": ...}.
 */
void answer_make_tree(struct reply *reply);
/*
 * Returns a command's finished output as a JSON tree, which the caller must free. If memory runs
 * out, sets 'err' to ERR_MEMORY and returns NULL.
 */
struct json *answer_take_tree(struct reply *reply, struct error *err);

/*
 * Completes the command's output in 'reply->body', without a final newline. If the command produced
 * no output, the body contains only the {"error_code": ...} wrapper, or is empty for formats that
 * have no wrapper.
 *
 * Returns ERR_INTERNAL if the output doesn't match its schema, and ERR_MEMORY if memory runs out.
 */
MUST_CHECK int answer_finish(struct reply *reply, struct error *err);

#endif
