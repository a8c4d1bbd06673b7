/* Implements the lunash commands that show and change HSM policies and partition policies. */
#include "commands/classic/lunash/app.h"

#include "base/guess.h"

#include <inttypes.h>
#include <stdio.h>

#define BYTE_OPTION(word, text)                                                                    \
	{.name = (word),                                                                           \
	    .type = OPTION_U64,                                                                    \
	    .metavar = "number",                                                                   \
	    .max = 255,                                                                            \
	    .help = (text),                                                                        \
	    .flags = OPTION_REQUIRED}
#define POLICY_OPTIONS                                                                             \
	BYTE_OPTION("policy", "code of the policy"),                                               \
	    BYTE_OPTION("value", "0 for off, 1 for on, or a number"), FORCE_OPTION
#define ROW "   %-41s %-9s %-9s %s\n"

static void show_table(struct reply *reply, const char *whose, const struct luna_policy *policy,
    const unsigned char *values)
{
	reply_print(reply,
	    "\n   The following policies describe the current configuration of\n"
	    "   this %s and may be changed by the HSM Administrator.\n\n",
	    whose);
	reply_print(reply, ROW, "Description", "Value", "Code", "Destructive");
	reply_print(reply, ROW, "===========", "=====", "====", "===========");
	for (; policy->description; policy++) {
		const char *state = values[policy->code] ? "On" : "Off";
		char number[4], code[4];

		(void)snprintf(number, sizeof(number), "%d", values[policy->code]);
		(void)snprintf(code, sizeof(code), "%d", policy->code);
		reply_print(reply, ROW, policy->description, policy->max > 1 ? number : state, code,
		    policy->is_destructive ? "Yes" : "No");
	}
}

static void show_change(
    const struct lunash_app *app, const struct luna_policy *policy, uint64_t value)
{
	reply_print(app->reply,
	    "\n'%s' successful.\n\nPolicy %s is now set to value: %" PRIu64 "\n",
	    args_path(app->args), policy->description, value);
}

static int show_hsm(struct lunash_app *app, struct error *err UNUSED)
{
	const struct luna_appliance *hsm = &app->appliance;

	reply_print(app->reply,
	    "\n   HSM Label:   %s\n   Serial #:    %" PRIu64 "\n   Firmware:    %s\n",
	    hsm->is_initialized ? hsm->label : "no label", hsm->serial,
	    luna_firmware_name(hsm->firmware));
	show_table(app->reply, "HSM", luna_hsm_policies, hsm->policies);
	return 0;
}

const struct command lunash_hsm_show_policies = {
    .path = "hsm showPolicies",
    .summary = "Show the policies of the HSM",
    .description = "Lists the HSM's policies and their codes. Only the policies that localhsm "
		   "enforces are shown.",
    EXAMPLE("List the policies", "hsm showPolicies"),
    ACTION(show_hsm, 0),
};

static int change_hsm(struct lunash_app *app, struct error *err)
{
	uint64_t code = lunash_number(app, "policy", 0), value = lunash_number(app, "value", 0);
	const struct luna_policy *policy = NULL;
	int rc = luna_policy_find(luna_hsm_policies, code, value, &policy, err);

	if (rc == 0 && policy->is_destructive)
		rc = lunash_proceed(app, err,
		    "CAUTION:  Are you sure you wish to change the destructive policy named:\n"
		    "            %s\n"
		    "          Changing this policy will result in erasing all partitions\n"
		    "          on the HSM!\n"
		    "          Type 'proceed' to zeroize your HSM and change the policy,\n"
		    "          or 'quit' to quit now.\n",
		    policy->description);
	if (rc == 0)
		rc = luna_hsm_set_policy(app->store, &app->so, code, value, err);
	if (rc == 0)
		show_change(app, policy, value);
	return rc;
}

const struct command lunash_hsm_change_policy = {
    .path = "hsm changePolicy",
    .summary = "Change a policy of the HSM",
    .description =
	"Sets an HSM policy. If you change a policy that is marked as destructive, all partitions "
	"are erased and you are logged out. The HSM Administrator must be logged in.",
    OPTIONS_OF(POLICY_OPTIONS),
    EXAMPLE("Turn on FIPS mode", "hsm changePolicy -policy 12 -value 0 -force"),
    ACTION(change_hsm, LUNASH_SO),
};

static int show_partition(struct lunash_app *app, struct error *err UNUSED)
{
	guess_record(GUESS_LUNA_PARTITION_ROWS);
	reply_print(app->reply, "\n   Partition Name: %s\n   Partition Num:  %" PRIu64 "\n",
	    app->partition.name, app->partition.serial);
	show_table(app->reply, "partition", luna_partition_policies, app->partition.policies);
	return 0;
}

const struct command lunash_partition_show_policies = {
    .path = "partition showPolicies",
    .summary = "Show the policies of a partition",
    .description = "Lists a partition's policies and their codes. Only the policies that localhsm "
		   "enforces are shown.",
    OPTIONS_OF(PARTITION_OPTION),
    EXAMPLE("List the policies", "partition showPolicies -partition partition1"),
    ACTION(show_partition, LUNASH_PARTITION),
};

static int change_partition(struct lunash_app *app, struct error *err)
{
	uint64_t code = lunash_number(app, "policy", 0), value = lunash_number(app, "value", 0);
	const struct luna_policy *policy = NULL;
	int rc = luna_policy_find(luna_partition_policies, code, value, &policy, err);

	if (rc == 0)
		rc = luna_partition_set_policy(
		    app->store, &app->so, app->partition.serial, code, value, err);
	if (rc == 0)
		show_change(app, policy, value);
	return rc;
}

const struct command lunash_partition_change_policy = {
    .path = "partition changePolicy",
    .summary = "Change a policy of a partition",
    .description = "Sets a partition policy. The policy that allows private key wrapping can't be "
		   "turned on. The HSM Administrator must be logged in.",
    OPTIONS_OF(PARTITION_OPTION, POLICY_OPTIONS),
    EXAMPLE("Disallow secret key wrapping",
	"partition changePolicy -partition partition1 -policy 5 -value 0"),
    ACTION(change_partition, LUNASH_SO | LUNASH_PARTITION),
};
