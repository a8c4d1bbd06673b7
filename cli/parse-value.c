/* The values of options: numbers, choices, hexadecimal digits, lists, secrets. */
#include "cli/parser.h"

#include "base/array.h"
#include "base/guess.h"
#include "base/leniency.h"
#include "base/utf8.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int refuse_value(struct parser *parser, const struct option_spec *option, const char *word,
    size_t at, const char *reason)
{
	int rc = parser_refuse(parser, USAGE_VALUE_INVALID, option, word, at);

	snprintf(parser->parsed->usage.reason, sizeof(parser->parsed->usage.reason), "%s", reason);
	return rc;
}

static bool takes_number(const struct option_spec *option, uint64_t number)
{
	return number >= option->min && number <= option->max &&
	       (option->step == 0 || (number - option->min) % option->step == 0);
}

static int refuse_number(struct parser *parser, const struct option_spec *option, const char *word,
    size_t at, bool is_number, bool too_large)
{
	const char *numbers = option->numbers;
	char reason[sizeof(parser->parsed->usage.reason)];

	if (!is_number)
		snprintf(reason, sizeof(reason), "it must be %s%s in decimal digits",
		    numbers ? numbers : "a number", numbers ? "," : "");
	else if (numbers && too_large && option->max == UINT64_MAX)
		snprintf(reason, sizeof(reason), "it must be %s, and at most %" PRIu64,
		    numbers, option->max);
	else if (numbers)
		snprintf(reason, sizeof(reason), "it must be %s", numbers);
	else
		snprintf(reason, sizeof(reason), "%.40s is not in %" PRIu64 "..=%" PRIu64, word,
		    option->min, option->max);
	return refuse_value(parser, option, word, at, reason);
}

static int set_number(struct parser *parser, const struct option_spec *option, struct value *value,
    const char *word, size_t at)
{
	bool is_number = *word != '\0' && word[strspn(word, "0123456789")] == '\0';

	errno = 0;
	value->number = is_number ? strtoull(word, NULL, 10) : 0;
	if (is_number && errno == 0 && takes_number(option, value->number))
		return 0;
	return refuse_number(parser, option, word, at, is_number, errno == ERANGE);
}

/* A choice that is a name of C may also be spelt as options are: TRUSTED_RSA as trusted-rsa. */
static int compare_any_case(const char *choice, const char *word)
{
	while (*choice != '\0' && (tolower((unsigned char)*choice) == tolower((unsigned char)*word) ||
				      (*choice == '_' && *word == '-'))) {
		choice++;
		word++;
	}
	return strcasecmp(choice, word);
}

static bool choice_matches(
    const struct option_spec *option, const struct option_choice *choice, const char *word)
{
	int (*compare)(const char *, const char *) =
	    (option->flags & OPTION_ANY_CASE) != 0 ? compare_any_case : strcmp;

	if (compare(choice->value, word) == 0)
		return true;
	for (size_t i = 0; choice->aliases && choice->aliases[i]; i++) {
		if (compare(choice->aliases[i], word) == 0)
			return true;
	}
	return false;
}

static int set_choice(struct parser *parser, const struct option_spec *option, struct value *value,
    const char *word, size_t at)
{
	if ((option->flags & OPTION_MANY_CHOICES) != 0 && strcmp(word, "help") == 0)
		return parser_settle(parser, PARSE_HELP_LIST);
	for (size_t i = 0; i < option->n_choices; i++) {
		if (choice_matches(option, &option->choices[i], word) &&
		    (strcmp(option->choices[i].value, word) == 0 ||
			leniency_allows(LENIENCY_SPELLING))) {
			value->choice = (int)i;
			value->text = option->choices[i].value;
			return 0;
		}
	}
	for (size_t i = 0; option->later_choices && option->later_choices[i]; i++) {
		if (strcmp(option->later_choices[i], word) == 0)
			return option_refuse_later(option, word, parser->err);
	}
	return refuse_value(parser, option, word, at, "");
}

static bool is_hex(const char *word)
{
	if (word[0] != '0' || (word[1] != 'x' && word[1] != 'X') || word[2] == '\0')
		return false;
	return word[2 + strspn(word + 2, "0123456789abcdefABCDEF")] == '\0';
}

static int add_to_list(struct parser *parser, const struct option_spec *option, struct value *value,
    const char *word, size_t at)
{
	const char **list;

	if (value->n_list > 0 && (option->flags & OPTION_ONE_WORD) != 0 && guess_holds(GUESS_ONE_WORD)) {
		return refuse_value(parser, option, word, at,
		    "this option accepts only one value; if the value contains spaces, enclose it "
		    "in quotes");
	}
	list = array_grow(value->list, value->n_list, sizeof(*list));
	if (!list)
		return error_raise(parser->err, ERR_MEMORY);
	value->list = list;
	value->list[value->n_list++] = word;
	return 0;
}

bool parser_may_be_empty(const struct option_spec *option)
{
	if (option->type == OPTION_STRING)
		return (option->flags & OPTION_NOT_EMPTY) == 0;
	return option->type == OPTION_SECRET || option->type == OPTION_LIST;
}

static int set_secret(struct value *value, char *word, struct error *err)
{
	if (value->secret_word) {
		struct secret *earlier =
		    array_grow(value->earlier, value->n_earlier, sizeof(*earlier));

		if (!earlier)
			return error_raise(err, ERR_MEMORY);
		value->earlier = earlier;
		earlier[value->n_earlier] = (struct secret)SECRET_INIT;
		secret_move(&earlier[value->n_earlier++], &value->secret);
		secret_wipe(value->secret_word, strlen(value->secret_word));
	}
	value->text = NULL;
	value->secret_word = word;
	return secret_set_text(&value->secret, word) == 0 ? 0 : error_raise(err, ERR_MEMORY);
}

static int set_value(struct parser *parser, const struct option_spec *option, struct value *value,
    char *word, size_t at)
{
	/* The remaining words are another program's, and may be any bytes. */
	if ((option->flags & OPTION_REST) == 0 && !utf8_is_text(word))
		return parser_refuse(parser, USAGE_NOT_UTF8, option, NULL, at);
	value->typed = parser->words->typed ? parser->words->typed[at] : NULL;
	if (parser->words->typed && value->typed == word)
		return 0;
	value->text = word;
	switch (option->type) {
	case OPTION_U64:
		return set_number(parser, option, value, word, at);
	case OPTION_ENUM:
		return set_choice(parser, option, value, word, at);
	case OPTION_LIST:
		if (option->n_choices > 0 && (option->flags & OPTION_ONE_TOKEN) == 0) {
			const int rc = set_choice(parser, option, value, word, at);

			return rc == 0 ? add_to_list(parser, option, value, value->text, at) : rc;
		}
		return add_to_list(parser, option, value, word, at);
	case OPTION_HEX:
		if (!is_hex(word))
			return refuse_value(
			    parser, option, word, at, "it must be 0x followed by hexadecimal "
				"digits");
		return 0;
	case OPTION_SECRET:
		parser->after_secret = option;
		return set_secret(value, word, parser->err);
	case OPTION_STRING:
	case OPTION_PATH:
		if (*word == '\0' && !parser_may_be_empty(option))
			return parser_refuse(parser, USAGE_VALUE_MISSING, option, NULL, at);
		if ((option->flags & OPTION_REPEATS) != 0)
			return add_to_list(parser, option, value, word, at);
		return 0;
	case OPTION_FLAG:
		return 0;
	}
	return error_raise(parser->err, ERR_INTERNAL, "option type");
}

static enum value_kind kind_of(const struct option_spec *option, const char *word, bool is_valid)
{
	if (option->type == OPTION_SECRET)
		return VALUE_SECRET;
	if ((option->flags & OPTION_REST) != 0)
		return VALUE_UNKNOWN;
	for (size_t i = 0; i < option->n_choices; i++) {
		if (choice_matches(option, &option->choices[i], word))
			return VALUE_CHECKED;
	}
	if (is_valid && (option->type == OPTION_U64 || option->type == OPTION_HEX))
		return VALUE_CHECKED;
	if (!is_valid || option->type == OPTION_LIST || (option->flags & OPTION_POSITIONAL) != 0)
		return VALUE_UNNAMED;
	return VALUE_NAMED;
}

int parser_set_value(struct parser *parser, const struct option_spec *option, struct value *value,
    char *word, size_t at)
{
	int rc = set_value(parser, option, value, word, at);

	parser->parsed->uses[at] = (struct word_use){
	    .kind = kind_of(option, word, rc == 0),
	    .value_at = (size_t)(word - parser->words->at[at]),
	};
	return rc;
}

void parser_note_name(struct parser *parser, const struct option_spec *option, size_t at)
{
	parser->parsed->uses[at].kind = option->type == OPTION_SECRET ? VALUE_SECRET : VALUE_CHECKED;
}
