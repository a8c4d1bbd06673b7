/*
 * Quotes arguments in commands that are printed for the user to run. Quoted input is taken
 * literally by bash, zsh, and the interactive cloudhsm-cli session.
 *
 * Control characters, invisible characters, and invalid UTF-8 are written as $'\xHH', so that a
 * terminal displays them safely. Strictly POSIX shells such as dash don't support that syntax.
 */
#ifndef LOCALHSM_BASE_QUOTED_H
#define LOCALHSM_BASE_QUOTED_H

#include "base/attributes.h"
#include "base/utf8.h"

#include <stddef.h>

struct bytes;

/* Appends a shell argument, and quotes it if necessary. */
void quoted_append_word(struct bytes *line, const char *word);
/* Appends several shell arguments, separated by spaces and quoted where necessary. */
#define quoted_append_words(line, ...) quoted_append_list((line), __VA_ARGS__, (const char *)NULL)
void quoted_append_list(struct bytes *line, ...) NULL_TERMINATED;
/*
 * Appends an option and its value. A value that starts with a hyphen is joined with "=", so that it
 * isn't mistaken for another option.
 */
void quoted_append_option(struct bytes *line, const char *option, const char *value);
/*
 * Appends an argument to a command that a message shows in single quotes, as in "Run 'command
 * argument'". The argument is escaped so that the command is safe to paste into a shell, with or
 * without the surrounding quotes.
 */
void quoted_append_inner(struct bytes *sentence, const char *word);

/* Returns true if the string is valid UTF-8 without control or invisible characters. */
bool quoted_is_printable(const char *text);

/*
 * Parses one backslash escape in a $'...' string: a letter such as \n, \xHH, octal \NNN, \uHHHH, or
 * \UHHHHHHHH. Returns the number of input bytes consumed.
 *
 * Stores the decoded bytes in 'character' and their count in '*n'. The count is 0 if the escape is
 * invalid, decodes to NUL, or has different meanings in different shells.
 */
size_t quoted_read_escape(const char *text, size_t len, char character[UTF8_LENGTH_MAX], size_t *n);

#endif
