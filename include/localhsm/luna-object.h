/*
 * Provides PKCS #11-style sessions, objects, and cryptography for a Luna partition or a
 * high-availability (HA) group of partitions.
 *
 * List the slots with luna_slots(), open a session on one of them, and log in. Call these functions
 * outside a transaction. To convert an error to a PKCS #11 return code, use luna_return_of().
 */
#ifndef LOCALHSM_LUNA_OBJECT_H
#define LOCALHSM_LUNA_OBJECT_H

#include "base/attributes.h"
#include "base/secret.h"
#include "localhsm/cipher.h"
#include "localhsm/key.h"
#include "localhsm/luna.h"

enum luna_code {
#define RETURN(name, number) LUNA_CKR_##name,
#include "localhsm/luna-returns.def"
#undef RETURN
};
/*
 * Sets 'err' to ERR_LUNA_REFUSED, with the PKCS #11 return code 'code' and a printf-style
 * explanation. Returns ERR_LUNA_REFUSED.
 */
int luna_refuse(struct error *err, enum luna_code code, const char *format, ...) PRINTF_LIKE(3, 4);

struct luna_return {
	const char *name; /* For example, "CKR_PIN_INCORRECT". */
	uint32_t number;
};
/*
 * Returns the PKCS #11 return code for an error. Returns NULL if the error doesn't come from an
 * HSM, such as a file error.
 */
const struct luna_return *luna_return_of(const struct error *err);

/* Attributes */

enum luna_attribute {
#define ATTRIBUTE(name, kind, objects, change) LUNA_##name,
#include "localhsm/luna-attributes.def"
#undef ATTRIBUTE
	LUNA_ATTRIBUTES
};
/*
 * Types of attribute values. A flag is one byte. A number is four bytes in big-endian order. A date
 * is either YYYYMMDD or empty.
 */
enum luna_value_type { LUNA_IS_FLAG, LUNA_IS_NUMBER, LUNA_IS_TEXT, LUNA_IS_DATE, LUNA_IS_BYTES };
/* Returns a name such as "CKA_LABEL". */
const char *luna_attribute_name(enum luna_attribute attribute);
enum luna_value_type luna_attribute_type(enum luna_attribute attribute);

enum luna_class {
	LUNA_CKO_DATA,
	LUNA_CKO_CERTIFICATE,
	LUNA_CKO_PUBLIC_KEY,
	LUNA_CKO_PRIVATE_KEY,
	LUNA_CKO_SECRET_KEY,
};
enum luna_key_type {
	LUNA_CKK_RSA = 0,
	LUNA_CKK_EC = 3,
	LUNA_CKK_GENERIC_SECRET = 0x10,
	LUNA_CKK_DES3 = 0x15,
	LUNA_CKK_AES = 0x1f,
};

/*
 * A set of attribute values. Initialize it with zeros, and free it with luna_template_done(). If a
 * setter runs out of memory, it sets 'failed', and the function that later uses the template
 * reports the error.
 */
struct luna_template {
	uint64_t present; /* Bit n is set if attribute n has a value. */
	struct secret values[LUNA_ATTRIBUTES];
	bool failed;
};
void luna_template_done(struct luna_template *template);
void luna_set(struct luna_template *to, enum luna_attribute which, const void *data, size_t len);
void luna_set_text(struct luna_template *to, enum luna_attribute which, const char *text);
void luna_set_flag(struct luna_template *to, enum luna_attribute which, bool flag);
void luna_set_number(struct luna_template *to, enum luna_attribute which, uint32_t number);
void luna_set_curve(struct luna_template *to, enum key_curve curve); /* Sets CKA_ECDSA_PARAMS. */
void luna_unset(struct luna_template *from, enum luna_attribute which);
bool luna_has(const struct luna_template *template, enum luna_attribute which);
/*
 * If the template doesn't have the attribute, luna_flag() returns false, luna_number() returns 0,
 * and luna_text() returns "".
 */
bool luna_flag(const struct luna_template *template, enum luna_attribute which);
uint32_t luna_number(const struct luna_template *template, enum luna_attribute which);
const char *luna_text(const struct luna_template *template, enum luna_attribute which);
/*
 * Parses a SubjectPublicKeyInfo, and sets the template's class, key type, and public key
 * components.
 */
MUST_CHECK int luna_set_public_key(
    struct luna_template *to, const void *spki, size_t len, struct error *err);

/* A PKCS #11 slot, which represents either a partition or a high-availability (HA) group. */
struct luna_slot {
	uint64_t serial; /* Serial number of the partition or HA group. */
	char label[LUNA_NAME_MAX + 1];
	bool is_group;
};
/*
 * Lists the slots that the client machine 'host' can use. Partitions come first, followed by
 * high-availability groups. Slot numbers start at 1, so the first element is slot 1. The caller
 * frees the array with free().
 */
MUST_CHECK int luna_slots(struct store *store, const char *host, struct luna_slot **slots,
    size_t *count, struct error *err);
/* Gets the partition in a slot. For a high-availability group, gets the first reachable member. */
MUST_CHECK int luna_slot_partition(struct store *store, const char *host,
    const struct luna_slot *slot, struct luna_partition *partition, struct error *err);

/* An open session. Operations on a NULL session fail with CKR_SESSION_HANDLE_INVALID. */
struct luna_session;
/*
 * Opens a session. 'host' is the client's host name, or NULL if the caller runs on the Luna
 * appliance itself. 'store' and 'host' must outlive the session.
 */
MUST_CHECK int luna_session_open(struct store *store, const char *host,
    const struct luna_slot *slot, struct luna_session **session, struct error *err);
void luna_session_close(struct luna_session *session); /* Does nothing if 'session' is NULL. */
MUST_CHECK int luna_session_login(
    struct luna_session *session, enum luna_role role, const struct secret *pin, struct error *err);
MUST_CHECK int luna_session_logout(struct luna_session *session, struct error *err);
/* Changes the PIN of the logged-in role, or the Crypto Officer's PIN if nobody is logged in. */
MUST_CHECK int luna_session_change_pin(struct luna_session *session, const struct secret *old_pin,
    const struct secret *new_pin, struct error *err);
/* Sets the Crypto Officer's PIN and unlocks that role. The security officer must be logged in. */
MUST_CHECK int luna_session_init_pin(
    struct luna_session *session, const struct secret *pin, struct error *err);

struct luna_session_info {
	bool is_logged_in;
	enum luna_role role;
	/*
	 * Number of Luna partitions that the session is still connected to. A session on a
	 * high-availability group can have several.
	 */
	size_t n_members;
};
MUST_CHECK int luna_session_info(
    struct luna_session *session, struct luna_session_info *info, struct error *err);

/*
 * The following functions manage objects. If a template omits a Boolean attribute, the attribute
 * defaults to false. The exceptions are CKA_PRIVATE, CKA_SENSITIVE, and CKA_MODIFIABLE, which
 * default to true.
 */

/*
 * Creates a data object, certificate, or public key. To import a secret or private key, use
 * luna_unwrap().
 */
MUST_CHECK int luna_object_create(struct luna_session *session,
    const struct luna_template *template, uint64_t *handle, struct error *err);
MUST_CHECK int luna_object_copy(struct luna_session *session, uint64_t handle,
    const struct luna_template *changes, uint64_t *copy, struct error *err);
MUST_CHECK int luna_object_set(struct luna_session *session, uint64_t handle,
    const struct luna_template *changes, struct error *err);
MUST_CHECK int luna_object_destroy(
    struct luna_session *session, uint64_t handle, struct error *err);
/* Adds all of the object's readable attributes to 'attributes'. */
MUST_CHECK int luna_object_get(struct luna_session *session, uint64_t handle,
    struct luna_template *attributes, struct error *err);
/*
 * Checks that the result of luna_object_get() contains an attribute. Fails with
 * CKR_ATTRIBUTE_SENSITIVE if the value is secret, or CKR_ATTRIBUTE_TYPE_INVALID if the object has
 * no such attribute.
 */
MUST_CHECK int luna_check_readable(
    const struct luna_template *attributes, enum luna_attribute which, struct error *err);
/* Gets the number of bytes of partition storage that an object uses. */
MUST_CHECK int luna_object_size(
    struct luna_session *session, uint64_t handle, uint64_t *size, struct error *err);
/* Appends the SubjectPublicKeyInfo of a public or private key to 'spki'. */
MUST_CHECK int luna_object_get_spki(
    struct luna_session *session, uint64_t handle, struct bytes *spki, struct error *err);
/*
 * luna_object_find() calls this function for each object that matches all attributes in 'filter'.
 * The callback must not use the session.
 */
typedef void luna_object_fn(void *context, uint64_t handle, const struct luna_template *attributes);
MUST_CHECK int luna_object_find(struct luna_session *session, const struct luna_template *filter,
    luna_object_fn *callback, void *context, struct error *err);

/* Keys */

/*
 * Generates a secret key. The template must contain CKA_KEY_TYPE. It must also contain
 * CKA_VALUE_LEN, except for a 3DES key.
 */
MUST_CHECK int luna_generate_key(struct luna_session *session, const struct luna_template *template,
    uint64_t *handle, struct error *err);
/*
 * Generates a key pair. The public template must contain CKA_KEY_TYPE. It also needs
 * CKA_MODULUS_BITS and CKA_PUBLIC_EXPONENT for RSA, or CKA_ECDSA_PARAMS for EC.
 */
MUST_CHECK int luna_generate_pair(struct luna_session *session,
    const struct luna_template *public_template, const struct luna_template *private_template,
    uint64_t *public_handle, uint64_t *private_handle, struct error *err);

/* Mechanisms */

/* Operations that a mechanism supports. The values are the CKF_* mechanism flags of PKCS #11. */
enum luna_function {
	LUNA_ENCRYPTS = 0x100,
	LUNA_DECRYPTS = 0x200,
	LUNA_DIGESTS = 0x400,
	LUNA_SIGNS = 0x800,
	LUNA_VERIFIES = 0x2000,
	LUNA_GENERATES = 0x8000,
	LUNA_GENERATES_PAIR = 0x10000,
	LUNA_WRAPS = 0x20000,
	LUNA_UNWRAPS = 0x40000,
	LUNA_DERIVES = 0x80000,
};
struct luna_mechanism {
	const char *name; /* NULL marks the end of the luna_mechanisms table. */
	uint32_t number;
	unsigned functions;
	enum luna_key_type key_type;
	enum cipher_mechanism cipher;
	enum hash_function hash;
	/*
	 * Before a key is wrapped, it is padded with zeros to a multiple of this size. A value of 0
	 * means no padding.
	 */
	unsigned block;
	bool hashes_data; /* True if the mechanism hashes the data before signing it. */
	bool is_non_fips;
};
extern const struct luna_mechanism luna_mechanisms[];
/*
 * Returns true if the partition allows the mechanism. In FIPS mode, only FIPS-approved mechanisms
 * are allowed.
 */
bool luna_supports(const struct luna_partition *partition, const struct luna_mechanism *mechanism);

struct luna_key_sizes {
	enum luna_key_type luna_type;
	enum key_type type;
	/* Sizes are in bytes for secret keys, and in bits for key pairs. */
	unsigned min, max, step;
	bool is_pair;
};
/* Returns the allowed sizes for a CKK_* key type, or NULL if the type isn't simulated. */
const struct luna_key_sizes *luna_key_sizes(uint32_t type);

/* Parameters of a cryptographic operation. The caller owns all memory that the fields point to. */
struct luna_call {
	const char *mechanism; /* Mechanism name, such as "CKM_SHA256_RSA_PKCS". */
	uint64_t key;
	/* A 16-byte IV for CBC mode, or NULL for an all-zero IV. 3DES uses the first 8 bytes. */
	const unsigned char *iv;
	const void *source; /* The OAEP label, which PKCS #11 calls source data. */
	size_t source_len;
	const void *data;
	size_t len;
};
/*
 * The following functions append their results to 'out'. An ECDSA signature is the concatenation of
 * r and s.
 */
MUST_CHECK int luna_sign(struct luna_session *session, const struct luna_call *call,
    struct bytes *out, struct error *err);
MUST_CHECK int luna_verify(struct luna_session *session, const struct luna_call *call,
    const struct bytes *signature, struct error *err);
MUST_CHECK int luna_encrypt(struct luna_session *session, const struct luna_call *call,
    struct bytes *out, struct error *err);
MUST_CHECK int luna_decrypt(struct luna_session *session, const struct luna_call *call,
    struct bytes *out, struct error *err);
MUST_CHECK int luna_digest(struct luna_session *session, const struct luna_call *call,
    struct bytes *out, struct error *err);
MUST_CHECK int luna_random(struct luna_session *session, void *data, size_t len, struct error *err);
/* Wraps the key whose handle is 'payload'. Only secret keys can be wrapped. */
MUST_CHECK int luna_wrap(struct luna_session *session, const struct luna_call *call,
    uint64_t payload, struct bytes *out, struct error *err);
/*
 * Unwraps a key. The template must contain CKA_KEY_TYPE. If the key was padded with zeros for
 * wrapping, set CKA_VALUE_LEN to remove the padding.
 */
MUST_CHECK int luna_unwrap(struct luna_session *session, const struct luna_call *call,
    const struct luna_template *template, uint64_t *handle, struct error *err);
/*
 * Derives a secret key. The template needs the same attributes as for luna_generate_key(). For
 * ECDH, call->data is the peer's public point.
 */
MUST_CHECK int luna_derive(struct luna_session *session, const struct luna_call *call,
    const struct luna_template *template, uint64_t *handle, struct error *err);

#endif
