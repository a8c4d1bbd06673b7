/*
 * This header converts between slot indexes and slot IDs. An ID has 32 or 64 bits, depending on the
 * platform.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_SLOT_ID_H
#define LOCALHSM_LIBRARIES_PKCS11_SLOT_ID_H

#include "libraries/pkcs11/cryptoki.h"

#include <stddef.h>
#include <stdint.h>

/* These slot IDs match the ones in logs from AWS's library. Applications shouldn't rely on them. */
static inline CK_SLOT_ID slot_id(size_t index)
{
	return (CK_SLOT_ID)(UINT64_C(0x2000000000000001) + index);
}

/*
 * Converts a slot ID to an index. If the ID is lower than the first slot's ID, the subtraction
 * wraps around to an invalid index.
 */
static inline size_t slot_index(CK_SLOT_ID id)
{
	return id - slot_id(0);
}

#endif
