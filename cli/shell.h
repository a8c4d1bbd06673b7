/*
 * This header declares the state and internal functions of the command-line framework. Each process
 * has one struct shell.
 *
 * Commands from argv and from an interactive session are handled in the same way. parse()
 * interprets the arguments. shell_run() then runs the command, prints its output or error, and
 * passes the result to the program's 'record' hook for logging. Secrets must never appear in an
 * error message, the history, or the log.
 */
#ifndef LOCALHSM_CLI_SHELL_H
#define LOCALHSM_CLI_SHELL_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/redact.h"
#include "cli/command.h"
#include "cli/diagnose.h"
#include "cli/input.h"

struct answer_format;
struct parsed;
struct words;

struct shell {
	const struct program *program;
	struct command_context context; /* The context that is passed to each command. */
	struct input *input; /* The source of input lines, or NULL if none has been opened. */
	bool answer_lost;    /* True if writing a command's output has failed. */
	bool has_ended;      /* True after a command calls context_end_session(). */
	struct bytes after;  /* Warnings and hints to print after the current command's output. */
	const struct answer_format *format; /* The format of the current command's output. */
	struct bytes summary; /* The line from context_summarize() that begins text output. */
	/* The current command's output and usage error, saved for the program's 'record' hook. */
	struct bytes answered, refused;
	struct redaction redaction;
	struct diagnosis_state diagnosis;
	/*
	 * True if the user gave an answer other than "continue" at the last prompt, which usually
	 * cancels the command. reply_choose() treats the first accepted response as "continue".
	 */
	bool is_declined;
	/*
	 * True if the last command is safe to save in the history file once its secret values have
	 * been removed.
	 */
	bool was_understood;
	/* The number of upcoming piped lines that might be passwords for a command that failed. */
	unsigned n_password_lines;
};

void shell_init(struct shell *shell, const struct program *program, void *app);
void shell_done(struct shell *shell);

/*
 * Acts on a parsed command line by running the command, printing help, or reporting an error. 'rc'
 * and 'err' are the results of parse(). Returns the exit status.
 */
int shell_run(struct shell *shell, const struct words *words, const struct parsed *parsed, int rc,
    struct error *err);
/*
 * Parses 'words' with the command table of 'program', wipes any secrets from 'words', and calls
 * shell_run(). Returns the exit status.
 */
int shell_run_words(struct shell *shell, const struct program *program, const struct words *words);

/*
 * Writes 'answer' to standard output, adds a final newline if necessary, and returns 'status'. If
 * the write fails, reports ERR_OUTPUT and returns that error's exit status instead. A closed pipe
 * (EPIPE) doesn't count as a failure.
 */
int shell_write(struct shell *shell, struct bytes *answer, int status);
/* Appends 'text' to 'out' through the program's 'annotate' hook, if it has one. */
void shell_annotate(const struct shell *shell, const char *text, struct bytes *out);
/* Returns true if the command 'path' imitates a real tool, and isn't one of localhsm's own. */
bool shell_is_imitating(const struct shell *shell, const char *path);
/* Like context_hint() and context_advise(), but 'localhsm run' doesn't receive the hint. */
void shell_show_hint(struct shell *shell, const char *text);
void shell_show_advice(struct shell *shell, const struct error *err);
/* Prints an error in the program's default format, and returns the error's exit status. */
int shell_show_error(struct shell *shell, const struct error *error);

/*
 * On a terminal, prints a hint about any setup that a new user must do first. Call this after
 * printing the program's help.
 */
void shell_show_first_step(struct shell *shell);

/*
 * Prompts for a secret on the terminal, with echo turned off. Returns the same errors as
 * context_ask_password().
 */
MUST_CHECK int shell_ask_secret(
    const char *text, const char *option, struct secret *answer, struct error *err);

/* Returns the maximum length of a command or of a response to a prompt, in bytes. */
size_t shell_line_max(const struct shell *shell);
/*
 * Reads one line of input for the interactive session. Without a terminal, the prompt is printed
 * only if the real tool would print it too.
 */
enum input_result shell_read(
    struct shell *shell, const char *prompt, const char *before, struct secret *line);
/*
 * Call this after a read returns INPUT_FAILED or INPUT_TOO_LONG. Stores the corresponding error in
 * 'err', and returns the error code.
 */
int shell_input_error(const struct shell *shell, struct error *err);
/*
 * Call this for each visible (nonpassword) response that the user enters at a prompt. It keeps the
 * response out of the journal, and warns about any invisible or look-alike characters in it.
 */
void shell_note_answer(struct shell *shell, const struct secret *answer);

/* Reads and runs commands until the interactive session ends. Returns the exit status. */
int repl_run(struct shell *shell);

#endif
