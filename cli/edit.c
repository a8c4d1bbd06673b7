/* Lines of a terminal: libedit's editing, with completion, history, and a Ctrl-C that clears. */
#include "cli/input.h"

#include "base/bytes.h"
#include "base/secret.h"
#include "base/visible.h"
#include "cli/complete.h"
#include "cli/history.h"
#include "cli/keyboard.h"
#include "cli/shell.h"
#include "cli/text.h"
#include "cli/tokenise.h"

#include <errno.h>
#include <fcntl.h>
#include <histedit.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

/* Of glibc: its tcache. */
#define CACHED_BLOCKS 7
#define CACHED_SIZE 1040
#define CACHED_STEP 16

#define QUOTED_INSERT L'\026' /* Ctrl-V */

struct edit {
	struct input input; /* first: the one is the other */
	struct shell *shell;
	EditLine *el;
	History *history;
	FILE *out;
	char written[4096];      /* its buffer, with the echo of what was typed */
	struct termios terminal; /* as it was before the session */
	char *prompt;
	struct sigaction interrupted_before; /* SIGINT's, outside of the session */
	const char *before; /* the earlier lines of the command; NULL: not a command */
	bool interrupted;
	struct keyboard keyboard;
	wchar_t literal; /* what follows the QUOTED_INSERT that libedit was given; or 0 */
	bool is_quoting; /* the user has typed QUOTED_INSERT */
};

static struct edit *edit_of(EditLine *el)
{
	struct edit *edit = NULL;

	el_get(el, EL_CLIENTDATA, (void **)&edit);
	return edit;
}

static char *show_prompt(EditLine *el)
{
	return edit_of(el)->prompt;
}

/* Ctrl-C. While a line is edited the terminal makes no signals of keys. */
static unsigned char interrupt(EditLine *el, int character)
{
	struct edit *edit = edit_of(el);

	(void)character;
	edit->interrupted = true;
	fputs("^C\n", edit->out);
	return CC_EOF;
}

/* Ctrl-Z: libedit catches the signal, and gives the terminal back before it stops us. */
static unsigned char suspend(EditLine *el, int character)
{
	(void)el;
	(void)character;
	raise(SIGTSTP);
	return CC_REDISPLAY;
}

/* Characters, as libedit counts them. */
static int count_characters(const char *text)
{
	return (int)text_width(text);
}

/* Candidates may be labels that somebody else chose: shown as visible.h has them. */
static void list_candidates(struct edit *edit, const struct candidates *candidates)
{
	struct bytes text = BYTES_INIT;
	size_t width = 0, column = 0;

	for (size_t i = 0; i < candidates->count; i++) {
		bytes_clear(&text);
		visible_append_line(&text, candidates->at[i]);
		if (text_width(bytes_text(&text)) + 2 > width)
			width = text_width(bytes_text(&text)) + 2;
	}
	fputc('\n', edit->out);
	for (size_t i = 0; i < candidates->count; i++) {
		if (column > 0 && column + width > TEXT_COLUMNS) {
			fputc('\n', edit->out);
			column = 0;
		}
		bytes_clear(&text);
		visible_append_line(&text, candidates->at[i]);
		text_indent(&text, width - text_width(bytes_text(&text)));
		fputs(bytes_text(&text), edit->out);
		column += width;
	}
	fputc('\n', edit->out);
	bytes_done(&text);
}

/* Puts what the candidates have in common in the place of what is typed. */
static unsigned char insert(
    struct edit *edit, const struct candidates *candidates, const char *typed, const char *word)
{
	size_t common = candidates_common(candidates);
	struct bytes text = BYTES_INIT, quoted = BYTES_INIT;
	bool whole = candidates->count == 1;
	unsigned char result = CC_REFRESH;

	bytes_append(&text, candidates->at[0], common);
	word_quote(bytes_text(&text), &quoted);
	if (whole && common > 0 && !strchr("/=", candidates->at[0][common - 1]))
		bytes_append_char(&quoted, ' ');
	if (bytes_failed(&text) || bytes_failed(&quoted)) {
		result = CC_ERROR;
	} else if (!whole && common <= strlen(word)) {
		list_candidates(edit, candidates);
		result = CC_REDISPLAY;
	} else {
		el_deletestr(edit->el, count_characters(typed));
		if (el_insertstr(edit->el, bytes_text(&quoted)) != 0)
			result = CC_ERROR;
	}
	bytes_done(&quoted);
	bytes_done(&text);
	return result;
}

/* line: all lines of the command up to the cursor; from: where the edited one begins in it. */
static unsigned char complete_line(struct edit *edit, const struct secret *line, size_t from)
{
	struct command_context *context = &edit->shell->context;
	struct candidates candidates = CANDIDATES_INIT;
	struct words words = WORDS_INIT;
	unsigned char result = CC_REFRESH_BEEP;
	struct error error = ERROR_INIT;
	size_t start;

	if (tokenise_unfinished(secret_text(line), line->len, &words, &start, &error) != 0)
		return CC_ERROR;
	complete(edit->shell->program, context->app, &words, true, &candidates);
	if (candidates.count > 0 && !candidates.failed && start >= from)
		result =
		    insert(edit, &candidates, secret_text(line) + start, words.at[words.count - 1]);
	candidates_done(&candidates);
	words_done(&words);
	return result;
}

static unsigned char complete_key(EditLine *el, int character)
{
	struct edit *edit = edit_of(el);
	const LineInfo *info = el_line(el);
	struct secret line = SECRET_INIT;
	unsigned char result = CC_ERROR;

	(void)character;
	if (!edit->before)
		return CC_REFRESH_BEEP;
	if (secret_append(&line, edit->before, strlen(edit->before)) == 0 &&
	    secret_append(&line, info->buffer, (size_t)(info->cursor - info->buffer)) == 0)
		result = complete_line(edit, &line, strlen(edit->before));
	secret_done(&line);
	return result;
}

/* libedit's own reader drops what is not UTF-8, and obeys control characters in pasted text. */
static int read_character(EditLine *el, wchar_t *character)
{
	struct edit *edit = edit_of(el);
	const LineInfoW *info = el_wline(el);
	bool waits = !edit->keyboard.is_in_burst;
	struct keystroke key;
	int result;

	*character = edit->literal;
	edit->literal = 0;
	if (*character != 0)
		return 1;
	if ((size_t)(info->lastchar - info->buffer) > shell_line_max(edit->shell)) {
		edit->input.exceeded = shell_line_max(edit->shell);
		return 0;
	}
	while ((result = keyboard_read(&edit->keyboard, &key)) < 0 && errno == EINTR)
		el_set(el, EL_PREP_TERM, 1);
	if (result != 1)
		return result;
	/* With another reader, libedit handles only the first SIGWINCH of a line. */
	if (waits)
		el_resize(el);
	if (key.is_literal && !edit->is_quoting)
		edit->literal = key.character;
	*character = edit->literal != 0 ? QUOTED_INSERT : key.character;
	edit->is_quoting = !edit->is_quoting && !key.is_literal && key.character == QUOTED_INSERT;
	return 1;
}

static enum input_result edit_line(struct edit *edit, struct secret *line)
{
	int count = 0;
	const wchar_t *text = el_wgets(edit->el, &count);

	fflush(edit->out);
	secret_wipe(edit->written, sizeof(edit->written));
	if (edit->interrupted)
		return INPUT_INTERRUPTED;
	if (!text || count <= 0) {
		fputc('\n', edit->out);
		fflush(edit->out);
		return edit->input.exceeded != 0 ? INPUT_TOO_LONG : INPUT_END;
	}
	if (text[count - 1] == L'\n')
		count--;
	return keyboard_encode(text, (size_t)count, line) == 0 ? INPUT_LINE : INPUT_NO_MEMORY;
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
	input->exceeded = 0;
	/* Before the prompt is seen: a Ctrl-D typed in answer to it must not reach a cooked
	 * terminal. */
	el_set(edit->el, EL_PREP_TERM, 1);
	is_typed_ahead = keyboard_resume(&edit->keyboard);
	result = edit_line(edit, line);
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

#ifdef M_PERTURB
/*
 * The C library overwrites what is freed from now on, but for small blocks that it puts aside, so
 * many of each size: those places are taken first.
 */
static void begin_wiping(void)
{
	void *volatile blocks[CACHED_BLOCKS]; /* nothing that a compiler may leave out */

	for (size_t size = 1; size <= CACHED_SIZE; size += CACHED_STEP) {
		for (size_t i = 0; i < CACHED_BLOCKS; i++)
			blocks[i] = malloc(size);
		for (size_t i = 0; i < CACHED_BLOCKS; i++)
			free(blocks[i]);
	}
	mallopt(M_PERTURB, 1);
}

static void end_wiping(void)
{
	mallopt(M_PERTURB, 0);
}
#else
static void begin_wiping(void)
{
}

static void end_wiping(void)
{
}
#endif

/* libedit has the line in many buffers, and wipes none of them. */
static void end_editing(struct edit *edit)
{
	/* Without this it would drop what was typed or pasted since. */
	el_set(edit->el, EL_EDITMODE, 0);
	begin_wiping();
	el_end(edit->el);
	end_wiping();
	tcsetattr(STDIN_FILENO, TCSADRAIN, &edit->terminal);
	edit->el = NULL;
}

static void edit_free(struct input *input)
{
	struct edit *edit = (struct edit *)input;

	sigaction(SIGINT, &edit->interrupted_before, NULL);
	if (edit->el)
		end_editing(edit);
	if (edit->history)
		history_end(edit->history);
	if (edit->out)
		fclose(edit->out);
	secret_wipe(edit->written, sizeof(edit->written));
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
	el_set(edit->el, EL_SIGNAL, 1);
	el_wset(edit->el, EL_GETCFN, read_character);
	el_set(edit->el, EL_HIST, history, edit->history);
	/* The names in narrow characters would be copied and never freed. */
	el_wset(edit->el, EL_ADDFN, L"shell-complete", L"Complete the word", complete_key);
	el_wset(edit->el, EL_ADDFN, L"shell-interrupt", L"Drop the line", interrupt);
	el_wset(edit->el, EL_ADDFN, L"shell-suspend", L"Stop for now", suspend);
	el_set(edit->el, EL_BIND, "^I", "shell-complete", NULL);
	el_set(edit->el, EL_BIND, "^R", "em-inc-search-prev", NULL);
	el_set(edit->el, EL_BIND, "^V", "ed-quoted-insert", NULL);
	el_set(edit->el, EL_SETTY, "-d", "-isig", NULL);
	el_set(edit->el, EL_BIND, "^C", "shell-interrupt", NULL);
	el_set(edit->el, EL_BIND, "^Z", "shell-suspend", NULL);
	return true;
}

/* Another editor takes the place of the one that has seen the line. */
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

/* A stream of its own, so that its buffer can be wiped. */
static FILE *open_screen(char *buffer, size_t size)
{
	/* The answers have standard output to themselves when that is not the terminal. */
	int fd = fcntl(isatty(STDOUT_FILENO) ? STDOUT_FILENO : STDERR_FILENO, F_DUPFD_CLOEXEC,
	    STDERR_FILENO + 1);
	FILE *screen = fd >= 0 ? fdopen(fd, "w") : NULL;

	if (screen)
		setvbuf(screen, buffer, _IOLBF, size);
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
	/* A Ctrl-C that comes a moment too late, when a command runs, is not to end the session. */
	sigaction(SIGINT, &ignore, &edit->interrupted_before);
	edit->input = (struct input){.read = edit_read,
	    .remember = edit_remember,
	    .save = edit_save,
	    .forget = edit_forget,
	    .free = edit_free};
	edit->input.shows_prompt = true;
	edit->shell = shell;
	edit->keyboard.fd = STDIN_FILENO;
	edit->out = open_screen(edit->written, sizeof(edit->written));
	edit->history = history_init();
	if (!edit->out || !edit->history || tcgetattr(STDIN_FILENO, &edit->terminal) != 0 ||
	    !begin_editing(edit)) {
		edit_free(&edit->input);
		return NULL;
	}
	load_history(edit);
	return &edit->input;
}
