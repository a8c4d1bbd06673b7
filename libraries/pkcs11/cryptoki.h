/* PKCS #11 2.40, from p11-kit, whose header defines macros with common names. */
#ifndef LOCALHSM_LIBRARIES_PKCS11_CRYPTOKI_H
#define LOCALHSM_LIBRARIES_PKCS11_CRYPTOKI_H

#include <p11-kit/pkcs11.h>

#undef aad_len
#undef aad_ptr
#undef counter_bits
#undef data_params
#undef hash_alg
#undef iv_bits
#undef iv_len
#undef iv_ptr
#undef public_data
#undef public_data_len
#undef s_len
#undef shared_data
#undef shared_data_len
#undef source_data
#undef source_data_len
#undef string_data
#undef string_data_len
#undef tag_bits

#include "pkcs11/cloudhsm_pkcs11_vendor_defs.h"

#endif
