/* Reads lines from a terminal with libedit. */
#include "cli/edit/editor.h"

#include "base/utf8.h"
#include "base/visible.h"
#include "cli/history.h"
#include "cli/shell.h"
#include "cli/terminal-mode.h"
#include "cli/text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Enough for the history search prompt and libedit's longest search pattern (1,024 characters). */
#define SEARCH_PROMPT_MAX 1040

#define CURSOR_UP "\033[A"
#define ERASE_BELOW "\033[J"

#define CTRL_V L'\026'
#define CTRL_X L'\030'

struct edit *edit_of(EditLine *el)
{
	struct edit *edit = NULL;

	el_get(el, EL_CLIENTDATA, (void **)&edit);
	return edit;
}

bool edit_is_vi(EditLine *el)
{
	const wchar_t *mode = L"";

	return el_wget(el, EL_EDITOR, &mode) == 0 && wcscmp(mode, L"vi") == 0;
}

static char *show_prompt(EditLine *el)
{
	return edit_of(el)->prompt;
}

static size_t character_columns(wchar_t character)
{
	const int width = wcwidth(character);

	return width < 0 ? strlen("^A") : (size_t)width;
}

size_t edit_text_columns(const char *text)
{
	size_t columns = 0;

	while (*text != '\0') {
		const size_t len = utf8_length(text, strnlen(text, UTF8_LENGTH_MAX));

		columns += len > 0 ? character_columns((wchar_t)utf8_code(text, len)) : 1;
		text += len > 0 ? len : 1;
	}
	return columns;
}

size_t edit_screen_columns(const struct edit *edit)
{
	int columns = 0;

	/*
	 * Get the width from libedit, because the COLUMNS environment variable is out of date after
	 * the terminal is resized.
	 */
	el_resize(edit->el);
	(void)el_get(edit->el, EL_GETTC, "co", &columns, NULL);
	return columns > 0 ? (size_t)columns : TEXT_COLUMNS;
}

/* Returns the screen row of a position in the line, counting from the prompt's row. */
static size_t row_of(const struct edit *edit, const wchar_t *position, size_t screen_columns)
{
	size_t columns = edit_text_columns(edit->prompt);

	for (const wchar_t *at = el_wline(edit->el)->buffer; at < position; at++)
		columns += character_columns(*at);
	return columns / screen_columns;
}

void edit_leave_line(const struct edit *edit)
{
	const LineInfoW *line = el_wline(edit->el);
	const size_t columns = edit_screen_columns(edit);
	const size_t last_row = row_of(edit, line->lastchar, columns);

	for (size_t row = row_of(edit, line->cursor, columns); row <= last_row; row++)
		(void)fputc('\n', edit->out);
}

/*
 * Erases and redraws the input line if the terminal's width has changed. libedit doesn't erase the
 * old text after a resize, so its next update would garble the line.
 */
static void follow_resize(struct edit *edit)
{
	const size_t columns = edit_screen_columns(edit);
	const size_t wider = columns > edit->columns ? columns : edit->columns;
	const char *terminal = getenv("TERM");

	if (columns == edit->columns)
		return;
	edit->columns = columns;
	if (!terminal || strcmp(terminal, "dumb") == 0) {
		(void)fputc('\n', edit->out);
	} else {
		/*
		 * Move the cursor up to the prompt's row. Some terminals rewrap text after a resize
		 * and others don't, so the distance is uncertain. Using the larger of the old and
		 * new widths gives the shorter distance, which avoids erasing earlier output.
		 */
		for (size_t row = row_of(edit, el_wline(edit->el)->cursor, wider); row > 0; row--)
			(void)fputs(CURSOR_UP, edit->out);
		(void)fputs("\r" ERASE_BELOW, edit->out);
	}
	el_set(edit->el, EL_REFRESH);
}

/* Draws the prompt and the line again, starting on the cursor's row. */
static void redraw(struct edit *edit)
{
	edit->columns = edit_screen_columns(edit);
	(void)fputc('\r', edit->out);
	el_set(edit->el, EL_REFRESH);
}

unsigned char edit_suspend(EditLine *el, int character UNUSED)
{
	struct edit *edit = edit_of(el);

	edit_leave_line(edit);
	terminal_mode_suspend();
	/* The cursor has left the line, so redraw it even if the job wasn't stopped. */
	(void)terminal_mode_take_resumed();
	redraw(edit);
	return CC_NORM;
}

static void follow_signals(struct edit *edit)
{
	if (terminal_mode_take_resumed())
		redraw(edit);
	else
		follow_resize(edit);
}

/*
 * Returns true if a history search is in progress. libedit has no API for this, so look for the
 * search prompt that it appends to the line.
 */
static bool is_searching(const LineInfoW *line)
{
	static const wchar_t *const prompts[] = {L"\nbck", L"\nfwd", L"\n/", L"\n?"};
	const size_t length = (size_t)(line->lastchar - line->buffer);
	const size_t tail = length < SEARCH_PROMPT_MAX ? length : SEARCH_PROMPT_MAX;
	const wchar_t *at = wmemchr(line->lastchar - tail, L'\n', tail);

	for (size_t i = 0; at && i < ARRAY_LENGTH(prompts); i++) {
		const size_t len = wcslen(prompts[i]);

		if ((size_t)(line->lastchar - at) >= len && wmemcmp(at, prompts[i], len) == 0)
			return true;
	}
	return false;
}

static void queue(struct edit *edit, wchar_t character)
{
	const size_t len = wcslen(edit->pending);

	edit->pending[len] = character;
	edit->pending[len + 1] = L'\0';
}

static void queue_text(struct edit *edit, const char *text)
{
	for (; *text != '\0'; text++)
		queue(edit, (wchar_t)(unsigned char)*text);
}

/* Queues the escape sequence of a cursor, function, or Alt key for libedit to read. */
static void queue_sequence(struct edit *edit, const struct keystroke *key, bool in_search)
{
	char sequence[KEY_SEQUENCE_SIZE];

	/*
	 * During a history search or after Ctrl-X, libedit treats the first ESC as a request to
	 * cancel. Send an extra ESC, so that the key's escape sequence arrives intact.
	 */
	if (in_search || edit->prefix == CTRL_X)
		queue(edit, ESCAPE);
	if (key->kind == KEYSTROKE_ALT) {
		/* vi mode has no Alt bindings, so send Escape followed by the key instead. */
		queue_text(edit, edit_is_vi(edit->el) ? VI_ESCAPE : "\033");
		if (key->character != ESCAPE || !edit_is_vi(edit->el))
			queue(edit, key->character);
	} else {
		key_sequence_encode(key->press, sequence);
		queue_text(edit, sequence);
	}
}

/* Translates a keystroke to the characters that libedit's bindings expect. */
static void queue_keystroke(struct edit *edit, const struct keystroke *key, bool in_search)
{
	const bool is_vi = edit_is_vi(edit->el), is_quoted = edit->prefix == CTRL_V;
	const bool is_command = key->kind == KEYSTROKE_CHARACTER && !is_quoted;

	if (key->kind == KEYSTROKE_UNKNOWN)
		return;
	if (key->kind == KEYSTROKE_ALT || key->kind == KEYSTROKE_SPECIAL) {
		queue_sequence(edit, key, in_search);
	} else if (is_command && is_vi && !in_search && key->character == ESCAPE) {
		queue_text(edit, VI_ESCAPE);
	} else {
		if (key->kind == KEYSTROKE_LITERAL && !is_quoted)
			queue(edit, CTRL_V);
		queue(edit, key->character);
	}
	if (is_command && (key->character == CTRL_V ||
			      (key->character == CTRL_X && !is_vi && edit->prefix != CTRL_X)))
		edit->prefix = key->character;
	else
		edit->prefix = L'\0';
	edit->keystrokes++;
}

static int read_keystroke(struct edit *edit)
{
	const LineInfoW *line = el_wline(edit->el);
	const bool waits = !edit->keyboard.is_in_burst;
	const bool in_search = is_searching(line);
	struct keystroke key;
	int result;

	if ((size_t)(line->lastchar - line->buffer) > shell_line_max(edit->shell)) {
		edit->input.exceeded = shell_line_max(edit->shell);
		return 0;
	}
	edit->keyboard.escape_is_key = in_search || edit->prefix == CTRL_V || edit_is_vi(edit->el);
	while ((result = keyboard_read(&edit->keyboard, &key)) < 0 && errno == EINTR) {
		edit->interrupted = terminal_mode_is_interrupted();
		if (edit->interrupted)
			return 0;
		follow_signals(edit);
	}
	if (result != 1)
		return result;
	/* A signal that arrived just before the wait didn't interrupt it. */
	if (waits)
		follow_signals(edit);
	queue_keystroke(edit, &key, in_search);
	return 1;
}

/*
 * Supplies the next input character to libedit. libedit's default reader is unsuitable, because it
 * drops invalid UTF-8 and treats pasted control characters as editing keys.
 */
static int read_character(EditLine *el, wchar_t *character)
{
	struct edit *edit = edit_of(el);

	*character = L'\0';
	while (edit->pending[edit->pending_at] == L'\0') {
		int result;

		edit->pending[0] = L'\0';
		edit->pending_at = 0;
		result = read_keystroke(edit);
		if (result != 1)
			return result;
	}
	*character = edit->pending[edit->pending_at++];
	return 1;
}

static enum input_result edit_line(struct edit *edit, struct secret *line)
{
	int count = 0;
	const wchar_t *text = el_wgets(edit->el, &count);

	(void)fflush(edit->out);
	secret_wipe(edit->out_buffer, sizeof(edit->out_buffer));
	if (edit->interrupted)
		return INPUT_INTERRUPTED;
	if (!text || count <= 0) {
		(void)fputc('\n', edit->out);
		(void)fflush(edit->out);
		return edit->input.exceeded != 0 ? INPUT_TOO_LONG : INPUT_END;
	}
	if (text[count - 1] == L'\n')
		count--;
	return keyboard_encode(text, (size_t)count, line) == 0 ? INPUT_LINE : INPUT_NO_MEMORY;
}

static void enter_raw_mode(void *el)
{
	el_set(el, EL_PREP_TERM, 1);
}

static enum input_result edit_read(
    struct input *input, const char *prompt, const char *before, struct secret *line)
{
	struct edit *edit = (struct edit *)input;
	struct bytes visible = BYTES_INIT;
	enum input_result result;
	bool is_typed_ahead;

	free(edit->prompt);
	visible_append_line(&visible, prompt);
	edit->prompt = bytes_detach(&visible, NULL);
	if (!edit->prompt)
		return INPUT_NO_MEMORY;
	edit->before = before;
	edit->interrupted = false;
	edit->prefix = L'\0';
	edit->columns = edit_screen_columns(edit);
	input->exceeded = 0;
	/*
	 * Enter raw mode before printing the prompt. Otherwise, a Ctrl-D that is typed as soon as
	 * the prompt appears could be lost.
	 */
	if (!terminal_mode_begin(STDIN_FILENO, enter_raw_mode, edit->el))
		return INPUT_END;
	is_typed_ahead = keyboard_resume(&edit->keyboard);
	result = edit_line(edit, line);
	terminal_mode_end();
	if (result == INPUT_LINE && is_typed_ahead && line->len == TERMINAL_LINE_MAX) {
		input->exceeded = TERMINAL_LINE_MAX - 1;
		return INPUT_TOO_LONG;
	}
	return result;
}

static void add_to_history(void *to, const char *line)
{
	struct edit *edit = to;
	HistEvent event;

	history(edit->history, &event, H_ENTER, line);
}

static const char *history_path(const struct edit *edit)
{
	const struct program *program = edit->shell->program;

	return program->history_path ? program->history_path(edit->shell->context.app) : NULL;
}

static void edit_remember(struct input *input, const char *line)
{
	add_to_history(input, line);
}

static void edit_save(struct input *input, const char *line)
{
	const char *path = history_path((struct edit *)input);

	if (path)
		history_save(path, line);
}

static void end_editing(struct edit *edit)
{
	/* Turn off edit mode first, or el_end() would discard input that was typed ahead. */
	el_set(edit->el, EL_EDITMODE, 0);
	el_end(edit->el);
	tcsetattr(STDIN_FILENO, TCSADRAIN, &edit->terminal);
	edit->el = NULL;
	secret_done(&edit->killed);
}

static void edit_free(struct input *input)
{
	struct edit *edit = (struct edit *)input;

	sigaction(SIGINT, &edit->saved_sigint, NULL);
	if (edit->el)
		end_editing(edit);
	if (edit->history)
		history_end(edit->history);
	if (edit->out)
		(void)fclose(edit->out);
	secret_wipe(edit->out_buffer, sizeof(edit->out_buffer));
	bytes_done(&edit->editrc);
	free(edit->prompt);
	free(edit);
}

static bool begin_editing(struct edit *edit)
{
	edit->el = el_init(edit->shell->program->name, stdin, edit->out, stderr);
	if (!edit->el)
		return false;
	el_set(edit->el, EL_CLIENTDATA, edit);
	el_set(edit->el, EL_PROMPT, show_prompt);
	el_set(edit->el, EL_EDITOR, "emacs");
	el_wset(edit->el, EL_GETCFN, read_character);
	el_set(edit->el, EL_HIST, history, edit->history);
	el_set(edit->el, EL_SETTY, "-d", "-isig", NULL);
	keymap_add_commands(edit->el);
	keymap_bind(edit->el);
	editrc_apply(edit);
	return true;
}

/*
 * Destroys and re-creates the libedit instance, so that no editing command can recall the last
 * line. libedit frees its copies of the line without wiping them.
 */
static bool edit_forget(struct input *input)
{
	struct edit *edit = (struct edit *)input;

	end_editing(edit);
	return begin_editing(edit);
}

static void load_history(struct edit *edit)
{
	const char *path = history_path(edit);
	HistEvent event;

	history(edit->history, &event, H_SETSIZE, HISTORY_LINES);
	history(edit->history, &event, H_SETUNIQUE, 1);
	if (path)
		history_load(path, add_to_history, edit);
}

/*
 * Opens a separate stdio stream for the line editor's output. The stream uses the caller's buffer,
 * so that any echoed password can be wiped from memory.
 */
static FILE *open_screen(char *buffer, size_t size)
{
	/*
	 * If standard output is redirected, use standard error, to keep prompts out of the
	 * commands' output.
	 */
	int fd = fcntl(isatty(STDOUT_FILENO) ? STDOUT_FILENO : STDERR_FILENO, F_DUPFD_CLOEXEC,
	    STDERR_FILENO + 1);
	FILE *screen = fd >= 0 ? fdopen(fd, "w") : NULL;

	if (screen)
		(void)setvbuf(screen, buffer, _IOLBF, size);
	else if (fd >= 0)
		close(fd);
	return screen;
}

struct input *input_edit(struct shell *shell)
{
	struct edit *edit = calloc(1, sizeof(*edit));
	struct sigaction ignore = {.sa_handler = SIG_IGN};

	if (!edit)
		return NULL;
	/* A Ctrl-C that arrives while a command is running must not end the session. */
	sigaction(SIGINT, &ignore, &edit->saved_sigint);
	edit->input = (struct input){.read = edit_read,
	    .remember = edit_remember,
	    .save = edit_save,
	    .forget = edit_forget,
	    .free = edit_free};
	edit->input.shows_prompt = true;
	edit->shell = shell;
	edit->keyboard.fd = STDIN_FILENO;
	edit->out = open_screen(edit->out_buffer, sizeof(edit->out_buffer));
	edit->history = history_init();
	if (!edit->out || !edit->history || !terminal_mode_read(STDIN_FILENO, &edit->terminal) ||
	    !begin_editing(edit)) {
		edit_free(&edit->input);
		return NULL;
	}
	load_history(edit);
	editrc_load(edit);
	return &edit->input;
}
