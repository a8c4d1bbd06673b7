/* The first few of many names, for a sentence of the verdict. */
#include "lab/plan/private.h"

#include <stdio.h>
#include <string.h>

#define PLAIN "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-."
#define PLAIN_MAX 40   /* characters */
#define NAMES_WIDTH 64 /* characters, after which a list takes no more */

bool name_is_plain(const char *name)
{
	const size_t len = strspn(name, PLAIN);

	return len > 0 && len <= PLAIN_MAX && name[len] == '\0';
}

static bool has_name(const struct name_list *list, const char *name)
{
	const size_t len = strlen(name);

	for (const char *at = list->text; at < list->text + list->len; at += strcspn(at, ",") + 2) {
		if (strcspn(at, ",") == len && strncmp(at, name, len) == 0)
			return true;
	}
	return false;
}

void name_list_add(struct name_list *list, const char *name)
{
	list->count++;
	if (has_name(list, name)) {
		list->named++;
		return;
	}
	if (list->len >= NAMES_WIDTH)
		return;
	(void)snprintf(list->text + list->len, sizeof(list->text) - list->len, "%s%s",
	    list->len > 0 ? ", " : "", name);
	list->len = strlen(list->text);
	list->named++;
}

void name_list_add_key(struct name_list *list, const struct plan_key *key)
{
	char reference[KEY_REFERENCE_SIZE];

	name_list_add(list, name_is_plain(key->record->label)
				? key->record->label
				: key_reference_text(key->record->reference, reference));
}

const char *name_list_text(struct name_list *list)
{
	(void)snprintf(list->text + list->len, sizeof(list->text) - list->len, "%s",
	    and_more(list->count, list->named).text);
	return list->text;
}
