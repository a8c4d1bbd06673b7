/*
 * Words of command lines that are printed to be run. Whatever text of users they hold stays text in
 * bash, in zsh and in the interactive session, and a terminal shows all of it. What such a text
 * must not show as it is (utf8_is_unsafe, and bytes that are no UTF-8) is written as $'\xHH', which
 * all three read alike. dash, and other shells that are POSIX and no more, have no $'…'.
 */
#ifndef LOCALHSM_BASE_QUOTED_H
#define LOCALHSM_BASE_QUOTED_H

#include "base/attributes.h"
#include "base/utf8.h"

#include <stdbool.h>
#include <stddef.h>

struct bytes;

/* Appends word, in quotes where it needs them. */
void quoted_append_word(struct bytes *line, const char *word);
/* Appends words, each a string, with a blank before each that is not the first of its line. */
#define quoted_append_words(line, ...) quoted_append_list((line), __VA_ARGS__, (const char *)NULL)
void quoted_append_list(struct bytes *line, ...) NULL_TERMINATED;
/*
 * The same for an option and its value: one that looks like an option itself is taken after "="
 * alone.
 */
void quoted_append_option(struct bytes *line, const char *option, const char *value);
/*
 * Appends word to a command that stands in a sentence, in '…'. The command means the same without
 * these, and does no harm with them.
 */
void quoted_append_inner(struct bytes *sentence, const char *word);

/* Whether text can be shown as it is. */
bool quoted_is_printable(const char *text);

/* Characters of UTF-8 have so many bytes at most. */
/*
 * Reads the escape of $'…' at text, which begins with \: \n and its like, \xHH (a byte), \NNN (a
 * byte, octal), \uHHHH and \UHHHHHHHH. Returns how long the escape is; *n: of how many bytes what
 * it stands for is, 0 when it stands for nothing that a word can hold, or differs between shells.
 */
size_t quoted_read_escape(const char *text, size_t len, char character[UTF8_LENGTH_MAX], size_t *n);

#endif
