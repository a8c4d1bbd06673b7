/* Implements the tagging operations of CloudHSM Classic. Only HSMs can have tags. */
#include "api/classic/private.h"

#include <string.h>
#include <strings.h>

#define CLASSIC_TAGS_MAX 50

/*
 * Loads the HSM specified by the request's ResourceArn. Sets *tags to the JSON object that contains
 * the HSM's tags.
 */
static int find_tags(struct classic_call *call, struct json **tags)
{
	const char *arn = input_text(call->input, "ResourceArn");
	int rc = strstr(arn, ":hsm-")
		     ? classic_find(call, LUNA_ROW_API_HSM, arn)
		     : CLASSIC_REFUSE(call, "Only HSMs have tags: %s is not the ARN of one.", arn);

	if (rc != 0)
		return rc;
	if (!json_member(call->resource.record, "Tags") &&
	    !json_set(call->resource.record, "Tags", json_new_object()))
		return error_raise(call->err, ERR_MEMORY);
	*tags = json_member_mutable(call->resource.record, "Tags");
	return 0;
}

static int add_tag(const struct classic_call *call, struct json *tags, const struct json *given)
{
	const char *name = input_text(given, "Key");

	if (strncasecmp(name, "aws:", strlen("aws:")) == 0)
		return CLASSIC_REFUSE(call, "Tag keys that begin with aws: are reserved.");
	if (!json_set_text(tags, name, input_text(given, "Value")))
		return error_raise(call->err, ERR_MEMORY);
	if (json_count(tags) > CLASSIC_TAGS_MAX)
		return CLASSIC_REFUSE(call, "An HSM has at most %d tags.", CLASSIC_TAGS_MAX);
	return 0;
}

static int add_tags(struct classic_call *call)
{
	const struct json *at = json_first(input_value(call->input, "TagList"));
	struct json *tags = NULL;
	int rc = find_tags(call, &tags);

	for (; at && rc == 0; at = json_next(at))
		rc = add_tag(call, tags, at);
	json_write_text(call->answer, "Status", "Successful");
	return rc == 0 ? classic_save(call, NULL) : rc;
}
CLASSIC_OPERATION(add_tags, LUNA_WRITE)

static int remove_tags(struct classic_call *call)
{
	const struct json *at = json_first(input_value(call->input, "TagKeyList"));
	struct json *tags = NULL;
	int rc = find_tags(call, &tags);

	for (; at && rc == 0; at = json_next(at))
		json_remove(tags, json_string(at));
	json_write_text(call->answer, "Status", "Successful");
	return rc == 0 ? classic_save(call, NULL) : rc;
}
CLASSIC_OPERATION(remove_tags, LUNA_WRITE)

static int list_tags(struct classic_call *call)
{
	struct json *tags = NULL;
	int rc = find_tags(call, &tags);

	if (rc != 0)
		return rc;
	json_write_array(call->answer, "TagList");
	for (const struct json *at = json_first(tags); at; at = json_next(at)) {
		json_write_object(call->answer, NULL);
		json_write_text(call->answer, "Key", json_name(at));
		json_write_text(call->answer, "Value", json_string(at));
		json_write_end(call->answer);
	}
	json_write_end(call->answer);
	return 0;
}
CLASSIC_OPERATION(list_tags, LUNA_READ)

static const struct api_shape resource = MATCHING("[\\w :+=./\\\\-]*", "[a-zA-Z0-9_ :+=./\\-]*");
static const struct api_shape key = {.type = JSON_STRING, .min = 1, .max = 128};
static const struct api_shape value = {.type = JSON_STRING, .max = 256};
static const struct api_member tag_members[] = {{"Key", &key, true}, {"Value", &value, true}};
static const struct api_shape tag = INPUT(tag_members);
static const struct api_shape tag_list = {.type = JSON_ARRAY, .elements = &tag};
static const struct api_shape key_list = {.type = JSON_ARRAY, .elements = &key};

static const struct api_member add_members[] = {
    {"ResourceArn", &resource, true},
    {"TagList", &tag_list, true},
};
static const struct api_member remove_members[] = {
    {"ResourceArn", &resource, true},
    {"TagKeyList", &key_list, true},
};
static const struct api_member list_members[] = {{"ResourceArn", &resource, true}};

static const struct api_operation operations[] = {
    {"AddTagsToResource", false, INPUT(add_members), run_add_tags},
    {"RemoveTagsFromResource", false, INPUT(remove_members), run_remove_tags},
    {"ListTagsForResource", true, INPUT(list_members), run_list_tags},
};
const struct api_group classic_tag_operations = {operations, ARRAY_LENGTH(operations)};
