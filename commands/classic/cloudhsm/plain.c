/* Implements the commands that make a single API call and print the response. */
#include "commands/classic/cloudhsm/app.h"

#include "base/utf8.h"

#include <ctype.h>
#include <string.h>

#define TEXT_FILE_MAX 65536

static const struct {
	const char *option, *field;
} request_fields[] = {
    {"hsm-arn", "HsmArn"},
    {"hapg-arn", "HapgArn"},
    {"client-arn", "ClientArn"},
    {"resource-arn", "ResourceArn"},
    {"group-label", "Label"},
    {"subnet-id", "SubnetId"},
    {"iam-role-arn", "IamRoleArn"},
    {"external-id", "ExternalId"},
    {"hsm-ip", "EniIp"},
    {"syslog-ip", "SyslogIp"},
};

static int call_with(struct tool *tool, struct json *input)
{
	const struct tool_action *action = tool->command->data;
	const struct json *answer = NULL;
	int rc;

	for (size_t i = 0; i < ARRAY_LENGTH(request_fields); i++) {
		const char *value = tool_option(tool, request_fields[i].option);

		if (value)
			input =
			    tool_json_add(input, request_fields[i].field, json_new_string(value));
	}
	rc = tool_call(tool, action->operation, input, &answer);
	return rc == 0 ? tool_print(tool, answer) : rc;
}

static int call(struct tool *tool)
{
	return call_with(tool, json_new_object());
}

/* Reads the text file that an option specifies, and strips trailing whitespace. */
static int read_text(struct tool *tool, const char *option, struct secret *text)
{
	int rc = file_read_secret_any(tool_option(tool, option), TEXT_FILE_MAX, text, tool->err);

	while (text->len > 0 && isspace(text->data[text->len - 1]))
		text->data[--text->len] = '\0';
	if (rc == 0 && (text->len == 0 || strlen(secret_text(text)) != text->len ||
			   !utf8_is_text(secret_text(text))))
		rc = TOOL_REFUSE(tool, "--%s requires a text file, but %s is empty or binary.",
		    option, tool_option(tool, option));
	return rc;
}

static int create_hsm(struct tool *tool)
{
	struct secret key = SECRET_INIT;
	int rc = read_text(tool, "ssh-public-key-file", &key);

	if (rc == 0)
		rc = tool_confirm(tool,
		    "The real service charged $5,000 for each new HSM. localhsm charges nothing.",
		    "Type 5000 to proceed, anything else to cancel:", "5000");
	if (rc == 0)
		rc = call_with(tool, tool_json_add(tool_json_object("SshKey", secret_text(&key)),
					 "SubscriptionType", json_new_string("PRODUCTION")));
	secret_done(&key);
	return rc;
}

static int create_client(struct tool *tool)
{
	struct secret pem = SECRET_INIT;
	int rc = read_text(tool, "certificate-file", &pem);

	if (rc == 0)
		rc = call_with(tool, tool_json_object("Certificate", secret_text(&pem)));
	secret_done(&pem);
	return rc;
}

static int add_tag(struct tool *tool)
{
	struct json *list = json_new_array();

	if (list &&
	    json_append(list, tool_json_add(tool_json_object("Key", tool_option(tool, "key")),
				  "Value", json_new_string(tool_option(tool, "value")))))
		return call_with(tool, tool_json_add(json_new_object(), "TagList", list));
	json_free(list);
	return error_raise(tool->err, ERR_MEMORY);
}

static int remove_tags(struct tool *tool)
{
	struct json *keys = json_copy(json_member(tool->settings, "keys"));

	return call_with(tool, tool_json_add(json_new_object(), "TagKeyList", keys));
}

#define RESOURCE_ARN ARN(0, "resource-arn", "the HSM")
#define NETWORK_OPTIONS(more)                                                                      \
	TEXT('n', "subnet-id", NULL, "Subnet of the HSM", more),                                   \
	    TEXT(0, "iam-role-arn", "ARN",                                                         \
		"IAM role that lets CloudHSM create a network interface", more),                   \
	    TEXT(0, "external-id", NULL, "External ID for the IAM role", 0),                       \
	    TEXT(0, "hsm-ip", NULL, "IP address of the HSM", 0),                                   \
	    TEXT(0, "syslog-ip", NULL, "IP address of a syslog server", 0)

const struct command tool_create_hsm = {
    TOOL_COMMAND("create-hsm", "Create an HSM",
	" -n subnet-0000001a --ssh-public-key-file ssh.pub --iam-role-arn "
	"arn:aws:iam::111122223333:role/cloudhsm"),
    .description =
	"Creates an uninitialized HSM. You must type 5000 to confirm the "
	"fee, but localhsm charges nothing. When the HSM's status is RUNNING, run initialize-hsm.",
    OPTIONS_OF(NETWORK_OPTIONS(OPTION_REQUIRED),
	REQUIRED_OPTION(0, "ssh-public-key-file", OPTION_PATH,
	    "SSH public key for the appliance's manager account"),
	FLAG(0, "fips-certified", "Use firmware 6.10.9", OPTION_LATER),
	TEXT(0, "software-version", NULL, "Software version of the appliance", OPTION_LATER),
	COMMON_OPTIONS),
    ACTION(create_hsm, NULL, "CreateHsm"),
};

const struct command tool_modify_hsm = {
    TOOL_COMMAND("modify-hsm", "Change the network settings of an HSM",
	" -H <HSM_ARN> --hsm-ip 10.0.0.20 --force"),
    .description = "Changes the network settings of an HSM whose status is RUNNING. A new subnet "
		   "must be in the same Availability Zone as the current subnet.",
    OPTIONS_OF(HSM_ARN, NETWORK_OPTIONS(0), FORCE, COMMON_OPTIONS),
    ACTION(call, "A real HSM can be offline for 15 minutes after this change.", "ModifyHsm"),
};

const struct command tool_delete_hsm = {
    TOOL_COMMAND("delete-hsm", "Delete a zeroized HSM", " -H <NEW_HSM_ARN> --force"),
    .description = "Deletes an HSM. You must first erase (zeroize) the HSM by running 'hsm "
		   "factoryReset' in lunash.",
    OPTIONS_OF(HSM_ARN, FORCE, COMMON_OPTIONS),
    ACTION(call, "This deletes the HSM. The HSM must already be zeroized.", "DeleteHsm"),
};

const struct command tool_describe_hsm = {
    TOOL_COMMAND("describe-hsm", "Describe an HSM", " -H <HSM_ARN>"),
    .description = "Shows an HSM's status, IP address, and partitions.",
    OPTIONS_OF(HSM_ARN, COMMON_OPTIONS),
    ACTION(call, NULL, "DescribeHsm"),
};

const struct command tool_list_hsms = {
    TOOL_COMMAND("list-hsms", "List the HSMs", ""),
    .description =
	"Lists the ARNs of the HSMs in the Region, except those whose status is TERMINATED.",
    OPTIONS_OF(COMMON_OPTIONS),
    ACTION(call, NULL, "ListHsms"),
};

const struct command tool_create_hapg = {
    TOOL_COMMAND("create-hapg", "Create an HA partition group", " --group-label payments"),
    .description = "Creates an empty high-availability (HA) partition group. To add HSMs to the "
		   "group, run add-hsm-to-hapg.",
    OPTIONS_OF(
	REQUIRED_OPTION('l', "group-label", OPTION_STRING, "Label of the group"), COMMON_OPTIONS),
    ACTION(call, NULL, "CreateHapg"),
};

const struct command tool_delete_hapg = {
    TOOL_COMMAND("delete-hapg", "Delete an HA partition group", " -G <HAPG_ARN> --force"),
    .description = "Deletes a group. Its partitions and their keys remain on the HSMs.",
    OPTIONS_OF(HAPG_ARN, FORCE, COMMON_OPTIONS),
    ACTION(call, "This deletes the group. Its partitions and their keys remain on the HSMs.",
	"DeleteHapg"),
};

const struct command tool_describe_hapg = {
    TOOL_COMMAND("describe-hapg", "Describe an HA partition group", " -G <HAPG_ARN>"),
    .description = "Shows a group's label, state, and partitions.",
    OPTIONS_OF(HAPG_ARN, COMMON_OPTIONS),
    ACTION(call, NULL, "DescribeHapg"),
};

const struct command tool_list_hapgs = {
    TOOL_COMMAND("list-hapgs", "List the HA partition groups", ""),
    .description = "Lists the ARNs of the HA partition groups in the Region.",
    OPTIONS_OF(COMMON_OPTIONS),
    ACTION(call, NULL, "ListHapgs"),
};

const struct command tool_create_client = {
    TOOL_COMMAND("create-client", "Create a client", " --certificate-file app.pem"),
    .description =
	"Creates a client from its certificate. The certificate's common name must be the client's "
	"host name. In localhsm, the host name is localhost unless you set LOCALHSM_LUNA_CLIENT.",
    OPTIONS_OF(
	REQUIRED_OPTION('t', "certificate-file", OPTION_PATH, "Client certificate in PEM format"),
	COMMON_OPTIONS),
    ACTION(create_client, NULL, "CreateLunaClient"),
};

const struct command tool_delete_client = {
    TOOL_COMMAND("delete-client", "Delete a client", " -C <CLIENT_ARN>"),
    .description =
	"Deletes a client from the CloudHSM Classic service. This command doesn't remove the "
	"client's registration from the HSMs, so run deregister-client-from-hapg first.",
    OPTIONS_OF(CLIENT_ARN, COMMON_OPTIONS),
    ACTION(call, NULL, "DeleteLunaClient"),
};

const struct command tool_describe_client = {
    TOOL_COMMAND("describe-client", "Describe a client", " -C <CLIENT_ARN>"),
    .description = "Shows a client's label and certificate.",
    OPTIONS_OF(CLIENT_ARN, COMMON_OPTIONS),
    ACTION(call, NULL, "DescribeLunaClient"),
};

const struct command tool_list_clients = {
    TOOL_COMMAND("list-clients", "List the clients", ""),
    .description = "Lists the ARNs of the clients in the Region.",
    OPTIONS_OF(COMMON_OPTIONS),
    ACTION(call, NULL, "ListLunaClients"),
};

const struct command tool_add_tag = {
    TOOL_COMMAND("add-tag-to-resource", "Tag an HSM",
	" --resource-arn <HSM_ARN> --key team --value payments"),
    .description = "Adds a tag to an HSM. If the tag already exists, its value is replaced.",
    OPTIONS_OF(RESOURCE_ARN, REQUIRED_OPTION(0, "key", OPTION_STRING, "Key of the tag"),
	REQUIRED_OPTION(0, "value", OPTION_STRING, "Value of the tag"), COMMON_OPTIONS),
    ACTION(add_tag, NULL, "AddTagsToResource"),
};

const struct command tool_remove_tags = {
    TOOL_COMMAND("remove-tags-from-resource", "Remove tags from an HSM",
	" --resource-arn <HSM_ARN> --keys team"),
    .description = "Removes tags from an HSM. Tag keys that don't exist are ignored.",
    OPTIONS_OF(
	RESOURCE_ARN, REQUIRED_OPTION(0, "keys", OPTION_LIST, "Keys of the tags"), COMMON_OPTIONS),
    ACTION(remove_tags, NULL, "RemoveTagsFromResource"),
};

const struct command tool_list_tags = {
    TOOL_COMMAND("list-tags-for-resource", "List the tags of an HSM", " --resource-arn <HSM_ARN>"),
    .description = "Lists the key and value of each tag on an HSM.",
    OPTIONS_OF(RESOURCE_ARN, COMMON_OPTIONS),
    ACTION(call, NULL, "ListTagsForResource"),
};
