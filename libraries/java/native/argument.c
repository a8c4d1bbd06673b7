/* This file reads the arguments of a call from Java. */
#include "libraries/java/native/call.h"

#include <string.h>

static void require(struct call *call, bool is_right)
{
	if (!is_right)
		call->request.failed = true;
}

uint64_t take_number(struct call *call)
{
	return bytes_read_u64(&call->request);
}

struct key_number take_blob(struct call *call)
{
	size_t len = 0;
	const unsigned char *data = bytes_read_blob(&call->request, &len);

	return (struct key_number){len > 0 ? (const void *)data : "", len};
}

const char *take_text(struct call *call)
{
	struct key_number blob = take_blob(call);

	require(call, strnlen(blob.data, blob.len) + 1 == blob.len);
	return call->request.failed ? "" : blob.data;
}

void take_list(struct call *call, struct list *list)
{
	uint64_t count = take_number(call);

	require(call, count <= LIST_MAX);
	for (list->count = 0; list->count < count && !call->request.failed; list->count++)
		list->words[list->count] = take_text(call);
}

unsigned take_word(struct call *call, const char *const *names, size_t count)
{
	const char *word = take_text(call);

	for (unsigned i = 0; i < count; i++) {
		if (names[i] && strcmp(names[i], word) == 0)
			return i;
	}
	require(call, false);
	return 0;
}

enum hash_function take_hash(struct call *call)
{
#define NAME(constant, number) [constant] = "SHA" number,
	static const char *const names[] = {EACH_HASH_FUNCTION(NAME)};
#undef NAME

	return TAKE_WORD(call, names);
}

enum key_type take_type(struct call *call)
{
	enum key_type type = KEY_AES;

	require(call, key_type_from_name(take_text(call), &type));
	return type;
}

enum key_class take_class(struct call *call)
{
	enum key_class class = KEY_CLASS_SECRET;

	require(call, key_class_from_name(take_text(call), &class));
	return class;
}

enum key_curve take_curve(struct call *call)
{
	enum key_curve curve = CURVE_NONE;
	const char *name = take_text(call);

	require(call, name[0] == '\0' || key_curve_from_name(name, &curve));
	return curve;
}

struct cipher_parameters take_cipher_parameters(struct call *call)
{
	enum hash_function hash = take_hash(call);
	struct key_number iv = take_blob(call);
	struct key_number aad = take_blob(call);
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
	 * An application can cause a malformed request only by passing a string that contains NUL.
	 */
	return error_raise(&call->err, ERR_USAGE,
	    "Invalid argument: names, labels and paths must not contain the character U+0000");
}

void give_text(struct call *call, const char *text)
{
	bytes_append_text_blob(call->answer, text);
}
