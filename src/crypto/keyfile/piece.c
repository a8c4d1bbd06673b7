/* Identifies the items in a key file by their first ASN.1 elements or their magic strings. */
#include "crypto/keyfile/piece.h"

#include "base/attributes.h"

#include <limits.h>
#include <openssl/asn1.h>
#include <openssl/x509.h>
#include <string.h>

#define CHILDREN_MAX 10 /* an RSA private key has nine elements and an optional tenth */
#define PKCS12_VERSION 3

/* The ASN.1 tags of the elements in a SEQUENCE. */
struct children {
	int tags[CHILDREN_MAX];
	size_t count;
	/* The value of the first element if it is a one-byte INTEGER, or -1 otherwise. */
	int version;
};

/*
 * Reads an ASN.1 element's tag and length. Returns false if the header is invalid or the length
 * exceeds the data.
 */
static bool open_element(const unsigned char **at, const unsigned char *end, int *tag, long *len)
{
	int class = 0;
	int flags = ASN1_get_object(at, len, tag, &class, (long)(end - *at));

	/*
	 * Flag 0x80 means an error. Flag 0x01 means an indefinite length, which DER doesn't allow.
	 */
	if ((flags & 0x81) != 0)
		return false;
	if (class != V_ASN1_UNIVERSAL)
		*tag = -1;
	return true;
}

static bool read_children(const unsigned char *data, size_t len, struct children *children)
{
	const unsigned char *at = data, *end = data + len;
	long size = 0;
	int tag = 0;

	*children = (struct children){.version = -1};
	if (len > INT_MAX || !open_element(&at, end, &tag, &size) || tag != V_ASN1_SEQUENCE ||
	    size != end - at)
		return false;
	while (at < end && children->count < CHILDREN_MAX) {
		if (!open_element(&at, end, &tag, &size))
			return false;
		if (children->count == 0 && tag == V_ASN1_INTEGER && size == 1)
			children->version = *at;
		children->tags[children->count++] = tag;
		at += size;
	}
	return true;
}

static bool starts_with_tags(const struct children *children, int first, int second)
{
	return children->count >= 2 && children->tags[0] == first && children->tags[1] == second;
}

static bool all_integers(const struct children *children)
{
	for (size_t i = 0; i < children->count; i++) {
		if (children->tags[i] != V_ASN1_INTEGER)
			return false;
	}
	return children->count > 0;
}

/*
 * Certificates, certificate requests, and CRLs have the same outer structure, so try to parse the
 * data as each of them.
 */
static enum piece piece_of_signed(const unsigned char *data, size_t len)
{
	const unsigned char *at = data;
	X509 *certificate = d2i_X509(NULL, &at, (long)len);
	X509_REQ *request;

	X509_free(certificate);
	if (certificate)
		return PIECE_CERTIFICATE;
	at = data;
	request = d2i_X509_REQ(NULL, &at, (long)len);
	X509_REQ_free(request);
	if (request)
		return PIECE_REQUEST;
	at = data;
	X509_CRL *revocations = d2i_X509_CRL(NULL, &at, (long)len);

	X509_CRL_free(revocations);
	return revocations ? PIECE_CRL : PIECE_UNKNOWN;
}

static bool contains(const void *data, size_t len, const char *word)
{
	return data && memmem(data, len, word, strlen(word)) != NULL;
}

/*
 * Detects a legacy PKCS #12 file by searching for the OIDs of its RC2 and RC4 algorithms (RFC 7292,
 * appendix C).
 */
static enum piece piece_of_pkcs12(const unsigned char *data, size_t len)
{
	static const char *const old[] = {
	    "\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x01\x01",
	    "\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x01\x02",
	    "\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x01\x05",
	    "\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x01\x06",
	};

	for (size_t i = 0; i < ARRAY_LENGTH(old); i++) {
		if (contains(data, len, old[i]))
			return PIECE_PKCS12_LEGACY;
	}
	return PIECE_PKCS12;
}

/* Identifies PKCS #7 or PKCS #12 data in indefinite-length BER, which some programs write. */
static enum piece piece_of_ber(const unsigned char *data)
{
	return data[2] == V_ASN1_INTEGER  ? PIECE_PKCS12
	       : data[2] == V_ASN1_OBJECT ? PIECE_PKCS7
					  : PIECE_UNKNOWN;
}

enum piece piece_of_der(const unsigned char *data, size_t len)
{
	struct children children;

	if (len > 2 && data[0] == 0x30 && data[1] == 0x80)
		return piece_of_ber(data);
	if (!read_children(data, len, &children)) {
		/*
		 * The data isn't exactly one DER structure, but it may still be a certificate.
		 * 'openssl x509 -trustout' writes extra data after the certificate.
		 */
		return len > 0 && len <= INT_MAX && data[0] == 0x30 ? piece_of_signed(data, len)
								    : PIECE_UNKNOWN;
	}
	if (all_integers(&children))
		return children.count == 2 ? PIECE_PUBLIC_RSA : PIECE_PRIVATE;
	if (starts_with_tags(&children, V_ASN1_INTEGER, V_ASN1_SEQUENCE))
		return children.version == PKCS12_VERSION ? piece_of_pkcs12(data, len)
							  : PIECE_PRIVATE;
	if (starts_with_tags(&children, V_ASN1_INTEGER, V_ASN1_OCTET_STRING))
		return PIECE_PRIVATE;
	if (starts_with_tags(&children, V_ASN1_SEQUENCE, V_ASN1_BIT_STRING))
		return PIECE_PUBLIC;
	if (starts_with_tags(&children, V_ASN1_SEQUENCE, V_ASN1_OCTET_STRING))
		return PIECE_ENCRYPTED;
	if (starts_with_tags(&children, V_ASN1_SEQUENCE, V_ASN1_SEQUENCE))
		return piece_of_signed(data, len);
	if (children.count > 0 && children.tags[0] == V_ASN1_OBJECT)
		return PIECE_PKCS7;
	return PIECE_UNKNOWN;
}

bool piece_is_truncated_der(const unsigned char *data, size_t len)
{
	/*
	 * Treat the data as DER only if it starts with a SEQUENCE tag and a long-form length. Text
	 * files don't start with those two bytes.
	 */
	size_t bytes = len > 1 && data[0] == 0x30 && data[1] > 0x80 ? data[1] & 0x7fU : 0;
	size_t size = 0;

	if (bytes == 0 || bytes > 4)
		return false;
	for (size_t i = 0; i < bytes && 2 + i < len; i++)
		size = size << 8 | data[2 + i];
	return len < 2 + bytes || size > len - 2 - bytes;
}

static bool ends_with(const char *text, const char *end)
{
	size_t len = strlen(text), end_len = strlen(end);

	return len >= end_len && strcmp(text + len - end_len, end) == 0;
}

enum piece piece_of_label(const char *label, const unsigned char *data, size_t len)
{
	if (ends_with(label, " PARAMETERS"))
		return PIECE_PARAMETERS;
	if (strncmp(label, "PGP ", 4) == 0)
		return PIECE_PGP;
	if (strcmp(label, "OPENSSH PRIVATE KEY") == 0)
		return contains(data, len, "ssh-ed25519") ? PIECE_SSH_PRIVATE_ED25519
							  : PIECE_SSH_PRIVATE;
	return PIECE_UNKNOWN;
}

/* The magic numbers of binary file formats. */
static const struct {
	const char *start;
	size_t len;
	enum piece piece;
} starts[] = {
    {"\xfe\xed\xfe\xed", 4, PIECE_KEYSTORE},
    {"\xce\xce\xce\xce", 4, PIECE_KEYSTORE},
    {"\x1f\x8b", 2, PIECE_GZIP},
    {"PK\x03\x04", 4, PIECE_ZIP},
};

/*
 * The base64 encoding of "-----BEGIN ". The last base64 digit is omitted, because it depends on the
 * text that follows.
 */
#define BEGIN_IN_BASE64 "LS0tLS1CRUdJTi"

static const struct {
	const char *word;
	enum piece piece;
} words[] = {
    {"ssh-ed25519 ", PIECE_SSH_ED25519},
    {"ssh-", PIECE_SSH_PUBLIC},
    {"ecdsa-sha2-", PIECE_SSH_PUBLIC},
    {"---- BEGIN SSH2 PUBLIC KEY", PIECE_SSH2_PUBLIC},
    {"PuTTY-User-Key-File-", PIECE_PUTTY},
    {"<!DOCTYPE html", PIECE_HTML},
    {"<html", PIECE_HTML},
    {"<", PIECE_XML},
    {BEGIN_IN_BASE64, PIECE_PEM_BASE64},
};

/*
 * Returns true if the data starts with a binary PGP public key or secret key packet (RFC 9580,
 * section 4.2.2).
 */
static bool is_pgp(const unsigned char *data, size_t len)
{
	/* The version byte follows the packet's length field, which is one or two bytes long. */
	size_t version = len > 3 && (data[0] == 0x98 || data[0] == 0x94)   ? 2
			 : len > 3 && (data[0] == 0x99 || data[0] == 0x95) ? 3
									   : 0;

	return version > 0 && data[version] >= 3 && data[version] <= 6;
}

static enum piece piece_of_json(const char *text)
{
	if (strstr(text, "\"kty\""))
		return PIECE_JWK;
	return strstr(text, "\"PublicKey\"") ? PIECE_KMS : PIECE_UNKNOWN;
}

enum piece piece_of_file(const unsigned char *data, size_t len, const char *text)
{
	for (size_t i = 0; i < ARRAY_LENGTH(starts); i++) {
		if (len >= starts[i].len && memcmp(data, starts[i].start, starts[i].len) == 0)
			return starts[i].piece;
	}
	if (is_pgp(data, len))
		return PIECE_PGP;
	text += strspn(text, " \t\n");
	if (!*text)
		return PIECE_EMPTY;
	for (size_t i = 0; i < ARRAY_LENGTH(words); i++) {
		if (strncasecmp(text, words[i].word, strlen(words[i].word)) == 0)
			return words[i].piece;
	}
	if (strstr(text, BEGIN_IN_BASE64))
		return PIECE_EMBEDDED_PEM_BASE64;
	return *text == '{' ? piece_of_json(text) : PIECE_UNKNOWN;
}
