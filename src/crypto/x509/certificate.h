/* Declares the certificate helpers that are private to src/crypto/x509. */
#ifndef LOCALHSM_CRYPTO_X509_CERTIFICATE_H
#define LOCALHSM_CRYPTO_X509_CERTIFICATE_H

#include "base/attributes.h"

#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <stdint.h>

struct bytes;
struct error;

/*
 * Sets 'err' to ERR_CERTIFICATE_INVALID, and returns the error code. The message is 'subject'
 * followed by 'rule', such as "The CA certificate" and "is not a PEM certificate". Also clears
 * OpenSSL's error queue.
 */
int certificate_invalid(struct error *err, const char *subject, const char *rule);

/* Parses the first certificate in a PEM string. Returns NULL if there is none. */
X509 *certificate_read(const char *pem);
/*
 * Parses all certificates in a PEM string. Returns NULL if there are none, or if any of them is
 * invalid.
 */
STACK_OF(X509) * certificate_read_chain(const char *pem);
/* Parses a certificate signing request in a PEM string. Returns NULL if there is none. */
X509_REQ *certificate_read_request(const char *pem);
/* Encodes a certificate as PEM, and appends it to 'pem'. */
MUST_CHECK int certificate_write(X509 *certificate, struct bytes *pem, struct error *err);

/*
 * Returns true if the certificate has CA:TRUE, or is a version 1 root certificate, which can't have
 * extensions.
 */
bool certificate_may_be_ca(X509 *certificate);

/*
 * Returns ERR_CERTIFICATE_INVALID if the certificate isn't valid at 'now', which is in seconds
 * since the Unix epoch.
 */
MUST_CHECK int certificate_check_time(
    const X509 *certificate, const char *subject, int64_t now, struct error *err);

struct certificate_check {
	unsigned long flags; /* a combination of OpenSSL's X509_V_FLAG constants */
	/* The verification time in seconds since the Unix epoch, or NULL for the current time. */
	const int64_t *now;
	int purpose; /* an X509_PURPOSE constant, or 0 for any purpose */
};
/*
 * Verifies a certificate against the 'trusted' certificates, with 'others' as intermediates.
 * Returns X509_V_OK or an OpenSSL error code. On failure, '*depth' is the position of the bad
 * certificate in the chain.
 */
int certificate_verify(X509 *certificate, STACK_OF(X509) * trusted, STACK_OF(X509) * others,
    const struct certificate_check *check, int *depth);

#endif
