/*
 * Writes CloudTrail records for actions that KMS takes on its own, such as deleting a key. The
 * records contain no user-supplied text, so they need no JSON escaping.
 */
#include "kms/kms.h"

#include "base/ports.h"
#include "store/rows/estate.h"

int kms_record_event(struct store *store, const char *name, const struct kms_key *key,
    const char *material, struct error *err)
{
	char id[UUID_SIZE], arn[KMS_ARN_SIZE], when[TIME_TEXT_SIZE];
	struct bytes record = BYTES_INIT;
	int rc = ports_uuid(store_ports(store), id, err);

	if (rc != 0)
		return rc;
	time_format(store_now(store), TIME_RFC3339, when);
	kms_arn(key, arn);
	bytes_append_format(&record,
	    "{\"eventVersion\":\"1.09\",\"userIdentity\":{\"accountId\":\"%s\",\"invokedBy\":\"AWS "
	    "Internal\"},\"eventTime\":\"%s\",\"eventSource\":\"kms.amazonaws.com\",\"eventName\":"
	    "\"%s\",\"awsRegion\":\"%s\",\"sourceIPAddress\":\"AWS Internal\",\"userAgent\":\"AWS "
	    "Internal\",\"requestParameters\":null,\"responseElements\":null,\"eventID\":\"%s\","
	    "\"readOnly\":false,\"resources\":[{\"accountId\":\"%s\",\"type\":\"AWS::KMS::Key\","
	    "\"ARN\":\"%s\"}],\"eventType\":\"AwsServiceEvent\",\"recipientAccountId\":\"%s\","
	    "\"serviceEventDetails\":{\"keyId\":\"%s\"",
	    key->account, when, name, key->region, id, key->account, arn, key->account, key->id);
	if (material)
		bytes_append_format(&record, ",\"keyMaterialId\":\"%s\"", material);
	bytes_append_text(&record, "},\"eventCategory\":\"Management\"}");
	rc = bytes_failed(&record)
		 ? error_raise(err, ERR_MEMORY)
		 : store_api_call_add(store, key->region, bytes_text(&record), err);
	bytes_done(&record);
	return rc;
}
