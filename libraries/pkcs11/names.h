/* The standard's names of numbers, for the log. A number without a name is written in hex. */
#ifndef LOCALHSM_LIBRARIES_PKCS11_NAMES_H
#define LOCALHSM_LIBRARIES_PKCS11_NAMES_H

#include "libraries/pkcs11/cryptoki.h"
#include "localhsm/key-table.h"

struct name {
	char text[48];
};

struct name attribute_name(CK_ATTRIBUTE_TYPE type);
struct name mechanism_name(CK_MECHANISM_TYPE type);
struct name return_code_name(CK_RV code);
/* Such as "AES key" or "EC private key". */
struct name key_kind_name(enum key_type type, enum key_class class);

#endif
