/* Keys and certificates out of the files that people bring, and which public keys are ours. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/keyfile/file.h"
#include "crypto/keyfile/text.h"
#include "crypto/private.h"
#include "crypto/x509/certificate.h"

#include <openssl/core_names.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdio.h>

#define REASON_MAX ADVICE_MAX

static bool refuse(char *reason, const char *text)
{
	snprintf(reason, REASON_MAX, "%s", text);
	return false;
}

/* Without the help of a library that knows the algorithm. */
static bool is_ml_dsa(const unsigned char *der, long len)
{
	X509_PUBKEY *spki = d2i_X509_PUBKEY(NULL, &der, len);
	ASN1_OBJECT *algorithm = NULL;
	bool found = spki && X509_PUBKEY_get0_param(&algorithm, NULL, NULL, NULL, spki) == 1 &&
		     crypto_ml_dsa_of_object(algorithm) != MLDSA_NONE;

	X509_PUBKEY_free(spki);
	return found;
}

/* Whether the key is one of ours. */
static bool check_key(EVP_PKEY *key, char *reason)
{
	int bits = EVP_PKEY_get_bits(key);

	if (EVP_PKEY_is_a(key, "RSA") && !crypto_is_rsa(key)) {
		if (bits >= RSA_BITS_MIN && bits <= RSA_BITS_MAX)
			return refuse(
			    reason, "the RSA key's public exponent is longer than 64 bits");
		crypto_explain_rsa_size(bits, reason, REASON_MAX);
		return false;
	}
	if (EVP_PKEY_is_a(key, "EC") && !crypto_is_ec(key))
		return refuse(reason,
		    crypto_curve_of(key) == CURVE_NONE
			? "the EC key uses an unsupported curve"
			: "the EC key uses explicit curve parameters instead of a named curve. "
			  "Convert it with 'openssl ec -pubin -param_enc named_curve'");
	if (!crypto_is_rsa(key) && !crypto_is_ec(key)) {
		snprintf(reason, REASON_MAX,
		    "the public key's type is %.40s, but must be RSA or EC",
		    EVP_PKEY_get0_type_name(key));
		return false;
	}
	return crypto_is_consistent(key, KEY_CLASS_PUBLIC) ||
	       refuse(reason, "the key is not valid");
}

/* The reason of a file that was refused, unless memory is to blame. */
static int refuse_file(const struct key_file *file, enum error_code code, struct error *err)
{
	if (crypto_ran_out_of_memory())
		return error_raise(err, ERR_MEMORY);
	if (code == ERR_PEM_INVALID)
		return error_raise(err, code, file->path, file->reason);
	return error_raise(err, code, file->reason);
}

/* Which the library may not know, so that it could not say what is wrong with it. */
static bool has_ml_dsa(const struct key_file *file)
{
	for (size_t i = 0; i < file->count; i++) {
		if (file->wrapping == WRAPPING_PEM && file->pieces[i].piece == PIECE_PUBLIC &&
		    is_ml_dsa(file->pieces[i].der.data, (long)file->pieces[i].der.len))
			return true;
	}
	return false;
}

int crypto_public_from_pem(
    const char *path, const void *pem, size_t pem_len, struct bytes *spki, struct error *err)
{
	struct key_file file;
	EVP_PKEY *key = NULL;
	int rc;

	key_file_read(&file, path, pem, pem_len);
	if (has_ml_dsa(&file))
		refuse(file.reason, "the file contains an ML-DSA key, which can't be imported");
	else
		key = key_file_public(&file);
	if (key && check_key(key, file.reason) && crypto_make_canonical(key))
		rc = crypto_store_public(key, spki, err);
	else
		rc = refuse_file(&file, ERR_PEM_INVALID, err);
	EVP_PKEY_free(key);
	key_file_done(&file);
	return rc;
}

bool crypto_is_der_certificate(const void *data, size_t len)
{
	struct key_file file;
	bool is_der;

	key_file_read(&file, "", data, len);
	is_der = file.wrapping == WRAPPING_DER && file.count > 0 &&
		 file.pieces[0].piece == PIECE_CERTIFICATE;
	crypto_clear_errors();
	key_file_done(&file);
	return is_der;
}

int crypto_certificates_from_pem(
    const char *path, const void *data, size_t len, struct bytes *pem, struct error *err)
{
	STACK_OF(X509) * chain;
	struct key_file file;
	int rc = 0;

	key_file_read(&file, path, data, len);
	chain = key_file_certificates(&file);
	if (!chain)
		rc = refuse_file(&file, ERR_CERTIFICATE_INVALID, err);
	for (int i = 0; rc == 0 && i < sk_X509_num(chain); i++)
		rc = certificate_write(sk_X509_value(chain, i), pem, err);
	crypto_clear_errors();
	sk_X509_pop_free(chain, X509_free);
	key_file_done(&file);
	return rc;
}

int crypto_check_private_pem(const char *path, const struct secret *pem, struct error *err)
{
	struct key_file file;
	EVP_PKEY *key;
	int rc = 0;

	key_file_read(&file, path, pem->data, pem->len);
	key = key_file_private(&file);
	if (!key)
		rc = refuse_file(&file, ERR_CERTIFICATE_INVALID, err);
	crypto_clear_errors();
	EVP_PKEY_free(key);
	key_file_done(&file);
	return rc;
}

/* A "fake PEM" has the reference in place of the secret number, which is never this small. */
static uint64_t reference_in(const EVP_PKEY *key, enum key_type type)
{
	const char *name = type == KEY_RSA ? OSSL_PKEY_PARAM_RSA_D : OSSL_PKEY_PARAM_PRIV_KEY;
	uint64_t reference = 0;
	BIGNUM *number = NULL;

	if (EVP_PKEY_get_bn_param(key, name, &number) != 1 ||
	    BN_bn2nativepad(number, (unsigned char *)&reference, sizeof(reference)) < 0)
		reference = 0;
	BN_clear_free(number);
	return reference;
}

static int encode_key(EVP_PKEY *key, enum key_class class, struct pem_key *found,
    struct secret *der, struct error *err)
{
	struct bytes spki = BYTES_INIT;
	int rc;

	found->type = EVP_PKEY_is_a(key, "RSA")   ? KEY_RSA
		      : EVP_PKEY_is_a(key, "DSA") ? KEY_DSA
						  : KEY_EC;
	found->reference = class == KEY_CLASS_PRIVATE ? reference_in(key, found->type) : 0;
	found->is_supported = crypto_is_rsa(key) || crypto_is_dsa(key) || crypto_is_ec(key);
	if (found->reference != 0)
		return 0;
	if (!found->is_supported)
		return crypto_check_rsa_minimum(key, ERR_KEY_SIZE, err);
	if (class == KEY_CLASS_PRIVATE)
		return crypto_store_private(key, der, err);
	rc = crypto_make_canonical(key) ? crypto_store_public(key, &spki, err)
					: crypto_fail(err, "could not encode the public key");
	if (rc == 0 && secret_set(der, spki.data, spki.len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	bytes_done(&spki);
	return rc;
}

int crypto_key_from_pem(const char *path, const struct secret *pem, enum key_class class,
    struct pem_key *found, struct secret *der, struct error *err)
{
	struct key_file file;
	EVP_PKEY *key;
	int rc;

	key_file_read(&file, path, pem->data, pem->len);
	/* A public transcript shows that importPrivateKey accepts the output of 'openssl pkcs12'. */
	if (class == KEY_CLASS_PRIVATE)
		file.is_plain = key_text_is_plain(pem->data, pem->len, true);
	key = class == KEY_CLASS_PRIVATE ? key_file_private(&file) : key_file_public(&file);
	rc = key ? encode_key(key, class, found, der, err)
		 : refuse_file(&file, ERR_PEM_INVALID, err);
	if (rc == ERR_PEM_INVALID && class == KEY_CLASS_PRIVATE)
		error_advise(err, "The file must contain one unencrypted private key.");
	if (rc == ERR_PEM_INVALID && file.count > 0 && file.pieces[0].piece == PIECE_ENCRYPTED)
		rc = error_classify(err, rc, CAUSE_ENCRYPTED_KEY, 0);
	crypto_clear_errors();
	EVP_PKEY_free(key);
	key_file_done(&file);
	return rc;
}

int crypto_public_to_pem(const void *spki, size_t len, struct bytes *pem, struct error *err)
{
	return crypto_append_pem(PEM_STRING_PUBLIC, spki, len, pem, err);
}
