/* Generates sample requests and responses from the API model. */
#include "commands/localhsm/aws/skeleton.h"

#include "base/error.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "localhsm/api-model.h"

#include <string.h>

/* Recursion is safe here, because the types in the API model have a fixed nesting depth. */
/* NOLINTBEGIN(misc-no-recursion) */

const struct option_choice aws_skeletons[AWS_SKELETONS] = {
    [AWS_SKELETON_INPUT] = {.value = "input"},
    [AWS_SKELETON_OUTPUT] = {.value = "output"},
};
const char *const aws_later_skeletons[] = {"yaml-input", NULL};

bool aws_skeleton_wanted(const struct args *args, enum aws_skeleton *skeleton)
{
	const char *word = args_text_by_name(args, "generate-cli-skeleton");

	if (!word)
		return false;
	*skeleton = strcmp(word, aws_skeletons[AWS_SKELETON_OUTPUT].value) == 0
			? AWS_SKELETON_OUTPUT
			: AWS_SKELETON_INPUT;
	return true;
}

/* Returns a sample JSON value for a parameter type, or NULL if memory runs out. */
static struct json *sample_of(const struct api_shape *shape);

static struct json *sample_object(const struct api_shape *shape)
{
	struct json *object = json_new_object();
	bool ok = object != NULL;

	if (shape->elements)
		ok = ok && json_set(object, "KeyName", sample_of(shape->elements));
	for (size_t i = 0; i < shape->n_members && ok; i++)
		ok = json_set(object, shape->members[i].name, sample_of(shape->members[i].shape));
	if (ok)
		return object;
	json_free(object);
	return NULL;
}

static struct json *sample_list(const struct api_shape *shape)
{
	struct json *list = json_new_array();

	if (list && json_append(list, sample_of(shape->elements)))
		return list;
	json_free(list);
	return NULL;
}

static struct json *sample_of(const struct api_shape *shape)
{
	if (shape->flags & API_BLOB)
		return json_new_null();
	if (shape->flags & API_TIME)
		return json_new_string("1970-01-01T00:00:00");
	if (shape->words && !shape->sample)
		return json_new_string(shape->words[0]);
	switch (shape->type) {
	case JSON_NUMBER:
		return json_new_number(0);
	case JSON_BOOL:
		return json_new_bool(true);
	case JSON_ARRAY:
		return sample_list(shape);
	case JSON_OBJECT:
		return sample_object(shape);
	case JSON_STRING:
	case JSON_NULL:
		break;
	}
	return json_new_string(shape->sample ? shape->sample : "");
}

int aws_skeleton_input(
    const struct api_operation *operation, struct reply *reply, struct error *err)
{
	struct json *sample = sample_of(&operation->input);

	if (!sample)
		return error_raise(err, ERR_MEMORY);
	reply_instead(reply, sample);
	json_free(sample);
	return 0;
}

static bool is_time(const char *name)
{
	return strstr(name, "Timestamp") || strstr(name, "Expiration");
}

/*
 * Adds a sample value for the schema 'node' to the output. 'name' is the field name, or NULL for
 * the root and for array elements.
 */
static void fill(const struct reply_node *node, const char *name, struct reply *reply)
{
	const char *sample = node->name[0] ? node->name : name ? name : "";

	switch (node->type) {
	case REPLY_OBJECT:
		reply_object(reply, name);
		for (size_t i = 0; i < node->n_children; i++)
			fill(&node->children[i], node->children[i].name, reply);
		reply_end(reply);
		return;
	case REPLY_MAP:
		reply_object(reply, name);
		reply_string(reply, "KeyName", "");
		reply_end(reply);
		return;
	case REPLY_ARRAY:
		reply_array(reply, name);
		fill(node->children, NULL, reply);
		reply_end(reply);
		return;
	case REPLY_BOOL:
		reply_bool(reply, name, true);
		return;
	case REPLY_NUMBER:
		reply_number(reply, name, 0);
		return;
	case REPLY_STRING:
	case REPLY_JSON:
		break;
	}
	reply_string(reply, name, is_time(sample) ? "1970-01-01T00:00:00" : sample);
}

void aws_skeleton_output(const struct reply_node *answer, struct reply *reply)
{
	fill(answer, NULL, reply);
}
/* NOLINTEND(misc-no-recursion) */
