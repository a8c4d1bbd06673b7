/* Implements plain-text command output, and the prompts that can appear within that output. */
#include "cli/style/lines/private.h"

#include "base/visible.h"
#include "cli/answer.h"
#include "cli/render.h"
#include "cli/shell.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define LAYOUT "\n\t"
#define BLANKS " \t\r"

/*
 * It is safe to disable -Wformat-nonliteral here, because the compiler checks the format string at
 * each call to reply_print().
 */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
static char *expand(const char *format, va_list list)
{
	char *text = NULL;

	return format && vasprintf(&text, format, list) >= 0 ? text : NULL;
}
#pragma GCC diagnostic pop

static char *without_layout(const char *format)
{
	char *copy = strdup(format);

	for (char *at = copy; at && *at != '\0'; at++) {
		if (strchr(LAYOUT, *at))
			*at = ' ';
	}
	return copy;
}

/*
 * Appends 'text', the result of printf-style formatting, to 'out', and escapes its control
 * characters. Newlines and tabs that came from the format string must not be escaped. They are
 * found by comparing 'text' with 'flat', which is the same text with spaces in those positions.
 */
static void append_escaped(const char *text, const char *flat, struct bytes *out)
{
	size_t from = 0, i;

	for (i = 0; text[i] != '\0'; i++) {
		if (text[i] == flat[i])
			continue;
		visible_append(out, VISIBLE_LINE, text + from, i - from);
		bytes_append_char(out, text[i]);
		from = i + 1;
	}
	visible_append(out, VISIBLE_LINE, text + from, i - from);
}

void reply_print(struct reply *reply, const char *format, ...)
{
	char *flat_format = without_layout(format), *text, *flat;
	va_list list;

	va_start(list, format);
	text = expand(format, list);
	va_end(list);
	va_start(list, format);
	flat = expand(flat_format, list);
	va_end(list);
	if (text && flat)
		append_escaped(text, flat, &reply->body);
	else
		reply->body.failed = true;
	free(flat);
	free(text);
	free(flat_format);
}

void reply_print_lines(struct reply *reply, const char *text)
{
	visible_append(&reply->body, VISIBLE_LINES, text, strlen(text));
}

void reply_refused(struct reply *reply)
{
	reply->is_refused = true;
}

bool reply_is_refused(const struct reply *reply)
{
	return reply->is_refused;
}

void context_end_session(struct command_context *context)
{
	context->shell->has_ended = true;
}

static int read_answer(
    struct shell *shell, const char *prompt, bool hidden, struct secret *answer, struct error *err)
{
	if (!shell->input)
		shell->input = input_plain(STDIN_FILENO, shell_line_max(shell), !hidden);
	switch (shell->input ? shell_read(shell, prompt, NULL, answer) : INPUT_NO_MEMORY) {
	case INPUT_LINE:
		if (answer->len == 0 || answer->data[answer->len - 1] != '\r' ||
		    secret_resize(answer, answer->len - 1) == 0)
			return 0;
		break;
	case INPUT_END:
		return error_raise(err, ERR_NO_ANSWER);
	case INPUT_INTERRUPTED:
		return error_raise(err, ERR_INTERRUPTED);
	case INPUT_FAILED:
	case INPUT_TOO_LONG:
		return shell_input_error(shell, err);
	case INPUT_NO_MEMORY:
		break;
	}
	return error_raise(err, ERR_MEMORY);
}

int reply_ask(struct reply *reply, const char *question, bool hidden, struct secret *answer,
    struct error *err)
{
	size_t prompt_start = strlen(question);
	int rc;

	/*
	 * The line editor can't display newlines or tabs in a prompt. Print the question as
	 * ordinary output through its last newline or tab, and use the rest as the prompt.
	 */
	while (prompt_start > 0 && !strchr(LAYOUT, question[prompt_start - 1]))
		prompt_start--;
	visible_append(&reply->body, VISIBLE_LINES, question, prompt_start);
	reply->pour(reply);
	secret_done(answer);
	if (hidden && isatty(STDIN_FILENO))
		return shell_ask_secret(question + prompt_start, "a pipe", answer, err);
	rc = read_answer(reply->shell, question + prompt_start, hidden, answer, err);
	if (rc == 0 && !hidden)
		shell_note_answer(reply->shell, answer);
	return rc;
}

static bool find_choice(const struct question *question, const char *line, size_t *choice)
{
	const char *word = line + strspn(line, BLANKS), *at = question->answers;
	size_t len = strcspn(word, BLANKS);

	if (word[len + strspn(word + len, BLANKS)] != '\0')
		return false;
	for (size_t i = 0; *at != '\0'; i++) {
		if (strcspn(at, " ") == len && strncasecmp(at, word, len) == 0) {
			*choice = i;
			return true;
		}
		at += strcspn(at, " ");
		at += strspn(at, " ");
	}
	return false;
}

int reply_choose(
    struct reply *reply, const struct question *question, size_t *choice, struct error *err)
{
	for (;;) {
		struct secret line = SECRET_INIT;
		int rc = reply_ask(reply, question->text, false, &line, err);
		bool is_over = rc != 0 || find_choice(question, secret_text(&line), choice);

		secret_done(&line);
		if (is_over) {
			/*
			 * The first choice means "continue", and any other choice might cancel the
			 * command. A canceled command is logged like a failed one, with possible
			 * secrets redacted from its arguments.
			 */
			reply->shell->is_declined = rc == 0 && *choice > 0;
			return rc;
		}
		bytes_append_text(&reply->body, question->invalid ? question->invalid : "");
	}
}

static void add_trailer(const struct command *command, struct reply *reply, const struct error *err)
{
	const struct line_style *style = reply->shell->program->line_style;

	if (style && style->trailer)
		style->trailer(&reply->shell->context, command, reply, err);
}

static int append_error(const struct program *program UNUSED, const char *path UNUSED,
    const struct error *error, struct bytes *message)
{
	bytes_append_text(message, "Error: ");
	visible_append_line(message, error->text);
	bytes_append_char(message, '\n');
	return error_exit_status(error->code);
}

const struct answer_format format_lines = {
    .shows_partial = true,
    .takes_all_errors = true,
    .has_free_syntax = true,
    .end = add_trailer,
    .render = render_body,
    .error = append_error,
};
