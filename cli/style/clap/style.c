/*
 * Implements the argument syntax of clap, the Rust parser that AWS's cloudhsm-cli uses. It supports
 * "--name value", "--name=value", combined short options, and "--" to end the options.
 */
#include "cli/style/clap/clap.h"

#include "cli/output.h"
#include "cli/parser.h"
#include "cli/render.h"
#include "cli/shell.h"

#include <string.h>

static int take_long(struct parser *parser, char *word, size_t at)
{
	const struct command *command = parser->parsed->args.command;
	size_t len = strcspn(word, "=");
	char *attached = word[len] == '=' ? word + len + 1 : NULL;
	int index = command ? table_option_by_name(command, word + 2, len - 2) : -1;

	if (index >= 0)
		return parser_take_option(parser, (size_t)index, attached, at);
	if (strcmp(word, "--help") == 0)
		return parser_settle(parser, PARSE_HELP);
	if (strcmp(word, "--version") == 0 && parser->parsed->path[0] == '\0')
		return parser_settle(parser, PARSE_VERSION);
	return parser_refuse_option(parser, len, at);
}

/*
 * Parses an argument that contains one or more short options, such as "-v", "-aVALUE", or
 * "-a=VALUE".
 */
static int take_short(struct parser *parser, char *word, size_t at)
{
	const struct command *command = parser->parsed->args.command;

	for (size_t i = 1; word[i] != '\0'; i++) {
		int index = command ? table_option_by_short(command, word[i]) : -1;
		char *attached = NULL;
		int rc;

		if (index < 0 && word[i] == 'h')
			return parser_settle(parser, PARSE_HELP_SHORT);
		if (index < 0 && word[i] == 'V' && parser->parsed->path[0] == '\0')
			return parser_settle(parser, PARSE_VERSION);
		if (index < 0)
			return parser_refuse_option(parser, i == 1 ? 2 : strlen(word), at);
		if (option_takes_value(table_option(command, (size_t)index)) && word[i + 1] != '\0')
			attached = word + i + (word[i + 1] == '=' ? 2 : 1);
		rc = parser_take_option(parser, (size_t)index, attached, at);
		if (rc != 0 || attached)
			return rc;
	}
	return 0;
}

static int take_word(struct parser *parser, char *word, size_t at)
{
	/*
	 * The user named a command group, such as "key", but no subcommand. Skip any options that
	 * belong to the group's subcommands.
	 */
	if (!parser->parsed->args.command && at < parser->resolution.end)
		return 0;
	if (strcmp(word, "--") == 0 && !parser->only_words) {
		parser->only_words = true;
		return 0;
	}
	if (parser->only_words || !word_is_option(word))
		return parser_take_stray(parser, word, at);
	parser->after_secret = NULL;
	if (word[1] == '-')
		return take_long(parser, word, at);
	return take_short(parser, word, at);
}

static const char *exact_word(const struct program *program UNUSED, const char *path UNUSED,
    const char *word, struct table_child *child UNUSED)
{
	return word;
}

static int find_option(const struct program *program UNUSED, const struct command *command,
    const char *word, bool *attached)
{
	size_t len = strcspn(word, "=");

	if (!word_is_option(word))
		return -1;
	if (word[1] == '-') {
		*attached = word[len] == '=';
		return table_option_by_name(command, word + 2, len - 2);
	}
	*attached = word[2] != '\0';
	return table_option_by_short(command, word[1]);
}

static bool is_value(
    const struct parser *parser UNUSED, const struct option_spec *option UNUSED, const char *word)
{
	return !word_is_option(word);
}

/*
 * Prints the help on standard error when the program is run without a subcommand, and returns the
 * exit status of a usage error.
 */
static int show_help_as_error(struct shell *shell)
{
	struct bytes message = BYTES_INIT;

	clap_help(shell->program, "", HELP_FULL, &message);
	output_message(bytes_text(&message), message.len);
	bytes_done(&message);
	shell_show_first_step(shell);
	return USAGE_EXIT;
}

static int run(struct shell *shell, struct words *words)
{
	if (words->count == 0 && !table_command(shell->program, ""))
		return show_help_as_error(shell);
	return shell_run_words(shell, shell->program, words);
}

const struct cli_style style_clap = {
    .take_word = take_word,
    .prefix = "error: ",
    .usage = clap_usage,
    .format = &format_envelope,
    .option_prefix = "--",
    .help_option = "--help",
    .line_max = INPUT_MAX,
    .has_builtin_quit = true,
    .has_command_pages = true,
    .run = run,
    .command_word = exact_word,
    .find_option = find_option,
    .is_value = is_value,
    .help = clap_help,
    .man_synopsis = clap_man_synopsis,
    .man_commands = clap_man_commands,
};
