/* Formats lists of user and key names for use in sentences, such as "alice, bob, and 7 more". */
#include "lab/plan/private.h"

#include "base/bytes.h"
#include "base/visible.h"

#include <stdio.h>
#include <string.h>

#define PLAIN "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-."
#define PLAIN_MAX 40 /* Maximum length of a name that is printed without quotes. */
#define LABEL_MAX 64 /* Maximum length of a quoted label, in bytes. */

bool plan_name_is_plain(const char *name)
{
	const size_t len = strspn(name, PLAIN);

	return len > 0 && len <= PLAIN_MAX && name[len] == '\0';
}

/* Returns true if the label is short and printable, and has no quotes or markup characters. */
static bool is_quotable(const char *label)
{
	struct bytes visible = BYTES_INIT;
	bool is_unchanged;

	if (*label == '\0' || strlen(label) > LABEL_MAX || strpbrk(label, "\"<>&`\\"))
		return false;
	visible_append_line(&visible, label);
	is_unchanged = strcmp(bytes_text(&visible), label) == 0;
	bytes_done(&visible);
	return is_unchanged;
}

static bool has_name(const struct name_list *list, const char *name)
{
	for (const char *at = list->names; at < list->names + list->len; at += strlen(at) + 1) {
		if (strcmp(at, name) == 0)
			return true;
	}
	return false;
}

void name_list_add(struct name_list *list, const char *name)
{
	const size_t size = strlen(name) + 1;

	list->count++;
	if (has_name(list, name)) {
		list->named++;
	} else if (list->stored < NAME_LIST_MAX && size <= sizeof(list->names) - list->len) {
		memcpy(list->names + list->len, name, size);
		list->len += size;
		list->stored++;
		list->named++;
	}
}

void name_list_add_label(struct name_list *list, const char *label, const char *fallback)
{
	char quoted[LABEL_MAX + sizeof("\"\"")];

	if (!label || !is_quotable(label)) {
		name_list_add(list, fallback);
		return;
	}
	(void)snprintf(quoted, sizeof(quoted), "\"%s\"", label);
	name_list_add(list, quoted);
}

void name_list_add_key(struct name_list *list, const struct plan_key *key)
{
	char reference[KEY_REFERENCE_SIZE];

	name_list_add_label(list, key->has_inexact_label ? NULL : key->record->label,
	    key_reference_text(key->record->reference, reference));
}

void name_list_add_key_and_reference(struct name_list *list, const struct plan_key *key)
{
	char reference[KEY_REFERENCE_SIZE],
	    both[LABEL_MAX + sizeof("\"\" ()") + KEY_REFERENCE_SIZE];

	if (key->has_inexact_label || !is_quotable(key->record->label)) {
		name_list_add_key(list, key);
		return;
	}
	(void)snprintf(both, sizeof(both), "\"%s\" (%s)", key->record->label,
	    key_reference_text(key->record->reference, reference));
	name_list_add(list, both);
}

static const char *separator(size_t index, size_t count)
{
	if (index == 0)
		return "";
	if (index + 1 < count)
		return ", ";
	return count == 2 ? " and " : ", and ";
}

const char *name_list_text(struct planner *planner, const struct name_list *list)
{
	const size_t omitted = list->count - list->named, parts = list->stored + (omitted > 0);
	struct bytes text = BYTES_INIT;
	const char *name = list->names;

	for (size_t i = 0; i < list->stored; i++, name += strlen(name) + 1)
		bytes_append_format(&text, "%s%s", separator(i, parts), name);
	if (omitted > 0)
		bytes_append_format(&text, "%s%zu more", separator(list->stored, parts), omitted);
	return pool_take(&planner->plan->pool, &text);
}
