/* Keys, as `key list --verbose` prints them. */
#include "twin-private.h"

#include "array.h"
#include "error.h"
#include "json.h"
#include "key-numbers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_MAX 32

/* What keeps a key out of the twin; NULL: nothing. */
typedef const char *refusal;

static refusal read_hex(const struct json *attributes, const char *member, struct bytes *bytes)
{
	const char *text = twin_text(attributes, member);

	bytes_clear(bytes);
	return bytes_from_hex(bytes, text, strlen(text)) ? NULL
							 : "a value of it is not hexadecimal";
}

static refusal read_rsa(const struct json *attributes, struct key_view *view)
{
	refusal reason = read_hex(attributes, "modulus", &view->modulus);
	uint64_t bits = 0;

	if (!reason)
		reason = read_hex(attributes, "public-exponent", &view->public_exponent);
	if (reason)
		return reason;
	if (!twin_number(attributes, "modulus-size-bits", &bits))
		bits = 8 * view->modulus.len;
	view->modulus_size_bits = (uint32_t)bits;
	return bits ? NULL : "its modulus is not in the list";
}

static refusal read_ec(const struct json *attributes, struct key_view *view)
{
	struct bytes *point = &view->ec_point;
	refusal reason = read_hex(attributes, "ec-point", point);
	struct key_number bare;

	if (reason)
		return reason;
	if (!key_curve_from_name(twin_text(attributes, "curve"), &view->curve))
		return "this version does not know its curve";
	bare = key_bare_point(view->curve, (struct key_number){point->data, point->len});
	if (bare.len < point->len)
		memmove(point->data, bare.data, bare.len);
	point->len = bare.len;
	return NULL;
}

static refusal read_kind(const struct json *attributes, struct key_view *view)
{
	uint64_t length = 0;

	if (!key_type_from_name(twin_text(attributes, "key-type"), &view->type))
		return "this version does not know its type";
	if (!key_class_from_name(twin_text(attributes, "class"), &view->class))
		return "its class is not in the list";
	switch (view->type) {
	case KEY_RSA:
		return read_rsa(attributes, view);
	case KEY_EC:
		return read_ec(attributes, view);
	case KEY_DSA:
		return "only Client SDK 3 has DSA keys";
	case KEY_ML_DSA:
		return mldsa_algorithm_from_name(
			   twin_text(attributes, "mldsa-algorithm"), &view->mldsa_algorithm)
			   ? NULL
			   : "this version does not know its algorithm";
	case KEY_AES:
	case KEY_DES3:
	case KEY_GENERIC_SECRET:
		break;
	}
	if (!twin_number(attributes, "key-length-bytes", &length) || length == 0 ||
	    length > UINT32_MAX)
		return "its length is not in the list";
	view->key_length_bytes = (uint32_t)length;
	return NULL;
}

static refusal read_words(const struct json *attributes, struct key_view *view)
{
	struct bytes value = BYTES_INIT;
	refusal reason = NULL;

	if (!twin_copy(twin_text(attributes, "label"), view->label, sizeof(view->label)))
		return "its label is too long";
	reason = read_hex(attributes, "id", &value);
	if (!reason && value.len > sizeof(view->id))
		reason = "its id is too long";
	if (!reason && value.len > 0) {
		memcpy(view->id, value.data, value.len);
		view->id_len = value.len;
	}
	if (!reason)
		reason = read_hex(attributes, "check-value", &value);
	view->has_check_value = !reason && value.len == sizeof(view->check_value);
	if (view->has_check_value)
		memcpy(view->check_value, value.data, value.len);
	bytes_done(&value);
	return reason;
}

static void read_flags(const struct json *attributes, struct key_view *view)
{
	for (unsigned i = 0; i < ATTR_COUNT; i++) {
		const char *name = key_attribute_name((enum key_attribute)i);

		if (key_attribute_kind((enum key_attribute)i) == ATTRIBUTE_BOOL &&
		    twin_truth(attributes, name))
			view->flags |= UINT64_C(1) << i;
	}
}

/* Memory that runs out leaves the key without some of them, and *failed true. */
static refusal read_people(const struct json *info, struct key_view *view, bool *failed)
{
	const struct json *owners = json_member(info, "key-owners"),
			  *sharees = json_member(info, "shared-users"),
			  *values = json_member(info, "key-quorum-values");
	uint64_t manage = 0, use = 0;

	if (!owners || json_count(owners) != 1 ||
	    !twin_copy(twin_text(json_first(owners), "username"), view->owner, sizeof(view->owner)))
		return "its owner is not in the list";
	for (const struct json *at = sharees ? json_first(sharees) : NULL; at; at = json_next(at)) {
		struct key_sharee *grown =
		    array_add(view->sharees, &view->n_sharees, sizeof(*view->sharees));

		if (!grown) {
			*failed = true;
			return NULL;
		}
		view->sharees = grown;
		if (!twin_copy(twin_text(at, "username"), grown[view->n_sharees - 1].username,
			sizeof(grown->username)))
			return "the name of a user whom it is shared with is too long";
	}
	/* Clients before 5.14 have no such values. */
	if (values && twin_number(values, "manage-key-quorum-value", &manage))
		view->manage_quorum = (unsigned)manage;
	if (values && twin_number(values, "use-key-quorum-value", &use))
		view->use_quorum = (unsigned)use;
	return NULL;
}

static refusal read_key(const struct json *object, struct key_view *view, bool *failed)
{
	const struct json *info = json_member(object, "key-info"),
			  *attributes = json_member(object, "attributes");
	refusal reason;

	if (!info || !attributes)
		return "nobody who can see all of it was asked. Let its owner list it";
	reason = read_people(info, view, failed);
	if (!reason)
		reason = read_kind(attributes, view);
	if (!reason)
		reason = read_words(attributes, view);
	if (!reason)
		read_flags(attributes, view);
	return reason;
}

/* How the HSMs of the real cluster differ, which those of the twin do not. */
static int note_coverage(struct twin *twin, const struct twin_cluster *cluster, const char *name,
    const struct json *object, struct error *err)
{
	const struct json *info = json_member(object, "key-info");

	if (!info || strcmp(twin_text(info, "cluster-coverage"), "inconsistent") != 0)
		return 0;
	return twin_note(twin, cluster, name, err, "HSMs disagree about it; here they all have it");
}

int twin_take_key(
    struct twin *twin, struct twin_cluster *cluster, const struct json *object, struct error *err)
{
	struct twin_key *keys = array_add(cluster->keys, &cluster->n_keys, sizeof(*keys)), *key;
	char name[NAME_MAX] = "a key";
	bool failed = false;
	refusal reason;

	if (!keys)
		return error_raise(err, ERR_MEMORY);
	cluster->keys = keys;
	key = &keys[cluster->n_keys - 1];
	if (twin_number(object, "key-reference", &key->view.reference)) {
		(void)snprintf(name, sizeof(name), "key 0x%016" PRIx64, key->view.reference);
		reason = read_key(object, &key->view, &failed);
	} else {
		reason = "its reference is none";
	}
	if (failed)
		return error_raise(err, ERR_MEMORY);
	if (!reason)
		return note_coverage(twin, cluster, name, object, err);
	/* Another list may have all of it: twin_match looks for that. */
	key->refusal = reason;
	return 0;
}
