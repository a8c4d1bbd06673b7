/* Reads certificates and public keys in PEM or DER format, and writes them as PEM. */
#include "localhsm/x509-parts.h"

#include "base/error.h"
#include "crypto/crypto.h"
#include "crypto/private.h"
#include "crypto/x509/certificate.h"

#include <openssl/pem.h>
#include <string.h>

static bool append_der(const void *value, const ASN1_ITEM *item, struct bytes *out)
{
	unsigned char *der = NULL;
	int len = ASN1_item_i2d(value, &der, item);

	if (len > 0)
		bytes_append(out, der, (size_t)len);
	OPENSSL_free(der);
	return len > 0 && !bytes_failed(out);
}

static void read_common_name(const X509_NAME *subject, struct x509_parts *parts)
{
	int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1), len = 0;
	unsigned char *text = NULL;

	if (at >= 0)
		len = ASN1_STRING_to_UTF8(
		    &text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
	if (len > 0 && (size_t)len < sizeof(parts->common_name) && !memchr(text, '\0', (size_t)len))
		memcpy(parts->common_name, text, (size_t)len);
	OPENSSL_free(text);
}

static bool extract_parts(const X509 *certificate, struct x509_parts *parts)
{
	const X509_NAME *subject = X509_get_subject_name(certificate);
	unsigned char digest[EVP_MAX_MD_SIZE];
	unsigned len = 0;

	read_common_name(subject, parts);
	return append_der(certificate, ASN1_ITEM_rptr(X509), &parts->whole) &&
	       append_der(subject, ASN1_ITEM_rptr(X509_NAME), &parts->subject) &&
	       append_der(
		   X509_get_issuer_name(certificate), ASN1_ITEM_rptr(X509_NAME), &parts->issuer) &&
	       append_der(X509_get0_serialNumber(certificate), ASN1_ITEM_rptr(ASN1_INTEGER),
		   &parts->serial) &&
	       X509_digest(certificate, EVP_md5(), digest, &len) == 1 &&
	       OPENSSL_buf2hexstr_ex(
		   parts->fingerprint, sizeof(parts->fingerprint), NULL, digest, len, ':') == 1;
}

int x509_read(const void *data, size_t len, struct x509_parts *parts, struct error *err)
{
	const unsigned char *at = data;
	X509 *certificate = len > 0 ? d2i_X509(NULL, &at, (long)len) : NULL;
	struct bytes pem = BYTES_INIT;
	int rc = 0;

	*parts = (struct x509_parts){.common_name = ""};
	crypto_clear_errors();
	if (!certificate)
		rc = crypto_certificates_from_pem("FILE", data, len, &pem, err);
	if (!certificate && rc == 0)
		certificate = certificate_read(bytes_text(&pem));
	if (rc == 0 && (!certificate || !extract_parts(certificate, parts)))
		rc = crypto_fail(err, "could not read the certificate");
	X509_free(certificate);
	bytes_done(&pem);
	return rc;
}

void x509_parts_done(struct x509_parts *parts)
{
	bytes_done(&parts->whole);
	bytes_done(&parts->subject);
	bytes_done(&parts->issuer);
	bytes_done(&parts->serial);
}

int x509_read_public_key(
    const char *path, const void *data, size_t len, struct bytes *spki, struct error *err)
{
	const unsigned char *at = data;
	X509_PUBKEY *key = len > 0 ? d2i_X509_PUBKEY(NULL, &at, (long)len) : NULL;
	bool is_der = key && append_der(key, ASN1_ITEM_rptr(X509_PUBKEY), spki);

	X509_PUBKEY_free(key);
	crypto_clear_errors();
	return is_der ? 0 : crypto_public_from_pem(path, data, len, spki, err);
}

int x509_write_pem(const char *label, const struct bytes *der, struct bytes *pem, struct error *err)
{
	BIO *bio = BIO_new(BIO_s_mem());
	int rc = bio && PEM_write_bio(bio, label, "", der->data, (long)der->len) > 0
		     ? crypto_take_bio(bio, pem, err)
		     : crypto_fail(err, "could not write the data in PEM format");

	BIO_free(bio);
	return rc;
}
