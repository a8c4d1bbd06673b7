/*
 * This file decodes the key reference files that 'cloudhsm-cli key generate-file' writes. Their
 * formats are described in src/crypto/keyfile/reference.c. If the input is not a key reference
 * file, our decoders return success without producing a key, so that OpenSSL tries the next
 * decoder. See provider-decoder(7).
 */
#include "libraries/openssl/provider.h"

#include "localhsm/crypto-context.h"

#include <openssl/asn1t.h>
#include <openssl/core_object.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>

struct decoder {
	OSSL_LIB_CTX *streams;
	/*
	 * The key type to decode. The PEM decoder accepts all key types, and sets this field to
	 * KINDS.
	 */
	enum kind kind;
};

static void *new_decoder(void *provider, enum kind kind)
{
	struct decoder *decoder = malloc(sizeof(*decoder));

	if (decoder)
		*decoder = (struct decoder){provider, kind};
	return decoder;
}

static void *new_pem_decoder(void *provider)
{
	return new_decoder(provider, KINDS);
}

/*
 * Decodes a PEM block that contains a reference to an HSM key. Like OpenSSL's own decoder, this
 * function reads only one block, so that any certificates that follow can still be read.
 */
static int decode_pem(void *data, OSSL_CORE_BIO *in, int selection UNUSED, OSSL_CALLBACK *callback,
    void *context, OSSL_PASSPHRASE_CALLBACK *passphrase_callback UNUSED,
    void *passphrase_context UNUSED)
{
	const struct decoder *decoder = data;
	BIO *stream = BIO_new_from_core_bio(decoder->streams, in);
	char *label = NULL, *header = NULL;
	unsigned char *der = NULL;
	long len = 0;
	void *before = crypto_context_enter();
	bool is_ours = stream && PEM_read_bio(stream, &label, &header, &der, &len) &&
		       strcmp(label, KEY_REFERENCE_LABEL) == 0;
	int type = OSSL_OBJECT_PKEY, ok;
	const OSSL_PARAM params[] = {
	    OSSL_PARAM_int(OSSL_OBJECT_PARAM_TYPE, &type),
	    OSSL_PARAM_octet_string(OSSL_OBJECT_PARAM_DATA, der, (size_t)len),
	    OSSL_PARAM_END,
	};

	crypto_context_leave(before);
	BIO_free(stream);
	ok = !is_ours || callback(params, context);
	OPENSSL_free(label);
	OPENSSL_free(header);
	OPENSSL_clear_free(der, (size_t)len);
	return ok;
}

const OSSL_DISPATCH pem_decoder[] = {
    FUNCTION(DECODER_NEWCTX, new_pem_decoder),
    FUNCTION(DECODER_FREECTX, free),
    FUNCTION(DECODER_DECODE, decode_pem),
    {0},
};

static bool read_number(const unsigned char **at, const unsigned char *end, uint64_t *number)
{
	ASN1_INTEGER *integer = d2i_ASN1_INTEGER(NULL, at, end - *at);
	bool ok = integer && ASN1_INTEGER_get_uint64(number, integer);

	ASN1_INTEGER_free(integer);
	return ok;
}

/*
 * Decodes a DER-encoded reference to an HSM key. Returns NULL for any other input. To rule out
 * certificates quickly, we first check that the input is a SEQUENCE that starts with a version
 * number, as all private key formats do.
 */
static struct provided_key *read_key(enum kind kind, const unsigned char *der, long len)
{
	const unsigned char *at = der, *end = der + len;
	struct provided_key *key = NULL;
	uint64_t version = 0, number = 0;
	EVP_PKEY *source = NULL;
	bool has_number;
	long content_len;
	int tag, class;

	if (ASN1_get_object(&at, &content_len, &tag, &class, len) != V_ASN1_CONSTRUCTED ||
	    !read_number(&at, end, &version))
		return NULL;
	has_number = version == KEY_REFERENCE_VERSION && read_number(&at, end, &number);
	if (has_number)
		source = d2i_PUBKEY_ex(NULL, &at, end - at, software.library, NULL);
	else if (kind == KIND_RSA || kind == KIND_EC)
		source = d2i_PrivateKey_ex(kind == KIND_RSA ? EVP_PKEY_RSA : EVP_PKEY_EC, NULL,
		    &der, len, software.library, NULL);
	if (source && EVP_PKEY_is_a(source, kind_names[kind]))
		key = provided_key_from(kind, source, has_number ? &number : NULL);
	EVP_PKEY_free(source);
	return key;
}

static struct provided_key *read_stream(const struct decoder *decoder, OSSL_CORE_BIO *in)
{
	void *before = crypto_context_enter();
	BIO *stream = BIO_new_from_core_bio(decoder->streams, in);
	ASN1_STRING *der =
	    stream ? ASN1_item_d2i_bio(ASN1_ITEM_rptr(ASN1_SEQUENCE), stream, NULL) : NULL;
	struct provided_key *key =
	    der ? read_key(decoder->kind, ASN1_STRING_get0_data(der), ASN1_STRING_length(der))
		: NULL;

	ASN1_STRING_clear_free(der);
	BIO_free(stream);
	crypto_context_leave(before);
	return key;
}

static int does_selection(void *provider UNUSED, int selection)
{
	return selection == 0 || (selection & OSSL_KEYMGMT_SELECT_PRIVATE_KEY);
}

static int decode_der(void *data, OSSL_CORE_BIO *in, int selection, OSSL_CALLBACK *callback,
    void *context, OSSL_PASSPHRASE_CALLBACK *passphrase_callback UNUSED,
    void *passphrase_context UNUSED)
{
	const struct decoder *decoder = data;
	struct provided_key *key =
	    does_selection(NULL, selection) ? read_stream(decoder, in) : NULL;
	struct decoded decoded = {&key};
	char name[16];
	size_t name_len = OPENSSL_strlcpy(name, kind_names[decoder->kind], sizeof(name));
	int type = OSSL_OBJECT_PKEY;
	const OSSL_PARAM params[] = {
	    OSSL_PARAM_int(OSSL_OBJECT_PARAM_TYPE, &type),
	    OSSL_PARAM_utf8_string(OSSL_OBJECT_PARAM_DATA_TYPE, name, name_len),
	    OSSL_PARAM_octet_string(OSSL_OBJECT_PARAM_REFERENCE, &decoded, sizeof(decoded)),
	    OSSL_PARAM_END,
	};
	int ok = !key || callback(params, context);

	provided_key_free(key);
	return ok;
}

/*
 * Always fails, because no other provider can use an HSM key. This function must exist, because
 * OpenSSL calls it without checking for NULL.
 */
static int reject_export(void *decoder UNUSED, const void *key UNUSED, size_t size UNUSED,
    OSSL_CALLBACK *callback UNUSED, void *context UNUSED)
{
	return 0;
}

#define FUNCTIONS_OF(kind, ...)                                                                    \
	static void *new_##kind(void *provider)                                                    \
	{                                                                                          \
		return new_decoder(provider, kind);                                                \
	}                                                                                          \
	static const OSSL_DISPATCH functions_##kind[] = {                                          \
	    FUNCTION(DECODER_NEWCTX, new_##kind),                                                  \
	    FUNCTION(DECODER_FREECTX, free),                                                       \
	    FUNCTION(DECODER_DOES_SELECTION, does_selection),                                      \
	    FUNCTION(DECODER_DECODE, decode_der),                                                  \
	    FUNCTION(DECODER_EXPORT_OBJECT, reject_export),                                        \
	    {0},                                                                                   \
	};
EACH_KIND(FUNCTIONS_OF)

const OSSL_DISPATCH *const der_decoders[KINDS] = {EACH_KIND(TABLE_OF)};
