/* Templates of new keys: what the application wants, as the engine takes it. */
#ifndef LOCALHSM_LIBRARIES_PKCS11_TEMPLATE_H
#define LOCALHSM_LIBRARIES_PKCS11_TEMPLATE_H

#include "libraries/pkcs11/attribute.h"
#include "libraries/pkcs11/module.h"
#include "libraries/pkcs11/names.h"
#include "localhsm/key-numbers.h"

/* Room for each attribute of a key. */
#define TEMPLATE_FLAGS_MAX 32
_Static_assert(TEMPLATE_FLAGS_MAX >= ATTR_COUNT, "a template cannot hold all attributes");

#define refuse_value(...) refuse(CKR_ATTRIBUTE_VALUE_INVALID, __VA_ARGS__)
#define refuse_missing(type)                                                                       \
	refuse(CKR_TEMPLATE_INCOMPLETE,                                                            \
	    "The template is missing %s, which CloudHSM requires" FIX                              \
	    "Add the attribute to the template",                                                   \
	    attribute_name(type).text)

/* What the application gives. */
struct wanted {
	const CK_ATTRIBUTE *attributes;
	CK_ULONG count;
};

struct template
{
	struct key_template engine; /* borrows from the rest */
	enum key_type type;
	enum key_class class;
	char label[KEY_LABEL_SIZE];
	struct attribute_list list;
	struct attribute_value values[TEMPLATE_FLAGS_MAX];
	/* What decides how the key is made; 0 if it was not given. */
	CK_ULONG value_len, modulus_bits;
	uint64_t public_exponent;
	bool has_exponent;
	CK_ULONG parameter_set;
	struct key_numbers numbers; /* borrowed from the application */
	/* Templates of a wrapping key. */
	struct conditions {
		struct key_filter filter;
		struct key_condition conditions[TEMPLATE_FLAGS_MAX];
		char label[KEY_LABEL_SIZE];
	} wraps, unwraps;
};

/*
 * Fills template, which must stay where it is, from the attributes for a key of that type and
 * class. template_done frees it in any case.
 */
struct result template_read(const struct wanted *wanted, enum making making, enum key_type type,
    enum key_class class, struct template *template);
void template_done(struct template *template);
/* Which key it is about, for what is not told by a mechanism. CKR_TEMPLATE_INCOMPLETE,
 * CKR_ATTRIBUTE_VALUE_INVALID. */
struct result template_kind(
    const struct wanted *wanted, enum key_type *type, enum key_class *class);
/* Whether the value is there, and has at most that many bytes. */
struct result template_check_length(const CK_ATTRIBUTE *attribute, CK_ULONG most);
struct result template_copy_label(const CK_ATTRIBUTE *attribute, char label[KEY_LABEL_SIZE]);
const CK_ATTRIBUTE *template_find(const struct wanted *wanted, CK_ATTRIBUTE_TYPE type);
bool template_is_certificate(const struct wanted *wanted);
bool template_may_be_certificate(const struct wanted *wanted); /* it names no other class */

/* template-read.c: CKA_WRAP_TEMPLATE and CKA_UNWRAP_TEMPLATE, for C_GetAttributeValue */
bool template_is_one(CK_ATTRIBUTE_TYPE type);
struct result template_fill(
    const struct session *session, CK_OBJECT_HANDLE key, CK_ATTRIBUTE *attribute);

/* make.c */

/* Whether keys can be made in the session. */
struct result make_check_session(const struct session *session);
/* After the engine has answered rc: the key's handle, or what the application is told. */
struct result make_answer(struct session *session, const struct template *template, int rc,
    struct key_view *view, const struct error *err, CK_OBJECT_HANDLE *key);
struct result make_key(struct session *session, const CK_MECHANISM *mechanism,
    const struct wanted *wanted, CK_OBJECT_HANDLE *key);
struct result make_pair(struct session *session, const CK_MECHANISM *mechanism,
    const struct wanted *public_wanted, const struct wanted *private_wanted,
    CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key);
struct result make_from_numbers(
    struct session *session, const struct wanted *wanted, CK_OBJECT_HANDLE *key);

/* object.c: a key in clear, or a certificate */

struct result object_create(
    struct session *session, const struct wanted *wanted, CK_OBJECT_HANDLE *object);

/* wrap.c */

struct result wrap_key(struct session *session, const CK_MECHANISM *given,
    CK_OBJECT_HANDLE wrapping, CK_OBJECT_HANDLE key, unsigned char *out, CK_ULONG *out_len);
struct result unwrap_key(struct session *session, const CK_MECHANISM *given,
    CK_OBJECT_HANDLE unwrapping, const unsigned char *wrapped, CK_ULONG wrapped_len,
    const struct wanted *wanted, CK_OBJECT_HANDLE *key);

/* derive-key.c */

struct result derive_key(struct session *session, const CK_MECHANISM *mechanism,
    CK_OBJECT_HANDLE base, const struct wanted *wanted, CK_OBJECT_HANDLE *key);

#endif
