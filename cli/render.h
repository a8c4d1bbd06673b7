/*
 * Formats a command's output and errors, according to the command's style and its output options.
 */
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

/*
 * Implements one output format (see enum answer_style). Every callback except 'error' may be NULL.
 */
struct answer_format {
	/* Options that the format adds after the command's own options. */
	const struct option_spec *options;
	size_t n_options;
	/* True if output and errors are wrapped in {"error_code": ..., "data": ...}. */
	bool has_envelope;
	bool shows_partial; /* True if partial output is printed when the command fails. */
	/*
	 * True if this format also prints CLASS_API and CLASS_START errors, which normally have
	 * their own formats.
	 */
	bool takes_all_errors;
	/*
	 * True if options don't follow the usual naming rules, and any argument may be a password.
	 */
	bool has_free_syntax;
	/*
	 * The format's own exit statuses for the man page, ending with {NULL}. NULL selects the
	 * standard statuses.
	 */
	const struct exit_status *statuses;

	/*
	 * Validates the options that the format adds. Called before the command's own 'check' hook.
	 */
	int (*check)(const struct args *args, struct error *err);
	/*
	 * 'begin' is called before the program's 'prepare' hook, and 'end' after the command has
	 * run. On success, 'end' receives NULL for 'err'.
	 */
	int (*begin)(const struct args *args, struct reply *reply, struct error *err);
	void (*end)(const struct command *command, struct reply *reply, const struct error *err);
	/* Appends the formatted output to 'out'. */
	int (*render)(
	    const struct args *args, struct reply *reply, struct bytes *out, struct error *err);
	/* Appends the formatted error to 'out', and returns the exit status. */
	int (*error)(const struct program *program, const char *path, const struct error *error,
	    struct bytes *out);
};

extern const struct answer_format format_envelope, format_text, format_silent, format_aws,
    format_lines;

const struct answer_format *format_of_command(const struct command *command);
/*
 * Returns the format for errors that occur during parsing, before any option can select a format.
 */
const struct answer_format *format_of_path(const struct program *program, const char *path);
/* Returns the format that the command uses with these arguments. */
const struct answer_format *format_of_args(const struct args *args);

/* A 'render' callback that copies the command's output unchanged. */
int render_body(const struct args *args, struct reply *reply, struct bytes *out, struct error *err);
/*
 * Appends the formatted output to 'out'. Returns ERR_USAGE if a --query expression fails, or
 * ERR_MEMORY.
 */
MUST_CHECK int render_answer(const struct answer_format *format, const struct args *args,
    struct reply *reply, struct bytes *out, struct error *err);

/*
 * Formats an error, and returns the exit status. Depending on the format and the error's class, the
 * text is appended to 'answer' for standard output, or to 'message' for standard error. 'path'
 * names the command, from which AWS error messages derive the operation name. Don't use this
 * function for CLASS_USAGE errors.
 */
int render_error(const struct program *program, const struct answer_format *format,
    const char *path, const struct error *error, struct bytes *answer, struct bytes *message);

/* Returns true if LOCALHSM_ERROR_DETAIL requests the code, name, and hint of each error. */
bool render_wants_detail(void);

#endif
