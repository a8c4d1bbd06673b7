/*
 * This header includes the PKCS #11 2.40 headers and CloudHSM's extensions. The library is compiled
 * with the same headers that are installed for applications.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_CRYPTOKI_H
#define LOCALHSM_LIBRARIES_PKCS11_CRYPTOKI_H

#include "pkcs11/cryptoki.h"

#include "pkcs11/cloudhsm_pkcs11_vendor_defs.h"

#endif
