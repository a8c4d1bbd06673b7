/*
 * Defines the CloudHSM Classic service (cloudhsm, API version 2014-05-30) and its exception names,
 * and runs each operation in a transaction.
 */
#include "api/classic/private.h"

#include "base/guess.h"

int classic_run(
    struct classic_call *call, enum luna_access access, int (*step)(struct classic_call *call))
{
	const char *region = estate_chosen_region(call->estate);
	struct luna_transaction tx;
	int rc;

	if (!classic_has_region(region)) {
		rc = error_raise(call->err, ERR_API_ENDPOINT, api_cloudhsm.name, region);
		error_advise(call->err, "CloudHSM Classic is not available in this Region. Specify "
					"a supported Region, such as us-east-1.");
		return rc;
	}
	call->store = estate_store(call->estate);
	rc = store_luna_begin(call->store, access, &tx, call->err);
	if (rc == 0)
		rc = step(call);
	classic_resource_done(&call->resource);
	if (rc == ERR_CLASSIC_REQUEST || rc == ERR_CLASSIC_STATE)
		guess_record(GUESS_CLASSIC_REFUSALS);
	return store_luna_end(&tx, rc, call->err);
}

static const char *exception_name(enum error_code code)
{
	if (code == ERR_CLASSIC_REQUEST)
		return "InvalidRequestException";
	if (code == ERR_CLASSIC_STATE)
		return "CloudHsmServiceException";
	if (code == ERR_API_INVALID_REQUEST)
		return "ValidationException";
	if (code == ERR_API_SERIALIZATION || code == ERR_API_UNKNOWN_OPERATION)
		return api_exception_name(code);
	return "CloudHsmInternalException";
}

static const struct api_group *const groups[] = {&classic_hsm_operations,
    &classic_status_operations, &classic_hapg_operations, &classic_client_operations,
    &classic_config_operations, &classic_tag_operations};

const struct api_service api_cloudhsm = {
    .name = "cloudhsm",
    .paging = {NULL, "NextToken", "NextToken"},
    .event_source = "cloudhsm.amazonaws.com",
    .target = "CloudHsmFrontendService.",
    .message = "message",
    .groups = groups,
    .n_groups = ARRAY_LENGTH(groups),
    .exception_name = exception_name,
};
