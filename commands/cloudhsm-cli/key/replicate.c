/* key replicate */
#include "commands/cloudhsm-cli/commands.h"

#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/key/options.h"
#include "commands/cloudhsm-cli/key/reply.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"
#include "localhsm/key.h"

enum option { OPT_FILTER, OPT_SOURCE_CLUSTER_ID, OPT_DESTINATION_CLUSTER_ID };

static const struct option_spec options[] = {
    [OPT_FILTER] =
	FILTER_OPTION("filter", "the key to replicate from the source cluster", OPTION_REQUIRED),
    [OPT_SOURCE_CLUSTER_ID] = SOURCE_CLUSTER_OPTION("the key"),
    [OPT_DESTINATION_CLUSTER_ID] = DESTINATION_CLUSTER_OPTION("the key"),
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	struct key_filter filter = KEY_FILTER_INIT;
	struct key_view key;
	int rc = option_filter(args, OPT_FILTER, &filter, err);

	if (rc == 0)
		rc = key_replicate(app->source, app->destination, &filter, &key, err);
	key_filter_done(&filter);
	if (rc != 0)
		return rc;
	key_reply_fill(reply, &key, "Successfully replicated key");
	key_view_done(&key);
	return 0;
}

const struct command command_key_replicate = {
    .path = "key replicate",
    .summary = "Replicate a key from a source to a destination cluster",
    .description =
	"Copies a token key to a clone of its cluster. The copy has the same key reference, "
	"attributes, owner, and shared users. Two clusters are clones if one was created from a "
	"backup of the other, or if both were created from backups of the same cluster. Both "
	"clusters must be in the configuration file.\n\n"
	"To create a clone and add it to the configuration file, run:\n\n"
	"  localhsm up --clone-of <CLUSTER>\n\n"
	"On AWS, you must start from a backup, which is taken every "
	"day, and whenever an HSM is added or deleted. Run 'aws cloudhsmv2 create-cluster "
	"--source-backup-id', and then 'configure-cli add-cluster'.\n\n"
	"You must be logged in to both clusters, either as the key's owner or as an admin. In an "
	"interactive session, log in to each cluster with --cluster-id. For a single command, set "
	"CLOUDHSM_ROLE and CLOUDHSM_PIN for the source, and DESTINATION_CLOUDHSM_ROLE and "
	"DESTINATION_CLOUDHSM_PIN for the destination.\n\n"
	"The key's owner and all users that the key is shared with must exist on the destination. "
	"The key must be identical on all of the source's HSMs, and the destination must be able "
	"to store it. If any requirement isn't met, the command fails without changing anything. "
	"You can copy keys in either direction, as often as you like.\n\n"
	"A destination HSM that already has the key is unchanged. An HSM rejects the copy if it "
	"has a different key with the same key reference. The error message says how many HSMs "
	"rejected the key. The other HSMs keep their complete copies, so you can fix the cause and "
	"run the command again.\n\n"
	"An hsm1.medium cluster rejects keys that only hsm2m.medium supports. These are ML-DSA "
	"keys and RSA keys with derive=true. If the source is an hsm2m.medium cluster, localhsm "
	"assumes that hsm1.medium also rejects a generated or derived key whose 'extractable' and "
	"'never-extractable' attributes are both false. An hsm1.medium cluster can store up to "
	"3,300 keys.",
    OPTIONS(options),
    EXAMPLES({
	{"Copy a key to a clone of its cluster",
	    "key replicate --filter attr.label=data --source-cluster-id <SOURCE_CLUSTER_ID> "
	    "--destination-cluster-id <DESTINATION_CLUSTER_ID>"},
    }),
    .reply = &key_message_reply,
    .needs = NEEDS_TWO_CLUSTERS,
    .roles = BY_ADMIN | BY_CRYPTO_USER,
    .check = check_filter_option,
    .run = run,
};
