/* What the files of the parser share: where it stands, and how a word is refused. */
#ifndef LOCALHSM_CLI_PARSER_H
#define LOCALHSM_CLI_PARSER_H

#include "base/attributes.h"
#include "cli/command.h"
#include "cli/parse.h"
#include "cli/resolve.h"
#include "cli/tokenise.h"
#include "cli/usage.h"

#include <stdbool.h>
#include <stddef.h>

struct parser {
	const struct program *program;
	const struct words *words;
	struct resolution resolution;
	struct parsed *parsed;
	struct error *err;
	size_t i;                               /* the next word */
	size_t n_positional;                    /* words by themselves that were taken as values */
	bool only_words;                        /* behind "--" */
	const char *stray;                      /* of style_aws: the first value of no option, */
	size_t stray_at;                        /* which is words[stray_at] */
	size_t unknown_at;                      /* of style_aws: the first word without a place */
	const struct option_spec *after_secret; /* the option, when a secret stands just before i */
};

/* What a step answers when the outcome is settled: no word behind this one matters. */
#define SETTLED ERR_USAGE

/* Both answer SETTLED. */
MUST_CHECK int parser_settle(struct parser *parser, enum parse_outcome outcome);
/* option and word may be NULL; word, which stands in words[at], is not quoted when it is no text.
 */
MUST_CHECK int parser_refuse(struct parser *parser, enum usage_fault fault,
    const struct option_spec *option, const char *word, size_t at);
/* An option, which words[at] is, without a value: its first choice if it may be bare; refused
 * otherwise. */
MUST_CHECK int parser_take_none(
    struct parser *parser, const struct option_spec *option, struct value *value, size_t at);

/* The option at index, whose word is words[at]; attached is what stands behind its "=", or NULL. */
MUST_CHECK int parser_take_option(struct parser *parser, size_t index, char *attached, size_t at);
/* A word that is neither an option nor an option's value nor a part of the path. */
MUST_CHECK int parser_take_stray(struct parser *parser, char *word, size_t at);
/* Refuses words[at] as an unknown option, and quotes its first len bytes. */
MUST_CHECK int parser_refuse_option(struct parser *parser, size_t len, size_t at);

/* Notes that words[at] is the name of the option, without a value. */
void parser_note_name(struct parser *parser, const struct option_spec *option, size_t at);

/* Whether the empty word is a value of the option. */
bool parser_may_be_empty(const struct option_spec *option);
/* One value of an option; word stands in words[at]. SETTLED, or ERR_MEMORY, ERR_INTERNAL. */
MUST_CHECK int parser_set_value(struct parser *parser, const struct option_spec *option,
    struct value *value, char *word, size_t at);

/* Frees what an option was given, before it is given again. */
void parser_clear_value(struct value *value);

#endif
