/* Generates keys, and creates objects from attribute templates. */
#include "luna/object/object.h"

#include "base/guess.h"
#include "crypto/crypto.h"

#define FIPS_EXPONENT_MIN 65537

const struct luna_key_sizes *luna_key_sizes_of(const struct luna_object *key)
{
	return luna_key_sizes(luna_number(&key->attributes, LUNA_CKA_KEY_TYPE));
}

static int copy_key_type(
    const struct luna_template *template, struct luna_object *key, struct error *err)
{
	int rc = luna_require(template, LUNA_CKA_KEY_TYPE, err);

	luna_set_number(
	    &key->attributes, LUNA_CKA_KEY_TYPE, luna_number(template, LUNA_CKA_KEY_TYPE));
	if (rc == 0 && !luna_key_sizes_of(key))
		rc = luna_refuse(err, LUNA_CKR_MECHANISM_INVALID,
		    "localhsm simulates only AES, DES3, generic secret, RSA, and ECDSA keys");
	return rc;
}

static int begin(const struct luna_session *session, enum luna_step step, enum luna_class class,
    const struct luna_template *template, struct luna_object *object, struct error *err)
{
	luna_set_number(&object->attributes, LUNA_CKA_CLASS, class);
	return luna_apply_template(&session->members[0], step, template, &object->attributes, err);
}

int luna_key_begin(struct luna_session *session, const struct luna_template *template,
    struct luna_object *key, struct error *err)
{
	int rc = luna_session_check(session, LUNA_OFFICER, err);

	if (rc == 0)
		rc = copy_key_type(template, key, err);
	if (rc != 0)
		return rc;
	return begin(session, LUNA_MAKING_KEY,
	    luna_key_sizes_of(key)->is_pair ? LUNA_CKO_PRIVATE_KEY : LUNA_CKO_SECRET_KEY, template,
	    key, err);
}

static int begin_public(const struct luna_session *session, enum luna_step step,
    const struct luna_template *template, struct luna_object *key, struct error *err)
{
	int rc = copy_key_type(template, key, err);

	if (rc == 0 && !luna_key_sizes_of(key)->is_pair)
		rc = luna_refuse(err, LUNA_CKR_TEMPLATE_INCONSISTENT,
		    "a public key must be of type RSA or ECDSA");
	return rc == 0 ? begin(session, step, LUNA_CKO_PUBLIC_KEY, template, key, err) : rc;
}

static int check_size(const struct luna_key_sizes *sizes, size_t size, struct error *err)
{
	if (size >= sizes->min && size <= sizes->max && size % sizes->step == 0)
		return 0;
	return luna_refuse(err, LUNA_CKR_KEY_SIZE_RANGE,
	    "localhsm supports %s keys of %u to %u %s, in steps of %u", key_type_name(sizes->type),
	    sizes->min, sizes->max, sizes->is_pair ? "bits" : "bytes", sizes->step);
}

int luna_key_length(const struct luna_object *key, size_t *length, struct error *err)
{
	const struct luna_key_sizes *sizes = luna_key_sizes_of(key);

	if (sizes->is_pair)
		return luna_refuse(
		    err, LUNA_CKR_TEMPLATE_INCONSISTENT, "the key must be a secret key");
	*length = sizes->min;
	if (luna_has(&key->attributes, LUNA_CKA_VALUE_LEN))
		*length = luna_number(&key->attributes, LUNA_CKA_VALUE_LEN);
	else if (sizes->min != sizes->max)
		return luna_require(&key->attributes, LUNA_CKA_VALUE_LEN, err);
	return check_size(sizes, *length, err);
}

static int check_curve(
    const struct luna_session *session, const struct luna_object *key, struct error *err)
{
	enum key_curve curve = CURVE_NONE;
	int rc = luna_curve(&key->attributes, &curve, err);

	if (rc == 0 && curve == CURVE_SECP256K1 && luna_is_fips(&session->members[0])) {
		guess_record(GUESS_CKDEMO_FIPS);
		rc = luna_refuse(err, LUNA_CKR_ATTRIBUTE_VALUE_INVALID,
		    "secp256k1 requires HSM policy 12 (Allow non-FIPS algorithms) to be on");
	}
	return rc;
}

int luna_key_finish(const struct luna_session *session, struct luna_object *key, struct error *err)
{
	const struct luna_key_sizes *sizes = luna_key_sizes_of(key);
	int rc = 0;

	if (!sizes->is_pair) {
		if (sizes->type == KEY_DES3)
			crypto_set_des_parity(&key->material);
		luna_set_number(&key->attributes, LUNA_CKA_VALUE_LEN, (uint32_t)key->material.len);
		return check_size(sizes, key->material.len, err);
	}
	if (key->spki.len == 0)
		rc = crypto_public_of_private(&key->material, &key->spki, err);
	if (rc == 0)
		rc = luna_set_public_key(&key->attributes, key->spki.data, key->spki.len, err);
	if (key->material.len > 0) {
		luna_set_number(&key->attributes, LUNA_CKA_CLASS, LUNA_CKO_PRIVATE_KEY);
		luna_unset(&key->attributes, LUNA_CKA_EC_POINT);
	}
	return rc == 0 && sizes->type == KEY_EC ? check_curve(session, key, err) : rc;
}

static int finish_generated(
    const struct luna_session *session, struct luna_object *key, struct error *err)
{
	struct luna_template *attributes = &key->attributes;

	luna_set_flag(attributes, LUNA_CKA_LOCAL, true);
	if (luna_is_sensitive(attributes)) {
		luna_set_flag(attributes, LUNA_CKA_ALWAYS_SENSITIVE, true);
		luna_set_flag(attributes, LUNA_CKA_NEVER_EXTRACTABLE,
		    !luna_flag(attributes, LUNA_CKA_EXTRACTABLE));
	}
	return luna_key_finish(session, key, err);
}

int luna_generate_key(struct luna_session *session, const struct luna_template *template,
    uint64_t *handle, struct error *err)
{
	struct luna_object key = {0};
	size_t length = 0;
	int rc = luna_key_begin(session, template, &key, err);

	if (rc == 0)
		rc = luna_key_length(&key, &length, err);
	if (rc == 0)
		rc = crypto_generate(
		    SECRET_SPEC(luna_key_sizes_of(&key)->type, length), &key.material, NULL, err);
	if (rc == 0)
		rc = finish_generated(session, &key, err);
	if (rc == 0)
		rc = luna_objects_add(session, &key, 1, handle, err);
	luna_object_done(&key);
	return rc;
}

static int generate_rsa(const struct luna_session *session, struct luna_object *public_key,
    struct secret *material, struct error *err)
{
	const struct secret *given = &public_key->attributes.values[LUNA_CKA_PUBLIC_EXPONENT];
	uint32_t bits = luna_number(&public_key->attributes, LUNA_CKA_MODULUS_BITS);
	unsigned min_exponent = luna_is_fips(&session->members[0]) ? FIPS_EXPONENT_MIN : 3;
	uint64_t exponent = 0;
	int rc = check_size(luna_key_sizes_of(public_key), bits, err);

	for (size_t i = 0; i < given->len && given->len <= sizeof(exponent); i++)
		exponent = exponent << 8 | given->data[i];
	if (rc == 0 && exponent < min_exponent && exponent >= 3 && exponent % 2 == 1)
		guess_record(GUESS_CKDEMO_FIPS);
	if (rc == 0 && (exponent < min_exponent || exponent % 2 == 0))
		rc = luna_refuse(err, LUNA_CKR_ATTRIBUTE_VALUE_INVALID,
		    "the public exponent must be odd, and at least %u on this HSM", min_exponent);
	return rc == 0 ? crypto_generate(RSA_SPEC(bits, exponent), material, &public_key->spki, err)
		       : rc;
}

static int generate_material(const struct luna_session *session, struct luna_object *public_key,
    struct secret *material, struct error *err)
{
	enum key_curve curve = CURVE_NONE;
	int rc;

	if (luna_key_sizes_of(public_key)->type == KEY_RSA)
		return generate_rsa(session, public_key, material, err);
	rc = luna_curve(&public_key->attributes, &curve, err);
	return rc == 0 ? crypto_generate(EC_SPEC(curve), material, &public_key->spki, err) : rc;
}

int luna_generate_pair(struct luna_session *session, const struct luna_template *public_template,
    const struct luna_template *private_template, uint64_t *public_handle, uint64_t *private_handle,
    struct error *err)
{
	enum { PUBLIC, PRIVATE, KEYS_IN_PAIR };
	struct luna_object keys[KEYS_IN_PAIR] = {{0}};
	uint64_t handles[KEYS_IN_PAIR] = {0};
	int rc = luna_session_check(session, LUNA_OFFICER, err);

	if (rc == 0)
		rc = begin_public(session, LUNA_MAKING_KEY, public_template, &keys[PUBLIC], err);
	if (rc == 0)
		rc = copy_key_type(public_template, &keys[PRIVATE], err);
	if (rc == 0)
		rc = begin(session, LUNA_MAKING_KEY, LUNA_CKO_PRIVATE_KEY, private_template,
		    &keys[PRIVATE], err);
	if (rc == 0)
		rc = generate_material(session, &keys[PUBLIC], &keys[PRIVATE].material, err);
	for (size_t i = 0; rc == 0 && i < KEYS_IN_PAIR; i++)
		rc = finish_generated(session, &keys[i], err);
	if (rc == 0)
		rc = luna_objects_add(session, keys, KEYS_IN_PAIR, handles, err);
	*public_handle = handles[PUBLIC];
	*private_handle = handles[PRIVATE];
	luna_object_done(&keys[PUBLIC]);
	luna_object_done(&keys[PRIVATE]);
	return rc;
}

static struct key_number number_of(const struct luna_template *template, enum luna_attribute which)
{
	return (struct key_number){template->values[which].data, template->values[which].len};
}

static int create_public(const struct luna_session *session, const struct luna_template *template,
    struct luna_object *key, struct error *err)
{
	struct key_numbers numbers = {
	    .modulus = number_of(template, LUNA_CKA_MODULUS),
	    .public_exponent = number_of(template, LUNA_CKA_PUBLIC_EXPONENT),
	    .ec_point = number_of(template, LUNA_CKA_EC_POINT),
	};
	bool is_rsa = luna_number(template, LUNA_CKA_KEY_TYPE) == LUNA_CKK_RSA;
	int rc = begin_public(session, LUNA_CREATING, template, key, err);

	if (rc == 0)
		rc = luna_require(template, is_rsa ? LUNA_CKA_MODULUS : LUNA_CKA_EC_POINT, err);
	if (rc == 0)
		rc = is_rsa ? luna_require(template, LUNA_CKA_PUBLIC_EXPONENT, err)
			    : luna_curve(template, &numbers.curve, err);
	if (rc == 0)
		rc = crypto_key_of_numbers(luna_key_sizes_of(key)->type, KEY_CLASS_PUBLIC, &numbers,
		    &key->material, &key->spki, err);
	return rc == 0 ? luna_key_finish(session, key, err) : rc;
}

static int create(const struct luna_session *session, const struct luna_template *template,
    struct luna_object *object, struct error *err)
{
	int rc;

	switch (luna_number(template, LUNA_CKA_CLASS)) {
	case LUNA_CKO_DATA:
		luna_set_text(&object->attributes, LUNA_CKA_VALUE, "");
		return begin(session, LUNA_CREATING, LUNA_CKO_DATA, template, object, err);
	case LUNA_CKO_CERTIFICATE:
		rc = begin(session, LUNA_CREATING, LUNA_CKO_CERTIFICATE, template, object, err);
		return rc == 0 ? luna_require(template, LUNA_CKA_VALUE, err) : rc;
	case LUNA_CKO_PUBLIC_KEY:
		return create_public(session, template, object, err);
	default:
		return luna_refuse(err, LUNA_CKR_TEMPLATE_INCONSISTENT,
		    "only data objects, certificates, and public keys can be created from a "
		    "template; secret and private keys must be generated or unwrapped");
	}
}

int luna_object_create(struct luna_session *session, const struct luna_template *template,
    uint64_t *handle, struct error *err)
{
	struct luna_object object = {0};
	int rc = luna_session_check(session, LUNA_OFFICER, err);

	if (rc == 0)
		rc = luna_require(template, LUNA_CKA_CLASS, err);
	if (rc == 0)
		rc = create(session, template, &object, err);
	if (rc == 0)
		rc = luna_objects_add(session, &object, 1, handle, err);
	luna_object_done(&object);
	return rc;
}
