/*
 * Creates AWS managed keys. The key policy lets the account view the key, but lets only an AWS
 * service use it. localhsm doesn't simulate those services, so these keys can be described and
 * referenced, but never used.
 */
#include "kms/kms.h"

#include "store/account.h"

#include <stdio.h>
#include <string.h>

#define ROTATION_DAYS 365

static const struct service {
	const char *alias; /* The part of the alias name after "alias/aws/". */
	/* What the key protects, such as "EBS volumes". This text goes in the key's description. */
	const char *protects;
	const char *title; /* Service name to use in the Sid of the key policy. */
	/* Service name in the key policy's kms:ViaService condition, such as "ec2". */
	const char *endpoint;
	const char *policy_id; /* The part of the key policy's Id that follows "auto-". */
	bool has_no_grants;
} services[] = {
    {"acm", "ACM private keys", "ACM", "acm", "acm-1"},
    {"backup", "Backup data", "Backup", "backup", "backup-1"},
    {"codecommit", "CodeCommit repositories", "CodeCommit", "codecommit", "codecommit-1"},
    {"dms", "DMS replication instance volumes", "DMS", "dms", "dms-1"},
    {"dynamodb", "DynamoDB data", "Amazon DynamoDB", "dynamodb", "dynamodb-1"},
    {"ebs", "EBS volumes", "EBS", "ec2", "ebs-2"},
    {"ecr", "ECR data", "ECR", "ecr", "ecr-1"},
    {"elasticfilesystem", "EFS filesystems", "EFS", "elasticfilesystem", "elasticfilesystem-1"},
    {"es", "Amazon OpenSearch Service (successor to Amazon Elasticsearch Service) data",
	"OpenSearch Service", "es", "es-2"},
    {"fsx", "FSx resources", "FSx", "fsx", "fsx-1"},
    {"glue", "Glue data", "Glue", "glue", "glue-1"},
    {"kafka", "Kafka data", "Kafka", "kafka", "kafka-1"},
    {"kinesis", "Kinesis data", "Kinesis", "kinesis", "kinesis-1"},
    {"kinesisvideo", "Kinesis Video Streams data", "Kinesis Video Streams", "kinesisvideo",
	"kinesisvideo-1"},
    {"lambda", "Lambda functions", "AWS Lambda", "lambda", "awslambda"},
    {"rds", "RDS database volumes", "RDS", "rds", "rds-2"},
    {"redshift", "Redshift clusters", "Redshift", "redshift", "redshift-1"},
    {"s3", "S3 objects", "S3", "s3", "s3-2", .has_no_grants = true},
    {"secretsmanager", "Secrets Manager data", "AWS Secrets Manager", "secretsmanager",
	"secretsmanager-2"},
    {"ses", "SES data", "SES", "ses", "ses-1"},
    {"sns", "SNS data", "SNS", "sns", "sns-1"},
    {"sqs", "SQS messages", "SQS", "sqs", "sqs-1"},
    {"ssm", "SSM parameters", "SSM", "ssm", "ssm-1", .has_no_grants = true},
    {"workspaces", "WorkSpaces", "WorkSpaces", "workspaces", "workspaces-1"},
    {"xray", "X-Ray data", "X-Ray", "xray", "xray-1"},
};

static const struct service *service_of(const char *alias)
{
	if (!kms_alias_is_reserved(alias))
		return NULL;
	for (size_t i = 0; i < ARRAY_LENGTH(services); i++) {
		if (strcmp(alias + strlen(KMS_MANAGED_PREFIX), services[i].alias) == 0)
			return &services[i];
	}
	return NULL;
}

bool kms_is_predefined(const char *alias)
{
	return service_of(alias) != NULL;
}

bool kms_predefined_at(size_t index, char alias[KMS_ALIAS_MAX + 1])
{
	if (index >= ARRAY_LENGTH(services))
		return false;
	(void)snprintf(alias, KMS_ALIAS_MAX + 1, KMS_MANAGED_PREFIX "%s", services[index].alias);
	return true;
}

static int put_policy(struct store *store, const struct kms_key *key, const struct service *service,
    struct error *err)
{
	struct bytes policy = BYTES_INIT;
	char root[ARN_IAM_SIZE];
	int rc;

	arn_format_iam(key->region, key->account, "root", root);
	bytes_append_format(&policy,
	    "{\"Version\":\"2012-10-17\",\"Id\":\"auto-%s\",\"Statement\":[{\"Sid\":\"Allow access "
	    "through %s for all principals in the account that are authorized to use "
	    "%s\",\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"*\"},\"Action\":[\"kms:Encrypt\","
	    "\"kms:Decrypt\",\"kms:ReEncrypt*\",\"kms:GenerateDataKey*\",%s\"kms:DescribeKey\"],"
	    "\"Resource\":\"*\",\"Condition\":{\"StringEquals\":{\"kms:CallerAccount\":\"%s\","
	    "\"kms:ViaService\":\"%s.%s.amazonaws.com\"}}},",
	    service->policy_id, service->title, service->title,
	    service->has_no_grants ? "" : "\"kms:CreateGrant\",", key->account, service->endpoint,
	    key->region);
	bytes_append_format(&policy,
	    "{\"Sid\":\"Allow direct access to key metadata to the "
	    "account\",\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"%s\"},\"Action\":[\"kms:"
	    "Describe*\",\"kms:Get*\",\"kms:List*\"%s],\"Resource\":\"*\"}]}",
	    root, service->has_no_grants ? "" : ",\"kms:RevokeGrant\"");
	rc = bytes_failed(&policy) ? error_raise(err, ERR_MEMORY)
				   : kms_policy_put(store, key, bytes_text(&policy), err);
	bytes_done(&policy);
	return rc;
}

int kms_managed_create(
    struct store *store, const char *region, const char *alias, struct error *err)
{
	const struct service *service = service_of(alias);
	char description[256];
	struct kms_key key = {.rotation_days = ROTATION_DAYS, .description = description};
	int rc;

	if (!service)
		return error_raise(err, ERR_INTERNAL, "the alias is not predefined");
	rc = kms_key_make_id(store, &key, false, err);
	(void)snprintf(key.region, sizeof(key.region), "%s", region);
	(void)snprintf(description, sizeof(description),
	    "Default key that protects my %s when no other key is defined", service->protects);
	if (rc == 0)
		rc = store_account(store, key.account, err);
	if (rc == 0)
		rc = store_stamp(store, 0, &key.created, err);
	if (rc == 0)
		rc = store_stamp(store, ROTATION_DAYS * KMS_DAY, &key.next_rotation, err);
	if (rc == 0)
		rc = put_policy(store, &key, service, err);
	/*
	 * Set this flag only after storing the policy, because a managed key's policy can't be
	 * changed.
	 */
	key.is_managed = true;
	if (rc == 0)
		rc = kms_key_put(store, &key, err);
	if (rc == 0)
		rc = kms_material_generate(store, &key, NULL, err);
	if (rc == 0)
		rc = kms_key_put(store, &key, err);
	return rc == 0 ? kms_alias_create(store, alias, &key, err) : rc;
}

int kms_refuse_managed(const char *arn, struct error *err)
{
	return error_raisef(err, ERR_API_ACCESS_DENIED,
	    "The caller is not authorized to perform this action on resource: %s because no "
	    "resource-based policy allows it. Only an AWS service can use or change an AWS managed "
	    "key. To create your own key, call CreateKey.",
	    arn);
}

int kms_check_customer_key(const struct kms_key *key, struct error *err)
{
	char arn[KMS_ARN_SIZE];

	if (!key->is_managed)
		return 0;
	kms_arn(key, arn);
	return kms_refuse_managed(arn, err);
}
