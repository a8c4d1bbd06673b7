/* What may have been meant by words that were refused. */
#include "cli/usage.h"

#include "base/bytes.h"
#include "base/files.h"
#include "base/names.h"
#include "base/text.h"
#include "cli/style/style.h"
#include "cli/tokenise.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Whether word is the len characters at expected, in either case, perhaps with a value behind "=".
 */
static bool word_is(const char *word, const char *expected, size_t len)
{
	return strncasecmp(word, expected, len) == 0 &&
	       (word[len] == '\0' || (word[len] == '=' && word[0] == '-'));
}

/* Whether the words from index at begin with those of expected; *next: the index behind them. */
static bool words_match(const struct words *words, size_t at, const char *expected, size_t *next)
{
	while (*expected != '\0') {
		size_t len = strcspn(expected, " ");

		if (at >= words->count || !word_is(words->at[at], expected, len))
			return false;
		at++;
		expected += len + strspn(expected + len, " ");
	}
	*next = at;
	return true;
}

/* The part of a mistake's words that begins with an option; "" if there is none. */
static const char *option_part(const char *words)
{
	const char *found;

	if (words[0] == '-')
		return words;
	found = strstr(words, " -");
	return found ? found + 1 : "";
}

/* Whether the option part stands where the refused word is. */
static bool refused_matches(const struct words *words, size_t refused, const char *part)
{
	for (size_t from = 0; from <= refused && from < words->count; from++) {
		size_t next;

		if (words_match(words, from, part, &next) && refused < next)
			return true;
	}
	return false;
}

static bool mistake_matches(
    const struct mistake *mistake, const struct words *words, const struct parsed *parsed)
{
	const struct usage *usage = &parsed->usage;
	const size_t start = words->count > 1 && strcmp(words->at[0], "help") == 0;
	const char *option = option_part(mistake->words);
	size_t path_len = (size_t)(option - mistake->words);
	char path[TABLE_PATH_MAX];
	size_t next;

	if (usage->fault == USAGE_UNEXPECTED_WORD && starts_with(mistake->words, parsed->path) &&
	    strcmp(mistake->words + strlen(parsed->path), " *") == 0)
		return true;
	if (*option == '\0')
		return words_match(words, start, mistake->words, &next);
	if (path_len >= sizeof(path) || !refused_matches(words, usage->at, option))
		return false;
	memcpy(path, mistake->words, path_len);
	path[path_len] = '\0';
	return words_match(words, 0, path, &next);
}

/* Whether the command has the option of a word such as "--role" or "--role=admin". */
static bool takes(const struct command *command, const char *word)
{
	return strncmp(word, "--", 2) == 0 &&
	       table_option_by_name(command, word + 2, strcspn(word + 2, "=,; ")) >= 0;
}

/* An option is offered only to a command that has it. */
static bool mistake_helps(const struct mistake *mistake, const struct command *command)
{
	return !command || strncmp(mistake->instead, "--", 2) != 0 ||
	       takes(command, mistake->instead);
}

static const struct mistake *find_mistake(
    const struct program *program, const struct words *words, const struct parsed *parsed)
{
	for (size_t i = 0; i < program->n_mistakes; i++) {
		const struct mistake *mistake = &program->mistakes[i];

		if (mistake_matches(mistake, words, parsed) &&
		    mistake_helps(mistake, parsed->args.command))
			return mistake;
	}
	return NULL;
}

static const char *nearest_command(
    const struct program *program, const char *path, const char *word, char *buffer, size_t size)
{
	struct table_child *children = calloc(program->n_commands + 1, sizeof(*children));
	const char **names = calloc(program->n_commands + 1, sizeof(*names));
	const char *found = NULL;
	size_t at = 0, count = 0;

	while (children && names && table_next_child(program, path, &at, &children[count])) {
		names[count] = children[count].name;
		count++;
	}
	if (names)
		found = names_nearest(word, names, count);
	if (found)
		snprintf(buffer, size, "%s", found);
	free(names);
	free(children);
	return found ? buffer : NULL;
}

static const char *nearest_option(
    const struct command *command, const struct usage *usage, char *buffer, size_t size)
{
	size_t total = command ? table_option_count(command) : 0;
	const char **names = calloc(total + 1, sizeof(*names));
	const char *found = NULL;
	char word[TABLE_PATH_MAX];
	size_t count = 0;

	snprintf(word, sizeof(word), "%.*s", (int)usage->word_len, usage->word);
	for (size_t i = 0; names && i < total; i++) {
		const struct option_spec *option = table_option(command, i);

		if (option->name && option_is_shown(option))
			names[count++] = option->name;
	}
	if (names) {
		names[count++] = "help";
		found = names_nearest(word + strspn(word, "-"), names, count);
	}
	if (found)
		snprintf(buffer, size, "--%s", found);
	free(names);
	return found ? buffer : NULL;
}

static const char *nearest_choice(const struct usage *usage, char *buffer, size_t size)
{
	const struct option_spec *option = usage->option;
	const char **names = calloc(option->n_choices + 1, sizeof(*names));
	const char *found = NULL;

	for (size_t i = 0; names && i < option->n_choices; i++)
		names[i] = option->choices[i].value;
	if (names)
		found = names_nearest(usage->word, names, option->n_choices);
	if (found)
		snprintf(buffer, size, "%s", found);
	free(names);
	return found ? buffer : NULL;
}

/* A file was given to a program that reads its commands from standard input. */
static const char *redirection(
    const struct program *program, const struct parsed *parsed, char *buffer, size_t size)
{
	const struct cli_style *style = style_of_program(program);
	const struct command *session = style->start ? style->start(program) : NULL;
	const struct usage *usage = &parsed->usage;

	if (usage->fault != USAGE_UNEXPECTED_WORD &&
	    (usage->fault != USAGE_UNKNOWN_COMMAND || !strpbrk(usage->word, "./")))
		return NULL;
	for (size_t i = 0; !session && i < program->n_commands; i++) {
		if (program->commands[i]->flags & COMMAND_REPL)
			session = program->commands[i];
	}
	if (!session ||
	    (*parsed->path == '\0' ? !file_exists(usage->word) : parsed->args.command != session))
		return NULL;
	snprintf(
	    buffer, size, "%s%s%s < FILE", program->name, *session->path ? " " : "", session->path);
	return buffer;
}

const char *usage_nearest(const struct program *program, const struct words *words,
    const struct parsed *parsed, bool *is_mistake, char *buffer, size_t size)
{
	const struct usage *usage = &parsed->usage;
	const struct mistake *mistake = find_mistake(program, words, parsed);
	const char *instead =
	    mistake ? mistake->instead : redirection(program, parsed, buffer, size);

	*is_mistake = instead;
	if (instead)
		return instead;
	if (usage->fault == USAGE_UNKNOWN_COMMAND)
		return nearest_command(program, parsed->path, usage->word, buffer, size);
	/* A single letter is near to everything. */
	if (usage->fault == USAGE_UNKNOWN_OPTION && usage->word[1] == '-')
		return nearest_option(parsed->args.command, usage, buffer, size);
	if (usage->fault == USAGE_VALUE_INVALID && usage->option->type == OPTION_ENUM)
		return nearest_choice(usage, buffer, size);
	return NULL;
}

void usage_append_instead(const char *instead, struct bytes *out)
{
	for (;;) {
		size_t len = strcspn(instead, ",;");

		bytes_append_format(out, "'%.*s'", (int)len, instead);
		instead += len;
		if (*instead != ',')
			break;
		bytes_append_text(out, " or ");
		instead += strspn(instead, ", ");
	}
	bytes_append_text(out, instead);
}

const struct command *usage_later_command(
    const struct program *program, const struct words *words, const struct parsed *parsed)
{
	char path[TABLE_PATH_MAX], joined[TABLE_PATH_MAX];
	const struct command *command;

	if (parsed->usage.fault != USAGE_UNKNOWN_OPTION)
		return NULL;
	(void)snprintf(path, sizeof(path), "%s", parsed->path);
	for (size_t i = parsed->usage.at + 1; i < words->count; i++) {
		if (table_descend(program, path, words->at[i], joined))
			memcpy(path, joined, sizeof(path));
	}
	command = table_command(program, path);
	return command && command != parsed->args.command && takes(command, parsed->usage.word)
		   ? command
		   : NULL;
}
