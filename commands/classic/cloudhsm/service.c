/* Calls the CloudHSM Classic API, and resolves ARNs to appliances, groups, and clients. */
#include "commands/classic/cloudhsm/app.h"

#include "localhsm/api-model.h"
#include "localhsm/api.h"

#include <stdlib.h>

struct json *tool_json_add(struct json *object, const char *name, struct json *value)
{
	if (!object)
		json_free(value);
	else if (json_set(object, name, value))
		return object;
	json_free(object);
	return NULL;
}

struct json *tool_json_object(const char *name, const char *text)
{
	return tool_json_add(json_new_object(), name, json_new_string(text));
}

/*
 * Converts an API exception to an ordinary command error, so that the program exits with status 1
 * as the CloudHSM Classic tools do. Otherwise, it would use the AWS CLI's exit status.
 */
static int report_exception(struct tool *tool)
{
	const struct error refusal = *tool->err;
	int rc =
	    TOOL_REFUSE(tool, "%s: %s", api_cloudhsm.exception_name(refusal.code), refusal.text);

	error_add_hint_of(tool->err, &refusal);
	return rc;
}

int tool_call(
    struct tool *tool, const char *operation, struct json *input, const struct json **answer)
{
	const struct api_caller caller = {"127.0.0.1", "cloudhsmcli localhsm/" LOCALHSM_VERSION,
	    .region = tool_option(tool, "aws-region"), .service = &api_cloudhsm};
	struct json *response = NULL;
	int rc;

	if (!input)
		return error_raise(tool->err, ERR_MEMORY);
	rc = api_call_tree(tool->host.estate, &caller, operation, input, &response, tool->err);
	json_free(input);
	if (rc != 0)
		return error_class_of(tool->err->code) == CLASS_API ? report_exception(tool) : rc;
	if (!json_append(tool->responses, response))
		return error_raise(tool->err, ERR_MEMORY);
	*answer = response;
	return 0;
}

static uint64_t serial_of(const struct json *answer, const char *field)
{
	return strtoull(json_string(json_member(answer, field)), NULL, 10);
}

int tool_find_hsm(struct tool *tool, const char *arn, struct luna_appliance *appliance)
{
	const struct json *hsm = NULL;
	int rc = tool_call(tool, "DescribeHsm", tool_json_object("HsmArn", arn), &hsm);

	if (rc == 0)
		rc = luna_appliance_get(
		    tool->store, serial_of(hsm, "SerialNumber"), appliance, tool->err);
	if (rc == ERR_LUNA_MISSING)
		return TOOL_REFUSE(tool, "HSM %s has been deleted.", arn);
	return rc == 0 ? luna_appliance_check_reachable(appliance, tool->err) : rc;
}

int tool_find_hapg(struct tool *tool, const char *arn, struct luna_group *group)
{
	const struct json *hapg = NULL;
	int rc = tool_call(tool, "DescribeHapg", tool_json_object("HapgArn", arn), &hapg);

	if (rc != 0)
		return rc;
	return luna_group_get(tool->store, serial_of(hapg, "HapgSerial"), group, tool->err);
}

int tool_find_client(struct tool *tool, const char *arn, const char **label)
{
	const struct json *client = NULL;
	int rc = tool_call(tool, "DescribeLunaClient", tool_json_object("ClientArn", arn), &client);

	if (rc == 0)
		*label = json_string(json_member(client, "Label"));
	return rc;
}
