/* What a piece of a key file is, told by its content: labels and names of files are often wrong. */
#ifndef LOCALHSM_CRYPTO_KEYFILE_PIECE_H
#define LOCALHSM_CRYPTO_KEYFILE_PIECE_H

#include <stdbool.h>
#include <stddef.h>

enum piece {
	PIECE_UNKNOWN,
	/* DER, in PEM or alone */
	PIECE_PUBLIC,     /* SubjectPublicKeyInfo (RFC 5280) */
	PIECE_PUBLIC_RSA, /* PKCS#1: the two numbers alone */
	PIECE_PRIVATE,    /* PKCS#8, PKCS#1, SEC 1 or DSA */
	PIECE_ENCRYPTED,  /* PKCS#8, encrypted; or any with the header that says so */
	PIECE_CERTIFICATE,
	PIECE_REQUEST,
	PIECE_CRL,
	PIECE_PARAMETERS, /* of EC, DH or DSA: no key */
	PIECE_PKCS7,
	PIECE_PKCS12,
	PIECE_PKCS12_LEGACY, /* with RC2 or RC4, which OpenSSL reads when it is told to */
	/* Formats of their own */
	PIECE_SSH_PUBLIC,
	PIECE_SSH_ED25519,
	PIECE_SSH2_PUBLIC, /* RFC 4716 */
	PIECE_SSH_PRIVATE,
	PIECE_SSH_PRIVATE_ED25519,
	PIECE_PUTTY,
	PIECE_KMS, /* JSON of AWS CLI with a PublicKey, as for keys that are to be imported to KMS
		    */
	PIECE_PGP,
	PIECE_KEYSTORE, /* Java's */
	PIECE_JWK,
	/* Those that a command can turn into DER by putting a head before their numbers. */
	PIECE_JWK_RSA_2048,
	PIECE_JWK_RSA_3072,
	PIECE_JWK_RSA_4096,
	PIECE_JWK_P256,
	PIECE_JWK_P384,
	PIECE_XML,
	PIECE_HTML,
	PIECE_GZIP,
	PIECE_ZIP,
	PIECE_PEM_BASE64,          /* the whole text, with its lines BEGIN and END */
	PIECE_EMBEDDED_PEM_BASE64, /* the same within other text, as Kubernetes keeps it */
	PIECE_EMPTY,
};
#define N_PIECES (PIECE_EMPTY + 1)

/* Of one DER element that fills data; PIECE_UNKNOWN for what is none of the above. */
enum piece piece_of_der(const unsigned char *data, size_t len);
/* Whether data begins as one SEQUENCE that is longer than data. */
bool piece_is_truncated_der(const unsigned char *data, size_t len);
/* Of a PEM block that is not DER, or is not to be looked into: by its label. */
enum piece piece_of_label(const char *label, const unsigned char *data, size_t len);
/* Of a file without PEM blocks: by how it begins, raw and as text. */
enum piece piece_of_file(const unsigned char *data, size_t len, const char *text);

#endif
