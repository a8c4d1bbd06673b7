/* A key inside an HSM: its material and what is derived from it, and its one serialised form. */
#include "partition/key/object.h"

#include "base/error.h"
#include "crypto/crypto.h"

#include <stdlib.h>
#include <string.h>

#define KEY_OBJECT_FORMAT 1
#define KEY_OBJECT_FORMAT_TEMPLATES                                                                \
	2 /* the same with the templates after it, where there are any */

void key_object_init(struct key_object *key)
{
	memset(key, 0, sizeof(*key));
}

void key_object_done(struct key_object *key)
{
	key_view_done(&key->view);
	secret_done(&key->material);
	bytes_done(&key->public_material);
	bytes_done(&key->wrap_template);
	bytes_done(&key->unwrap_template);
	memset(key, 0, sizeof(*key));
}

int key_object_copy(struct key_object *to, const struct key_object *from, struct error *err)
{
	int rc;

	key_object_init(to);
	memcpy(to->lineage, from->lineage, sizeof(to->lineage));
	to->is_imported = from->is_imported;
	to->is_derived = from->is_derived;
	to->is_from_hsm1 = from->is_from_hsm1;
	rc = key_view_copy(&to->view, &from->view, err);
	if (rc == 0 && secret_copy(&to->material, &from->material))
		rc = error_raise(err, ERR_MEMORY);
	bytes_append(&to->public_material, from->public_material.data, from->public_material.len);
	bytes_append(&to->wrap_template, from->wrap_template.data, from->wrap_template.len);
	bytes_append(&to->unwrap_template, from->unwrap_template.data, from->unwrap_template.len);
	if (rc == 0 && (bytes_failed(&to->public_material) || bytes_failed(&to->wrap_template) ||
			   bytes_failed(&to->unwrap_template)))
		rc = error_raise(err, ERR_MEMORY);
	if (rc != 0)
		key_object_done(to);
	return rc;
}

/* Sets the attributes that follow from the key's public material, which 'info' describes. */
static int describe_public(
    struct key_object *key, const struct crypto_public_info *info, struct error *err)
{
	struct key_view *view = &key->view;
	int rc;

	view->curve = info->curve;
	view->modulus_size_bits = info->modulus_bits;
	view->mldsa_algorithm = info->mldsa_algorithm;
	view->key_length_bytes = info->length_bytes;
	bytes_append(&view->ec_point, info->ec_point.data, info->ec_point.len);
	bytes_append(&view->public_exponent, info->public_exponent.data, info->public_exponent.len);
	bytes_append(&view->modulus, info->modulus.data, info->modulus.len);
	if (bytes_failed(&view->ec_point) || bytes_failed(&view->public_exponent) ||
	    bytes_failed(&view->modulus))
		return error_raise(err, ERR_MEMORY);
	view->has_check_value = true;
	rc = crypto_check_value_public(
	    key->public_material.data, key->public_material.len, view->check_value, err);
	if (rc == 0 && view->class == KEY_CLASS_PRIVATE)
		rc = crypto_private_length(&key->material, &view->key_length_bytes, err);
	return rc;
}

/* Decodes the public material once, for 'key' and for 'other_half' unless that is NULL. */
static int derive_public(struct key_object *key, struct key_object *other_half, struct error *err)
{
	struct crypto_public_info info;
	int rc =
	    crypto_public_info(key->public_material.data, key->public_material.len, &info, err);

	if (rc != 0)
		return rc;
	rc = describe_public(key, &info, err);
	if (rc == 0 && other_half)
		rc = describe_public(other_half, &info, err);
	crypto_public_info_done(&info);
	return rc;
}

int key_object_generate_pair(const struct key_spec *spec, struct key_object *public_key,
    struct key_object *private_key, struct error *err)
{
	struct bytes *spki = &public_key->public_material;
	int rc = crypto_generate(spec, &private_key->material, spki, err);

	bytes_append(&private_key->public_material, spki->data, spki->len);
	if (rc == 0 && bytes_failed(&private_key->public_material))
		rc = error_raise(err, ERR_MEMORY);
	return rc == 0 ? derive_public(public_key, private_key, err) : rc;
}

int key_object_set_material(struct key_object *key, struct secret *material,
    struct bytes *public_material, struct error *err)
{
	struct key_view *view = &key->view;

	if (material)
		secret_move(&key->material, material);
	if (public_material) {
		bytes_done(&key->public_material);
		key->public_material = *public_material;
		bytes_init(public_material);
	}
	if (view->class != KEY_CLASS_SECRET)
		return derive_public(key, NULL, err);
	view->key_length_bytes = (uint32_t)key->material.len;
	view->has_check_value = view->type != KEY_GENERIC_SECRET;
	return view->has_check_value ? crypto_check_value_symmetric(
					   view->type, &key->material, view->check_value, err)
				     : 0;
}

bool key_object_is_shared_with(const struct key_object *key, const char *username)
{
	for (size_t i = 0; i < key->view.n_sharees; i++) {
		if (strcmp(key->view.sharees[i].username, username) == 0)
			return true;
	}
	return false;
}

int key_object_add_sharee(struct key_object *key, const char *username, struct error *err)
{
	struct key_view *view = &key->view;
	struct key_sharee *grown = reallocarray(view->sharees, view->n_sharees + 1, sizeof(*grown));

	if (!grown)
		return error_raise(err, ERR_MEMORY);
	view->sharees = grown;
	memset(&grown[view->n_sharees], 0, sizeof(*grown));
	memcpy(grown[view->n_sharees].username, username, strnlen(username, USERNAME_MAX));
	view->n_sharees++;
	return 0;
}

void key_object_remove_sharee(struct key_object *key, const char *username)
{
	struct key_view *view = &key->view;

	for (size_t i = 0; i < view->n_sharees; i++) {
		if (strcmp(view->sharees[i].username, username) != 0)
			continue;
		memmove(&view->sharees[i], &view->sharees[i + 1],
		    (view->n_sharees - i - 1) * sizeof(*view->sharees));
		view->n_sharees--;
		return;
	}
}

/* Serialised form: big-endian integers and length-prefixed bytes, in this order. */

static bool put_u32(struct secret *out, uint32_t value)
{
	unsigned char data[4] = {(unsigned char)(value >> 24), (unsigned char)(value >> 16),
	    (unsigned char)(value >> 8), (unsigned char)value};

	return secret_append(out, data, sizeof(data)) == 0;
}

static bool put_u64(struct secret *out, uint64_t value)
{
	return put_u32(out, (uint32_t)(value >> 32)) && put_u32(out, (uint32_t)value);
}

static bool put_blob(struct secret *out, const void *data, size_t len)
{
	return put_u32(out, (uint32_t)len) && (len == 0 || secret_append(out, data, len) == 0);
}

static bool put_text(struct secret *out, const char *text)
{
	return put_blob(out, text, strlen(text));
}

/* One slot holds what the type has: the curve of EC keys, or the parameter set of ML-DSA keys. */
static uint32_t parameters_of(const struct key_view *view)
{
	return view->type == KEY_ML_DSA ? (uint32_t)view->mldsa_algorithm : (uint32_t)view->curve;
}

static bool put_sharees(struct secret *out, const struct key_view *view)
{
	bool good = put_u32(out, (uint32_t)view->n_sharees);

	for (size_t i = 0; good && i < view->n_sharees; i++)
		good = put_text(out, view->sharees[i].username);
	return good;
}

int key_object_write(const struct key_object *key, struct secret *plain, struct error *err)
{
	const struct key_view *v = &key->view;
	bool has_templates = key->wrap_template.len > 0 || key->unwrap_template.len > 0;
	bool good =
	    put_u32(plain, has_templates ? KEY_OBJECT_FORMAT_TEMPLATES : KEY_OBJECT_FORMAT) &&
	    put_blob(plain, key->lineage, sizeof(key->lineage)) && put_u64(plain, v->reference) &&
	    put_text(plain, v->owner) && put_sharees(plain, v) &&
	    put_u32(plain, v->manage_quorum) && put_u32(plain, v->use_quorum) &&
	    put_u32(plain, (uint32_t)v->type) && put_u32(plain, (uint32_t)v->class) &&
	    put_text(plain, v->label) && put_blob(plain, v->id, v->id_len) &&
	    put_u32(plain, v->has_check_value) &&
	    put_blob(plain, v->check_value, sizeof(v->check_value)) && put_u64(plain, v->flags) &&
	    put_u32(plain, v->key_length_bytes) && put_u32(plain, parameters_of(v)) &&
	    put_blob(plain, v->ec_point.data, v->ec_point.len) &&
	    put_blob(plain, v->public_exponent.data, v->public_exponent.len) &&
	    put_blob(plain, v->modulus.data, v->modulus.len) &&
	    put_u32(plain, v->modulus_size_bits) &&
	    put_blob(plain, key->material.data, key->material.len) &&
	    put_blob(plain, key->public_material.data, key->public_material.len) &&
	    (!has_templates ||
		(put_blob(plain, key->wrap_template.data, key->wrap_template.len) &&
		    put_blob(plain, key->unwrap_template.data, key->unwrap_template.len)));

	return good ? 0 : error_raise(err, ERR_MEMORY);
}

static bool has_same_sharees(const struct key_object *a, const struct key_object *b)
{
	for (size_t i = 0; i < a->view.n_sharees; i++) {
		if (!key_object_is_shared_with(b, a->view.sharees[i].username))
			return false;
	}
	return a->view.n_sharees == b->view.n_sharees;
}

int key_object_equal(
    const struct key_object *a, const struct key_object *b, bool *equal, struct error *err)
{
	struct secret first = SECRET_INIT, second = SECRET_INIT;
	struct key_object reordered = *b; /* owns nothing */
	int rc;

	*equal = false;
	if (!has_same_sharees(a, b))
		return 0;
	reordered.view.sharees = a->view.sharees;
	rc = key_object_write(a, &first, err);
	if (rc == 0)
		rc = key_object_write(&reordered, &second, err);
	*equal = rc == 0 && secret_equal(&first, &second);
	secret_done(&first);
	secret_done(&second);
	return rc;
}

/* False when memory runs out. */
/* Earlier releases shared a key with any number of the users of an HSM. */
#define STORED_SHAREES_MAX 1024

static bool get_sharees(struct bytes_reader *in, struct key_object *key)
{
	uint32_t count = bytes_read_u32(in);
	char name[USERNAME_MAX + 1];

	if (count > STORED_SHAREES_MAX)
		in->failed = true;
	for (uint32_t i = 0; !in->failed && i < count; i++) {
		memset(name, 0, sizeof(name));
		bytes_read_up_to(in, name, USERNAME_MAX);
		if (key_object_add_sharee(key, name, NULL))
			return false;
	}
	return true;
}

static void get_attributes(struct bytes_reader *in, struct key_object *key)
{
	struct key_view *v = &key->view;
	uint32_t parameters;

	v->type = (enum key_type)bytes_read_u32(in);
	v->class = (enum key_class)bytes_read_u32(in);
	bytes_read_up_to(in, v->label, KEY_LABEL_SIZE - 1);
	v->id_len = bytes_read_up_to(in, v->id, sizeof(v->id));
	v->has_check_value = bytes_read_u32(in) != 0;
	bytes_read_exactly(in, v->check_value, sizeof(v->check_value));
	v->flags = bytes_read_u64(in);
	v->key_length_bytes = bytes_read_u32(in);
	parameters = bytes_read_u32(in);
	bytes_read_appending(in, &v->ec_point);
	bytes_read_appending(in, &v->public_exponent);
	bytes_read_appending(in, &v->modulus);
	v->modulus_size_bits = bytes_read_u32(in);
	if (v->type == KEY_ML_DSA)
		v->mldsa_algorithm = (enum mldsa_algorithm)parameters;
	else
		v->curve = (enum key_curve)parameters;
	/* Names are looked up by these. */
	if (v->type >= KEY_TYPES || v->class >= KEY_CLASSES || v->curve >= KEY_CURVES ||
	    v->mldsa_algorithm >= MLDSA_ALGORITHMS)
		in->failed = true;
}

int key_object_read(const struct secret *plain, struct key_object *key, struct error *err)
{
	struct bytes_reader in;
	const unsigned char *material;
	uint32_t format;
	size_t len = 0;
	bool has_room;

	key_object_init(key);
	bytes_reader_init(&in, plain->data, plain->len);
	format = bytes_read_u32(&in);
	if (format != KEY_OBJECT_FORMAT && format != KEY_OBJECT_FORMAT_TEMPLATES)
		in.failed = true;
	bytes_read_exactly(&in, key->lineage, sizeof(key->lineage));
	key->view.reference = bytes_read_u64(&in);
	bytes_read_up_to(&in, key->view.owner, USERNAME_MAX);
	has_room = get_sharees(&in, key);
	key->view.manage_quorum = bytes_read_u32(&in);
	key->view.use_quorum = bytes_read_u32(&in);
	get_attributes(&in, key);
	material = bytes_read_blob(&in, &len);
	if (material && secret_set(&key->material, material, len))
		has_room = false;
	bytes_read_appending(&in, &key->public_material);
	if (format == KEY_OBJECT_FORMAT_TEMPLATES) {
		bytes_read_appending(&in, &key->wrap_template);
		bytes_read_appending(&in, &key->unwrap_template);
	}
	has_room = has_room && !bytes_failed(&key->wrap_template) &&
		   !bytes_failed(&key->unwrap_template) && !bytes_failed(&key->view.ec_point) &&
		   !bytes_failed(&key->view.public_exponent) && !bytes_failed(&key->view.modulus) &&
		   !bytes_failed(&key->public_material);
	if (has_room && bytes_reader_at_end(&in))
		return 0;
	key_object_done(key);
	return has_room ? error_raise(err, ERR_ESTATE_ALTERED, "the contents of a key are invalid")
			: error_raise(err, ERR_MEMORY);
}

int key_object_digest(const struct key_object *key, struct key_digest *digest, struct error *err)
{
	digest->type = (unsigned char)key->view.type;
	if (key->view.class == KEY_CLASS_SECRET)
		return crypto_sha256(key->material.data, key->material.len, digest->sha256, err);
	return crypto_sha256(
	    key->public_material.data, key->public_material.len, digest->sha256, err);
}
