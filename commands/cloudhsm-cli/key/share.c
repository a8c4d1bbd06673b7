/* key share and key unshare: they differ only in the function that they call, and in texts. */
#include "commands/cloudhsm-cli/commands.h"

#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/key.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"

/* key_text: "the key to share"; user_text: help of the username. */
#define KEY_SHARING_OPTIONS(key_text, user_text)                                                   \
	{                                                                                          \
		[SHARING_CLUSTER_ID] = CLUSTER_ID_OPTION,                                          \
		[SHARING_FILTER] = FILTER_OPTION("filter", key_text, OPTION_REQUIRED),             \
		[SHARING_USERNAME] = USERNAME_OPTION(user_text), [SHARING_ROLE] = ROLE_OPTION,     \
		[SHARING_APPROVAL] = APPROVAL_OPTION,                                              \
	}

enum key_sharing_option {
	SHARING_CLUSTER_ID,
	SHARING_FILTER,
	SHARING_USERNAME,
	SHARING_ROLE,
	SHARING_APPROVAL,
};

/* key_share and key_unshare. */
typedef int key_sharing_fn(struct connection *connection, const struct key_filter *filter,
    const char *username, enum user_role role, const struct quorum_approval *approval,
    struct error *err);

/* The data of each command. */
struct key_sharing {
	key_sharing_fn *change;
	const char *done; /* what the answer says */
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct key_sharing *sharing = args_data(args);
	const struct app *app = context->app;
	struct key_filter filter = KEY_FILTER_INIT;
	struct quorum_approval *approval = NULL;
	int rc = option_filter(args, SHARING_FILTER, &filter, err);

	if (rc == 0)
		rc = option_approval(args, SHARING_APPROVAL, &approval, err);
	if (rc == 0)
		rc = sharing->change(app->connection, &filter, args_text(args, SHARING_USERNAME),
		    option_role(args, SHARING_ROLE), approval, err);
	quorum_approval_free(approval);
	key_filter_done(&filter);
	if (rc == 0)
		message_reply_fill(reply, sharing->done);
	return rc;
}

static const struct option_spec share_options[] =
    KEY_SHARING_OPTIONS("the key to share", "Username of the user to share the key with");

const struct command command_key_share = {
    .path = "key share",
    .summary = "Share a key in the HSM cluster with another user",
    .description =
	"Shares a key with another crypto user. That user can then use the key for the operations "
	"that its attributes allow, including unwrapping. The user can't delete, export, wrap, "
	"share, unshare, or change the key, or derive keys from it. Only the owner can share a "
	"key, with up to 7 users.\n\n"
	"You can share secret keys and private keys if they are token keys. Public keys don't "
	"need to be shared, because every crypto user can see them. You can't share a key with an "
	"admin, because admins can't use keys. To see who a key is shared with, run 'key list "
	"--verbose'. Its shared-users field lists the most recently added user last.\n\n" KEY_APPROVAL_TEXT(
	    "--approval", "key-management", "the key"),
    OPTIONS(share_options),
    EXAMPLES({
	{"Let another crypto user use a key",
	    "key share --filter attr.label=data --username bob --role crypto-user"},
    }),
    .reply = &message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .data = &(const struct key_sharing){key_share, "Key shared successfully"},
    .check = check_filter_option,
    .run = run,
};

static const struct option_spec unshare_options[] =
    KEY_SHARING_OPTIONS("the key to unshare", "Username of the user to stop sharing the key with");

const struct command command_key_unshare = {
    .path = "key unshare",
    .summary = "Unshare a key in the HSM cluster with another user",
    .description =
	"Stops sharing a key with a crypto user, who can then no longer see or use it. Only the "
	"owner of a key may unshare it. You can't unshare a key if that would leave fewer users "
	"than its quorum requires.\n\n" KEY_APPROVAL_TEXT("--approval", "key-management", "the key"),
    OPTIONS(unshare_options),
    EXAMPLES({
	{"Stop sharing a key with bob",
	    "key unshare --filter attr.label=lent --username bob --role crypto-user"},
    }),
    .reply = &message_reply,
    .needs = NEEDS_CLUSTER | NEEDS_LOGIN,
    .roles = BY_CRYPTO_USER,
    .data = &(const struct key_sharing){key_unshare, "Key unshared successfully"},
    .check = check_filter_option,
    .run = run,
};
