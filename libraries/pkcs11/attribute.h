/* Attributes of keys, as PKCS #11 has them. */
#ifndef LOCALHSM_LIBRARIES_PKCS11_ATTRIBUTE_H
#define LOCALHSM_LIBRARIES_PKCS11_ATTRIBUTE_H

#include "base/bytes.h"
#include "libraries/pkcs11/module.h"

/*
 * Appends the value. CKR_ATTRIBUTE_TYPE_INVALID if a key of this kind has no such attribute,
 * CKR_ATTRIBUTE_SENSITIVE if nobody may see it.
 */
CK_RV attribute_read(const struct key_view *key, CK_ATTRIBUTE_TYPE type, struct bytes *value);

/* The letter of a kind of key: see attribute.c. */
char attribute_kind(enum key_type type, enum key_class class);
/* How a key comes to be: each has templates of its own. */
enum making { MADE_GENERATED, MADE_CREATED, MADE_UNWRAPPED, MADE_DERIVED, MAKINGS };

/*
 * Whether a template for a new key of that kind may have the attribute: CKR_ATTRIBUTE_READ_ONLY,
 * CKR_TEMPLATE_INCONSISTENT, CKR_ATTRIBUTE_TYPE_INVALID. *flag is the engine's, or ATTR_COUNT for
 * what is no flag.
 */
CK_RV attribute_may_be_given(
    CK_ATTRIBUTE_TYPE type, enum making making, char kind, enum key_attribute *flag);
/* ATTR_COUNT for what is no flag. */
enum key_attribute attribute_flag(CK_ATTRIBUTE_TYPE type);
/* The other way round. */
CK_ATTRIBUTE_TYPE attribute_type_of_flag(enum key_attribute flag);
/* False: no key here is of that type, or class. */
bool attribute_type_of(CK_KEY_TYPE given, enum key_type *type);
bool attribute_class_of(CK_OBJECT_CLASS given, enum key_class *class);
CK_KEY_TYPE attribute_key_type(enum key_type type);
CK_OBJECT_CLASS attribute_class(enum key_class class);
/* Of CKA_EC_PARAMS; false: it is none of ours. */
bool attribute_curve(const void *params, size_t len, enum key_curve *curve);

/* object.c */

CK_RV object_read(
    const struct session *session, CK_OBJECT_HANDLE handle, CK_ATTRIBUTE *template, CK_ULONG count);
/* Of a key that the user sees: CKR_OBJECT_HANDLE_INVALID. */
CK_RV object_class(const struct session *session, CK_OBJECT_HANDLE handle, enum key_class *class);
CK_RV object_change(const struct session *session, CK_OBJECT_HANDLE handle,
    const CK_ATTRIBUTE *template, CK_ULONG count);
CK_RV object_delete(const struct session *session, CK_OBJECT_HANDLE handle);
CK_RV object_find_init(struct session *session, const CK_ATTRIBUTE *template, CK_ULONG count);
CK_RV object_find(
    struct session *session, CK_OBJECT_HANDLE *handles, CK_ULONG most, CK_ULONG *count);
CK_RV object_find_final(struct session *session);

#endif
