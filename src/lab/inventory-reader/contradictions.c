/*
 * Detects complete lists that contradict the rest of the inventory. The reader merges all lists of
 * a cluster, so an older list would otherwise bring back a deleted user, trust anchor, or key.
 */
#include "lab/inventory-reader/private.h"

#include "base/array.h"

#define REMOVE_OLDER_OUTPUT                                                                        \
	"The lists were probably saved at different times. Remove the older output from the "      \
	"inventory"

static size_t count_users(const struct listed_cluster *cluster, uint64_t server)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_users; i++)
		count += server == 0 || (cluster->users[i].servers & server);
	return count;
}

void reader_record_list(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const struct reader_list *list)
{
	*POOL_ADD(&saved->pool, cluster->evidence->lists, cluster->evidence->n_lists) = *list;
}

void reader_compare_lists(struct saved_inventory *saved, const struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->evidence->n_lists; i++) {
		const struct reader_list *list = &cluster->evidence->lists[i];

		if (list->kind == READER_USER_LIST &&
		    list->count < count_users(cluster, list->server))
			reader_gap(saved, cluster, list->path,
			    "a user list in this file is missing some users that appear in another "
			    "list. " REMOVE_OLDER_OUTPUT);
		if (list->kind == READER_ANCHOR_LIST && list->count < cluster->n_anchors)
			reader_gap(saved, cluster, list->path,
			    "a list of trust anchors in this file is missing some trust anchors "
			    "that appear in another list. " REMOVE_OLDER_OUTPUT);
	}
}

/*
 * Returns true if the user's key list must contain the key. Session keys come and go, and a list
 * can miss a key that only some HSMs have.
 */
static bool must_list(const struct listed_user *user, const struct listed_key *key, bool sees_all)
{
	const struct key_view *view = &key->view;

	if (key->is_partial || !((key->absent | view->flags) & FACT(ATTR_TOKEN)))
		return false;
	if (sees_all || view->class == KEY_CLASS_PUBLIC)
		return true;
	if (user->role == ROLE_ADMIN)
		return view->owner[0] == '\0'; /* Such a key comes from another list of an admin. */
	for (size_t i = 0; i < view->n_sharees; i++) {
		if (strcmp(view->sharees[i].username, user->name) == 0)
			return true;
	}
	return strcmp(view->owner, user->name) == 0;
}

bool reader_compare_key_list(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const struct reader_page *page, const struct listed_user *user, bool sees_all)
{
	size_t expected = 0, missing = 0;

	array_sort(page->references, page->count, sizeof(*page->references), compare_references);
	for (size_t i = 0; i < cluster->n_keys; i++) {
		struct listed_key *key = &cluster->keys[i];

		if (!must_list(user, key, sees_all))
			continue;
		expected++;
		if (page->count >= page->total &&
		    !array_find(&key->view.reference, page->references, page->count,
			sizeof(*page->references), compare_references)) {
			key->has_conflict = true;
			missing++;
		}
	}
	if (missing == 0 && expected <= page->total)
		return true;
	reader_gap(saved, cluster, page->path,
	    "a key list in this file is missing some keys that appear in another list, although "
	    "user %s can see them. " REMOVE_OLDER_OUTPUT,
	    user->name);
	return false;
}
