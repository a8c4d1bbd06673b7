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
	uint32_t reference; /* The certificate's ID in the cluster. It is never 0. */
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
 * Lists the cluster's certificates, oldest first. Free the result with certificates_free(). Returns
 * ERR_POLICY if the cluster doesn't support certificate storage.
 */
MUST_CHECK int certificate_list(struct connection *connection, struct certificate **certificates,
    size_t *count, struct error *err);
/*
 * Adds a certificate to the cluster, and sets certificate->reference to its new ID.
 *
 * Returns ERR_POLICY if the cluster doesn't support certificate storage, ERR_LIMITED_WRITE during
 * an in-place migration, or ERR_KEY_LIMIT if the cluster is full.
 */
MUST_CHECK int certificate_put(
    struct connection *connection, struct certificate *certificate, struct error *err);
/*
 * Replaces the attributes of a certificate that certificate_list() returned, or deletes the
 * certificate if 'attributes' is NULL. Returns ERR_KEY_NOT_SINGLE if the certificate was changed or
 * deleted after it was listed, or ERR_LIMITED_WRITE during an in-place migration.
 */
MUST_CHECK int certificate_replace(struct connection *connection, const struct certificate *old,
    const struct bytes *attributes, struct error *err);

#endif
