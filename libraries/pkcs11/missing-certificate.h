/*
 * This header declares the note about a private key without a certificate. Java's SunPKCS11
 * keystore omits such a key, although no call fails.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_MISSING_CERTIFICATE_H
#define LOCALHSM_LIBRARIES_PKCS11_MISSING_CERTIFICATE_H

#include "libraries/pkcs11/module.h"
#include "libraries/pkcs11/template.h"

/*
 * Call this function after a successful search. If SunPKCS11 has just listed all certificates, it
 * reports the first private token key that has none.
 */
void missing_certificate_check(const struct session *session, const struct raw_template *search);

#endif
