/*
 * Implements the settings whose value is a keyword: lag, logs, password-cost, sdk3-dialect, and
 * strict.
 */
#include "commands/localhsm/commands.h"

#include "cli/args.h"
#include "commands/common/roles.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/set/show.h"
#include "localhsm/estate.h"

struct setting_word {
	const char *setting, *word;
};

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct app *app = context->app;
	const struct setting_word *chosen = args_data(args);
	int rc = estate_set(app->host.estate, chosen->setting, chosen->word, err);

	if (rc == 0)
		setting_show_changed(context, chosen->setting, chosen->word, reply);
	return rc;
}

#define SET_COMMAND(setting, word)                                                                 \
	.reply = SETTING_REPLY(setting), .style = ANSWER_FIELDS,                                   \
	.needs = NEEDS_ESTATE | MAY_CREATE_ESTATE,                                                 \
	.data = &(const struct setting_word){setting, word}, .run = run

const struct command command_set_lag_none = {
    .path = "set lag none",
    .summary = "Complete control plane operations immediately",
    .description = "Makes control plane operations, such as creating an HSM, complete immediately. "
		   "A script that doesn't wait for them then passes here, but fails on AWS.\n\n"
		   "If the lag was short, this command first finishes the operations that are in "
		   "progress. If it was realistic, use 'localhsm clock advance' to finish them.\n\n"
		   "The estate is created if it doesn't exist.",
    EXAMPLES({{"Turn the delays off", "set lag none"}}),
    SET_COMMAND("lag", "none"),
};

const struct command command_set_lag_short = {
    .path = "set lag short",
    .summary = "Keep operations in progress briefly (the default)",
    .description =
	"Keeps each asynchronous operation in progress until the third describe call, or for at "
	"most a minute. A script that polls sleeps twice, and a script that doesn't wait fails, as "
	"it would on AWS.\n\n"
	"This setting delays creating, initializing, activating, and deleting a cluster, changing "
	"its HSM type, creating and deleting an HSM, and creating and copying a backup. In KMS, it "
	"delays connecting and disconnecting a custom key store, replicating a key, and changing a "
	"key's primary Region. No operation takes longer than with 'lag realistic'. An on-demand "
	"key rotation takes 10 seconds, however often you poll. The setting doesn't affect "
	"CloudHSM Classic. A new HSM "
	"copies the cluster at once, so it misses every user who is added while the HSM is "
	"being created.\n\n"
	"A describe call takes a third of the delay off the pending operations of the resources "
	"that it asks about. Without a filter on IDs, those are all resources of that type in the "
	"Region. A rejected API call does the same for all pending operations, because some "
	"scripts wait by retrying. A script that retries only cloudhsm-cli "
	"makes no API calls, so it waits for the whole minute.\n\n"
	"The 'localhsm up', 'localhsm apply', 'localhsm twin', and 'localhsm down' commands first "
	"finish all pending operations, and are never delayed. The estate is created if it doesn't "
	"exist.",
    EXAMPLES({{"Restore the default setting", "set lag short"}}),
    SET_COMMAND("lag", "short"),
};

const struct command command_set_lag_realistic = {
    .path = "set lag realistic",
    .summary = "Simulate AWS delays, such as the time to create an HSM",
    .description =
	"Keeps resources in states such as CREATE_IN_PROGRESS for as long as AWS does. The delays "
	"are measured on the simulated clock, so you can skip them with 'localhsm clock "
	"advance'.\n\n"
	"- Creating a cluster takes 30 seconds, initializing it takes 180 seconds, activating it "
	"takes 80 seconds, and deleting it takes 60 seconds.\n"
	"- Creating an HSM takes 313 seconds. The cluster's users and keys are copied to the new "
	"HSM 49 seconds after the request. Deleting an HSM takes 120 seconds.\n"
	"- Creating a backup takes 60 seconds.\n"
	"- Changing a cluster's HSM type takes 30 minutes for each HSM.\n"
	"- Replicating a KMS key or changing its primary Region takes 10 seconds, and rotating a "
	"key on demand takes 60 seconds.\n"
	"- Connecting a custom key store takes 300 seconds, and disconnecting it takes 60 "
	"seconds.\n\n"
	"This setting also affects clients. If an operation uses a key that isn't available on "
	"enough HSMs, the client retries for 87 seconds before the operation fails. Each HSM "
	"limits PKCS #11 certificate storage to 10 reads and 1 write per second. The 'localhsm up' "
	"and 'localhsm apply' commands are never delayed.\n\n"
	"The estate is created if it doesn't exist.",
    EXAMPLES({{"Rehearse with realistic delays", "set lag realistic"}}),
    SET_COMMAND("lag", "realistic"),
};

const struct command command_set_logs_changes = {
    .path = "set logs changes",
    .summary = "Don't log session key operations or read-only API calls",
    .description =
	"Omits operations on session keys from the HSM audit logs, and omits read-only calls, such "
	"as Encrypt and DescribeClusters, from the API log. This makes those operations faster. "
	"The setting also applies to applications and servers that are already running. Read-only "
	"calls are omitted even if they fail, but failed attempts to make a change are still "
	"logged. The journal isn't affected.\n\n"
	"With reduced logging, each logged-in client also reserves HSM capacity for up to 64 "
	"session keys, so that it can create them faster. Other clients can't use the reserved "
	"capacity, so an HSM may report that it is full before it reaches its key limit.\n\n"
	"The estate is created if it doesn't exist.",
    EXAMPLES({{"Speed up KMS calls and the creation of session keys", "set logs changes"}}),
    SET_COMMAND("logs", "changes"),
};

const struct command command_set_logs_full = {
    .path = "set logs full",
    .summary = "Log everything that AWS logs (the default)",
    .description = "Resumes logging session key operations and read-only API calls.\n\n"
		   "The estate is created if it doesn't exist.",
    EXAMPLES({{"Restore the default setting", "set logs full"}}),
    SET_COMMAND("logs", "full"),
};

const struct command command_set_password_cost_fast = {
    .path = "set password-cost fast",
    .summary = "Use a fast password hash, for continuous integration",
    .description = "Hashes new passwords with low-cost scrypt parameters (N=16, r=8, p=1), which "
		   "makes logins faster. These parameters don't slow down password guessing, so "
		   "use this setting only for temporary test environments. Existing passwords "
		   "aren't affected.\n\n"
		   "The estate is created if it doesn't exist.",
    EXAMPLES({{"Speed up logins in tests", "set password-cost fast"}}),
    SET_COMMAND("password-cost", "fast"),
};

const struct command command_set_password_cost_standard = {
    .path = "set password-cost standard",
    .summary = "Use a password hash that resists guessing (the default)",
    .description = "Hashes new passwords with scrypt parameters that slow down password guessing "
		   "(N=2^14, r=8, p=1). Existing passwords aren't affected.\n\n"
		   "The estate is created if it doesn't exist.",
    EXAMPLES({{"Restore the default setting", "set password-cost standard"}}),
    SET_COMMAND("password-cost", "standard"),
};

const struct command command_set_sdk3_dialect_early = {
    .path = "set sdk3-dialect early",
    .summary = "Use the output of older Client SDK 3 releases (the default)",
    .description = "Makes key_mgmt_util and cloudhsm_mgmt_util print the output shown in most "
		   "examples in the AWS CloudHSM User Guide, such as 'Cluster Error Status'. "
		   "Sessions that are already open aren't affected.\n\n"
		   "The estate is created if it doesn't exist.",
    EXAMPLES({{"Restore the default setting", "set sdk3-dialect early"}}),
    SET_COMMAND("sdk3-dialect", "early"),
};

const struct command command_set_sdk3_dialect_late = {
    .path = "set sdk3-dialect late",
    .summary = "Use the prompts and output of newer Client SDK 3 releases",
    .description = "Makes key_mgmt_util and cloudhsm_mgmt_util behave as they do in the newer "
		   "releases of Client SDK 3. For example, they print 'Cluster Status:', and the "
		   "-hpswd option prompts for a new password twice. Most publicly available "
		   "scripts that use expect(1) depend on this behavior. Sessions that are already "
		   "open aren't affected.\n\n"
		   "The estate is created if it doesn't exist.",
    EXAMPLES({
	{"Support expect(1) scripts that were written for the newer releases of Client SDK 3",
	    "set sdk3-dialect late"},
    }),
    SET_COMMAND("sdk3-dialect", "late"),
};

const struct command command_set_strict_on = {
    .path = "set strict on",
    .summary = "Also reject the requests that AWS might reject",
    .description =
	"By default, localhsm does what AWS is known to do. Strict mode adds only what AWS might "
	"do, and AWS's empty error messages. "
	"A doubtful request then fails, and the client log "
	"identifies strict mode as the cause. The setting also applies to sessions and "
	"applications that are already running.\n\n"
	"In strict mode, backups, new HSMs, and HSM type changes copy the HSM that lacks the most, "
	"so they omit any users or keys that are missing from that HSM. For "
	"everything that strict mode changes, see localhsm-fidelity(7).\n\n"
	"The estate is created if it doesn't exist.",
    EXAMPLES({
	{"Turn on strict mode, so that localhsm rejects requests that AWS might reject",
	    "set strict on"},
    }),
    SET_COMMAND("strict", "on"),
};

const struct command command_set_strict_off = {
    .path = "set strict off",
    .summary = "Accept the requests that AWS might reject (the default)",
    .description = "Turns off strict mode, so that localhsm accepts the requests that AWS "
		   "might reject. Each such request is noted in the client log and in the "
		   "output of 'localhsm report'.\n\n"
		   "The estate is created if it doesn't exist.",
    EXAMPLES({{"Turn off strict mode", "set strict off"}}),
    SET_COMMAND("strict", "off"),
};
