/* Defines the line editor's default key bindings. */
#include "cli/edit/editor.h"

/* Handles Ctrl-C, which the terminal doesn't turn into a signal while a line is being edited. */
static unsigned char interrupt(EditLine *el, int character UNUSED)
{
	struct edit *edit = edit_of(el);
	const LineInfoW *line = el_wline(el);

	edit->interrupted = true;
	if (line->cursor == line->lastchar)
		(void)fputs("^C", edit->out);
	edit_leave_line(edit);
	return CC_EOF;
}

/*
 * Custom editing commands. Their names are wide strings, because libedit leaks memory when it
 * converts ordinary strings.
 */
static const struct {
	const wchar_t *name, *help;
	edit_command_fn *run;
} commands[] = {
    {L"shell-complete", L"Complete the current word", edit_complete},
    /* Many .editrc files bind Tab to rl_complete, so accept that name too. */
    {L"rl_complete", L"Complete the current word", edit_complete},
    {L"shell-interrupt", L"Discard the line", interrupt},
    {L"shell-suspend", L"Suspend the program", edit_suspend},
    {L"backward-word", L"Move to the start of the word", edit_backward_word},
    {L"forward-word", L"Move to the end of the word", edit_forward_word},
    {L"delete-char", L"Delete the character under the cursor", edit_delete_character},
    {L"unix-line-discard", L"Cut to the start of the line", edit_kill_to_start},
    {L"kill-line", L"Cut to the end of the line", edit_kill_to_end},
    {L"unix-word-rubout", L"Cut back to the previous space", edit_kill_argument},
    {L"backward-kill-word", L"Cut to the start of the word", edit_kill_backward_word},
    {L"kill-word", L"Cut to the end of the word", edit_kill_forward_word},
    {L"yank", L"Paste the text that was cut last", edit_yank},
};

struct binding {
	const char *keys, *command;
};

static const struct binding common_bindings[] = {
    {"^C", "shell-interrupt"},
    {"^I", "shell-complete"},
    {"^L", "ed-clear-screen"},
    {"^R", "em-inc-search-prev"},
    {"^V", "ed-quoted-insert"},
    {"^Z", "shell-suspend"},
};

static const struct binding emacs_bindings[] = {
    {"^K", "kill-line"},
    {"^U", "unix-line-discard"},
    {"^W", "unix-word-rubout"},
    {"^Y", "yank"},
    {"\033b", "backward-word"},
    {"\033B", "backward-word"},
    {"\033f", "forward-word"},
    {"\033F", "forward-word"},
    {"\033d", "kill-word"},
    {"\033D", "kill-word"},
    {"\033^H", "backward-kill-word"},
    {"\033^?", "backward-kill-word"},
    /* Disable Alt-X, which by default opens a prompt for libedit's built-in commands. */
    {"\033x", "ed-ignore"},
    {"\033X", "ed-ignore"},
};

static const struct binding vi_escape = {VI_ESCAPE, "vi-command-mode"};

/*
 * Returns the editor command for a special key. Unused keys are bound to "ed-ignore", because
 * libedit would otherwise insert part of their escape sequence as text.
 */
static const char *command_for(struct key_press press)
{
	const bool by_word = (press.modifiers & (MODIFIER_CTRL | MODIFIER_ALT)) != 0;

	switch ((int)press.key) {
	case SPECIAL_UP:
		return press.modifiers == 0 ? "ed-prev-history" : "ed-ignore";
	case SPECIAL_DOWN:
		return press.modifiers == 0 ? "ed-next-history" : "ed-ignore";
	case SPECIAL_RIGHT:
		return by_word ? "forward-word" : "ed-next-char";
	case SPECIAL_LEFT:
		return by_word ? "backward-word" : "ed-prev-char";
	case SPECIAL_HOME:
		return "ed-move-to-beg";
	case SPECIAL_END:
		return "ed-move-to-end";
	case SPECIAL_DELETE:
		return by_word ? "kill-word" : "delete-char";
	default:
		return "ed-ignore";
	}
}

/* Binds a key to an editing command. In vi mode, binds it in both insert mode and command mode. */
static void bind(EditLine *el, const struct binding *binding)
{
	el_set(el, EL_BIND, binding->keys, binding->command, NULL);
	if (edit_is_vi(el))
		el_set(el, EL_BIND, "-a", binding->keys, binding->command, NULL);
}

static void bind_special_keys(EditLine *el)
{
	for (enum special_key key = 0; key < SPECIAL_KEYS; key++) {
		for (unsigned modifiers = 0; modifiers < MODIFIER_COMBINATIONS; modifiers++) {
			const struct key_press press = {key, modifiers};
			char sequence[KEY_SEQUENCE_SIZE];

			key_sequence_encode(press, sequence);
			bind(el, &(const struct binding){sequence, command_for(press)});
		}
	}
}

void keymap_add_commands(EditLine *el)
{
	for (size_t i = 0; i < ARRAY_LENGTH(commands); i++)
		el_wset(el, EL_ADDFN, commands[i].name, commands[i].help, commands[i].run);
}

void keymap_bind(EditLine *el)
{
	for (size_t i = 0; i < ARRAY_LENGTH(common_bindings); i++)
		bind(el, &common_bindings[i]);
	bind_special_keys(el);
	if (edit_is_vi(el)) {
		bind(el, &vi_escape);
		return;
	}
	for (size_t i = 0; i < ARRAY_LENGTH(emacs_bindings); i++)
		bind(el, &emacs_bindings[i]);
}
