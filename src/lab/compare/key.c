/* Compares the two keys of a pair, one from each cluster. */
#include "base/error.h"
#include "base/secret.h"
#include "lab/compare/private.h"

#include <stdio.h>
#include <string.h>

/*
 * Looked at twice: first for whether the destination's must be deleted, to be replicated again.
 * Then that is what fixes each of its differences.
 */
struct object_pair {
	struct compare *compare;
	const struct partition *hsm; /* of the destination */
	const struct key_object *a, *b;
	struct key_record held[SIDES]; /* the same two, with what a twin has made up */
	struct key_object changed;     /* the destination's, as the commands so far leave it */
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
	bool is_shared_later; /* True if the key can be shared once the user has been repaired. */
};

void compare_complete_replacement(struct difference *difference)
{
	static const struct later_fix replication = {.fix = FIX_KEY_REPLICATE};

	difference->later = &replication;
	difference->n_later = 1;
	difference->explanation =
	    "The destination's key can't be changed to match, and 'key replicate' can't overwrite "
	    "a key. The key must therefore be deleted from the destination and replicated again. "
	    "Applications can't use it there between the two commands.";
}

static bool is_replaced(const struct object_pair *pair)
{
	return pair->must_go && !pair->exchange->refusal.code;
}

/* What stays is better changed in part than not at all. */
static void tell(struct object_pair *pair, const struct key_difference *difference)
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
	    .has_key_quorum = pair->b->view.manage_quorum >= QUORUM_MIN,
	};

	if (pair->is_dry) {
		pair->must_go = pair->must_go || difference->fix == FIX_KEY_DELETE;
		return;
	}
	if (told.fix == FIX_NONE)
		told.reason = difference->reason && !pair->exchange->is_held
				  ? difference->reason
				  : compare_reason(&pair->exchange->refusal);
	if (is_replaced(pair)) {
		compare_complete_replacement(&told);
	} else if (!stays && difference->is_shared_later) {
		struct pool *pool = &pair->compare->found->pool;
		struct later_fix *sharing = NULL;

		*POOL_ADD(pool, sharing, told.n_later) =
		    (struct later_fix){.fix = FIX_KEY_SHARE, .owner = pool_text(pool, told.owner)};
		told.later = sharing;
	}
	compare_add(pair->compare, &told);
}

/* Both may be secret: nothing is told but that they differ. */
static void compare_material(struct object_pair *pair)
{
	static const struct key_difference difference = {
	    .kind = DIFFERENCE_MATERIAL,
	    .source = "not shown",
	    .destination = "not shown",
	    .fix = FIX_KEY_DELETE,
	};
	bool same = compare_has_same_material(pair->a, pair->b);

	if (pair->compare->by_lists)
		same = pair->exchange->doubt.match != MATCH_DIFFERENT;
	if (!same && !pair->compare->has_other_keys && !pair->compare->by_material)
		tell(pair, &difference);
}

static void compare_owners(struct object_pair *pair)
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

/* As key list prints it, and empty if such a key has none. */
static const char *value_of(const struct key_record *key, enum key_attribute attribute)
{
	const char *value = key_value(key, attribute);

	if (value)
		return value;
	if (key_attribute_kind(attribute) == ATTRIBUTE_HEX)
		return "0x";
	return key_attribute_kind(attribute) == ATTRIBUTE_NUMBER ? "0" : "";
}

/* Whether key set-attribute takes the source's value, or the key must be replicated again. */
static enum fix find_fix(struct object_pair *pair, enum key_attribute attribute)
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
static const char *explain_moved(const struct object_pair *pair, enum key_attribute attribute)
{
	const struct key_view *source = &pair->a->view;

	if (attribute == ATTR_LABEL && source->label[0] == '\0')
		return
		    "The source key has no label, and cloudhsm-cli can't remove the label from the "
		    "destination key";
	if ((attribute == ATTR_DESTROYABLE || attribute == ATTR_MODIFIABLE) && !pair->is_dry &&
	    pair->must_go && !key_view_flag(source, attribute))
		return "Setting this attribute to false would prevent you from fixing the key's other differences. Fix those differences first";
	return NULL;
}

static void tell_attribute(
    struct object_pair *pair, enum key_attribute attribute, const char *a, const char *b)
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
		difference.reason =
		    "The key on the destination was unwrapped with the wrong key type. Unwrap it "
		    "again, and set --key-type-class to the type of the source key";
	tell(pair, &difference);
}

/* The encoded private key, whose length is shown, may be a byte longer than another. */
static bool is_of_material(const struct key_view *key, enum key_attribute attribute)
{
	return attribute == ATTR_CHECK_VALUE || attribute == ATTR_EC_POINT ||
	       attribute == ATTR_MODULUS ||
	       (attribute == ATTR_KEY_LENGTH_BYTES && key->class != KEY_CLASS_SECRET);
}

static void compare_attribute(struct object_pair *pair, enum key_attribute attribute)
{
	const struct key_record *const *real = pair->exchange->doubt.real;
	const bool is_listed = pair->compare->by_lists && is_of_material(&pair->a->view, attribute);
	const char *a =
	    value_of(is_listed ? real[SIDE_SOURCE] : &pair->held[SIDE_SOURCE], attribute);
	const char *b =
	    value_of(is_listed ? real[SIDE_DESTINATION] : &pair->held[SIDE_DESTINATION], attribute);

	if (strcmp(a, b) != 0)
		tell_attribute(pair, attribute, a, b);
}

static bool is_compared(const struct object_pair *pair, enum key_attribute attribute)
{
	const struct compare *compare = pair->compare;
	const struct key_doubt *doubt = &pair->exchange->doubt;

	if (((doubt->presumed[SIDE_SOURCE] | doubt->presumed[SIDE_DESTINATION]) >> attribute) & 1U)
		return false;
	if (is_of_material(&pair->a->view, attribute))
		return !compare->has_other_keys && !compare->by_material &&
		       (!compare->by_lists || compare_shows_material(doubt, attribute));
	return !(compare->by_material && (ORIGIN_FACTS & FACT(attribute)));
}

/* In the order of the table; modifiable last, for behind it nothing can be set any more. */
static void compare_attributes(struct object_pair *pair)
{
	for (enum key_attribute i = ATTR_KEY_TYPE; i < ATTR_COUNT; i++) {
		if (is_compared(pair, i) && i != ATTR_MODIFIABLE)
			compare_attribute(pair, i);
	}
	compare_attribute(pair, ATTR_MODIFIABLE);
}

/* Sharees */

static int share(struct object_pair *pair, struct key_difference *difference, struct error *err)
{
	int rc;

	if (compare_is_disputed(pair->compare, SIDE_DESTINATION, difference->member)) {
		difference->reason = "This user is inconsistent across the destination's HSMs. "
				     "Repair the user on the real cluster before you share the key";
		return 0;
	}
	if (!compare_is_ready(pair->compare, SIDE_DESTINATION, difference->member)) {
		difference->reason = "Before you can share the key with this user, the user must be a crypto user on every HSM in the destination cluster";
		difference->is_shared_later = compare_is_ready_later(pair->compare, difference->member) &&
					      strcmp(difference->member, pair->b->view.owner) != 0 &&
					      pair->changed.view.n_sharees < KEY_SHAREES_MAX;
		return 0;
	}
	if (strcmp(difference->member, pair->b->view.owner) == 0) {
		difference->reason =
		    "The key can't be shared with this user, because the user owns it on the "
		    "destination";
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
static int unshare(struct object_pair *pair, struct key_difference *difference, struct error *err)
{
	struct error refusal = ERROR_INIT;

	if (partition_apply_unshare(&pair->changed, difference->member, &refusal) == 0) {
		difference->fix = FIX_KEY_UNSHARE;
		return 0;
	}
	difference->reason = "The key can't be unshared, because too few users would remain to meet the key's quorum value. Share the key with another user first";
	return key_object_add_sharee(&pair->changed, difference->member, err);
}

static int tell_sharee(
    struct object_pair *pair, const char *username, bool in_source, struct error *err)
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
    struct object_pair *pair, const char *const *a, const char *const *b, struct error *err)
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

static void compare_quorum_value(
    struct object_pair *pair, const char *member, unsigned a, unsigned b)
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

static int look(struct object_pair *pair, struct error *err)
{
	const struct key_view *a = &pair->a->view, *b = &pair->b->view;
	int rc;

	compare_material(pair);
	compare_owners(pair);
	compare_attributes(pair);
	rc = walk_sharees(
	    pair, pair->held[SIDE_SOURCE].sharees, pair->held[SIDE_DESTINATION].sharees, err);
	compare_quorum_value(pair, "manage-key-quorum-value", a->manage_quorum, b->manage_quorum);
	compare_quorum_value(pair, "use-key-quorum-value", a->use_quorum, b->use_quorum);
	return rc;
}

/* On a copy of the destination's key, which the commands change. */
static int look_at_copy(struct object_pair *pair, bool is_dry, struct error *err)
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
	struct object_pair pair = {.compare = compare,
	    .hsm = destination,
	    .a = a,
	    .b = b,
	    .exchange = exchange,
	    .must_go = exchange->is_due};
	struct pool texts = {0};
	int rc;

	key_record_make(&texts, &pair.held[SIDE_SOURCE], &a->view, ALL_FACTS);
	key_record_make(&texts, &pair.held[SIDE_DESTINATION], &b->view, ALL_FACTS);
	key_reference_text(a->view.reference, pair.name);
	key_reference_text(b->view.reference, pair.destination_reference);
	rc = pool_check(&texts, err);
	if (rc == 0)
		rc = look_at_copy(&pair, true, err);
	*is_gone = is_replaced(&pair);
	if (rc == 0)
		rc = look_at_copy(&pair, false, err);
	pool_done(&texts);
	return rc;
}
