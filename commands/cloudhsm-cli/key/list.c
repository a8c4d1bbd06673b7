/* key list */
#include "commands/cloudhsm-cli/commands.h"

#include "base/guess.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/key/search-note.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/client.h"
#include "localhsm/key.h"
#include "localhsm/key-absence.h"

#include <inttypes.h>
#include <stdlib.h>

#define PAGE_DEFAULT 10

enum option { OPT_CLUSTER_ID, OPT_FILTER, OPT_MAX_ITEMS, OPT_STARTING_TOKEN, OPT_VERBOSE };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_FILTER] = FILTER_OPTION("filter", "the keys to list", 0),
    [OPT_MAX_ITEMS] =
	{
	    .name = "max-items",
	    .type = OPTION_U64,
	    .help = "Maximum number of keys to list. If there are more keys, the output includes a "
		    "next_token value that you can pass to --starting-token",
	    .min = 1,
	    .max = UINT32_MAX,
	    .default_text = "10",
	},
    [OPT_STARTING_TOKEN] =
	{
	    .name = "starting-token",
	    .type = OPTION_U64,
	    .help = "To continue a list, specify the next_token value from the previous page",
	    .max = UINT64_MAX,
	    .numbers = "the next_token value from the previous page",
	},
    [OPT_VERBOSE] =
	{
	    .name = "verbose",
	    .short_name = 'v',
	    .type = OPTION_FLAG,
	    .help = "Include each key's owner, shared users, and attributes. By default, only the "
		    "key reference and label are shown",
	},
};

static const struct reply_node listed_key = OBJECT_NODE("", listed_key_fields);

static const struct reply_node answer = OBJECT_OF({
    LIST_NODE("matched_keys", &listed_key),
    {.name = "total_key_count", .type = REPLY_NUMBER},
    {.name = "returned_key_count", .type = REPLY_NUMBER},
    {.name = "next_token", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
});

static void show(void *reply, const struct key_view *key)
{
	reply_key_short(reply, NULL, key);
}

static void show_verbose(void *reply, const struct key_view *key)
{
	reply_key(reply, NULL, key);
}

/* The other answer to ADMIN_KEY_LIST. */
static int keep_to_public_keys(struct key_filter *filter, struct error *err)
{
	const char *const word = "attr.class=public-key";
	struct key_filter one = KEY_FILTER_INIT;
	struct key_condition *grown =
	    reallocarray(filter->conditions, filter->count + 1, sizeof(*grown));
	int rc;

	if (!grown)
		return error_raise(err, ERR_MEMORY);
	filter->conditions = grown;
	rc = key_filter_parse(&word, 1, &one, err);
	if (rc == 0) {
		grown[filter->count++] = one.conditions[0];
		free(one.conditions);
	}
	return rc;
}

static void hint_at_cause(struct command_context *context, const struct key_filter *filter)
{
	const struct app *app = context->app;
	const char *cause = key_explain_absence(app->connection, filter, NULL);

	if (cause[0] != '\0')
		context_hint_after(context, cause);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	bool verbose =
	    args_has(args, OPT_VERBOSE) && connection_role(app->connection) == ROLE_CRYPTO_USER;
	struct key_filter filter = KEY_FILTER_INIT;
	struct key_page page;
	int rc = option_filter(args, OPT_FILTER, &filter, err);

	if (rc == 0 && connection_role(app->connection) == ROLE_ADMIN &&
	    !guess_holds(GUESS_ADMIN_KEY_LIST))
		rc = keep_to_public_keys(&filter, err);
	reply_object(reply, NULL);
	reply_long_array(reply, "matched_keys");
	/* A token is the number of the keys before the page. */
	if (rc == 0)
		rc = key_list_each(app->connection, &filter,
		    args_number(args, OPT_STARTING_TOKEN, 0),
		    args_number(args, OPT_MAX_ITEMS, PAGE_DEFAULT), verbose ? show_verbose : show,
		    reply, &page, err);
	search_note_prepare(context, &filter);
	if (rc == 0 && page.total == 0)
		hint_at_cause(context, &filter);
	key_filter_done(&filter);
	if (rc != 0)
		return rc;
	if (page.count == 0 && args_number(args, OPT_STARTING_TOKEN, 0) > 0 &&
	    !guess_holds(GUESS_PAGE_BEYOND_LAST))
		return error_raisef(err, ERR_LAB, "The starting token is beyond the last key");
	reply_end(reply);
	reply_number(reply, "total_key_count", page.total);
	reply_number(reply, "returned_key_count", page.count);
	if (page.has_next)
		reply_format(reply, "next_token", "%" PRIu64, page.next);
	reply_end(reply);
	return 0;
}

const struct command command_key_list = {
    .path = "key list",
    .summary =
	"List the keys the current user owns, shares, and all public keys in the HSM cluster",
    .description =
	"Lists keys in ascending order of key reference. A crypto user sees the keys that they "
	"own, the keys that are shared with them, and all public keys. An admin sees all keys, but "
	"only their references and labels, even with --verbose.\n\n"
	"A filter is either key-reference=0x<HEX>, or one or more attr.<KEY_ATTRIBUTE>=<VALUE> "
	"conditions that must all match. Specify Boolean attributes as true or false, and lengths "
	"as decimal numbers. Specify modulus, check-value, and id in uppercase or lowercase "
	"hexadecimal. Specify other values as they appear in the output. You can write 3des for "
	"des3. If no key matches, the command succeeds and prints an empty list.\n\n"
	"By default, the output shows only the reference and label of each key. Use --verbose to "
	"see the other attributes. The output contains up to 10 keys, unless you specify "
	"--max-items. The total_key_count field is the number of matching keys, and "
	"returned_key_count is the number on this page. Every page except the last also has a "
	"next_token string.\n\n"
	"The cluster-coverage field is \"full\" if every HSM has the key, \"inconsistent\" if some "
	"don't, and \"session\" for a session key. If an attribute differs between HSMs, its value "
	"is shown as \"inconsistent\". To fix the attribute, run 'key set-attribute'. If a key is "
	"shared with a user on only some HSMs, that user's key-coverage field is \"inconsistent\". "
	"To fix the sharing, run 'key share' or 'key unshare'.",
    OPTIONS(options),
    EXAMPLES({
	{"Find a key by its label", "key list --filter attr.label=data"},
	{"Show all attributes of the RSA private keys",
	    "key list --filter attr.key-type=rsa attr.class=private-key --verbose"},
	{"List the second page of keys, with two keys on each page",
	    "key list --max-items 2 --starting-token 2"},
    }),
    .reply = &answer,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .check = check_filter_option,
    .run = run,
};
