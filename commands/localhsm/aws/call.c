/* Calls operations, and gathers the pages of lists. */
#include "commands/localhsm/aws/call.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "cli/args.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/aws/answer.h"
#include "commands/localhsm/aws/input.h"
#include "commands/localhsm/aws/paging.h"
#include "commands/localhsm/aws/skeleton.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"
#include "localhsm/estate.h"

#include <string.h>

/* What --endpoint-url says is not used, and yet held to its form. */
static int check_url(const struct args *args, struct error *err)
{
	const char *url = args_text_by_name(args, "endpoint-url");

	if (!url || strstr(url, "://"))
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "Bad value for --endpoint-url \"%s\": scheme is missing.  Must be of the form "
	    "http://<hostname>/ or https://<hostname>/",
	    url);
}

/* Up to 63 letters, digits and dashes, as parts of a host's name are: with none at either end. */
static bool is_label(const char *text)
{
	size_t len =
	    strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-");

	return len < 64 && text[len] == '\0' &&
	       (len == 0 || (text[0] != '-' && text[len - 1] != '-'));
}

static const struct api_service *service_of(const char *path)
{
	if (strncmp(path, "cloudhsm ", strlen("cloudhsm ")) == 0)
		return &api_cloudhsm;
	return strncmp(path, "kms ", strlen("kms ")) == 0 ? &api_kms : &api_cloudhsmv2;
}

const char *aws_exception_name(const char *path, enum error_code code)
{
	return service_of(path)->exception_name(code);
}

/* *answer is the caller's, also on failure. */
static int call(const struct app *app, const struct aws_request *request, const struct json *input,
    struct json **answer, struct error *err)
{
	const struct api_caller caller = {"127.0.0.1", "localhsm/" LOCALHSM_VERSION,
	    .region = app->aws.region, .service = request->service};
	int rc =
	    api_call_tree(app->host.estate, &caller, request->operation->name, input, answer, err);

	if (rc == 0 && !request->operation->answer && !aws_answer_convert_times(*answer))
		rc = error_raise(err, ERR_MEMORY);
	return rc;
}

/* Lists */

static bool has_member(const struct json *input, const char *name)
{
	return json_member(input, name) != NULL;
}

/* The input of the call for the page that comes next; NULL when memory runs out. */
static struct json *input_of_page(
    const struct api_paging *names, const struct paging *paging, const struct json *input)
{
	struct json *page = json_copy(input);
	bool good = page != NULL;

	if (good && paging_size(paging) > 0 && !has_member(input, names->limit))
		good = json_set(page, names->limit, json_new_number((double)paging_size(paging)));
	if (good && paging->token && !has_member(input, names->token))
		good = json_set_text(page, names->token, paging->token);
	if (good)
		return page;
	json_free(page);
	return NULL;
}

/* Adds the list with which a page begins to that of whole. */
static bool gather(struct json *whole, const struct json *items)
{
	bool good = json_first(whole) || json_set(whole, json_name(items), json_new_array());

	for (const struct json *at = json_first(items); at && good; at = json_next(at))
		good = json_append(json_at_mutable(whole, 0), json_copy(at));
	return good;
}

static int take_page(const struct api_paging *names, const struct json *page, struct paging *paging,
    struct reply *reply, struct error *err)
{
	const struct json *token = json_member(page, names->next_token);
	char *next_token = token ? strdup(json_string(token)) : NULL;
	size_t count = json_count(json_first(page));

	if (token && !next_token)
		return error_raise(err, ERR_MEMORY);
	reply_page(reply, count, next_token);
	paging_advance(paging, count, next_token);
	return 0;
}

static int call_page(const struct app *app, const struct aws_request *request,
    const struct json *input, const struct paging *paging, struct json **page, struct error *err)
{
	struct json *asked = input_of_page(&request->service->paging, paging, input);
	int rc = asked ? call(app, request, asked, page, err) : error_raise(err, ERR_MEMORY);

	json_free(asked);
	return rc;
}

static int call_pages(const struct app *app, const struct aws_request *request,
    const struct json *input, struct paging *paging, struct reply *reply, struct json **whole,
    struct error *err)
{
	int rc = 0;

	*whole = json_new_object();
	if (!*whole)
		return error_raise(err, ERR_MEMORY);
	while (rc == 0 && !paging->is_done) {
		struct json *page = NULL;

		rc = call_page(app, request, input, paging, &page, err);
		if (rc == 0 && !gather(*whole, json_first(page)))
			rc = error_raise(err, ERR_MEMORY);
		if (rc == 0)
			rc = take_page(&request->service->paging, page, paging, reply, err);
		json_free(page);
	}
	/* AWS CLI has this name for the token of every service. */
	if (rc == 0 && paging->token &&
	    !json_set_text(*whole, "NextToken", paging->token))
		rc = error_raise(err, ERR_MEMORY);
	return rc;
}

static int call_list(const struct app *app, const struct aws_request *request,
    const struct json *input, struct reply *reply, struct json **answer, struct error *err)
{
	const struct api_paging *names = &request->service->paging;
	/* A user who writes pages into the input wants the page that they ask for. */
	bool one_page = has_member(input, names->token) || has_member(input, names->limit);
	uint64_t page_max = request->operation->page_max;
	struct paging paging;
	int rc;

	if (page_max == 0)
		page_max = api_member_shape(&request->operation->input, names->limit)->max;
	rc = paging_start(&paging, request->args, one_page, page_max, err);
	if (rc == 0 && paging.one_page)
		rc = call_page(app, request, input, &paging, answer, err);
	else if (rc == 0)
		rc = call_pages(app, request, input, &paging, reply, answer, err);
	paging_done(&paging);
	return rc;
}

static int call_and_show(const struct app *app, const struct aws_request *request,
    const struct json *input, struct reply *reply, struct error *err)
{
	const struct api_operation *operation = request->operation;
	struct json *answer = NULL;
	const struct api_paging *names = &request->service->paging;
	bool is_list = api_member_shape(&operation->input, names->token) != NULL;
	int rc = is_list && names->limit ? call_list(app, request, input, reply, &answer, err)
					 : call(app, request, input, &answer, err);

	if (rc == 0 && is_list && !names->limit) {
		rc = paging_cut(request->args, answer, err);
		reply_page(reply, json_count(json_first(answer)), NULL);
	}
	/* Nothing is printed of an answer without members. */
	if (rc == 0 && json_count(answer) > 0)
		aws_answer_fill(
		    reply, operation->answer ? operation->answer : &aws_any_answer, NULL, answer);
	json_free(answer);
	return rc;
}

/* The service says that there is no such thing, and not where it has looked. */
static void explain_region(struct command_context *context, const struct json *input)
{
	static const char *const id_fields[] = {
	    "ClusterId", "BackupId", "SourceBackupId", "ResourceId", "ResourceArn"};
	struct app *app = context->app;
	const char *id = NULL, *noun = "cluster";
	char region[REGION_MAX + 1] = "";
	struct error ignored = ERROR_INIT;
	struct bytes text = BYTES_INIT;

	for (size_t i = 0; i < ARRAY_LENGTH(id_fields) && !id; i++)
		id = json_string(json_member(input, id_fields[i]));
	if (id && estate_region_of(app->host.estate, id, region, &ignored) == 0 && !region[0] &&
	    estate_region_of_backup(app->host.estate, id, region, &ignored) == 0)
		noun = "backup";
	bytes_append_format(&text, "The request was sent to Region %s.", app->aws.region);
	if (region[0] && strcmp(region, app->aws.region) != 0) {
		bytes_append_format(&text, " The %s is in Region %s", noun, region);
		/* A new cluster's subnets tie the request to its Region. */
		if (json_member(input, "SourceBackupId"))
			bytes_append_text(&text, ". Run copy-backup-to-region, and use the copy.");
		else
			bytes_append_format(&text, ", so add --region %s.", region);
	}
	context_explain(context, bytes_text(&text));
	bytes_done(&text);
}

static bool names_file(const char *word)
{
	return word && strpbrk(word, "./") && file_exists(word);
}

/* AWS CLI takes the name itself for the value, and what is said of that is hard to understand. */
static void explain_file(
    struct command_context *context, const struct args *args, const struct api_shape *structure)
{
	struct aws_option option = {.flag = "--cli-input-json"};
	bool is_found = names_file(args_text_by_name(args, "cli-input-json"));
	struct bytes text = BYTES_INIT;
	bool is_blob = false;

	for (size_t i = 0; i < structure->n_members && !is_found; i++) {
		enum json_type type = structure->members[i].shape->type;

		option = aws_option_of(args, &structure->members[i]);
		is_blob = (structure->members[i].shape->flags & API_BLOB) != 0;
		is_found = (type == JSON_STRING || type == JSON_OBJECT) &&
			   names_file(args_text(args, option.index));
	}
	if (!is_found)
		return;
	bytes_append_format(&text,
	    "The value of %s is a file name. To pass the file's contents, put %s:// before the "
	    "name.",
	    option.flag, is_blob ? "fileb" : "file");
	context_explain(context, bytes_text(&text));
	bytes_done(&text);
}

int aws_call(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	const struct api_service *service = service_of(args_path(args));
	const struct api_operation *operation = api_operation_find(service, args_data(args));
	const struct app *app = context->app;
	const struct aws_request request = {args, service, operation, app->aws.has_raw_blobs};
	struct json *input = NULL;
	enum aws_skeleton skeleton;
	int rc;

	if (aws_skeleton_wanted(args, &skeleton) && skeleton == AWS_SKELETON_INPUT)
		return aws_skeleton_input(operation, reply, err);
	rc = check_url(args, err);
	if (rc == 0)
		rc = aws_input_read(&request, &input, err);
	if (aws_skeleton_wanted(args, &skeleton)) {
		json_free(input);
		if (rc == 0 && operation->answer)
			aws_skeleton_output(operation->answer, reply);
		return rc;
	}
	/* Whether there is such a region, AWS CLI finds out by asking it. */
	if (rc == 0 && !is_label(app->aws.region))
		rc = error_raise(err, ERR_AWS_REGION_FORM, app->aws.region);
	if (rc == 0)
		rc = call_and_show(app, &request, input, reply, err);
	if (rc == ERR_API_NOT_FOUND)
		explain_region(context, input);
	else if (rc != 0)
		explain_file(context, args, &operation->input);
	json_free(input);
	return rc;
}
