/*
 * The parser converts a command line to a command and its option values, or to a description of a
 * usage error. It prints nothing. The functions in usage.h format the error message.
 */
#ifndef LOCALHSM_CLI_PARSE_H
#define LOCALHSM_CLI_PARSE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/redact.h"
#include "base/secret.h"
#include "cli/args.h"
#include "cli/table.h"

#include <stddef.h>
#include <stdint.h>

struct cli_style;
struct words;

/* The parsed value of one option. Its strings point into the command line's arguments. */
struct value {
	bool given;
	/* The value as a string. For an OPTION_ENUM, this is the canonical spelling. */
	const char *text;
	/*
	 * The value exactly as it appears in a user's script, including any quotes. This field is
	 * NULL except during lines_visit().
	 */
	const char *typed;
	uint64_t number;
	int choice;
	const char **list;
	size_t n_list;
	struct secret secret;
	/*
	 * If a secret option is repeated, 'secret' holds the last value and this array holds the
	 * earlier values.
	 */
	struct secret *earlier;
	size_t n_earlier;
	size_t at; /* The index of the argument that contains the option's name. */
	/* Points to the secret in the original arguments, so that it can be wiped. */
	char *secret_word;
};

struct args {
	const struct command *command;
	const struct cli_style *style;
	struct value *values; /* One value for each option, indexed as in table_option(). */
	size_t n_values;
	size_t path_end; /* The index of the last argument that is part of the command's name. */
};

enum usage_fault {
	USAGE_NONE,
	USAGE_NO_COMMAND,      /* A command group was named without a subcommand. */
	USAGE_UNKNOWN_COMMAND, /* 'word' is not a known command. */
	USAGE_UNKNOWN_OPTION,  /* The first 'word_len' bytes of 'word' are not a known option. */
	/* An abbreviation matches several options. 'word' contains the complete error message. */
	USAGE_AMBIGUOUS,
	USAGE_UNEXPECTED_WORD, /* 'word' is an argument that the command doesn't expect. */
	/*
	 * An unexpected argument follows the secret value of 'option'. It may be part of the
	 * secret, so it is never printed.
	 */
	USAGE_WORD_AFTER_SECRET,
	USAGE_UNEXPECTED_VALUE, /* 'option' takes no value, but was passed the value 'word'. */
	USAGE_VALUE_MISSING,    /* 'option' requires a value, but has none. */
	/* 'word' is not a valid value for 'option'. 'reason' says why, or is empty. */
	USAGE_VALUE_INVALID,
	USAGE_REPEATED, /* 'option' was specified more than once. */
	USAGE_CONFLICT, /* 'option' and 'other' are mutually exclusive. */
	/* Required options are missing. Use args_option_missing() to identify them. */
	USAGE_REQUIRED_MISSING,
	USAGE_NOT_UTF8, /* An argument is not valid UTF-8. */
	USAGE_TEXT, /* A command's own check failed. 'word' contains the complete error message. */
};

struct usage {
	enum usage_fault fault;
	const struct option_spec *option, *other;
	const char *word; /* The rejected argument. The string is not owned by this struct. */
	/* The length of the part of 'word' that is safe to show in the error message. */
	size_t word_len;
	bool is_cut; /* True if the rest of 'word' is hidden because it may be a secret. */
	/*
	 * The index of the rejected argument, or the argument count if no single argument is at
	 * fault.
	 */
	size_t at;
	char reason[128];
};

enum parse_outcome {
	PARSE_RUN,
	PARSE_HELP,       /* Print the full help for the command in 'path'. */
	PARSE_HELP_SHORT, /* Print the short help, which has one line for each option. */
	PARSE_HELP_LIST,  /* Print the long list that the full help omits. See HELP_LIST. */
	PARSE_VERSION,
	PARSE_USAGE,
};

/*
 * Records how the parser classified one argument, which determines whether the argument may be
 * logged.
 */
struct word_use {
	enum value_kind kind;
	size_t value_at; /* The offset of the value within an argument such as "--label=x". */
};

struct parsed {
	enum parse_outcome outcome;
	char path[TABLE_PATH_MAX];
	/* The option values. 'args.command' is NULL if 'path' doesn't name a command. */
	struct args args;
	struct usage usage; /* Describes the error if the outcome is PARSE_USAGE. */
	/* Storage for 'usage.word' when it is a generated message instead of an argument. */
	struct bytes text;
	/* How the parser classified each argument. NULL if memory ran out. */
	struct word_use *uses;
};

/*
 * Parses a command line into 'parsed'. Always call parsed_done() afterward, even on failure.
 *
 * A usage error is reported through 'parsed->outcome', and the function still returns 0. Returns
 * ERR_NOT_SIMULATED for an option that localhsm doesn't simulate, or ERR_MEMORY.
 */
MUST_CHECK int parse(const struct program *program, const struct words *words,
    struct parsed *parsed, struct error *err);
/* Frees the parsed values, and wipes the secrets among them. */
void parsed_done(struct parsed *parsed);

/* Wipes secret values from the original arguments, such as argv. */
void parsed_wipe_words(struct parsed *parsed);

/*
 * Checks for missing and conflicting options. If there are any, fills in 'usage' and returns
 * ERR_USAGE. Returns ERR_NOT_SIMULATED for an option that localhsm doesn't simulate.
 */
MUST_CHECK int args_check(const struct args *args, struct usage *usage, struct error *err);

/*
 * Reports that localhsm doesn't simulate an option, and returns ERR_NOT_SIMULATED. If only one of
 * the option's values is unsupported, pass that value as 'choice'. Otherwise pass NULL.
 */
int option_refuse_later(const struct option_spec *option, const char *choice, struct error *err);

/* Returns true if the option at 'index' is required but was not specified. */
bool args_option_missing(const struct args *args, size_t index);

#endif
