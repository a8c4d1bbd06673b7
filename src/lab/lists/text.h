/*
 * Finds the answers of programs in text that people saved. These functions know formats, and
 * nothing about twins. Each takes linear time.
 */
#ifndef LOCALHSM_LAB_LISTS_TEXT_H
#define LOCALHSM_LAB_LISTS_TEXT_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/text.h"

#include <regex.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#define LISTS_BLANKS " \t"
#define LISTS_DIGITS "0123456789"

struct json;
struct pool;

/* What a reader skipped or presumed in a file. file.c has the messages. */
enum lists_finding {
	FINDING_DAMAGED,
	FINDING_TRUNCATED,
	FINDING_TABLE,
	FINDING_AWS_ERROR,
	FINDING_NO_CLUSTER,
	FINDING_SHORT_LIST,
	FINDING_UNKNOWN_JSON,
	FINDING_UNEVEN_WRAP,
	FINDING_WRAPPED_VALUE,
	FINDING_MASKED,
	FINDING_WINDOWS_1252,
	FINDING_ZONE,
	FINDING_NO_MEMORY,
	FINDING_COUNT
};

/* A long array of keys comes in parts, which have the second member. Its answer has the rest. */
#define LISTS_KEYS_MEMBER "matched_keys"
#define LISTS_PART_MEMBER "more_keys_follow"
/* The scanner adds it beside an array whose end is lost. */
#define LISTS_CUT_MEMBER "array_is_cut_off"

/* Receives what is found. Lines count from 1; 0 stands for the whole text. */
struct lists_sink {
	/* Returns whether the value was of use. */
	bool (*value)(void *context, const struct json *value);
	/* A line that does not continue a JSON text. */
	void (*line)(void *context, const char *text, size_t line);
	void (*finding)(void *context, enum lists_finding finding, size_t line);
	void *context;
	struct pool *pool; /* It is marked as failed if the JSON parser runs out of memory. */
};

struct lists_lines {
	const char **items; /* point into text */
	size_t count;
	struct bytes text;
};

static inline const char *lists_skip_blanks(const char *text)
{
	return text + strspn(text, LISTS_BLANKS);
}

/* The length of text without the blanks at its end. */
static inline size_t lists_trimmed_length(const char *text)
{
	size_t len = strlen(text);

	while (len > 0 && strchr(LISTS_BLANKS, text[len - 1]))
		len--;
	return len;
}

/* encoding.c: appends data as UTF-8. Each line may have another encoding. */
void lists_decode(const void *data, size_t len, struct bytes *text, const struct lists_sink *sink);

/* terminal.c: the lines of text, without controls of terminals. False without memory. */
MUST_CHECK bool lists_split_lines(const struct bytes *text, struct lists_lines *lines);
void lists_lines_done(struct lists_lines *lines);

/*
 * prefix.c: removes the prefixes that logs put before each line. The caller frees known with
 * regfree(). Both functions return false if memory runs out.
 */
MUST_CHECK bool lists_compile_prefixes(regex_t *known);
MUST_CHECK bool lists_strip_prefixes(struct lists_lines *lines, const regex_t *known);

/* scan.c: JSON among other lines. Of a damaged text, the whole elements of arrays are kept. */
void lists_scan_json(const struct lists_lines *lines, const struct lists_sink *sink);
/* yaml.c: YAML in block style. All scalars but null become strings. */
void lists_scan_yaml(const struct lists_lines *lines, const struct lists_sink *sink);
/* rows.c: describe-clusters and describe-backups with --output text. */
void lists_scan_rows(const struct lists_lines *lines, const struct lists_sink *sink);

#endif
