/*
 * Writes the man page sections for key_mgmt_util and similar tools. Each of these tools has a
 * single man page for all its commands.
 */
#include "cli/style/lines/private.h"

#include "cli/man/text.h"

static void append_macro(const char *macro, const char *argument, struct bytes *out)
{
	bytes_append_format(out, ".%s ", macro);
	man_argument(argument, out);
	bytes_append_char(out, '\n');
}

void lines_man_synopsis(const struct program *program, struct bytes *out)
{
	const struct line_style *style = program->line_style;
	struct bytes options = BYTES_INIT;

	if (style->start) {
		append_macro("Nm", program->name, out);
		lines_append_options(style->start, &options);
		if (options.len > 0)
			append_macro("Ar", bytes_text(&options) + 1, out);
	}
	if (style->single) {
		append_macro("Nm", program->name, out);
		if (style->single[0] != '\0')
			append_macro("Cm", style->single, out);
		bytes_append_text(out, ".Ar command\n.Op Ar options\n");
	}
	bytes_done(&options);
}

static void append_options(const struct command *command, struct bytes *out)
{
	struct bytes terms = BYTES_INIT;

	for (size_t i = 0; i < command->n_options; i++) {
		if (!option_is_shown(&command->options[i]))
			continue;
		bytes_append_text(&terms, terms.len > 0 ? "\n" : "");
		lines_append_option(&command->options[i], &terms);
		bytes_append_char(&terms, '\t');
		lines_append_option_help(&command->options[i], &terms);
	}
	if (terms.len > 0)
		man_terms(bytes_text(&terms), "Cm", out);
	bytes_done(&terms);
}

void lines_man_commands(const struct program *program, struct bytes *out)
{
	struct bytes syntax = BYTES_INIT;

	bytes_append_format(out,
	    ".Pp\n"
	    "Each line of standard input can be up to %zu bytes long.\n"
	    "If a line is longer, the program exits with an error.\n",
	    INPUT_LINES_MAX);
	if (program->n_commands > 0)
		bytes_append_text(out, ".Sh COMMANDS\n");
	for (size_t i = 0; i < program->n_commands; i++) {
		const struct command *command = program->commands[i];

		append_macro("Ss", command->path, out);
		man_paragraphs(command->description, out);
		bytes_clear(&syntax);
		lines_append_syntax(program, command, &syntax);
		man_literal(bytes_text(&syntax), out);
		append_options(command, out);
		for (size_t j = 0; command->n_options > 0 && j < command->n_examples; j++) {
			bytes_append_text(out, ".Pp\n");
			man_sentences(command->examples[j].explanation, out);
			man_literal(command->examples[j].command, out);
		}
	}
	bytes_done(&syntax);
}
