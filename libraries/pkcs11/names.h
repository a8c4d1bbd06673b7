/*
 * This header declares functions that return the names of PKCS #11 constants for log messages. An
 * unknown constant is formatted in hexadecimal.
 */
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
/* Returns a description of a key's type and class, such as "AES key" or "EC private key". */
struct name key_kind_name(enum key_type type, enum key_class class);

#endif
