/* Completes cluster IDs, usernames, key filters and key attributes. */
#include "commands/cloudhsm-cli/complete.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text.h"
#include "cli/completion.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/use.h"
#include "commands/common/complete.h"
#include "localhsm/client.h"
#include "localhsm/config.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/key.h"
#include "localhsm/user.h"

#include <stdlib.h>

typedef void add_fn(void *to, const char *candidate);

/* The word that is being completed, and where its candidates go. */
struct request {
	const char *word;
	add_fn *add;
	void *to;
};

/* Offers the concatenation of three strings, if it starts with the typed word. */
static void offer(const struct request *request, const char *begin, const char *middle, const char *end)
{
	struct bytes candidate = BYTES_INIT;

	bytes_append_format(&candidate, "%s%s%s", begin, middle, end);
	if (!bytes_failed(&candidate) && starts_with(bytes_text(&candidate), request->word))
		request->add(request->to, bytes_text(&candidate));
	bytes_done(&candidate);
}

static const char *boolean_name(bool value)
{
	return value ? "true" : "false";
}

/* Returns the connection that the command will use, or NULL outside a session. */
static struct connection *connection_for(const struct app *app, const void *to)
{
	const char *cluster_id = completion_value(to, "cluster-id", 0);
	struct connection *connection = NULL;
	struct error ignored = ERROR_INIT;

	if (!cluster_id)
		cluster_id = completion_value(to, "source-cluster-id", 0);
	if (!app->session || !cluster_id)
		return app->session;
	return client_connect(app->host.client, cluster_id, &connection, &ignored) == 0 ? connection
											: NULL;
}

void complete_cluster_id(void *context, const char *word, add_fn *add, void *to)
{
	const struct app *app = context;

	if (app->host.config)
		complete_from_host(&app->host, add, to);
	else
		complete_configured(context, word, add, to);
}

static bool accepts_user(
    const void *to, const struct connection *connection, const struct user_view *user)
{
	/* A key can be shared only with other crypto users. */
	if (starts_with(completion_path(to), "key "))
		return user->role == ROLE_CRYPTO_USER &&
		       strcmp(user->username, connection_username(connection)) != 0;
	return user->role != ROLE_APPLIANCE_USER;
}

void complete_username(void *context, const char *word, add_fn *add, void *to)
{
	const struct request request = {word, add, to};
	struct connection *connection = connection_for(context, to);
	struct error ignored = ERROR_INIT;
	struct user_view *users = NULL;
	size_t count = 0;

	if (!connection || user_list(connection, &users, &count, &ignored) != 0)
		return;
	for (size_t i = 0; i < count; i++) {
		if (accepts_user(to, connection, &users[i]))
			offer(&request, users[i].username, "", "");
	}
	free(users);
}

/* Key filters */

static void offer_key(void *context, const struct key_view *key)
{
	const struct request *request = context;
	char reference[KEY_REFERENCE_SIZE];
	struct bytes id = BYTES_INIT;

	if (!key_suits_option(completion_path(request->to), completion_option_name(request->to), key))
		return;
	offer(request, "key-reference=", key_reference_text(key->reference, reference), "");
	offer(request, "attr.label=", key->label, "");
	bytes_append_hex(&id, key->id, key->id_len);
	if (id.len > 0)
		offer(request, "attr.id=0x", bytes_text(&id), "");
	bytes_done(&id);
}

static void offer_keys(struct connection *connection, struct request *request)
{
	static const struct key_filter every_key = KEY_FILTER_INIT;
	struct error ignored = ERROR_INIT;
	struct key_page page;

	if (connection)
		(void)!key_list_each(
		    connection, &every_key, 0, UINT32_MAX, offer_key, request, &page, &ignored);
}

static void offer_attribute_values(const struct request *request)
{
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		if (key_attribute_kind(i) != ATTRIBUTE_BOOL)
			continue;
		offer(request, "attr.", key_attribute_name(i), "=true");
		offer(request, "attr.", key_attribute_name(i), "=false");
	}
	for (size_t i = 0; i < KEY_CLASSES; i++)
		offer(request, "attr.class=", key_class_rows[i].name, "");
	for (size_t i = 0; i < KEY_TYPES; i++)
		offer(request, "attr.key-type=", key_type_rows[i].name, "");
	for (size_t i = CURVE_NONE + 1; i < KEY_CURVES; i++)
		offer(request, "attr.curve=", key_curve_rows[i].name, "");
	for (size_t i = MLDSA_NONE + 1; i < MLDSA_ALGORITHMS; i++)
		offer(request, "attr.mldsa-algorithm=", mldsa_rows[i].name, "");
}

void complete_filter(void *context, const char *word, add_fn *add, void *to)
{
	struct request request = {word, add, to};

	if (starts_with(word, "key-reference=") || starts_with(word, "attr.label=") ||
	    starts_with(word, "attr.id=")) {
		offer_keys(connection_for(context, to), &request);
		return;
	}
	if (strchr(word, '=')) {
		offer_attribute_values(&request);
		return;
	}
	offer(&request, "key-reference=", "", "");
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		/* Keys can't be selected by their templates. */
		if (i != ATTR_WRAP_TEMPLATE && i != ATTR_UNWRAP_TEMPLATE)
			offer(&request, "attr.", key_attribute_name(i), "=");
	}
}

/* Attributes of new keys */

/* Until key unwrap is given --key-type-class, assume the class that allows the most attributes. */
static enum key_class class_of_new_key(const void *to)
{
	const char *option = completion_option_name(to);
	const char *type = completion_value(to, "key-type-class", 0);

	if (starts_with(option, "public-") || starts_with(completion_path(to), "key import"))
		return KEY_CLASS_PUBLIC;
	if (starts_with(option, "private-") || (type && strcasestr(type, "-private")))
		return KEY_CLASS_PRIVATE;
	return KEY_CLASS_SECRET;
}

/* Leaves out values that strict mode rejects, such as one that is the only choice for the class. */
static bool can_create_with(enum key_class class, enum key_attribute attribute, bool flag)
{
	const struct attribute_value on = {.attribute = attribute, .flag = true};
	const struct attribute_value off = {.attribute = attribute, .flag = false};

	if (attribute == ATTR_DERIVE && flag && class == KEY_CLASS_PUBLIC)
		return false;
	return key_attribute_is_given(attribute) && !key_class_refusal(class, &on) &&
	       !key_class_refusal(class, &off);
}

static bool is_already_specified(const void *to, const char *name)
{
	const char *word;

	for (size_t i = 0; (word = completion_value(to, completion_option_name(to), i)); i++) {
		if (starts_with(word, name) && word[strlen(name)] == '=')
			return true;
	}
	return false;
}

void complete_attribute(void *context UNUSED, const char *word, add_fn *add, void *to)
{
	const struct request request = {word, add, to};
	const enum key_class class = class_of_new_key(to);

	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		const char *name = key_attribute_name(i);

		if (!can_create_with(class, i, false) || is_already_specified(to, name))
			continue;
		if (!strchr(word, '=')) {
			offer(&request, name, "=", "");
		} else if (key_attribute_kind(i) == ATTRIBUTE_BOOL) {
			offer(&request, name, "=", "false");
			if (can_create_with(class, i, true))
				offer(&request, name, "=", "true");
		}
	}
}

/* key set-attribute */

/* connection can be NULL. If nobody is logged in, allows what either role can set. */
static bool can_set(const struct connection *connection, enum key_attribute attribute, bool flag)
{
	const struct attribute_value value = {.attribute = attribute, .flag = flag};
	const enum user_role role = connection ? connection_role(connection) : ROLE_NONE;
	const bool is_hsm1 = connection && connection_has_hsm1(connection);

	if (attribute == ATTR_TRUSTED)
		return role != ROLE_CRYPTO_USER;
	if (role == ROLE_ADMIN)
		return false;
	if (attribute == ATTR_TOKEN)
		return flag;
	return key_attribute_can_become(is_hsm1 ? HSM_TYPE_HSM1_MEDIUM : HSM_TYPE_HSM2M_MEDIUM, KEY_AES, &value);
}

void complete_attribute_name(void *context, const char *word, add_fn *add, void *to)
{
	const struct request request = {word, add, to};
	const struct connection *connection = connection_for(context, to);

	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		if (can_set(connection, i, true) || can_set(connection, i, false))
			offer(&request, key_attribute_name(i), "", "");
	}
}

void complete_attribute_value(void *context, const char *word, add_fn *add, void *to)
{
	const struct request request = {word, add, to};
	const struct connection *connection = connection_for(context, to);
	const char *name = completion_value(to, "name", 0);
	const enum key_attribute attribute = name ? key_attribute_from_name(name) : ATTR_COUNT;

	if (attribute == ATTR_COUNT || key_attribute_kind(attribute) != ATTRIBUTE_BOOL)
		return;
	for (int flag = 0; flag <= 1; flag++) {
		if (can_set(connection, attribute, flag))
			offer(&request, boolean_name(flag), "", "");
	}
}
