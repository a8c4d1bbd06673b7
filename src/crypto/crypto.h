/*
 * Cryptography: the only code that knows OpenSSL. Plain algorithms over bytes; no rule of an HSM
 * stands here.
 *
 * Material of a key: symmetric keys raw; private keys as DER PrivateKeyInfo (PKCS#8, RFC 5208), EC
 * with the public point inside (RFC 5915), Ed25519 as in RFC 8410, ML-DSA as the library writes it
 * (RFC 9881); public keys as DER SubjectPublicKeyInfo (RFC 5280).
 * All calls return 0 or an enum error_code with err filled (err is never NULL).
 */
#ifndef LOCALHSM_CRYPTO_CRYPTO_H
#define LOCALHSM_CRYPTO_CRYPTO_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "localhsm/cipher.h"
#include "localhsm/derive.h"
#include "localhsm/key-numbers.h"
#include "localhsm/key-sdk3.h"
#include "localhsm/key.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct error;
struct ports;

/* crypto.c: chance, MACs, password verifiers, sealing */

MUST_CHECK int crypto_random(void *data, size_t len, struct error *err);

#define CRYPTO_SHA256_LEN 32
MUST_CHECK int crypto_sha256(
    const void *data, size_t len, unsigned char digest[CRYPTO_SHA256_LEN], struct error *err);
/* The same of data that comes in pieces: begins as zeros, and ends with crypto_digest_done. */
struct crypto_digest {
	void *context;
};
MUST_CHECK int crypto_digest_add(
    struct crypto_digest *digest, const void *data, size_t len, struct error *err);
MUST_CHECK int crypto_digest_get(
    struct crypto_digest *digest, unsigned char sha256[CRYPTO_SHA256_LEN], struct error *err);
void crypto_digest_done(struct crypto_digest *digest);
/* HMAC-SHA-256 (RFC 2104) under a 32-byte key. */
MUST_CHECK int crypto_mac(const unsigned char key[32], const void *data, size_t len,
    unsigned char mac[32], struct error *err);
/* The same for one key and many data: kept begins as zeros, and ends with crypto_mac_done. */
struct crypto_kept_mac {
	void *context;
};
MUST_CHECK int crypto_mac_kept(struct crypto_kept_mac *kept, const unsigned char key[32],
    const void *data, size_t len, unsigned char mac[32], struct error *err);
void crypto_mac_done(struct crypto_kept_mac *kept);
/* scrypt (RFC 7914) with r=8, p=1. cost is N, a power of two. */
MUST_CHECK int crypto_password_verifier(const struct secret *password, const unsigned char salt[16],
    uint64_t cost, unsigned char verifier[32], struct error *err);

/*
 * AES-256-GCM (SP 800-38D) under a 32-byte key with a fresh random 96-bit IV: appends IV ‖
 * ciphertext ‖ 128-bit tag. Opening fails with ERR_ESTATE_ALTERED when key, text or associated data
 * differ.
 */
#define CRYPTO_SEAL_OVERHEAD 28
MUST_CHECK int crypto_seal(const unsigned char key[32], const void *associated,
    size_t associated_len, const void *plain, size_t plain_len, struct bytes *sealed,
    struct error *err);
MUST_CHECK int crypto_open(const unsigned char key[32], const void *associated,
    size_t associated_len, const void *sealed, size_t sealed_len, struct secret *plain,
    struct error *err);

/* generate.c, key.c, check.c: key material */

/*
 * On success, replaces material and appends the public half of a pair to spki. RSA needs 2048 to 4096
 * bits and an odd exponent of 3 or more. DSA gets new domain parameters of DSA_BITS (FIPS 186-4).
 * ERR_CRYPTO for an invalid spec; ERR_LIBRARY for ML-DSA below OpenSSL 3.5.
 */
MUST_CHECK int crypto_generate(
    const struct key_spec *spec, struct secret *material, struct bytes *spki, struct error *err);

/* many.c: a key to generate, and the result. */
struct crypto_job {
	struct key_spec spec;
	struct secret material;
	struct bytes public_material; /* empty for a secret key */
	char *refusal;                /* why this key cannot be made; NULL: it was made */
	bool is_stand_in; /* nobody will use the key, so an RSA key need not work */
};
/*
 * Generates all keys, on all processors, and reports progress to the port. The results belong to the caller, also on failure.
 * ERR_MEMORY, ERR_INTERRUPTED.
 */
MUST_CHECK int crypto_generate_many(
    struct crypto_job *jobs, size_t count, const struct ports *ports, struct error *err);

/* Appends the SubjectPublicKeyInfo of a private key. ERR_CRYPTO for what is none. */
MUST_CHECK int crypto_public_of_private(
    const struct secret *private_material, struct bytes *public_material, struct error *err);

/*
 * Checks that material is a well-formed secret or private key of the type and class (for unwrapped
 * data): symmetric lengths (AES 16/24/32, 3DES 24, generic secret 1..800), a PKCS#8 RSA key
 * (2048..4096 bits, two primes) or EC key on a supported curve, Ed25519 among them, that is
 * consistent with itself. PKCS#8 may be of version 2 (RFC 5958); a public key in it must belong to
 * the private one. Private keys are rewritten in place to the canonical encoding above.
 * ERR_UNWRAP_FAILED, or ERR_KEY_SIZE for an intact RSA key that is too short.
 */
MUST_CHECK int crypto_check_material(
    enum key_type type, enum key_class class, struct secret *material, struct error *err);

/* public.c: what is printed of keys */

/* Public parts of a SubjectPublicKeyInfo or a private key, and what a key object prints of it. */
struct crypto_public_info {
	enum key_type type;
	enum key_curve curve; /* EC */
	/*
	 * EC: DER OCTET STRING of the uncompressed X9.62 point; Ed25519: of the 32 bytes of
	 * RFC 8032.
	 */
	struct bytes ec_point;
	struct bytes public_exponent; /* RSA: big endian, no leading zero byte (010001) */
	struct bytes modulus;         /* RSA: big endian, no leading zero byte */
	uint32_t modulus_bits;
	enum mldsa_algorithm mldsa_algorithm;
	/*
	 * RSA: 2 × modulus bytes; EC: of the uncompressed point; Ed25519: 32; ML-DSA: FIPS 204,
	 * table 2.
	 */
	uint32_t length_bytes;
};
MUST_CHECK int crypto_public_info(
    const void *spki, size_t len, struct crypto_public_info *info, struct error *err);
void crypto_public_info_done(struct crypto_public_info *info);

/* key-length-bytes of a private key: of its PKCS#8; ML-DSA: FIPS 204, table 2. */
MUST_CHECK int crypto_private_length(
    const struct secret *material, uint32_t *length_bytes, struct error *err);
/* Key check value: AES, 3DES: ECB of a zero block; others: SHA-1 of the SPKI; first 3 bytes. */
MUST_CHECK int crypto_check_value_symmetric(
    enum key_type type, const struct secret *material, unsigned char value[3], struct error *err);
MUST_CHECK int crypto_check_value_public(
    const void *spki, size_t len, unsigned char value[3], struct error *err);

/*
 * keyfile/pem.c: files as people bring them (keyfile/file.h). They may be labelled as something else, in
 * another encoding, indented, and have text and other blocks beside what is wanted. What is refused
 * is named, with a command that helps; path is for that alone.
 */

/*
 * The one public key of a PEM file, an SPKI or PKCS#1, to SPKI; points become uncompressed.
 * ERR_PEM_INVALID, naming path and what the file is instead.
 */
MUST_CHECK int crypto_public_from_pem(
    const char *path, const void *pem, size_t pem_len, struct bytes *spki, struct error *err);
bool crypto_is_der_certificate(const void *data, size_t len);
/*
 * Appends the certificates of a file, in its order and without anything else. What other functions
 * take as a certificate is this. ERR_CERTIFICATE_INVALID with a sentence about "it", the file.
 */
MUST_CHECK int crypto_certificates_from_pem(
    const char *path, const void *data, size_t len, struct bytes *pem, struct error *err);
/* Whether a file holds one private key, not encrypted. ERR_CERTIFICATE_INVALID in the same way. */
MUST_CHECK int crypto_check_private_pem(
    const char *path, const struct secret *pem, struct error *err);
struct pem_key {
	enum key_type type;
	uint64_t reference; /* of a "fake PEM" file; 0 for a real key */
	bool is_supported;  /* RSA, DSA or EC, of a size or on a curve that HSMs have */
};
/* der gets the material of a real key that is supported. ERR_PEM_INVALID. */
MUST_CHECK int crypto_key_from_pem(const char *path, const struct secret *pem, enum key_class class,
    struct pem_key *found, struct secret *der, struct error *err);
MUST_CHECK int crypto_public_to_pem(
    const void *spki, size_t len, struct bytes *pem, struct error *err);
/* The same for a private key, PKCS#8 in and out, not encrypted. */
MUST_CHECK int crypto_private_to_pem(
    const struct secret *key, struct secret *pem, struct error *err);

/*
 * Key wrapping. Unwrapping fails in one way, ERR_UNWRAP_FAILED, whatever is wrong with the data:
 * whoever sends altered data learns nothing of what was wrong. wrapped and payload are filled on
 * success only. AES keys are raw.
 */

/* wrap/aes.c */

/*
 * AES-GCM (SP 800-38D) with a fresh random IV, which is an output of wrapping, and a tag of
 * WRAP_TAG_BITS_MIN to WRAP_TAG_BITS_MAX bits in steps of 8: ciphertext ‖ tag. aad may be NULL when
 * aad_len is 0.
 */
MUST_CHECK int crypto_wrap_aes_gcm(const struct secret *key, unsigned tag_bits, const void *aad,
    size_t aad_len, const struct secret *payload, unsigned char iv[WRAP_IV_LEN],
    struct bytes *wrapped, struct error *err);
MUST_CHECK int crypto_unwrap_aes_gcm(const struct secret *key, unsigned tag_bits, const void *aad,
    size_t aad_len, const unsigned char iv[WRAP_IV_LEN], const void *wrapped, size_t wrapped_len,
    struct secret *payload, struct error *err);
/* RFC 3394, SP 800-38F KW. iv: 8 bytes, or NULL for A6A6A6A6A6A6A6A6. ERR_WRAP_LENGTH. */
MUST_CHECK int crypto_wrap_aes_kw(const struct secret *key, const unsigned char *iv,
    const struct secret *payload, struct bytes *wrapped, struct error *err);
MUST_CHECK int crypto_unwrap_aes_kw(const struct secret *key, const unsigned char *iv,
    const void *wrapped, size_t wrapped_len, struct secret *payload, struct error *err);
/* The same of the payload, of 8 bytes or more, and 1 to 8 bytes of PKCS#5 padding. ERR_WRAP_SHORT.
 */
MUST_CHECK int crypto_wrap_aes_pkcs5(const struct secret *key, const unsigned char *iv,
    const struct secret *payload, struct bytes *wrapped, struct error *err);
MUST_CHECK int crypto_unwrap_aes_pkcs5(const struct secret *key, const unsigned char *iv,
    const void *wrapped, size_t wrapped_len, struct secret *payload, struct error *err);
/* One of these two, as wrapping says. ERR_KEY_SIZE. */
MUST_CHECK int crypto_wrap_data(const struct secret *key, const struct data_wrapping *wrapping,
    const struct secret *in, struct secret *out, struct error *err);

/* AES key wrap with padding: RFC 5649, SP 800-38F KWP. */
MUST_CHECK int crypto_wrap_aes_kwp(const struct secret *key, const struct secret *payload,
    struct bytes *wrapped, struct error *err);
MUST_CHECK int crypto_unwrap_aes_kwp(const struct secret *key, const void *wrapped,
    size_t wrapped_len, struct secret *payload, struct error *err);

/* wrap/rsa.c */

/* Largest payload of one OAEP block: k − 2·hLen − 2 (RFC 8017, 7.1.1). */
size_t crypto_oaep_limit(uint32_t modulus_bits, enum hash_function hash);

/* RSAES-OAEP, MGF1, empty label. ERR_WRAP_TOO_LARGE; ERR_UNWRAP_FAILED for anything that is wrong.
 */
MUST_CHECK int crypto_wrap_rsa_oaep(const void *spki, size_t spki_len, enum hash_function hash,
    enum hash_function mgf, const struct secret *payload, struct bytes *wrapped, struct error *err);
MUST_CHECK int crypto_unwrap_rsa_oaep(const struct secret *private_material,
    enum hash_function hash, enum hash_function mgf, const void *wrapped, size_t wrapped_len,
    struct secret *payload, struct error *err);

/* RSAES-PKCS1-v1_5 (RFC 8017, 7.2): a failure to decrypt is told, not hidden. ERR_WRAP_TOO_LARGE.
 */
MUST_CHECK int crypto_wrap_rsa_pkcs(const void *spki, size_t spki_len, const struct secret *payload,
    struct bytes *wrapped, struct error *err);
MUST_CHECK int crypto_unwrap_rsa_pkcs(const struct secret *private_material, const void *wrapped,
    size_t wrapped_len, struct secret *payload, struct error *err);

/*
 * CKM_RSA_AES_KEY_WRAP (PKCS#11 v2.40, 2.1.21): OAEP of a fresh AES key of 128, 192 or 256 bits ‖ KWP of
 * the payload.
 */
MUST_CHECK int crypto_wrap_rsa_aes(const void *spki, size_t spki_len, enum hash_function hash,
    enum hash_function mgf, unsigned aes_bits, const struct secret *payload, struct bytes *wrapped,
    struct error *err);
MUST_CHECK int crypto_unwrap_rsa_aes(const struct secret *private_material, enum hash_function hash,
    enum hash_function mgf, const void *wrapped, size_t wrapped_len, struct secret *payload,
    struct error *err);

/* crypto-sign.c, sign/data.c: signatures */

/*
 * ERR_LIBRARY when the OpenSSL that is linked cannot do it: ML-DSA needs 3.5, ed25519ph 3.2 (of a
 * digest: 3.4). Then whether data is what the parameters say it is: ERR_DATA_LENGTH,
 * ERR_DIGEST_INFO. Both calls below look at this, too.
 */
MUST_CHECK int crypto_check_sign_data(
    const struct sign_parameters *parameters, const void *data, size_t len, struct error *err);
/* Appends the signature. The key must be of the mechanism's type. ERR_SALT_LENGTH. */
MUST_CHECK int crypto_sign(const struct sign_parameters *parameters,
    const struct secret *private_material, const void *data, size_t len, struct bytes *signature,
    struct error *err);
/* sign/ecdsa.c: signatures of ECDSA in DER, as all but HSMs have them. ERR_SIGNATURE for what is none. */
MUST_CHECK int crypto_ecdsa_to_der(
    const void *halves, size_t len, struct bytes *der, struct error *err);
/* width: bytes of the order of the curve */
MUST_CHECK int crypto_ecdsa_from_der(
    const void *der, size_t len, size_t width, struct bytes *halves, struct error *err);
/*
 * use.c: the same in two steps, see use.h. The key must be of the mechanism's type:
 * ERR_CRYPTO, ERR_SALT_LENGTH.
 */
struct key_use;
MUST_CHECK int crypto_use_private(const struct sign_parameters *parameters,
    const struct secret *material, struct key_use **use, struct error *err);
MUST_CHECK int crypto_use_public(const struct sign_parameters *parameters, const void *spki,
    size_t len, struct key_use **use, struct error *err);
/*
 * The same for cipher.h, from what a key object has: a secret key has no spki, and a public key no
 * material. ERR_CRYPTO.
 */
MUST_CHECK int crypto_use_cipher(enum cipher_mechanism mechanism, enum key_purpose purpose,
    const struct secret *material, const struct bytes *spki, struct key_use **use,
    struct error *err);
/* derive.c: length bytes from the material of a key. ERR_DERIVE. */
MUST_CHECK int crypto_derive(const struct secret *material,
    const struct derive_parameters *parameters, size_t length, struct secret *out,
    struct error *err);
/*
 * numbers.c: a key from its numbers. material: of secret and private keys; spki: of pairs. Both are the
 * caller's, also on failure. ERR_KEY_NUMBERS.
 */
MUST_CHECK int crypto_key_of_numbers(enum key_type type, enum key_class class,
    const struct key_numbers *numbers, struct secret *material, struct bytes *spki,
    struct error *err);
/*
 * A key for the certificates that localhsm makes up, with the exponent 65537. It is made several
 * times as fast as by crypto_generate, whose primes meet the further conditions of FIPS 186.
 */
MUST_CHECK int crypto_generate_plain_rsa(int bits, struct secret *material, struct error *err);
/* Gives each byte of a 3DES key odd parity. */
void crypto_set_des_parity(struct secret *material);
/* Wipes the private keys that signing and unwrapping have left opened. */
void crypto_close_keys(void);
/* ERR_SIGNATURE for whatever is wrong with the signature, its length among that. */
MUST_CHECK int crypto_verify(const struct sign_parameters *parameters, const void *spki,
    size_t spki_len, const void *data, size_t len, const void *signature, size_t signature_len,
    struct error *err);
/*
 * The same of the SHA-256 digest of a message by RSASSA-PKCS1-v1_5 (RFC 8017, 8.2), for a key that
 * need be none of an HSM's. ERR_SIGNATURE.
 */
MUST_CHECK int crypto_verify_sha256(const void *spki, size_t spki_len,
    const unsigned char digest[CRYPTO_SHA256_LEN], const void *signature, size_t signature_len,
    struct error *err);
/* Security strength in bits (SP 800-57 part 1, table 3). */
unsigned crypto_hash_strength(enum hash_function hash);

/* keyfile/reference.c: files that stand for a private key */

/*
 * "Fake PEM": what software takes for a private key (PKCS#1 or SEC 1), with the true public half
 * and the reference of the key where the secret numbers would be. RSA and EC, but not Ed25519.
 */
MUST_CHECK int crypto_reference_pem(
    const void *spki, size_t len, uint64_t reference, struct bytes *pem, struct error *err);
/* A PEM block of CloudHSM's own with the reference and the SubjectPublicKeyInfo. */
MUST_CHECK int crypto_cloudhsm_reference_pem(
    const void *spki, size_t len, uint64_t reference, struct bytes *pem, struct error *err);

/* x509/issue.c: certificates (RFC 5280). All texts are PEM. */

/* A key pair for certificates: RSA-2048, as PKCS#8 DER. */
MUST_CHECK int crypto_certificate_key(struct secret *private_material, struct error *err);
struct csr_subject {
	const char *organization, *unit, *common_name;
};
/* Creates a certificate signing request. Its subject also has C=US, ST=CA, and L=SanJose. */
MUST_CHECK int crypto_csr(const struct secret *private_material, const struct csr_subject *subject,
    struct bytes *csr, struct error *err);
/* A self-signed root CA (BasicConstraints CA:TRUE), valid for days from now (seconds since 1970).
 */
MUST_CHECK int crypto_root_ca(const struct secret *private_material, const char *common_name,
    int64_t now, unsigned days, struct bytes *certificate, struct error *err);
/* Whether the text is one certificate with only that common name, exactly as crypto_root_ca writes. */
bool crypto_is_root_ca(const char *pem, const char *common_name);
/* Signs a CSR with a CA; ERR_CERTIFICATE_INVALID when the CSR's own signature does not verify. */
MUST_CHECK int crypto_sign_csr(const char *csr, const char *ca_certificate,
    const struct secret *ca_key, int64_t now, unsigned days, struct bytes *certificate,
    struct error *err);
/*
 * The rules of InitializeCluster: signed certificate is for the key of the CSR, verifies under the
 * anchor, and the anchor is self-signed (or a chain of at most 4 certificates up to a self-signed
 * root), BasicConstraints CA where v3, RSA 2048..4096 or EC P-256/384/521, SHA-2 signatures, both
 * valid at now. ERR_CERTIFICATE_INVALID with a sentence that says which rule failed.
 */
MUST_CHECK int crypto_check_cluster_certificate(const char *csr, const char *signed_certificate,
    const char *trust_anchor, int64_t now, struct error *err);
/*
 * What the client does at connect: does certificate verify under one of the certificates in anchor?
 * ERR_CERTIFICATE_INVALID with OpenSSL's number, depth and sentence: "20 at depth 0: unable to …".
 * If now is NULL, the dates are not checked. A copy of the certificate itself in anchor is ignored,
 * unless it is self-signed.
 */
MUST_CHECK int crypto_verify_certificate(
    const char *certificate, const char *anchor, const int64_t *now, struct error *err);
/* True if the PEM text in certificates contains the given certificate. */
bool crypto_certificate_is_among(const char *certificate, const char *certificates);

/* When the first of the certificates expires, in seconds since 1970. 0 if they cannot be read. */
int64_t crypto_certificate_expiry(const char *pem);

/* x509/mtls.c: certificates of clients, and what HSMs trust them by */

/*
 * The rules of a trust anchor: PEM of a self-signed root, or of a chain in order up to one, each
 * certificate a CA's, valid at now, with a key of EC P-256, P-384 or P-521 or of RSA 2048, 3072 or
 * 4096. Appends the same certificates, and nothing else, to normal. ERR_CERTIFICATE_INVALID with
 * the rule.
 */
MUST_CHECK int crypto_check_trust_anchor(
    const char *pem, int64_t now, struct bytes *normal, struct error *err);
/*
 * Whether the private key in a file's contents, not encrypted, is that of the first certificate of
 * chain. ERR_CERTIFICATE_INVALID, with a sentence about "it", the key's file, which path names.
 */
MUST_CHECK int crypto_check_client_key(
    const char *chain, const char *path, const struct secret *key, struct error *err);
/*
 * What an HSM does in a handshake: does the first certificate of chain verify as a TLS client's
 * (RFC 5280, 6), by the others, up to a root among anchors, at now? NULL: at any time.
 * ERR_CERTIFICATE_INVALID.
 */
MUST_CHECK int crypto_verify_client(
    const char *chain, const char *anchors, const int64_t *now, struct error *err);

#endif
