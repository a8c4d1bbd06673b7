/* Reads and validates certificate and private key files that users provide. */
#ifndef LOCALHSM_PEM_H
#define LOCALHSM_PEM_H

#include "base/attributes.h"

#include <stddef.h>

struct bytes;
struct error;

/*
 * Reads the certificates of a mutual TLS trust anchor from one or more files or pipes, and appends
 * them to 'pem' in order. Other content in the files is ignored.
 *
 * Errors are ERR_FILE_READ, ERR_MTLS_OVERSIZED, and ERR_MTLS_INVALID. The message for
 * ERR_MTLS_INVALID explains what the file contains and how to convert it.
 */
MUST_CHECK int pem_read_anchor(
    const char *const *paths, size_t count, struct bytes *pem, struct error *err);

/*
 * These functions validate a certificate file or a private key file before its path is saved in the
 * client configuration. Pipes and devices aren't accepted, because the file will be read again
 * later. A key file must contain exactly one unencrypted private key. Both functions return
 * ERR_CONFIG_OPTION with an explanation if the file is unsuitable.
 */
MUST_CHECK int pem_check_certificate(const char *path, struct error *err);
MUST_CHECK int pem_check_private_key(const char *path, struct error *err);

/*
 * If the file is a certificate in DER format, appends a shell command that converts the file to PEM
 * in place, and returns true. The command keeps the original, with the suffix ".der".
 */
bool pem_append_der_conversion(const char *path, struct bytes *command);

#endif
