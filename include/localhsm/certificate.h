/*
 * Stores applications' certificate objects in a cluster. Certificates are public, so no login is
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

#define CERTIFICATES_MAX 60 /* Maximum number of certificates in a cluster. */

struct certificate {
	uint32_t reference; /* The certificate's ID in the cluster. IDs start at 1. */
	/* The certificate's attributes, in a format that only the client library interprets. */
	struct bytes attributes;
};
void certificates_free(struct certificate *certificates, size_t count); /* accepts NULL */

/* The type of a certificate operation, for rate limiting. */
enum certificate_call { CERTIFICATE_READ, CERTIFICATE_WRITE };
/*
 * Counts one call against the cluster's rate limit, which all clients share. As in Client SDK
 * 5.18.0 and later, a throttled call is retried. Returns ERR_CERTIFICATE_RATE if the limit is still
 * exceeded after that. The limit applies only when AWS's delays are simulated.
 */
MUST_CHECK int certificate_count_call(
    struct connection *connection, enum certificate_call call, struct error *err);

/*
 * Lists the cluster's certificates, sorted by ID. Free the result with certificates_free(). Returns
 * ERR_POLICY if the cluster doesn't support certificate storage.
 */
MUST_CHECK int certificate_list(struct connection *connection, struct certificate **certificates,
    size_t *count, struct error *err);
/*
 * Stores a certificate in the cluster. If certificate->reference is 0, the certificate is added and
 * its new ID is stored in that field. Otherwise, it replaces the certificate with that ID.
 *
 * Returns ERR_POLICY if the cluster doesn't support certificate storage, or ERR_KEY_LIMIT if the
 * cluster is full.
 */
MUST_CHECK int certificate_put(
    struct connection *connection, struct certificate *certificate, struct error *err);
MUST_CHECK int certificate_remove(
    struct connection *connection, uint32_t reference, struct error *err);

#endif
