/* Whole man pages. */
#include "cli/man/man.h"

#include "base/array.h"
#include "base/bytes.h"
#include "base/guess.h"
#include "base/text.h"
#include "cli/man/command.h"
#include "cli/man/text.h"
#include "cli/render.h"
#include "cli/style/style.h"
#include "cli/table.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* Sections that convention puts last. */
static const char *const last_sections[] = {"EXAMPLES", "SEE ALSO", "STANDARDS", "HISTORY",
    "AUTHORS", "CAVEATS", "BUGS", "SECURITY CONSIDERATIONS"};

void man_page_name(const struct program *program, const char *path, struct bytes *out)
{
	bytes_append_text(out, program->name);
	if (!path || *path == '\0')
		return;
	bytes_append_char(out, '-');
	for (; *path != '\0'; path++)
		bytes_append_char(out, *path == ' ' ? '-' : *path);
}

static void append_head(
    const struct program *program, const char *path, const char *summary, struct bytes *out)
{
	struct bytes name = BYTES_INIT;

	man_page_name(program, path, &name);
	bytes_append_format(out, ".Dd %s\n.Dt ", MAN_DATE);
	for (size_t i = 0; i < name.len; i++)
		bytes_append_char(out, (char)toupper(name.data[i]));
	bytes_append_text(out, " 1\n" MAN_PROLOGUE_END ".Sh NAME\n.Nm ");
	man_escape(bytes_text(&name), out);
	bytes_append_text(out, "\n.Nd ");
	man_argument(summary, out);
	bytes_append_char(out, '\n');
	bytes_done(&name);
}

/* What follows hangs behind the name, so that is the program's alone: a whole path leaves it no
 * room. */
static void append_typed_name(const struct program *program, const char *path, struct bytes *out)
{
	bytes_append_text(out, ".Nm ");
	man_argument(program->name, out);
	bytes_append_char(out, '\n');
	if (*path == '\0')
		return;
	bytes_append_text(out, ".Cm ");
	man_argument(path, out);
	bytes_append_char(out, '\n');
}

static void append_status(const char *number, const char *meaning, struct bytes *out)
{
	bytes_append_format(out, ".It %s\n", number);
	man_sentences(meaning, out);
}

/* What of EXIT STATUS a page needs. */
struct statuses {
	bool session, plain;
	const struct exit_status *own; /* of a format that has its own */
	const struct exit_status *extra; /* of a command that has additional ones */
};

static void add_statuses(const struct command *command, struct statuses *statuses)
{
	if ((command->flags & COMMAND_REPL) != 0)
		statuses->session = true;
	if (format_of_command(command)->statuses)
		statuses->own = format_of_command(command)->statuses;
	else
		statuses->plain = true;
	if (command->statuses)
		statuses->extra = command->statuses;
}

static void append_exit_status(const struct statuses *statuses, struct bytes *out)
{
	bytes_append_text(out, ".Sh EXIT STATUS\n.Bl -tag -width Ds\n");
	append_status("0",
	    statuses->session
		? "Success. An interactive session exits with status 0 even if some of its "
		    "commands failed."
		: "Success.",
	    out);
	append_status("1",
	    statuses->plain ? "Failure. The reason is on standard output or standard error."
			    : "The command couldn't start, or couldn't write its output.",
	    out);
	if (statuses->plain)
		append_status("2", "The command line is invalid.", out);
	for (const struct exit_status *own = statuses->own; own && own->number; own++)
		append_status(own->number, own->meaning, out);
	for (const struct exit_status *extra = statuses->extra; extra && extra->number; extra++)
		append_status(extra->number, extra->meaning, out);
	bytes_append_text(out, ".El\n");
}

static void append_references(char **names, size_t count, struct bytes *out)
{
	qsort(names, count, sizeof(*names), compare_texts);
	bytes_append_text(out, ".Sh SEE ALSO\n");
	for (size_t i = 0; i < count; i++) {
		man_reference(names[i], out);
		bytes_append_text(out, i + 1 < count ? " ,\n" : "\n");
	}
}

static size_t parent_length(const char *path)
{
	const char *last = strrchr(path, ' ');

	return last ? (size_t)(last - path) : 0;
}

static bool is_parent(const char *a, const char *b)
{
	size_t len = strlen(a);

	return len == parent_length(b) && strncmp(a, b, len) == 0;
}

static bool are_near(const char *a, const char *b)
{
	size_t len = parent_length(a);
	bool siblings = len == parent_length(b) && strncmp(a, b, len) == 0;

	return siblings || is_parent(a, b) || is_parent(b, a);
}

bool man_has_page(const struct program *program, const struct command *command)
{
	for (size_t i = 0; i < program->n_groups; i++) {
		const struct command_group *group = &program->groups[i];

		if (group->description && is_parent(group->path, command->path))
			return false;
	}
	return style_of_program(program)->has_command_pages && command->path[0] != '\0';
}

void man_list_pages(const struct program *program, struct bytes *out)
{
	for (size_t i = 0; i < program->n_groups; i++) {
		if (program->groups[i].description)
			bytes_append_format(out, "%s\n", program->groups[i].path);
	}
	for (size_t i = 0; i < program->n_commands; i++) {
		if (man_has_page(program, program->commands[i]))
			bytes_append_format(out, "%s\n", program->commands[i]->path);
	}
}

/* The program's page and those of the commands next to this one.
 */
static void append_see_also(const struct program *program, const char *path, struct bytes *out)
{
	char **names = calloc(program->n_commands + 1, sizeof(*names));
	size_t count = 0;

	for (size_t i = 0; names && i <= program->n_commands; i++) {
		const struct command *command = i == 0 ? NULL : program->commands[i - 1];
		struct bytes name = BYTES_INIT;

		if (command && (!man_has_page(program, command) ||
				   strcmp(command->path, path) == 0 ||
				   !are_near(command->path, path)))
			continue;
		man_page_name(program, command ? command->path : "", &name);
		names[count] = bytes_detach(&name, NULL);
		if (!names[count])
			out->failed = true;
		else
			count++;
	}
	if (!names)
		out->failed = true;
	else
		append_references(names, count, out);
	for (size_t i = 0; names && i < count; i++)
		free(names[i]);
	free(names);
}

static const struct manual_section *find_section(const struct program *program, const char *title)
{
	for (size_t i = 0; i < program->n_manual; i++) {
		if (strcmp(program->manual[i].title, title) == 0)
			return &program->manual[i];
	}
	return NULL;
}

static void append_guesses(const struct program *program, struct bytes *out)
{
	struct bytes list = BYTES_INIT;

	for (enum guess_id id = 0; id < GUESS_COUNT; id++) {
		if (!guess_is_documented(id) && strcmp(guess_page(id), program->name) == 0)
			bytes_append_format(
			    &list, "%s- %s", list.len > 0 ? "\n" : "", guess_text(id));
	}
	if (list.len > 0)
		man_terms(bytes_text(&list), "Sy", out);
	out->failed = out->failed || bytes_failed(&list);
	bytes_done(&list);
}

static void append_sections(const struct program *program, bool last, struct bytes *out)
{
	for (size_t i = 0; i < program->n_manual; i++) {
		const struct manual_section *section = &program->manual[i];
		const char *macro = "Sy";

		if (strcmp(section->title, "DESCRIPTION") == 0 || text_is_among(section->title, last_sections, ARRAY_LENGTH(last_sections)) != last)
			continue;
		if (strcmp(section->title, "ENVIRONMENT") == 0)
			macro = "Ev";
		else if (strcmp(section->title, "FILES") == 0)
			macro = "Pa";
		bytes_append_format(out, ".Sh %s\n", section->title);
		man_terms(section->text, macro, out);
		if (strcmp(section->title, "CAVEATS") == 0)
			append_guesses(program, out);
	}
}

static void append_program_synopsis(
    const struct program *program, const struct command *own, struct bytes *out)
{
	bytes_append_text(out, ".Sh SYNOPSIS\n");
	if (own) {
		append_typed_name(program, "", out);
		man_synopsis(own, NULL, out);
	}
	style_of_program(program)->man_synopsis(program, out);
	append_typed_name(program, "", out);
	bytes_append_text(out, ".Fl \\-help\n");
	append_typed_name(program, "", out);
	bytes_append_text(out, ".Fl \\-version\n");
}

/* What the help begins with. */
static void append_start(const struct program *program, struct bytes *out)
{
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < program->n_start; i++)
		bytes_append_format(&text, "%s%s\t%s.", i > 0 ? "\n" : "",
		    program->start[i].command, program->start[i].explanation);
	if (program->n_start > 0) {
		bytes_append_text(out, ".Pp\nTo begin:\n");
		man_terms(bytes_text(&text), "Ic", out);
	}
	bytes_done(&text);
}

static void print_program(const struct program *program, struct bytes *out)
{
	const struct manual_section *description = find_section(program, "DESCRIPTION");
	const struct command *own = table_command(program, "");
	const struct cli_style *style = style_of_program(program);
	const struct command *start = style->start ? style->start(program) : NULL;
	struct statuses statuses = {.session = start != NULL};

	if (start)
		add_statuses(start, &statuses);
	for (size_t i = 0; i < program->n_commands; i++)
		add_statuses(program->commands[i], &statuses);
	append_head(program, "", program->about, out);
	append_program_synopsis(program, own, out);
	bytes_append_text(out, ".Sh DESCRIPTION\n");
	if (description)
		man_terms(description->text, "Sy", out);
	if (own && own->description)
		man_paragraphs(own->description, out);
	if (start && start->description)
		man_paragraphs(start->description, out);
	else if (!description && !own)
		man_sentences(program->about, out);
	append_start(program, out);
	if (own) {
		man_options(own, out);
		man_answer(own, out);
	}
	style->man_commands(program, out);
	append_sections(program, false, out);
	append_exit_status(&statuses, out);
	if (own)
		man_examples(program, own, out);
	append_sections(program, true, out);
}

static void append_own_section(const struct command *command, struct bytes *out)
{
	struct bytes text = BYTES_INIT;

	if (!command->section.title)
		return;
	command->section.write(&text);
	bytes_append_format(out, ".Sh %s\n", command->section.title);
	man_terms(bytes_text(&text), "Sy", out);
	out->failed = out->failed || bytes_failed(&text);
	bytes_done(&text);
}

static void print_command(
    const struct program *program, const struct command *command, struct bytes *out)
{
	const struct command *parent = table_parent(program, command->path);
	struct statuses statuses = {.own = NULL};

	add_statuses(command, &statuses);
	append_head(program, command->path, command->summary, out);
	bytes_append_text(out, ".Sh SYNOPSIS\n");
	append_typed_name(program, parent ? parent->path : command->path, out);
	man_synopsis(command, parent, out);
	if (table_has_children(program, command->path))
		bytes_append_text(out, ".Op Ar command\n");
	bytes_append_text(out, ".Sh DESCRIPTION\n");
	man_paragraphs(command->description ? command->description : "", out);
	if (command->details) {
		bytes_append_text(out, ".Pp\n");
		man_paragraphs(command->details, out);
	}
	man_options(command, out);
	append_own_section(command, out);
	man_answer(command, out);
	append_exit_status(&statuses, out);
	man_examples(program, command, out);
	append_see_also(program, command->path, out);
}

static void print_group(
    const struct program *program, const struct command_group *group, struct bytes *out)
{
	struct statuses statuses = {.own = NULL};
	const struct command *command = NULL;

	append_head(program, group->path, group->summary, out);
	bytes_append_text(out, ".Sh SYNOPSIS\n");
	append_typed_name(program, group->path, out);
	bytes_append_text(out, ".Ar command\n.Op Ar options\n.Sh DESCRIPTION\n");
	man_paragraphs(group->description, out);
	bytes_append_text(out, ".Sh COMMANDS\n.Bl -tag -width Ds\n");
	for (size_t i = 0; i < program->n_commands; i++) {
		if (!is_parent(group->path, program->commands[i]->path))
			continue;
		command = program->commands[i];
		add_statuses(command, &statuses);
		bytes_append_text(out, ".It Ic ");
		man_argument(command->path, out);
		bytes_append_char(out, '\n');
		man_own_synopsis(command, out);
	}
	bytes_append_text(out, ".El\n");
	if (command)
		man_shared_options(command, out);
	append_exit_status(&statuses, out);
	bytes_append_text(out, ".Sh SEE ALSO\n");
	man_reference(program->name, out);
	bytes_append_char(out, '\n');
}

static const struct command_group *group_with_page(const struct program *program, const char *path)
{
	for (size_t i = 0; path && i < program->n_groups; i++) {
		if (program->groups[i].description && strcmp(program->groups[i].path, path) == 0)
			return &program->groups[i];
	}
	return NULL;
}

int man_print(const struct program *program, const char *path, struct bytes *out)
{
	const struct command_group *group = group_with_page(program, path);
	const struct command *command;

	if (!path || *path == '\0') {
		print_program(program, out);
	} else if (group) {
		print_group(program, group, out);
	} else {
		command = table_command(program, path);
		if (!command)
			return ERR_USAGE;
		print_command(program, command, out);
	}
	return bytes_failed(out) ? ERR_MEMORY : 0;
}
