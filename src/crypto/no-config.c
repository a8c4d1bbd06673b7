/*
 * Prevents a statically linked OpenSSL from loading the system's configuration. That configuration
 * lists engines and providers for the system's OpenSSL, and one of them may be the library that is
 * being loaded. packaging/meson.build adds this file to the targets that link OpenSSL statically.
 */
#include <openssl/crypto.h>

__attribute__((constructor)) static void skip_config(void)
{
	OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
