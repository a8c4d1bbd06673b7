/* Finds the words of a command in a script. They keep their quotes and variables. */
#ifndef LOCALHSM_TRANSLATE_WORDS_H
#define LOCALHSM_TRANSLATE_WORDS_H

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

/* Reads up to the end of the line, or, for a shell, to an operator or a comment. */
void script_words_read(struct script_words *words, const char *text, bool is_shell);
void script_words_done(struct script_words *words);

/* Whether a shell would begin a command at this place of the line. */
bool script_begins_command(const char *line, const char *at);
/* The length of the line, with the lines that continue it and with its line break. */
size_t script_line_length(const char *text);

#endif
