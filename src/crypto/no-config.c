/*
 * Prevents a statically linked OpenSSL from loading the system's openssl.cnf. That file lists
 * engines and providers that were built for the system's OpenSSL, and it may even list this library
 * itself. packaging/meson.build adds this source file to the targets that link OpenSSL statically.
 */
#include <openssl/crypto.h>

__attribute__((constructor)) static void skip_config(void)
{
	OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
