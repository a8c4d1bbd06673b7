/* Converts key and certificate files to ASCII, and finds the PEM blocks in them. */
#include "crypto/keyfile/text.h"

#include "base/utf8.h"

#include <limits.h>
#include <openssl/evp.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define DASHES "-----"
#define BASE64_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
#define OTHER '?'
/*
 * The maximum number of backslashes in an escape sequence. Each level of string quoting doubles the
 * backslashes, so a string that was quoted three times has four.
 */
#define ESCAPES_MAX 4

/*
 * Reads one UTF-8 character. If a byte isn't valid UTF-8, returns the byte itself, because the text
 * probably uses a Windows code page.
 */
static uint32_t read_utf8(const unsigned char **at, const unsigned char *end)
{
	const unsigned char *data = *at;
	size_t len = utf8_length((const char *)data, (size_t)(end - data));

	*at = data + (len > 0 ? len : 1);
	return len > 0 ? utf8_code((const char *)data, len) : data[0];
}

/* Returns the ASCII replacement for a code point, or 0 for a zero-width character. */
static char to_ascii(uint32_t c)
{
	switch (c) {
	case '\v':
	case '\f':
	case 0x85:
	case 0x2028:
	case 0x2029:
		return '\n';
	case 0xa0: /* no-break space, which is common in web pages */
	case 0x1680:
	case 0x202f:
	case 0x205f:
	case 0x3000:
		return ' ';
	case 0xad:
	case 0x2060:
	case 0xfeff: /* byte-order mark, which can occur mid-text if files were concatenated */
		return 0;
	default:
		if (c >= 0x2000 && c <= 0x200a)
			return ' ';
		if (c >= 0x200b && c <= 0x200d)
			return 0;
		if (c == 0 || c >= 0x7f)
			return OTHER;
		return (char)c;
	}
}

/*
 * Decodes an escape sequence that was left over from string quoting: \n, \r, \t, \/ (as PHP writes
 * it), or a line continuation. The backslash may be repeated. Returns the number of bytes consumed,
 * or 0 if there is no such sequence.
 */
static size_t unescape(const char *text, size_t len, char *c)
{
	size_t n = 0;

	while (n < len && n < ESCAPES_MAX && text[n] == '\\')
		n++;
	if (n == 0 || n == len || !strchr("nrt/\r\n", text[n]))
		return 0;
	*c = '\n';
	if (text[n] == '/')
		*c = '/';
	else if (text[n] == 't')
		*c = ' ';
	return n + 1;
}

/*
 * Decodes escape sequences and converts all line endings to LF, in place. Returns the new length.
 */
static size_t normalize(char *text, size_t len)
{
	size_t out = 0;

	for (size_t at = 0; at < len;) {
		char c = text[at];
		size_t used = unescape(text + at, len - at, &c);

		if (used == 0 && c == '\r') {
			c = '\n';
			used = at + 1 < len && text[at + 1] == '\n' ? 2 : 1;
		}
		text[out++] = c;
		at += used > 0 ? used : 1;
	}
	return out;
}

int key_text_read(const struct decoded *decoded, struct secret *text)
{
	const unsigned char *at = (const unsigned char *)decoded->start, *end = at + decoded->len;
	size_t out = 0;
	int rc = secret_resize(text, decoded->len);

	while (rc == 0 && at < end) {
		char c = to_ascii(read_utf8(&at, end));

		if (c)
			text->data[out++] = (unsigned char)c;
	}
	if (rc == 0 && decoded->len > 0)
		rc = secret_resize(text, normalize((char *)text->data, out));
	return rc;
}

static bool is_marker(const char *line, size_t len, const char *start)
{
	size_t start_len = strlen(start), end_len = strlen(DASHES);

	if (len <= start_len + end_len || memcmp(line, start, start_len) != 0 ||
	    memcmp(line + len - end_len, DASHES, end_len) != 0)
		return false;
	len -= end_len;
	return line[start_len] != ' ' && line[len - 1] != ' ' &&
	       !memchr(line + start_len, '-', len - start_len);
}

static bool is_body(const char *line, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (line[i] == '\0' || !strchr(BASE64_DIGITS "=", line[i]))
			return false;
	}
	return len > 0;
}

static bool begins_attributes(const char *line, size_t len)
{
	static const char heading[] = "Bag Attributes";

	return len >= strlen(heading) && memcmp(line, heading, strlen(heading)) == 0;
}

bool key_text_is_plain(const void *data, size_t len, bool allows_attributes)
{
	/* 'data' is NULL if the file is empty. */
	const char *line = data ? data : "", *end = line + len;
	bool is_inside = false, is_in_attributes = false;

	while (line < end) {
		const char *newline = memchr(line, '\n', (size_t)(end - line));
		size_t n = (size_t)((newline ? newline : end) - line);

		n -= n > 0 && line[n - 1] == '\r';
		if (is_marker(line, n, is_inside ? DASHES "END " : DASHES "BEGIN ")) {
			is_inside = !is_inside;
			is_in_attributes = false;
		} else if (!is_inside && allows_attributes && begins_attributes(line, n)) {
			is_in_attributes = true;
		} else if (is_inside ? !is_body(line, n) : n > 0 && !is_in_attributes) {
			return false;
		}
		line = newline ? newline + 1 : end;
	}
	return !is_inside && !is_in_attributes;
}

static const char *skip(const char *text, const char *characters)
{
	return text + strspn(text, characters);
}

/*
 * Finds the next PEM marker, such as "-----BEGIN LABEL-----", which may be in the middle of a line.
 * Returns its start and sets '*after' to its end, or returns NULL if there is none.
 */
static const char *find_marker(
    const char *text, const char *word, char label[PEM_LABEL_MAX], const char **after)
{
	size_t word_len = strlen(word);

	for (const char *start = strstr(text, DASHES); start; start = strstr(text, DASHES)) {
		const char *name = skip(skip(start, "-"), " \t"), *end;
		size_t len;

		text = name;
		if (strncmp(name, word, word_len) != 0 || !strchr(" \t", name[word_len]))
			continue;
		name = skip(name + word_len, " \t");
		end = strstr(name, DASHES);
		len = end ? (size_t)(end - name) : 0;
		while (len > 0 && strchr(" \t", name[len - 1]))
			len--;
		if (len == 0 || len >= PEM_LABEL_MAX || memchr(name, '\n', len))
			continue;
		(void)snprintf(label, PEM_LABEL_MAX, "%.*s", (int)len, name);
		*after = skip(end, "-");
		return start;
	}
	return NULL;
}

/*
 * Skips PEM header lines such as DEK-Info. They are recognized by their colon, which never occurs
 * in base64.
 */
static void skip_headers(struct pem_block *block)
{
	const char *colon = memrchr(block->body, ':', block->body_len);
	const char *end = block->body + block->body_len, *line;

	if (!colon)
		return;
	block->encrypted = memmem(block->body, block->body_len, "ENCRYPTED", 9) != NULL;
	line = memchr(colon, '\n', (size_t)(end - colon));
	if (!line)
		return;
	block->body = line;
	block->body_len = (size_t)(end - line);
}

bool pem_block_next(const char **at, struct pem_block *block)
{
	char label[PEM_LABEL_MAX];
	const char *body, *end, *next, *after = NULL, *ignored;

	if (!find_marker(*at, "BEGIN", block->label, &body))
		return false;
	end = find_marker(body, "END", label, &after);
	next = find_marker(body, "BEGIN", label, &ignored);
	block->is_whole = end && (!next || end < next);
	if (!block->is_whole) {
		end = next ? next : body + strlen(body);
		after = end;
	}
	block->encrypted = false;
	block->body = body;
	block->body_len = (size_t)(end - body);
	skip_headers(block);
	*at = after;
	return true;
}

/* Returns true if the text is correctly padded base64 without whitespace. */
static bool is_base64(const char *text, size_t len)
{
	size_t n = strspn(text, BASE64_DIGITS);

	return len > 0 && len % 4 == 0 && len <= INT_MAX && len - n <= 2 &&
	       strspn(text + n, "=") == len - n;
}

bool pem_block_decode(const struct pem_block *block, struct secret *der)
{
	struct secret text = SECRET_INIT;
	size_t len = 0, padding;
	bool ok = secret_set(&text, block->body, block->body_len) == 0;

	for (size_t i = 0; ok && i < text.len; i++) {
		if (!strchr(" \t\n", text.data[i]))
			text.data[len++] = text.data[i];
	}
	ok = ok && secret_resize(&text, len) == 0 && is_base64(secret_text(&text), len) &&
	     secret_resize(der, len / 4 * 3) == 0;
	if (ok) {
		padding = len - strcspn(secret_text(&text), "=");
		ok = EVP_DecodeBlock(der->data, text.data, (int)len) > 0 &&
		     secret_resize(der, len / 4 * 3 - padding) == 0;
	}
	secret_done(&text);
	return ok;
}
