/* Makes certificates: the cluster's request, a lab's own CA, and what that CA signs. */
#include "crypto/crypto.h"

#include "base/bytes.h"
#include "base/error.h"
#include "crypto/private.h"
#include "crypto/x509/certificate.h"

#include <limits.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <time.h>

#define CERTIFICATE_KEY_BITS 2048
#define SERIAL_LEN 16

int crypto_certificate_key(struct secret *private_material, struct error *err)
{
	return crypto_generate_plain_rsa(CERTIFICATE_KEY_BITS, private_material, err);
}

static bool add_name(X509_NAME *name, const char *field, const char *value)
{
	return X509_NAME_add_entry_by_txt(
		   name, field, MBSTRING_UTF8, (const unsigned char *)value, -1, -1, 0) == 1;
}

static bool fill_request(X509_REQ *request, EVP_PKEY *key, const struct csr_subject *subject)
{
	X509_NAME *name = X509_NAME_new();
	bool ok =
	    name && add_name(name, "C", "US") && add_name(name, "ST", "CA") &&
	    add_name(name, "O", subject->organization) && add_name(name, "OU", subject->unit) &&
	    add_name(name, "L", "SanJose") && add_name(name, "CN", subject->common_name) &&
	    X509_REQ_set_version(request, X509_REQ_VERSION_1) == 1 &&
	    X509_REQ_set_subject_name(request, name) == 1 &&
	    X509_REQ_set_pubkey(request, key) == 1 && X509_REQ_sign(request, key, EVP_sha256()) > 0;

	X509_NAME_free(name);
	return ok;
}

int crypto_csr(const struct secret *private_material, const struct csr_subject *subject,
    struct bytes *csr, struct error *err)
{
	EVP_PKEY *key = crypto_load_private(private_material);
	X509_REQ *request = X509_REQ_new();
	BIO *bio = BIO_new(BIO_s_mem());
	int rc;

	if (key && request && bio && fill_request(request, key, subject) &&
	    PEM_write_bio_X509_REQ(bio, request) == 1)
		rc = crypto_take_bio(bio, csr, err);
	else
		rc = crypto_fail(err, "could not create the certificate signing request");
	BIO_free(bio);
	X509_REQ_free(request);
	EVP_PKEY_free(key);
	return rc;
}

static bool set_serial(X509 *certificate)
{
	unsigned char serial[SERIAL_LEN];
	struct error ignored = ERROR_INIT;
	BIGNUM *number;
	bool ok;

	if (crypto_random(serial, sizeof(serial), &ignored) != 0)
		return false;
	/* Positive, and of full length (RFC 5280, 4.1.2.2). */
	serial[0] = (unsigned char)((serial[0] & 0x3f) | 0x40);
	number = BN_bin2bn(serial, sizeof(serial), NULL);
	ok = number && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate));
	BN_free(number);
	return ok;
}

static bool set_validity(X509 *certificate, int64_t now, unsigned days)
{
	time_t start = (time_t)now;

	return days <= INT_MAX &&
	       X509_time_adj_ex(X509_getm_notBefore(certificate), 0, 0, &start) &&
	       X509_time_adj_ex(X509_getm_notAfter(certificate), (int)days, 0, &start);
}

static bool add_extension(X509 *certificate, X509 *issuer, int nid, const char *value)
{
	X509_EXTENSION *extension;
	X509V3_CTX context;
	bool ok;

	X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
	X509V3_set_ctx_nodb(&context);
	extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
	ok = extension && X509_add_ext(certificate, extension, -1) == 1;
	X509_EXTENSION_free(extension);
	return ok;
}

/* Gives a certificate the same subject and issuer. */
static bool name_root(X509 *certificate, const char *common_name)
{
	X509_NAME *name = X509_NAME_new();
	bool ok = name && add_name(name, "CN", common_name) &&
		  X509_set_subject_name(certificate, name) == 1 &&
		  X509_set_issuer_name(certificate, name) == 1;

	X509_NAME_free(name);
	return ok;
}

static bool sign_root(
    X509 *certificate, EVP_PKEY *key, const char *common_name, int64_t now, unsigned days)
{
	return X509_set_version(certificate, X509_VERSION_3) == 1 && set_serial(certificate) &&
	       set_validity(certificate, now, days) && name_root(certificate, common_name) &&
	       X509_set_pubkey(certificate, key) == 1 &&
	       add_extension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE") &&
	       add_extension(
		   certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign") &&
	       add_extension(certificate, certificate, NID_subject_key_identifier, "hash") &&
	       X509_sign(certificate, key, EVP_sha256()) > 0;
}

int crypto_root_ca(const struct secret *private_material, const char *common_name, int64_t now,
    unsigned days, struct bytes *certificate, struct error *err)
{
	EVP_PKEY *key = crypto_load_private(private_material);
	X509 *root = X509_new();
	int rc;

	if (key && root && sign_root(root, key, common_name, now, days))
		rc = certificate_write(root, certificate, err);
	else
		rc = crypto_fail(err, "could not create the CA certificate");
	X509_free(root);
	EVP_PKEY_free(key);
	return rc;
}

bool crypto_is_root_ca(const char *pem, const char *common_name)
{
	X509 *certificate = certificate_read(pem);
	X509_NAME *name = X509_NAME_new();
	struct error ignored = ERROR_INIT;
	struct bytes written = BYTES_INIT;
	bool is_same = certificate && name && add_name(name, "CN", common_name) &&
		       X509_NAME_cmp(name, X509_get_subject_name(certificate)) == 0 &&
		       certificate_write(certificate, &written, &ignored) == 0 &&
		       strcmp(pem, bytes_text(&written)) == 0;

	bytes_done(&written);
	X509_NAME_free(name);
	X509_free(certificate);
	return is_same;
}

static bool sign_leaf(
    X509 *certificate, X509_REQ *request, X509 *ca, EVP_PKEY *ca_key, int64_t now, unsigned days)
{
	return X509_set_version(certificate, X509_VERSION_3) == 1 && set_serial(certificate) &&
	       set_validity(certificate, now, days) &&
	       X509_set_subject_name(certificate, X509_REQ_get_subject_name(request)) == 1 &&
	       X509_set_issuer_name(certificate, X509_get_subject_name(ca)) == 1 &&
	       X509_set_pubkey(certificate, X509_REQ_get0_pubkey(request)) == 1 &&
	       add_extension(certificate, ca, NID_basic_constraints, "critical,CA:FALSE") &&
	       add_extension(certificate, ca, NID_subject_key_identifier, "hash") &&
	       add_extension(certificate, ca, NID_authority_key_identifier, "keyid") &&
	       X509_sign(certificate, ca_key, EVP_sha256()) > 0;
}

int crypto_sign_csr(const char *csr, const char *ca_certificate, const struct secret *ca_key,
    int64_t now, unsigned days, struct bytes *certificate, struct error *err)
{
	X509_REQ *request = certificate_read_request(csr);
	X509 *ca = certificate_read(ca_certificate);
	EVP_PKEY *key = crypto_load_private(ca_key);
	X509 *leaf = X509_new();
	int rc;

	if (!request)
		rc = certificate_invalid(err, "The CSR", "is not a PEM certificate request");
	else if (X509_REQ_verify(request, X509_REQ_get0_pubkey(request)) != 1)
		rc = certificate_invalid(err, "The CSR", "is not signed by its own key");
	else if (!ca)
		rc = certificate_invalid(err, "The CA certificate", "is not a PEM certificate");
	else if (!key || X509_check_private_key(ca, key) != 1)
		rc = certificate_invalid(err, "The CA certificate",
		    "doesn't match the CA's private key");
	else if (!leaf || !sign_leaf(leaf, request, ca, key, now, days))
		rc = crypto_fail(err, "could not sign the certificate");
	else
		rc = certificate_write(leaf, certificate, err);
	X509_free(leaf);
	EVP_PKEY_free(key);
	X509_free(ca);
	X509_REQ_free(request);
	return rc;
}
