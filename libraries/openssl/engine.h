/*
 * This header declares the RSA and EC methods of the OpenSSL engine.
 *
 * When this is the default engine, it receives every RSA and EC key in the process, including the
 * keys inside the simulated HSM. Each method therefore passes software keys on to OpenSSL before it
 * takes any lock.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_ENGINE_H
#define LOCALHSM_LIBRARIES_OPENSSL_ENGINE_H

/* OpenSSL 3 deprecates the entire ENGINE API, so suppress the warnings. */
#define OPENSSL_SUPPRESS_DEPRECATED

#include <openssl/ec.h>
#include <openssl/rsa.h>

/* Each of these functions returns a new method, or NULL if memory runs out. */
RSA_METHOD *engine_rsa_method(void);
EC_KEY_METHOD *engine_ec_method(void);

#endif
