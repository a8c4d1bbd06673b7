/*
 * This header declares the functions that store certificates as PKCS #11 objects. They apply only
 * if certificate storage is enabled in the client configuration.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_CERTIFICATE_STORE_H
#define LOCALHSM_LIBRARIES_PKCS11_CERTIFICATE_STORE_H

#include "base/bytes.h"
#include "libraries/pkcs11/module.h"
#include "libraries/pkcs11/template.h"

/*
 * This offset is added to a certificate's number to form its object ID. Key IDs are always lower,
 * so the two ranges don't overlap.
 */
#define FIRST_CERTIFICATE (UINT64_C(1) << 32)

/* Returns true if certificate storage is enabled for the session's slot. */
bool certificate_store_is_enabled(const struct session *session);
/*
 * Counts one request toward the cluster's rate limit for certificate operations. Call this function
 * once in each PKCS #11 function that reads certificates. Writes are counted automatically.
 */
struct result certificate_store_count_call(
    const struct session *session, enum certificate_call call);
/* Stores a new certificate, and sets *object to the application's handle for it. */
struct result certificate_store_create(
    const struct session *session, const struct raw_template *raw, CK_OBJECT_HANDLE *object);
/* Returns true if certificates have an attribute of this type. */
bool certificate_store_has_attribute(CK_ATTRIBUTE_TYPE type);
/*
 * Appends the value of a certificate's attribute to 'value'. Returns CKR_OBJECT_HANDLE_INVALID for
 * an unknown certificate, or CKR_ATTRIBUTE_TYPE_INVALID for an unknown attribute.
 */
struct result certificate_store_read(const struct session *session, CK_OBJECT_HANDLE object,
    CK_ATTRIBUTE_TYPE type, struct bytes *value);
struct result certificate_store_change(
    const struct session *session, CK_OBJECT_HANDLE object, const struct raw_template *raw);
struct result certificate_store_delete(const struct session *session, CK_OBJECT_HANDLE object);
/*
 * Records that a search has found a certificate, so that its handle can't change or delete another
 * certificate that has the same ID.
 */
struct result certificate_store_bind(const struct session *session, CK_OBJECT_HANDLE object);
/* Sets *object to the ID of the certificate at 'index', or to 0 if 'index' is out of range. */
struct result certificate_store_id_at(
    const struct session *session, size_t index, CK_OBJECT_HANDLE *object);

#endif
