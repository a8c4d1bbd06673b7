/* Chooses which tool's argument syntax and help format a program or command imitates. */
#include "cli/style/style.h"

const struct cli_style *style_of_program(const struct program *program)
{
	return program->line_style ? &style_lines : &style_clap;
}

const struct cli_style *style_of_command(
    const struct program *program, const struct command *command)
{
	return command && command->style == ANSWER_AWS ? &style_aws : style_of_program(program);
}

const struct cli_style *style_of_path(const struct program *program, const char *path)
{
	return style_of_command(program, table_first_command(program, path));
}
