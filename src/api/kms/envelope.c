/* Writes and parses the subset of CMS EncryptedData (RFC 5652) that KMS ciphertext blobs use. */
#include "api/kms/envelope.h"

#include <string.h>

#define TAG_SEQUENCE 0x30
#define TAG_EXPLICIT 0xa0
#define TAG_CONTENT 0x80
#define PREFIX_MAX 96

static const unsigned char encrypted_data[] = {
    0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x07, 0x06};
static const unsigned char version[] = {0x02, 0x01, 0x00};
/*
 * DER encoding of the id-data content type and the aes256-GCM algorithm identifier, up to the IV.
 */
static const unsigned char before_iv[] = {0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01,
    0x07, 0x01, 0x30, 0x1e, 0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x01, 0x2e, 0x30,
    0x11, 0x04, 0x0c};
static const unsigned char tag_length[] = {0x02, 0x01, 0x10};

/*
 * The DER header that precedes the content. It is built from back to front, because each element's
 * length must be known before its tag and length are written.
 */
struct prefix {
	unsigned char buffer[PREFIX_MAX];
	size_t len, content_len;
	size_t iv_from_end;
};

static const unsigned char *start_of(const struct prefix *prefix)
{
	return prefix->buffer + PREFIX_MAX - prefix->len;
}

static void prepend(struct prefix *prefix, const unsigned char *data, size_t len)
{
	prefix->len += len;
	memcpy(prefix->buffer + PREFIX_MAX - prefix->len, data, len);
}

/*
 * Prepends a DER tag and length to 'prefix'. The length covers the bytes already in 'prefix' and
 * the content that will follow them.
 */
static void wrap_in_element(struct prefix *prefix, unsigned char tag)
{
	size_t len = prefix->len + prefix->content_len;
	unsigned char high = (unsigned char)(len >> 8), low = (unsigned char)len;

	if (len > 0xff)
		prepend(prefix, (const unsigned char[]){tag, 0x82, high, low}, 4);
	else if (len > 0x7f)
		prepend(prefix, (const unsigned char[]){tag, 0x81, low}, 3);
	else
		prepend(prefix, (const unsigned char[]){tag, low}, 2);
}

static void make_prefix(
    struct prefix *prefix, const unsigned char iv[WRAP_IV_LEN], size_t content_len)
{
	*prefix = (struct prefix){.content_len = content_len};
	wrap_in_element(prefix, TAG_CONTENT);
	prepend(prefix, tag_length, sizeof(tag_length));
	prepend(prefix, iv, WRAP_IV_LEN);
	prefix->iv_from_end = prefix->len;
	prepend(prefix, before_iv, sizeof(before_iv));
	wrap_in_element(prefix, TAG_SEQUENCE);
	prepend(prefix, version, sizeof(version));
	wrap_in_element(prefix, TAG_SEQUENCE);
	wrap_in_element(prefix, TAG_EXPLICIT);
	prepend(prefix, encrypted_data, sizeof(encrypted_data));
	wrap_in_element(prefix, TAG_SEQUENCE);
}

static const unsigned char zero_iv[WRAP_IV_LEN];

size_t envelope_len(size_t content_len)
{
	struct prefix prefix;

	make_prefix(&prefix, zero_iv, content_len);
	return prefix.len + content_len;
}

void envelope_begin(struct bytes *out, const unsigned char iv[WRAP_IV_LEN], size_t content_len)
{
	struct prefix prefix;

	make_prefix(&prefix, iv, content_len);
	bytes_append(out, start_of(&prefix), prefix.len);
}

bool envelope_read(const unsigned char *data, size_t len, struct envelope *envelope)
{
	size_t content_len = len > PREFIX_MAX ? len - PREFIX_MAX : 0;
	struct prefix prefix;

	/*
	 * The DER header's size depends on the content length, so search for the content length
	 * that makes the whole envelope 'len' bytes long.
	 */
	while (envelope_len(content_len) < len)
		content_len++;
	make_prefix(&prefix, zero_iv, content_len);
	if (prefix.len + content_len != len)
		return false;
	*envelope = (struct envelope){
	    data + prefix.len - prefix.iv_from_end, data + prefix.len, content_len};
	make_prefix(&prefix, envelope->iv, content_len);
	return memcmp(data, start_of(&prefix), prefix.len) == 0;
}
