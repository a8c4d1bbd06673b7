/* The words that attributes of the kind ATTRIBUTE_WORD take as values. */
#ifndef LOCALHSM_KEY_WORDS_H
#define LOCALHSM_KEY_WORDS_H

#include "localhsm/key.h"

#include <stddef.h>

#define KEY_WORDS_MAX (2 * (KEY_TYPES + KEY_CURVES + MLDSA_ALGORITHMS))

/* Names and aliases, in the order of their rows. */
struct key_words {
	const char *texts[KEY_WORDS_MAX];
	int values[KEY_WORDS_MAX];
	size_t count;
};
struct key_words key_attribute_words(enum key_attribute attribute);
/* Ignores case. Returns -1 for an unknown word. */
int key_word_value(enum key_attribute attribute, const char *text);

#endif
