/* Converts ECDSA signatures locally, without involving an HSM. */
#ifndef LOCALHSM_ECDSA_H
#define LOCALHSM_ECDSA_H

#include <stddef.h>

struct bytes;

/*
 * Converts a DER-encoded ECDSA signature to raw form (r || s), and appends it to 'signature'.
 * 'width' is the length of each integer in bytes.
 */
bool crypto_ecdsa_halves(
    const unsigned char *der, size_t len, size_t width, struct bytes *signature);

#endif
