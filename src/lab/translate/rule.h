/* Defines the rules that map Client SDK 3 commands to cloudhsm-cli commands. */
#ifndef LOCALHSM_LAB_TRANSLATE_RULE_H
#define LOCALHSM_LAB_TRANSLATE_RULE_H

#include "base/error.h"
#include "lab/translate.h"

#define KMU OLD_KMU
#define CMU OLD_CMU

/*
 * A translation rule. If a command has several rules, the first rule whose condition matches is
 * applied. Rules refer to options by name, and to positional arguments by zero-based index.
 */
struct rule {
	unsigned tools;
	/* An example command line. Its first word is the command that the rule applies to. */
	const char *example;
	/*
	 * Space-separated conditions, all of which must match. For example, "sess" requires the
	 * -sess option, and "t=21|31" requires -t to be 21 or 31.
	 */
	const char *when;
	/*
	 * The template for the cloudhsm-cli command, or NULL if there is no equivalent command.
	 * - {l} inserts the value of the -l option as it was typed.
	 * - {k:key} inserts the value of -k after applying the conversion named "key".
	 * - {nex:} consumes the -nex option and inserts nothing.
	 * - Text in square brackets is omitted unless its first option was specified.
	 */
	const char *pattern;
	const char *note;
	bool needs_manual_work; /* True if the user must finish the translation by hand. */
};

/*
 * A lookup table that converts option values, written as "2=sha1,3=sha256". An entry with an empty
 * key, such as "=sha1", supplies the default for an omitted option.
 */
struct value_table {
	const char *name, *pairs;
	const char *title; /* The row title in the --table output, or NULL to omit the row. */
};

/* Each of these arrays ends with an all-zero entry. */
extern const struct rule translate_rules[];
extern const struct value_table translate_value_tables[];
/* The rule that translates the login in a singlecmd call into environment variables. */
extern const struct rule translate_singlecmd_login;

/* The state of the command that is being translated. */
struct rule_step {
	struct translation *translation;
	enum old_tool tool;
	bool expands;        /* True if a shell will expand $NAME and $(command) in the result. */
	const char *program; /* The program to invoke, or NULL in an interactive session. */
	struct bytes text;
	bool needs_manual_work, has_command;
};

/* Adds a warning for the user, prefixed with the current line number. */
void translate_note(struct translation *translation, const char *format, ...) PRINTF_LIKE(2, 3);
/*
 * Translates a command and appends the result to the struct rule_step that 'to' points to. If the
 * command can't be translated, returns ERR_USAGE with the reason.
 */
old_command_fn translate_command;

/* The value of an option. Both fields are NULL if the option was omitted. */
struct operand {
	const char *word; /* The value as it was typed, including any quotes. */
	/* The unquoted value, or NULL if the value is secret or contains a shell variable. */
	const char *text;
};
/*
 * Converts a value and appends it to step->text. Returns false if cloudhsm-cli has no equivalent
 * value.
 */
bool translate_value(struct rule_step *step, const char *conversion, const struct operand *operand);

#endif
