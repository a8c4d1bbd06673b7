/* Takes X.509 certificates apart, for those who store them. */
#ifndef LOCALHSM_X509_PARTS_H
#define LOCALHSM_X509_PARTS_H

#include "base/attributes.h"
#include "base/bytes.h"

struct error;

#define X509_FINGERPRINT_SIZE 48

struct x509_parts {
	struct bytes whole, subject, issuer, serial; /* DER */
	char common_name[257];                       /* "" if it has none */
	char fingerprint[X509_FINGERPRINT_SIZE];     /* MD5, as Luna shows it: "0A:1B:…" */
};
/*
 * Reads the first certificate of PEM, or DER. Always call x509_parts_done afterwards.
 * ERR_CERTIFICATE_INVALID.
 */
MUST_CHECK int x509_read(const void *data, size_t len, struct x509_parts *parts, struct error *err);
void x509_parts_done(struct x509_parts *parts);

/* Appends the SubjectPublicKeyInfo of a file of PEM or DER. Errors say what the file is instead. */
MUST_CHECK int x509_read_public_key(
    const char *path, const void *data, size_t len, struct bytes *spki, struct error *err);
/* Appends DER as PEM with a label such as "CERTIFICATE". */
MUST_CHECK int x509_write_pem(
    const char *label, const struct bytes *der, struct bytes *pem, struct error *err);

#endif
