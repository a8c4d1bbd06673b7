/*
 * Applies the user's libedit settings, which editrc(5) describes.
 *
 * We don't use libedit's el_source(), for two reasons. First, it stops at the first line that it
 * can't parse. Second, a "bind -v" or "bind -e" line would erase all of our key bindings, including
 * those for Tab and Ctrl-C.
 */
#include "cli/edit/editor.h"

#include "base/error.h"
#include "base/files.h"
#include "cli/shell.h"

#include <stdlib.h>
#include <string.h>

#define EDITRC_MAX ((size_t)256 * 1024)

/*
 * Returns true if 'word' is the editrc command 'name', optionally prefixed with this program's name
 * and a colon.
 */
static bool is_command(const struct edit *edit, const char *word, const char *name)
{
	const char *program = edit->shell->program->name, *colon = strchr(word, ':');

	if (!colon)
		return strcmp(word, name) == 0;
	return strcmp(colon + 1, name) == 0 && (size_t)(colon - word) == strlen(program) &&
	       strncmp(word, program, strlen(program)) == 0;
}

static bool run_command(struct edit *edit, int argc, const char **argv)
{
	/*
	 * Reject "edit off", because the line editor is needed to read pasted text and passwords
	 * safely.
	 */
	if (is_command(edit, argv[0], "edit"))
		return argc == 2 && strcmp(argv[1], "on") == 0;
	if (el_parse(edit->el, argc, argv) != 0)
		return false;
	if (is_command(edit, argv[0], "bind") && argc > 1 &&
	    (strcmp(argv[1], "-v") == 0 || strcmp(argv[1], "-e") == 0))
		keymap_bind(edit->el);
	return true;
}

static bool run_line(struct edit *edit, const char *line)
{
	Tokenizer *tokenizer = tok_init(NULL);
	const char **argv = NULL;
	int argc = 0;
	bool is_valid;

	if (!tokenizer)
		return false;
	is_valid = tok_str(tokenizer, line, &argc, &argv) == 0 &&
		   (argc == 0 || run_command(edit, argc, argv));
	tok_end(tokenizer);
	return is_valid;
}

static void warn(struct edit *edit, const char *path, size_t line_number)
{
	struct bytes text = BYTES_INIT;

	bytes_append_format(&text, "Ignoring line %zu of %s, because that setting isn't supported.",
	    line_number, path);
	context_warn(&edit->shell->context, bytes_text(&text));
	bytes_done(&text);
}

static void load_lines(struct edit *edit, const char *path, char *text)
{
	for (size_t number = 1; text; number++) {
		char *line = strsep(&text, "\n");

		line[strcspn(line, "\r")] = '\0';
		line += strspn(line, " \t");
		if (*line == '\0' || *line == '#')
			continue;
		if (run_line(edit, line))
			bytes_append(&edit->editrc, line, strlen(line) + 1);
		else
			warn(edit, path, number);
	}
}

void editrc_load(struct edit *edit)
{
	const char *variable = getenv("EDITRC"), *home = getenv("HOME");
	char *in_home = !variable && home ? path_join(home, ".editrc") : NULL;
	const char *path = variable ? variable : in_home;
	struct error ignored = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	if (path && file_read_regular(path, EDITRC_MAX, &text, &ignored) == 0)
		load_lines(edit, path, (char *)text.data);
	bytes_done(&text);
	free(in_home);
}

void editrc_apply(struct edit *edit)
{
	const char *lines = bytes_text(&edit->editrc);

	for (size_t at = 0; at < edit->editrc.len; at += strlen(lines + at) + 1)
		(void)run_line(edit, lines + at);
}
