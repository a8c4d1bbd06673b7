/* Looks up operations and request fields in a service's API model. */
#include "localhsm/api-model.h"

#include <assert.h>
#include <string.h>

#define INTEGER_MAX 2147483647

size_t api_fields(const struct api_shape *structure, struct json_field fields[API_MEMBERS_MAX])
{
	size_t count =
	    structure->n_members < API_MEMBERS_MAX ? structure->n_members : API_MEMBERS_MAX;

	assert(count == structure->n_members);
	for (size_t i = 0; i < count; i++) {
		const struct api_member *member = &structure->members[i];

		fields[i] = (struct json_field){
		    .name = member->name,
		    .type = member->shape->type,
		    .flags = member->is_required ? JSON_REQUIRED : 0,
		    .place = JSON_NOWHERE,
		};
		/*
		 * Copy the 'min' and 'max' limits only for numbers. For strings and lists, these
		 * limits apply to the length, which is validated separately.
		 */
		if (member->shape->flags & API_TIME) {
			fields[i].flags |= JSON_ANY_TYPE;
		} else if (member->shape->type == JSON_NUMBER) {
			fields[i].min = member->shape->min;
			fields[i].max = member->shape->max ? member->shape->max : INTEGER_MAX;
		}
	}
	return count;
}

const struct api_shape *api_member_shape(const struct api_shape *shape, const char *name)
{
	for (size_t i = 0; shape->members && i < shape->n_members; i++) {
		if (strcmp(shape->members[i].name, name) == 0)
			return shape->members[i].shape;
	}
	return shape->elements;
}

bool api_takes_secret(const struct api_operation *operation)
{
	for (size_t i = 0; i < operation->input.n_members; i++) {
		if (operation->input.members[i].shape->flags & API_SECRET)
			return true;
	}
	return false;
}

/*
 * Returns true if the operation's response might contain a secret. This is assumed for every
 * read-only operation whose name doesn't start with Describe, Get, or List. An example is Decrypt.
 */
static bool may_return_secret(const struct api_operation *operation)
{
	static const char *const lookups[] = {"Describe", "Get", "List"};

	for (size_t i = 0; i < ARRAY_LENGTH(lookups); i++) {
		if (strncmp(operation->name, lookups[i], strlen(lookups[i])) == 0)
			return false;
	}
	return operation->is_read_only;
}

bool api_is_private(const struct api_operation *operation)
{
	return api_takes_secret(operation) || may_return_secret(operation);
}

const struct api_operation *api_operation_find(const struct api_service *service, const char *name)
{
	for (size_t i = 0; i < service->n_groups; i++) {
		const struct api_group *group = service->groups[i];

		for (size_t j = 0; j < group->count; j++) {
			if (strcmp(group->operations[j].name, name) == 0)
				return &group->operations[j];
		}
	}
	return NULL;
}
