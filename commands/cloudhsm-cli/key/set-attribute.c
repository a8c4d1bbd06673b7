/* key set-attribute */
#include "commands/cloudhsm-cli/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/key.h"
#include "localhsm/quorum.h"

enum option { OPT_CLUSTER_ID, OPT_FILTER, OPT_NAME, OPT_VALUE, OPT_APPROVAL };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] = CLUSTER_ID_OPTION,
    [OPT_FILTER] = FILTER_OPTION("filter", "the key to change", OPTION_REQUIRED),
    [OPT_NAME] =
	{
	    .name = "name",
	    .type = OPTION_STRING,
	    .metavar = "KEY_ATTRIBUTE",
	    .help = "Attribute to set",
	    .flags = OPTION_REQUIRED,
	    .complete = complete_attribute_name,
	},
    [OPT_VALUE] =
	{
	    .name = "value",
	    .type = OPTION_LIST,
	    .metavar = "KEY_ATTRIBUTE_VALUE",
	    .help = "New value. Quote it if it contains spaces",
	    .flags = OPTION_REQUIRED | OPTION_ONE_TOKEN | OPTION_ONE_WORD,
	    .complete = complete_attribute_value,
	},
    [OPT_APPROVAL] = APPROVAL_OPTION,
};

/* The one attribute that --name and --value make. */
static int read_attribute(
    const struct args *args, struct attribute_list *attributes, struct error *err)
{
	struct bytes text = BYTES_INIT;
	size_t count;
	const char *const *values = args_list(args, OPT_VALUE, &count);
	const char *word;
	int rc;

	bytes_append_format(&text, "%s=%s", args_text(args, OPT_NAME), values[0]);
	word = bytes_text(&text);
	rc = bytes_failed(&text) ? error_raise(err, ERR_MEMORY)
				 : option_parse_attributes(&word, 1, attributes, err);
	bytes_done(&text);
	return rc;
}

static int check(const struct args *args, struct error *err)
{
	struct attribute_list attributes = ATTRIBUTE_LIST_INIT;
	int rc = option_filter_check(args, OPT_FILTER, err);

	if (rc == 0)
		rc = read_attribute(args, &attributes, err);
	attribute_list_done(&attributes);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct attribute_list attributes = ATTRIBUTE_LIST_INIT;
	struct key_filter filter = KEY_FILTER_INIT;
	struct quorum_approval *approval = NULL;
	int rc = read_attribute(args, &attributes, err);

	if (rc == 0)
		rc = option_approval(args, OPT_APPROVAL, &approval, err);
	if (rc == 0)
		rc = option_filter(args, OPT_FILTER, &filter, err);
	if (rc == 0)
		rc = key_set_attribute(
		    app->connection, &filter, &attributes.values[0], approval, err);
	quorum_approval_free(approval);
	key_filter_done(&filter);
	attribute_list_done(&attributes);
	if (rc == 0)
		message_reply_fill(reply, "Attribute set successfully");
	return rc;
}

const struct command command_key_set_attribute = {
    .path = "key set-attribute",
    .summary = "Set an attribute for a key in the HSM cluster",
    .description =
	"Changes one attribute of one key on every HSM. Only the key's owner can change its "
	"attributes. The exception is the 'trusted' attribute, which only an admin can change. "
	"Admins can't change any other attribute.\n\n"
	"You can change these attributes at any time: label, id, encrypt, decrypt, derive, sign, "
	"verify, wrap, unwrap, and destroyable. You can change 'extractable' and 'modifiable' "
	"only to false. You can change 'wrap-with-trusted' and 'token' only to true. Setting "
	"'token' to true converts a session key to a token key. You can't enable 'unwrap' on a "
	"public key, or 'wrap' on a private key.\n\n"
	"On hsm1.medium, you can't change 'id' or 'extractable' on any key, or 'derive' on an RSA "
	"key. Attributes that describe a key's origin are read-only. These include local, "
	"always-sensitive, never-extractable, and check-value.\n\n"
	"If a key has modifiable=false, you can't change any of its "
	"attributes.\n\n" KEY_APPROVAL_TEXT(
	    "--approval", "key-management", "the key") " An admin doesn't need approval to set the "
		"'trusted' attribute.",
    OPTIONS(options),
    EXAMPLES({
	{"Allow a key to encrypt data",
	    "key set-attribute --filter attr.label=data --name encrypt --value true"},
	{"Change a key's label",
	    "key set-attribute --filter attr.label=sign-priv attr.class=private-key --name label "
	    "--value \"signing key 2\""},
    }),
    .reply = &message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .check = check,
    .run = run,
};
