/*
 * Extracts JSON documents from text that also contains other output, such as a terminal log. The
 * scanner follows the JSON grammar to determine which lines belong to a document. It joins those
 * lines before parsing, which undoes any line wrapping by the terminal.
 */
#include "lab/inventory-reader/text.h"

#include "base/utf8.h"
#include "json/json.h"
#include "lab/inventory-reader.h"

#include <ctype.h>

#define DEPTH_MAX 32 /* Matches the JSON parser's nesting limit. */
#define PART_BYTES 16384

static const char no_break_space[] = "\xc2\xa0";

enum expected { EXPECT_VALUE, EXPECT_NAME, EXPECT_COLON, EXPECT_COMMA };

/*
 * The state of the JSON scanner. It is saved before each line, and restored if the line turns out
 * not to be JSON.
 */
struct state {
	char closers[DEPTH_MAX];
	size_t depth; /* Nesting depth, or 0 outside a JSON document. */
	enum expected expected;
	bool in_string, in_escape, in_number;
	/* The remaining characters of "true", "false", or "null". NULL outside a literal. */
	const char *literal;
	bool has_member;
	size_t array_depth; /* Depth of the outermost open array, or 0 if no array is open. */
	size_t array_start; /* Text offset of the first element of the outermost open array. */
	/*
	 * The text offset and nesting depth just after the last complete element of the outermost
	 * array.
	 */
	size_t complete_len, complete_depth;
};

struct scanner {
	const struct reader_sink *sink;
	struct state state;
	struct bytes text;
	size_t line, first_line;
	/*
	 * 'widest' is the width of the JSON document's longest line, in characters.
	 * 'narrowest_wrapped' is the width of the shortest line that a terminal wrapped inside a
	 * string. If they differ, the wrapping is uneven and characters may have been lost.
	 */
	size_t widest, narrowest_wrapped;
};

static void report(const struct scanner *scanner, enum reader_finding finding, size_t line)
{
	scanner->sink->finding(scanner->sink->context, finding, line);
}

/* Starts an object or array. Returns false if the nesting is too deep. */

static bool open_container(struct state *state, char c, size_t len)
{
	if (state->depth == DEPTH_MAX)
		return false;
	state->closers[state->depth++] = c == '{' ? '}' : ']';
	state->expected = c == '{' ? EXPECT_NAME : EXPECT_VALUE;
	if (c == '[' && state->array_depth == 0) {
		state->array_depth = state->depth;
		state->array_start = len + 1;
	}
	return true;
}

static bool close_container(struct state *state, char c, size_t len)
{
	if (state->depth == 0 || state->closers[state->depth - 1] != c)
		return false;
	if (state->depth == state->array_depth)
		state->array_depth = 0;
	state->depth--;
	state->expected = EXPECT_COMMA;
	if (state->array_depth > 0 && state->depth == state->array_depth) {
		state->complete_len = len + 1;
		state->complete_depth = state->depth;
	}
	return true;
}

static bool begin_value(struct state *state, char c, size_t len)
{
	static const char *const literals[] = {"true", "false", "null"};

	if (c == '{' || c == '[')
		return open_container(state, c, len);
	state->expected = EXPECT_COMMA;
	state->in_string = c == '"';
	state->in_number = c == '-' || isdigit((unsigned char)c);
	for (size_t i = 0; i < ARRAY_LENGTH(literals); i++) {
		if (c == literals[i][0])
			state->literal = literals[i] + 1;
	}
	return state->in_string || state->in_number || state->literal;
}

static bool begin_token(struct state *state, char c, size_t len)
{
	switch (state->expected) {
	case EXPECT_NAME:
		state->expected = EXPECT_COLON;
		state->in_string = true;
		return c == '"';
	case EXPECT_COLON:
		state->expected = EXPECT_VALUE;
		state->has_member = state->has_member || c == ':';
		return c == ':';
	case EXPECT_COMMA:
		state->expected =
		    state->closers[state->depth - 1] == '}' ? EXPECT_NAME : EXPECT_VALUE;
		return c == ',';
	case EXPECT_VALUE:
		break;
	}
	return begin_value(state, c, len);
}

/*
 * Advances the state by one character. 'len' is the text offset of 'c'. Returns false if JSON
 * doesn't allow the character at this position.
 */
static bool advance(struct state *state, char c, size_t len)
{
	if (state->in_string) {
		state->in_string = state->in_escape || c != '"';
		state->in_escape = !state->in_escape && c == '\\';
		return true;
	}
	if (state->literal && *state->literal != '\0')
		return c == *state->literal++;
	state->literal = NULL;
	state->in_number = state->in_number && strchr(READER_DIGITS ".eE+-", c);
	if (state->in_number || c == ' ' || c == '\t')
		return true;
	return c == '}' || c == ']' ? close_container(state, c, len) : begin_token(state, c, len);
}

/*
 * Consumes characters until the line or the JSON document ends. Returns false if it stops at an
 * invalid character.
 */
static bool feed(struct scanner *scanner, const char **cursor)
{
	struct state *state = &scanner->state;
	const char *start = *cursor, *at = start;
	bool ok = true;

	do {
		if (*at == no_break_space[0] && at[1] == no_break_space[1] && !state->in_string) {
			bytes_append(&scanner->text, start, (size_t)(at - start));
			at += strlen(no_break_space);
			start = at;
		} else if (*at != '\0') {
			ok = advance(state, *at, scanner->text.len + (size_t)(at - start));
			at += ok;
		}
	} while (ok && *at != '\0' && state->depth > 0);
	bytes_append(&scanner->text, start, (size_t)(at - start));
	*cursor = at;
	return ok;
}

/* Parses a JSON document and passes it to the sink's callback. */

static void deliver(const struct scanner *scanner, const void *text, size_t len)
{
	struct json *json = reader_parse_json(scanner->sink->pool, text, len);
	bool is_used = json && scanner->sink->value(scanner->sink->context, json);

	/*
	 * Report unusable JSON only if it has at least one object field. Text such as "[1]" is
	 * probably ordinary terminal output.
	 */
	if (!is_used && scanner->state.has_member)
		report(scanner, json ? FINDING_UNKNOWN_JSON : FINDING_DAMAGED, scanner->first_line);
	json_free(json);
}

/*
 * Parses the keys that have been read so far from a long key list, and removes their text from the
 * buffer. Parsing in chunks saves memory, because a JSON tree is ten times the size of its text.
 */
static void deliver_part(struct scanner *scanner)
{
	static const char head[] = "\"" READER_KEYS_MEMBER "\": [";
	struct state *state = &scanner->state;
	struct bytes *text = &scanner->text, part = BYTES_INIT;
	const size_t start = state->array_start, end = state->complete_len, head_len = strlen(head);

	if (state->array_depth == 0 || end < start + PART_BYTES || bytes_failed(text) ||
	    start < head_len || memcmp(text->data + start - head_len, head, head_len) != 0)
		return;
	bytes_append_format(&part, "{\"" READER_PART_MEMBER "\": true, %s", head);
	bytes_append(&part, text->data + start, end - start);
	bytes_append_text(&part, "]}");
	text->failed = bytes_failed(&part);
	if (!text->failed)
		deliver(scanner, part.data, part.len);
	bytes_done(&part);
	if (text->failed)
		report(scanner, FINDING_NO_MEMORY, 0);
	/*
	 * Remove the parsed keys from the buffered JSON array, and leave a single 0 in their place.
	 * Without that placeholder, the array would start with a comma when the next key is
	 * appended.
	 */
	text->data[start] = '0';
	state->complete_len = start + 1;
	memmove(text->data + start + 1, text->data + end, text->len - end);
	text->len -= end - state->complete_len;
}

static void keep_complete_elements(struct scanner *scanner)
{
	scanner->text.len = scanner->state.complete_len;
	for (size_t i = 0; i < scanner->state.complete_depth; i++) {
		if (i == 1 && scanner->state.array_depth > 0)
			bytes_append_text(
			    &scanner->text, ", \"" READER_TRUNCATED_MEMBER "\": true");
		bytes_append_char(&scanner->text, i == 0 ? ']' : '}');
	}
}

static void end_document(struct scanner *scanner)
{
	const struct state *state = &scanner->state;

	if (state->has_member && state->depth > 0)
		report(scanner, FINDING_DAMAGED, scanner->line);
	else if (state->has_member && scanner->narrowest_wrapped < scanner->widest)
		report(scanner, FINDING_UNEVEN_WRAP, scanner->first_line);
	if (state->depth > 0 && !bytes_failed(&scanner->text))
		keep_complete_elements(scanner);
	if (bytes_failed(&scanner->text))
		report(scanner, FINDING_NO_MEMORY, 0);
	else if (scanner->text.len > 0)
		deliver(scanner, scanner->text.data, scanner->text.len);
	bytes_clear(&scanner->text);
	scanner->state = (struct state){0};
	scanner->widest = 0;
	scanner->narrowest_wrapped = SIZE_MAX;
}

/*
 * Records the width of the longest line, and of the shortest line that was wrapped inside a JSON
 * string. A terminal wraps all lines at the same width, so if the two widths differ, the text may
 * have been altered.
 */

static void measure(struct scanner *scanner, const char *line)
{
	size_t len = strlen(line), width;

	if (len <= scanner->widest && !scanner->state.in_string)
		return;
	width = utf8_count(line, len);
	if (width > scanner->widest)
		scanner->widest = width;
	if (scanner->state.in_string && width < scanner->narrowest_wrapped)
		scanner->narrowest_wrapped = width;
}

/*
 * Returns true if a line looks like a piece of JSON, or is an ellipsis that replaces some JSON.
 * Skipping such a line would lose data.
 */
static bool is_fragment(const char *line)
{
	const char *start = reader_skip_blanks(line);

	return strspn(start, "\"{}]") > 0 || starts_with(start, "...") || strstr(start, "\":") ||
	       (*start != '\0' && start[strlen(start) - 1] == '{');
}

/*
 * Adds a line to the open JSON document. Returns the unconsumed rest of the line, or NULL if the
 * line isn't part of the document.
 */
static const char *continue_document(struct scanner *scanner, const char *line)
{
	const struct state before = scanner->state;
	const size_t len = scanner->text.len;
	const size_t indent = before.in_string ? 0 : strspn(line, " ");
	/*
	 * Reduce the indentation to one space, because indentation makes up a third of a key list.
	 */
	const char *at = line + (indent > 0 ? indent - 1 : 0);

	if (feed(scanner, &at)) {
		if (scanner->state.depth == 0)
			end_document(scanner);
		return at;
	}
	if ((!before.has_member && before.array_depth > 0) || before.in_string ||
	    is_fragment(line)) {
		end_document(scanner);
	} else {
		scanner->state = before;
		scanner->text.len = len;
	}
	return NULL;
}

static void find_documents(struct scanner *scanner, const char *at)
{
	while (scanner->state.depth == 0 && (at = strpbrk(at, "{["))) {
		scanner->first_line = scanner->line;
		if (!feed(scanner, &at) || scanner->state.depth == 0)
			end_document(scanner);
	}
}

/*
 * Returns true if a line outside any JSON document looks like part of a document whose beginning is
 * missing.
 */
static bool is_orphan(const char *start)
{
	if (*start == '"')
		return starts_with(start + 1 + strcspn(start + 1, "\"\\"), "\":");
	return strcmp(start, "},") == 0 || strcmp(start, "]") == 0 || strcmp(start, "],") == 0;
}

/*
 * Checks a line that is outside any JSON document. A quoted string on its own line is parsed,
 * because it may contain a whole command response.
 */
static void check_outside(const struct scanner *scanner, const char *line)
{
	const char *start = reader_skip_blanks(line);

	if (is_orphan(start))
		report(scanner, FINDING_DAMAGED, scanner->line);
	else if (*start == '"')
		deliver(scanner, start, strlen(start));
}

void reader_scan_json(const struct reader_lines *lines, const struct reader_sink *sink)
{
	struct scanner scanner = {.sink = sink, .narrowest_wrapped = SIZE_MAX};

	while (scanner.line < lines->count) {
		const char *line = lines->items[scanner.line++];
		const char *rest =
		    scanner.state.depth > 0 ? continue_document(&scanner, line) : NULL;

		if (!rest) {
			sink->line(sink->context, line, scanner.line);
			if (scanner.state.depth > 0)
				continue;
			check_outside(&scanner, line);
		}
		find_documents(&scanner, rest ? rest : line);
		if (scanner.state.depth > 0)
			measure(&scanner, line);
		deliver_part(&scanner);
	}
	end_document(&scanner);
	bytes_done(&scanner.text);
}
