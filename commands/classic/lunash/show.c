/* Implements the lunash commands 'hsm show', 'partition list', and 'partition show'. */
#include "commands/classic/lunash/app.h"

#include "base/guess.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void heading(struct reply *reply, const char *text)
{
	reply_print(
	    reply, "\n   %s\n   %.*s\n", text, (int)strlen(text), "==============================");
}

static void detail(struct reply *reply, const char *name, const char *value)
{
	reply_print(reply, "   %-36s%s\n", name, value);
}

static void show_details(const struct lunash_app *app)
{
	const struct luna_appliance *hsm = &app->appliance;
	struct reply *reply = app->reply;
	char text[48];

	heading(reply, "HSM Details:");
	detail(reply, "HSM Label:", hsm->is_initialized ? hsm->label : "no label");
	(void)snprintf(text, sizeof(text), "%" PRIu64, hsm->serial);
	detail(reply, "Serial #:", text);
	detail(reply, "Firmware:", luna_firmware_name(hsm->firmware));
	detail(reply, "Hardware Model:", "Luna K6");
	detail(reply, "Authentication Method:", "Password");
	detail(reply,
	    "HSM Admin login status:", app->so.epoch == hsm->epoch ? "Logged In" : "Not Logged In");
	(void)snprintf(text, sizeof(text), "%u before HSM zeroization!", hsm->so_attempts_left);
	detail(reply,
	    "HSM Admin login attempts left:", hsm->is_initialized ? text : "HSM IS ZEROIZED !!!!");
	detail(reply, "RPV Initialized:", "No");
	detail(reply, "Audit Role Initialized:", hsm->has_auditor ? "Yes" : "No");
	detail(reply, "Remote Login Initialized:", "No");
	detail(reply, "Manually Zeroized:", hsm->was_reset ? "Yes" : "No");
}

static int show_hsm(struct lunash_app *app, struct error *err)
{
	struct luna_partition *all = NULL;
	struct reply *reply = app->reply;
	uint64_t used = 0;
	size_t count = 0;
	int rc = luna_partition_list(app->store, app->so.serial, &all, &count, err);

	if (rc != 0)
		return rc;
	heading(reply, "Appliance Details:");
	reply_print(reply, "   Software Version:                " LUNA_SOFTWARE "-1\n");
	show_details(app);
	heading(reply, "Partitions created on HSM:");
	for (size_t i = 0; i < count; i++) {
		reply_print(
		    reply, "   Partition: %" PRIu64 ",     Name: %s\n", all[i].serial, all[i].name);
		used += all[i].size + LUNA_PARTITION_OVERHEAD;
	}
	free(all);
	if (count == 0)
		reply_print(reply, "   There are no partitions.\n");
	heading(reply, "FIPS 140-2 Operation:");
	reply_print(reply, "   The HSM is %sin FIPS 140-2 approved operation mode.\n",
	    app->appliance.policies[LUNA_ALLOW_NON_FIPS] ? "NOT " : "");
	heading(reply, "HSM Storage Information:");
	reply_print(reply, "   Maximum HSM Storage Space (Bytes):   %d\n", LUNA_STORAGE);
	reply_print(reply, "   Space In Use (Bytes):                %" PRIu64 "\n", used);
	reply_print(
	    reply, "   Free Space Left (Bytes):             %" PRIu64 "\n", LUNA_STORAGE - used);
	return 0;
}

const struct command lunash_hsm_show = {
    .path = "hsm show",
    .summary = "Show the state of the HSM",
    .description = "Shows the HSM's software and firmware versions, remaining login attempts, "
		   "partitions, FIPS mode, and storage usage.",
    EXAMPLE("Show the HSM", "hsm show"),
    ACTION(show_hsm, 0),
};

typedef void show_fn(
    struct reply *reply, const struct luna_partition *partition, uint64_t objects, uint64_t used);

/*
 * Prints the partition that the -partition option specifies, or all partitions if the option is
 * omitted.
 */
static int show_each(
    const struct lunash_app *app, const char *head, show_fn *show, struct error *err)
{
	struct luna_partition *all = NULL;
	size_t count = 0;
	int rc = luna_partition_list(app->store, app->so.serial, &all, &count, err);

	if (rc == 0)
		reply_print_lines(app->reply, count > 0 ? head : "\nThere are no partitions.\n");
	for (size_t i = 0; rc == 0 && i < count; i++) {
		uint64_t objects = 0, used = 0;

		if (lunash_option(app, "partition") && all[i].serial != app->partition.serial)
			continue;
		rc = luna_partition_usage(app->store, &all[i], &objects, &used, err);
		if (rc == 0)
			show(app->reply, &all[i], objects, used);
	}
	free(all);
	return rc;
}

static void show_row(
    struct reply *reply, const struct luna_partition *partition, uint64_t objects, uint64_t used)
{
	reply_print(reply,
	    "%-20" PRIu64 " %-22s %7" PRIu64 " %7" PRIu64 " %7" PRIu64 " %7" PRIu64 "\n",
	    partition->serial, partition->name, objects, partition->size, used,
	    partition->size - used);
}

static int list(struct lunash_app *app, struct error *err)
{
	return show_each(app,
	    "\n                                                     Storage (bytes)\n"
	    "                                               ----------------------------\n"
	    "Partition            Name                   Objects   Total    Used    Free\n"
	    "===========================================================================\n",
	    show_row, err);
}

const struct command lunash_partition_list = {
    .path = "partition list",
    .summary = "List the partitions",
    .description = "Lists each partition's serial number, object count, and storage usage.",
    EXAMPLE("List the partitions", "partition list"),
    ACTION(list, 0),
};

static void show_block(
    struct reply *reply, const struct luna_partition *partition, uint64_t objects, uint64_t used)
{
	guess_record(GUESS_LUNA_PARTITION_ROWS);
	reply_print(reply, "\n   %-40s%" PRIu64 "\n", "Partition SN:", partition->serial);
	reply_print(reply, "   %-40s%s\n", "Partition Name:", partition->name);
	reply_print(reply, "   %-40s%s\n",
	    "Partition Owner Locked Out:", partition->is_locked ? "yes" : "no");
	reply_print(reply, "   %-40s%u before %s\n",
	    "Partition Owner Login Attempts Left:", partition->attempts_left,
	    partition->appliance.policies[LUNA_SO_RESETS_PIN] ? "Owner is Locked Out"
							      : "Partition is Erased");
	reply_print(reply, "   %-40s%s\n",
	    "Crypto User Initialized:", partition->has_crypto_user ? "yes" : "no");
	reply_print(reply, "   %-40sTotal=%" PRIu64 ", Used=%" PRIu64 ", Free=%" PRIu64 "\n",
	    "Partition Storage Information (Bytes):", partition->size, used,
	    partition->size - used);
	reply_print(reply, "   %-40s%" PRIu64 "\n", "Partition Object Count:", objects);
}

static int show_partitions(struct lunash_app *app, struct error *err)
{
	return show_each(app, "", show_block, err);
}

const struct command lunash_partition_show = {
    .path = "partition show",
    .summary = "Show the state of partitions",
    .description = "Shows a partition's lockout status, remaining login attempts, and storage "
		   "usage. If you omit -partition, all partitions are shown.",
    OPTIONS_OF({.name = "partition",
	.type = OPTION_STRING,
	.metavar = "name",
	.help = "name of the partition"}),
    EXAMPLE("Show a partition", "partition show -partition partition1"),
    ACTION(show_partitions, LUNASH_PARTITION),
};
