/*
 * This file defines the exported PKCS #11 functions that encrypt, decrypt, hash, sign, and verify
 * data.
 */
#include "libraries/pkcs11/call.h"
#include "libraries/pkcs11/crypt.h"
#include "libraries/pkcs11/sign.h"

/* Encryption and decryption functions. */

EXPORTED_CALL C_EncryptInit(
    CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key)
{
	const void *caller = __builtin_return_address(0);

	WITH_SESSION(
	    session, mechanism ? ON_KEY(key, crypt_init(s, KEY_TO_ENCRYPT, mechanism, key, caller))
			       : refuse_null("pMechanism"));
}

EXPORTED_CALL C_Encrypt(CK_SESSION_HANDLE session, unsigned char *data, CK_ULONG len,
    unsigned char *out, CK_ULONG *out_len)
{
	WITH_DATA(session, encrypt, out,
	    (data || len == 0) && out_len
		? crypt_single_part(s, KEY_TO_ENCRYPT, data, len, out, out_len)
		: refuse_null(out_len ? "pData" : "pulEncryptedDataLen"));
}

EXPORTED_CALL C_EncryptUpdate(CK_SESSION_HANDLE session, unsigned char *part, CK_ULONG len,
    unsigned char *out, CK_ULONG *out_len)
{
	WITH_DATA(session, encrypt, out,
	    (part || len == 0) && out_len ? crypt_update(s, KEY_TO_ENCRYPT, part, len, out, out_len)
					  : refuse_null(out_len ? "pPart" : "pulEncryptedPartLen"));
}

EXPORTED_CALL C_EncryptFinal(CK_SESSION_HANDLE session, unsigned char *out, CK_ULONG *out_len)
{
	WITH_DATA(session, encrypt, out,
	    out_len ? crypt_final(s, KEY_TO_ENCRYPT, out, out_len)
		    : refuse_null("pulLastEncryptedPartLen"));
}

EXPORTED_CALL C_DecryptInit(
    CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key)
{
	WITH_SESSION(session, mechanism
				  ? ON_KEY(key, crypt_init(s, KEY_TO_DECRYPT, mechanism, key, NULL))
				  : refuse_null("pMechanism"));
}

EXPORTED_CALL C_Decrypt(CK_SESSION_HANDLE session, unsigned char *data, CK_ULONG len,
    unsigned char *out, CK_ULONG *out_len)
{
	WITH_DATA(session, decrypt, out,
	    (data || len == 0) && out_len
		? crypt_single_part(s, KEY_TO_DECRYPT, data, len, out, out_len)
		: refuse_null(out_len ? "pEncryptedData" : "pulDataLen"));
}

EXPORTED_CALL C_DecryptUpdate(CK_SESSION_HANDLE session, unsigned char *part, CK_ULONG len,
    unsigned char *out, CK_ULONG *out_len)
{
	WITH_DATA(session, decrypt, out,
	    (part || len == 0) && out_len ? crypt_update(s, KEY_TO_DECRYPT, part, len, out, out_len)
					  : refuse_null(out_len ? "pEncryptedPart" : "pulPartLen"));
}

EXPORTED_CALL C_DecryptFinal(CK_SESSION_HANDLE session, unsigned char *out, CK_ULONG *out_len)
{
	WITH_DATA(session, decrypt, out,
	    out_len ? crypt_final(s, KEY_TO_DECRYPT, out, out_len) : refuse_null("pulLastPartLen"));
}

/* Message digest functions. */

EXPORTED_CALL C_DigestInit(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism)
{
	WITH_OPERATION(
	    session, mechanism ? operation_digest_init(s, mechanism) : refuse_null("pMechanism"));
}

EXPORTED_CALL C_Digest(CK_SESSION_HANDLE session, unsigned char *data, CK_ULONG len,
    unsigned char *digest, CK_ULONG *digest_len)
{
	WITH_OPERATION(session, (data || len == 0) && digest_len
				    ? operation_digest(s, data, len, true, digest, digest_len)
				    : refuse_null(digest_len ? "pData" : "pulDigestLen"));
}

EXPORTED_CALL C_DigestUpdate(CK_SESSION_HANDLE session, unsigned char *part, CK_ULONG len)
{
	WITH_OPERATION(session,
	    part || len == 0 ? operation_update(&s->digest, part, len) : refuse_null("pPart"));
}

EXPORTED_CALL C_DigestFinal(CK_SESSION_HANDLE session, unsigned char *digest, CK_ULONG *digest_len)
{
	WITH_OPERATION(session, digest_len ? operation_digest(s, NULL, 0, false, digest, digest_len)
					   : refuse_null("pulDigestLen"));
}

/* Signing and verification functions. */

EXPORTED_CALL C_SignInit(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key)
{
	WITH_SESSION(session, mechanism
				  ? ON_KEY(key, operation_sign_init(s, KEY_TO_SIGN, mechanism, key))
				  : refuse_null("pMechanism"));
}

EXPORTED_CALL C_Sign(CK_SESSION_HANDLE session, unsigned char *data, CK_ULONG len,
    unsigned char *signature, CK_ULONG *signature_len)
{
	WITH_DATA(session, sign, signature,
	    (data || len == 0) && signature_len
		? operation_sign(s, data, len, true, signature, signature_len)
		: refuse_null(signature_len ? "pData" : "pulSignatureLen"));
}

EXPORTED_CALL C_SignUpdate(CK_SESSION_HANDLE session, unsigned char *part, CK_ULONG len)
{
	WITH_OPERATION(session,
	    part || len == 0 ? operation_update(&s->sign, part, len) : refuse_null("pPart"));
}

EXPORTED_CALL C_SignFinal(
    CK_SESSION_HANDLE session, unsigned char *signature, CK_ULONG *signature_len)
{
	WITH_DATA(session, sign, signature,
	    signature_len ? operation_sign(s, NULL, 0, false, signature, signature_len)
			  : refuse_null("pulSignatureLen"));
}

EXPORTED_CALL C_VerifyInit(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key)
{
	WITH_SESSION(
	    session, mechanism ? ON_KEY(key, operation_sign_init(s, KEY_TO_VERIFY, mechanism, key))
			       : refuse_null("pMechanism"));
}

EXPORTED_CALL C_Verify(CK_SESSION_HANDLE session, unsigned char *data, CK_ULONG len,
    unsigned char *signature, CK_ULONG signature_len)
{
	WITH_DATA(session, verify, signature,
	    (data || len == 0) && signature
		? operation_verify(s, data, len, true, signature, signature_len)
		: refuse_null(signature ? "pData" : "pSignature"));
}

EXPORTED_CALL C_VerifyUpdate(CK_SESSION_HANDLE session, unsigned char *part, CK_ULONG len)
{
	WITH_OPERATION(session,
	    part || len == 0 ? operation_update(&s->verify, part, len) : refuse_null("pPart"));
}

EXPORTED_CALL C_VerifyFinal(
    CK_SESSION_HANDLE session, unsigned char *signature, CK_ULONG signature_len)
{
	WITH_DATA(session, verify, signature,
	    signature ? operation_verify(s, NULL, 0, false, signature, signature_len)
		      : refuse_null("pSignature"));
}
