/*
 * When a key search finds nothing, this file looks for a key that almost matches, and describes the
 * difference to the user.
 */
#include "client/key/near-miss.h"

#include "base/bytes.h"
#include "client/private.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/*
 * Maximum total number of keys to examine when suggesting alternatives after failed key searches.
 * Finding a similar label requires a scan of all keys. Without this limit, an application that
 * searches for each key before creating it would take quadratic time.
 */
#define KEYS_EXAMINED_MAX 20000

struct search {
	const struct hsm_link *link;
	const struct key_filter *filter;
	/* The filter's condition on the key label, or on the key ID if no label was specified. */
	struct key_condition *name;
	size_t *keys_examined;
};

/* The closest match so far, which is the key that fails the fewest filter conditions. */
struct closest {
	bool is_found;
	uint64_t reference;
	char label[KEY_LABEL_SIZE];
	enum key_class class;
	/*
	 * Number of filter conditions that the key fails, not counting the condition on the label
	 * or ID that the user searched for.
	 */
	size_t n_differences;
	/*
	 * The failed filter condition to show to the user. If the key has the wrong class, this is
	 * the condition on the class. Otherwise, it is the first condition that the key fails.
	 */
	const struct key_condition *difference;
};

static struct key_condition *find_condition(
    const struct key_filter *filter, enum key_attribute attribute)
{
	for (size_t i = 0; i < filter->count; i++) {
		if (!filter->conditions[i].is_reference &&
		    filter->conditions[i].attribute == attribute)
			return &filter->conditions[i];
	}
	return NULL;
}

static bool is_similar(const char *label, const char *other)
{
	static const char spaces[] = " \t\r\n";

	for (;; label++, other++) {
		label += strspn(label, spaces);
		other += strspn(other, spaces);
		if (tolower((unsigned char)*label) != tolower((unsigned char)*other))
			return false;
		if (*label == '\0')
			return true;
	}
}

static void consider(const struct search *search, const struct key_view *key, struct closest *best)
{
	struct closest candidate = {
	    .is_found = true, .reference = key->reference, .class = key->class};

	for (size_t i = 0; i < search->filter->count; i++) {
		struct key_condition *condition = &search->filter->conditions[i];

		if (condition == search->name ||
		    key_filter_matches(&(struct key_filter){condition, 1}, key))
			continue;
		if (candidate.n_differences++ == 0 ||
		    (!condition->is_reference && condition->attribute == ATTR_CLASS))
			candidate.difference = condition;
	}
	if (best->is_found && best->n_differences <= candidate.n_differences)
		return;
	memcpy(candidate.label, key->label, sizeof(candidate.label));
	*best = candidate;
}

/*
 * Finds the key that comes closest to matching the filter. If 'is_exact' is true, only keys with
 * the requested label or ID are considered. Otherwise, keys with a similar label are considered.
 */
static void find_closest(const struct search *search, bool is_exact, struct closest *best)
{
	const struct key_filter candidates = {search->name, is_exact ? 1 : 0};
	const struct hsm_link *link = search->link;
	struct key_ref *refs = NULL;
	size_t count = 0;

	if (*search->keys_examined >= KEYS_EXAMINED_MAX ||
	    partition_key_find(
		&link->partition, &link->session, &candidates, &refs, &count, NULL) != 0)
		return;
	*search->keys_examined += count;
	for (size_t i = 0; i < count; i++) {
		struct key_object key;

		if (partition_key_load(
			&link->partition, &link->session, refs[i].handle, &key, NULL) != 0)
			break;
		if (is_exact ||
		    (key.view.label[0] != '\0' && is_similar(key.view.label, search->name->text)))
			consider(search, &key.view, best);
		key_object_done(&key);
	}
	free(refs);
}

static void append_difference(const struct closest *key, struct bytes *out)
{
	const struct key_condition *difference = key->difference;

	if (difference->is_reference)
		bytes_append_text(out, "the search specified a different key reference.");
	else if (difference->attribute == ATTR_CLASS)
		bytes_append_format(out, "its class is '%s', and the search specified '%s'.",
		    key_class_name(key->class), key_class_name((enum key_class)difference->number));
	else
		bytes_append_format(out, "the search specified a different value for '%s'.",
		    key_attribute_name(difference->attribute));
}

static void explain_other_attribute(
    const struct search *search, const struct closest *key, struct bytes *out)
{
	bytes_append_format(out, "Key 0x%016" PRIx64 " (%s) has the requested %s, but ",
	    key->reference, key->label[0] != '\0' ? key->label : "no label",
	    search->name->attribute == ATTR_LABEL ? "label" : "ID");
	append_difference(key, out);
}

static void explain_similar_label(
    const struct search *search, const struct closest *key, struct bytes *out)
{
	bytes_append_format(out,
	    "The search was for the label \"%s\", but key 0x%016" PRIx64
	    " has the label \"%s\". Labels must match exactly, including case and spaces.",
	    search->name->text, key->reference, key->label);
	if (!key->difference)
		return;
	bytes_append_text(out, " In addition, ");
	append_difference(key, out);
}

void near_miss_explain(const struct connection *connection, const struct key_filter *filter,
    size_t *keys_examined, struct bytes *explanation)
{
	struct key_condition *label = find_condition(filter, ATTR_LABEL);
	struct search search = {
	    .filter = filter, .name = label ? label : find_condition(filter, ATTR_ID)};
	struct closest best = {.is_found = false};

	for (size_t i = 0; !search.link && i < connection->n_links; i++) {
		if (connection->links[i].session.role != ROLE_NONE)
			search.link = &connection->links[i];
	}
	if (!search.link || !search.name)
		return;
	search.keys_examined = keys_examined;
	find_closest(&search, true, &best);
	if (best.difference)
		explain_other_attribute(&search, &best, explanation);
	if (best.is_found || !label)
		return;
	find_closest(&search, false, &best);
	if (best.is_found)
		explain_similar_label(&search, &best, explanation);
}
