/*
 * Extracts command output from saved text, such as terminal and CI logs. These functions handle
 * only formats, and pass what they find to callbacks. Each runs in linear time.
 */
#ifndef LOCALHSM_LAB_INVENTORY_READER_TEXT_H
#define LOCALHSM_LAB_INVENTORY_READER_TEXT_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/text.h"

#include <regex.h>
#include <stddef.h>
#include <string.h>

#define READER_BLANKS " \t"
#define READER_DIGITS "0123456789"

struct json;
struct pool;

/* Problems that a parser can find in a file. The corresponding messages are in file.c. */
enum reader_finding {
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
	FINDING_ZONE,
	FINDING_NO_MEMORY,
	FINDING_COUNT
};

/*
 * The JSON scanner passes a long "matched_keys" array to its callback in chunks, and marks each
 * chunk with a "more_keys_follow" field. The final keys are passed with the rest of the response.
 */
#define READER_KEYS_MEMBER "matched_keys"
#define READER_PART_MEMBER "more_keys_follow"
/*
 * If a JSON array is truncated, the scanner adds this field to the object that contains the array.
 */
#define READER_TRUNCATED_MEMBER "array_is_cut_off"

/*
 * Callbacks that receive the parsers' results. Line numbers start at 1, and 0 refers to the whole
 * text.
 */
struct reader_sink {
	/* Receives a parsed JSON value. Returns true if the value was recognized. */
	bool (*value)(void *context, const struct json *value);
	/* Receives each line of input, except for the second and later lines of a JSON document. */
	void (*line)(void *context, const char *text, size_t line);
	void (*finding)(void *context, enum reader_finding finding, size_t line);
	void *context;
	/* This pool is marked as failed if the JSON parser runs out of memory. */
	struct pool *pool;
};

struct reader_lines {
	const char **items; /* Pointers to the start of each line in 'text'. */
	size_t count;
	struct bytes text;
};

static inline const char *reader_skip_blanks(const char *text)
{
	return text + strspn(text, READER_BLANKS);
}

/* Returns the length of a string, excluding trailing spaces and tabs. */
static inline size_t reader_trimmed_length(const char *text)
{
	size_t len = strlen(text);

	while (len > 0 && strchr(READER_BLANKS, text[len - 1]))
		len--;
	return len;
}

/*
 * Splits text into lines, and removes terminal control sequences. Returns false if memory runs out.
 * The caller must call reader_lines_done(), even on failure.
 */
MUST_CHECK bool reader_split_lines(const struct bytes *text, struct reader_lines *lines);
void reader_lines_done(struct reader_lines *lines);

/*
 * These functions remove the prefixes that logging systems add to each line. Call
 * reader_compile_prefixes() first to initialize 'known', and free it later with regfree(). Both
 * functions return false if memory runs out.
 */
MUST_CHECK bool reader_compile_prefixes(regex_t *known);
MUST_CHECK bool reader_strip_prefixes(struct reader_lines *lines, const regex_t *known);

/*
 * Finds the JSON documents among the lines. If a document is truncated, the complete elements of
 * its array are still delivered.
 */
void reader_scan_json(const struct reader_lines *lines, const struct reader_sink *sink);
/*
 * Finds block-style YAML documents among the lines, and converts them to JSON. Every scalar except
 * null becomes a string.
 */
void reader_scan_yaml(const struct reader_lines *lines, const struct reader_sink *sink);
/*
 * Finds describe-clusters and describe-backups output that was saved with '--output text', and
 * converts it to JSON.
 */
void reader_scan_rows(const struct reader_lines *lines, const struct reader_sink *sink);

#endif
