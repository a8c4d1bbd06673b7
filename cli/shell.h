/*
 * The shell of one run of a program, and what its parts call of each other. Words come from argv or
 * from the lines of a session; from there on there is one way for both.
 */
#ifndef LOCALHSM_CLI_SHELL_H
#define LOCALHSM_CLI_SHELL_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/redact.h"
#include "cli/command.h"
#include "cli/input.h"

#include <stdbool.h>

struct parsed;
struct words;

struct shell {
	const struct program *program;
	struct command_context
	    context;         /* its app is the program's; interactive once in a session */
	struct input *input; /* the session's lines, or NULL */
	bool answer_lost;    /* an answer could not be written */
	bool has_ended;      /* see context_end_session */
	struct bytes after;  /* what the running command wants to be said behind its answer */
	/* For record.h: what the running command has answered, and what was said of its words. */
	struct bytes answered, refused;
	struct redaction redaction;
	bool is_declined;    /* the user stopped the running command at a question */
	bool was_understood; /* every word of the last command may be stored, except its secrets */
};

void shell_init(struct shell *shell, const struct program *program, void *app);
void shell_done(struct shell *shell);

/*
 * Does what the words came to, which is parsed (unless rc, what parse returned, says that err holds
 * a refusal): runs the command, prints help, or refuses. Returns the exit status.
 */
int shell_run(struct shell *shell, const struct words *words, const struct parsed *parsed, int rc,
    struct error *err);
/* Parses arguments with the tables of program, wipes their secrets, and calls shell_run. */
int shell_run_words(struct shell *shell, const struct program *program, const struct words *words);

/* Writes an answer to standard output; returns status, or that of ERR_OUTPUT if it was not taken.
 */
int shell_write(struct shell *shell, struct bytes *answer, int status);
/* Shows an error in the form of the program's plain answers; returns its exit status. */
int shell_show_error(struct shell *shell, const struct error *error);

/* Below the help of the program: what a newcomer must do first, on a terminal. */
void shell_show_first_step(struct shell *shell);

/* Asks on the terminal, without echo. Errors as context_ask_password. */
MUST_CHECK int shell_ask_secret(
    const char *text, const char *option, struct secret *answer, struct error *err);

/* The longest command, and the longest answer to a question, in bytes. */
size_t shell_line_max(const struct shell *shell);
/* As input.read, but shows the prompt without a terminal too, where the style does. */
enum input_result shell_read(
    struct shell *shell, const char *prompt, const char *before, struct secret *line);
/* Raises the error of INPUT_FAILED or INPUT_TOO_LONG. */
int shell_input_error(const struct shell *shell, struct error *err);
/* For each visible answer to a question: keeps it out of the record, and names odd characters. */
void shell_note_answer(struct shell *shell, const struct secret *answer);

/* Reads lines and runs them until the session ends; returns the exit status. */
int repl_run(struct shell *shell);

#endif
