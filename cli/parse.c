/* The parser of words: which options there are, and which words are their values. */
#include "cli/parse.h"

#include "base/files.h"
#include "base/guess.h"
#include "base/utf8.h"
#include "cli/misplaced.h"
#include "cli/parser.h"
#include "cli/style/style.h"

#include <stdlib.h>
#include <string.h>

int parser_settle(struct parser *parser, enum parse_outcome outcome)
{
	parser->parsed->outcome = outcome;
	return SETTLED;
}

int parser_refuse(struct parser *parser, enum usage_fault fault, const struct option_spec *option,
    const char *word, size_t at)
{
	/* word is the end of words[at], or a text that is free of secrets. */
	size_t hidden =
	    word && word != bytes_text(&parser->parsed->text)
		? strlen(misplaced_secret(parser->program, parser->words, parser->parsed, at))
		: 0;

	if (word && !utf8_is_text(word)) {
		fault = USAGE_NOT_UTF8;
		word = NULL;
	}
	if (fault == USAGE_UNKNOWN_OPTION)
		parser->parsed->uses[at].kind = VALUE_UNKNOWN;
	parser->parsed->usage = (struct usage){
	    .fault = fault,
	    .option = option,
	    .word = word,
	    .word_len = word && strlen(word) > hidden ? strlen(word) - hidden : 0,
	    .is_cut = hidden > 0,
	    .at = at,
	};
	return parser_settle(parser, PARSE_USAGE);
}

int parser_take_none(
    struct parser *parser, const struct option_spec *option, struct value *value, size_t at)
{
	/* The one that suffices is AWS CLI's, which is known to need no value. */
	if ((option->flags & OPTION_BARE) != 0 &&
	    ((option->flags & OPTION_SUFFICES) != 0 || !guess_is_other(GUESS_DEREGISTER_VALUE))) {
		value->choice = 0;
		value->text = option->choices[0].value;
		return 0;
	}
	return parser_refuse(parser, USAGE_VALUE_MISSING, option, NULL, at);
}

/* The values behind an option whose word is words[at]. */
static int take_following(
    struct parser *parser, const struct option_spec *option, struct value *value, size_t at)
{
	const struct cli_style *style = style_of_program(parser->program);
	size_t before = value->n_list;

	while (parser->i < parser->words->count &&
	       style->is_value(parser, option, parser->words->at[parser->i])) {
		size_t index = parser->i++;
		int rc = parser_set_value(parser, option, value, parser->words->at[index], index);

		if (rc != 0 || option->type != OPTION_LIST || (option->flags & OPTION_REPEATS) != 0)
			return rc;
	}
	if (option->type == OPTION_LIST && value->n_list > before)
		return 0;
	return parser_take_none(parser, option, value, at);
}

/* The values of an option that is not simulated are not looked at. */
static int skip_values(struct parser *parser)
{
	while (parser->i < parser->words->count && !word_is_option(parser->words->at[parser->i]) &&
	       !resolution_has_word(&parser->resolution, parser->i))
		parser->i++;
	return 0;
}

static void value_done(struct value *value)
{
	for (size_t i = 0; i < value->n_earlier; i++)
		secret_done(&value->earlier[i]);
	free(value->earlier);
	secret_done(&value->secret);
	free(value->list);
}

void parser_clear_value(struct value *value)
{
	if (value->secret_word)
		secret_wipe(value->secret_word, strlen(value->secret_word));
	value_done(value);
	*value = (struct value){.choice = -1};
}

int parser_take_option(struct parser *parser, size_t index, char *attached, size_t at)
{
	const struct option_spec *option = table_option(parser->parsed->args.command, index);
	struct value *value = &parser->parsed->args.values[index];
	bool adds_up = option->type == OPTION_LIST && (option->flags & OPTION_ONE_TOKEN) == 0;

	parser->parsed->uses[at].kind = VALUE_UNKNOWN;
	if (!attached)
		parser_note_name(parser, option, at);
	if (value->given && !adds_up && (option->flags & OPTION_REPEATS) == 0)
		return parser_refuse(parser, USAGE_REPEATED, option, NULL, at);
	value->given = true;
	value->at = at;
	value->typed = parser->words->typed ? parser->words->typed[at] : NULL;
	if ((option->flags & OPTION_LATER) != 0)
		return skip_values(parser);
	if (!option_takes_value(option)) {
		if (attached)
			return parser_refuse(parser, USAGE_UNEXPECTED_VALUE, option, attached, at);
		return 0;
	}
	if (!attached)
		return take_following(parser, option, value, at);
	if (*attached == '\0' && !parser_may_be_empty(option))
		return parser_refuse(parser, USAGE_VALUE_MISSING, option, NULL, at);
	return parser_set_value(parser, option, value, attached, at);
}

int parser_refuse_option(struct parser *parser, size_t len, size_t at)
{
	int rc = parser_refuse(parser, USAGE_UNKNOWN_OPTION, NULL, parser->words->at[at], at);

	/* What stands behind the "=" of an option that nobody knows could be anything. */
	if (len <= parser->parsed->usage.word_len) {
		parser->parsed->usage.word_len = len;
		parser->parsed->usage.is_cut = false;
	}
	return rc;
}

/* Returns true if 'word', which follows "help", asks for the list of all commands. */
static bool asks_for_all(const struct parser *parser, const char *word)
{
	return parser->program->n_headings > 0 && parser->parsed->path[0] == '\0' &&
	       (strcmp(word, "-a") == 0 || strcmp(word, "--all") == 0);
}

/* The words behind "help": a path from where we are. */
static int take_help(struct parser *parser)
{
	const struct cli_style *style = style_of_program(parser->program);

	for (; parser->i < parser->words->count; parser->i++) {
		const char *word = parser->words->at[parser->i];
		char joined[TABLE_PATH_MAX];
		struct table_child child;

		if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0)
			continue;
		if (asks_for_all(parser, word))
			return parser_settle(parser, PARSE_HELP_LIST);
		if (word_is_option(word))
			return parser_refuse_option(parser, strcspn(word, "="), parser->i);
		word = style->command_word(parser->program, parser->parsed->path, word, &child);
		if (!table_descend(parser->program, parser->parsed->path, word, joined))
			return parser_refuse(parser, USAGE_UNKNOWN_COMMAND, NULL, word, parser->i);
		parser->parsed->uses[parser->i].kind = VALUE_CHECKED;
		memcpy(parser->parsed->path, joined, sizeof(joined));
	}
	return parser_settle(parser, PARSE_HELP);
}

/* A word by itself: the value of the option at index. */
static int take_positional(struct parser *parser, int index, char *word, size_t at)
{
	struct value *value = &parser->parsed->args.values[index];
	const struct option_spec *option = table_option(parser->parsed->args.command, (size_t)index);
	int rc;

	if ((option->flags & OPTION_REST) != 0)
		parser->only_words = true;
	else
		parser->n_positional++;
	value->given = true;
	value->at = at;
	rc = parser_set_value(parser, option, value, word, at);
	/* No option name precedes the value, so it could be a misplaced password. */
	if (option->positional)
		parser->parsed->uses[at].kind = VALUE_UNNAMED;
	return rc;
}

/* After a secret, a word may be the rest of it. An error about a missing file would show that. */
static bool is_clearly_positional(
    const struct parser *parser, const struct option_spec *option, const char *word)
{
	/* "--" separates a secret from the command line of another program. */
	if ((option->flags & OPTION_REST) != 0 && parser->only_words)
		return true;
	if ((option->flags & OPTION_IN_USAGE) == 0)
		return option->type == OPTION_PATH && parser->after_secret && file_exists(word);
	return !parser->after_secret || option->type != OPTION_PATH || strcmp(word, "-") == 0 ||
	       file_exists(word);
}

/* Returns the index of the option that receives the next positional argument, or -1. */
static int next_positional(const struct parser *parser)
{
	const struct args *args = &parser->parsed->args;

	for (size_t position = parser->n_positional; args->command; position++) {
		const int index = table_option_by_position(args->command, position);

		if (index < 0 || !table_option(args->command, (size_t)index)->positional ||
		    !args->values[index].given)
			return index;
	}
	return -1;
}

int parser_take_stray(struct parser *parser, char *word, size_t at)
{
	const struct command *command = parser->parsed->args.command;
	int positional = next_positional(parser);
	const char *path = parser->parsed->path;
	bool may_go_on = table_has_children(parser->program, path);

	if (positional >= 0 &&
	    is_clearly_positional(parser, table_option(command, (size_t)positional), word))
		return take_positional(parser, positional, word, at);
	/* Any other word may be the rest of the secret. */
	if (parser->after_secret)
		return parser_refuse(
		    parser, USAGE_WORD_AFTER_SECRET, parser->after_secret, NULL, at);
	if (positional >= 0)
		return take_positional(parser, positional, word, at);
	if (strcmp(word, "help") == 0 &&
	    (may_go_on || parser->parsed->args.style->takes_trailing_help))
		return take_help(parser);
	if (may_go_on)
		return parser_refuse(parser, USAGE_UNKNOWN_COMMAND, NULL, word, at);
	return parser_refuse(parser, USAGE_UNEXPECTED_WORD, NULL, word, at);
}

static int parse_help(struct parser *parser)
{
	parser->i = parser->resolution.depth;
	parser->parsed->path[0] = '\0';
	parser->parsed->args.command = NULL;
	return take_help(parser);
}

static int parse_words(struct parser *parser)
{
	const struct cli_style *style = parser->parsed->args.style;
	int rc;

	while (parser->i < parser->words->count) {
		size_t at = parser->i++;

		if (resolution_has_word(&parser->resolution, at))
			continue;
		rc = style->take_word(parser, parser->words->at[at], at);
		if (rc != 0)
			return rc;
	}
	if (!parser->parsed->args.command)
		return parser_refuse(parser, USAGE_NO_COMMAND, NULL, NULL, parser->words->count);
	rc = args_check(&parser->parsed->args, &parser->parsed->usage, parser->err);
	if (rc == ERR_USAGE) {
		if (parser->parsed->usage.fault == USAGE_REQUIRED_MISSING)
			parser->parsed->usage.at = parser->words->count;
		return parser_settle(parser, PARSE_USAGE);
	}
	return rc == 0 && style->end_words ? style->end_words(parser) : rc;
}

static int make_args(struct args *args, const struct command *command, struct error *err)
{
	size_t count;

	args->command = command;
	if (!command)
		return 0;
	count = table_option_count(command);
	args->values = calloc(count + 1, sizeof(*args->values));
	if (!args->values)
		return error_raise(err, ERR_MEMORY);
	args->n_values = count;
	for (size_t i = 0; i < count; i++)
		args->values[i].choice = -1;
	return 0;
}

/* The words of the path, and those that every command knows. */
static int note_keywords(struct parser *parser)
{
	static const char *const keywords[] = {"--", "-h", "--help", "help"};
	const struct words *words = parser->words;
	struct word_use *uses = calloc(words->count + 1, sizeof(*uses));

	if (!uses)
		return error_raise(parser->err, ERR_MEMORY);
	for (size_t i = 0; i < words->count; i++) {
		bool is_known = resolution_has_word(&parser->resolution, i);

		for (size_t j = 0; j < ARRAY_LENGTH(keywords); j++)
			is_known = is_known || strcmp(words->at[i], keywords[j]) == 0;
		uses[i].kind = is_known ? VALUE_CHECKED : VALUE_UNKNOWN;
	}
	parser->parsed->uses = uses;
	return 0;
}

int parse(const struct program *program, const struct words *words, struct parsed *parsed,
    struct error *err)
{
	struct parser parser = {.program = program, .words = words, .parsed = parsed, .err = err};
	const struct command *command;
	int rc;

	*parsed = (struct parsed){.outcome = PARSE_RUN};
	resolve(program, words, &parser.resolution);
	command = parser.resolution.command;
	memcpy(parsed->path, parser.resolution.path, sizeof(parsed->path));
	parsed->args.style = style_of_path(program, parsed->path);
	if (parser.resolution.depth > 0)
		parsed->args.path_end = parser.resolution.at[parser.resolution.depth - 1];
	rc = make_args(&parsed->args, command, err);
	if (rc == 0)
		rc = note_keywords(&parser);
	if (rc != 0)
		return rc;
	if (command && (command->flags & COMMAND_HELP) != 0)
		rc = parse_help(&parser);
	else
		rc = parse_words(&parser);
	return rc == SETTLED ? 0 : rc;
}

void parsed_wipe_words(struct parsed *parsed)
{
	for (size_t i = 0; i < parsed->args.n_values; i++) {
		char *word = parsed->args.values[i].secret_word;

		if (word)
			secret_wipe(word, strlen(word));
	}
}

void parsed_done(struct parsed *parsed)
{
	for (size_t i = 0; i < parsed->args.n_values; i++)
		value_done(&parsed->args.values[i]);
	free(parsed->args.values);
	free(parsed->uses);
	bytes_done(&parsed->text);
	*parsed = (struct parsed){.outcome = PARSE_RUN};
}
