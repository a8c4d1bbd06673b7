/*
 * Checks that no keys are missing from the saved 'key list' output of a cluster.
 *
 * 'key list' shows a crypto user all public keys, plus the keys that the user owns or that are
 * shared with the user. Every page of output includes the total number of those keys. A user's list
 * is therefore complete if the inventory contains that many keys that the user can see. The order
 * and overlap of the pages don't matter.
 *
 * An admin may be able to list the keys of all users, but AWS documents this only for public keys.
 * An admin's list can therefore substitute for a crypto user's missing list only if it contains
 * every known key, including at least one secret or private key.
 */
#include "lab/inventory-reader/private.h"

#include "base/array.h"
#include "localhsm/api-kms.h"

#include <inttypes.h>
#include <stdlib.h>

struct user_tally {
	size_t visible; /* Number of non-public keys in the cluster that the user can see. */
	size_t on_page; /* Number of non-public keys on the current page that the user can see. */
	/*
	 * Some saved 'key list' output doesn't show who ran the command. This is the number of such
	 * key lists that could belong to this user. A list with several pages counts once.
	 */
	size_t candidate_pages;
	/*
	 * Each key list in 'candidate_pages' has an unknown user, so it is matched against all
	 * users. This is the largest number of users that any one of those lists could belong to.
	 */
	size_t candidate_users;
	bool is_listed;
	/*
	 * The total key count of the last key list that was reported as incomplete. This prevents
	 * the same list from being reported twice.
	 */
	uint64_t reported;
};

struct census {
	struct saved_inventory *saved;
	const struct listed_cluster *cluster;
	/* The key counts for each user in cluster->users, in the same order. */
	struct user_tally *users;
	struct user_tally all; /* Counts the keys of all users together. */
	size_t public_keys;
	bool has_admin_list;
	/*
	 * For each key, true if the key appears in an admin's 'key list' output. That output is
	 * considered only if its total count equals the number of known keys.
	 */
	bool *admin_saw;
	bool is_admin_list_complete;
};

struct reader_page *reader_add_page(
    struct reader_source *source, struct listed_cluster *cluster, uint64_t total)
{
	struct reader_page *page =
	    POOL_ADD(&source->saved->pool, cluster->evidence->pages, cluster->evidence->n_pages);

	*page = (struct reader_page){.path = source->path,
	    .total = total,
	    .is_last = true,
	    .is_filtered = source->is_filtered,
	    .has_command = source->list_commands == 1 && !source->may_be_filtered};
	source->list_commands = 0;
	source->may_be_filtered = false;
	memcpy(page->login, source->login, sizeof(page->login));
	return page;
}

void reader_page_add_key(
    struct saved_inventory *saved, struct reader_page *page, uint64_t reference)
{
	*POOL_ADD(&saved->pool, page->references, page->count) = reference;
}

static const struct listed_key *search_key(const struct listed_cluster *cluster, uint64_t reference)
{
	if (cluster->n_keys == 0)
		return NULL;
	return bsearch(
	    &reference, cluster->keys, cluster->n_keys, sizeof(*cluster->keys), compare_references);
}

static const struct key_view *find_key(const struct listed_cluster *cluster, uint64_t reference)
{
	const struct listed_key *key = search_key(cluster, reference);

	return key ? &key->view : NULL;
}

static struct user_tally *find_tally(const struct census *census, const char *name)
{
	const struct listed_user *user = reader_find_user(census->cluster, name);

	return user ? &census->users[user - census->cluster->users] : NULL;
}

/*
 * Increments the 'on_page' counter of the key's owner and of each user that the key is shared with.
 * Ignores public keys.
 */
static void count_key(struct census *census, const struct key_view *key)
{
	if (!key || key->class == KEY_CLASS_PUBLIC)
		return;
	census->all.on_page++;
	for (size_t i = 0; i <= key->n_sharees; i++) {
		struct user_tally *tally =
		    find_tally(census, i < key->n_sharees ? key->sharees[i].username : key->owner);

		if (tally)
			tally->on_page++;
	}
}

static void count_visible(struct census *census)
{
	const struct listed_cluster *cluster = census->cluster;

	for (size_t i = 0; i < cluster->n_keys; i++)
		count_key(census, &cluster->keys[i].view);
	for (size_t i = 0; i < cluster->n_users; i++)
		census->users[i].visible = census->users[i].on_page;
	census->all.visible = census->all.on_page;
	census->public_keys = cluster->n_keys - census->all.visible;
}

static void count_page(struct census *census, const struct reader_page *page)
{
	census->all.on_page = 0;
	for (size_t i = 0; i < census->cluster->n_users; i++)
		census->users[i].on_page = 0;
	for (size_t i = 0; i < page->count; i++)
		count_key(census, find_key(census->cluster, page->references[i]));
}

static size_t known_keys(const struct census *census, const struct user_tally *tally)
{
	return tally->visible + census->public_keys;
}

static bool sees_page(const struct census *census, size_t user)
{
	return census->cluster->users[user].role == ROLE_CRYPTO_USER &&
	       census->users[user].on_page == census->all.on_page;
}

/*
 * Compares the total count in a page of 'key list' output with the number of keys that were saved,
 * and reports any missing keys. Returns true if the numbers are equal and the command had no
 * filter.
 */
static bool check_total(
    const struct census *census, const struct reader_page *page, struct user_tally *tally)
{
	size_t known = known_keys(census, tally);

	if (page->total > known && page->total != tally->reported) {
		tally->reported = page->total;
		reader_gap(census->saved, census->cluster, page->path,
		    "the saved output contains only %zu of the %" PRIu64
		    " keys that 'key list' found. Run 'key list' again with --max-items %" PRIu64
		    ", or use --starting-token to get the remaining pages",
		    known, page->total, page->total);
	}
	return page->total == known && !page->is_filtered;
}

/*
 * Returns the user who ran 'key list' to produce this page, according to the login command or the
 * file path. Returns NULL if neither names a user.
 */
static const struct listed_user *named_user(
    const struct listed_cluster *cluster, const struct reader_page *page)
{
	const struct listed_user *user = reader_find_user(cluster, page->login);

	return user ? user : reader_user_of_path(cluster, page->path);
}

static bool has_admin_list(const struct listed_cluster *cluster)
{
	for (size_t i = 0; i < cluster->evidence->n_pages; i++) {
		const struct reader_page *page = &cluster->evidence->pages[i];
		const struct listed_user *user = named_user(cluster, page);

		if (user && user->role == ROLE_ADMIN && !page->is_verbose && !page->is_merged)
			return true;
	}
	return false;
}

/*
 * Returns the key counters of the user who ran 'key list' to produce this page of output. The user
 * is identified from the login command or the file path. Returns NULL if the user is unknown, or if
 * the page has keys that the user can't see.
 */
static struct user_tally *named_lister(struct census *census, const struct reader_page *page)
{
	const struct listed_cluster *cluster = census->cluster;
	const struct listed_user *user = named_user(cluster, page);
	size_t index;

	if (!user)
		return NULL;
	if (user->role == ROLE_ADMIN)
		return page->is_verbose ? NULL : &census->all;
	index = (size_t)(user - cluster->users);
	return sees_page(census, index) ? &census->users[index] : NULL;
}

static void mark_seen_by_admin(struct census *census, const struct reader_page *page)
{
	for (size_t i = 0; i < page->count; i++) {
		const struct listed_key *key = search_key(census->cluster, page->references[i]);

		if (key)
			census->admin_saw[key - census->cluster->keys] = true;
	}
}

/*
 * Returns true if an admin's key list proves that no keys are missing. This requires every key to
 * have a known owner, because a key with an unknown owner could belong to a user whose key list
 * wasn't saved.
 */
static bool is_admin_list_complete(const struct census *census)
{
	bool has_non_public_key = false;

	for (size_t i = 0; i < census->cluster->n_keys; i++) {
		const struct listed_key *key = &census->cluster->keys[i];

		if (!census->admin_saw[i] || key->view.owner[0] == '\0')
			return false;
		if (!(key->absent & FACT(ATTR_CLASS)) &&
		    (key->view.class == KEY_CLASS_SECRET || key->view.class == KEY_CLASS_PRIVATE))
			has_non_public_key = true;
	}
	return has_non_public_key;
}

/*
 * Checks a page of 'key list' output that either comes from an admin or combines the output of
 * several users.
 */
static void check_common_page(struct census *census, const struct reader_page *page)
{
	if (check_total(census, page, &census->all) &&
	    (page->is_merged ? page->is_verified_by_admin : !page->is_verbose))
		mark_seen_by_admin(census, page);
	if (!page->is_verbose || page->is_merged || page->is_filtered || page->count != page->total)
		return;
	/*
	 * Crypto users can't see each other's unshared secret or private keys. So if this complete
	 * 'key list' output contains such a key, the output must include all keys of that key's
	 * owner.
	 */
	for (size_t i = 0; i < page->count; i++) {
		const struct key_view *key = find_key(census->cluster, page->references[i]);
		struct user_tally *owner = key ? find_tally(census, key->owner) : NULL;

		if (owner && key->class != KEY_CLASS_PUBLIC && key->n_sharees == 0)
			owner->is_listed = true;
	}
}

static bool fits_page(const struct census *census, const struct reader_page *page, size_t user)
{
	return sees_page(census, user) && !page->is_filtered &&
	       known_keys(census, &census->users[user]) == page->total;
}

/*
 * Returns true if an admin might have produced this page of 'key list' output, assuming that admins
 * see only public keys.
 */
static bool fits_admin(const struct census *census, const struct reader_page *page)
{
	return !census->has_admin_list && !page->is_verbose && page->total == census->public_keys;
}

static void check_unnamed_page(struct census *census, const struct reader_page *page)
{
	struct user_tally *best_match = NULL;
	size_t fitting = 0;

	for (size_t i = 0; i < census->cluster->n_users; i++) {
		fitting += fits_page(census, page, i);
		if (sees_page(census, i) &&
		    (!best_match || census->users[i].visible > best_match->visible))
			best_match = &census->users[i];
	}
	if (fitting == 0 && (!best_match || !page->is_verbose))
		check_common_page(census, page);
	else if (fitting == 0)
		check_total(census, page, best_match);
	fitting += fits_admin(census, page);
	for (size_t i = 0; i < census->cluster->n_users; i++) {
		struct user_tally *tally = &census->users[i];

		if (!fits_page(census, page, i))
			continue;
		tally->is_listed = tally->is_listed || fitting == 1;
		tally->candidate_pages += page->is_last;
		if (page->is_last && fitting > tally->candidate_users)
			tally->candidate_users = fitting;
	}
}

/* Checks that a page from scripts/collect has every known key of the users who listed it. */
static void check_listers(const struct census *census, const struct reader_page *page)
{
	const struct listed_cluster *cluster = census->cluster;

	if (page->count < page->total || page->count == cluster->n_keys)
		return;
	for (size_t i = 0; i < page->n_listers; i++) {
		const struct listed_user *user =
		    reader_find_user(cluster, cluster->evidence->listed_by[page->first_lister + i]);

		if (user && !reader_compare_key_list(census->saved, cluster, page, user, false))
			return;
	}
}

/* Among the crypto users who could have listed this page, returns the one who sees the fewest keys.
 */
static const struct user_tally *narrowest_lister(const struct census *census)
{
	const struct user_tally *narrowest = NULL;

	for (size_t i = 0; i < census->cluster->n_users; i++) {
		if (sees_page(census, i) &&
		    (!narrowest || census->users[i].visible < narrowest->visible))
			narrowest = &census->users[i];
	}
	return narrowest;
}

/*
 * Checks that a manually saved key list has every known key of its user. Without its command line,
 * a short list proves nothing, because it may have had a filter.
 */
static void check_unfiltered_page(
    const struct census *census, const struct reader_page *page, const struct user_tally *lister)
{
	const struct listed_cluster *cluster = census->cluster;

	if (!page->has_command || page->is_filtered || page->is_merged || !page->is_last)
		return;
	if (!lister && (page->is_verbose || census->all.on_page > 0))
		lister = narrowest_lister(census);
	if (lister == &census->all)
		reader_compare_key_list(census->saved, cluster, page, named_user(cluster, page),
		    census->all.on_page > 0);
	else if (lister && page->total < known_keys(census, lister))
		reader_compare_key_list(
		    census->saved, cluster, page, &cluster->users[lister - census->users], false);
}

static void check_page(struct census *census, const struct reader_page *page)
{
	struct user_tally *lister;

	count_page(census, page);
	check_listers(census, page);
	lister = named_lister(census, page);
	check_unfiltered_page(census, page, lister);
	if (page->is_merged || lister == &census->all)
		check_common_page(census, page);
	else if (!lister)
		check_unnamed_page(census, page);
	else if (check_total(census, page, lister))
		lister->is_listed = true;
}

static void mark_listed_users(struct census *census)
{
	const struct listed_cluster *cluster = census->cluster;

	for (size_t i = 0; i < cluster->evidence->n_listed_by; i++) {
		const struct listed_user *user =
		    reader_find_user(cluster, cluster->evidence->listed_by[i]);

		if (user)
			census->users[user - cluster->users].is_listed = true;
		if (user && user->role == ROLE_ADMIN)
			cluster->evidence->has_admin_list = true;
	}
}

static void check_user(
    const struct census *census, struct listed_user *user, const struct user_tally *tally)
{
	char name[READER_NAME_SIZE];

	if (user->role != ROLE_CRYPTO_USER || tally->is_listed || tally->reported > 0)
		return;
	reader_user_name(user->name, name);
	if (census->is_admin_list_complete) {
		census->cluster->evidence->relies_on_admin = true;
		reader_note(census->saved, census->cluster, name,
		    "the inventory has no 'key list' output for this user. However, the admin's "
		    "key list appears to include every key, and each of those keys is also in a "
		    "crypto user's list. localhsm therefore assumes that the inventory already "
		    "includes this user's keys");
		return;
	}
	user->is_unlisted =
	    tally->candidate_pages == 0 || tally->candidate_pages < tally->candidate_users;
	if (!user->is_unlisted) {
		reader_note(census->saved, census->cluster, name,
		    "localhsm can't tell which user each of %zu saved key lists belongs to. It "
		    "assumes that one of the unidentified lists belongs to this user, so it "
		    "doesn't report the user's keys as missing",
		    tally->candidate_pages);
		return;
	}
	if (strcmp(user->name, KMS_USER) == 0)
		reader_gap(census->saved, census->cluster, name,
		    "the inventory has no complete key list for this user, so some keys might be "
		    "missing. You can't list this user's keys while a KMS custom key store is "
		    "connected, because only KMS knows the password");
	else
		reader_gap(census->saved, census->cluster, name,
		    "the inventory has no complete key list for this user, so some keys might be "
		    "missing. Run 'key list --verbose' as this user, without --filter, and save "
		    "the complete output as %s.json",
		    user->name);
	reader_mark_keys_of(census->saved, user->name);
	reader_mark_cause(census->saved, GAP_UNCOLLECTED);
}

/*
 * If exactly one crypto user has no complete key list, records that user's name. Any key with an
 * unknown owner must belong to that user.
 */
static void find_only_unlisted(const struct census *census)
{
	const struct listed_cluster *cluster = census->cluster;
	const struct listed_user *only = NULL;

	for (size_t i = 0; i < cluster->n_users; i++) {
		if (cluster->users[i].role != ROLE_CRYPTO_USER || census->users[i].is_listed)
			continue;
		if (only)
			return;
		only = &cluster->users[i];
	}
	if (only && cluster->evidence->has_users)
		memcpy(cluster->evidence->only_unlisted_user, only->name, sizeof(only->name));
}

void reader_count_keys(struct saved_inventory *saved, const struct listed_cluster *cluster)
{
	struct user_tally *users = pool_array(&saved->pool, cluster->n_users, sizeof(*users));
	bool *admin_saw = pool_array(&saved->pool, cluster->n_keys, sizeof(*admin_saw));
	struct census census = {
	    .saved = saved, .cluster = cluster, .users = users, .admin_saw = admin_saw};

	if (!users || !admin_saw)
		return;
	cluster->evidence->has_admin_list = census.has_admin_list = has_admin_list(cluster);
	count_visible(&census);
	mark_listed_users(&census);
	for (size_t i = 0; i < cluster->evidence->n_pages; i++)
		check_page(&census, &cluster->evidence->pages[i]);
	census.is_admin_list_complete = is_admin_list_complete(&census);
	for (size_t i = 0; i < cluster->n_users; i++)
		check_user(&census, &cluster->users[i], &users[i]);
	find_only_unlisted(&census);
}
