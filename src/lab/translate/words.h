/* Splits a command in a script into words, without removing quotes or expanding variables. */
#ifndef LOCALHSM_LAB_TRANSLATE_WORDS_H
#define LOCALHSM_LAB_TRANSLATE_WORDS_H

#include <stddef.h>

#define SCRIPT_BLANKS " \t\r"
#define SCRIPT_WORDS_MAX 64

struct script_words {
	char *at[SCRIPT_WORDS_MAX];
	size_t count;
	const char *end; /* The position in the script just after this command's last word. */
	/* True if words were dropped, because there were too many or memory ran out. */
	bool is_cut;
};

/* A stack of the closing characters for the quotes and brackets that are currently open. */
struct script_nesting {
	char closers[32];
	size_t depth;
};

/* The state of a scan through one line of a shell script. */
struct script_scanner {
	const char *line, *at, *end;
	const char *word; /* Start of the current word. */
	struct script_nesting nesting;
	bool expects_command;
};
void script_scanner_init(struct script_scanner *scanner, const char *line, const char *end);
/* Advances to the first command that starts at or after 'from'. Returns false if there is none. */
bool script_next_command(struct script_scanner *scanner, const char *from);
/* Returns true if the scanner stopped because quotes and brackets were nested too deeply. */
bool script_is_too_deep(const struct script_scanner *scanner);

/*
 * Splits the shell command at the scanner's position into words. Stops at an operator or comment.
 */
void script_words_of_command(struct script_words *words, const struct script_scanner *scanner);
/* Splits one line of an interactive session into words. */
void script_words_of_line(struct script_words *words, const char *text);
void script_words_done(struct script_words *words);

/* Returns the start of the line's comment, or the end of the string if there is no comment. */
const char *script_find_comment(const char *line);
/* Returns the length of a line, including its continuation lines and the final newline. */
size_t script_line_length(const char *text);

#endif
