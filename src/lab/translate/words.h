/* Finds the words of a command in a script. They keep their quotes and variables. */
#ifndef LOCALHSM_LAB_TRANSLATE_WORDS_H
#define LOCALHSM_LAB_TRANSLATE_WORDS_H

#include <stdbool.h>
#include <stddef.h>

#define SCRIPT_BLANKS " \t\r"
#define SCRIPT_WORDS_MAX 64

struct script_words {
	char *at[SCRIPT_WORDS_MAX];
	size_t count;
	const char *end; /* of the last word, in the script */
	bool is_cut;     /* there were too many words, or too little memory */
};

/* The quotes and brackets that are open, by the characters that close them. */
struct script_nesting {
	char closers[32];
	size_t depth;
};

/* One pass over a line for a shell. */
struct script_scanner {
	const char *line, *at, *end;
	const char *word; /* where the current word began */
	struct script_nesting nesting;
	bool expects_command;
};
void script_scanner_init(struct script_scanner *scanner, const char *line, const char *end);
/* Moves to the first command that begins at from or later. False if there is none. */
bool script_next_command(struct script_scanner *scanner, const char *from);
/* Whether the scanner gave up, because the line has too many levels of quotes and brackets. */
bool script_is_too_deep(const struct script_scanner *scanner);

/* Reads the command at the scanner, up to an operator or a comment. */
void script_words_of_command(struct script_words *words, const struct script_scanner *scanner);
/* Reads a line of a session. */
void script_words_of_line(struct script_words *words, const char *text);
void script_words_done(struct script_words *words);

/* The length of the line, with the lines that continue it and with its line break. */
size_t script_line_length(const char *text);

#endif
