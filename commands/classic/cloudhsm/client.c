/*
 * Grants and revokes client access to high-availability partition groups, and writes client
 * configuration files.
 */
#include "commands/classic/cloudhsm/app.h"

#include "base/guess.h"

#include <stdlib.h>
#include <string.h>

/*
 * Looks up the client named 'label' on the partition's appliance, and checks whether the partition
 * is assigned to that client. If the client isn't registered, zeroes *client and returns 0.
 */
static int look_up(struct tool *tool, const char *label, const struct luna_partition *partition,
    struct luna_client *client, bool *is_assigned)
{
	int rc = luna_appliance_check_reachable(&partition->appliance, tool->err);

	*is_assigned = false;
	if (rc == 0)
		rc = luna_client_get(
		    tool->store, partition->appliance.serial, label, client, tool->err);
	for (size_t i = 0; rc == 0 && i < client->n_partitions; i++)
		*is_assigned = *is_assigned || client->partitions[i] == partition->serial;
	if (rc != ERR_LUNA_MISSING)
		return rc;
	*client = (struct luna_client){.row = 0};
	error_clear(tool->err);
	return 0;
}

int tool_assign(struct tool *tool, const char *label, const struct luna_partition *partition)
{
	struct luna_client client;
	bool is_assigned;
	int rc = look_up(tool, label, partition, &client, &is_assigned);

	if (rc == 0 && client.row == 0)
		rc = luna_client_register(
		    tool->store, partition->appliance.serial, label, label, tool->err);
	if (rc == 0 && !is_assigned)
		rc = luna_client_assign(tool->store, label, partition->serial, tool->err);
	return rc;
}

static int unassign(struct tool *tool, const char *label, const struct luna_partition *partition)
{
	struct luna_client client;
	bool is_assigned;
	int rc = look_up(tool, label, partition, &client, &is_assigned);

	if (rc != 0 || !is_assigned)
		return rc;
	if (client.n_partitions == 1)
		return luna_client_delete(
		    tool->store, partition->appliance.serial, label, tool->err);
	return luna_client_revoke(tool->store, label, partition->serial, tool->err);
}

static int on_each_member(struct tool *tool,
    int (*step)(struct tool *tool, const char *label, const struct luna_partition *partition))
{
	const char *label = NULL;
	struct luna_group group;
	int rc = tool_find_client(tool, tool_option(tool, "client-arn"), &label);

	if (rc == 0)
		rc = tool_find_hapg(tool, tool_option(tool, "hapg-arn"), &group);
	if (rc == 0)
		rc = estate_bundle_begin_brief(tool->host.estate, tool->err);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < group.n_members && rc == 0; i++) {
		struct luna_partition partition;

		rc = luna_partition_get(tool->store, group.members[i], &partition, tool->err);
		if (rc == 0)
			rc = step(tool, label, &partition);
	}
	if (rc == 0)
		guess_record(GUESS_CLASSIC_REGISTRATION);
	return estate_bundle_end(tool->host.estate, rc, tool->err);
}

static int register_client(struct tool *tool)
{
	return tool_status(tool, on_each_member(tool, tool_assign),
	    "Registration of the client %s to the HA partition group %s successful",
	    tool_option(tool, "client-arn"), tool_option(tool, "hapg-arn"));
}

static int deregister_client(struct tool *tool)
{
	return tool_status(tool, on_each_member(tool, unassign),
	    "Deregistration of the client %s from the HA partition group %s successful",
	    tool_option(tool, "client-arn"), tool_option(tool, "hapg-arn"));
}

static const struct {
	const char *option, *name, *field, *what;
} files[] = {
    {"config-directory", "Chrystoki.conf", "ConfigFile", "configuration file"},
    {"cert-directory", "CAFile.pem", "ConfigCred", "server certificate"},
};

static const char *directory_of(const struct tool *tool, size_t file)
{
	const char *given = tool_option(tool, files[file].option);

	return given ? given : ".";
}

/*
 * Writes the client's configuration file and the server certificate. Both are written under
 * temporary names first, so that a failed write leaves the existing files unchanged.
 */
static int write_files(struct tool *tool, const struct json *config)
{
	const mode_t mode = 0666 | FILE_ALLOW_IN_PLACE | FILE_NEVER_REUSE;
	struct file_draft *drafts[ARRAY_LENGTH(files)] = {NULL};
	char *paths[ARRAY_LENGTH(files)] = {NULL};
	int rc = 0;

	for (size_t i = 0; i < ARRAY_LENGTH(files) && rc == 0; i++) {
		const char *text = json_string(json_member(config, files[i].field));

		paths[i] = path_join(directory_of(tool, i), files[i].name);
		rc = paths[i] ? file_draft_make(
				    paths[i], text, strlen(text), mode, NULL, &drafts[i], tool->err)
			      : error_raise(tool->err, ERR_MEMORY);
	}
	for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
		if (rc == 0)
			rc = file_draft_place(drafts[i], tool->err);
		else
			file_draft_drop(drafts[i]);
		if (rc == 0)
			reply_print(tool->reply, "The %s has been copied to %s\n", files[i].what,
			    directory_of(tool, i));
		free(paths[i]);
	}
	return rc;
}

static int get_configuration(struct tool *tool)
{
	struct json *input = tool_json_object("ClientArn", tool_option(tool, "client-arn"));
	const char *directory = tool_option(tool, "cert-directory");
	const struct json *config = NULL;
	int rc;

	input = tool_json_add(input, "ClientVersion",
	    json_new_string(directory && strstr(directory, "lunasa") ? "5.1" : "5.3"));
	input =
	    tool_json_add(input, "HapgList", json_copy(json_member(tool->settings, "hapg-arns")));
	rc = tool_call(tool, "GetConfig", input, &config);
	return rc == 0 ? write_files(tool, config) : rc;
}

const struct command tool_register = {
    TOOL_COMMAND("register-client-to-hapg", "Let a client use an HA partition group",
	" -C <CLIENT_ARN> -G <HAPG_ARN>"),
    .description = "Registers the client on each HSM in the group, and assigns the group's "
		   "partitions to the client.",
    OPTIONS_OF(CLIENT_ARN, HAPG_ARN, COMMON_OPTIONS),
    ACTION(register_client),
};

const struct command tool_deregister = {
    TOOL_COMMAND("deregister-client-from-hapg", "Revoke a client's access to an HA partition group",
	" -C <CLIENT_ARN> -G <HAPG_ARN>"),
    .description = "Revokes the client's access to the group's partitions. If the client has no "
		   "other partitions on an HSM, it is also deleted from that HSM.",
    OPTIONS_OF(CLIENT_ARN, HAPG_ARN, COMMON_OPTIONS),
    ACTION(deregister_client),
};

const struct command tool_get_configuration = {
    TOOL_COMMAND("get-client-configuration", "Write a client's configuration files",
	" -C <CLIENT_ARN> -G <HAPG_ARN>"),
    .description =
	"Writes the files Chrystoki.conf and CAFile.pem. The simulated ckdemo and cmu don't need "
	"these files. They automatically find the partitions that are assigned to the client.",
    OPTIONS_OF(CLIENT_ARN, REQUIRED_OPTION('G', "hapg-arns", OPTION_LIST, "ARNs of the groups"),
	DIRECTORY('f', "cert-directory", "Directory for CAFile.pem"),
	DIRECTORY('F', "config-directory", "Directory for Chrystoki.conf"), COMMON_OPTIONS),
    ACTION(get_configuration),
};
