/* Implements the cloudhsmv2 operations on tags and resource policies. */
#include "localhsm/resource.h"

#include "api/cloudhsmv2/cloudhsmv2.h"
#include "base/error.h"

#include <stdlib.h>

/* The ListTags, TagResource, and UntagResource operations. */

static const char id_help[] = "The ID of a cluster or backup";
static const struct api_member list_tags_members[] = {
    {"ResourceId", &shape_text, true, id_help},
    {"NextToken", &shape_text, false},
    {"MaxResults", &shape_max_results, false},
};
static const struct api_member tag_resource_members[] = {
    {"ResourceId", &shape_text, true, id_help},
    TAG_LIST_MEMBER(true, "Tags to add"),
};
static const struct api_shape tag_keys = {
    .type = JSON_ARRAY, .min = 1, .max = RESOURCE_TAGS_MAX, .elements = &shape_text};
static const struct api_member untag_resource_members[] = {
    {"ResourceId", &shape_text, true, id_help},
    {"TagKeyList", &tag_keys, true,
	"The keys of the tags to remove, as separate arguments or a JSON array", .metavar = "KEY"},
};

static const struct reply_node tags_members[] = {
    {"TagList", REPLY_ARRAY, 0, tag_element, 1}, NEXT_TOKEN_NODE};

static const struct api_help list_tags_help = {
    .summary = "Show the tags of a cluster or a backup",
    .description = "Shows the tags of a cluster or backup, sorted by key.\n\n"
		   "The command returns all pages of results, unless you request a single page "
		   "with --no-paginate, --max-results, or --next-token.",
    .examples = {{"Show the tags of a cluster", "cloudhsmv2 list-tags --resource-id <CLUSTER_ID>"}},
};

static int list_tags(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const struct list_tags_request request = {
	    .resource_id = input_text(input, "ResourceId"),
	    .max_results = input_number(input, "MaxResults"),
	    .next_token = input_text(input, "NextToken"),
	};
	struct tag *tags = NULL;
	char *next_token = NULL;
	size_t count = 0;
	int rc = estate_list_tags(estate, &request, &tags, &count, &next_token, err);

	if (rc != 0)
		return rc;
	output_tags(answer, tags, count);
	json_write_optional(answer, "NextToken", next_token);
	free(tags);
	free(next_token);
	return 0;
}

static const struct api_help tag_resource_help = {
    .summary = "Tag a cluster or a backup",
    .description =
	"Adds tags to a cluster or backup, which can have up to 50 tags. If a tag with the same "
	"key exists, its value is replaced. The command prints nothing if it succeeds.",
    .examples = {{"Tag a backup",
	"cloudhsmv2 tag-resource --resource-id <BACKUP_ID> --tag-list Key=Team,Value=payments"}},
};

static int tag_resource(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	struct tag *tags = NULL;
	size_t count = 0;
	int rc = input_tags(input, &tags, &count, err);

	if (rc == 0)
		rc = estate_tag_resource(estate, input_text(input, "ResourceId"), tags, count, err);
	free(tags);
	return rc;
}

static const struct api_help untag_resource_help = {
    .summary = "Remove tags from a cluster or a backup",
    .description = "Removes the tags with the specified keys from a cluster or backup. Keys that "
		   "don't exist are ignored. The command prints nothing if it succeeds.",
    .examples = {{"Remove a tag from a cluster",
	"cloudhsmv2 untag-resource --resource-id <CLUSTER_ID> --tag-key-list Team"}},
};

static int untag_resource(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	const char *const *keys = NULL;
	size_t count = 0;
	int rc = input_texts(input, "TagKeyList", &keys, &count, err);

	if (rc == 0)
		rc = estate_untag_resource(
		    estate, input_text(input, "ResourceId"), keys, count, err);
	input_texts_free(keys);
	return rc;
}

/*
 * The resource policy operations. AWS's API model marks their fields as optional, but the service
 * requires them.
 */

static int require(const struct json *input, const char *member, struct error *err)
{
	return input_value(input, member) ? 0
					  : error_raise_known(err, ERR_API_INVALID_REQUEST,
						"%s must not be null.", member);
}

static const char arn_help[] =
    "The ARN of the backup, as shown in the BackupArn field of describe-backups. The service "
    "requires this option";
static const struct api_member policy_members[] = {{"ResourceArn", &shape_text, false, arn_help}};
static const struct api_member put_policy_members[] = {
    {"ResourceArn", &shape_text, false, arn_help},
    {"Policy", &shape_nonempty_text, false,
	"The policy as a JSON document of up to 20,000 characters, or file://PATH to read it from "
	"a file. The service requires this option"},
};

static const struct reply_node arn_and_policy[] = {
    {.name = "ResourceArn", .type = REPLY_STRING},
    {.name = "Policy", .type = REPLY_STRING},
};
static const struct reply_node arn_and_old_policy[] = {
    {.name = "ResourceArn", .type = REPLY_STRING},
    {.name = "Policy", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
};
static const struct reply_node any_policy[] = {{.name = "Policy", .type = REPLY_STRING}};

static const struct api_help put_resource_policy_help = {
    .summary = "Share a backup with other accounts",
    .description =
	"Attaches a resource policy to a backup, replacing any existing policy. On AWS, the policy "
	"determines which other accounts can see the backup (cloudhsm:DescribeBackups) and create "
	"clusters from it (cloudhsm:CreateCluster). The backup must belong to your account and be "
	"in the READY state.\n\n"
	"Because localhsm simulates a single account, the policy has no effect on access. It is "
	"only validated and stored, so that get-resource-policy can return it. The policy is "
	"deleted along with its backup, and isn't included when you copy the backup.",
    .examples = {{"Allow another account to create clusters from a backup",
	"cloudhsmv2 put-resource-policy --resource-arn "
	"arn:aws:cloudhsm:us-east-1:111122223333:backup/<BACKUP_ID> --policy '{\"Version\": "
	"\"2012-10-17\", \"Statement\": [{\"Effect\": \"Allow\", \"Principal\": {\"AWS\": "
	"\"arn:aws:iam::444455556666:root\"}, \"Action\": [\"cloudhsm:CreateCluster\", "
	"\"cloudhsm:DescribeBackups\"], \"Resource\": "
	"\"arn:aws:cloudhsm:us-east-1:111122223333:backup/<BACKUP_ID>\"}]}'"}},
};

static int put_resource_policy(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const char *arn = input_text(input, "ResourceArn"), *policy = input_text(input, "Policy");
	int rc = require(input, "ResourceArn", err);

	if (rc == 0)
		rc = require(input, "Policy", err);
	if (rc == 0)
		rc = estate_put_resource_policy(estate, arn, policy, err);
	if (rc != 0)
		return rc;
	json_write_text(answer, "ResourceArn", arn);
	json_write_text(answer, "Policy", policy);
	return 0;
}

static const struct api_help get_resource_policy_help = {
    .summary = "Show the resource policy of a backup",
    .description = "Shows a backup's resource policy exactly as it was submitted. If the backup "
		   "has no policy, the Policy field is the string \"{}\".",
    .examples = {{"Show which accounts can use a backup",
	"cloudhsmv2 get-resource-policy --resource-arn "
	"arn:aws:cloudhsm:us-east-1:111122223333:backup/<BACKUP_ID>"}},
};

static int get_resource_policy(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	char *policy = NULL;
	int rc = require(input, "ResourceArn", err);

	if (rc == 0)
		rc = estate_get_resource_policy(
		    estate, input_text(input, "ResourceArn"), &policy, err);
	if (rc != 0)
		return rc;
	json_write_text(answer, "Policy", policy ? policy : "{}");
	free(policy);
	return 0;
}

static const struct api_help delete_resource_policy_help = {
    .summary = "Stop sharing a backup",
    .description = "Deletes a backup's resource policy, and prints the deleted policy. Clusters "
		   "that were already created from the backup aren't affected. If the backup has "
		   "no policy, nothing changes, and the output has no Policy field.",
    .examples = {{"Stop sharing a backup",
	"cloudhsmv2 delete-resource-policy --resource-arn "
	"arn:aws:cloudhsm:us-east-1:111122223333:backup/<BACKUP_ID>"}},
};

static int delete_resource_policy(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const char *arn = input_text(input, "ResourceArn");
	char *policy = NULL;
	int rc = require(input, "ResourceArn", err);

	if (rc == 0)
		rc = estate_delete_resource_policy(estate, arn, &policy, err);
	if (rc != 0)
		return rc;
	json_write_text(answer, "ResourceArn", arn);
	json_write_optional(answer, "Policy", policy);
	free(policy);
	return 0;
}

static const struct api_operation operations[] = {
    {"ListTags", true, INPUT(list_tags_members), list_tags, ANSWER(tags_members), &list_tags_help,
	.page_max = 100},
    {"TagResource", false, INPUT(tag_resource_members), tag_resource, NULL, &tag_resource_help},
    {"UntagResource", false, INPUT(untag_resource_members), untag_resource, NULL,
	&untag_resource_help},
    {"PutResourcePolicy", false, INPUT(put_policy_members), put_resource_policy,
	ANSWER(arn_and_policy), &put_resource_policy_help},
    {"GetResourcePolicy", true, INPUT(policy_members), get_resource_policy, ANSWER(any_policy),
	&get_resource_policy_help},
    {"DeleteResourcePolicy", false, INPUT(policy_members), delete_resource_policy,
	ANSWER(arn_and_old_policy), &delete_resource_policy_help},
};
const struct api_group resource_operations = {operations, ARRAY_LENGTH(operations)};
