/* Converts a command's options to an API request, according to the type of each parameter. */
#include "commands/localhsm/aws/input.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/secret.h"
#include "base/text.h"
#include "cli/args.h"
#include "commands/localhsm/aws/file.h"
#include "commands/localhsm/aws/python.h"
#include "commands/localhsm/aws/shorthand.h"
#include "commands/localhsm/aws/value.h"
#include "json/json-twins.h"
#include "json/json.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REASON_MAX 160
#define SHOWN_MAX 300 /* The maximum number of bytes of a value that an error message quotes. */

static const char input_flag[] = "--cli-input-json";

void aws_name_option(const char *prefix, const struct api_member *member, char flag[AWS_FLAG_MAX])
{
	size_t at = (size_t)snprintf(flag, AWS_FLAG_MAX, "--%s", prefix);

	for (const char *c = member->name; *c != '\0' && at < AWS_FLAG_MAX - 2; c++) {
		if (isupper((unsigned char)*c) && c > member->name)
			flag[at++] = '-';
		flag[at++] = (char)tolower((unsigned char)*c);
	}
	flag[at] = '\0';
}

static struct aws_option find_option(
    const struct args *args, const char *prefix, const struct api_member *member)
{
	struct aws_option option;

	aws_name_option(prefix, member, option.flag);
	option.index = args_option(args, option.flag + strlen("--"));
	return option;
}

struct aws_option aws_option_of(const struct args *args, const struct api_member *member)
{
	return find_option(args, "", member);
}

/* Returns the --no- option that sets a Boolean request parameter to false. */
static struct aws_option aws_negation_of(const struct args *args, const struct api_member *member)
{
	return find_option(args, "no-", member);
}

/* A request parameter, and the option that supplies its value. */
struct parameter_option {
	const struct api_member *member;
	struct aws_option option;
	bool has_raw_blobs;
};

/*
 * Returns the value of a single-valued option, even if it is secret. Returns NULL if the option is
 * absent.
 */
static const char *option_value(const struct args *args, unsigned option)
{
	const struct secret *secret = args_secret(args, option);

	if (!secret || args_text(args, option))
		return args_text(args, option);
	return secret->data ? (const char *)secret->data : "";
}

static void free_text(char *text)
{
	if (text)
		secret_wipe(text, strlen(text));
	free(text);
}

/*
 * Converts a string to the JSON value that the parameter's type requires. An invalid timestamp is
 * left as a string, so that validation rejects it later.
 */
static int read_text(const struct api_shape *shape, const char *text, bool has_raw_blobs,
    struct json **value, struct error *err)
{
	double seconds;

	if (shape->flags & API_BLOB)
		return aws_blob_read(text, has_raw_blobs, value, err);
	if ((shape->flags & API_TIME) && aws_time_read(text, &seconds))
		*value = json_new_number(seconds);
	else
		*value = json_new_string(text);
	return 0;
}

static int read_bytes(const char *flag, const char *url, struct json **value, struct error *err)
{
	struct bytes contents = BYTES_INIT;
	int rc = parameter_load_bytes(flag, url, &contents, err);

	if (rc == 0)
		*value = aws_blob_new(bytes_text(&contents), contents.len);
	bytes_wipe(&contents);
	return rc;
}

static char first_character(const char *text)
{
	return text[strspn(text, " \t\r\n")];
}

/*
 * Returns the number of bytes of 'text' to quote in an error message, without splitting a UTF-8
 * character.
 */
static int shown_length(const char *text)
{
	size_t len = strlen(text);

	if (len <= SHOWN_MAX)
		return (int)len;
	for (len = SHOWN_MAX; len > 0 && ((unsigned char)text[len] & 0xc0U) == 0x80U; len--)
		;
	return (int)len;
}

static int read_json(const char *flag, const char *text, struct json **value, struct error *err)
{
	char reason[REASON_MAX] = "";

	*value = json_parse(text, strlen(text), reason, sizeof(reason));
	if (*value)
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "Error parsing parameter '%s': Invalid JSON: %s\nJSON received: %.*s", flag, reason,
	    shown_length(text), text);
}

static int read_shorthand(
    const char *flag, const char *text, bool has_lists, struct json **value, struct error *err)
{
	struct bytes out = BYTES_INIT;
	char reason[REASON_MAX] = "";
	int rc = shorthand_read(flag, text, has_lists, &out, err);

	if (rc == 0 && bytes_failed(&out))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0) {
		*value = json_parse(bytes_text(&out), out.len, reason, sizeof(reason));
		if (!*value)
			rc = error_raisef(
			    err, ERR_USAGE, "Parameter validation failed:\n%s", reason);
	}
	bytes_done(&out);
	return rc;
}

/* Parses a structure or map, which is in either JSON or the AWS CLI's shorthand syntax. */
static int read_structure(const struct parameter_option *given, const struct api_shape *shape,
    const char *text, bool as_json, struct json **value, struct error *err)
{
	bool has_lists = shape->elements && shape->elements->type == JSON_ARRAY;

	if (!as_json)
		return read_shorthand(given->option.flag, text, has_lists, value, err);
	if (first_character(text) == '{')
		return read_json(given->option.flag, text, value, err);
	return error_raisef(err, ERR_USAGE, "Error parsing parameter '%s': Invalid JSON:\n%s",
	    given->option.flag, text);
}

static bool looks_like_json(const char *text)
{
	return first_character(text) == '[' || first_character(text) == '{';
}

/*
 * Parses the value of a single-valued option. A file:// or fileb:// URL is replaced by the file's
 * contents.
 */
static int read_word(
    const struct parameter_option *given, const char *word, struct json **value, struct error *err)
{
	const struct api_shape *shape = given->member->shape;
	char *text = NULL;
	int rc;

	if ((shape->flags & API_BLOB) && strncmp(word, "fileb://", strlen("fileb://")) == 0)
		return read_bytes(given->option.flag, word, value, err);
	rc = parameter_load(given->option.flag, given->member->name, word, &text, err);
	if (rc == 0 && shape->type == JSON_OBJECT)
		rc = read_structure(given, shape, text, looks_like_json(text), value, err);
	else if (rc == 0)
		rc = read_text(shape, text, given->has_raw_blobs, value, err);
	free_text(text);
	return rc;
}

/* Converts each argument of a list option to one element of a JSON array. */
static int read_words(const struct parameter_option *given, const char *const *words, size_t count,
    struct json **value, struct error *err)
{
	const struct api_shape *element = given->member->shape->elements;
	/*
	 * The first argument determines whether all arguments are parsed as JSON or as shorthand.
	 */
	bool as_json = count > 0 && looks_like_json(words[0]);
	struct json *list = json_new_array();
	int rc = list ? 0 : error_raise(err, ERR_MEMORY);

	for (size_t i = 0; i < count && rc == 0; i++) {
		struct json *word = NULL;

		if (element->type == JSON_OBJECT)
			rc = read_structure(given, element, words[i], as_json, &word, err);
		else
			word = json_new_string(words[i]);
		if (rc == 0 && !json_append(list, word))
			rc = error_raise(err, ERR_MEMORY);
	}
	if (rc == 0)
		*value = list;
	else
		json_free(list);
	return rc;
}

/*
 * Parses the value of a list option. A single argument may also be a JSON array, or a file:// URL
 * for a file that contains one. The AWS CLI rejects any other file, or splits it into characters.
 */
static int read_list(const struct args *args, const struct parameter_option *given,
    struct json **value, struct error *err)
{
	size_t count;
	const char *const *words = args_list(args, given->option.index, &count);
	const char *single;
	char *text = NULL;
	int rc;

	if (count != 1)
		return read_words(given, words, count, value, err);
	rc = parameter_load(given->option.flag, given->member->name, words[0], &text, err);
	if (rc != 0)
		return rc;
	single = text;
	if (first_character(text) == '[')
		rc = read_json(given->option.flag, text, value, err);
	else if (starts_with(words[0], "file://"))
		rc = error_raisef(err, ERR_USAGE,
		    "Error parsing parameter '%s': The file must contain a JSON array, such as "
		    "[\"VALUE\"] for strings or [{\"NAME\": \"VALUE\"}] for structures",
		    given->option.flag);
	else
		rc = read_words(given, &single, 1, value, err);
	free(text);
	return rc;
}

static int read_value(const struct args *args, const struct parameter_option *given,
    struct json **value, struct error *err)
{
	switch (given->member->shape->type) {
	case JSON_ARRAY:
		return read_list(args, given, value, err);
	case JSON_NUMBER:
		if (given->member->shape->flags & API_TIME)
			break;
		*value = json_new_number((double)args_number(args, given->option.index, 0));
		return 0;
	case JSON_BOOL:
		*value = json_new_bool(args_has(args, given->option.index));
		return 0;
	case JSON_STRING:
	case JSON_OBJECT:
	case JSON_NULL:
		break;
	}
	return read_word(given, option_value(args, given->option.index), value, err);
}

static int add_options(const struct aws_request *request, struct json *input, struct error *err)
{
	const struct api_shape *structure = &request->operation->input;
	const struct args *args = request->args;
	int rc = 0;

	for (size_t i = 0; i < structure->n_members && rc == 0; i++) {
		const struct api_member *member = &structure->members[i];
		const struct parameter_option given = {
		    member, aws_option_of(args, member), request->has_raw_blobs};
		struct json *value = NULL;

		if (!args_has(args, given.option.index) &&
		    !args_has(args, aws_negation_of(args, member).index))
			continue;
		rc = read_value(args, &given, &value, err);
		if (rc == 0 && !json_set(input, member->name, value))
			rc = error_raise(err, ERR_MEMORY);
	}
	return rc;
}

/*
 * Copies one parameter from the --cli-input-json document to the request, unless an option has set
 * it. Unknown parameters are copied too, so that validation reports them. They can't be in the
 * request yet, because no option sets them and the parser rejects duplicate names.
 */
static int copy_input_field(const struct aws_request *request, const struct json *member,
    struct json *input, struct error *err)
{
	const struct api_shape *shape =
	    api_member_shape(&request->operation->input, json_name(member));
	struct json *value = NULL;
	int rc = 0;

	if (shape && json_member(input, json_name(member)))
		return 0;
	if (shape && json_string(member))
		rc = read_text(shape, json_string(member), request->has_raw_blobs, &value, err);
	else
		value = json_copy(member);
	if (rc == 0 && !json_add_member(input, json_name(member), value))
		rc = error_raise(err, ERR_MEMORY);
	return rc;
}

static int copy_input_fields(const struct aws_request *request, const struct json *given,
    struct json *input, struct error *err)
{
	const struct args *args = request->args;
	int rc = 0;
	/* CloudHSM Classic has no page size parameter, so 'limit' is NULL for that service. */
	const char *limit = request->service->paging.limit;
	bool ignores_limit =
	    limit && (args_has_by_name(args, "page-size") || args_has_by_name(args, "max-items"));

	if (json_type_of(given) != JSON_OBJECT)
		return error_raisef(err, ERR_USAGE,
		    "Error parsing parameter '%s': Invalid type: expecting map, received %s",
		    input_flag, python_class(given));
	for (const struct json *at = json_first(given); at && rc == 0; at = json_next(at)) {
		if (!ignores_limit || strcmp(json_name(at), limit) != 0)
			rc = copy_input_field(request, at, input, err);
	}
	return rc;
}

static int merge_input_json(
    const struct aws_request *request, struct json *input, struct error *err)
{
	const char *word =
	    option_value(request->args, args_option(request->args, input_flag + strlen("--")));
	char reason[REASON_MAX] = "", *text = NULL;
	struct json *given;
	int rc = word ? parameter_load(input_flag, "input", word, &text, err) : 0;

	if (rc != 0 || !text)
		return rc;
	given = json_parse(text, strlen(text), reason, sizeof(reason));
	rc = given ? copy_input_fields(request, given, input, err)
		   : error_raisef(err, ERR_USAGE,
			 "Error parsing parameter '%s': Invalid JSON received.\n%s",
			 input_flag + strlen("--"), reason);
	json_free(given);
	free_text(text);
	return rc;
}

int aws_input_read(const struct aws_request *request, struct json **input, struct error *err)
{
	struct json *built = json_new_object();
	int rc = built ? add_options(request, built, err) : error_raise(err, ERR_MEMORY);

	if (rc == 0)
		rc = merge_input_json(request, built, err);
	if (rc == 0)
		rc = aws_input_validate(built, &request->operation->input, err);
	if (rc == 0)
		*input = built;
	else
		json_free(built);
	return rc;
}
