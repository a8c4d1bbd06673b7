/*
 * Splits a line of input into words at white space, with quoting rules similar to those of bash:
 *
 * - Single quotes preserve every character.
 * - Double quotes preserve white space, and support the escapes \" and \\.
 * - $'...' supports the escape sequences that base/quoted.h describes.
 * - Outside quotes, a backslash escapes the next character.
 * - A backslash at the end of a line counts as one space, except in '...' and $'...'.
 * - The character # doesn't start a comment.
 */
#ifndef LOCALHSM_CLI_TOKENISE_H
#define LOCALHSM_CLI_TOKENISE_H

#include "base/attributes.h"
#include "base/secret.h"

#include <stddef.h>

struct bytes;
struct error;

/*
 * A list of arguments from argv or from a line of input. The strings aren't const, because secrets
 * are wiped in place.
 */
struct words {
	char **at;
	size_t count;
	char **owned; /* The array to free, or NULL if the array is borrowed. */
	/*
	 * The buffer that holds the strings, if this struct owns them. It is wiped when freed,
	 * because it may contain a password.
	 */
	struct secret storage;
	/*
	 * The arguments as they appear in a user's script, including any quotes. This field is NULL
	 * except during lines_visit(). If an argument contains a shell variable, its quotes aren't
	 * removed, so typed[i] and at[i] point to the same string.
	 */
	char *const *typed;
	bool has_dollar_quotes; /* True if the line used $'...' quoting. */
};

#define WORDS_INIT {NULL, 0, NULL, SECRET_INIT}

/*
 * Splits 'line' into 'words', which must be empty. Returns ERR_USAGE for an unclosed quote, an
 * invalid escape sequence, or a NUL byte. Can also return ERR_MEMORY.
 */
MUST_CHECK int tokenise(const char *line, size_t len, struct words *words, struct error *err);
/*
 * Initializes 'words' to refer to an existing array, without copying it. The array must outlive
 * 'words'.
 */
void words_borrow(struct words *words, char **at, size_t count);
/* Removes the first 'count' words from the list. */
void words_skip(struct words *words, size_t count);
/* Wipes and frees the memory that 'words' owns. Does nothing if 'words' is NULL. */
void words_done(struct words *words);

/*
 * Returns true if 'line' ends with a backslash that continues the command on the next line. 'line'
 * must not include its newline.
 *
 * '*quote' tracks an unclosed quote across lines, and must be 0 for the first line. It holds the
 * quote character, or '$' inside $'...'.
 */
bool line_continues(const char *line, size_t len, char *quote);

/*
 * Splits an incomplete line for tab completion, allowing an unclosed quote. The last word is the
 * one at the cursor, and is empty if the line ends with a space. Sets '*start' to that word's
 * offset in the line.
 */
MUST_CHECK int tokenise_unfinished(
    const char *line, size_t len, struct words *words, size_t *start, struct error *err);

/* Appends 'word', quoted so that tokenise() reads it back as a single word. */
void word_quote(const char *word, struct bytes *out);

#endif
