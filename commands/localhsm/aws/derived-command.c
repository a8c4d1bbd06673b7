/* Generates a command's name, options, and help from the model of an AWS API operation. */
#include "commands/localhsm/aws/derived-command.h"

#include "commands/common/aws-settings.h"
#include "commands/common/roles.h"
#include "commands/localhsm/aws/answer.h"
#include "commands/localhsm/aws/call.h"
#include "commands/localhsm/aws/input.h"
#include "commands/localhsm/aws/options.h"
#include "commands/localhsm/aws/paging.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HELP_MAX 200

static const struct option_spec paging_options[] = {AUTOMATIC_PAGING_OPTIONS};
static const struct option_spec one_page_options[] = {
    PAGING_NUMBER_OPTION("max-results", "The maximum number of items in a page of results. If you "
					"use this option, the command prints only one page"),
    PAGING_TOKEN_OPTION("next-token",
	"The NextToken value from a previous response. Only the next page is printed"),
};
static const struct option_spec global_options[] = {AWS_GLOBAL_OPTIONS};
static const struct option_choice binary_formats[] = {
    {.value = "base64"}, {.value = AWS_RAW_BLOBS}};
static const struct option_spec binary_format = {
    .name = "cli-binary-format",
    CHOICES(binary_formats),
    .flags = OPTION_ANYWHERE,
    .help = "The format of binary input values, except those that are read with fileb://",
    .default_text = "the profile's cli_binary_format, or base64",
};

struct option_texts {
	char flag[AWS_FLAG_MAX], help[HELP_MAX];
};

/*
 * A generated command and all of its data, in one allocation. The 'choices' and 'texts' arrays are
 * stored after 'options'.
 */
struct derived {
	/* Must be first, so that freeing the command frees the whole allocation. */
	struct command command;
	const struct derived_service *from;
	char path[sizeof("cloudhsmv2 ") + AWS_FLAG_MAX], summary[sizeof("Call ") + AWS_FLAG_MAX];
	struct example examples[API_EXAMPLES_MAX];
	struct option_texts *texts;
	struct option_choice *choices;
	size_t n_choices;
	struct option_spec options[];
};

static const struct api_shape *element_of(const struct api_shape *shape)
{
	return shape->type == JSON_ARRAY ? shape->elements : shape;
}

static size_t count_choices(const struct api_shape *shape)
{
	size_t count = 0;

	while (shape->words && shape->words[count])
		count++;
	return count;
}

static enum option_type type_of(const struct api_shape *shape)
{
	if (shape->flags & API_SECRET)
		return OPTION_SECRET;
	if (shape->type == JSON_NUMBER && !(shape->flags & API_TIME))
		return OPTION_U64;
	if (shape->type == JSON_BOOL)
		return OPTION_FLAG;
	return shape->type == JSON_ARRAY ? OPTION_LIST : OPTION_STRING;
}

/* The placeholder and help text that describe the syntax of an option's value. */
struct form {
	const char *metavar, *help;
};

static struct form form_of(const struct api_shape *shape, bool is_negation)
{
	if (shape->flags & API_BLOB)
		return (struct form){"BLOB", "base64 data, or fileb://PATH for a binary file"};
	if (shape->flags & API_TIME)
		return (struct form){
		    "TIME", "a time such as 2030-01-31T12:00:00Z, or seconds since the Unix epoch"};
	if (shape->type == JSON_BOOL)
		return (struct form){NULL, is_negation ? "false" : "true"};
	if (shape->type == JSON_NUMBER)
		return (struct form){"NUMBER", "a whole number"};
	if (shape->type == JSON_OBJECT)
		return (struct form){"NAME=VALUE,...", "name-value pairs, in shorthand syntax or "
						       "JSON"};
	if (shape->words)
		return (struct form){"WORD", "one of the possible values"};
	return (struct form){"TEXT", "text"};
}

static void write_help(const struct api_member *member, const char *form, char help[HELP_MAX])
{
	const struct api_shape *element = element_of(member->shape);

	(void)snprintf(help, HELP_MAX, "%s: %s%s", member->name,
	    element != member->shape ? "a list. Each item is " : "", form);
	for (size_t i = 0; i < element->n_members; i++) {
		size_t len = strlen(help);

		(void)snprintf(help + len, HELP_MAX - len, "%s%s",
		    i == 0 ? ". The names are " : ", ", element->members[i].name);
	}
}

static option_complete_fn *completion_of(
    const struct derived_service *from, const struct api_member *member)
{
	for (const struct member_completion *at = from->completions; at && at->member; at++) {
		if (strcmp(at->member, member->name) == 0)
			return at->complete;
	}
	return NULL;
}

/*
 * Adds the option for a request parameter. The option's allowed values are used only for help and
 * tab completion. Like the AWS CLI, the parser leaves it to the service to reject other values.
 */
static void add_option(struct derived *derived, const struct api_member *member, bool is_negation)
{
	const struct api_shape *element = element_of(member->shape);
	const struct form form = form_of(element, is_negation);
	size_t at = derived->command.n_options++, n_values = count_choices(element);
	enum option_type type = type_of(member->shape);
	const char *help = is_negation ? member->negation_help : member->help;

	aws_name_option(is_negation ? "no-" : "", member, derived->texts[at].flag);
	if (!help)
		write_help(member, form.help, derived->texts[at].help);
	derived->options[at] = (struct option_spec){
	    .name = derived->texts[at].flag + strlen("--"),
	    .type = type,
	    .metavar = help ? member->metavar : form.metavar,
	    .help = help ? help : derived->texts[at].help,
	    .default_text = member->default_text,
	    .complete = completion_of(derived->from, member),
	    .choices = n_values > 0 ? &derived->choices[derived->n_choices] : NULL,
	    .n_choices = n_values,
	    .max = type == OPTION_U64 ? INT32_MAX : 0,
	    .numbers = type == OPTION_U64 ? form.help : NULL,
	    .flags = (member->is_required && type != OPTION_FLAG ? OPTION_REQUIRED : 0U) |
		     (type == OPTION_LIST ? OPTION_ONE_TOKEN : 0U),
	};
	for (size_t i = 0; i < n_values; i++)
		derived->choices[derived->n_choices++] =
		    (struct option_choice){.value = element->words[i]};
}

/*
 * Adds the options for a request parameter. A Boolean parameter gets both --name and --no-name. If
 * that parameter is required, the user must specify one of the two.
 */
static void add_member(struct derived *derived, const struct api_member *member)
{
	size_t at = derived->command.n_options;

	add_option(derived, member, false);
	if (member->shape->type != JSON_BOOL)
		return;
	add_option(derived, member, true);
	if (member->is_required)
		derived->options[at].one_of = derived->options[at + 1].one_of = (unsigned)at + 1;
}

static struct option_spec adapt_global(
    const struct derived_service *from, struct option_spec option, bool has_secret)
{
	static const char *const later_skeletons[] = {"output", "yaml-input", NULL};

	if (!from->hides_binary_format && strcmp(option.name, binary_format.name) == 0)
		return binary_format;
	if (strcmp(option.name, "region") == 0)
		option.help = from->region_help;
	if (strcmp(option.name, "cli-input-json") == 0 && has_secret)
		option.type = OPTION_SECRET;
	if (option.choices == aws_skeletons && !from->declares_answers) {
		option.n_choices = 1;
		option.later_choices = later_skeletons;
		option.help = "Print a template for --cli-input-json instead of making the call";
	}
	return option;
}

static bool is_grouped(const struct derived_service *from, const struct api_member *member)
{
	const struct api_paging *paging = &from->service->paging;

	return from->groups_paging && (strcmp(member->name, paging->token) == 0 ||
					  strcmp(member->name, paging->limit) == 0);
}

static void add_members(struct derived *derived, const struct api_shape *input, bool first)
{
	for (size_t i = 0; i < input->n_members; i++) {
		const struct api_member *member = &input->members[i];

		if (member->is_first_option == first && !is_grouped(derived->from, member))
			add_member(derived, member);
	}
}

static void add_paging(struct derived *derived)
{
	const struct derived_service *from = derived->from;
	size_t *count = &derived->command.n_options;

	for (size_t i = 0; i < ARRAY_LENGTH(paging_options); i++) {
		if (from->service->paging.limit || strcmp(paging_options[i].name, "page-size") != 0)
			derived->options[(*count)++] = paging_options[i];
	}
	for (size_t i = 0; from->groups_paging && i < ARRAY_LENGTH(one_page_options); i++)
		derived->options[(*count)++] = one_page_options[i];
}

static void add_options(struct derived *derived, const struct api_operation *operation)
{
	bool has_secret = api_takes_secret(operation);

	add_members(derived, &operation->input, true);
	add_members(derived, &operation->input, false);
	if (api_member_shape(&operation->input, derived->from->service->paging.token))
		add_paging(derived);
	for (size_t i = 0; i < ARRAY_LENGTH(global_options); i++)
		derived->options[derived->command.n_options++] =
		    adapt_global(derived->from, global_options[i], has_secret);
}

static void add_help(struct derived *derived, const struct api_help *help)
{
	struct command *command = &derived->command;

	command->summary = help->summary;
	command->description = help->description;
	command->details = help->details;
	command->examples = derived->examples;
	for (size_t i = 0; i < API_EXAMPLES_MAX && help->examples[i].command; i++)
		derived->examples[command->n_examples++] =
		    (struct example){help->examples[i].explanation, help->examples[i].command};
}

/*
 * Allocates the struct for a generated command. Commands are generated every time the program
 * starts, so we allocate only as much memory as this command's options need.
 */
static struct derived *allocate(const struct api_shape *input)
{
	size_t n_values = 0, n_texts = 0, n_options;
	struct derived *derived;

	for (size_t i = 0; i < input->n_members; i++) {
		n_values += count_choices(element_of(input->members[i].shape));
		n_texts += input->members[i].shape->type == JSON_BOOL ? 2 : 1;
	}
	n_options = n_texts + ARRAY_LENGTH(paging_options) + ARRAY_LENGTH(one_page_options) +
		    ARRAY_LENGTH(global_options);
	derived =
	    malloc(sizeof(*derived) + n_options * sizeof(struct option_spec) +
		   n_values * sizeof(struct option_choice) + n_texts * sizeof(struct option_texts));
	if (!derived)
		return NULL;
	derived->choices = (void *)&derived->options[n_options];
	derived->texts = (void *)&derived->choices[n_values];
	return derived;
}

struct command *derived_command_new(
    const struct derived_service *from, const struct api_operation *operation)
{
	bool may_create =
	    !from->creates_estate || strcmp(from->creates_estate, operation->name) == 0;
	struct derived *derived = allocate(&operation->input);
	char flag[AWS_FLAG_MAX];

	if (!derived)
		return NULL;
	/*
	 * Convert the operation name to a command name. For example, CreateCluster becomes
	 * create-cluster. Option names are converted the same way, so we reuse aws_name_option().
	 */
	aws_name_option("", &(const struct api_member){.name = operation->name}, flag);
	(void)snprintf(
	    derived->path, sizeof(derived->path), "%s %s", from->group->path, flag + strlen("--"));
	(void)snprintf(derived->summary, sizeof(derived->summary), "Call %s", operation->name);
	derived->from = from;
	derived->n_choices = 0;
	derived->command = (struct command){
	    .path = derived->path,
	    .summary = derived->summary,
	    .description = from->description,
	    .options = derived->options,
	    .reply = from->declares_answers ? operation->answer : &aws_any_answer,
	    .needs = NEEDS_ESTATE | (may_create ? MAY_CREATE_ESTATE : 0U),
	    .flags = api_is_private(operation) ? COMMAND_PRIVATE : 0U,
	    .style = ANSWER_AWS,
	    .data = operation->name,
	    .check = paging_check,
	    .run = aws_call,
	};
	if (operation->help)
		add_help(derived, operation->help);
	add_options(derived, operation);
	return &derived->command;
}
