/*
 * This header declares the state that the parts of the line editor share.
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

/*
 * The sequence that is sent to libedit when the user presses Escape in vi mode. A plain ESC byte
 * wouldn't work, because libedit would treat it as the start of a longer key sequence.
 */
#define VI_ESCAPE "\033[27~"

struct edit {
	/* Must be first, because a struct input pointer is cast to struct edit. */
	struct input input;
	struct shell *shell;
	EditLine *el;
	History *history;
	FILE *out;
	/* The stdio buffer of 'out'. It contains echoed input, so it is wiped after each line. */
	char out_buffer[4096];
	struct termios terminal; /* The terminal settings to restore when the session ends. */
	char *prompt;
	/* The SIGINT action to restore when the session ends. */
	struct sigaction saved_sigint;
	/*
	 * The lines that were already entered for a multiline command. NULL if the user is
	 * answering a question instead of entering a command.
	 */
	const char *before;
	bool interrupted;
	size_t columns; /* The terminal width for which the line was last drawn. */

	struct keyboard keyboard;
	/* The characters of the current keystroke, queued for libedit to read. */
	wchar_t pending[KEY_SEQUENCE_SIZE + 1];
	size_t pending_at; /* The index in 'pending' of the next character to pass to libedit. */
	/* The previous key if it was a prefix key (Ctrl-V or Ctrl-X). Otherwise 0. */
	wchar_t prefix;
	size_t keystrokes; /* Counts keystrokes, to detect consecutive cut (kill) commands. */

	/* The most recently cut text, as wide characters, for Ctrl-Y to paste. */
	struct secret killed;
	size_t last_kill; /* The value of 'keystrokes' when text was last cut. */

	struct bytes editrc; /* The valid lines of the user's editrc file, each ending in NUL. */
};

/* A command that can be bound to a key. Returns one of libedit's CC_ codes. */
typedef unsigned char edit_command_fn(EditLine *el, int character);

/* Returns the editor state that is attached to the libedit handle. */
struct edit *edit_of(EditLine *el);
bool edit_is_vi(EditLine *el);
/* Moves the terminal's cursor to the start of the row below the line that is being edited. */
void edit_leave_line(const struct edit *edit);
/* Returns the number of terminal columns that UTF-8 text occupies. */
size_t edit_text_columns(const char *text);
/* Returns the terminal's current width, and notifies libedit if the width has changed. */
size_t edit_screen_columns(const struct edit *edit);

/* Registers localhsm's custom editing commands with a new libedit instance. */
void keymap_add_commands(EditLine *el);
/*
 * Installs the default key bindings. Switching between vi and emacs mode erases them, so call this
 * again after a switch.
 */
void keymap_bind(EditLine *el);

/* Reads $EDITRC or ~/.editrc, applies it, and warns about lines that can't be used. */
void editrc_load(struct edit *edit);
/* Configures a new libedit instance with the settings that editrc_load() read. */
void editrc_apply(struct edit *edit);

edit_command_fn edit_backward_word, edit_forward_word, edit_delete_character;
edit_command_fn edit_kill_to_start, edit_kill_to_end, edit_kill_argument;
edit_command_fn edit_kill_backward_word, edit_kill_forward_word, edit_yank;
edit_command_fn edit_complete, edit_suspend;

#endif
