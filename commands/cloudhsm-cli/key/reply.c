/* Prints keys in the order of fields that scripts and samples of the service show. */
#include "commands/cloudhsm-cli/key/reply.h"

#include "base/guess.h"
#include "cli/reply.h"
#include "localhsm/key.h"

#include <inttypes.h>

static const struct reply_node user_coverage = OBJECT_OF({
    {.name = "username", .type = REPLY_STRING},
    {.name = "key-coverage", .type = REPLY_STRING},
});

static const struct reply_node quorum_fields[] = {
    {.name = "manage-key-quorum-value", .type = REPLY_NUMBER},
    {.name = "use-key-quorum-value", .type = REPLY_NUMBER},
};

static const struct reply_node key_info_fields[] = {
    LIST_NODE("key-owners", &user_coverage),
    LIST_NODE("shared-users", &user_coverage),
    OBJECT_NODE("key-quorum-values", quorum_fields),
    {.name = "cluster-coverage", .type = REPLY_STRING},
};

#define NODE(field, kind, field_flags)                                                             \
	{.name = (field), .type = TYPE_OF_##kind, .flags = (field_flags)},
#define TYPE_OF_BOOL REPLY_BOOL
#define TYPE_OF_NUMBER REPLY_NUMBER
#define TYPE_OF_TEXT REPLY_STRING
#define TYPE_OF_HEX REPLY_STRING
#define TYPE_OF_WORD REPLY_STRING

#define FIELD(constant, value, field, kind, pkcs11, traits)                                        \
	NODE(field, kind, (TYPE_SPECIFIC & (traits)) ? REPLY_OPTIONAL : 0)
/* A short list has only the label, and a list may show a boolean as "inconsistent". */
#define LISTED_FIELD(constant, value, field, kind, pkcs11, traits)                                 \
	NODE(field, kind,                                                                          \
	    ((value) == ATTR_LABEL ? 0 : REPLY_OPTIONAL) |                                         \
		(ATTRIBUTE_##kind == ATTRIBUTE_BOOL ? REPLY_OR_STRING : 0))

static const struct reply_node attribute_fields[] = {EACH_PRINTED_ATTRIBUTE(FIELD)};
static const struct reply_node listed_attribute_fields[] = {EACH_PRINTED_ATTRIBUTE(LISTED_FIELD)};

const struct reply_node key_fields[KEY_FIELDS] = {
    {.name = "key-reference", .type = REPLY_STRING},
    OBJECT_NODE("key-info", key_info_fields),
    OBJECT_NODE("attributes", attribute_fields),
};

const struct reply_node listed_key_fields[KEY_FIELDS] = {
    {.name = "key-reference", .type = REPLY_STRING},
    {
	.name = "key-info",
	.type = REPLY_OBJECT,
	.flags = REPLY_OPTIONAL,
	.children = key_info_fields,
	.n_children = ARRAY_LENGTH(key_info_fields),
    },
    OBJECT_NODE("attributes", listed_attribute_fields),
};

const struct reply_node key_reply = OBJECT_OF({KEY_NODE("key")});
const struct reply_node key_message_reply = OBJECT_OF({
    KEY_NODE("key"),
    {.name = "message", .type = REPLY_STRING},
});
const struct reply_node message_reply = OBJECT_OF({{.name = "message", .type = REPLY_STRING}});
const struct reply_node key_pair_reply = OBJECT_OF({
    KEY_NODE("public_key"),
    KEY_NODE("private_key"),
});

void reply_key_reference(struct reply *reply, const char *name, uint64_t reference)
{
	reply_format(reply, name, "0x%016" PRIx64, reference);
}

static void reply_user_coverage(
    struct reply *reply, const char *username, enum coverage key_coverage)
{
	reply_object(reply, NULL);
	reply_string(reply, "username", username);
	reply_string(reply, "key-coverage", coverage_name(key_coverage));
	reply_end(reply);
}

static void reply_key_info(struct reply *reply, const struct key_view *key)
{
	reply_object(reply, "key-info");
	reply_array(reply, "key-owners");
	reply_user_coverage(reply, key->owner, key->owner_coverage);
	reply_end(reply);
	reply_array(reply, "shared-users");
	for (size_t i = 0; i < key->n_sharees; i++)
		reply_user_coverage(reply, key->sharees[i].username, key->sharees[i].coverage);
	reply_end(reply);
	reply_object(reply, "key-quorum-values");
	reply_number(reply, "manage-key-quorum-value", key->manage_quorum);
	reply_number(reply, "use-key-quorum-value", key->use_quorum);
	reply_end(reply);
	reply_string(reply, "cluster-coverage", coverage_name(key->cluster_coverage));
	reply_end(reply);
}

/* Writes the attribute if the HSMs disagree on it, and returns whether it did. */
static bool reply_inconsistent(
    struct reply *reply, const struct key_view *key, enum key_attribute attribute)
{
	if (!key_view_is_inconsistent(key, attribute))
		return false;
	if ((attribute == ATTR_LABEL || attribute == ATTR_ID) && !guess_holds(GUESS_INCONSISTENT_LABEL))
		return false;
	reply_string(reply, key_attribute_name(attribute), "inconsistent");
	return true;
}

static void reply_flags(struct reply *reply, const struct key_view *key)
{
	static const enum key_attribute order[] = {EACH_PRINTED_ATTRIBUTE(KEY_ROW_CONSTANT)};

	for (size_t i = 0; i < ARRAY_LENGTH(order); i++) {
		const struct key_attribute_row *row = &key_attribute_rows[order[i]];

		if (row->kind == ATTRIBUTE_BOOL && !reply_inconsistent(reply, key, order[i]))
			reply_bool(reply, row->name, key_view_flag(key, order[i]));
		/* No flag, and in the midst of them all the same. */
		if (order[i] == ATTR_MLDSA_ALGORITHM && key->type == KEY_ML_DSA)
			reply_string(
			    reply, "mldsa-algorithm", mldsa_algorithm_name(key->mldsa_algorithm));
	}
}

static void reply_attributes(struct reply *reply, const struct key_view *key)
{
	reply_object(reply, "attributes");
	reply_string(reply, "key-type", key_type_name(key->type));
	if (!reply_inconsistent(reply, key, ATTR_LABEL))
		reply_string(reply, "label", key->label);
	if (!reply_inconsistent(reply, key, ATTR_ID))
		reply_bytes_hex(reply, "id", key->id, key->id_len);
	if (key->has_check_value)
		reply_bytes_hex(reply, "check-value", key->check_value, sizeof(key->check_value));
	reply_string(reply, "class", key_class_name(key->class));
	reply_flags(reply, key);
	reply_number(reply, "key-length-bytes", key->key_length_bytes);
	if (key->type == KEY_EC) {
		if (key->curve != CURVE_ED25519 || guess_holds(GUESS_ED25519_ATTRIBUTES))
			reply_bytes_hex(reply, "ec-point", key->ec_point.data, key->ec_point.len);
		if (key->curve == CURVE_SECP256R1 && guess_is_other(GUESS_PRIME256V1))
			reply_string(reply, "curve", "prime256v1");
		else
			reply_string(reply, "curve", key_curve_name(key->curve));
	}
	if (key->type == KEY_RSA) {
		reply_bytes_hex(
		    reply, "public-exponent", key->public_exponent.data, key->public_exponent.len);
		reply_bytes_hex(reply, "modulus", key->modulus.data, key->modulus.len);
		reply_number(reply, "modulus-size-bits", key->modulus_size_bits);
	}
	reply_end(reply);
}

void reply_key(struct reply *reply, const char *name, const struct key_view *key)
{
	reply_object(reply, name);
	reply_key_reference(reply, "key-reference", key->reference);
	reply_key_info(reply, key);
	reply_attributes(reply, key);
	reply_end(reply);
}

void reply_key_short(struct reply *reply, const char *name, const struct key_view *key)
{
	reply_object(reply, name);
	reply_key_reference(reply, "key-reference", key->reference);
	reply_object(reply, "attributes");
	if (!reply_inconsistent(reply, key, ATTR_LABEL))
		reply_string(reply, "label", key->label);
	reply_end(reply);
	reply_end(reply);
}

void key_reply_fill(struct reply *reply, const struct key_view *key, const char *message)
{
	reply_object(reply, NULL);
	reply_key(reply, "key", key);
	if (message)
		reply_string(reply, "message", message);
	reply_end(reply);
}

void message_reply_fill(struct reply *reply, const char *message)
{
	reply_object(reply, NULL);
	reply_string(reply, "message", message);
	reply_end(reply);
}

void key_pair_reply_fill(
    struct reply *reply, const struct key_view *public_key, const struct key_view *private_key)
{
	reply_object(reply, NULL);
	reply_key(reply, "public_key", public_key);
	reply_key(reply, "private_key", private_key);
	reply_end(reply);
}
