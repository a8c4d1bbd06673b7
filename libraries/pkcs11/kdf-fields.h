/*
 * This header declares the parser that builds the input of the SP 800-108 counter KDF from the
 * application's list of fields.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_KDF_FIELDS_H
#define LOCALHSM_LIBRARIES_PKCS11_KDF_FIELDS_H

#include "base/bytes.h"
#include "libraries/pkcs11/result.h"

struct kdf_input {
	uint64_t length_bits; /* Length of the derived key, in bits. The caller sets this field. */
	/* The input bytes before and after the counter. The caller frees both buffers. */
	struct bytes before, after;
	unsigned counter_bits;
};

/*
 * Fills in 'input' from the application's pDataParams array. The caller must free the buffers in
 * 'input' even if this function fails.
 */
struct result kdf_read_fields(
    const CK_PRF_DATA_PARAM *list, CK_ULONG count, struct kdf_input *input);

#endif
