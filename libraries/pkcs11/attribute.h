/*
 * This header declares the functions that read and check PKCS #11 attributes, and the functions
 * that find, change, and delete objects.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_ATTRIBUTE_H
#define LOCALHSM_LIBRARIES_PKCS11_ATTRIBUTE_H

#include "base/bytes.h"
#include "libraries/pkcs11/module.h"

/*
 * Appends the value of a key's attribute to 'value'. Returns CKR_ATTRIBUTE_TYPE_INVALID if the
 * attribute doesn't apply to the key, or CKR_ATTRIBUTE_SENSITIVE if the value is secret.
 */
struct result attribute_read(
    const struct key_view *key, CK_ATTRIBUTE_TYPE type, struct bytes *value);

/* Returns true if the attribute applies to keys of this type and class. */
bool attribute_applies_to(const struct key_view *key, CK_ATTRIBUTE_TYPE type);
/* Returns true if the key has the attribute and its value is not secret. */
bool attribute_is_readable(const struct key_view *key, CK_ATTRIBUTE_TYPE type);

/* The ways to create a key. Each way allows different attributes in the template. */
enum origin { ORIGIN_GENERATED, ORIGIN_IMPORTED, ORIGIN_UNWRAPPED, ORIGIN_DERIVED, ORIGINS };

/*
 * Checks that an attribute is allowed in the template for a new key. Returns
 * CKR_ATTRIBUTE_READ_ONLY, CKR_TEMPLATE_INCONSISTENT, or CKR_ATTRIBUTE_TYPE_INVALID if the
 * attribute is not allowed.
 */
struct result attribute_check_allowed(
    CK_ATTRIBUTE_TYPE type, enum origin origin, enum key_type key_type, enum key_class class);
/*
 * Converts a Boolean PKCS #11 attribute type to the corresponding key_attribute. Returns ATTR_COUNT
 * if the type is not a Boolean attribute that is stored with the key.
 */
enum key_attribute attribute_flag(CK_ATTRIBUTE_TYPE type);

/* Implements C_GetAttributeValue. This function and the following ones are in object.c. */

struct result object_read(
    const struct session *session, CK_OBJECT_HANDLE handle, CK_ATTRIBUTE *template, CK_ULONG count);
/* Looks up the class of a key. Returns false if the logged-in user can't see the key. */
bool object_class(const struct session *session, CK_OBJECT_HANDLE handle, enum key_class *class);
/* Implements C_SetAttributeValue. */
struct result object_change(const struct session *session, CK_OBJECT_HANDLE handle,
    const CK_ATTRIBUTE *template, CK_ULONG count);
struct result object_delete(struct session *session, CK_OBJECT_HANDLE handle);
struct result object_find_init(
    struct session *session, const CK_ATTRIBUTE *template, CK_ULONG count);
/*
 * Implements C_FindObjects. If 'handles' is NULL, only counts the remaining matches, without
 * advancing the search. A nonzero 'max_count' also limits that count.
 */
struct result object_find(
    struct session *session, CK_OBJECT_HANDLE *handles, CK_ULONG max_count, CK_ULONG *count);
struct result object_find_final(struct session *session);

#endif
