/* Converts between the index of a slot and its id, which has 32 or 64 bits. */
#ifndef LOCALHSM_LIBRARIES_PKCS11_SLOT_ID_H
#define LOCALHSM_LIBRARIES_PKCS11_SLOT_ID_H

#include "libraries/pkcs11/cryptoki.h"

#include <stddef.h>
#include <stdint.h>

/* As in logs of the real library. Applications should not rely on it. */
static inline CK_SLOT_ID slot_id(size_t index)
{
	return (CK_SLOT_ID)(UINT64_C(0x2000000000000001) + index);
}

/* An id below the first wraps around to an index that no slot has. */
static inline size_t slot_index(CK_SLOT_ID id)
{
	return id - slot_id(0);
}

#endif
