/*
 * Builds a description (struct state_item) of each resource in the estate. If several HSMs store
 * the same resource, their descriptions are merged.
 */
#include "lab/drill/state/private.h"

#include "base/text.h"
#include "crypto/crypto.h"

#include <stdarg.h>

/* Large enough for the longest property, which is a KMS key's description. */
#define TEXT_SIZE 9000

/* Compares two strings, or two structs whose first field is a char array. */
static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

const struct known_value *state_find_value(const struct drill_state *state, const char *text)
{
	struct known_value **node = tfind(text, &state->value_tree, compare_names);

	return node ? *node : NULL;
}

void state_add_value(struct state_reader *r, const char *text, enum material_kind material)
{
	struct drill_state *state = r->state;
	struct known_value **node = tfind(text, &state->value_tree, compare_names);
	struct known_value *value = node ? *node : pool_array(&state->pool, 1, sizeof(*value));

	if (!value)
		return;
	if (!node) {
		(void)snprintf(value->text, sizeof(value->text), "%s", text);
		value->next = state->values;
		state->values = value;
		state->pool.failed |= !tsearch(value, &state->value_tree, compare_names);
	}
	if (material > value->material) {
		value->material = material;
		value->item = state->n_items - 1;
	}
}

bool state_existed_before(const struct state_reader *r, const char *id)
{
	return !r->state->start || state_find_value(r->state->start, id);
}

static void append_masked(struct state_reader *r, const char *text, struct bytes *out)
{
	regmatch_t at[2];

	for (; regexec(&r->id_pattern, text, 2, at, 0) == 0; text += at[1].rm_eo) {
		char id[40] = "";
		bool is_id;

		memcpy(id, text + at[1].rm_so, (size_t)(at[1].rm_eo - at[1].rm_so));
		/*
		 * An ordinary name such as "backup-certificate" can look like an ID. A string that
		 * starts with "cluster-" or "backup-" therefore counts as an ID only if it belongs
		 * to a known cluster or backup, including deleted ones.
		 */
		is_id = !(starts_with(id, "cluster-") || starts_with(id, "backup-")) ||
			state_find_value(r->state, id);
		if (is_id)
			state_add_value(r, id, NO_MATERIAL);
		bytes_append(out, text, (size_t)at[1].rm_so);
		bytes_append_text(out, is_id && !state_existed_before(r, id) ? "<new>" : id);
	}
	bytes_append(out, text, strlen(text) + 1);
}

void state_add_item(struct state_reader *r, enum drill_resource resource, const char *subject, ...)
{
	struct drill_state *state = r->state;
	struct bytes masked = BYTES_INIT;
	char text[TEXT_SIZE];
	va_list args;

	va_start(args, subject);
	(void)vsnprintf(text, sizeof(text), subject, args);
	va_end(args);
	r->item = POOL_ADD(&state->pool, state->items, state->n_items);
	append_masked(r, text, &masked);
	*r->item = (struct state_item){
	    .subject = pool_take(&state->pool, &masked), .holders = 1, .resource = resource};
	/*
	 * If memory has run out, POOL_ADD() returned a dummy item that is never freed. Mark that
	 * item's buffers as failed, so that they don't allocate memory that would leak.
	 */
	r->item->properties.failed = r->item->exact.failed = state->pool.failed;
}

void state_set_property(struct state_reader *r, const char *property, ...)
{
	char text[TEXT_SIZE];
	va_list args;

	va_start(args, property);
	(void)vsnprintf(text, sizeof(text), property, args);
	va_end(args);
	bytes_append(&r->item->exact, text, strlen(text) + 1);
	append_masked(r, text, &r->item->properties);
	r->state->pool.failed |= r->item->exact.failed || r->item->properties.failed;
}

bool state_set_data(struct state_reader *r, const char *name, const void *data, size_t len,
    enum material_kind material)
{
	const struct drill_state *start = r->state->start;
	struct bytes hex = BYTES_INIT, *out = &r->item->properties;
	unsigned char digest[32] = {0};
	const struct known_value *old;

	r->state->pool.failed |= crypto_sha256(data, len, digest, r->err) != 0;
	bytes_append_hex(&hex, digest, sizeof(digest));
	state_add_value(r, bytes_text(&hex), material);
	if (material != NO_MATERIAL)
		r->item->material = pool_text(&r->state->pool, bytes_text(&hex));
	old = start ? state_find_value(start, bytes_text(&hex)) : NULL;
	bytes_append_format(&r->item->exact, "%s=%s%c", name, bytes_text(&hex), '\0');
	bytes_append_format(out, "%s=" PHRASE_MARKER, name);
	if (material == NO_MATERIAL) {
		bytes_append_format(out, old ? "the original %s" : "a new %s", name);
	} else if (!old || old->material == NO_MATERIAL) {
		bytes_append_text(out, "new key material");
	} else {
		const char *source = start->items[old->item].subject;

		if (strcmp(source, r->item->subject) == 0)
			bytes_append_text(out, "its original key material");
		else
			bytes_append_format(out, "the key material of %s", source);
		/* Add the key reference, because several keys can have the same label. */
		if (start->items[old->item].reference != 0)
			bytes_append_format(
			    out, " (0x%016" PRIx64 ")", start->items[old->item].reference);
	}
	bytes_append_char(out, '\0');
	r->state->pool.failed |= hex.failed || r->item->exact.failed || out->failed;
	bytes_wipe(&hex);
	return !old;
}

const char *state_next_property(const char *property)
{
	return *property ? property + strlen(property) + 1 : "";
}

void state_item_done(struct state_item *item)
{
	bytes_done(&item->properties);
	bytes_wipe(&item->exact);
	bytes_done(&item->inconsistency);
}

static int compare_bytes(const struct bytes *a, const struct bytes *b)
{
	int order = memcmp(bytes_text(a), bytes_text(b), a->len < b->len ? a->len : b->len);

	return order != 0 ? order : COMPARE(a->len, b->len);
}

int state_compare_items(const void *left, const void *right)
{
	const struct state_item *a = left, *b = right;
	int order = strcmp(a->subject, b->subject);

	if (order == 0)
		order = compare_bytes(&a->properties, &b->properties);
	return order != 0 ? order : compare_bytes(&a->inconsistency, &b->inconsistency);
}

static int compare_identities(const struct state_item *a, const struct state_item *b)
{
	if (a->reference != 0)
		return COMPARE(a->reference, b->reference);
	return a->name && b->name ? strcmp(a->name, b->name) : strcmp(a->subject, b->subject);
}

/* Sorts the copies of each resource next to each other, with the newest version first. */
static int by_identity(const void *left, const void *right)
{
	const struct state_item *a = left, *b = right;
	int order = compare_identities(a, b);

	if (order == 0)
		order = COMPARE(b->version, a->version);
	return order != 0 ? order : state_compare_items(a, b);
}

static void find_inconsistency(struct state_item *copies, size_t count)
{
	struct bytes *out = &copies->inconsistency;
	const struct state_item *other = &copies[count - 1];
	const char *lead = "differs between HSMs in ";

	if (copies->holders < copies->hsms) {
		bytes_append_format(
		    out, "exists on only %zu of %zu HSMs", copies->holders, copies->hsms);
		lead = ", and differs in ";
	}
	while (other > copies && compare_bytes(&other->exact, &copies->exact) == 0)
		other--;
	for (const char *a = bytes_text(&copies->exact), *b = bytes_text(&other->exact); *a || *b;
	    a = state_next_property(a), b = state_next_property(b)) {
		const char *name = *a ? a : b;

		if (strcmp(a, b) != 0) {
			bytes_append_format(out, "%s%.*s", lead, (int)strcspn(name, "="), name);
			lead = ", ";
			copies->has_mixed_names |=
			    copies->resource == RESOURCE_KEY &&
			    (starts_with(name, "label=") || starts_with(name, "id="));
		}
	}
}

size_t state_merge_hsms(struct state_reader *r, size_t from, size_t hsms)
{
	struct drill_state *state = r->state;
	struct state_item *items = state->items;
	size_t kept = from;

	if (!state->start || r->state->pool.failed)
		return state->n_items;
	qsort(items + from, state->n_items - from, sizeof(*items), by_identity);
	for (size_t i = from, next; i < state->n_items; i = next) {
		for (next = i + 1;
		    next < state->n_items && compare_identities(&items[i], &items[next]) == 0;
		    next++) {
			items[i].holders += items[next].holders;
			items[i].is_unusable |= items[next].is_unusable;
		}
		items[i].hsms = hsms;
		find_inconsistency(&items[i], next - i);
		r->state->pool.failed |= items[i].inconsistency.failed;
		for (size_t j = i + 1; j < next; j++)
			state_item_done(&items[j]);
		items[kept++] = items[i];
	}
	state->n_items = kept;
	return kept;
}
