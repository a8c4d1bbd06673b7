/*
 * The style of tools that answer in lines of text, such as key_mgmt_util. A program has it if its
 * table names a struct line_style, and all its commands then have the style ANSWER_LINES.
 *
 * - An option is one dash and its name: {.name = "min_srv"} is -min_srv, {.name = "l"} is -l.
 * - A positional argument is optional unless it is OPTION_REQUIRED. It may share one_of with an
 *   option: {<password> | -hpswd}.
 * - Questions are part of the answer. The user answers them on standard input, in single commands
 *   too.
 */
#ifndef LOCALHSM_CLI_LINES_H
#define LOCALHSM_CLI_LINES_H

#include "cli/command.h"

enum lines_grammar {
	LINES_PREFIXES = 1U << 0, /* a unique beginning of a command's word is enough: listU */
	LINES_ANY_CASE = 1U << 1, /* names of commands and options match in either case */
	LINES_EQUALS = 1U << 2,   /* -name=value means -name value */
	LINES_OPTION_PREFIXES = 1U << 3, /* a unique beginning names an option, except -h */
};

/* A heading in the list of commands. */
struct lines_section {
	const char *before; /* the path of the command that follows it */
	const char *text;   /* whole lines */
};

struct line_style {
	unsigned grammar;
	/*
	 * Takes the program's arguments, and runs before the session. Its path is "", and it is not
	 * among the commands. NULL: the program has no session.
	 */
	const struct command *start;
	/*
	 * The first argument that runs the others as commands: "singlecmd". "": any arguments are a
	 * command. NULL: there is only the session.
	 */
	const char *single;

	/* The list of commands: the lines above it, its headings, and where its columns begin. */
	const char *help_head;
	const struct lines_section *sections;
	size_t n_sections;
	size_t name_column, summary_column;

	/*
	 * Adds the tool's last lines to the answer, after prepare and run. err is NULL after
	 * success. May be NULL.
	 */
	void (*trailer)(struct command_context *context, const struct command *command,
	    struct reply *reply, const struct error *err);
};

/*
 * Adds text to the answer. Line breaks and tabs of the format stay. The arguments are escaped
 * (visible.h), their line breaks and tabs too. The text is shown even if the command fails.
 */
void reply_print(struct reply *reply, const char *format, ...) PRINTF_LIKE(2, 3);
/* The same for a text whose line breaks and tabs stay. */
void reply_print_lines(struct reply *reply, const char *text);
/*
 * Notes that the answer has told of the error that the command returns. The error's own text is
 * then only a hint at a terminal. Without this call, the shell writes it to standard error.
 */
void reply_refused(struct reply *reply);
bool reply_is_refused(const struct reply *reply);

/*
 * Shows the answer so far and the question, and reads one line. hidden: a terminal does not echo
 * it. ERR_NO_ANSWER at the end of input, ERR_INTERRUPTED on Ctrl-C.
 */
MUST_CHECK int reply_ask(struct reply *reply, const char *question, bool hidden,
    struct secret *answer, struct error *err);

struct question {
	const char *text;    /* "Do you want to continue(y/n)?" */
	const char *answers; /* words divided by blanks, matched in either case: "y n" */
	const char *invalid; /* whole lines that are shown before the question is repeated */
};
/* Asks until it gets one of the answers; *choice is its index. Errors as reply_ask. */
MUST_CHECK int reply_choose(
    struct reply *reply, const struct question *question, size_t *choice, struct error *err);

/* Ends the session after the running command. */
void context_end_session(struct command_context *context);

/* The words of a command in a script, with their quotes. */
struct lines_words {
	char *const *at;
	size_t count;
	bool is_single; /* they are arguments of the program: see COMMAND_LEADS */
	bool expands;   /* a value that has a shell variable is not checked, and has no args_text */
};
typedef int lines_visit_fn(
    void *to, const struct command *command, const struct args *args, struct error *err);
/* Parses the words, and calls visit for each command in the place of run. ERR_USAGE. */
MUST_CHECK int lines_visit(const struct program *program, const struct lines_words *typed,
    lines_visit_fn *visit, void *to, struct error *err);
/* During a visit: the value or the flag as it was typed; NULL if it is not given. */
const char *args_typed(const struct args *args, unsigned option);

#endif
