/*
 * Builds a message in a fixed-size buffer from literal text, values, and placeholders. Call
 * sentence_begin(), add the parts, and then call sentence_end().
 *
 * If the message is too long, the longest values are shortened in the middle, and the literal text
 * is kept. A placeholder is a name in braces, such as {up}, whose text can be replaced later.
 * Values are never scanned for placeholders.
 *
 * The positions of placeholders and of the first few values are recorded, so that callers never
 * have to search the message. A short formatted string without placeholders counts as a single
 * value.
 */
#ifndef LOCALHSM_BASE_SENTENCE_H
#define LOCALHSM_BASE_SENTENCE_H

#include "base/attributes.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

enum placeholder {
	PLACEHOLDER_NONE,  /* literal text, whose position isn't recorded */
	PLACEHOLDER_VALUE, /* a value substituted for "{}" or "%s" */
#define PLACEHOLDER(name, word, text) PLACEHOLDER_##name,
#include "base/placeholders.def"
#undef PLACEHOLDER
};

#define SENTENCE_ELLIPSIS "..." /* replaces the middle of a shortened value */
#define SENTENCE_PLACES_MAX 14
/*
 * Only this many value positions are recorded, so that the remaining slots are free for
 * placeholders.
 */
#define SENTENCE_VALUES_MAX 7

/* The positions of the values and placeholders in a message, in order. */
struct places {
	uint8_t count;
	struct {
		uint8_t kind;
		uint16_t start, len;
	} at[SENTENCE_PLACES_MAX];
};

#define SENTENCE_PARTS_MAX 48

/*
 * A message under construction. The added strings must remain valid until sentence_end() is called.
 */
struct sentence {
	size_t size, count;
	char *formatted;
	struct sentence_part {
		const char *text;
		uint32_t len;
		enum placeholder kind;
	} parts[SENTENCE_PARTS_MAX];
};

/* Starts a message. 'size' is the size of the buffer that will be passed to sentence_end(). */
void sentence_begin(struct sentence *sentence, size_t size);
void sentence_add(struct sentence *sentence, enum placeholder kind, const char *text);
/*
 * Adds the template up to its first "{}". Returns the rest of the template after that marker, or
 * NULL if there is no marker.
 */
const char *sentence_add_template(struct sentence *sentence, const char *template);
/*
 * Adds printf-style formatted text, which may contain placeholders. Call this function at most once
 * per message.
 */
void sentence_add_format(struct sentence *sentence, const char *format, va_list args)
    PRINTF_LIKE(2, 0);
/* Adds an existing message, with the positions that sentence_end() recorded for it. */
void sentence_add_message(struct sentence *sentence, const char *text, const struct places *places);
/* Substitutes 'text' for every placeholder of the given kind. */
void sentence_fill(struct sentence *sentence, enum placeholder kind, const char *text);
/*
 * Writes the finished message to 'out', which must not overlap any added string. 'places' may be
 * NULL.
 */
void sentence_end(struct sentence *sentence, char *out, struct places *places);

/*
 * Like snprintf(), but if the message is too long, shortens its string arguments instead of
 * truncating its end.
 */
void sentence_print(char *out, size_t size, const char *format, ...) PRINTF_LIKE(3, 4);
void sentence_vprint(char *out, size_t size, const char *format, va_list args) PRINTF_LIKE(3, 0);

#endif
