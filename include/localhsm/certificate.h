/*
 * Stores certificate objects in a cluster for applications. Certificates are public, so no login is
 * required to access them.
 */
#ifndef LOCALHSM_CERTIFICATE_H
#define LOCALHSM_CERTIFICATE_H

#include "base/attributes.h"
#include "base/bytes.h"

#include <stddef.h>
#include <stdint.h>

struct connection;
struct error;

#define CERTIFICATES_MAX 60 /* maximum number of certificates in a cluster */

struct certificate {
	uint32_t reference;      /* ID within the cluster, starting at 1 */
	struct bytes attributes; /* opaque data, serialized by the client library */
};
void certificates_free(struct certificate *certificates, size_t count); /* accepts NULL */

/* The type of a certificate operation, for rate limiting. */
enum certificate_call { CERTIFICATE_READ, CERTIFICATE_WRITE };
/*
 * Counts one call against the cluster's rate limit, which all clients share. Returns
 * ERR_CERTIFICATE_RATE if the limit is exceeded. The limit applies only when AWS's delays are
 * simulated.
 */
MUST_CHECK int certificate_count_call(
    struct connection *connection, enum certificate_call call, struct error *err);

/*
 * Lists the certificates, sorted by reference. Free the result with certificates_free(). Returns
 * ERR_POLICY if the cluster can't store certificates.
 */
MUST_CHECK int certificate_list(struct connection *connection, struct certificate **certificates,
    size_t *count, struct error *err);
/*
 * Replaces the certificate that has the same reference. If the reference is 0, adds the certificate
 * and sets its reference. Returns ERR_POLICY if the cluster can't store certificates, or
 * ERR_KEY_LIMIT if it is full.
 */
MUST_CHECK int certificate_put(
    struct connection *connection, struct certificate *certificate, struct error *err);
MUST_CHECK int certificate_remove(
    struct connection *connection, uint32_t reference, struct error *err);

#endif
