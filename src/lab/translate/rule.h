/* The rules of translate, and how one is applied to a command. */
#ifndef LOCALHSM_LAB_TRANSLATE_RULE_H
#define LOCALHSM_LAB_TRANSLATE_RULE_H

#include "base/error.h"
#include "lab/translate.h"

#define KMU OLD_KMU
#define CMU OLD_CMU

/*
 * A rule names an option by its name, and a positional argument by its position from 0. The first
 * rule of a command whose condition holds is applied.
 */
struct rule {
	unsigned tools;
	const char *example; /* begins with the command that the rule is for */
	/* All of these, divided by blanks: "sess" is given, "t=21|31" has one of the values. */
	const char *when;
	/*
	 * {l} is a value as it was typed, {k:key} one that is converted, and {nex:} nothing. What
	 * is in [] is left out unless its options are given. NULL: cloudhsm-cli has no such
	 * command.
	 */
	const char *pattern;
	const char *note;
	bool is_open; /* the result alone does not do the same */
};

/* A conversion by a list: "2=sha1,3=sha256". The entry "=sha1" is for an option that is not given.
 */
struct numbering {
	const char *name, *pairs;
	const char *title; /* on the page; NULL: not there */
};

/* Both end with an empty row. */
extern const struct rule translate_rules[];
extern const struct numbering translate_numberings[];
/* loginHSM of singlecmd. */
extern const struct rule translate_preset;

/* One command on its way. */
struct rule_step {
	struct translation *translation;
	enum old_tool tool;
	bool expands;        /* a shell reads the result, and replaces $NAME and $(command) */
	const char *program; /* what runs a single command; NULL in a session */
	struct bytes text;
	bool is_open, has_command;
};

void translate_note(struct translation *translation, const char *format, ...) PRINTF_LIKE(2, 3);
/* Appends the translation to the text of a struct rule_step. ERR_USAGE says why there is none. */
old_command_fn translate_command;

/* A value of an option. word and text are NULL if it is not given. */
struct operand {
	const char *word; /* as it was typed */
	const char *text; /* NULL also for a secret, and where a shell will replace the word */
};
/* Appends the converted value to the step. False if cloudhsm-cli has no word for it. */
bool translate_value(struct rule_step *step, const char *conversion, const struct operand *operand);

#endif
