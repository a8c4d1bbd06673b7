/* Offers clusters, users, labels and attributes to the shell's completion. */
#include "commands/cloudhsm-cli/complete.h"

#include "base/bytes.h"
#include "base/error.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/common/complete.h"
#include "localhsm/config.h"
#include "localhsm/key.h"
#include "localhsm/user.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* More labels than anybody reads; a full partition holds thousands. */
#define LABELS_MAX 500

typedef void add_fn(void *to, const char *candidate);

static void add_matching(const char *candidate, const char *word, add_fn *add, void *to)
{
	if (strncmp(candidate, word, strlen(word)) == 0)
		add(to, candidate);
}

static void complete_joined(
    const char *begin, const char *middle, const char *end, const char *word, add_fn *add, void *to)
{
	struct bytes candidate = BYTES_INIT;

	bytes_append_text(&candidate, begin);
	bytes_append_text(&candidate, middle);
	bytes_append_text(&candidate, end);
	if (!bytes_failed(&candidate))
		add_matching(bytes_text(&candidate), word, add, to);
	bytes_done(&candidate);
}

void complete_cluster_id(void *context, const char *word, add_fn *add, void *to)
{
	const struct app *app = context;

	if (!app->host.config)
		complete_configured(context, word, add, to);
	for (size_t i = 0; app->host.config && i < config_cluster_count(app->host.config); i++) {
		if (config_cluster_id(app->host.config, i)[0])
			add_matching(config_cluster_id(app->host.config, i), word, add, to);
	}
}

void complete_username(void *context, const char *word, add_fn *add, void *to)
{
	const struct app *app = context;
	struct error ignored = ERROR_INIT;
	struct user_view *users = NULL;
	size_t count = 0;

	if (!app->session || user_list(app->session, &users, &count, &ignored) != 0)
		return;
	for (size_t i = 0; i < count; i++) {
		if (users[i].role != ROLE_APPLIANCE_USER)
			add_matching(users[i].username, word, add, to);
	}
	free(users);
}

static void complete_labels(const struct app *app, const char *word, add_fn *add, void *to)
{
	static const struct key_filter every_key = KEY_FILTER_INIT;
	struct error ignored = ERROR_INIT;
	struct key_page page;

	if (!app->session ||
	    key_list(app->session, &every_key, 0, LABELS_MAX, &page, &ignored) != 0)
		return;
	for (size_t i = 0; i < page.count; i++)
		complete_joined("attr.label=", page.keys[i].label, "", word, add, to);
	key_page_done(&page);
}

void complete_filter(void *context, const char *word, add_fn *add, void *to)
{
	static const char label_stem[] = "attr.label=";

	if (strncmp(word, label_stem, strlen(label_stem)) == 0) {
		complete_labels(context, word, add, to);
		return;
	}
	add_matching("key-reference=", word, add, to);
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		/* Which no key shows. */
		if (i != ATTR_WRAP_TEMPLATE && i != ATTR_UNWRAP_TEMPLATE)
			complete_joined("attr.", key_attribute_name(i), "=", word, add, to);
	}
}

void complete_attribute(void *context UNUSED, const char *word, add_fn *add, void *to)
{
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++)
		complete_joined(key_attribute_name(i), "=", "", word, add, to);
}

void complete_attribute_name(void *context UNUSED, const char *word, add_fn *add, void *to)
{
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++)
		add_matching(key_attribute_name(i), word, add, to);
}
