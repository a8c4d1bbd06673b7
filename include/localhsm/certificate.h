/*
 * Certificates that applications keep beside their keys: objects of the cluster, which are nobody's
 * secret and need no login.
 */
#ifndef LOCALHSM_CERTIFICATE_H
#define LOCALHSM_CERTIFICATE_H

#include "base/attributes.h"
#include "base/bytes.h"

#include <stddef.h>
#include <stdint.h>

struct connection;
struct error;

#define CERTIFICATES_MAX 60 /* of a cluster */

struct certificate {
	uint32_t reference;      /* from 1 */
	struct bytes attributes; /* as the application's library writes them */
};
void certificates_free(struct certificate *certificates, size_t count); /* takes NULL */

/*
 * Counts one call of an application, where the estate has the delays of the service. All clients of
 * a cluster share the calls that its HSMs serve in a second. ERR_CERTIFICATE_RATE.
 */
enum certificate_call { CERTIFICATE_READ, CERTIFICATE_WRITE };
MUST_CHECK int certificate_count_call(
    struct connection *connection, enum certificate_call call, struct error *err);

/* In order of reference; *certificates is for certificates_free. ERR_POLICY. */
MUST_CHECK int certificate_list(struct connection *connection, struct certificate **certificates,
    size_t *count, struct error *err);
/* Replaces the one of that reference, or with reference 0 adds one, and sets it. ERR_POLICY,
 * ERR_KEY_LIMIT. */
MUST_CHECK int certificate_put(
    struct connection *connection, struct certificate *certificate, struct error *err);
MUST_CHECK int certificate_remove(
    struct connection *connection, uint32_t reference, struct error *err);

#endif
