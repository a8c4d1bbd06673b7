/* Encodes responses in CBOR, using only definite-length items. */
#include "server/smithy.h"

#include "base/bytes.h"
#include "json/json-typed.h"
#include "json/json.h"

#include <cbor.h>
#include <string.h>

/* Maximum size of a CBOR item's head, which is one initial byte and a 64-bit argument. */
#define HEAD_MAX 9

static void put_head(struct bytes *out, size_t (*encode)(size_t, unsigned char *, size_t), size_t n)
{
	unsigned char head[HEAD_MAX];

	bytes_append(out, head, encode(n, head, sizeof(head)));
}

static void put_text(struct bytes *out, const char *text)
{
	const size_t len = strlen(text);

	put_head(out, cbor_encode_string_start, len);
	bytes_append(out, text, len);
}

static void put_blob(struct bytes *out, const char *base64)
{
	const size_t digits = strcspn(base64, "=");

	put_head(out, cbor_encode_bytestring_start, digits * 3 / 4);
	if (!bytes_from_base64(out, base64, digits + strlen(base64 + digits)))
		out->failed = true;
}

static void put_scalar(struct bytes *out, const struct json *value)
{
	unsigned char head[HEAD_MAX];
	uint64_t whole;
	size_t len;

	if (json_is_timestamp(value))
		bytes_append(out, head, cbor_encode_tag(SMITHY_TAG_TIMESTAMP, head, sizeof(head)));
	if (json_type_of(value) == JSON_NULL)
		len = cbor_encode_null(head, sizeof(head));
	else if (json_type_of(value) == JSON_BOOL)
		len = cbor_encode_bool(json_bool(value), head, sizeof(head));
	else if (!json_is_timestamp(value) && json_uint(value, &whole))
		len = cbor_encode_uint(whole, head, sizeof(head));
	else
		len = cbor_encode_double(json_number(value), head, sizeof(head));
	bytes_append(out, head, len);
}

/* NOLINTNEXTLINE(misc-no-recursion): a tree has at most 32 levels */
void smithy_write(const struct json *value, struct bytes *out)
{
	const enum json_type type = json_type_of(value);

	if (json_is_blob(value)) {
		put_blob(out, json_string(value));
	} else if (type == JSON_STRING) {
		put_text(out, json_string(value));
	} else if (type != JSON_OBJECT && type != JSON_ARRAY) {
		put_scalar(out, value);
	} else {
		put_head(out, type == JSON_OBJECT ? cbor_encode_map_start : cbor_encode_array_start,
		    json_count(value));
		for (const struct json *at = json_first(value); at; at = json_next(at)) {
			if (type == JSON_OBJECT)
				put_text(out, json_name(at));
			smithy_write(at, out);
		}
	}
}
