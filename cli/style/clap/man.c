/*
 * Writes the SYNOPSIS and COMMANDS sections of a program's man page, for programs that have a
 * separate page for each command.
 */
#include "cli/style/clap/clap.h"

#include "cli/man/man.h"
#include "cli/man/text.h"

#include <stdio.h>
#include <string.h>

void clap_man_synopsis(const struct program *program, struct bytes *out)
{
	if (!table_has_children(program, ""))
		return;
	bytes_append_text(out, ".Nm ");
	man_argument(program->name, out);
	bytes_append_text(out, "\n.Ar command\n.Op Ar options\n");
}

static const char *heading_of(const struct program *program, const struct command *command)
{
	char first[TABLE_PATH_MAX];

	(void)snprintf(
	    first, sizeof(first), "%.*s", (int)strcspn(command->path, " "), command->path);
	return table_first_command(program, first) == command ? table_heading(program, first)
							      : NULL;
}

void clap_man_commands(const struct program *program, struct bytes *out)
{
	bool any = false;

	for (size_t i = 0; i < program->n_commands; i++) {
		const struct command *command = program->commands[i];
		const char *heading = heading_of(program, command);
		struct bytes text = BYTES_INIT, name = BYTES_INIT;

		if (!man_has_page(program, command))
			continue;
		if (!any || heading) {
			bytes_append_text(out, any ? ".El\n" : ".Sh COMMANDS\n");
			if (heading)
				bytes_append_format(out, ".Ss %s\n", heading);
			bytes_append_text(out, ".Bl -tag -width Ds\n");
		}
		any = true;
		bytes_append_text(out, ".It Ic ");
		man_argument(command->path, out);
		bytes_append_char(out, '\n');
		bytes_append_format(&text, "%s.", command->summary);
		man_sentences(bytes_text(&text), out);
		man_page_name(program, command->path, &name);
		bytes_append_text(out, "See\n");
		man_reference(bytes_text(&name), out);
		bytes_append_text(out, " .\n");
		bytes_done(&name);
		bytes_done(&text);
	}
	if (any)
		bytes_append_text(out, ".El\n");
}
