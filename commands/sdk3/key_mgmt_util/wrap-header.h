/* The header that wrapKey puts before a wrapped key. Only its length is that of the real tool. */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_WRAP_HEADER_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_WRAP_HEADER_H

#include "base/attributes.h"
#include "localhsm/key.h"

#define WRAP_HEADER_LEN 267

/* file is empty at first. iv: WRAP_IV_LEN bytes. ERR_KEY_LABEL for a label that does not fit. */
MUST_CHECK int kmu_header_write(
    const struct key_view *key, const unsigned char *iv, struct bytes *file, struct error *err);
/* Sets type, class, flags, label and id of key. *iv points into file. ERR_WRAP_HEADER. */
MUST_CHECK int kmu_header_read(
    const struct bytes *file, struct key_view *key, const unsigned char **iv, struct error *err);

#endif
