/*
 * Formats a command's output and errors, according to the command's style and its output options.
 */
#ifndef LOCALHSM_CLI_RENDER_H
#define LOCALHSM_CLI_RENDER_H

#include "base/attributes.h"
#include "base/error.h"
#include "cli/command.h"

struct args;
struct bytes;
struct reply;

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
	 * True if this format prints every kind of error. If false, AWS API errors (CLASS_API) and
	 * startup errors (CLASS_START) are printed in their own formats.
	 */
	bool takes_all_errors;
	/*
	 * True for tools such as key_mgmt_util, which accept a password as a positional argument.
	 * After a syntax error in such a tool, any argument could be a password.
	 */
	bool has_free_syntax;
	/*
	 * The exit statuses to list in the man page, terminated by a {NULL} entry. If this field is
	 * NULL, the standard statuses are listed.
	 */
	const struct exit_status *statuses;

	/*
	 * Validates the options that the format adds. Called before the command's own 'check' hook.
	 */
	int (*check)(const struct args *args, struct error *err);
	/*
	 * The 'begin' callback runs before the program's 'prepare' hook. The 'end' callback runs
	 * after the command, and its 'err' is NULL if the command succeeded.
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
    format_lines, format_fields, format_fields_as_text;

/* Returns the output format that the command's 'style' field selects. */
const struct answer_format *format_of_command(const struct command *command);
/*
 * Returns the output format for an error that occurs while the command line is being parsed. At
 * that point, only the command's name ('path') is known, and its options aren't.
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
 * Formats an error other than a usage error, and returns the exit status. Text for standard output
 * is appended to 'answer', and text for standard error is appended to 'message'. 'path' is the
 * command's name, which supplies the operation name in AWS API errors.
 */
int render_error(const struct program *program, const struct answer_format *format,
    const char *path, const struct error *error, struct bytes *answer, struct bytes *message);

/*
 * Returns true if the LOCALHSM_ERROR_DETAIL environment variable turns on detailed errors, which
 * include the error's code, name, and hint.
 */
bool render_wants_detail(void);

#endif
