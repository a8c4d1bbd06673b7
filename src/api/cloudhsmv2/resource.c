/* Operations on tags and resource policies. */
#include "localhsm/resource.h"

#include "api/cloudhsmv2/cloudhsmv2.h"
#include "base/error.h"

#include <stdlib.h>

/* Tags */

static const struct api_member list_tags_members[] = {
    {"ResourceId", &shape_text, true},
    {"NextToken", &shape_text, false},
    {"MaxResults", &shape_max_results, false},
};
static const struct api_member tag_resource_members[] = {
    {"ResourceId", &shape_text, true},
    {"TagList", &shape_tags, true},
};
static const struct api_member untag_resource_members[] = {
    {"ResourceId", &shape_text, true},
    {"TagKeyList", &shape_texts, true},
};

static const struct reply_node tags_members[] = {
    {"TagList", REPLY_ARRAY, 0, tag_element, 1}, NEXT_TOKEN_NODE};
ANSWER(list_tags, tags_members);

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
	output_if_any(answer, "NextToken", next_token);
	free(tags);
	free(next_token);
	return 0;
}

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

/* Policies: AWS's model requires no member of these three; none of them can do without. */

static const struct api_member policy_members[] = {{"ResourceArn", &shape_text, true}};
static const struct api_member put_policy_members[] = {
    {"ResourceArn", &shape_text, true},
    {"Policy", &shape_filled_text, true},
};

static const struct reply_node arn_and_policy[] = {
    {.name = "ResourceArn", .type = REPLY_STRING},
    {.name = "Policy", .type = REPLY_STRING},
};
static const struct reply_node arn_and_old_policy[] = {
    {.name = "ResourceArn", .type = REPLY_STRING},
    {.name = "Policy", .type = REPLY_STRING, .flags = REPLY_OPTIONAL},
};
static const struct reply_node any_policy[] = {
    {.name = "Policy", .type = REPLY_STRING, .flags = REPLY_OPTIONAL}};
ANSWER(put_resource_policy, arn_and_policy);
ANSWER(get_resource_policy, any_policy);
ANSWER(delete_resource_policy, arn_and_old_policy);

static int put_resource_policy(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const char *arn = input_text(input, "ResourceArn"), *policy = input_text(input, "Policy");
	int rc = estate_put_resource_policy(estate, arn, policy, err);

	if (rc != 0)
		return rc;
	json_write_text(answer, "ResourceArn", arn);
	json_write_text(answer, "Policy", policy);
	return 0;
}

static int get_resource_policy(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	char *policy = NULL;
	int rc = estate_get_resource_policy(estate, input_text(input, "ResourceArn"), &policy, err);

	if (rc != 0)
		return rc;
	output_if_any(answer, "Policy", policy);
	free(policy);
	return 0;
}

static int delete_resource_policy(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const char *arn = input_text(input, "ResourceArn");
	char *policy = NULL;
	int rc = estate_delete_resource_policy(estate, arn, &policy, err);

	if (rc != 0)
		return rc;
	json_write_text(answer, "ResourceArn", arn);
	output_if_any(answer, "Policy", policy);
	free(policy);
	return 0;
}

static const struct api_operation operations[] = {
    {"ListTags", true, INPUT(list_tags_members), list_tags, &cloudhsmv2_list_tags_answer,
	.page_max = 100},
    {"TagResource", false, INPUT(tag_resource_members), tag_resource, NULL},
    {"UntagResource", false, INPUT(untag_resource_members), untag_resource, NULL},
    {"PutResourcePolicy", false, INPUT(put_policy_members), put_resource_policy,
	&cloudhsmv2_put_resource_policy_answer},
    {"GetResourcePolicy", true, INPUT(policy_members), get_resource_policy,
	&cloudhsmv2_get_resource_policy_answer},
    {"DeleteResourcePolicy", false, INPUT(policy_members), delete_resource_policy,
	&cloudhsmv2_delete_resource_policy_answer},
};
const struct api_group resource_operations = {operations, ARRAY_LENGTH(operations)};
