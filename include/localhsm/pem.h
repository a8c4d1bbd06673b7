/* Files with certificates and private keys, as people bring them: read in one way everywhere. */
#ifndef LOCALHSM_PEM_H
#define LOCALHSM_PEM_H

#include "base/attributes.h"

#include <stddef.h>

struct bytes;
struct error;

/*
 * Appends the certificates of a trust anchor's files, in their order, to pem; nothing else of the
 * files. Pipes are read, too. ERR_FILE_READ; ERR_MTLS_OVERSIZED; ERR_MTLS_INVALID, naming the file,
 * what it is instead, and what helps.
 */
MUST_CHECK int pem_read_anchor(
    const char *const *paths, size_t count, struct bytes *pem, struct error *err);

/*
 * Whether the file that a configuration is to name is there to stay, and holds a certificate, or
 * one private key that is not encrypted. ERR_CONFIG_OPTION, in the same way.
 */
MUST_CHECK int pem_check_certificate(const char *path, struct error *err);
MUST_CHECK int pem_check_private_key(const char *path, struct error *err);

#endif
