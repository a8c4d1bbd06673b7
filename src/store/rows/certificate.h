/*
 * Stores the certificate objects that applications save in an HSM. Each row is protected by a MAC.
 */
#ifndef LOCALHSM_STORE_ROWS_CERTIFICATE_H
#define LOCALHSM_STORE_ROWS_CERTIFICATE_H

#include "base/attributes.h"
#include "localhsm/certificate.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

/* Inserts a certificate, or replaces the existing one that has the same reference number. */
MUST_CHECK int store_certificate_put(
    struct store *store, int64_t partition, const struct certificate *row, struct error *err);
/* Lists the certificates, oldest first. Free the result with certificates_free(). */
MUST_CHECK int store_certificate_list(struct store *store, int64_t partition,
    struct certificate **rows, size_t *count, struct error *err);
MUST_CHECK int store_certificate_remove(
    struct store *store, int64_t partition, uint32_t reference, struct error *err);
/* Copies all certificates from one partition to another. */
MUST_CHECK int store_certificate_copy(
    struct store *store, int64_t from, int64_t to, struct error *err);

#endif
