/* Implements the Tab key, which inserts the common prefix of all completions or lists them. */
#include "cli/edit/editor.h"

#include "base/visible.h"
#include "cli/complete.h"
#include "cli/shell.h"
#include "cli/text.h"
#include "cli/tokenise.h"

#include <errno.h>
#include <string.h>

#define COLUMN_GAP 2
/*
 * If a list of completions has this many entries or rows, ask the user before showing it. The limit
 * on entries is the same as in bash.
 */
#define LONG_LIST_ENTRIES 100
#define LONG_LIST_ROWS 50
#define YES_KEYS L"yY "
/*
 * The keys that answer "no" when Tab asks whether to show a long list: n, N, q, Enter, Ctrl-C,
 * Ctrl-D, Ctrl-G, Escape, and Backspace.
 */
#define NO_KEYS L"nNq\r\n\003\004\a\033\177"

/*
 * Formats a completion for display, and returns its width. Control characters are escaped, because
 * the text can be a key label that another user chose.
 */
static size_t format_candidate(
    const struct candidates *candidates, size_t index, struct bytes *text)
{
	const char *note = candidates_note(candidates, index);

	bytes_clear(text);
	visible_append_line(text, candidates->at[index]);
	if (note)
		bytes_append_format(text, " (%s)", note);
	return edit_text_columns(bytes_text(text));
}

static size_t widest_candidate(const struct candidates *candidates)
{
	struct bytes text = BYTES_INIT;
	size_t widest = 0;

	for (size_t i = 0; i < candidates->count; i++) {
		const size_t width = format_candidate(candidates, i, &text);

		widest = width > widest ? width : widest;
	}
	bytes_done(&text);
	return widest;
}

static bool is_one_of(const struct keystroke *key, const wchar_t *characters)
{
	return key->kind == KEYSTROKE_CHARACTER && wcschr(characters, key->character);
}

static bool confirm_list(struct edit *edit, size_t count)
{
	struct keystroke key = {.kind = KEYSTROKE_UNKNOWN};
	int result;

	(void)fprintf(edit->out, "Display all %zu possibilities? (y or n)", count);
	(void)fflush(edit->out);
	edit->keyboard.escape_is_key = true;
	do {
		result = keyboard_read(&edit->keyboard, &key);
	} while (
	    (result < 0 && errno == EINTR) || (result == 1 && !is_one_of(&key, YES_KEYS NO_KEYS)));
	(void)fputc('\n', edit->out);
	return result == 1 && is_one_of(&key, YES_KEYS);
}

/*
 * Prints the completions in columns. Each column is filled from top to bottom, as in the output of
 * ls.
 */
static void print_rows(FILE *out, const struct candidates *candidates, size_t rows, size_t width)
{
	struct bytes text = BYTES_INIT;

	for (size_t row = 0; row < rows; row++) {
		for (size_t i = row; i < candidates->count; i += rows) {
			const size_t used = format_candidate(candidates, i, &text);

			if (i + rows < candidates->count)
				text_indent(&text, width - used);
			(void)fputs(bytes_text(&text), out);
		}
		(void)fputc('\n', out);
	}
	bytes_done(&text);
}

static unsigned char list_candidates(struct edit *edit, const struct candidates *candidates)
{
	const size_t width = widest_candidate(candidates) + COLUMN_GAP;
	/*
	 * Calculate how many columns of completions fit on the screen. Leave one space free after
	 * the last column, because some terminals wrap a completely full line.
	 */
	const size_t columns = (edit_screen_columns(edit) + COLUMN_GAP - 1) / width;
	const size_t rows =
	    columns > 1 ? (candidates->count + columns - 1) / columns : candidates->count;
	const bool is_long = candidates->count >= LONG_LIST_ENTRIES || rows >= LONG_LIST_ROWS;

	edit_leave_line(edit);
	if (!is_long || confirm_list(edit, candidates->count))
		print_rows(edit->out, candidates, rows, width);
	/*
	 * Redraw with EL_REFRESH, because returning CC_REDISPLAY would erase part of the list that
	 * was just printed.
	 */
	el_set(edit->el, EL_REFRESH);
	return CC_NORM;
}

/*
 * Handles completion in the middle of a word. If the completion ends with the text after the
 * cursor, deletes that text so that it doesn't appear twice. A duplicate space is also deleted.
 */
static void delete_duplicate(EditLine *el, const char *completion, size_t typed_len)
{
	const LineInfoW *line = el_wline(el);
	const size_t len = strlen(completion);
	const bool adds_space = len > 0 && completion[len - 1] == ' ';
	const size_t word_len = len - (adds_space ? 1 : 0);
	const wchar_t *end = line->cursor;
	struct secret rest = SECRET_INIT;

	while (end < line->lastchar && *end != L' ')
		end++;
	if (keyboard_encode(line->cursor, (size_t)(end - line->cursor), &rest) == 0 &&
	    typed_len + rest.len <= word_len &&
	    strncmp(completion + word_len - rest.len, secret_text(&rest), rest.len) == 0) {
		const int count = (int)(end - line->cursor) + (adds_space && end < line->lastchar);

		el_cursor(el, count);
		el_deletestr(el, count);
	}
	secret_done(&rest);
}

/*
 * Inserts a tab completion into the line, or lists the candidates if there is nothing to insert.
 * 'typed' is the current word as it appears in the line, and 'word' is that word without quotes.
 */
static unsigned char insert(
    struct edit *edit, const struct candidates *candidates, const char *typed, const char *word)
{
	const size_t common = candidates_common(candidates);
	const bool is_unique = candidates->count == 1;
	struct bytes text = BYTES_INIT, quoted = BYTES_INIT;
	unsigned char result = CC_REFRESH;

	bytes_append(&text, candidates->at[0], common);
	word_quote(bytes_text(&text), &quoted);
	if (is_unique && common > 0 && !strchr("/=", candidates->at[0][common - 1]))
		bytes_append_char(&quoted, ' ');
	if (bytes_failed(&text) || bytes_failed(&quoted)) {
		result = CC_ERROR;
	} else if (!is_unique && strcmp(bytes_text(&text), word) == 0) {
		result = list_candidates(edit, candidates);
	} else {
		delete_duplicate(edit->el, bytes_text(&quoted), strlen(word));
		el_deletestr(edit->el, (int)text_width(typed));
		if (el_insertstr(edit->el, bytes_text(&quoted)) != 0)
			result = CC_ERROR;
	}
	bytes_done(&quoted);
	bytes_done(&text);
	return result;
}

/*
 * Completes the word at the cursor. 'command' contains all lines of the command up to the cursor,
 * and the current line starts at offset 'line_start'.
 */
static unsigned char complete_command(
    struct edit *edit, const struct secret *command, size_t line_start)
{
	const char *text = secret_text(command);
	struct candidates candidates = CANDIDATES_INIT;
	struct words words = WORDS_INIT;
	unsigned char result = CC_REFRESH_BEEP;
	struct error error = ERROR_INIT;
	size_t start;

	if (tokenise_unfinished(text, command->len, &words, &start, &error) != 0)
		return CC_ERROR;
	complete(edit->shell->program, edit->shell->context.app, &words, true, &candidates);
	if (candidates.count > 0 && !candidates.failed && start >= line_start)
		result = insert(edit, &candidates, text + start, words.at[words.count - 1]);
	candidates_done(&candidates);
	words_done(&words);
	return result;
}

unsigned char edit_complete(EditLine *el, int character UNUSED)
{
	struct edit *edit = edit_of(el);
	const LineInfoW *line = el_wline(el);
	struct secret command = SECRET_INIT;
	unsigned char result = CC_ERROR;

	if (!edit->before)
		return CC_REFRESH_BEEP;
	if (secret_append(&command, edit->before, strlen(edit->before)) == 0 &&
	    keyboard_encode(line->buffer, (size_t)(line->cursor - line->buffer), &command) == 0)
		result = complete_command(edit, &command, strlen(edit->before));
	secret_done(&command);
	return result;
}
