/* The text of an answer or an error, in the form that a command's style and its options ask for. */
#ifndef LOCALHSM_CLI_RENDER_H
#define LOCALHSM_CLI_RENDER_H

#include "base/attributes.h"
#include "base/error.h"
#include "cli/command.h"

#include <stdbool.h>

struct args;
struct bytes;
struct reply;

struct exit_status {
	const char *number, *meaning;
};

/* What one enum answer_style means. Each function may be NULL, except error. */
struct answer_format {
	const struct option_spec *options; /* added after the command's own */
	size_t n_options;
	bool has_envelope;     /* answers and errors are {"error_code": …, "data": …} */
	bool shows_partial;    /* the answer so far is shown if the command fails */
	bool takes_all_errors; /* even those of CLASS_API and CLASS_START */
	bool has_free_syntax;  /* options have any spelling, and any word may be a password */
	const struct exit_status *statuses; /* in place of the usual ones, up to {NULL}; or NULL */

	/* Checks the added options, before the command checks its own. */
	int (*check)(const struct args *args, struct error *err);
	/* Called before prepare, and after run. end gets a NULL err after success. */
	int (*begin)(const struct args *args, struct reply *reply, struct error *err);
	void (*end)(const struct command *command, struct reply *reply, const struct error *err);
	/* Appends the answer. */
	int (*render)(
	    const struct args *args, struct reply *reply, struct bytes *out, struct error *err);
	/* Appends the error, and returns the exit status. */
	int (*error)(const struct program *program, const char *path, const struct error *error,
	    struct bytes *out);
};

extern const struct answer_format format_envelope, format_text, format_silent, format_aws,
    format_lines;

const struct answer_format *format_of_command(const struct command *command);
/* The format of errors in the words, which come before any choice. */
const struct answer_format *format_of_path(const struct program *program, const char *path);
const struct answer_format *format_of_args(const struct args *args);

/* The render function of formats that show the answer as the command wrote it. */
int render_body(const struct args *args, struct reply *reply, struct bytes *out, struct error *err);
/* Appends the answer. ERR_USAGE for a --query that fails; ERR_MEMORY. */
MUST_CHECK int render_answer(const struct answer_format *format, const struct args *args,
    struct reply *reply, struct bytes *out, struct error *err);

/*
 * Appends the error to answer (standard output) or to message (standard error), whichever belongs
 * to its class and form. path names the command, for the operation's name in AWS's text. Not for
 * CLASS_USAGE. Returns the exit status.
 */
int render_error(const struct program *program, const struct answer_format *format,
    const char *path, const struct error *error, struct bytes *answer, struct bytes *message);

/* Whether LOCALHSM_ERROR_DETAIL asks for the code, the name and the hint of errors. */
bool render_wants_detail(void);

#endif
