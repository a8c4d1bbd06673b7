/*
 * Builds messages in fixed-size buffers, and shortens long values so that the literal text is kept.
 */
#include "base/sentence.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SHORTEST_VALUE 24
#define FORMAT_MAX 512

static const struct {
	enum placeholder kind;
	const char *word, *text;
} placeholders[] = {
#define PLACEHOLDER(name, word, text) {PLACEHOLDER_##name, "{" word "}", text},
#include "base/placeholders.def"
#undef PLACEHOLDER
};

void sentence_begin(struct sentence *sentence, size_t size)
{
	sentence->size = size;
	sentence->count = 0;
	sentence->formatted = NULL;
}

static void add(struct sentence *sentence, enum placeholder kind, const char *text, size_t len)
{
	if (sentence->count < SENTENCE_PARTS_MAX && (len > 0 || kind != PLACEHOLDER_NONE))
		sentence->parts[sentence->count++] =
		    (struct sentence_part){text, (uint32_t)len, kind};
}

void sentence_add(struct sentence *sentence, enum placeholder kind, const char *text)
{
	add(sentence, kind, text, strlen(text));
}

/*
 * Adds literal text, and expands the placeholders in it. Braces that aren't part of a known
 * placeholder are kept.
 */
static void add_literal_text(struct sentence *sentence, const char *words, const char *end)
{
	for (const char *at = words; (at = memchr(at, '{', (size_t)(end - at))) != NULL; at++) {
		for (size_t i = 0; i < ARRAY_LENGTH(placeholders); i++) {
			const size_t len = strlen(placeholders[i].word);

			if (len > (size_t)(end - at) || memcmp(at, placeholders[i].word, len) != 0)
				continue;
			add(sentence, PLACEHOLDER_NONE, words, (size_t)(at - words));
			sentence_add(sentence, placeholders[i].kind, placeholders[i].text);
			words = at + len;
		}
	}
	add(sentence, PLACEHOLDER_NONE, words, (size_t)(end - words));
}

const char *sentence_add_template(struct sentence *sentence, const char *template)
{
	const char *mark = strstr(template, "{}");

	add_literal_text(sentence, template, mark ? mark : template + strlen(template));
	return mark ? mark + strlen("{}") : NULL;
}

/*
 * Returns the number of bytes that printf() would write for the first 'len' bytes of the format.
 * Callers use it to find an argument's position in the output without knowing the argument types.
 */
static size_t printed_length(const char *format, size_t len, va_list args)
{
	char start[FORMAT_MAX];
	va_list copy;
	int printed;

	memcpy(start, format, len);
	start[len] = '\0';
	va_copy(copy, args);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
	printed = vsnprintf(NULL, 0, start, copy);
#pragma GCC diagnostic pop
	va_end(copy);
	return printed > 0 ? (size_t)printed : 0;
}

PRINTF_LIKE(3, 0)
static void add_format(
    struct sentence *sentence, bool needs_places, const char *format, va_list args)
{
	size_t done = 0;
	va_list copy;
	char *text;
	int len;

	assert(!sentence->formatted);
	va_copy(copy, args);
	len = vasprintf(&text, format, copy);
	va_end(copy);
	if (len < 0) {
		/*
		 * If memory runs out, the unexpanded format string is still more useful than
		 * nothing.
		 */
		add_literal_text(sentence, format, format + strlen(format));
		return;
	}
	sentence->formatted = text;
	/* Fast path: a short string without placeholders doesn't need to be split into parts. */
	if (!needs_places && (size_t)len < sentence->size / 4 && !strchr(format, '{')) {
		add(sentence, PLACEHOLDER_VALUE, text, (size_t)len);
		return;
	}
	for (const char *at = format; (at = strchr(at, '%')) != NULL;) {
		const size_t from = (size_t)(at - format);
		size_t start, end;

		at += 1 + strspn(at + 1, "-.*0123456789");
		if (*at++ != 's' || at - format >= FORMAT_MAX)
			continue;
		start = printed_length(format, from, args);
		end = printed_length(format, (size_t)(at - format), args);
		add_literal_text(sentence, text + done, text + start);
		add(sentence, PLACEHOLDER_VALUE, text + start, end - start);
		done = end;
	}
	add_literal_text(sentence, text + done, text + len);
}

void sentence_add_format(struct sentence *sentence, const char *format, va_list args)
{
	add_format(sentence, true, format, args);
}

void sentence_add_message(struct sentence *sentence, const char *text, const struct places *places)
{
	size_t done = 0;

	for (size_t i = 0; i < places->count; i++) {
		add(sentence, PLACEHOLDER_NONE, text + done, places->at[i].start - done);
		add(sentence, places->at[i].kind, text + places->at[i].start, places->at[i].len);
		done = (size_t)places->at[i].start + places->at[i].len;
	}
	sentence_add(sentence, PLACEHOLDER_NONE, text + done);
}

void sentence_fill(struct sentence *sentence, enum placeholder kind, const char *text)
{
	for (size_t i = 0; i < sentence->count; i++) {
		if (sentence->parts[i].kind == kind)
			sentence->parts[i] =
			    (struct sentence_part){text, (uint32_t)strlen(text), kind};
	}
}

/*
 * Returns the length that the message would have if each value and placeholder were shortened to
 * 'limit' bytes.
 */
static size_t length_within(const struct sentence *sentence, size_t limit)
{
	size_t len = 0;

	for (size_t i = 0; i < sentence->count; i++) {
		const struct sentence_part *part = &sentence->parts[i];

		len += part->kind != PLACEHOLDER_NONE && part->len > limit ? limit : part->len;
	}
	return len;
}

/*
 * Returns the maximum length that each inserted value can have if the message is to fit in
 * 'capacity' bytes. If values must be shortened, the limit leaves some room to spare, because the
 * message may later be embedded in another message.
 */
static size_t value_length_limit(const struct sentence *sentence, size_t capacity)
{
	size_t limit = capacity;

	if (length_within(sentence, SIZE_MAX) <= capacity)
		return limit;
	while (limit > SHORTEST_VALUE && length_within(sentence, limit) > capacity - capacity / 8)
		limit--;
	return limit > SHORTEST_VALUE ? limit : SHORTEST_VALUE;
}

static bool is_inside_character(char byte)
{
	return ((unsigned char)byte & 0xc0) == 0x80;
}

/*
 * Copies at most 'max_len' bytes without splitting a UTF-8 character or writing past 'end'. Returns
 * the new write position.
 */
static char *put(char *at, const char *end, const char *text, size_t len, size_t max_len)
{
	size_t n = max_len < (size_t)(end - at) ? max_len : (size_t)(end - at);

	if (n >= len)
		n = len;
	while (n > 0 && n < len && is_inside_character(text[n]))
		n--;
	return mempcpy(at, text, n);
}

static char *put_part(char *at, const char *end, const struct sentence_part *part, size_t limit)
{
	const size_t half = (limit - strlen(SENTENCE_ELLIPSIS)) / 2;
	size_t tail = half;

	if (part->kind == PLACEHOLDER_NONE || part->len <= limit)
		return put(at, end, part->text, part->len, part->len);
	while (tail > 0 && is_inside_character(part->text[part->len - tail]))
		tail--;
	at = put(at, end, part->text, part->len, half);
	at = put(at, end, SENTENCE_ELLIPSIS, strlen(SENTENCE_ELLIPSIS), limit);
	return put(at, end, part->text + part->len - tail, tail, limit);
}

void sentence_end(struct sentence *sentence, char *out, struct places *places)
{
	const size_t capacity = sentence->size - 1, limit = value_length_limit(sentence, capacity);
	size_t count = 0;
	char *at = out;

	for (size_t i = 0; i < sentence->count; i++) {
		const struct sentence_part *part = &sentence->parts[i];
		const char *start = at;

		at = put_part(at, out + capacity, part, limit);
		if (!places || part->kind == PLACEHOLDER_NONE ||
		    count >= (part->kind == PLACEHOLDER_VALUE ? SENTENCE_VALUES_MAX
							      : SENTENCE_PLACES_MAX))
			continue;
		places->at[count].kind = (uint8_t)part->kind;
		places->at[count].start = (uint16_t)(start - out);
		places->at[count++].len = (uint16_t)(at - start);
	}
	*at = '\0';
	if (places)
		places->count = (uint8_t)count;
	free(sentence->formatted);
}

void sentence_vprint(char *out, size_t size, const char *format, va_list args)
{
	struct sentence sentence;

	sentence_begin(&sentence, size);
	add_format(&sentence, false, format, args);
	sentence_end(&sentence, out, NULL);
}

void sentence_print(char *out, size_t size, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	sentence_vprint(out, size, format, args);
	va_end(args);
}
