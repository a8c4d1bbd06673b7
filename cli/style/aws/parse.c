/*
 * Parses arguments as the AWS CLI does with Python's argparse. An option may be abbreviated to any
 * unique prefix, and global options are matched first. If an option is repeated, the last value is
 * used.
 */
#include "cli/parser.h"

#include "base/bytes.h"
#include "cli/misplaced.h"
#include "cli/style/aws/usage.h"
#include "cli/style/style.h"

#include <string.h>

/* The result of classifying one argument as a value or an option. */
struct token {
	enum { VALUE, KNOWN, UNKNOWN, AMBIGUOUS } kind;
	size_t index;   /* The option's table index, if 'kind' is KNOWN. */
	char *attached; /* The text after the argument's "=", or NULL. */
	bool global;    /* True if an ambiguous abbreviation matches several global options. */
};

static bool is_global(const struct command *command, size_t index)
{
	return (table_option(command, index)->flags & OPTION_ANYWHERE) != 0;
}

/*
 * Returns the number of options whose names start with 'word', and stores the index of the last
 * match in '*index'. Searches the global options if 'global' is true, and otherwise the command's
 * own options.
 */
static size_t count_prefix_matches(
    const struct command *command, const char *word, size_t len, bool global, size_t *index)
{
	size_t count = 0;

	for (size_t i = 0; i < table_option_count(command); i++) {
		if (is_global(command, i) != global ||
		    strncmp(table_option(command, i)->name, word, len) != 0)
			continue;
		*index = i;
		count++;
	}
	return count;
}

static bool is_negative_number(const char *word)
{
	size_t digits = strspn(word + 1, "0123456789");
	const char *rest = word + 1 + digits;

	if (*rest == '\0')
		return digits > 0;
	return *rest == '.' && rest[1] != '\0' && rest[1 + strspn(rest + 1, "0123456789")] == '\0';
}

static struct token classify_word(const struct command *command, char *word)
{
	struct token token = {.kind = KNOWN};
	size_t len = strcspn(word, "=");
	int exact;

	if (word[0] != '-' || word[1] == '\0')
		return (struct token){.kind = VALUE};
	token.attached = word[len] == '=' ? word + len + 1 : NULL;
	for (int pass = 0; pass < 2 && word[1] == '-' && len > 2; pass++) {
		size_t count;

		exact = table_option_by_name(command, word + 2, len - 2);
		if (exact >= 0) {
			token.index = (size_t)exact;
			return token;
		}
		token.global = pass == 0;
		count =
		    count_prefix_matches(command, word + 2, len - 2, token.global, &token.index);
		token.kind = count == 1 ? KNOWN : AMBIGUOUS;
		if (count > 0)
			return token;
	}
	/*
	 * As in argparse, an unknown argument that starts with a hyphen is a value if it is a
	 * negative number or contains a space.
	 */
	if (is_negative_number(word) || strchr(word, ' '))
		return (struct token){.kind = VALUE};
	return (struct token){.kind = UNKNOWN};
}

static bool is_value(const struct parser *parser, size_t at)
{
	return parser->only_words ||
	       classify_word(parser->parsed->args.command, parser->words->at[at]).kind == VALUE;
}

/*
 * Returns true if the argument at index 'at' may be part of a password. This happens when the user
 * forgets to quote a password that contains spaces.
 */
static bool follows_secret(const struct parser *parser, size_t at)
{
	const struct word_use *uses = parser->parsed->uses;
	const size_t own = at;

	while (at > 0 && uses[at].kind == VALUE_UNKNOWN && !word_is_option(parser->words->at[at]))
		at--;
	return uses[at].kind == VALUE_SECRET ||
	       (at < own && *misplaced_secret(parser->program, parser->words, parser->parsed, at));
}

/* Appends argument 'at' to the error message, with any secret redacted. */
static void append_word(struct parser *parser, size_t at)
{
	const char *word = parser->words->at[at];
	const char *secret = misplaced_secret(parser->program, parser->words, parser->parsed, at);
	size_t hidden = strlen(follows_secret(parser, at) ? word : secret);

	bytes_append(&parser->parsed->text, word, strlen(word) - hidden);
	bytes_append_text(&parser->parsed->text, hidden > 0 ? REDACTED : "");
}

static int refuse_ambiguous(
    struct parser *parser, const struct token *token, const char *word, size_t at)
{
	const struct command *command = parser->parsed->args.command;
	struct bytes *text = &parser->parsed->text;
	size_t len = strcspn(word, "=");
	const char *comma = "";

	bytes_append_text(text, "ambiguous option: ");
	append_word(parser, at);
	bytes_append_text(text, " could match ");
	for (size_t i = 0; i < table_option_count(command); i++) {
		const char *name = table_option(command, i)->name;

		if (is_global(command, i) != token->global || strncmp(name, word + 2, len - 2) != 0)
			continue;
		bytes_append_format(text, "%s--%s", comma, name);
		comma = ", ";
	}
	return parser_refuse(parser, USAGE_AMBIGUOUS, NULL, bytes_text(text), at);
}

/*
 * Clears the opposite of a Boolean option, so that --no-x overrides an earlier --x, and vice versa.
 */
static void clear_opposite(struct parser *parser, const char *name)
{
	const struct command *command = parser->parsed->args.command;
	struct bytes opposite = BYTES_INIT;
	int index;

	bytes_append_format(&opposite, "%s%s", strncmp(name, "no-", 3) == 0 ? "" : "no-",
	    strncmp(name, "no-", 3) == 0 ? name + 3 : name);
	index = table_option_by_name(command, bytes_text(&opposite), opposite.len);
	if (index >= 0 && table_option(command, (size_t)index)->type == OPTION_FLAG)
		parser_clear_value(&parser->parsed->args.values[index]);
	bytes_done(&opposite);
}

/* Skips a "--" argument, which means that the following arguments are values. */
static void skip_dashes(struct parser *parser)
{
	if (!parser->only_words && parser->i < parser->words->count &&
	    strcmp(parser->words->at[parser->i], "--") == 0) {
		parser->only_words = true;
		parser->i++;
	}
}

static int take_values(
    struct parser *parser, const struct option_spec *option, struct value *value, size_t at)
{
	skip_dashes(parser);
	while (parser->i < parser->words->count && is_value(parser, parser->i) &&
	       !resolution_has_word(&parser->resolution, parser->i)) {
		size_t index = parser->i++;
		int rc = parser_set_value(parser, option, value, parser->words->at[index], index);

		if (rc != 0 || option->type != OPTION_LIST)
			return rc;
	}
	if (option->type == OPTION_LIST)
		return 0;
	return parser_take_none(parser, option, value, at);
}

static int take_option(struct parser *parser, const struct token *token, size_t at)
{
	const struct option_spec *option = table_option(parser->parsed->args.command, token->index);
	struct value *value = &parser->parsed->args.values[token->index];

	parser_clear_value(value);
	value->given = true;
	value->at = at;
	if (!token->attached)
		parser_note_name(parser, option, at);
	if (!option_takes_value(option)) {
		if (token->attached)
			return parser_refuse(
			    parser, USAGE_UNEXPECTED_VALUE, option, token->attached, at);
		clear_opposite(parser, option->name);
		return 0;
	}
	if (token->attached)
		return parser_set_value(parser, option, value, token->attached, at);
	return take_values(parser, option, value, at);
}

static void add_unknown(struct parser *parser, size_t at)
{
	struct bytes *text = &parser->parsed->text;

	if (text->len == 0)
		parser->unknown_at = at;
	bytes_append_text(text, text->len > 0 ? ", " : "");
	append_word(parser, at);
}

static int take_word(struct parser *parser, char *word, size_t at)
{
	struct token token = {.kind = VALUE};

	if (!parser->parsed->args.command || strcmp(word, "help") == 0)
		return style_clap.take_word(parser, word, at);
	if (strcmp(word, "--") == 0 && !parser->only_words) {
		parser->only_words = true;
		return 0;
	}
	if (!parser->only_words)
		token = classify_word(parser->parsed->args.command, word);
	if (token.kind == KNOWN)
		return take_option(parser, &token, at);
	if (token.kind == AMBIGUOUS)
		return refuse_ambiguous(parser, &token, word, at);
	if (token.kind == UNKNOWN && strcmp(word, "--help") == 0)
		return parser_settle(parser, PARSE_HELP);
	if (token.kind == UNKNOWN && strcmp(word, "-h") == 0)
		return parser_settle(parser, PARSE_HELP_SHORT);
	/*
	 * The AWS CLI lists the first unexpected value last in its error message, because it sets
	 * that value aside to check for the word "help". Save the value for later to get the same
	 * order.
	 */
	if (token.kind == VALUE && !parser->stray) {
		parser->stray = word;
		parser->stray_at = at;
	} else {
		add_unknown(parser, at);
	}
	return 0;
}

static int end_words(struct parser *parser)
{
	const char *text;
	int rc;

	if (parser->stray)
		add_unknown(parser, parser->stray_at);
	text = bytes_text(&parser->parsed->text);
	if (!text[0])
		return 0;
	rc = parser_refuse(parser, USAGE_UNKNOWN_OPTION, NULL, text, parser->unknown_at);
	/*
	 * The error message may list several unknown options. Make 'word_len' cover only the first
	 * one, so that a spelling correction is suggested only for that option.
	 */
	parser->parsed->usage.word_len = strcspn(text, "=,.");
	return rc;
}

const struct cli_style style_aws = {
    .take_word = take_word,
    .end_words = end_words,
    .append_prefix = aws_append_lead,
    .usage = aws_usage,
    .abbreviates_globals = true,
    .defers_one_of = true,
    .takes_trailing_help = true,
};
