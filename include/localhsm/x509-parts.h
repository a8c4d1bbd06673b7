/* Parses X.509 certificates and extracts their fields. */
#ifndef LOCALHSM_X509_PARTS_H
#define LOCALHSM_X509_PARTS_H

#include "base/attributes.h"
#include "base/bytes.h"

struct error;

#define X509_FINGERPRINT_SIZE 48

struct x509_parts {
	struct bytes whole, subject, issuer, serial; /* all DER-encoded */
	char common_name[257]; /* The subject's common name, or "" if it has none. */
	/* The MD5 fingerprint in the format that Luna tools print, such as "0A:1B:...". */
	char fingerprint[X509_FINGERPRINT_SIZE];
};
/*
 * Parses a DER certificate, or the first certificate in PEM data. Returns ERR_CERTIFICATE_INVALID
 * if there is none. Always call x509_parts_done() afterward, even on failure.
 */
MUST_CHECK int x509_read(const void *data, size_t len, struct x509_parts *parts, struct error *err);
void x509_parts_done(struct x509_parts *parts);

/*
 * Parses a public key in PEM or DER format, and appends its SubjectPublicKeyInfo to 'spki'. If the
 * data isn't a public key, the error message says what it is instead. 'path' is the file name to
 * show in that message.
 */
MUST_CHECK int x509_read_public_key(
    const char *path, const void *data, size_t len, struct bytes *spki, struct error *err);
/* Encodes DER data as a PEM block with a label such as "CERTIFICATE", and appends it to 'pem'. */
MUST_CHECK int x509_write_pem(
    const char *label, const struct bytes *der, struct bytes *pem, struct error *err);

#endif
