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
	/*
	 * An example Client SDK 3 command line. Its first word also determines which command this
	 * rule translates.
	 */
	const char *example;
	/*
	 * Space-separated conditions, all of which must hold for the rule to apply. For example,
	 * "sess" requires the -sess option, and "t=21|31" requires -t to be 21 or 31.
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
	/*
	 * The title of this table's row in the output of 'localhsm translate --table', or NULL to
	 * omit the row.
	 */
	const char *title;
};

/* Each of these arrays ends with an all-zero entry. */
extern const struct rule translate_rules[];
extern const struct value_table translate_value_tables[];
/*
 * Translates the login arguments of 'key_mgmt_util singlecmd' into the environment variables from
 * which cloudhsm-cli reads its credentials.
 */
extern const struct rule translate_singlecmd_login;

/* The state of the command that is being translated. */
struct rule_step {
	struct translation *translation;
	enum old_tool tool;
	/* True if a shell will expand $NAME and $(command) in the translated command. */
	bool expands;
	/*
	 * The name or path of cloudhsm-cli, to put at the start of the translated command. It is
	 * NULL if the command is typed at an interactive prompt.
	 */
	const char *program;
	/* True if a shell might expand the command as a here-document, which ignores quotes. */
	bool is_in_heredoc;
	struct bytes text;
	bool needs_manual_work, has_command;
};

/* Adds a warning for the user, prefixed with the current line number. */
void translate_note(struct translation *translation, const char *format, ...) PRINTF_LIKE(2, 3);
/*
 * Translates a Client SDK 3 command. The 'to' argument must point to a struct rule_step, to which
 * the result is appended. If the command can't be translated, returns ERR_USAGE with the reason.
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
