/*
 * This header declares the parser for key templates, and the functions that create, wrap, unwrap,
 * and derive keys.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_TEMPLATE_H
#define LOCALHSM_LIBRARIES_PKCS11_TEMPLATE_H

#include "libraries/pkcs11/attribute.h"
#include "libraries/pkcs11/module.h"
#include "libraries/pkcs11/names.h"
#include "localhsm/key-numbers.h"

/* Maximum number of attributes in a parsed template. */
#define TEMPLATE_ATTRIBUTES_MAX 32
static_assert(TEMPLATE_ATTRIBUTES_MAX >= ATTR_COUNT, "a template cannot hold all attributes");

#define refuse_value(...) refuse(CKR_ATTRIBUTE_VALUE_INVALID, __VA_ARGS__)
#define refuse_missing(type)                                                                       \
	refuse(CKR_TEMPLATE_INCOMPLETE,                                                            \
	    "The template is missing %s, which CloudHSM requires" FIX                              \
	    "Add the attribute to the template",                                                   \
	    attribute_name(type).text)

/* An unparsed template, as the application passed it. */
struct raw_template {
	const CK_ATTRIBUTE *attributes;
	CK_ULONG count;
};

/* A template that template_read() has validated and parsed. */
struct template
{
	/* The template to pass to the HSM. It points into the other fields of this structure. */
	struct key_template key_template;
	enum key_type type;
	enum key_class class;
	char label[KEY_LABEL_SIZE];
	struct attribute_list list;
	struct attribute_value values[TEMPLATE_ATTRIBUTES_MAX];
	/* Parameters for generating the key. Each is 0 if the template doesn't specify it. */
	CK_ULONG value_len, modulus_bits;
	uint64_t public_exponent;
	bool has_exponent;
	CK_ULONG parameter_set;
	/* The key material to import. It points into the application's template. */
	struct key_numbers numbers;
	/* The parsed values of CKA_WRAP_TEMPLATE and CKA_UNWRAP_TEMPLATE. */
	struct conditions {
		struct key_filter filter;
		struct key_condition conditions[TEMPLATE_ATTRIBUTES_MAX];
		char label[KEY_LABEL_SIZE];
	} wraps, unwraps;
};

/*
 * Parses the application's attributes for a new key of the given type and class. Don't copy or move
 * the result, because it contains pointers to itself. Call template_done() even if parsing fails.
 */
struct result template_read(const struct raw_template *raw, enum origin origin, enum key_type type,
    enum key_class class, struct template *template);
void template_done(struct template *template);
/*
 * Reads CKA_KEY_TYPE and CKA_CLASS from a template. Use this function if the mechanism doesn't
 * determine the key's type and class. Fails if either attribute is missing or invalid.
 */
struct result template_read_kind(
    const struct raw_template *raw, enum key_type *type, enum key_class *class);
/*
 * Checks that an attribute's value has at most 'max_len' bytes, and that its pointer isn't NULL
 * unless the value is empty.
 */
struct result template_check_length(const CK_ATTRIBUTE *attribute, CK_ULONG max_len);
/* Returns the template's first attribute of the given type, or NULL if there is none. */
const CK_ATTRIBUTE *template_find(const struct raw_template *raw, CK_ATTRIBUTE_TYPE type);
bool template_is_certificate(const struct raw_template *raw);
/* Returns true if the template's class is CKO_CERTIFICATE or is unspecified. */
bool template_may_be_certificate(const struct raw_template *raw);

/* Returns true if the attribute type is CKA_WRAP_TEMPLATE or CKA_UNWRAP_TEMPLATE. */
bool template_is_nested(CK_ATTRIBUTE_TYPE type);
/* Fills in a key's CKA_WRAP_TEMPLATE or CKA_UNWRAP_TEMPLATE for C_GetAttributeValue. */
struct result template_fill_nested(
    const struct session *session, CK_OBJECT_HANDLE key, CK_ATTRIBUTE *attribute);

/* Checks that the session can create keys. The session must be read-write and logged in. */
struct result make_check_session(const struct session *session);
/*
 * Handles the result of creating a key in the HSM. If 'rc' is 0, sets *key to the new key's handle
 * and frees 'view'. Otherwise, converts 'err' to a PKCS #11 error.
 */
struct result make_finish_key(struct session *session, const struct template *template, int rc,
    struct key_view *view, const struct error *err, CK_OBJECT_HANDLE *key);
struct result make_secret_key(struct session *session, const CK_MECHANISM *mechanism,
    const struct raw_template *raw, CK_OBJECT_HANDLE *key);
struct result make_key_pair(struct session *session, const CK_MECHANISM *mechanism,
    const struct raw_template *public_raw, const struct raw_template *private_raw,
    CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key);
/* Imports a key from the plaintext key material in the template. */
struct result make_imported_key(
    struct session *session, const struct raw_template *raw, CK_OBJECT_HANDLE *key);

/* Implements C_CreateObject, which imports a plaintext key or stores a certificate. */

struct result object_create(
    struct session *session, const struct raw_template *raw, CK_OBJECT_HANDLE *object);

/* These two functions implement C_WrapKey and C_UnwrapKey. */

struct result wrap_key(struct session *session, const CK_MECHANISM *given,
    CK_OBJECT_HANDLE wrapping, CK_OBJECT_HANDLE key, unsigned char *out, CK_ULONG *out_len);
struct result unwrap_key(struct session *session, const CK_MECHANISM *given,
    CK_OBJECT_HANDLE unwrapping, const unsigned char *wrapped, CK_ULONG wrapped_len,
    const struct raw_template *raw, CK_OBJECT_HANDLE *key);

/* Implements C_DeriveKey. */

struct result derive_key(struct session *session, const CK_MECHANISM *mechanism,
    CK_OBJECT_HANDLE base, const struct raw_template *raw, CK_OBJECT_HANDLE *key);

#endif
