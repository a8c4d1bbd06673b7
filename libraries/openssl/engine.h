/*
 * The methods of the engine. As the default engine it gets every RSA and EC key of the process,
 * those inside the simulated HSM too. So each method first hands real keys to OpenSSL, without a
 * lock.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_ENGINE_H
#define LOCALHSM_LIBRARIES_OPENSSL_ENGINE_H

/* OpenSSL 3 has deprecated all that an engine is made of. */
#define OPENSSL_SUPPRESS_DEPRECATED

#include <openssl/ec.h>
#include <openssl/rsa.h>

/* NULL: out of memory. */
RSA_METHOD *engine_rsa_method(void);
EC_KEY_METHOD *engine_ec_method(void);

#endif
