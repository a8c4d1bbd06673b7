/*
 * Reads and writes the header that the wrapKey command puts before a wrapped key. The header has
 * the same length as on AWS, but its format is specific to localhsm.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_WRAP_HEADER_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_WRAP_HEADER_H

#include "base/attributes.h"
#include "localhsm/key.h"

#define WRAP_HEADER_LEN 267

/*
 * Writes the header of a wrapped key file to the buffer 'file', which must be empty. 'iv' must be
 * WRAP_IV_LEN bytes long. Returns ERR_KEY_LABEL if the key's label is too long for the header.
 */
MUST_CHECK int kmu_header_write(
    const struct key_view *key, const unsigned char *iv, struct bytes *file, struct error *err);
/*
 * Parses the header into the key's type, class, flags, label, and ID. Sets *iv to point into
 * 'file'. Returns ERR_WRAP_HEADER if the header is invalid.
 */
MUST_CHECK int kmu_header_read(
    const struct bytes *file, struct key_view *key, const unsigned char **iv, struct error *err);

#endif
