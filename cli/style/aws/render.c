/*
 * Applies --query to a response, and prints the result in an AWS CLI output format. The text and
 * yaml-stream formats process each page of results separately.
 */
#include "cli/style/aws/render.h"

#include "base/visible.h"
#include "cli/answer.h"
#include "cli/args.h"
#include "cli/parse.h"
#include "cli/shell.h"
#include "json/json.h"
#include "json/query/query.h"

#include <ctype.h>
#include <string.h>

#define JSON_INDENT 4
#define REASON_MAX 200

int aws_reject_query(const char *query, const char *reason, struct error *err)
{
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, "Bad value for --query ");
	visible_append_line(&text, query);
	bytes_append_text(&text, ": ");
	visible_append_line(&text, reason);
	error_raisef(err, ERR_USAGE, "%s", bytes_text(&text));
	bytes_done(&text);
	return ERR_USAGE;
}

void aws_append_operation(const char *path, struct bytes *out)
{
	const char *word = strrchr(path, ' ');
	bool capital = true;

	for (word = word ? word + 1 : path; *word != '\0'; word++) {
		if (*word == '-') {
			capital = true;
			continue;
		}
		if (capital)
			bytes_append_char(out, (char)toupper((unsigned char)*word));
		else
			bytes_append_char(out, *word);
		capital = false;
	}
}

/* The settings that control how a response is printed. */
struct settings {
	enum aws_output output;
	const char *query; /* The --query expression, or NULL. */
	const char *path;
	const struct screen *screen;
	const struct program *program;
};

/* The recursion below is safe, because the JSON parser limits the nesting depth. */
/* NOLINTBEGIN(misc-no-recursion) */

/*
 * Returns a copy of 'value' with the control characters in all strings escaped, or NULL if memory
 * runs out.
 */
static struct json *copy_escaped(const struct json *value)
{
	enum json_type type = json_type_of(value);
	struct bytes text = BYTES_INIT;
	struct json *copy;
	bool ok = true;

	if (type == JSON_STRING) {
		visible_append_line(&text, json_string(value));
		copy = bytes_failed(&text) ? NULL : json_new_string(bytes_text(&text));
		bytes_done(&text);
		return copy;
	}
	if (type != JSON_ARRAY && type != JSON_OBJECT)
		return json_copy(value);
	copy = type == JSON_ARRAY ? json_new_array() : json_new_object();
	for (const struct json *at = json_first(value); at && copy && ok; at = json_next(at)) {
		if (type == JSON_ARRAY) {
			ok = json_append(copy, copy_escaped(at));
			continue;
		}
		bytes_clear(&text);
		visible_append_line(&text, json_name(at));
		ok = !bytes_failed(&text) && json_set(copy, bytes_text(&text), copy_escaped(at));
	}
	bytes_done(&text);
	if (ok)
		return copy;
	json_free(copy);
	return NULL;
}
/* NOLINTEND(misc-no-recursion) */

/*
 * Returns a copy of 'json' with its control characters escaped, and frees 'json'. If the whole
 * value is a single string, such as a certificate, newlines aren't escaped, because there are no
 * rows of output for them to disrupt.
 */
static struct json *escape_for_terminal(struct json *json, struct error *err)
{
	struct bytes text = BYTES_INIT;
	struct json *visible;

	if (json_type_of(json) == JSON_STRING) {
		visible_append(&text, VISIBLE_LINES, json_string(json), strlen(json_string(json)));
		visible = bytes_failed(&text) ? NULL : json_new_string(bytes_text(&text));
		bytes_done(&text);
	} else {
		visible = copy_escaped(json);
	}
	json_free(json);
	if (!visible)
		error_raise(err, ERR_MEMORY);
	return visible;
}

/* Applies 'query' to 'json' and returns the result, or NULL on error. Takes ownership of 'json'. */
static struct json *apply_query(struct json *json, const char *query, struct error *err)
{
	char reason[REASON_MAX] = "";
	struct json *found;

	if (!json) {
		error_raise(err, ERR_MEMORY);
		return NULL;
	}
	if (!query)
		return json;
	found = json_query(json, query, reason, sizeof(reason));
	json_free(json);
	if (!found)
		aws_reject_query(query, reason, err);
	return found;
}

static bool is_empty_object(const struct json *json)
{
	return json_type_of(json) == JSON_OBJECT && json_count(json) == 0;
}

static int print_table(
    const struct settings *settings, const struct json *json, struct bytes *out, struct error *err)
{
	struct bytes title = BYTES_INIT;
	int rc;

	aws_append_operation(settings->path, &title);
	rc = render_aws_table(bytes_text(&title), json, settings->screen->columns, out, err);
	bytes_done(&title);
	return rc;
}

/* Prints one item of the yaml-stream format, which wraps each item in a one-element list. */
static int print_stream_item(
    const struct settings *settings, const struct json *json, struct bytes *out, struct error *err)
{
	struct json *list = json_new_array();

	if (!list || !json_append(list, json_copy(json))) {
		json_free(list);
		return error_raise(err, ERR_MEMORY);
	}
	settings->program->print_yaml(list, settings->screen->is_terminal, out);
	json_free(list);
	return 0;
}

/*
 * Applies --query to 'json', prints the result, and frees 'json'. Returns ERR_MEMORY if 'json' is
 * NULL.
 */
static int print(
    const struct settings *settings, struct json *json, struct bytes *out, struct error *err)
{
	struct json *found = apply_query(json, settings->query, err);
	bool is_plain = settings->output == AWS_OUTPUT_TEXT || settings->output == AWS_OUTPUT_TABLE;
	int rc = 0;

	if (found && is_plain && settings->screen->is_terminal)
		found = escape_for_terminal(found, err);
	if (!found)
		return (int)err->code;
	if (settings->output == AWS_OUTPUT_TEXT) {
		json_print_text(found, out);
	} else if (!is_empty_object(found)) {
		if (settings->output == AWS_OUTPUT_JSON)
			json_print(found, JSON_INDENT, out);
		else if (settings->output == AWS_OUTPUT_TABLE)
			rc = print_table(settings, found, out, err);
		else if (settings->output == AWS_OUTPUT_YAML)
			settings->program->print_yaml(found, settings->screen->is_terminal, out);
		else
			rc = print_stream_item(settings, found, out, err);
	}
	json_free(found);
	return rc;
}

/*
 * Builds one page of results, such as {"Clusters": [...]}, from the 'count' elements at '*at'.
 * Advances '*at' past those elements. Returns NULL if memory runs out.
 */
static struct json *page_of(const char *name, const struct json **at, size_t count)
{
	struct json *page = json_new_object(), *elements = json_new_array();
	bool ok = elements != NULL;

	for (; count > 0 && ok; count--) {
		ok = json_append(elements, json_copy(*at));
		*at = json_next(*at);
	}
	if (!ok || !page) {
		json_free(elements);
		json_free(page);
		return NULL;
	}
	if (json_set(page, name, elements))
		return page;
	json_free(page);
	return NULL;
}

static struct json *with_token(struct json *page, const char *token)
{
	if (!page || !token || json_set_text(page, "NextToken", token))
		return page;
	json_free(page);
	return NULL;
}

/* Prints the pagination token, which the text format shows on a separate line after the results. */
static int print_token(
    const struct settings *settings, const char *token, struct bytes *out, struct error *err)
{
	struct json *inner = with_token(json_new_object(), token), *outer = json_new_object();

	if (!outer || !json_set(outer, "NextToken", inner)) {
		json_free(outer);
		return error_raise(err, ERR_MEMORY);
	}
	return print(settings, outer, out, err);
}

static int print_pages(const struct settings *settings, const struct json *json,
    const struct reply *reply, struct bytes *out, struct error *err)
{
	const struct json *list = json_first(json), *token = json_member(json, "NextToken");
	const struct json *at = json_first(list);
	bool is_text = settings->output == AWS_OUTPUT_TEXT;
	int rc = 0;

	for (size_t i = 0; i < reply->n_pages && rc == 0; i++) {
		const struct answer_page *part = &reply->pages[i];
		struct json *page = page_of(json_name(list), &at, part->count);

		rc = print(settings, is_text ? page : with_token(page, part->next_token), out, err);
	}
	if (rc == 0 && token && is_text)
		rc = print_token(settings, json_string(token), out, err);
	return rc;
}

static const char *query_of(const struct args *args)
{
	return args_text(args, (unsigned)args->command->n_options + AWS_QUERY);
}

bool render_aws_needs_tree(const struct args *args, const struct reply *reply)
{
	return query_of(args) || reply->output != AWS_OUTPUT_JSON;
}

int render_aws(const struct screen *screen, const struct args *args, struct reply *reply,
    struct bytes *out, struct error *err)
{
	const struct settings settings = {(enum aws_output)reply->output, query_of(args),
	    args->command->path, screen, reply->shell->program};
	enum aws_output output = settings.output;
	struct json *json;
	int rc = 0;

	if (!render_aws_needs_tree(args, reply)) {
		if (reply->is_other || strcmp(bytes_text(&reply->body), "{}") != 0)
			bytes_append(out, bytes_text(&reply->body), reply->body.len);
		return 0;
	}
	json = answer_take_tree(reply, err);
	if (!json)
		return (int)err->code;
	if (!reply->is_other && (reply->n_pages == 0 || (output != AWS_OUTPUT_TEXT &&
							    output != AWS_OUTPUT_YAML_STREAM)))
		return print(&settings, json, out, err);
	if (!reply->is_other)
		rc = print_pages(&settings, json, reply, out, err);
	else
		json_print(json, JSON_INDENT, out);
	json_free(json);
	return rc;
}
