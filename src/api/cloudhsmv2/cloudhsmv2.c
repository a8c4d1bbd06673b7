/* Defines the cloudhsmv2 service and maps error codes to its exception names. */
#include "api/cloudhsmv2/cloudhsmv2.h"

#include "base/error.h"

static const struct {
	enum error_code code;
	const char *name;
} exceptions[] = {
    {ERR_API_INVALID_REQUEST, "CloudHsmInvalidRequestException"},
    {ERR_API_NOT_FOUND, "CloudHsmResourceNotFoundException"},
    {ERR_API_LIMIT, "CloudHsmResourceLimitExceededException"},
    {ERR_API_ACCESS_DENIED, "CloudHsmAccessDeniedException"},
    {ERR_API_THROTTLED, "ThrottlingException"},
    {ERR_API_TAG, "CloudHsmTagException"},
    {ERR_API_SERIALIZATION, "SerializationException"},
    {ERR_API_UNKNOWN_OPERATION, "UnknownOperationException"},
};

const char *api_exception_name(enum error_code code)
{
	for (size_t i = 0; i < ARRAY_LENGTH(exceptions); i++) {
		if (exceptions[i].code == code)
			return exceptions[i].name;
	}
	return "CloudHsmInternalFailureException";
}

static const struct api_group *const groups[] = {
    &cluster_operations, &hsm_operations, &backup_operations, &resource_operations};

const struct api_service api_cloudhsmv2 = {
    .name = "cloudhsmv2",
    .paging = {"MaxResults", "NextToken", "NextToken"},
    .event_source = "cloudhsm.amazonaws.com",
    .target = "BaldrApiService.",
    .message = "Message",
    .groups = groups,
    .n_groups = ARRAY_LENGTH(groups),
    .exception_name = api_exception_name,
};
