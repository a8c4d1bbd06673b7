/* This file chooses the advice about AES-GCM that fits the application's language binding. */
#include "libraries/pkcs11/gcm-advice.h"

#include "libraries/pkcs11/binding.h"
#include "libraries/pkcs11/module.h"
#include "localhsm/application-report.h"

#include <string.h>

#define SUNPKCS11_ADVICE                                                                           \
	"SunPKCS11 can't return the IV that the HSM generates, so data that it encrypts with "     \
	"AES-GCM can never be decrypted. Use CloudHsmProvider instead, and call Cipher.getIV() "   \
	"after doFinal(). To keep SunPKCS11, use AES/CBC/PKCS5Padding with a random IV, and "      \
	"authenticate the IV and the ciphertext with an HMAC"

const char *gcm_encryption_advice(void)
{
	static const char *const advice[] = {
	    [BINDING_OTHER] =
		"For each message, pass a CK_GCM_PARAMS whose pIv points to 12 bytes of zeros. "
		"The HSM replaces the zeros with the IV that it generates. Store that IV with the "
		"ciphertext, and pass it when you decrypt",
	    [BINDING_SUNPKCS11] = SUNPKCS11_ADVICE,
	    [BINDING_PYKCS11] = "For each message, create 'mechanism = "
				"PyKCS11.AES_GCM_Mechanism(bytes(12), b\"\", 128)'. "
				"After you encrypt, 'iv = bytes(mechanism._source_iv)' is the IV "
				"that the HSM generated. "
				"Store it with the ciphertext, and decrypt with "
				"'PyKCS11.AES_GCM_Mechanism(iv, b\"\", 128)'",
	};

	return advice[binding_find()];
}

bool gcm_iv_is_zero(const unsigned char *iv)
{
	static const unsigned char zeros[WRAP_IV_LEN];

	return memcmp(iv, zeros, sizeof(zeros)) == 0;
}

struct result gcm_refuse_zero_iv(const struct error *err)
{
	return refuse(result_code_for_error(err),
	    "Decryption failed, and the IV is all zeros. On CloudHSM, the HSM replaces a zero IV "
	    "with a random one when it encrypts, and decryption requires that IV" FIX "%s",
	    gcm_encryption_advice());
}

void gcm_check_binding(void)
{
	if (binding_find() == BINDING_SUNPKCS11)
		application_warn(&module.application, LOG_MODULE, SUNPKCS11_ADVICE ".");
}
