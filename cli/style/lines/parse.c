/*
 * Parses the syntax of key_mgmt_util and similar tools, which have single-hyphen options,
 * abbreviated command names, and up to two commands on one line.
 */
#include "cli/style/lines/private.h"

#include "cli/parser.h"

#include <string.h>
#include <strings.h>

static bool begins_with(
    const struct line_style *style, const char *name, const char *word, size_t len)
{
	if ((style->grammar & LINES_ANY_CASE) != 0)
		return strncasecmp(name, word, len) == 0;
	return strncmp(name, word, len) == 0;
}

const char *lines_command_word(
    const struct program *program, const char *path, const char *word, struct table_child *child)
{
	const struct line_style *style = program->line_style;
	size_t at = 0, count = 0, len = strlen(word);
	struct table_child next;

	while (len > 0 && table_next_child(program, path, &at, &next)) {
		if (!begins_with(style, next.name, word, len))
			continue;
		*child = next;
		if (next.name[len] == '\0')
			return child->name;
		if ((style->grammar & LINES_PREFIXES) != 0)
			count++;
	}
	return count == 1 ? child->name : word;
}

int lines_option(const struct line_style *style, const struct command *command, const char *word)
{
	size_t len, count = 0;
	int found = -1;

	if (!command || word[0] != '-')
		return -1;
	len = strcspn(word + 1, (style->grammar & LINES_EQUALS) != 0 ? "=" : "");
	for (size_t i = 0; i < command->n_options; i++) {
		const char *name = command->options[i].name;

		if (!name || !begins_with(style, name, word + 1, len))
			continue;
		found = (int)i;
		if (name[len] == '\0')
			return found;
		if ((style->grammar & LINES_OPTION_PREFIXES) != 0)
			count++;
	}
	return count == 1 && len > 0 && strcmp(word, "-h") != 0 ? found : -1;
}

size_t lines_first_command_length(const struct program *program, const struct words *words)
{
	struct resolution resolution;
	const struct command *command;

	resolve(program, words, &resolution);
	command = resolution.command;
	if (!command || (command->flags & COMMAND_LEADS) == 0)
		return words->count;
	for (size_t i = resolution.depth; i < words->count; i++) {
		const char *word = words->at[i];
		int index = lines_option(program->line_style, command, word);

		if (index < 0)
			return word[0] == '-' ? words->count : i;
		if (option_takes_value(&command->options[index]) && !strchr(word, '='))
			i++;
	}
	return words->count;
}

static bool awaits_secret(const struct parser *parser)
{
	const struct command *command = parser->parsed->args.command;
	int index = command ? table_option_by_position(command, parser->n_positional) : -1;

	return index >= 0 && command->options[index].type == OPTION_SECRET;
}

int lines_take_word(struct parser *parser, char *word, size_t at)
{
	int index = lines_option(parser->program->line_style, parser->parsed->args.command, word);
	char *equals = strchr(word, '=');

	parser->after_secret = NULL;
	if (index >= 0)
		return parser_take_option(parser, (size_t)index, equals ? equals + 1 : NULL, at);
	if (strcmp(word, "-h") == 0 || strcmp(word, "--help") == 0)
		return parser_settle(parser, PARSE_HELP);
	if (strcmp(word, "--version") == 0 && parser->parsed->path[0] == '\0')
		return parser_settle(parser, PARSE_VERSION);
	if (word_is_option(word) && !awaits_secret(parser))
		return parser_refuse(parser, USAGE_UNKNOWN_OPTION, NULL, word, at);
	return parser_take_stray(parser, word, at);
}
