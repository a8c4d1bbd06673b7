/* This file defines the exported PKCS #11 functions that find, read, create, and delete objects. */
#include "libraries/pkcs11/attribute.h"
#include "libraries/pkcs11/call.h"
#include "libraries/pkcs11/template.h"

/* Object management functions. */

EXPORTED_CALL C_GetAttributeValue(
    CK_SESSION_HANDLE session, CK_OBJECT_HANDLE object, CK_ATTRIBUTE *template, CK_ULONG count)
{
	WITH_REQUEST(session, template ? ON_OBJECT(object, object_read(s, object, template, count))
				       : refuse_null("pTemplate"));
}

EXPORTED_CALL C_SetAttributeValue(
    CK_SESSION_HANDLE session, CK_OBJECT_HANDLE object, CK_ATTRIBUTE *template, CK_ULONG count)
{
	WITH_REQUEST(session, template
				  ? ON_OBJECT(object, object_change(s, object, template, count))
				  : refuse_null("pTemplate"));
}

EXPORTED_CALL C_CreateObject(
    CK_SESSION_HANDLE session, CK_ATTRIBUTE *template, CK_ULONG count, CK_OBJECT_HANDLE *object)
{
	WITH_REQUEST(session,
	    template && object ? object_create(s, &(struct raw_template){template, count}, object)
			       : refuse_null(object ? "pTemplate" : "phObject"));
}

EXPORTED_CALL C_DestroyObject(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE object)
{
	WITH_REQUEST(session, ON_OBJECT(object, object_delete(s, object)));
}

EXPORTED_CALL C_FindObjectsInit(CK_SESSION_HANDLE session, CK_ATTRIBUTE *template, CK_ULONG count)
{
	WITH_REQUEST(session, template || count == 0 ? object_find_init(s, template, count)
						     : refuse_null("pTemplate"));
}

EXPORTED_CALL C_FindObjects(
    CK_SESSION_HANDLE session, CK_OBJECT_HANDLE *objects, CK_ULONG max_count, CK_ULONG *count)
{
	WITH_OPERATION(session,
	    count ? object_find(s, objects, max_count, count) : refuse_null("pulObjectCount"));
}

EXPORTED_CALL C_FindObjectsFinal(CK_SESSION_HANDLE session)
{
	WITH_OPERATION(session, object_find_final(s));
}

/* Key management functions. */

EXPORTED_CALL C_GenerateKey(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism,
    CK_ATTRIBUTE *template, CK_ULONG count, CK_OBJECT_HANDLE *key)
{
	WITH_REQUEST(session,
	    mechanism && key && (template || count == 0)
		? make_secret_key(s, mechanism, &(struct raw_template){template, count}, key)
		: refuse_null("pMechanism, pTemplate or phKey"));
}

EXPORTED_CALL C_GenerateKeyPair(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism,
    CK_ATTRIBUTE *public_template, CK_ULONG n_public, CK_ATTRIBUTE *private_template,
    CK_ULONG n_private, CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key)
{
	WITH_REQUEST(session,
	    mechanism && public_key && private_key && (public_template || n_public == 0) &&
		    (private_template || n_private == 0)
		? make_key_pair(s, mechanism, &(struct raw_template){public_template, n_public},
		      &(struct raw_template){private_template, n_private}, public_key, private_key)
		: refuse_null("pMechanism, a template, phPublicKey or phPrivateKey"));
}

EXPORTED_CALL C_WrapKey(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism,
    CK_OBJECT_HANDLE wrapping, CK_OBJECT_HANDLE key, unsigned char *wrapped, CK_ULONG *wrapped_len)
{
	WITH_REQUEST(session,
	    mechanism && wrapped_len
		? RESOLVING(wrapping, CKR_WRAPPING_KEY_HANDLE_INVALID,
		      ON_KEY(key, wrap_key(s, mechanism, wrapping, key, wrapped, wrapped_len)))
		: refuse_null(mechanism ? "pulWrappedKeyLen" : "pMechanism"));
}

EXPORTED_CALL C_UnwrapKey(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism,
    CK_OBJECT_HANDLE unwrapping, unsigned char *wrapped, CK_ULONG wrapped_len,
    CK_ATTRIBUTE *template, CK_ULONG count, CK_OBJECT_HANDLE *key)
{
	WITH_REQUEST(session, mechanism && wrapped && template && key
				  ? RESOLVING(unwrapping, CKR_UNWRAPPING_KEY_HANDLE_INVALID,
					unwrap_key(s, mechanism, unwrapping, wrapped, wrapped_len,
					    &(struct raw_template){template, count}, key))
				  : refuse_null("pMechanism, pWrappedKey, pTemplate or phKey"));
}

EXPORTED_CALL C_DeriveKey(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE base,
    CK_ATTRIBUTE *template, CK_ULONG count, CK_OBJECT_HANDLE *key)
{
	WITH_REQUEST(session, mechanism && template && key
				  ? ON_KEY(base, derive_key(s, mechanism, base,
						     &(struct raw_template){template, count}, key))
				  : refuse_null("pMechanism, pTemplate or phKey"));
}
