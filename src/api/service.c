/* Calls of operations by their names, and what goes before and after each. */
#include "api/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "localhsm/estate.h"

#include <string.h>

#define REASON_MAX 160

static int run(struct estate *estate, const struct api_operation *operation,
    const struct json *input, struct json **answer, struct error *err)
{
	struct json_writer writer;
	int rc = input_check(&operation->input, input, err);

	if (rc != 0)
		return rc;
	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	rc = operation->run(estate, input, &writer, err);
	json_write_end(&writer);
	*answer = json_writer_take(&writer);
	if (rc == 0 && !*answer)
		return error_raise(err, ERR_MEMORY);
	if (rc != 0) {
		json_free(*answer);
		*answer = NULL;
	}
	return rc;
}

/* The call of an operation that exists. input is NULL if it was no JSON, which err says already. */
static int call(struct estate *estate, const struct api_caller *caller,
    const struct api_operation *operation, const struct json *input, struct json **answer,
    struct error *err)
{
	struct trail_call record = {
	    .caller = caller,
	    .service = caller->service ? caller->service : &api_cloudhsmv2,
	    .operation = operation,
	    .input = input && json_type_of(input) == JSON_OBJECT ? input : NULL,
	    .error = err,
	};
	struct estate *view = estate;
	int rc = 0;

	*answer = NULL;
	if (caller->region)
		rc = estate_in_region(estate, caller->region, &view, err);
	if (rc != 0)
		return rc == ERR_LAB ? error_raise(err, ERR_API_ENDPOINT, record.service->name,
					   caller->region)
				     : rc;
	rc = input ? run(view, operation, input, answer, err) : (int)err->code;
	record.answer = *answer;
	if (rc == 0 || error_class_of((enum error_code)rc) == CLASS_API)
		trail_add(view, &record);
	return rc;
}

static int find(const struct api_caller *caller, const char *name,
    const struct api_operation **operation, struct error *err)
{
	*operation = api_operation_find(caller->service ? caller->service : &api_cloudhsmv2, name);
	return *operation ? 0
			  : error_raisef(err, ERR_API_UNKNOWN_OPERATION,
				"The service has no operation '%s'.", name);
}

int api_call_tree(struct estate *estate, const struct api_caller *caller, const char *operation,
    const struct json *input, struct json **answer, struct error *err)
{
	const struct api_operation *found;
	struct error own = ERROR_INIT;
	int rc;

	if (!err)
		err = &own;
	rc = find(caller, operation, &found, err);
	return rc == 0 ? call(estate, caller, found, input, answer, err) : rc;
}

int api_call(struct estate *estate, const struct api_caller *caller, const char *operation,
    const char *input, struct bytes *output, struct error *err)
{
	const struct api_operation *found;
	struct json *tree, *answer = NULL;
	struct error own = ERROR_INIT;
	char reason[REASON_MAX] = "";
	int rc;

	if (!err)
		err = &own;
	rc = find(caller, operation, &found, err);
	if (rc != 0)
		return rc;
	if (input[0] == '\0')
		input = "{}";
	tree = json_parse(input, strlen(input), reason, sizeof(reason));
	if (!tree)
		error_raisef(err, ERR_API_SERIALIZATION, "%s", reason);
	rc = call(estate, caller, found, tree, &answer, err);
	if (rc == 0)
		json_print(answer, 0, output);
	json_free(answer);
	json_free(tree);
	return rc == 0 && bytes_failed(output) ? error_raise(err, ERR_MEMORY) : rc;
}
