/* Implements the findKey, findSingleKey, and getKeyInfo commands of key_mgmt_util. */
#include "commands/sdk3/key_mgmt_util/commands.h"

#include "base/guess.h"
#include "commands/sdk3/key.h"
#include "commands/sdk3/key_mgmt_util/dialect.h"
#include "commands/sdk3/key_mgmt_util/options.h"
#include "localhsm/key-absence.h"
#include "localhsm/key-sdk3.h"

#include <inttypes.h>
#include <string.h>

#define CONDITIONS_MAX 7

struct search {
	struct key_condition conditions[CONDITIONS_MAX];
	struct key_filter filter;
	struct kmu_users users;
	struct bytes id, modulus, check_value;
	struct bytes handles; /* The matching handles, formatted for output. */
	size_t count;
	const char *cause; /* A hint that explains why no key was found. May be NULL or empty. */
};

static void add_conditions(const struct args *args, struct search *search)
{
	const struct {
		const char *option;
		struct key_condition condition;
	} all[CONDITIONS_MAX] = {
	    {"c", {.attribute = ATTR_CLASS, .number = kmu_class(args, "c")}},
	    {"t", {.attribute = ATTR_KEY_TYPE, .number = kmu_type(args, "t")}},
	    {"l", {.attribute = ATTR_LABEL, .text = args_text_by_name(args, "l")}},
	    {"id", {.attribute = ATTR_ID, .binary = search->id}},
	    {"sess", {.attribute = ATTR_TOKEN, .number = kmu_number(args, "sess") == 0}},
	    {"m", {.attribute = ATTR_MODULUS, .binary = search->modulus}},
	    {"kcv", {.attribute = ATTR_CHECK_VALUE, .binary = search->check_value}},
	};

	search->filter.conditions = search->conditions;
	for (size_t i = 0; i < CONDITIONS_MAX; i++) {
		if (args_has_by_name(args, all[i].option))
			search->conditions[search->filter.count++] = all[i].condition;
	}
}

static bool can_use(const struct key_view *key, const char *name)
{
	for (size_t i = 0; i < key->n_sharees; i++) {
		if (strcmp(key->sharees[i].username, name) == 0)
			return true;
	}
	return key->class == KEY_CLASS_PUBLIC || strcmp(key->owner, name) == 0;
}

static void collect(void *context, const struct key_view *key)
{
	struct search *search = context;

	for (size_t i = 0; i < search->users.count; i++) {
		if (!can_use(key, search->users.names[i]))
			return;
	}
	bytes_append_format(
	    &search->handles, "%s%" PRIu64, search->count > 0 ? ", " : "", key->reference);
	search->count++;
}

static int search_keys(struct connection *connection, const struct args *args,
    struct search *search, struct error *err)
{
	const char *id = args_text_by_name(args, "id");
	struct key_page page = {0};
	enum key_type type;
	int rc = kmu_hex(args, "kcv", 3, &search->check_value, err);

	if (rc == 0)
		rc = kmu_modulus(args, &search->modulus, err);
	if (rc == 0)
		rc = kmu_users_read(connection, args, &search->users, err);
	/*
	 * The -t option accepts the RC4 key type, but localhsm has no RC4 keys. Return an empty
	 * result for that type.
	 */
	if (rc != 0 || !key_type_from_pkcs11(kmu_number(args, "t"), &type))
		return rc;
	bytes_append_text(&search->id, id ? id : "");
	if (search->modulus.len > 0)
		guess_record(GUESS_KMU_MODULUS);
	add_conditions(args, search);
	rc = key_list_each(connection, &search->filter, 0, UINT32_MAX, collect, search, &page, err);
	if (rc == 0 && search->count == 0)
		search->cause = key_explain_absence(connection, &search->filter, NULL);
	if (rc == 0 && (bytes_failed(&search->id) || bytes_failed(&search->handles)))
		rc = error_raise(err, ERR_MEMORY);
	return rc;
}

static int find_key(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct kmu_app *app = context->app;
	struct search search = {0};
	int rc = search_keys(app->connection, args, &search, err);

	if (rc == 0) {
		kmu_dialect(app)->print_found(reply, search.count, bytes_text(&search.handles));
		kmu_print_nodes(app, reply, 0);
		reply_print(reply, "\n");
		kmu_print_success(app, reply);
	}
	if (rc == 0 && search.cause && search.cause[0] != '\0')
		context_hint_after(context, search.cause);
	kmu_users_done(&search.users);
	bytes_done(&search.id);
	bytes_done(&search.modulus);
	bytes_done(&search.check_value);
	bytes_done(&search.handles);
	return rc;
}

static const struct option_choice classes[] = {
    {"2", "public key"}, {"3", "private key"}, {"4", "secret key"}};
static const struct option_choice types[] = {{"0", "RSA"}, {"1", "DSA"}, {"3", "EC"},
    {"16", "GENERIC_SECRET"}, {"18", "RC4"}, {"21", "DES3"}, {"31", "AES"}};
static const struct option_choice lifetimes[] = {{"0", "token keys"}, {"1", "session keys"}};

static const struct option_spec find_key_options[] = {
    CHOICE_OPTION("c", "key class", "the key class", classes, 0),
    CHOICE_OPTION("t", "key type", "the key type", types, 0),
    TEXT_OPTION("l", "label", "the label", 0),
    TEXT_OPTION("id", "key ID", "the ID", 0),
    CHOICE_OPTION("sess", "0 or 1", "which keys to find", lifetimes, 0),
    TEXT_OPTION("u", "user IDs", "users who can all use the key, such as 4,5", 0),
    FILE_OPTION("m", "the file with the modulus of an RSA key", 0),
    TEXT_OPTION("kcv", "check value", "the key check value in hex", 0),
};

const struct command kmu_find_key = {
    .path = "findKey",
    .summary = "Find Key",
    .description =
	"Lists the handles of your own keys, keys that are shared with you, and all public keys. "
	"If you specify options, only keys that match all of them exactly are listed.",
    OPTIONS(find_key_options),
    EXAMPLE("Find all AES keys", "findKey -t 31"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3FindKey"),
    .run = find_key,
};

static int find_single_key(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	struct kmu_app *app = context->app;
	uint32_t holders = 0;
	int rc = key_holders(app->connection, kmu_number(args, "k"), &holders, err);

	if (rc == 0) {
		app->missing_from = ~holders;
		kmu_print_success(app, reply);
	}
	return rc;
}

const struct command kmu_find_single_key = {
    .path = "findSingleKey",
    .summary = "Find single Key",
    .description = "Shows whether the key exists on each HSM.",
    OPTIONS_OF(HANDLE_OPTION("k", "the key")),
    EXAMPLE("Check that key 6 is on all HSMs", "findSingleKey -k 6"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3FindKey", KMU_NODES),
    .run = find_single_key,
};

static int get_key_info(struct command_context *context, const struct args *args,
    struct reply *reply, struct error *err)
{
	const struct kmu_app *app = context->app;
	struct bytes text = BYTES_INIT;
	struct key_view key = {0};
	int rc = key_get(app->connection, KEY_HANDLE(kmu_number(args, "k")), &key, err);

	bytes_append_char(&text, '\n');
	if (rc == 0)
		rc = sdk3_key_info(app->connection, &key, &text, err);
	if (rc == 0) {
		kmu_print_success(app, reply);
		reply_print_lines(reply, bytes_text(&text));
	}
	key_view_done(&key);
	bytes_done(&text);
	return rc;
}

const struct command kmu_get_key_info = {
    .path = "getKeyInfo",
    .summary = "Get Key Info about shared users/sessions",
    .description = "Shows the user IDs of a key's owner and of the users that the key is shared "
		   "with. Also shows the key's quorum value.",
    OPTIONS_OF(HANDLE_OPTION("k", "the key")),
    EXAMPLE("Show the users of key 6", "getKeyInfo -k 6"),
    .roles = KMU_CU,
    .data = KMU_CALL("Cfm3GetKey"),
    .run = get_key_info,
};
