/* Rows of certificates that applications keep in an HSM. Each carries a MAC. */
#ifndef LOCALHSM_STORE_ROWS_CERTIFICATE_H
#define LOCALHSM_STORE_ROWS_CERTIFICATE_H

#include "base/attributes.h"
#include "localhsm/certificate.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

/* Adds the row, or replaces the one of that reference. */
MUST_CHECK int store_certificate_put(
    struct store *store, int64_t partition, const struct certificate *row, struct error *err);
/* In order of reference; for certificates_free. */
MUST_CHECK int store_certificate_list(struct store *store, int64_t partition,
    struct certificate **rows, size_t *count, struct error *err);
MUST_CHECK int store_certificate_remove(
    struct store *store, int64_t partition, uint32_t reference, struct error *err);
/* All of them, to another partition. */
MUST_CHECK int store_certificate_copy(
    struct store *store, int64_t from, int64_t to, struct error *err);

#endif
