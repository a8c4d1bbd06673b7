/* The session: lines become commands, until quit, exit or the end of input. */
#include "cli/shell.h"

#include "base/bytes.h"
#include "base/leniency.h"
#include "base/secret.h"
#include "base/visible.h"
#include "cli/args.h"
#include "cli/confusable.h"
#include "cli/history.h"
#include "cli/input.h"
#include "cli/interrupt.h"
#include "cli/keyboard.h"
#include "cli/output.h"
#include "cli/parse.h"
#include "cli/piped.h"
#include "cli/record.h"
#include "cli/shell-syntax.h"
#include "cli/style/style.h"
#include "cli/tokenise.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PROMPT_MAX 160

static struct input *open_input(struct shell *shell)
{
	struct input *input = NULL;

	if (isatty(STDIN_FILENO) && (isatty(STDOUT_FILENO) || isatty(STDERR_FILENO)))
		input = input_edit(shell);
	return input ? input : input_plain(STDIN_FILENO, shell_line_max(shell), true);
}

static void current_prompt(struct shell *shell, char *buffer, size_t size)
{
	const struct program *program = shell->program;
	const char *standard = program->repl_prompt ? program->repl_prompt : "> ";

	buffer[0] = '\0';
	if (program->prompt)
		program->prompt(shell->context.app, buffer, size);
	if (buffer[0] == '\0')
		snprintf(buffer, size, "%s", standard);
}

/* Reads a command of one or more lines. What was read before the end of input is a command too. */
static enum input_result read_command(
    struct shell *shell, const struct piped *piped, struct secret *command)
{
	char prompt[PROMPT_MAX], quote = '\0';

	current_prompt(shell, prompt, sizeof(prompt));
	piped_prompt(piped, prompt);
	for (;;) {
		struct secret line = SECRET_INIT;
		enum input_result result = shell_read(shell, prompt, secret_text(command), &line);
		bool goes_on =
		    result == INPUT_LINE && line_continues(secret_text(&line), line.len, &quote);

		if (result == INPUT_LINE && secret_append(command, line.data, line.len) != 0)
			result = INPUT_NO_MEMORY;
		secret_done(&line);
		if (command->len > shell_line_max(shell)) {
			shell->input->exceeded = shell_line_max(shell);
			return INPUT_TOO_LONG;
		}
		if (result == INPUT_END && command->len > 0)
			return INPUT_LINE;
		if (result != INPUT_LINE || !goes_on)
			return result;
		if (secret_append(command, "\n", 1) != 0)
			return INPUT_NO_MEMORY;
		snprintf(prompt, sizeof(prompt), "> ");
	}
}

/* A pasted line may begin with the name of the program, with or without its directory. */
static void skip_program_name(const struct program *program, struct words *words)
{
	if (words->count > 0 && strcmp(basename(words->at[0]), program->name) == 0 &&
	    leniency_allows(LENIENCY_PROGRAM_NAME))
		words_skip(words, 1);
}

static bool is_end(const char *word)
{
	return strcmp(word, "quit") == 0 || strcmp(word, "exit") == 0;
}

static bool ends_session(const struct words *words)
{
	return words->count == 1 && is_end(words->at[0]) &&
	       (strcmp(words->at[0], "quit") == 0 || leniency_allows(LENIENCY_SESSION_EXIT));
}

/* "help quit", "quit --help": the two words are no commands of the table, which help is made of. */
static bool asks_about_end(const struct words *words)
{
	if (words->count != 2)
		return false;
	if (is_end(words->at[1]))
		return strcmp(words->at[0], "help") == 0;
	return is_end(words->at[0]) &&
	       (strcmp(words->at[1], "--help") == 0 || strcmp(words->at[1], "-h") == 0);
}

/* "quit now": a command of the session, and a word that it has no use for. */
static bool misuses_end(const struct words *words)
{
	return words->count > 1 && is_end(words->at[0]);
}

static void refuse_end(struct shell *shell, const char *word, const struct secret *command)
{
	struct bytes message = BYTES_INIT;

	bytes_append_format(&message,
	    "error: %s takes no arguments\n\nUsage: %s\n\nFor more information, try '--help'.\n",
	    word, word);
	output_message(bytes_text(&message), message.len);
	confusable_report_line(shell, command);
	diagnose_line(shell, "The command that ends a session takes no arguments", "");
	bytes_done(&message);
}

static void tell_about_end(struct shell *shell)
{
	struct bytes answer = BYTES_INIT;

	bytes_append_text(&answer, "To end the session, enter 'quit' or 'exit', or press Ctrl-D\n");
	shell_write(shell, &answer, 0);
	bytes_done(&answer);
}

static int out_of_memory(struct shell *shell)
{
	struct error error = ERROR_INIT;

	error_raise(&error, ERR_MEMORY);
	return shell_show_error(shell, &error);
}

/* False when no more lines can be read. */
static bool forget(struct shell *shell)
{
	bool goes_on = shell->input->forget(shell->input);

	if (!goes_on)
		(void)out_of_memory(shell);
	return goes_on;
}

/* A command of several lines on one, where it reads the same. */
static int join_lines(const struct secret *command, struct secret *line)
{
	const char *text = secret_text(command);
	int rc = secret_append(line, text, strlen(text));
	char *to = (char *)line->data;

	if (rc != 0 || line->len == 0)
		return rc;
	for (; *text != '\0'; text++) {
		bool broken = *text == '\n' || *text == '\r';

		if (text[0] != '\\' || text[1] != '\n')
			*to++ = broken ? ' ' : *text;
	}
	return secret_resize(line, (size_t)(to - (char *)line->data));
}

/*
 * Adds a command to the session's history. parsed is NULL if the line isn't run as a command. On
 * return, entry contains the text for the history file, or is empty. Returns false if no more lines
 * can be read.
 */
static bool remember(struct shell *shell, const struct secret *command, const struct words *words,
    const struct parsed *parsed, struct bytes *entry)
{
	struct secret line = SECRET_INIT;
	bool may_save = false, is_whole;

	if (join_lines(command, &line) != 0)
		return forget(shell);
	if (parsed)
		may_save = history_entry(shell->program, secret_text(&line), words, parsed, entry);
	else
		history_entry_of_text(shell->program, secret_text(&line), entry);
	if (entry->len > 0 && !bytes_failed(entry))
		shell->input->remember(shell->input, bytes_text(entry));
	is_whole = strcmp(bytes_text(entry), secret_text(&line)) == 0;
	if (!may_save || bytes_failed(entry))
		bytes_wipe(entry);
	secret_done(&line);
	/* If words were left out, they may be a password, so discard the editor's copies too. */
	return is_whole || forget(shell);
}

static bool remember_text(struct shell *shell, const struct secret *command)
{
	struct bytes entry = BYTES_INIT;

	return remember(shell, command, NULL, NULL, &entry);
}

static void refuse_line(const struct error *error, const struct secret *command)
{
	const char *tip = shell_syntax_tip_for_text(secret_text(command));
	struct bytes message = BYTES_INIT;

	bytes_append_text(&message, "error: ");
	visible_append_line(&message, error->text);
	bytes_append_char(&message, '\n');
	if (tip)
		bytes_append_format(&message, "\n  tip: %s\n", tip);
	output_message(bytes_text(&message), message.len);
	bytes_done(&message);
}

/* Returns the number of password prompts that a cloudhsm-cli command shows on a terminal. */
static unsigned count_password_prompts(const struct args *args)
{
	for (unsigned i = 0; i < args->n_values; i++) {
		if (table_option(args->command, i)->type == OPTION_SECRET && !args_has(args, i))
			return (args->command->flags & COMMAND_LOGIN) != 0 ? 1 : 2;
	}
	return 0;
}

/* Rejects a line without quoting it. Returns false if no more lines can be read. */
static bool refuse_password_line(struct shell *shell)
{
	static const char message[] = "error: unrecognized subcommand '" REDACTED "'\n\n"
				      "  tip: The line is hidden, because it might be a password\n";

	shell->n_password_lines--;
	output_message(message, strlen(message));
	diagnose_line(shell, "The line isn't a command, and might be a password", "");
	return forget(shell);
}

/* Returns false if no more lines can be read. */
static bool run_words(struct shell *shell, const struct piped *piped, const struct secret *command,
    const struct words *words)
{
	struct error error = ERROR_INIT;
	struct bytes entry = BYTES_INIT;
	struct parsed parsed;
	int rc = parse(shell->program, words, &parsed, &error);
	bool goes_on, has_failed;

	if (shell->n_password_lines > 0 && parsed.outcome == PARSE_USAGE && !parsed.path[0]) {
		parsed_done(&parsed);
		return refuse_password_line(shell);
	}
	goes_on = rc == 0 ? remember(shell, command, words, &parsed, &entry)
			  : remember_text(shell, command);
	piped_record(piped);
	has_failed = shell_run(shell, words, &parsed, rc, &error) != 0;
	/* A command can also fail before its prompt, for example because the login failed. */
	shell->n_password_lines = piped->is_piped && has_failed && rc == 0 &&
	    parsed.outcome == PARSE_RUN ? count_password_prompts(&parsed.args) : 0;
	if (entry.len > 0 && shell->was_understood)
		shell->input->save(shell->input, bytes_text(&entry));
	bytes_wipe(&entry);
	parsed_done(&parsed);
	return goes_on;
}

/* Handles "help quit" and "quit now". Returns false if no more lines can be read. */
static bool explain_end(struct shell *shell, const struct secret *command, const struct words *words)
{
	if (asks_about_end(words))
		tell_about_end(shell);
	else
		refuse_end(shell, words->at[0], command);
	return remember_text(shell, command);
}

static bool end_session(struct shell *shell, const char *word)
{
	record_last_line(shell, word);
	return false;
}

/* Runs one command; false if it ends the session. */
static bool run_line(struct shell *shell, const struct piped *piped, const struct secret *command)
{
	struct words words = WORDS_INIT;
	struct error error = ERROR_INIT;
	bool goes_on = true;

	if (tokenise(secret_text(command), command->len, &words, &error) != 0 ||
	    (words.has_dollar_quotes && leniency_check(LENIENCY_DOLLAR_QUOTES, &error) != 0)) {
		words_done(&words);
		if (shell->n_password_lines > 0)
			return refuse_password_line(shell);
		refuse_line(&error, command);
		confusable_report_line(shell, command);
		/* The message of a usage error can quote part of a password. */
		if (strlen(secret_text(command)) < command->len)
			diagnose_line(shell, "The line isn't UTF-8 text", "");
		else if (error.code == ERR_USAGE)
			diagnose_line(shell, "The line has an unclosed quote or an invalid escape "
			    "sequence", "Check the quoting of its passwords and labels");
		else
			diagnose_line(shell, error.text, "");
		return remember_text(shell, command);
	}
	skip_program_name(shell->program, &words);
	if (!style_of_program(shell->program)->has_builtin_quit && words.count > 0)
		goes_on = run_words(shell, piped, command, &words) && !shell->has_ended;
	else if (ends_session(&words))
		goes_on = end_session(shell, words.at[0]);
	else if (asks_about_end(&words) || misuses_end(&words))
		goes_on = explain_end(shell, command, &words);
	else if (words.count > 0)
		goes_on = run_words(shell, piped, command, &words);
	words_done(&words);
	return goes_on;
}

static int input_failed(struct shell *shell)
{
	struct error error = ERROR_INIT;

	shell_input_error(shell, &error);
	diagnose_line(shell, error.text, error_advice(&error).text);
	return shell_show_error(shell, &error);
}

/*
 * Returns true if a user is typing commands whose output nobody would see, as after Ctrl-C has
 * ended 'tee'. A piped script still runs to its end, so that its work isn't left half done.
 */
static bool is_output_unread(void)
{
	return isatty(STDIN_FILENO) && !output_has_reader();
}

static int end_unread_session(struct shell *shell)
{
	/* The calling shell must not run the rest of any pasted text. */
	if (keyboard_has_input(STDIN_FILENO))
		keyboard_discard(STDIN_FILENO);
	context_say(&shell->context, "Error",
	    "The session has ended, because no program is reading its output. Start a new session");
	return error_exit_status(ERR_OUTPUT);
}

static int run_lines(struct shell *shell, const struct piped *piped)
{
	bool goes_on = true;
	int status = 0;

	while (goes_on && !interrupt_is_deferred()) {
		struct secret command = SECRET_INIT;
		enum input_result result =
		    is_output_unread() ? INPUT_END : read_command(shell, piped, &command);

		if (is_output_unread()) {
			secret_done(&command);
			return end_unread_session(shell);
		}
		if (result == INPUT_LINE)
			goes_on = run_line(shell, piped, &command);
		else if (result == INPUT_NO_MEMORY)
			status = out_of_memory(shell);
		else if (result == INPUT_FAILED || result == INPUT_TOO_LONG)
			status = input_failed(shell);
		goes_on = goes_on && (result == INPUT_LINE || result == INPUT_INTERRUPTED);
		secret_done(&command);
	}
	return status;
}

static int output_failed(struct shell *shell, int failed)
{
	struct error error = ERROR_INIT;

	error_raise(&error, ERR_OUTPUT, strerror(failed));
	return shell_show_error(shell, &error);
}

int repl_run(struct shell *shell)
{
	struct piped piped;
	int status, failed;

	if (!shell->input)
		shell->input = open_input(shell);
	if (!shell->input)
		return out_of_memory(shell);
	failed = piped_begin(&piped, shell);
	status = failed == 0 ? run_lines(shell, &piped) : output_failed(shell, failed);
	failed = piped_end(&piped);
	if (failed != 0 && failed != EPIPE)
		status = output_failed(shell, failed);
	shell->input->free(shell->input);
	shell->input = NULL;
	/* A failed command does not make a failed session, but a lost answer does. */
	return status == 0 && shell->answer_lost ? error_exit_status(ERR_OUTPUT) : status;
}
