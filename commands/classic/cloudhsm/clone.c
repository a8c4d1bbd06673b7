/*
 * Implements the clone-hsm and clone-hapg commands.
 *
 * Objects are copied in both directions, not just from the source HSM to the destination HSM. This
 * matches AWS's tools, which clone by synchronizing the partitions in a temporary high-availability
 * group.
 *
 * We log in to the HSMs before starting the database transaction. Otherwise, rolling back the
 * transaction would erase the record of a failed login.
 */
#include "commands/classic/cloudhsm/app.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WARNING                                                                                    \
	"While cloning, the real tools replace this machine's Luna client configuration.\n"        \
	"Stop any applications that use the Luna client before you continue."

static int log_in(struct tool *tool, uint64_t partition, const struct secret *password)
{
	return luna_partition_login(
	    tool->store, partition, LUNA_CRYPTO_OFFICER, password, tool->err);
}

/*
 * Makes all partitions contain the same objects. First copies every partition's objects to the
 * first partition, and then copies the combined set to the other partitions.
 */
static int synchronize(struct tool *tool, const uint64_t *partitions, size_t count)
{
	size_t cloned = 0;
	int rc = 0;

	for (size_t i = 1; i < count && rc == 0; i++)
		rc = luna_clone(tool->store, partitions[i], partitions[0], &cloned, tool->err);
	for (size_t i = 1; i < count && rc == 0; i++)
		rc = luna_clone(tool->store, partitions[0], partitions[i], &cloned, tool->err);
	return rc;
}

static int check_different(struct tool *tool, const char *source, const char *target)
{
	if (strcmp(source, target) != 0)
		return 0;
	return TOOL_REFUSE(
	    tool, "The source and the destination are the same. Specify two different ARNs.");
}

static int add_members(struct tool *tool, const char *arn, uint64_t *members, size_t *count)
{
	bool is_source = *count == 0;
	struct luna_group group;
	int rc = tool_find_hapg(tool, arn, &group);

	if (rc == 0 && group.n_members == 0)
		return TOOL_REFUSE(tool,
		    "The %s HAPG has no member partitions. There is nothing to clone %s.",
		    is_source ? "source" : "destination", is_source ? "from" : "to");
	for (size_t i = 0; rc == 0 && i < group.n_members; i++)
		members[(*count)++] = group.members[i];
	return rc;
}

static int clone_hapg(struct tool *tool)
{
	const char *source = tool_option(tool, "src-hapg-arn"),
		   *target = tool_option(tool, "dest-hapg-arn");
	uint64_t members[2 * LUNA_GROUP_MAX] = {0};
	size_t count = 0;
	int rc = check_different(tool, source, target);

	if (rc == 0)
		rc = add_members(tool, source, members, &count);
	if (rc == 0)
		rc = add_members(tool, target, members, &count);
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = log_in(tool, members[i], &tool->password);
	if (rc == 0)
		rc = estate_bundle_begin_brief(tool->host.estate, tool->err);
	if (rc == 0)
		rc = estate_bundle_end(
		    tool->host.estate, synchronize(tool, members, count), tool->err);
	return tool_status(tool, rc,
	    "Completed cloning the HA partition group %s to the HA partition group %s", source,
	    target);
}

/* The state for copying one partition from the source HSM to the destination HSM. */
struct copy {
	const struct luna_partition *original;
	/*
	 * ARN of the source partition's high-availability group, or NULL if it has none. The group
	 * is identified from the partition's name.
	 */
	const char *hapg;
	char name[LUNA_NAME_MAX + 1];
	struct secret password, domain;
	struct luna_partition partition;
	bool exists;
};

struct cloning {
	struct luna_appliance source, target;
	struct luna_so so;
	const struct json *hapgs, *clients; /* Responses from ListHapgs and ListLunaClients. */
	struct luna_partition *originals;
	struct copy copies[LUNA_PARTITIONS_MAX];
	size_t count;
};

static int ask(struct tool *tool, const char *what, const struct copy *copy, struct secret *answer)
{
	char question[LUNA_NAME_MAX + 64];

	(void)snprintf(question, sizeof(question), "Please provide the %s for %s:", what,
	    copy->original->name);
	return reply_ask(tool->reply, question, true, answer, tool->err);
}

static void name_copy(const struct cloning *cloning, struct copy *copy)
{
	const struct json *at = json_first(json_member(cloning->hapgs, "HapgList"));

	for (; at && !copy->hapg; at = json_next(at)) {
		tool_member_name(json_string(at), cloning->source.serial, copy->name);
		if (strcmp(copy->name, copy->original->name) == 0)
			copy->hapg = json_string(at);
	}
	if (copy->hapg)
		tool_member_name(copy->hapg, cloning->target.serial, copy->name);
	else
		memcpy(copy->name, copy->original->name, sizeof(copy->name));
}

static int plan_copy(struct tool *tool, const struct cloning *cloning, struct copy *copy)
{
	int rc = ask(tool, "password", copy, &copy->password);

	if (rc == 0)
		rc = ask(tool, "cloning domain", copy, &copy->domain);
	if (rc == 0)
		rc = log_in(tool, copy->original->serial, &copy->password);
	if (rc != 0)
		return rc;
	name_copy(cloning, copy);
	rc = luna_partition_find(
	    tool->store, cloning->target.serial, copy->name, &copy->partition, tool->err);
	copy->exists = rc == 0;
	if (rc != ERR_LUNA_MISSING)
		return rc == 0 ? log_in(tool, copy->partition.serial, &copy->password) : rc;
	error_clear(tool->err);
	return 0;
}

static int plan(struct tool *tool, const char *source, const char *target, struct cloning *cloning)
{
	int rc = tool_find_hsm(tool, source, &cloning->source);

	if (rc == 0)
		rc = tool_find_hsm(tool, target, &cloning->target);
	if (rc == 0)
		rc = luna_partition_list(tool->store, cloning->source.serial, &cloning->originals,
		    &cloning->count, tool->err);
	if (rc == 0 && cloning->count == 0)
		rc = TOOL_REFUSE(tool, "There is no partition on the source HSM to clone");
	if (rc == 0)
		rc = tool_check_initialized(tool, target, &cloning->target);
	if (rc == 0)
		rc = luna_so_login(tool->store, cloning->target.serial, &tool->so_password,
		    &cloning->so, tool->err);
	if (rc == 0)
		rc = tool_call(tool, "ListHapgs", json_new_object(), &cloning->hapgs);
	if (rc == 0)
		rc = tool_call(tool, "ListLunaClients", json_new_object(), &cloning->clients);
	for (size_t i = 0; i < cloning->count && rc == 0; i++) {
		cloning->copies[i].original = &cloning->originals[i];
		rc = plan_copy(tool, cloning, &cloning->copies[i]);
	}
	return rc;
}

static int make_copy(struct tool *tool, const struct cloning *cloning, struct copy *copy)
{
	const struct luna_new_partition wanted = {copy->name, &copy->password, &copy->domain, 0};
	int rc = 0;

	if (!copy->exists)
		rc = luna_partition_create(
		    tool->store, &cloning->so, &wanted, &copy->partition, tool->err);
	if (rc == 0)
		rc = synchronize(
		    tool, (const uint64_t[]){copy->partition.serial, copy->original->serial}, 2);
	if (rc == 0 && !copy->exists && copy->hapg)
		rc = tool_set_member(
		    tool, copy->hapg, cloning->target.serial, copy->partition.serial);
	return rc;
}

static int assign_copies(
    struct tool *tool, const struct cloning *cloning, const struct luna_client *client)
{
	int rc = 0;

	for (size_t i = 0; i < cloning->count; i++) {
		for (size_t j = 0; j < client->n_partitions && rc == 0; j++) {
			if (client->partitions[j] == cloning->originals[i].serial)
				rc = tool_assign(tool, client->name, &cloning->copies[i].partition);
		}
	}
	return rc;
}

/*
 * Registers a client on the destination HSM, and assigns the cloned partitions to the client. AWS's
 * tools get the client's certificate from the CloudHSM Classic API, so they can't register a client
 * that the API doesn't know. We skip such a client with a warning.
 */
static int copy_client(
    struct tool *tool, const struct cloning *cloning, const struct luna_client *client)
{
	const struct json *at = json_first(json_member(cloning->clients, "ClientList"));
	char warning[LUNA_NAME_MAX + 128];

	for (; at; at = json_next(at)) {
		const char *label = "";
		int rc = tool_find_client(tool, json_string(at), &label);

		if (rc != 0)
			return rc;
		if (strcmp(label, client->name) == 0)
			return assign_copies(tool, cloning, client);
	}
	(void)snprintf(warning, sizeof(warning),
	    "Unable to find the client certificate of %s. Use lunash to register this client on "
	    "the destination HSM.",
	    client->name);
	if (!tool_option(tool, "quiet"))
		context_warn_after(tool->context, warning);
	return 0;
}

static int execute_plan(struct tool *tool, struct cloning *cloning)
{
	struct luna_client *clients = NULL;
	size_t count = 0;
	int rc = luna_client_list(tool->store, cloning->source.serial, &clients, &count, tool->err);

	for (size_t i = 0; i < cloning->count && rc == 0; i++)
		rc = make_copy(tool, cloning, &cloning->copies[i]);
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = copy_client(tool, cloning, &clients[i]);
	free(clients);
	return rc;
}

static int clone_hsm(struct tool *tool)
{
	const char *source = tool_option(tool, "src-hsm-arn"),
		   *target = tool_option(tool, "dest-hsm-arn");
	struct cloning cloning = {.count = 0};
	int rc = check_different(tool, source, target);

	if (rc == 0)
		rc = plan(tool, source, target, &cloning);
	if (rc == 0)
		rc = estate_bundle_begin_brief(tool->host.estate, tool->err);
	if (rc == 0)
		rc = estate_bundle_end(tool->host.estate, execute_plan(tool, &cloning), tool->err);
	for (size_t i = 0; i < cloning.count; i++) {
		secret_done(&cloning.copies[i].password);
		secret_done(&cloning.copies[i].domain);
	}
	free(cloning.originals);
	return tool_status(tool, rc, "Completed cloning the HSM %s to the HSM %s", source, target);
}

const struct command tool_clone_hapg = {
    TOOL_COMMAND("clone-hapg", "Clone an HA partition group",
	" -S <HAPG_ARN> -D <OTHER_HAPG_ARN> --hapg-password password --force"),
    .description = "Synchronizes the partitions of two groups. All of the partitions must have the "
		   "same password and cloning domain. Objects are copied in both directions, so "
		   "the source group also changes.",
    OPTIONS_OF(ARN('S', "src-hapg-arn", "the source"), ARN('D', "dest-hapg-arn", "the destination"),
	REQUIRED_OPTION(0, "hapg-password", OPTION_SECRET, "Password of the partitions"), FORCE,
	COMMON_OPTIONS),
    ACTION(clone_hapg, WARNING),
};

const struct command tool_clone_hsm = {
    TOOL_COMMAND("clone-hsm", "Clone an HSM",
	" -S <HSM_ARN> -D <OTHER_HSM_ARN> --so-password so-password --force"),
    .description =
	"Copies all partitions and their keys to another HSM, which must already be initialized. "
	"The new partitions join the same HA partition groups as the originals. Clients that were "
	"created with create-client get access to the copies of their assigned partitions.\n\n"
	"The command prompts for each partition's password and cloning domain. If a partition "
	"exists on both HSMs, its objects are copied in both directions. For --so-password, "
	"specify the security officer's password on the destination HSM.",
    OPTIONS_OF(ARN('S', "src-hsm-arn", "the source"), ARN('D', "dest-hsm-arn", "the destination"),
	SO_PASSWORD, FORCE, COMMON_OPTIONS),
    ACTION(clone_hsm, WARNING),
};
