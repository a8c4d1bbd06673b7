/*
 * This header supports programs such as key_mgmt_util, which print plain lines of text instead of
 * JSON. Such a program sets 'line_style', and declares all of its commands as ANSWER_LINES. The
 * following rules then apply:
 *
 * - Options have a single hyphen, so {.name = "min_srv"} is typed as -min_srv.
 * - A positional argument is optional unless it has OPTION_REQUIRED. Use 'one_of' to make it an
 *   alternative to an option, as in {<password> | -hpswd}.
 * - Prompts are written to standard output. Responses are read from standard input, even outside an
 *   interactive session.
 */
#ifndef LOCALHSM_CLI_LINES_H
#define LOCALHSM_CLI_LINES_H

#include "cli/command.h"

enum lines_grammar {
	/* A command name may be shortened to a unique prefix, such as listU. */
	LINES_PREFIXES = 1U << 0,
	LINES_ANY_CASE = 1U << 1, /* Command and option names are case-insensitive. */
	LINES_EQUALS = 1U << 2,   /* An option may be written as -name=value. */
	/* An option name may be shortened to a unique prefix, but -h always requests help. */
	LINES_OPTION_PREFIXES = 1U << 3,
};

/* A heading in the list of commands. */
struct lines_section {
	const char *before; /* The name of the first command in this section of the help. */
	const char *text;   /* The heading, including its final newline. */
};

struct line_style {
	unsigned grammar;
	/*
	 * An internal command that receives the program's startup options, and runs before the
	 * interactive session begins. It has an empty name, and isn't in the program's command
	 * table. This field is NULL if the program has no interactive mode.
	 */
	const struct command *start;
	/*
	 * The keyword, such as "singlecmd", that tells the program to run the remaining arguments
	 * as a command instead of starting a session. Use an empty string if no keyword is needed,
	 * or NULL if the program is only interactive.
	 */
	const char *single;

	/*
	 * These fields define the layout of the command list in the help: its introduction, its
	 * headings, and its column positions.
	 */
	const char *help_head;
	const struct lines_section *sections;
	size_t n_sections;
	size_t name_column, summary_column;

	/*
	 * An optional hook that appends the status lines that the real tool prints after each
	 * command. 'err' is NULL if the command succeeded.
	 */
	void (*trailer)(struct command_context *context, const struct command *command,
	    struct reply *reply, const struct error *err);
};

/*
 * Appends formatted text to the command's output, which is printed even if the command fails.
 * Control characters in the arguments are escaped, including newlines and tabs. Newlines and tabs
 * in 'format' itself are preserved.
 */
void reply_print(struct reply *reply, const char *format, ...) PRINTF_LIKE(2, 3);
/*
 * Appends 'text' to the command's output, escaping control characters other than newlines and tabs.
 */
void reply_print_lines(struct reply *reply, const char *text);
/*
 * Call this if the command has already printed its own error message. The framework then omits its
 * default error message, or shows it only as a hint on a terminal.
 */
void reply_refused(struct reply *reply);
bool reply_is_refused(const struct reply *reply);

/*
 * Flushes the pending output, prints 'question', and reads one line into 'answer'. If 'hidden' is
 * true, the terminal doesn't echo the input. Returns ERR_NO_ANSWER at the end of input, and
 * ERR_INTERRUPTED on Ctrl-C.
 */
MUST_CHECK int reply_ask(struct reply *reply, const char *question, bool hidden,
    struct secret *answer, struct error *err);

struct question {
	const char *text; /* The prompt, such as "Do you want to continue(y/n)?". */
	/*
	 * The accepted responses, separated by spaces, such as "y n". They are case-insensitive.
	 * Put the response that means "continue" first, because any other response is treated as
	 * canceling the command. A canceled command is logged like a failed one, with possible
	 * secrets redacted from its arguments.
	 */
	const char *answers;
	/* The message to print after an invalid response, including its final newline. */
	const char *invalid;
};
/*
 * Repeats a question until the user enters an accepted response, and sets '*choice' to the index of
 * that response. Returns the same errors as reply_ask().
 */
MUST_CHECK int reply_choose(
    struct reply *reply, const struct question *question, size_t *choice, struct error *err);

/* Ends the interactive session after the current command finishes. */
void context_end_session(struct command_context *context);

/* The arguments of one command in a user's script, including their original quotes. */
struct lines_words {
	char *const *at;
	size_t count;
	/*
	 * True if the arguments were passed to the program on its command line, and false if they
	 * are input for an interactive session. Only a command line can contain two commands (see
	 * COMMAND_LEADS).
	 */
	bool is_single;
	/*
	 * True if the shell would expand variables in these arguments. The value of an argument
	 * such as $LABEL is unknown until the script runs, so the parser doesn't validate it, and
	 * args_text() returns NULL for it.
	 */
	bool expands;
};
typedef int lines_visit_fn(
    void *to, const struct command *command, const struct args *args, struct error *err);
/*
 * Parses a command line, and calls 'visit' for each command instead of running it. Returns
 * ERR_USAGE if the command line is invalid.
 */
MUST_CHECK int lines_visit(const struct program *program, const struct lines_words *typed,
    lines_visit_fn *visit, void *to, struct error *err);
/*
 * Returns an option's value exactly as it was typed, or the option's name if it takes no value.
 * Returns NULL if the option is absent. Use this only in a lines_visit() callback.
 */
const char *args_typed(const struct args *args, unsigned option);

#endif
