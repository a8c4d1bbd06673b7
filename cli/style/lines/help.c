/*
 * Prints help in the format of key_mgmt_util and similar tools, with "Syntax:" and "Where:"
 * sections and a list of commands.
 */
#include "cli/style/lines/private.h"

#include "cli/text.h"

#include <string.h>

#define WHERE "Where: "
#define SYNTAX "Syntax: "

void lines_append_option(const struct option_spec *option, struct bytes *out)
{
	char metavar[TABLE_PATH_MAX];

	if (option->name)
		bytes_append_format(out, "-%s", option->name);
	if (option_takes_value(option))
		bytes_append_format(out, "%s<%s>", option->name ? " " : "",
		    option_metavar(option, metavar, sizeof(metavar)));
}

/*
 * Appends a group of mutually exclusive options as "{a | b}". Does nothing unless 'index' is the
 * first option in its group.
 */
static void append_alternatives(const struct command *command, size_t index, struct bytes *out)
{
	for (size_t i = 0; i < command->n_options; i++) {
		if (command->options[i].one_of != command->options[index].one_of)
			continue;
		if (i < index)
			return;
		bytes_append_text(out, i == index ? " {" : " | ");
		lines_append_option(&command->options[i], out);
	}
	bytes_append_char(out, '}');
}

static void append_part(const struct command *command, size_t index, struct bytes *out)
{
	const struct option_spec *option = &command->options[index];
	bool required = (option->flags & OPTION_REQUIRED) != 0;

	if (option->one_of != 0) {
		append_alternatives(command, index, out);
	} else if (option_is_shown(option)) {
		bytes_append_text(out, required ? " " : " [");
		lines_append_option(option, out);
		bytes_append_text(out, required ? "" : "]");
	}
}

void lines_append_options(const struct command *command, struct bytes *out)
{
	for (size_t i = 0; i < command->n_options; i++)
		append_part(command, i, out);
}

void lines_append_syntax(
    const struct program *program, const struct command *command, struct bytes *out)
{
	struct bytes part = BYTES_INIT;
	size_t line = out->len;

	bytes_append_format(out, SYNTAX "%s", command->path[0] ? command->path : program->name);
	for (size_t i = 0; i < command->n_options; i++) {
		bytes_clear(&part);
		append_part(command, i, &part);
		if (out->len - line + part.len > TEXT_COLUMNS) {
			bytes_append_char(out, '\n');
			line = out->len;
			text_indent(out, strlen(SYNTAX));
		}
		bytes_append_text(out, bytes_text(&part));
	}
	bytes_append_char(out, '\n');
	bytes_done(&part);
	if (!command->path[0] && program->line_style->single)
		bytes_append_format(out, "        %s %s%s<command> [<options>]\n", program->name,
		    program->line_style->single, program->line_style->single[0] ? " " : "");
}

void lines_append_option_help(const struct option_spec *option, struct bytes *out)
{
	bytes_append_text(out, option->help);
	for (size_t i = 0; i < option->n_choices; i++) {
		bytes_append_format(out, "%s%s", i == 0 ? ": " : ", ", option->choices[i].value);
		if (option->choices[i].help)
			bytes_append_format(out, " = %s", option->choices[i].help);
	}
	if (option->default_text)
		bytes_append_format(out, " (default: %s)", option->default_text);
}

static size_t title_width(const struct option_spec *option)
{
	return option->name ? strlen(option->name) + 1 : strlen(option->metavar) + 2;
}

static void append_where(const struct command *command, struct bytes *out)
{
	struct bytes meaning = BYTES_INIT;
	size_t width = strlen("-h"), column;

	for (size_t i = 0; i < command->n_options; i++) {
		if (title_width(&command->options[i]) > width)
			width = title_width(&command->options[i]);
	}
	column = strlen(WHERE) + width + 2;
	bytes_append_format(out, "\n" WHERE "%-*s  displays this information\n", (int)width, "-h");
	for (size_t i = 0; i < command->n_options; i++) {
		const struct option_spec *option = &command->options[i];

		if (!option_is_shown(option))
			continue;
		text_indent(out, strlen(WHERE));
		if (option->name)
			bytes_append_format(out, "-%s", option->name);
		else
			lines_append_option(option, out);
		text_indent(out, width + 2 - title_width(option));
		bytes_clear(&meaning);
		lines_append_option_help(option, &meaning);
		text_wrap(out, bytes_text(&meaning), column, column);
		bytes_append_char(out, '\n');
	}
	bytes_done(&meaning);
}

static void append_list(const struct program *program, const char *path, struct bytes *out)
{
	const struct line_style *style = program->line_style;
	struct table_child child;
	size_t at = 0;

	bytes_append_text(out, style->help_head ? style->help_head : "");
	while (table_next_child(program, path, &at, &child)) {
		size_t end = style->name_column + strlen(child.name);

		for (size_t i = 0; i < style->n_sections; i++) {
			if (strcmp(style->sections[i].before, child.path) == 0)
				bytes_append_text(out, style->sections[i].text);
		}
		text_indent(out, style->name_column);
		bytes_append_text(out, child.name);
		text_indent(out, end < style->summary_column ? style->summary_column - end : 1);
		bytes_append_format(out, "%s\n", child.summary);
	}
}

void lines_help(
    const struct program *program, const char *path, enum help_mode mode, struct bytes *out)
{
	const struct command *command = table_command(program, path);

	if (!path[0] && (mode == HELP_FULL || mode == HELP_SHORT))
		command = program->line_style->start;
	if (command) {
		text_paragraphs(
		    out, command->description ? command->description : program->about, 0);
		bytes_append_char(out, '\n');
		lines_append_syntax(program, command, out);
		append_where(command, out);
	}
	if (table_has_children(program, path)) {
		bytes_append_text(out, command ? "\n" : "");
		append_list(program, path, out);
	}
}
