/*
 * Renders the status page's lists of users, keys, and inconsistencies. The lists are paginated when
 * the page is served over HTTP, and truncated when it is saved to a file.
 */
#include "lab/status/page/private.h"

#include "base/plural.h"

#include <ctype.h>

#define INCONSISTENCIES_PER_PAGE 10
#define ROWS_PER_PAGE 15
#define ITEMS_PER_FILE 200
#define EVENTS 12

enum list { LIST_INCONSISTENT, LIST_USERS, LIST_KEYS };

static const char *const nouns[] = {"gap", "user", "key"};

struct status_query status_page_query(const struct status_page_options *options)
{
	const struct status_page_session *session = options->session;
	const struct status_range first = {0, options->shows_all ? UINT64_MAX : ITEMS_PER_FILE};

	if (!session)
		return (struct status_query){.inconsistent = first,
		    .users = first,
		    .keys = first,
		    .sorts_by_label = true,
		    .events = EVENTS};
	return (struct status_query){.search = session->search,
	    .inconsistent = {(uint64_t)session->inconsistent_page * INCONSISTENCIES_PER_PAGE,
		INCONSISTENCIES_PER_PAGE},
	    .users = {(uint64_t)session->user_page * ROWS_PER_PAGE, ROWS_PER_PAGE},
	    .sorts_by_label = true,
	    .keys = {(uint64_t)session->key_page * ROWS_PER_PAGE, ROWS_PER_PAGE},
	    .events = EVENTS};
}

/* Search and pagination */

static bool limit_page(size_t *number, const struct status_list *list, size_t size)
{
	if (list->count > 0 || list->total == 0)
		return false;
	*number = (size_t)((list->total - 1) / size);
	return true;
}

bool status_page_limit_pages(struct status_page_session *session, const struct status *status)
{
	bool has_changed = limit_page(&session->key_page, &status->keys, ROWS_PER_PAGE);

	has_changed |= limit_page(&session->user_page, &status->users, ROWS_PER_PAGE);
	return limit_page(
		   &session->inconsistent_page, &status->inconsistent, INCONSISTENCIES_PER_PAGE) ||
	       has_changed;
}

static bool is_searching(const struct status_page_session *session)
{
	return session && session->search && session->search[0] != '\0';
}

static void put_search(struct page *page, const struct status_page_session *session)
{
	struct bytes *out = page_raw(page);

	bytes_append_text(out,
	    "<form id=\"find\" role=\"search\"><input type=\"hidden\" name=\"" STATUS_PAGE_TOKEN
	    "\" value=\"");
	page_form_say(PAGE_HTML, session->token, out);
	bytes_append_text(out,
	    "\"><label>Search <input type=\"search\" name=\"" STATUS_PAGE_SEARCH
	    "\" autocomplete=\"off\" placeholder=\"Label, reference or user\" value=\"");
	page_form_say(PAGE_HTML, is_searching(session) ? session->search : "", out);
	bytes_append_text(out, "\"></label></form>\n");
}

static void append_parameter(struct bytes *out, const char *name, const char *value)
{
	bytes_append_format(out, "%s=", name);
	for (const unsigned char *at = (const unsigned char *)value; *at != '\0'; at++) {
		if ((*at < 0x80 && isalnum(*at)) || *at == '-')
			bytes_append_char(out, (char)*at);
		else
			bytes_append_format(out, "%%%02X", *at);
	}
	bytes_append_text(out, "&amp;");
}

/*
 * Writes a pagination link. A disabled link stays in the document, so that it keeps the keyboard
 * focus.
 */
static void put_link(
    struct bytes *out, const char *text, const struct status_page_session *to, bool is_enabled)
{
	if (!is_enabled) {
		bytes_append_format(out, "<a tabindex=\"-1\" aria-disabled=\"true\">%s</a>", text);
		return;
	}
	bytes_append_text(out, "<a href=\"?");
	append_parameter(out, STATUS_PAGE_TOKEN, to->token);
	if (is_searching(to))
		append_parameter(out, STATUS_PAGE_SEARCH, to->search);
	bytes_append_format(out,
	    STATUS_PAGE_INCONSISTENT_PAGE "=%zu&amp;" STATUS_PAGE_USER_PAGE
					  "=%zu&amp;" STATUS_PAGE_KEY_PAGE "=%zu\">%s</a>",
	    to->inconsistent_page + 1, to->user_page + 1, to->key_page + 1, text);
}

static void put_pager(struct page *page, const struct status_list *list,
    const struct status_page_session *session, enum list which)
{
	struct status_page_session to = *session;
	size_t *const numbers[] = {&to.inconsistent_page, &to.user_page, &to.key_page},
		      *number = numbers[which];
	const size_t size = which == LIST_INCONSISTENT ? INCONSISTENCIES_PER_PAGE : ROWS_PER_PAGE,
		     now = *number;
	const size_t pages = (size_t)((list->total + size - 1) / size);
	struct bytes *out = page_raw(page);

	if (pages <= 1)
		return;
	bytes_append_format(out, "<nav id=\"%s-pages\" aria-label=\"Pages of %ss\">", nouns[which],
	    which == LIST_INCONSISTENT ? "inconsistent users and key" : nouns[which]);
	*number = now - 1;
	put_link(out, "Previous", &to, now > 0);
	bytes_append_format(out, "<span>Page %zu of %zu</span>", now + 1, pages);
	*number = now + 1;
	put_link(out, "Next", &to, now + 1 < pages);
	bytes_append_text(out, "</nav>\n");
}

/*
 * Writes the number of search matches and the pagination links, or a note that the list is
 * truncated.
 */
static void put_list_navigation(struct page *page, const struct status_list *list,
    const struct status_page_session *session, enum list which)
{
	char total[STATUS_PAGE_WORDS_SIZE];

	status_page_number(list->total, total);
	if (is_searching(session))
		page_put(page, PAGE_NOTE, "Your search matches %s %s.", total,
		    plural(list->total, "entry", "entries"));
	if (session)
		put_pager(page, list, session, which);
	else if (list->count < list->total)
		page_put(page, PAGE_NOTE,
		    "This page shows only the first %zu of %s entries. Use --all to include all of "
		    "them, or run 'localhsm serve' for a searchable page.",
		    list->count, total);
}

/* Lists of users and keys */

static void say_hsms(struct page *page, const struct status_cluster *cluster, uint64_t mask)
{
	for (size_t i = 0; i < cluster->n_hsms && mask != 0; i++, mask >>= 1) {
		if (mask & 1)
			page_say(page, "%s%s", cluster->hsms[i].hsm_id, mask > 1 ? ", " : "");
	}
}

static void put_inconsistency(struct page *page, const struct status_item *item)
{
	page_say(page, "%s ", item->is_key ? "Key" : "User");
	page_quote(page, item->is_key && item->label[0] != '\0' ? item->label : item->name);
	page_say(page, " (%s%s%s) in ", item->kind, item->is_key ? ", " : "",
	    item->is_key ? item->name : "");
	page_say(page, "%s", item->cluster->cluster_id);
	if (item->missing_on != 0) {
		page_say(page, " is missing on ");
		say_hsms(page, item->cluster, item->missing_on);
	}
	if (item->differs) {
		page_say(page, "%s differs between ", item->missing_on != 0 ? ", and" : "");
		say_hsms(page, item->cluster, item->held_by);
	}
	page_put(page, PAGE_ITEM, ".");
	if (item->advice) {
		page_say_visible(page, item->advice);
		page_end_block(page, PAGE_DETAIL);
	}
	if (item->command) {
		page_quote_command(page, item->command);
		page_end_block(page, PAGE_DETAIL);
	}
}

/* Writes a cell that says how many HSMs have the user or key, and marks an inconsistent one. */
static void put_coverage(struct page *page, const struct status_item *item)
{
	page_say(page, "%d of %d", __builtin_popcountll(item->held_by),
	    __builtin_popcountll(item->held_by | item->missing_on));
	if (item->advice) {
		page_say(page, " ");
		page_say_toned(page, PAGE_WARNING, "inconsistent");
	}
	page_end_block(page, PAGE_CELL);
}

static void put_keys(struct page *page, const struct status_list *keys)
{
	static const char *const heads[] = {
	    "Label", "Reference", "Type", "Owner", "Cluster", "On HSMs"};

	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t at = 0; at < keys->count; at++) {
		const struct status_item *key = &keys->items[at];

		page_quote(page, key->label);
		page_end_block(page, PAGE_CELL);
		page_put(page, PAGE_CELL, "%s", key->name);
		page_put(page, PAGE_CELL, "%s %s", key->kind, key->key_class);
		page_quote(page, key->owner);
		page_end_block(page, PAGE_CELL);
		page_put(page, PAGE_CELL, "%s", key->cluster->cluster_id);
		put_coverage(page, key);
	}
	page_end_table(page);
}

static void put_users(struct page *page, const struct status_list *users)
{
	static const char *const heads[] = {
	    "User", "Role", "Quorum signing key", "MFA", "Locked", "Cluster", "On HSMs"};

	page_table(page, heads, ARRAY_LENGTH(heads));
	for (size_t i = 0; i < users->count; i++) {
		const struct status_item *user = &users->items[i];

		page_put_quoted(page, user->name);
		page_put(page, PAGE_CELL, "%s", user->kind);
		page_put(page, PAGE_CELL, "%s", user->is_registered ? "registered" : "none");
		page_put(page, PAGE_CELL, "%s", user->has_mfa ? "token-sign" : "none");
		if (user->is_locked)
			page_say_toned(page, PAGE_BAD, "locked");
		page_put(page, PAGE_CELL, "%s", user->is_locked ? "" : "no");
		page_put(page, PAGE_CELL, "%s", user->cluster->cluster_id);
		put_coverage(page, user);
	}
	page_end_table(page);
}

static void put_inconsistent_section(
    struct page *page, const struct status *status, const struct status_page_session *session)
{
	char users[STATUS_PAGE_WORDS_SIZE], keys[STATUS_PAGE_WORDS_SIZE];
	uint64_t n_users = 0, n_keys = 0;

	for (size_t i = 0; i < status->n_clusters; i++) {
		n_users += status->clusters[i].inconsistent_users;
		n_keys += status->clusters[i].inconsistent_keys;
	}
	if (n_users + n_keys == 0) {
		page_put(page, PAGE_PARAGRAPH,
		    "In each cluster, all active HSMs have the same users and keys.");
		return;
	}
	page_section(page, "inconsistent");
	page_put(page, PAGE_SUBHEADING, "Inconsistent: %s%s%s",
	    n_users > 0 ? status_page_count(n_users, "user", users) : "",
	    n_users > 0 && n_keys > 0 ? " and " : "",
	    n_keys > 0 ? status_page_count(n_keys, "key", keys) : "");
	put_list_navigation(page, &status->inconsistent, session, LIST_INCONSISTENT);
	for (size_t i = 0; i < status->inconsistent.count; i++)
		put_inconsistency(page, &status->inconsistent.items[i]);
	page_end_section(page);
}

static void put_section(struct page *page, const struct status *status,
    const struct status_page_session *session, enum list which)
{
	const bool is_key_list = which == LIST_KEYS;
	const struct status_list *list = is_key_list ? &status->keys : &status->users;
	const bool is_folded = !session && (is_key_list || list->count > ROWS_PER_PAGE);
	char title[STATUS_PAGE_WORDS_SIZE];
	uint64_t count = 0;

	for (size_t i = 0; i < status->n_clusters; i++)
		count += is_key_list ? status->clusters[i].keys : status->clusters[i].users;
	if (count == 0)
		return;
	page_section(page, is_key_list ? "keys" : "users");
	page_say(page, "%s", status_page_count(count, nouns[which], title));
	if (is_folded)
		page_fold(page);
	else
		page_end_block(page, PAGE_SUBHEADING);
	put_list_navigation(page, list, session, which);
	if (list->count > 0)
		(is_key_list ? put_keys : put_users)(page, list);
	if (is_folded)
		page_end_fold(page);
	page_end_section(page);
}

void status_page_items(
    struct page *page, const struct status *status, const struct status_page_session *session)
{
	if (status->n_clusters == 0)
		return;
	page_section(page, "items");
	page_put(page, PAGE_HEADING, "Users and keys");
	if (session)
		put_search(page, session);
	put_inconsistent_section(page, status, session);
	put_section(page, status, session, LIST_USERS);
	put_section(page, status, session, LIST_KEYS);
	page_end_section(page);
}
