/* Converts key classes, key types, curves, and algorithms to and from their names. */
#include "key/words.h"

#include <strings.h>

static void add(struct key_words *words, int value, const char *name, const char *alias)
{
	words->texts[words->count] = name;
	words->values[words->count++] = value;
	if (alias) {
		words->texts[words->count] = alias;
		words->values[words->count++] = value;
	}
}

struct key_words key_attribute_words(enum key_attribute attribute)
{
	struct key_words words = {0};

	for (int i = 0; attribute == ATTR_CLASS && i < KEY_CLASSES; i++)
		add(&words, i, key_class_rows[i].name, NULL);
	for (int i = 0; attribute == ATTR_KEY_TYPE && i < KEY_TYPES; i++)
		add(&words, i, key_type_rows[i].name, key_type_rows[i].alias);
	for (int i = CURVE_NONE + 1; attribute == ATTR_CURVE && i < KEY_CURVES; i++)
		add(&words, i, key_curve_rows[i].name, key_curve_rows[i].alias);
	for (int i = MLDSA_NONE + 1; attribute == ATTR_MLDSA_ALGORITHM && i < MLDSA_ALGORITHMS; i++)
		add(&words, i, mldsa_rows[i].name, NULL);
	return words;
}

int key_word_value(enum key_attribute attribute, const char *text)
{
	const struct key_words words = key_attribute_words(attribute);

	for (size_t i = 0; i < words.count; i++) {
		if (strcasecmp(words.texts[i], text) == 0)
			return words.values[i];
	}
	return -1;
}

const char *key_class_name(enum key_class class)
{
	return class < KEY_CLASSES ? key_class_rows[class].name : "";
}

bool key_class_from_name(const char *name, enum key_class *class)
{
	int value = key_word_value(ATTR_CLASS, name);

	if (value >= 0)
		*class = (enum key_class)value;
	return value >= 0;
}

const char *key_type_name(enum key_type type)
{
	return type < KEY_TYPES ? key_type_rows[type].name : "";
}

bool key_type_from_name(const char *name, enum key_type *type)
{
	int value = key_word_value(ATTR_KEY_TYPE, name);

	if (value >= 0)
		*type = (enum key_type)value;
	return value >= 0;
}

const char *key_curve_name(enum key_curve curve)
{
	return curve < KEY_CURVES ? key_curve_rows[curve].name : "";
}

bool key_curve_from_name(const char *name, enum key_curve *curve)
{
	int value = key_word_value(ATTR_CURVE, name);

	if (value >= 0)
		*curve = (enum key_curve)value;
	return value >= 0;
}

const char *mldsa_algorithm_name(enum mldsa_algorithm algorithm)
{
	return algorithm < MLDSA_ALGORITHMS ? mldsa_rows[algorithm].name : "";
}

bool mldsa_algorithm_from_name(const char *name, enum mldsa_algorithm *algorithm)
{
	int value = key_word_value(ATTR_MLDSA_ALGORITHM, name);

	if (value >= 0)
		*algorithm = (enum mldsa_algorithm)value;
	return value >= 0;
}

const char *hash_function_name(enum hash_function hash)
{
#define NAME(constant, number) [constant] = "sha" number,
	static const char *const names[HASH_FUNCTIONS] = {EACH_HASH_FUNCTION(NAME)};

	return names[hash];
}
