/*
 * Decodes CBOR requests (RFC 8949). It uses libcbor's streaming decoder, because cbor_load()
 * allocates memory for whatever length a container claims to have.
 */
#include "server/smithy.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "json/json-twins.h"
#include "json/json.h"
#include "localhsm/api-model.h"

#include <cbor.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#if CBOR_MAJOR_VERSION == 0 && CBOR_MINOR_VERSION < 9
typedef size_t decoded_length;
#else
typedef uint64_t decoded_length;
#endif

/* The head of a CBOR data item, or the "break" code that ends an indefinite-length item. */
struct token {
	enum token_kind {
		TOKEN_NULL,
		TOKEN_BOOL,
		TOKEN_NUMBER,
		TOKEN_BYTES,
		TOKEN_TEXT,
		TOKEN_ARRAY,
		TOKEN_MAP,
		TOKEN_TAG,
		TOKEN_BREAK
	} kind;
	bool is_indefinite;
	/* Depending on 'kind', this is a length, a CBOR tag number, or a Boolean value. */
	uint64_t argument;
	double number;
	const unsigned char *data;
};

/* These macros define decoder callbacks, each of which fills in a struct token. */
#define CALLBACK(name, parameter, ...)                                                             \
	static void name(void *token, parameter value)                                             \
	{                                                                                          \
		*(struct token *)token = (struct token){__VA_ARGS__};                              \
	}
#define PLAIN_CALLBACK(name, ...)                                                                  \
	static void name(void *token)                                                              \
	{                                                                                          \
		*(struct token *)token = (struct token){__VA_ARGS__};                              \
	}

CALLBACK(on_uint8, uint8_t, TOKEN_NUMBER, .number = value)
CALLBACK(on_uint16, uint16_t, TOKEN_NUMBER, .number = value)
CALLBACK(on_uint32, uint32_t, TOKEN_NUMBER, .number = value)
CALLBACK(on_uint64, uint64_t, TOKEN_NUMBER, .number = (double)value)
CALLBACK(on_negint8, uint8_t, TOKEN_NUMBER, .number = -1.0 - value)
CALLBACK(on_negint16, uint16_t, TOKEN_NUMBER, .number = -1.0 - value)
CALLBACK(on_negint32, uint32_t, TOKEN_NUMBER, .number = -1.0 - value)
CALLBACK(on_negint64, uint64_t, TOKEN_NUMBER, .number = -1.0 - (double)value)
CALLBACK(on_float, float, TOKEN_NUMBER, .number = value)
CALLBACK(on_double, double, TOKEN_NUMBER, .number = value)
CALLBACK(on_bool, bool, TOKEN_BOOL, .argument = value)
CALLBACK(on_tag, uint64_t, TOKEN_TAG, .argument = value)
CALLBACK(on_array, decoded_length, TOKEN_ARRAY, .argument = value)
CALLBACK(on_map, decoded_length, TOKEN_MAP, .argument = value)
PLAIN_CALLBACK(on_open_bytes, TOKEN_BYTES, .is_indefinite = true)
PLAIN_CALLBACK(on_open_text, TOKEN_TEXT, .is_indefinite = true)
PLAIN_CALLBACK(on_open_array, TOKEN_ARRAY, .is_indefinite = true)
PLAIN_CALLBACK(on_open_map, TOKEN_MAP, .is_indefinite = true)
PLAIN_CALLBACK(on_break, TOKEN_BREAK)
PLAIN_CALLBACK(on_null, TOKEN_NULL)

static void on_bytes(void *token, cbor_data data, decoded_length len)
{
	*(struct token *)token = (struct token){TOKEN_BYTES, .argument = len, .data = data};
}

static void on_text(void *token, cbor_data data, decoded_length len)
{
	*(struct token *)token = (struct token){TOKEN_TEXT, .argument = len, .data = data};
}

/* Starts from libcbor's defaults, so that a callback added by a later version is never NULL. */
static struct cbor_callbacks token_callbacks(void)
{
	struct cbor_callbacks callbacks = cbor_empty_callbacks;

	callbacks.uint8 = on_uint8;
	callbacks.uint16 = on_uint16;
	callbacks.uint32 = on_uint32;
	callbacks.uint64 = on_uint64;
	callbacks.negint8 = on_negint8;
	callbacks.negint16 = on_negint16;
	callbacks.negint32 = on_negint32;
	callbacks.negint64 = on_negint64;
	callbacks.float2 = on_float;
	callbacks.float4 = on_float;
	callbacks.float8 = on_double;
	callbacks.boolean = on_bool;
	callbacks.tag = on_tag;
	callbacks.byte_string = on_bytes;
	callbacks.string = on_text;
	callbacks.array_start = on_array;
	callbacks.map_start = on_map;
	callbacks.byte_string_start = on_open_bytes;
	callbacks.string_start = on_open_text;
	callbacks.indef_array_start = on_open_array;
	callbacks.indef_map_start = on_open_map;
	callbacks.indef_break = on_break;
	callbacks.null = on_null;
	callbacks.undefined = on_null; /* Smithy requires "undefined" to be treated as null. */
	return callbacks;
}

struct reader {
	const struct bytes *body;
	size_t start, end; /* Start and end offsets of the most recent token. */
	size_t items;
	const char *fault; /* The first error that occurred, or NULL. */
};

/* Records an error, unless one is already recorded. Always returns false. */
static bool fail(struct reader *reader, const char *fault)
{
	if (!reader->fault)
		reader->fault = fault;
	return false;
}

static bool next_token(struct reader *reader, struct token *token)
{
	const struct cbor_callbacks callbacks = token_callbacks();
	struct cbor_decoder_result result;

	*token = (struct token){TOKEN_NULL};
	reader->start = reader->end;
	/* Decode tags 6 to 20 here, because libcbor 0.8 rejects their one-byte encoding. */
	if (reader->end < reader->body->len && reader->body->data[reader->end] >= 0xc6 &&
	    reader->body->data[reader->end] <= 0xd4) {
		on_tag(token, reader->body->data[reader->end++] - 0xc0U);
		return true;
	}
	result = cbor_stream_decode(
	    reader->body->data + reader->end, reader->body->len - reader->end, &callbacks, token);
	if (result.status == CBOR_DECODER_NEDATA)
		return fail(reader, "the request body is truncated");
	if (result.status != CBOR_DECODER_FINISHED)
		return fail(reader, "this byte is not a valid start of a data item");
	reader->end += result.read;
	return token->kind == TOKEN_BREAK || ++reader->items <= SMITHY_ITEMS_MAX ||
	       fail(reader, "the body has more than 10,000 items");
}

/*
 * Reads the next array element, map key, or string chunk. Returns false at the end of the parent
 * item, or after an error.
 */
static bool next_child(struct reader *reader, struct token *parent, struct token *child)
{
	if (reader->fault || (!parent->is_indefinite && parent->argument-- == 0))
		return false;
	return next_token(reader, child) && !(parent->is_indefinite && child->kind == TOKEN_BREAK);
}

/*
 * Decoding takes two passes. The functions below are the first pass, which checks that the CBOR is
 * well formed. This pass allocates no memory.
 */

/*
 * Checks that a CBOR text string is valid UTF-8 and contains no NUL characters. Each chunk of an
 * indefinite-length string is checked separately, because a character can't span chunks.
 */
static bool check_text(struct reader *reader, const struct token *token)
{
	const char *text = (const char *)token->data;
	const size_t len = (size_t)token->argument;

	for (size_t i = 0, n; i < len; i += n) {
		if (text[i] == '\0')
			return fail(reader, "the text string contains a NUL character");
		n = (unsigned char)text[i] < 0x80 ? 1 : utf8_length(text + i, len - i);
		if (n == 0)
			return fail(reader, "the text string is not valid UTF-8");
	}
	return true;
}

static bool skip_string(struct reader *reader, struct token *string)
{
	struct token chunk;

	if (!string->is_indefinite)
		return string->kind == TOKEN_BYTES || check_text(reader, string);
	while (next_child(reader, string, &chunk)) {
		if (chunk.kind != string->kind || chunk.is_indefinite)
			return fail(
			    reader, "an indefinite-length string contains an invalid chunk");
		if (chunk.kind == TOKEN_TEXT)
			(void)check_text(reader, &chunk);
	}
	return !reader->fault;
}

/* The recursion depth is limited to SMITHY_DEPTH_MAX. */
/* NOLINTBEGIN(misc-no-recursion) */

/* Validates and skips the rest of the item that starts with 'token'. */
static bool skip(struct reader *reader, struct token *token, unsigned depth)
{
	struct token child;

	if (token->kind == TOKEN_BREAK)
		return fail(reader, "expected a data item, but found a break code");
	if (token->kind == TOKEN_BYTES || token->kind == TOKEN_TEXT)
		return skip_string(reader, token);
	if (token->kind != TOKEN_ARRAY && token->kind != TOKEN_MAP && token->kind != TOKEN_TAG)
		return true;
	if (depth == SMITHY_DEPTH_MAX)
		return fail(reader, "the items are nested more than 32 levels deep");
	if (token->kind == TOKEN_TAG)
		return next_token(reader, &child) && skip(reader, &child, depth + 1);
	if (token->argument > reader->body->len - reader->end)
		return fail(reader, "the declared length exceeds the size of the request body");
	while (next_child(reader, token, &child)) {
		if (skip(reader, &child, depth + 1) && token->kind == TOKEN_MAP &&
		    next_token(reader, &child))
			(void)skip(reader, &child, depth + 1);
	}
	return !reader->fault;
}

/*
 * The functions below are the second decoding pass, which builds a JSON tree from the CBOR. If one
 * of them returns NULL without recording an error, it ran out of memory.
 */

static struct json *read_value(
    struct reader *reader, struct token *token, const struct api_shape *shape);

static struct json *fail_with_null(struct reader *reader, const char *fault)
{
	(void)fail(reader, fault);
	return NULL;
}

static void append_string(struct reader *reader, struct token *string, struct bytes *out)
{
	struct token chunk;

	if (!string->is_indefinite)
		bytes_append(out, string->data, (size_t)string->argument);
	while (string->is_indefinite && next_child(reader, string, &chunk))
		bytes_append(out, chunk.data, (size_t)chunk.argument);
}

static struct json *read_string(
    struct reader *reader, struct token *token, const struct api_shape *shape)
{
	const bool is_blob = token->kind == TOKEN_BYTES;
	struct bytes content = BYTES_INIT, base64 = BYTES_INIT;
	struct json *string = NULL;

	if (is_blob != ((shape->flags & API_BLOB) != 0) && shape->type == JSON_STRING)
		return fail_with_null(
		    reader, is_blob ? "expected a text string, but found a byte string"
				    : "expected a byte string, but found a text string");
	append_string(reader, token, &content);
	if (is_blob)
		bytes_append_base64(&base64, content.data, content.len);
	if (!bytes_failed(&content) && !bytes_failed(&base64))
		string = json_new_string(bytes_text(is_blob ? &base64 : &content));
	bytes_wipe(&content);
	bytes_wipe(&base64);
	return string;
}

static struct json *read_number(
    struct reader *reader, struct token *token, const struct api_shape *shape)
{
	const bool is_timestamp = token->kind == TOKEN_TAG;

	if (is_timestamp && !(shape->flags & API_TIME))
		return fail_with_null(reader, "this field must not have a tag");
	if ((shape->flags & API_TIME) &&
	    !(is_timestamp && token->argument == SMITHY_TAG_TIMESTAMP &&
		next_token(reader, token) && token->kind == TOKEN_NUMBER))
		return fail_with_null(
		    reader, "expected a timestamp, which is tag 1 followed by a number");
	if (!isfinite(token->number))
		return fail_with_null(reader, "this number is not finite");
	return json_new_number(token->number);
}

static bool read_member(
    struct reader *reader, struct token *key, const struct api_shape *parent, struct json *object)
{
	struct bytes name = BYTES_INIT;
	const struct api_shape *shape;
	struct token value;
	bool ok;

	if (key->kind != TOKEN_TEXT)
		return fail(reader, "the map key is not a text string");
	append_string(reader, key, &name);
	shape = api_member_shape(parent, bytes_text(&name));
	if (bytes_failed(&name) || !next_token(reader, &value))
		ok = false;
	else if (shape)
		ok = json_add_member(object, bytes_text(&name), read_value(reader, &value, shape));
	else
		ok = skip(reader, &value, 0);
	bytes_done(&name);
	return ok;
}

static bool check_keys(struct reader *reader, size_t start, const struct json *map)
{
	bool has_duplicates = false;

	if (!json_find_twins(map, &has_duplicates))
		return false;
	if (has_duplicates)
		reader->start = start;
	return !has_duplicates || fail(reader, "the map contains a duplicate key");
}

/*
 * Reads a CBOR array or map. If the API model expects a different type, skips the contents and
 * returns an empty container. input_check() reports the type error later.
 */
static struct json *read_container(
    struct reader *reader, struct token *token, const struct api_shape *shape)
{
	const bool is_map = token->kind == TOKEN_MAP;
	const size_t start = reader->start;
	struct json *container = is_map ? json_new_object() : json_new_array();
	bool ok = container != NULL;
	struct token child;

	if (json_type_of(container) != shape->type || (!is_map && !shape->elements))
		ok = ok && skip(reader, token, 0);
	else
		while (ok && next_child(reader, token, &child))
			ok = is_map ? read_member(reader, &child, shape, container)
				    : json_append(
					  container, read_value(reader, &child, shape->elements));
	if (ok && (!is_map || check_keys(reader, start, container)))
		return container;
	json_free(container);
	return NULL;
}

static struct json *read_value(
    struct reader *reader, struct token *token, const struct api_shape *shape)
{
	switch (token->kind) {
	case TOKEN_BOOL:
		return json_new_bool(token->argument != 0);
	case TOKEN_NUMBER:
	case TOKEN_TAG:
		return read_number(reader, token, shape);
	case TOKEN_BYTES:
	case TOKEN_TEXT:
		return read_string(reader, token, shape);
	case TOKEN_ARRAY:
	case TOKEN_MAP:
		return read_container(reader, token, shape);
	case TOKEN_NULL:
	case TOKEN_BREAK:
		break;
	}
	return json_new_null();
}
/* NOLINTEND(misc-no-recursion) */

static bool check_body(struct reader *reader)
{
	struct token token;

	if (!next_token(reader, &token) || !skip(reader, &token, 0))
		return false;
	reader->start = reader->end;
	return reader->end == reader->body->len ||
	       fail(reader, "the request body has extra data after the top-level item");
}

struct json *smithy_read(
    const struct bytes *body, const struct api_shape *shape, char *reason, size_t reason_size)
{
	struct reader reader = {.body = body};
	struct json *input = NULL;
	struct token token;

	if (body->len == 0) {
		input = json_new_object();
	} else if (check_body(&reader)) {
		reader = (struct reader){.body = body};
		if (next_token(&reader, &token))
			input = read_value(&reader, &token, shape);
	}
	if (!input)
		(void)snprintf(reason, reason_size, "Invalid CBOR at offset %zu: %s", reader.start,
		    reader.fault ? reader.fault : "out of memory");
	return input;
}
