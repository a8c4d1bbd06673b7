/*
 * Keeps a statically linked OpenSSL from reading the system's configuration. The engines and
 * providers that it names belong to the system's OpenSSL, and one of them may be loading us.
 * packaging/meson.build adds this file to the targets that have their own OpenSSL.
 */
#include <openssl/crypto.h>

__attribute__((constructor)) static void skip_config(void)
{
	OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
