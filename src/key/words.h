/*
 * Lists the valid values of enumerated key attributes (ATTRIBUTE_WORD), such as the key type and
 * curve.
 */
#ifndef LOCALHSM_KEY_WORDS_H
#define LOCALHSM_KEY_WORDS_H

#include "localhsm/key.h"

#include <stddef.h>

#define KEY_WORDS_MAX (2 * (KEY_TYPES + KEY_CURVES + MLDSA_ALGORITHMS))

/* Maps the names and aliases that a key attribute accepts to their enum values. */
struct key_words {
	const char *texts[KEY_WORDS_MAX];
	int values[KEY_WORDS_MAX];
	size_t count;
};
struct key_words key_attribute_words(enum key_attribute attribute);
/* Returns the enum value for a name or alias, ignoring case. Returns -1 if the name is unknown. */
int key_word_value(enum key_attribute attribute, const char *text);

#endif
