/* This file reads the arguments of a call from Java. */
#include "libraries/java/native/call.h"

#include <string.h>

static void require(struct call *call, bool is_valid)
{
	if (!is_valid)
		call->request.failed = true;
}

uint64_t call_read_number(struct call *call)
{
	return bytes_read_u64(&call->request);
}

struct key_number call_read_blob(struct call *call)
{
	size_t len = 0;
	const unsigned char *data = bytes_read_blob(&call->request, &len);

	return (struct key_number){len > 0 ? (const void *)data : "", len};
}

const char *call_read_text(struct call *call)
{
	struct key_number blob = call_read_blob(call);

	require(call, strnlen(blob.data, blob.len) + 1 == blob.len);
	return call->request.failed ? "" : blob.data;
}

void call_read_list(struct call *call, struct list *list)
{
	uint64_t count = call_read_number(call);

	require(call, count <= LIST_MAX);
	for (list->count = 0; list->count < count && !call->request.failed; list->count++)
		list->strings[list->count] = call_read_text(call);
}

unsigned call_read_choice(struct call *call, const char *const *names, size_t count)
{
	const char *word = call_read_text(call);

	for (unsigned i = 0; i < count; i++) {
		if (names[i] && strcmp(names[i], word) == 0)
			return i;
	}
	require(call, false);
	return 0;
}

enum hash_function call_read_hash(struct call *call)
{
#define NAME(constant, number) [constant] = "SHA" number,
	static const char *const names[] = {EACH_HASH_FUNCTION(NAME)};
#undef NAME

	return CALL_READ_CHOICE(call, names);
}

enum key_type call_read_type(struct call *call)
{
	enum key_type type = KEY_AES;

	require(call, key_type_from_name(call_read_text(call), &type));
	return type;
}

enum key_class call_read_class(struct call *call)
{
	enum key_class class = KEY_CLASS_SECRET;

	require(call, key_class_from_name(call_read_text(call), &class));
	return class;
}

enum key_curve call_read_curve(struct call *call)
{
	enum key_curve curve = CURVE_NONE;
	const char *name = call_read_text(call);

	require(call, name[0] == '\0' || key_curve_from_name(name, &curve));
	return curve;
}

struct cipher_parameters call_read_cipher_parameters(struct call *call)
{
	enum hash_function hash = call_read_hash(call);
	struct key_number iv = call_read_blob(call);
	struct key_number aad = call_read_blob(call);
	struct cipher_parameters parameters = {.counter_bits = 8 * CIPHER_IV_MAX,
	    .tag_bits = WRAP_TAG_BITS_MAX,
	    .aad = aad.len > 0 ? aad.data : NULL,
	    .aad_len = aad.len,
	    .hash = hash,
	    .mgf = hash};

	require(call, iv.len <= sizeof(parameters.iv));
	if (!call->request.failed)
		memcpy(parameters.iv, iv.data, iv.len);
	return parameters;
}

int call_check(struct call *call)
{
	if (bytes_reader_at_end(&call->request))
		return 0;
	/*
	 * The request is malformed. Our own Java code builds every request, so the only possible
	 * cause is a NUL character in a string that the application passed.
	 */
	return error_raise(&call->err, ERR_USAGE,
	    "Invalid argument: names, labels, and paths must not contain the character U+0000");
}

void call_write_text(struct call *call, const char *text)
{
	bytes_append_text_blob(call->response, text);
}
