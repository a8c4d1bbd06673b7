/* Compares the two keys of a pair, one from each cluster. */
#include "base/array.h"
#include "base/error.h"
#include "base/secret.h"
#include "lab/compare/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * Looked at twice: first for whether the destination's must be deleted, to be replicated again.
 * Then that is what fixes each of its differences.
 */
struct key_pair {
	struct compare *compare;
	const struct partition *hsm; /* of the destination */
	const struct key_object *a, *b;
	struct key_object changed; /* the destination's, as the commands so far leave it */
	const struct key_exchange *exchange;
	char name[KEY_REFERENCE_SIZE], destination_reference[KEY_REFERENCE_SIZE];
	bool is_dry, must_go;
};

/* fix is FIX_KEY_DELETE for what cannot be changed in place. */
struct key_difference {
	enum difference_kind kind;
	const char *member, *source, *destination;
	enum fix fix;
	const char *reason; /* why there is none, in place of the exchange's refusal */
};

static bool is_replaced(const struct key_pair *pair)
{
	return pair->must_go && !pair->exchange->refusal.code;
}

/* What stays is better changed in part than not at all. */
static void tell(struct key_pair *pair, const struct key_difference *difference)
{
	bool stays = pair->exchange->is_held || difference->fix == FIX_KEY_DELETE;
	struct difference told = {
	    .kind = difference->kind,
	    .name = pair->name,
	    .label = pair->a->view.label,
	    .member = difference->member,
	    .source = difference->source,
	    .destination = difference->destination,
	    .destination_reference =
		pair->compare->by_material ? pair->destination_reference : NULL,
	    .fix = is_replaced(pair) ? FIX_KEY_DELETE
		   : stays           ? FIX_NONE
				     : difference->fix,
	    .owner = pair->b->view.owner,
	};

	if (pair->is_dry) {
		pair->must_go = pair->must_go || difference->fix == FIX_KEY_DELETE;
		return;
	}
	if (told.fix == FIX_NONE)
		told.reason = difference->reason && !pair->exchange->is_held
				     ? difference->reason
				     : compare_reason(&pair->exchange->refusal);
	compare_add(pair->compare, &told);
}

/* Both may be secret: nothing is told but that they differ. */
static void compare_material(struct key_pair *pair)
{
	static const struct key_difference difference = {
	    .kind = DIFFERENCE_MATERIAL,
	    .source = "not shown",
	    .destination = "not shown",
	    .fix = FIX_KEY_DELETE,
	};
	const struct bytes *a = &pair->a->public_material, *b = &pair->b->public_material;
	bool same = secret_equal(&pair->a->material, &pair->b->material) && a->len == b->len &&
		    (a->len == 0 || memcmp(a->data, b->data, a->len) == 0);

	if (pair->compare->by_lists)
		same = pair->exchange->doubt.match != MATCH_DIFFERENT;
	if (!same && !pair->compare->has_other_keys && !pair->compare->by_material)
		tell(pair, &difference);
}

static void compare_owners(struct key_pair *pair)
{
	const struct key_difference difference = {
	    .kind = DIFFERENCE_OWNER,
	    .source = pair->a->view.owner,
	    .destination = pair->b->view.owner,
	    .fix = FIX_KEY_DELETE,
	};

	if (strcmp(difference.source, difference.destination) != 0)
		tell(pair, &difference);
}

/* Attributes */

/* NULL for an attribute that is no text. */
static const char *text_of(const struct key_view *key, enum key_attribute attribute)
{
	switch ((int)attribute) {
	case ATTR_KEY_TYPE:
		return key_type_name(key->type);
	case ATTR_CLASS:
		return key_class_name(key->class);
	case ATTR_CURVE:
		return key_curve_name(key->curve);
	case ATTR_MLDSA_ALGORITHM:
		return mldsa_algorithm_name(key->mldsa_algorithm);
	case ATTR_LABEL:
		return key->label;
	default:
		return NULL;
	}
}

struct blob {
	const void *data;
	size_t len;
};

static struct blob blob_of(const struct key_view *key, enum key_attribute attribute)
{
	switch ((int)attribute) {
	case ATTR_ID:
		return (struct blob){key->id, key->id_len};
	case ATTR_CHECK_VALUE:
		return (struct blob){
		    key->check_value, key->has_check_value ? sizeof(key->check_value) : 0};
	case ATTR_EC_POINT:
		return (struct blob){key->ec_point.data, key->ec_point.len};
	case ATTR_PUBLIC_EXPONENT:
		return (struct blob){key->public_exponent.data, key->public_exponent.len};
	case ATTR_MODULUS:
		return (struct blob){key->modulus.data, key->modulus.len};
	default:
		return (struct blob){NULL, 0};
	}
}

/* As key list prints it. */
static void put_attribute(
    const struct key_view *key, enum key_attribute attribute, struct bytes *out)
{
	const char *text = text_of(key, attribute);
	struct blob blob = blob_of(key, attribute);
	uint32_t number =
	    attribute == ATTR_KEY_LENGTH_BYTES ? key->key_length_bytes : key->modulus_size_bits;

	switch (key_attribute_kind(attribute)) {
	case ATTRIBUTE_BOOL:
		bytes_append_text(out, key_view_flag(key, attribute) ? "true" : "false");
		break;
	case ATTRIBUTE_HEX:
		bytes_append_text(out, "0x");
		bytes_append_hex(out, blob.data, blob.len);
		break;
	case ATTRIBUTE_NUMBER:
		bytes_append_format(out, "%" PRIu32, number);
		break;
	case ATTRIBUTE_TEXT:
	case ATTRIBUTE_WORD:
		bytes_append_text(out, text ? text : "");
		break;
	}
}

/* Whether key set-attribute takes the source's value, or the key must be replicated again. */
static enum fix find_fix(struct key_pair *pair, enum key_attribute attribute)
{
	const struct key_view *source = &pair->a->view;
	struct attribute_value value = {
	    .attribute = attribute,
	    .text = source->label,
	    .flag = key_view_flag(source, attribute),
	};
	struct error refusal = ERROR_INIT;
	int rc;

	bytes_append(&value.binary, source->id, source->id_len);
	pair->compare->found->pool.failed |= bytes_failed(&value.binary);
	rc = partition_apply_attribute(pair->hsm, &pair->changed, &value, &refusal);
	bytes_done(&value.binary);
	return rc == 0 ? FIX_KEY_SET_ATTRIBUTE : FIX_KEY_DELETE;
}

/* Why a key that was wrapped keeps an attribute, if the reason is not the HSM's refusal. */
static const char *explain_moved(const struct key_pair *pair, enum key_attribute attribute)
{
	const struct key_view *source = &pair->a->view;

	if (attribute == ATTR_LABEL && source->label[0] == '\0')
		return "cloudhsm-cli cannot set an empty label";
	if ((attribute == ATTR_DESTROYABLE || attribute == ATTR_MODIFIABLE) && !pair->is_dry &&
	    pair->must_go && !key_view_flag(source, attribute))
		return "Fix the other differences of the key first: this would make them permanent";
	return NULL;
}

static void tell_attribute(
    struct key_pair *pair, enum key_attribute attribute, const char *a, const char *b)
{
	struct key_difference difference = {
	    .kind = DIFFERENCE_ATTRIBUTE,
	    .member = key_attribute_name(attribute),
	    .source = a,
	    .destination = b,
	    .reason = pair->compare->by_material ? explain_moved(pair, attribute) : NULL,
	};

	if (!pair->compare->is_apart && !difference.reason)
		difference.fix = find_fix(pair, attribute);
	if (pair->compare->by_material && attribute == ATTR_KEY_TYPE)
		difference.reason = "The key was unwrapped as another type. Unwrap it again with "
				    "the source's type as --key-type-class";
	tell(pair, &difference);
}

/* The encoded private key, whose length is shown, may be a byte longer than another. */
static bool is_of_material(const struct key_view *key, enum key_attribute attribute)
{
	return attribute == ATTR_CHECK_VALUE || attribute == ATTR_EC_POINT ||
	       attribute == ATTR_MODULUS ||
	       (attribute == ATTR_KEY_LENGTH_BYTES && key->class != KEY_CLASS_SECRET);
}

static void compare_attribute(struct key_pair *pair, enum key_attribute attribute)
{
	const struct key_view *const *listed = pair->exchange->doubt.material;
	const bool is_listed = pair->compare->by_lists && is_of_material(&pair->a->view, attribute);
	struct bytes a = BYTES_INIT, b = BYTES_INIT;

	put_attribute(is_listed ? listed[SIDE_SOURCE] : &pair->a->view, attribute, &a);
	put_attribute(is_listed ? listed[SIDE_DESTINATION] : &pair->b->view, attribute, &b);
	pair->compare->found->pool.failed |= bytes_failed(&a) || bytes_failed(&b);
	if (strcmp(bytes_text(&a), bytes_text(&b)) != 0)
		tell_attribute(pair, attribute, bytes_text(&a), bytes_text(&b));
	bytes_done(&a);
	bytes_done(&b);
}

static bool is_printed(enum key_attribute attribute)
{
	return attribute != ATTR_WRAP_TEMPLATE && attribute != ATTR_UNWRAP_TEMPLATE;
}

bool compare_is_of_origin(enum key_attribute attribute)
{
	return attribute == ATTR_LOCAL || attribute == ATTR_ALWAYS_SENSITIVE ||
	       attribute == ATTR_NEVER_EXTRACTABLE;
}

static bool is_compared(const struct key_pair *pair, enum key_attribute attribute)
{
	const struct compare *compare = pair->compare;
	const struct key_doubt *doubt = &pair->exchange->doubt;

	if (((doubt->presumed[SIDE_SOURCE] | doubt->presumed[SIDE_DESTINATION]) >> attribute) & 1U)
		return false;
	if (is_of_material(&pair->a->view, attribute))
		return !compare->has_other_keys && !compare->by_material &&
		       (!compare->by_lists || compare_shows_material(doubt, attribute));
	return is_printed(attribute) && !(compare->by_material && compare_is_of_origin(attribute));
}

/* In the order of the table; modifiable last, for behind it nothing can be set any more. */
static void compare_attributes(struct key_pair *pair)
{
	for (enum key_attribute i = ATTR_KEY_TYPE; i < ATTR_COUNT; i++) {
		if (is_compared(pair, i) && i != ATTR_MODIFIABLE)
			compare_attribute(pair, i);
	}
	compare_attribute(pair, ATTR_MODIFIABLE);
}

/* Sharees */

/* The names, sorted; for free(). NULL when memory runs out. */
static const char **sorted_sharees(const struct key_view *key)
{
	const char **names = calloc(key->n_sharees + 1, sizeof(*names));

	for (size_t i = 0; names && i < key->n_sharees; i++)
		names[i] = key->sharees[i].username;
	if (names)
		qsort(names, key->n_sharees, sizeof(*names), compare_texts);
	return names;
}

static int share(struct key_pair *pair, struct key_difference *difference, struct error *err)
{
	int rc;

	if (!compare_is_ready(pair->compare, SIDE_DESTINATION, difference->member)) {
		difference->reason =
		    "The user is not a crypto user on every HSM of the destination";
		return 0;
	}
	if (strcmp(difference->member, pair->b->view.owner) == 0) {
		difference->reason = "The user owns the key in the destination";
		return 0;
	}
	rc = partition_apply_share(&pair->changed, difference->member, err);
	if (rc == ERR_SHARE_LIMIT) {
		error_clear(err);
		difference->reason = error_text(ERR_SHARE_LIMIT);
		return 0;
	}
	difference->fix = FIX_KEY_SHARE;
	return rc;
}

/* The key's quorum may want as many users as there are. */
static int unshare(struct key_pair *pair, struct key_difference *difference, struct error *err)
{
	struct error refusal = ERROR_INIT;

	if (partition_apply_unshare(&pair->changed, difference->member, &refusal) == 0) {
		difference->fix = FIX_KEY_UNSHARE;
		return 0;
	}
	difference->reason =
	    "The key's quorum values need the user. Share the key with others first";
	return key_object_add_sharee(&pair->changed, difference->member, err);
}

static int tell_sharee(
    struct key_pair *pair, const char *username, bool in_source, struct error *err)
{
	struct key_difference difference = {
	    .kind = DIFFERENCE_SHAREE,
	    .member = username,
	    .source = in_source ? "shared" : "not shared",
	    .destination = in_source ? "not shared" : "shared",
	};
	int rc = in_source ? share(pair, &difference, err) : unshare(pair, &difference, err);

	if (rc == 0)
		tell(pair, &difference);
	return rc;
}

/* Skips the names that the key is shared with. NULL ends the list. */
static const char *const *skip_shared(const char *const *names, const struct key_object *key)
{
	while (*names && key_object_is_shared_with(key, *names))
		names++;
	return names;
}

/* In the order of the names, except that a key without room for a sharee is unshared first. */
static int walk_sharees(
    struct key_pair *pair, const char *const *a, const char *const *b, struct error *err)
{
	int rc = 0;

	while (rc == 0) {
		bool has_room = pair->changed.view.n_sharees < KEY_SHAREES_MAX;

		a = skip_shared(a, pair->b);
		b = skip_shared(b, pair->a);
		if (*a && (!*b || (has_room && strcmp(*a, *b) < 0)))
			rc = tell_sharee(pair, *a++, true, err);
		else if (*b)
			rc = tell_sharee(pair, *b++, false, err);
		else
			break;
	}
	return rc;
}

static int compare_sharees(struct key_pair *pair, struct error *err)
{
	const char **a = sorted_sharees(&pair->a->view), **b = sorted_sharees(&pair->b->view);
	int rc = a && b ? walk_sharees(pair, a, b, err) : error_raise(err, ERR_MEMORY);

	free(a);
	free(b);
	return rc;
}

static void compare_quorum_value(
    struct key_pair *pair, const char *member, unsigned a, unsigned b)
{
	char source[12], destination[12];
	const struct key_difference difference = {
	    .kind = DIFFERENCE_KEY_QUORUM_VALUE,
	    .member = member,
	    .source = source,
	    .destination = destination,
	    .fix = FIX_KEY_DELETE,
	};

	if (a == b || pair->exchange->doubt.lacks_quorum_values[SIDE_SOURCE] ||
	    pair->exchange->doubt.lacks_quorum_values[SIDE_DESTINATION])
		return;
	(void)snprintf(source, sizeof(source), "%u", a);
	(void)snprintf(destination, sizeof(destination), "%u", b);
	tell(pair, &difference);
}

static int look(struct key_pair *pair, struct error *err)
{
	const struct key_view *a = &pair->a->view, *b = &pair->b->view;
	int rc;

	compare_material(pair);
	compare_owners(pair);
	compare_attributes(pair);
	rc = compare_sharees(pair, err);
	compare_quorum_value(pair, "manage-key-quorum-value", a->manage_quorum, b->manage_quorum);
	compare_quorum_value(pair, "use-key-quorum-value", a->use_quorum, b->use_quorum);
	return rc;
}

/* On a copy of the destination's key, which the commands change. */
static int look_at_copy(struct key_pair *pair, bool is_dry, struct error *err)
{
	int rc = key_object_copy(&pair->changed, pair->b, err);

	if (rc != 0)
		return rc;
	pair->is_dry = is_dry;
	rc = look(pair, err);
	key_object_done(&pair->changed);
	return rc;
}

int compare_key_objects(struct compare *compare, const struct partition *destination,
    const struct key_object *a, const struct key_object *b, const struct key_exchange *exchange,
    bool *is_gone, struct error *err)
{
	struct key_pair pair = {.compare = compare,
	    .hsm = destination,
	    .a = a,
	    .b = b,
	    .exchange = exchange,
	    .must_go = exchange->is_due};
	int rc = look_at_copy(&pair, true, err);

	key_reference_text(a->view.reference, pair.name);
	key_reference_text(b->view.reference, pair.destination_reference);
	*is_gone = is_replaced(&pair);
	return rc == 0 ? look_at_copy(&pair, false, err) : rc;
}

int compare_put_settings(const struct key_view *key, struct bytes *text, struct error *err)
{
	const char **sharees = sorted_sharees(key);
	uint64_t flags = 0;

	if (!sharees)
		return error_raise(err, ERR_MEMORY);
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++)
		flags = flags << 1 | (key_view_flag(key, i) && !compare_is_of_origin(i));
	bytes_append_format(text, "%" PRIx64 " %u %u ", flags, key->manage_quorum, key->use_quorum);
	bytes_append_hex(text, key->id, key->id_len);
	for (size_t i = 0; sharees[i]; i++)
		bytes_append_format(text, " %s", sharees[i]);
	free(sharees);
	return bytes_failed(text) ? error_raise(err, ERR_MEMORY) : 0;
}
