/*
 * This header declares the RSA and EC methods of the OpenSSL engine.
 *
 * If this is the default engine, OpenSSL calls it for every RSA and EC operation in the process.
 * That includes the operations that the simulated HSM performs while it handles one of our
 * requests. To avoid a deadlock, each method must pass software keys back to OpenSSL without taking
 * any lock.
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

/* Returns true if the caller is localhsm's HSM simulator rather than the application. */
bool engine_is_inside_hsm(void);
/*
 * Returns false, and reports the cause, if the engine started despite a failure and still can't
 * reach an HSM. The engine starts in that state only in the openssl program.
 */
bool engine_may_generate_in_software(void);

#endif
