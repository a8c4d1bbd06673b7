/*
 * Builds a message in a fixed-size buffer. Call sentence_begin(), add the parts, and then call
 * sentence_end(). There are three types of part:
 * - Literal text, which is kept intact.
 * - Values, such as file names. If the message is too long, the longest values are shortened in the
 *   middle.
 * - Placeholders, which are names in braces whose text can be replaced later. Braces inside a value
 *   are never treated as a placeholder.
 *
 * The module records the positions of the placeholders and of the first few values, so that callers
 * never have to search the message. In printf-style text, only the arguments for "%s" count as
 * values.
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
#include "generated/placeholders.inc"
};

#define SENTENCE_ELLIPSIS "..." /* replaces the middle of a shortened value */
#define SENTENCE_PLACES_MAX 14
/*
 * The maximum number of inserted values, such as file names, whose positions are recorded for one
 * message. The remaining slots in 'struct places' are reserved for the positions of placeholders.
 */
#define SENTENCE_VALUES_MAX 7

/* The byte ranges of the inserted values and placeholders in a message, from left to right. */
struct places {
	uint8_t count;
	struct {
		uint8_t kind;
		uint16_t start, len;
	} at[SENTENCE_PLACES_MAX];
};

#define SENTENCE_PARTS_MAX 48

/*
 * A message that is being built from parts. The parts aren't copied, so they must remain valid
 * until sentence_end() is called.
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
 * Adds the part of the template that precedes its first "{}". Returns the text after that "{}", or
 * NULL if the template doesn't contain one.
 */
const char *sentence_add_template(struct sentence *sentence, const char *template);
/*
 * Adds printf-style formatted text, which may contain placeholders. Call this function at most once
 * per message.
 */
void sentence_add_format(struct sentence *sentence, const char *format, va_list args)
    PRINTF_LIKE(2, 0);
/*
 * Appends 'text', a message that sentence_end() produced earlier, to 'sentence'. 'places' must
 * contain the byte ranges that sentence_end() recorded for that message.
 */
void sentence_add_message(struct sentence *sentence, const char *text, const struct places *places);
/* Substitutes 'text' for every placeholder of the given kind. */
void sentence_fill(struct sentence *sentence, enum placeholder kind, const char *text);
/*
 * Writes the finished message to 'out', which must not overlap any added string. If 'places' isn't
 * NULL, it receives the positions of the values and placeholders.
 */
void sentence_end(struct sentence *sentence, char *out, struct places *places);

/*
 * Like snprintf(), but if the message is too long, shortens its string arguments instead of
 * truncating its end.
 */
void sentence_print(char *out, size_t size, const char *format, ...) PRINTF_LIKE(3, 4);
void sentence_vprint(char *out, size_t size, const char *format, va_list args) PRINTF_LIKE(3, 0);

#endif
