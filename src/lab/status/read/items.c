/* Builds the searchable, paginated lists of users and keys for the status output. */
#include "lab/status/read/private.h"

#include "base/array.h"

#include <string.h>

/* Counts the item, and adds it to the list unless the caller asked only for the total. */
static void add_item(struct pool *pool, struct status_list *page, const struct status_range *range,
    const struct status_item *item, const struct spread *spread, const struct check_repair *repair)
{
	struct status_item *added;

	page->total++;
	if (range->limit == 0)
		return;
	added = POOL_ADD(pool, page->items, page->count);
	*added = *item;
	added->held_by = spread->held_by;
	added->missing_on = spread->missing_on;
	added->differs = spread->differs;
	added->command = pool_text(pool, repair->command);
	added->needs_session = repair->command && repair->terms.needs_session;
	added->advice = pool_text(pool, repair->advice);
}

static void add_user(struct collector *collector, struct status_item item,
    const struct inventory_user *user, const struct check_repair *repair, const char *search)
{
	struct status *status = collector->status;

	if (!strcasestr(user->name, search))
		return;
	SET_TEXT(item.name, user->name);
	item.kind = user_role_name(user->role);
	item.key_class = "";
	item.is_locked = user->is_locked;
	item.is_registered = user->quorum;
	item.has_mfa = user->mfa;
	add_item(
	    &status->pool, &status->users, &collector->query->users, &item, &user->spread, repair);
	if (repair->advice)
		add_item(&status->pool, &status->inconsistent, &collector->query->inconsistent,
		    &item, &user->spread, repair);
}

static void add_key(struct collector *collector, struct status_item item,
    const struct key_record *key, const struct spread *spread, const struct check_repair *repair,
    const char *search)
{
	struct status *status = collector->status;

	key_reference_text(key->reference, item.name);
	if (!strcasestr(item.name, search) && !strcasestr(key->label, search) &&
	    !strcasestr(key->owner, search))
		return;
	item.is_key = true;
	SET_TEXT(item.label, key->label);
	SET_TEXT(item.owner, key->owner);
	item.kind = key_type_name(key->spec.type);
	item.key_class = key_class_name(key->class);
	add_item(&status->pool, &status->keys, &collector->query->keys, &item, spread, repair);
	if (repair->advice)
		add_item(&status->pool, &status->inconsistent, &collector->query->inconsistent,
		    &item, spread, repair);
}

void status_add_items(struct collector *collector, const struct status_cluster *cluster,
    const struct inventory *inventory, const struct check_repairs *repairs)
{
	const char *search = collector->query->search ? collector->query->search : "";
	const char *region = collector->query->region;
	const struct status_item item = {.cluster = cluster};

	if (region && strcmp(region, cluster->region) != 0)
		return;
	for (size_t i = 0; i < inventory->n_users; i++)
		add_user(collector, item, &inventory->users[i], &repairs->users[i], search);
	for (size_t i = 0; i < inventory->n_keys; i++)
		add_key(collector, item, &inventory->keys[i], &inventory->key_spreads[i],
		    &repairs->keys[i], search);
}

static int by_label(const void *a, const void *b)
{
	const struct status_item *x = a, *y = b;
	int order =
	    x->is_key != y->is_key ? COMPARE(x->is_key, y->is_key) : strcmp(x->label, y->label);

	if (order == 0)
		order = strcmp(x->name, y->name);
	return order != 0 ? order : COMPARE(x->cluster, y->cluster);
}

void status_cut_list(struct status_list *list, const struct status_range *range, bool sorts)
{
	const size_t all = list->count;

	array_sort(list->items, sorts ? all : 0, sizeof(*list->items), by_label);
	list->count = 0;
	for (uint64_t i = range->offset; i < all && list->count < range->limit; i++)
		list->items[list->count++] = list->items[i];
}
