/*
 * The state that the parts of the line editor share.
 *
 * edit.c owns the libedit instance and feeds it keystrokes. The other files in this directory add
 * the key bindings (keymap.c), the user's ~/.editrc (editrc.c), bash's word commands (words.c), and
 * Tab completion (tab.c). The libedit instance is replaced after each line that may contain a
 * password, so bindings are installed many times in one session.
 */
#ifndef LOCALHSM_CLI_EDIT_EDITOR_H
#define LOCALHSM_CLI_EDIT_EDITOR_H

#include "base/bytes.h"
#include "base/secret.h"
#include "cli/input.h"
#include "cli/keyboard.h"

#include <histedit.h>
#include <signal.h>
#include <stdio.h>
#include <termios.h>

/* Stands for the Escape key in vi mode, where a plain ESC would start a key sequence. */
#define VI_ESCAPE "\033[27~"

struct edit {
	struct input input; /* must be first: a struct input pointer is cast to struct edit */
	struct shell *shell;
	EditLine *el;
	History *history;
	FILE *out;
	char written[4096];      /* the buffer of out, which contains the echo of what was typed */
	struct termios terminal; /* the settings from before the session */
	char *prompt;
	struct sigaction interrupted_before; /* the SIGINT action from before the session */
	const char *before; /* the command's earlier lines, or NULL when answering a question */
	bool interrupted;
	size_t columns; /* the terminal width for which the line was last drawn */

	struct keyboard keyboard;
	wchar_t pending[KEY_SEQUENCE_SIZE + 1]; /* the current keystroke, as libedit expects it */
	size_t pending_at;                      /* the next character of pending to pass on */
	wchar_t prefix;                         /* Ctrl-V or Ctrl-X, if that was the previous key */
	size_t keystrokes;                      /* counts keystrokes, to detect consecutive kills */

	struct secret killed; /* the wide characters that Ctrl-Y inserts */
	size_t last_kill;     /* the value of keystrokes at the last kill */

	struct bytes editrc; /* the usable lines of the user's file, each ending in NUL */
};

/* A command that can be bound to a key. Returns one of libedit's CC_ codes. */
typedef unsigned char edit_command_fn(EditLine *el, int character);

struct edit *edit_of(EditLine *el);
bool edit_is_vi(EditLine *el);
/* Moves the terminal's cursor to the start of the row below the line that is being edited. */
void edit_leave_line(const struct edit *edit);
/* Returns the number of terminal columns that UTF-8 text occupies. */
size_t edit_text_columns(const char *text);
/* Returns the terminal's current width, and updates libedit's record of it. */
size_t edit_screen_columns(const struct edit *edit);

/* Registers our commands with a new libedit instance. */
void keymap_add_commands(EditLine *el);
/* Installs our bindings. Call it again after a change of editing mode, which resets them. */
void keymap_bind(EditLine *el);

/* Reads $EDITRC or ~/.editrc, applies it, and warns about lines that can't be used. */
void editrc_load(struct edit *edit);
/* Applies the lines that editrc_load() accepted to a new libedit instance. */
void editrc_apply(struct edit *edit);

edit_command_fn edit_backward_word, edit_forward_word, edit_delete_character;
edit_command_fn edit_kill_to_start, edit_kill_to_end, edit_kill_argument;
edit_command_fn edit_kill_backward_word, edit_kill_forward_word, edit_yank;
edit_command_fn edit_complete;

#endif
