/*
 * Implements cursor movement and deletion commands that work as they do in bash.
 *
 * libedit's built-in commands differ from bash's. They treat "attr.label=data" as one word, and
 * Ctrl-U deletes the whole line. In bash, a word is a run of letters and digits. The exception is
 * Ctrl-W, which deletes back to the previous white space.
 */
#include "cli/edit/editor.h"

#include <string.h>
#include <wctype.h>

typedef bool is_word_fn(wchar_t character);

static bool is_alphanumeric(wchar_t character)
{
	return iswalnum((wint_t)character) != 0;
}

static bool is_not_space(wchar_t character)
{
	return iswspace((wint_t)character) == 0;
}

static const wchar_t *word_start(const LineInfoW *line, is_word_fn *is_word)
{
	const wchar_t *at = line->cursor;

	while (at > line->buffer && !is_word(at[-1]))
		at--;
	while (at > line->buffer && is_word(at[-1]))
		at--;
	return at;
}

static const wchar_t *word_end(const LineInfoW *line)
{
	const wchar_t *at = line->cursor;

	while (at < line->lastchar && !is_alphanumeric(*at))
		at++;
	while (at < line->lastchar && is_alphanumeric(*at))
		at++;
	return at;
}

static unsigned char move_to(EditLine *el, const wchar_t *target)
{
	el_cursor(el, (int)(target - el_wline(el)->cursor));
	return CC_CURSOR;
}

/*
 * Saves cut text for Ctrl-Y to paste. Text from consecutive cuts is joined in its original order.
 */
static bool save_kill(struct edit *edit, const wchar_t *text, size_t count, bool is_backward)
{
	const size_t earlier = edit->last_kill + 1 == edit->keystrokes ? edit->killed.len : 0;
	struct secret joined = SECRET_INIT;
	const bool is_saved =
	    secret_append(&joined, edit->killed.data, is_backward ? 0 : earlier) == 0 &&
	    secret_append(&joined, text, count * sizeof(*text)) == 0 &&
	    secret_append(&joined, edit->killed.data, is_backward ? earlier : 0) == 0;

	if (is_saved) {
		secret_done(&edit->killed);
		secret_move(&edit->killed, &joined);
		edit->last_kill = edit->keystrokes;
	}
	secret_done(&joined);
	return is_saved;
}

/* Deletes the text between the cursor and 'target', and saves it for Ctrl-Y. */
static unsigned char kill_to(EditLine *el, const wchar_t *target)
{
	const wchar_t *cursor = el_wline(el)->cursor;
	const bool is_backward = target < cursor;
	const size_t count = (size_t)(is_backward ? cursor - target : target - cursor);

	if (count == 0)
		return CC_NORM;
	if (!save_kill(edit_of(el), is_backward ? target : cursor, count, is_backward))
		return CC_ERROR;
	if (!is_backward)
		el_cursor(el, (int)count);
	el_deletestr(el, (int)count);
	return CC_REFRESH;
}

unsigned char edit_backward_word(EditLine *el, int character UNUSED)
{
	return move_to(el, word_start(el_wline(el), is_alphanumeric));
}

unsigned char edit_forward_word(EditLine *el, int character UNUSED)
{
	return move_to(el, word_end(el_wline(el)));
}

/*
 * Deletes the character under the cursor. This replaces libedit's ed-delete-next-char, which in
 * some versions deletes backward when the cursor is at the end of the line.
 */
unsigned char edit_delete_character(EditLine *el, int character UNUSED)
{
	const LineInfoW *line = el_wline(el);

	if (line->cursor == line->lastchar)
		return CC_ERROR;
	el_cursor(el, 1);
	el_deletestr(el, 1);
	return CC_REFRESH;
}

unsigned char edit_kill_to_start(EditLine *el, int character UNUSED)
{
	return kill_to(el, el_wline(el)->buffer);
}

unsigned char edit_kill_to_end(EditLine *el, int character UNUSED)
{
	return kill_to(el, el_wline(el)->lastchar);
}

unsigned char edit_kill_argument(EditLine *el, int character UNUSED)
{
	return kill_to(el, word_start(el_wline(el), is_not_space));
}

unsigned char edit_kill_backward_word(EditLine *el, int character UNUSED)
{
	return kill_to(el, word_start(el_wline(el), is_alphanumeric));
}

unsigned char edit_kill_forward_word(EditLine *el, int character UNUSED)
{
	return kill_to(el, word_end(el_wline(el)));
}

unsigned char edit_yank(EditLine *el, int character UNUSED)
{
	const struct secret *killed = &edit_of(el)->killed;

	for (size_t at = 0; at < killed->len; at += sizeof(wchar_t)) {
		wchar_t text[2] = {0, 0};

		memcpy(text, killed->data + at, sizeof(wchar_t));
		if (el_winsertstr(el, text) != 0)
			return CC_REFRESH_BEEP;
	}
	return CC_REFRESH;
}
