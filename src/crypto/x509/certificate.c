/* Reads, writes, and verifies X.509 certificates. */
#include "crypto/x509/certificate.h"

#include "base/error.h"
#include "crypto/crypto.h"
#include "crypto/private.h"

#include <limits.h>
#include <openssl/pem.h>
#include <string.h>
#include <time.h>

int certificate_invalid(struct error *err, const char *subject, const char *rule)
{
	crypto_clear_errors();
	return error_raisef(err, ERR_CERTIFICATE_INVALID, "%s %s", subject, rule);
}

static BIO *open_text(const char *text)
{
	size_t len = strlen(text);

	crypto_start();
	return len <= INT_MAX ? BIO_new_mem_buf(text, (int)len) : NULL;
}

X509 *certificate_read(const char *pem)
{
	BIO *bio = open_text(pem);
	X509 *certificate = bio ? PEM_read_bio_X509(bio, NULL, NULL, NULL) : NULL;

	BIO_free(bio);
	return certificate;
}

STACK_OF(X509) * certificate_read_chain(const char *pem)
{
	STACK_OF(X509) *chain = sk_X509_new_null();
	BIO *bio = open_text(pem);
	X509 *certificate;
	bool ok = chain && bio;

	while (ok && (certificate = PEM_read_bio_X509(bio, NULL, NULL, NULL)) != NULL) {
		ok = sk_X509_push(chain, certificate) > 0;
		if (!ok)
			X509_free(certificate);
	}
	/* OpenSSL reports the normal end of the input as PEM_R_NO_START_LINE. */
	ok = ok && crypto_last_error_reason() == PEM_R_NO_START_LINE && sk_X509_num(chain) > 0;
	crypto_clear_errors();
	BIO_free(bio);
	if (ok)
		return chain;
	sk_X509_pop_free(chain, X509_free);
	return NULL;
}

X509_REQ *certificate_read_request(const char *pem)
{
	BIO *bio = open_text(pem);
	X509_REQ *request = bio ? PEM_read_bio_X509_REQ(bio, NULL, NULL, NULL) : NULL;

	BIO_free(bio);
	return request;
}

int certificate_write(X509 *certificate, struct bytes *pem, struct error *err)
{
	BIO *bio = BIO_new(BIO_s_mem());
	int rc;

	if (bio && PEM_write_bio_X509(bio, certificate) == 1)
		rc = crypto_take_bio(bio, pem, err);
	else
		rc = crypto_fail(err, "could not write the certificate");
	BIO_free(bio);
	return rc;
}

bool certificate_may_be_ca(X509 *certificate)
{
	/*
	 * X509_check_ca() returns 3 for a version 1 root certificate, which has no basicConstraints
	 * extension.
	 */
	return X509_check_ca(certificate) == 3 ||
	       (X509_get_extension_flags(certificate) & EXFLAG_CA) != 0;
}

int certificate_check_time(
    const X509 *certificate, const char *subject, int64_t now, struct error *err)
{
	time_t at = (time_t)now;
	int end = ASN1_TIME_cmp_time_t(X509_get0_notAfter(certificate), at);

	if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(certificate), at) == 1)
		return certificate_invalid(err, subject, "is not valid yet");
	if (end == -1 || end == 0)
		return certificate_invalid(err, subject, "has expired");
	return 0;
}

int64_t crypto_certificate_expiry(const char *pem)
{
	STACK_OF(X509) *chain = certificate_read_chain(pem);
	int64_t first = 0;

	for (int i = 0; i < sk_X509_num(chain); i++) {
		struct tm end;

		if (ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(chain, i)), &end) == 1 &&
		    (i == 0 || timegm(&end) < first))
			first = timegm(&end);
	}
	sk_X509_pop_free(chain, X509_free);
	return first;
}

int certificate_verify(X509 *certificate, STACK_OF(X509) * trusted, STACK_OF(X509) * others,
    const struct certificate_check *check, int *depth)
{
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *context = X509_STORE_CTX_new();
	int number = X509_V_ERR_OUT_OF_MEM;

	*depth = 0;
	if (!store || !context || X509_STORE_CTX_init(context, store, certificate, others) != 1)
		goto out;
	X509_STORE_CTX_set0_trusted_stack(context, trusted);
	X509_STORE_CTX_set_flags(context, check->flags);
	if (check->now)
		X509_STORE_CTX_set_time(context, 0, (time_t)*check->now);
	if (check->purpose && X509_STORE_CTX_set_purpose(context, check->purpose) != 1)
		goto out;
	if (X509_verify_cert(context) == 1) {
		number = X509_V_OK;
	} else {
		number = X509_STORE_CTX_get_error(context);
		*depth = X509_STORE_CTX_get_error_depth(context);
	}
out:
	crypto_clear_errors();
	X509_STORE_CTX_free(context);
	X509_STORE_free(store);
	return number;
}
