/* Searches the CloudTrail log for calls of the operations that are asynchronous on AWS. */
#include "localhsm/waits.h"

#include "base/array.h"
#include "json/json-twins.h"
#include "json/json.h"
#include "localhsm/api.h"

#include <string.h>

/*
 * A call counts only if its request has the field 'parameter'. That leaves out a change of backup
 * retention, and the CloudHSM Classic operations of the same names, which 'lag short' doesn't
 * delay.
 */
static const struct operation {
	const char *name, *parameter;
} operations[] = {
    {"CreateCluster", "hsmType"},
    {"InitializeCluster", "clusterId"},
    {"ModifyCluster", "hsmType"},
    {"DeleteCluster", "clusterId"},
    {"CreateHsm", "clusterId"},
    {"DeleteHsm", "clusterId"},
    {"CopyBackupToRegion", "backupId"},
    {"ReplicateKey", "replicaRegion"},
    {"UpdatePrimaryRegion", "primaryRegion"},
    {"RotateKeyOnDemand", "keyId"},
    {"ConnectCustomKeyStore", "customKeyStoreId"},
    {"DisconnectCustomKeyStore", "customKeyStoreId"},
};

static bool is_user_call(const char *text, const struct operation *operation)
{
	struct json *record = strstr(text, operation->name) ? json_parse_with_twins(text) : NULL;
	const bool matches =
	    strcmp(json_text(record, "eventName"), operation->name) == 0 &&
	    !json_member(record, "errorCode") &&
	    strcmp(json_text(record, "userAgent"), APPLY_USER_AGENT) != 0 &&
	    json_member(json_member(record, "requestParameters"), operation->parameter);

	json_free(record);
	return matches;
}

static int note_call(void *to, const char *record, struct error *err UNUSED)
{
	struct asynchronous_calls *calls = to;

	for (size_t i = 0; i < ARRAY_LENGTH(operations); i++) {
		if (is_user_call(record, &operations[i]))
			calls->last = operations[i].name;
	}
	if (!calls->first)
		calls->first = calls->last;
	return 0;
}

int api_find_asynchronous_calls(
    struct estate *estate, int64_t since, struct asynchronous_calls *calls, struct error *err)
{
	*calls = (struct asynchronous_calls){NULL, NULL};
	return api_log_read(
	    estate, &(struct api_log_filter){.since = since}, note_call, calls, err);
}
