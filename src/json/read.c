/*
 * Reading of JSON: the text is made UTF-8 (encoding.h) and checked (scan.h), then cJSON makes
 * the tree that json.c works with.
 */
#include "json/json.h"

#include "base/encoding.h"
#include "base/leniency.h"
#include "json/json-twins.h"
#include "json/mistake.h"
#include "json/scan.h"

#include <cjson/cJSON.h>
#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int compare_names(const void *a, const void *b)
{
	const cJSON *const *left = a, *const *right = b;

	return strcmp((*left)->string, (*right)->string);
}

/* Two members of one name; both NULL: there are none. */
struct twins {
	const cJSON *a, *b;
};

/* Looks at the members of one object, not of those in it. False without memory. */
static bool find_twins_in(const cJSON *object, struct twins *twins)
{
	size_t count = (size_t)cJSON_GetArraySize(object), n = 0;
	const cJSON **members = calloc(count + 1, sizeof(const cJSON *));

	if (!members)
		return false;
	for (const cJSON *member = object->child; member; member = member->next)
		members[n++] = member;
	/* Sorted, not each with each: a hostile file may hold a hundred thousand. */
	qsort(members, n, sizeof(const cJSON *), compare_names);
	for (size_t i = 1; i < n && !twins->a; i++) {
		if (strcmp(members[i - 1]->string, members[i]->string) == 0)
			*twins = (struct twins){members[i - 1], members[i]};
	}
	free(members);
	return true;
}

static bool find_twins(const cJSON *tree, struct twins *twins)
{
	if (cJSON_IsObject(tree) && !find_twins_in(tree, twins))
		return false;
	for (const cJSON *child = tree->child; child && !twins->a; child = child->next) {
		if (!find_twins(child, twins))
			return false;
	}
	return true;
}

bool json_find_twins(const struct json *object, bool *found)
{
	struct twins twins = {NULL, NULL};
	const bool ok = find_twins_in((const cJSON *)object, &twins);

	*found = twins.a != NULL;
	return ok;
}

/* A text that json_scan takes, and how far it has been gone through. */
struct cursor {
	const char *text;
	size_t len, at;
};

static void skip_string(struct cursor *cursor)
{
	const char *quote = cursor->text + cursor->at, *end = cursor->text + cursor->len, *before;

	/* A quote after an odd number of backslashes is escaped. */
	do {
		quote = memchr(quote + 1, '"', (size_t)(end - quote - 1));
		for (before = quote; quote && before[-1] == '\\';)
			before--;
	} while (quote && (quote - before) % 2 != 0);
	cursor->at = quote ? (size_t)(quote + 1 - cursor->text) : cursor->len;
}

/* To the next value, or to the name of a member. There is one. */
static void skip_signs(struct cursor *cursor)
{
	for (char c; (c = cursor->text[cursor->at]) == ' ' || c == '\t' || c == '\r' || c == '\n' ||
		     c == ',' || c == ':' || c == ']' || c == '}';)
		cursor->at++;
}

/* Over a number, true, false or null. */
static void skip_word(struct cursor *cursor)
{
	while (cursor->at < cursor->len && (isalnum((unsigned char)cursor->text[cursor->at]) ||
					       strchr("+-.", cursor->text[cursor->at])))
		cursor->at++;
}

/* A number keeps its own text. False without memory. */
static bool keep_number(cJSON *number, const char *text, size_t len)
{
	number->type = cJSON_Raw;
	number->valuestring = cJSON_malloc(len + 1);
	if (!number->valuestring)
		return false;
	memcpy(number->valuestring, text, len);
	number->valuestring[len] = '\0';
	return true;
}

/*
 * Gives each node its place in the text, in valueint, and each number its text. The text has them
 * in the order of the tree.
 */
static bool keep_text(cJSON *node, struct cursor *cursor)
{
	size_t start;

	skip_signs(cursor);
	node->valueint = (int)cursor->at;
	if (node->string) {
		skip_string(cursor);
		skip_signs(cursor);
	}
	start = cursor->at;
	if (cJSON_IsString(node)) {
		skip_string(cursor);
	} else if (cJSON_IsArray(node) || cJSON_IsObject(node)) {
		cursor->at++;
		for (cJSON *child = node->child; child; child = child->next) {
			if (!keep_text(child, cursor))
				return false;
		}
	} else {
		skip_word(cursor);
		if (cJSON_IsNumber(node))
			return keep_number(node, cursor->text + start, cursor->at - start);
	}
	return true;
}

/* Makes the places of nodes their lines, counted on from *line, which that of at is. */
static void number_lines(cJSON *node, const char *text, size_t *at, size_t *line)
{
	*line += json_lines_between(text, *at, (size_t)node->valueint);
	*at = (size_t)node->valueint;
	node->valueint = (int)*line;
	for (cJSON *child = node->child; child; child = child->next)
		number_lines(child, text, at, line);
}

/* Blames the later one, and names the line of the other. */
static void tell_twins(
    const struct twins *twins, const struct decoded *text, char *reason, size_t reason_size)
{
	size_t a = (size_t)twins->a->valueint, b = (size_t)twins->b->valueint;
	char what[80];

	(void)snprintf(what, sizeof(what),
	    "this field is already defined on line %zu. Remove one of the two",
	    1 + json_lines_between(text->start, 0, a < b ? a : b));
	json_mistake_format(
	    &(struct json_mistake){
		.text = text->start, .len = text->len, .at = a < b ? b : a, .what = what},
	    reason, reason_size);
}

enum reader { READER_OURS, READER_TWINS, READER_CLIENT, READER_SIGNATURES };

static struct json *parse_text(
    const struct decoded *text, enum reader reader, char *reason, size_t reason_size)
{
	struct cursor cursor = {.text = text->start, .len = text->len};
	struct twins twins = {NULL, NULL};
	size_t at = 0, line = 1;
	cJSON *tree;

	if (!json_scan(text->start, text->len, reader == READER_SIGNATURES, reason, reason_size))
		return NULL;
	tree = text->len < INT_MAX ? cJSON_ParseWithLength(text->start, text->len) : NULL;
	if (!tree || !keep_text(tree, &cursor) || (reader != READER_TWINS && !find_twins(tree, &twins))) {
		snprintf(reason, reason_size, "out of memory");
		json_free((struct json *)tree);
		return NULL;
	}
	if (twins.a) {
		tell_twins(&twins, text, reason, reason_size);
		json_free((struct json *)tree);
		return NULL;
	}
	number_lines(tree, text->start, &at, &line);
	return (struct json *)tree;
}

/* Whether AWS's client would read a text that was parsed, or the estate is lenient. */
static bool suits_client(const struct decoded *text, const void *data, enum reader reader,
    char *reason, size_t reason_size)
{
	if (text->start != data && !leniency_allows(LENIENCY_JSON_ENCODING)) {
		snprintf(reason, reason_size,
		    "line 1, column 1: strict mode accepts only UTF-8 without a byte-order mark");
		return false;
	}
	return reader != READER_SIGNATURES ||
	       json_scan(text->start, text->len, false, reason, reason_size) ||
	       leniency_allows(LENIENCY_JSON_LINE_BREAKS);
}

static struct json *parse(
    const void *data, size_t len, enum reader reader, char *reason, size_t reason_size)
{
	struct json *json = NULL;
	struct decoded text;

	if (decoded_open(&text, data, len) == 0)
		json = parse_text(&text, reader, reason, reason_size);
	else
		snprintf(reason, reason_size, "out of memory");
	if (json && reader >= READER_CLIENT && !suits_client(&text, data, reader, reason, reason_size)) {
		json_free(json);
		json = NULL;
	}
	decoded_done(&text);
	return json;
}

struct json *json_parse(const void *data, size_t len, char *reason, size_t reason_size)
{
	return parse(data, len, READER_OURS, reason, reason_size);
}

struct json *json_parse_with_twins(const char *text)
{
	char reason[160];

	return parse(text, strlen(text), READER_TWINS, reason, sizeof(reason));
}

struct json *json_parse_client_file(const void *data, size_t len, char *reason, size_t reason_size)
{
	return parse(data, len, READER_CLIENT, reason, reason_size);
}

struct json *json_parse_wrapped(const void *data, size_t len, char *reason, size_t reason_size)
{
	return parse(data, len, READER_SIGNATURES, reason, reason_size);
}
