/* Reads and validates certificate and private key files that users provide. */
#ifndef LOCALHSM_PEM_H
#define LOCALHSM_PEM_H

#include "base/attributes.h"

#include <stddef.h>

struct bytes;
struct error;

/*
 * Reads a trust anchor from one or more files or pipes, and appends their certificates to 'pem' in
 * order. Other content in the files is ignored.
 *
 * Returns ERR_FILE_READ, ERR_MTLS_OVERSIZED, or ERR_MTLS_INVALID. The last error explains what the
 * file contains and how to convert it.
 */
MUST_CHECK int pem_read_anchor(
    const char *const *paths, size_t count, struct bytes *pem, struct error *err);

/*
 * These functions check a file before its path is saved in a configuration. It must be a permanent
 * file that contains a certificate, or a single unencrypted private key. Otherwise, they return
 * ERR_CONFIG_OPTION with an explanation.
 */
MUST_CHECK int pem_check_certificate(const char *path, struct error *err);
MUST_CHECK int pem_check_private_key(const char *path, struct error *err);

#endif
