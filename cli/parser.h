/*
 * Declares the parser's internal state, and the helper functions that all command-line syntaxes
 * share.
 */
#ifndef LOCALHSM_CLI_PARSER_H
#define LOCALHSM_CLI_PARSER_H

#include "base/attributes.h"
#include "cli/command.h"
#include "cli/parse.h"
#include "cli/resolve.h"
#include "cli/tokenise.h"
#include "cli/usage.h"

#include <stddef.h>

struct parser {
	const struct program *program;
	const struct words *words;
	struct resolution resolution;
	struct parsed *parsed;
	struct error *err;
	size_t i;            /* The index of the next argument to parse. */
	size_t n_positional; /* The number of positional arguments parsed so far. */
	/*
	 * True if the parser has seen "--". All later arguments are positional, even if they start
	 * with a hyphen.
	 */
	bool only_words;
	/*
	 * The first argument that is neither an option nor an option's value. Used only by commands
	 * that imitate the AWS CLI.
	 */
	const char *stray;
	size_t stray_at;   /* The position of 'stray' in the argument list. */
	size_t unknown_at; /* In AWS CLI syntax, the index of the first unrecognized argument. */
	/*
	 * If the previous argument was the value of a secret option, such as --password, this
	 * points to that option. Otherwise it is NULL.
	 */
	const struct option_spec *after_secret;
};

/* A parsing function returns this code to stop parsing once the outcome is known. */
#define SETTLED ERR_USAGE

/* Sets the outcome of parsing, and returns SETTLED so that parsing stops. */
MUST_CHECK int parser_settle(struct parser *parser, enum parse_outcome outcome);
/*
 * Records a usage error for the argument at index 'at', and returns SETTLED to stop the parser.
 * 'option' and 'word' may be NULL. If 'word' isn't valid UTF-8, the error is recorded as
 * USAGE_NOT_UTF8 instead of 'fault'.
 */
MUST_CHECK int parser_refuse(struct parser *parser, enum usage_fault fault,
    const struct option_spec *option, const char *word, size_t at);
/*
 * Handles an option whose value is missing. Selects the first choice if the option has OPTION_BARE,
 * and otherwise records a usage error.
 */
MUST_CHECK int parser_take_none(
    struct parser *parser, const struct option_spec *option, struct value *value, size_t at);

/*
 * Parses the option with table index 'index', which appears in argument 'at'. 'attached' is the
 * text after the argument's "=", or NULL.
 */
MUST_CHECK int parser_take_option(struct parser *parser, size_t index, char *attached, size_t at);
/* Parses an argument that is not an option, an option's value, or part of the command's name. */
MUST_CHECK int parser_take_stray(struct parser *parser, char *word, size_t at);
/*
 * Rejects argument 'at' as an unknown option. The error message quotes only the first 'len' bytes.
 */
MUST_CHECK int parser_refuse_option(struct parser *parser, size_t len, size_t at);

/*
 * Records that the argument at index 'at' is only an option's name, such as "--label". This marks
 * the argument as safe to log, unless the option takes a secret.
 */
void parser_note_name(struct parser *parser, const struct option_spec *option, size_t at);

/* Returns true if the option accepts an empty string as its value. */
bool parser_may_be_empty(const struct option_spec *option);
/*
 * Validates and stores one value for an option. 'word' is the value, and 'at' is the index of the
 * argument that contains it. Returns 0 or an error code. An invalid value is recorded as a usage
 * error, and the function returns SETTLED to stop the parser.
 */
MUST_CHECK int parser_set_value(struct parser *parser, const struct option_spec *option,
    struct value *value, char *word, size_t at);

/* Frees and resets an option's value, so that a later occurrence of the option can replace it. */
void parser_clear_value(struct value *value);

#endif
