/* What a command sees of its parsed words. */
#include "cli/args.h"

#include "cli/lines.h"
#include "cli/parse.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define OUTPUT_VARIABLE "LOCALHSM_OUTPUT"

static const char *default_output;
static bool is_output_invalid;

static const struct value *given_value(const struct args *args, size_t index)
{
	if (index >= args->n_values || !args->values[index].given)
		return NULL;
	return &args->values[index];
}

bool args_has(const struct args *args, unsigned option)
{
	return given_value(args, option);
}

bool args_follows_path(const struct args *args, unsigned option)
{
	const struct value *value = given_value(args, option);

	return value && value->at > args->path_end;
}

const char *args_text(const struct args *args, unsigned option)
{
	const struct value *value = given_value(args, option);

	return value ? value->text : NULL;
}

void args_take_output_variable(void)
{
	const char *value = getenv(OUTPUT_VARIABLE);

	if (!value || *value == '\0')
		return;
	if (strcmp(value, "text") == 0 || strcmp(value, "table") == 0)
		default_output = "text";
	else if (strcmp(value, "json") == 0)
		default_output = "json";
	is_output_invalid = !default_output;
	(void)unsetenv(OUTPUT_VARIABLE);
}

int args_check_output_variable(const struct args *args, struct error *err)
{
	const unsigned option = args_option(args, "output");

	if (!is_output_invalid || option == UINT_MAX || args_has(args, option) ||
	    args->command->style == ANSWER_AWS)
		return 0;
	return error_raise(err, ERR_USAGE,
	    "the environment variable " OUTPUT_VARIABLE " must be 'text' or 'json'");
}

const char *args_default(const struct args *args, unsigned option)
{
	if (default_output && option == args_option(args, "output"))
		return default_output;
	return table_option(args->command, option)->default_text;
}

const char *args_typed(const struct args *args, unsigned option)
{
	const struct value *value = given_value(args, option);

	return value ? value->typed : NULL;
}

uint64_t args_number(const struct args *args, unsigned option, uint64_t otherwise)
{
	const struct value *value = given_value(args, option);

	return value ? value->number : otherwise;
}

int args_choice(const struct args *args, unsigned option)
{
	const struct value *value = given_value(args, option);

	return value ? value->choice : -1;
}

const char *const *args_list(const struct args *args, unsigned option, size_t *count)
{
	const struct value *value = given_value(args, option);

	*count = value ? value->n_list : 0;
	return value ? value->list : NULL;
}

const struct secret *args_secret(const struct args *args, unsigned option)
{
	const struct value *value = given_value(args, option);

	return value ? &value->secret : NULL;
}

const struct secret *args_secret_at(const struct args *args, unsigned option, size_t index)
{
	const struct value *value = given_value(args, option);

	if (!value || index > value->n_earlier)
		return NULL;
	return index < value->n_earlier ? &value->earlier[index] : &value->secret;
}

unsigned args_option(const struct args *args, const char *name)
{
	int index = table_option_by_name(args->command, name, strlen(name));

	return index < 0 ? UINT_MAX : (unsigned)index;
}

const char *args_text_by_name(const struct args *args, const char *name)
{
	return args_text(args, args_option(args, name));
}

bool args_has_by_name(const struct args *args, const char *name)
{
	return args_has(args, args_option(args, name));
}

const char *args_path(const struct args *args)
{
	return args->command->path;
}

const void *args_data(const struct args *args)
{
	return args->command->data;
}
