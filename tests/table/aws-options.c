/*
 * Compares the commands of cloudhsmv2 with the model of the API: each operation has a command, which
 * declares its answer, and an option of the right type for each member of its input, which is
 * required where the member is.
 */
#include "cli/command.h"
#include "commands/localhsm/aws/input.h"
#include "commands/programs.h"
#include "localhsm/api-model.h"

#include <stdio.h>
#include <string.h>

static unsigned faults;

static void report(const char *operation, const char *what, const char *name)
{
	printf("%s: %s %s\n", operation, what, name);
	faults++;
}

static const struct command *find_command(const char *operation)
{
	for (size_t i = 0; i < localhsm.n_commands; i++) {
		const struct command *command = localhsm.commands[i];

		if (command->style == ANSWER_AWS && strcmp(command->data, operation) == 0)
			return command;
	}
	return NULL;
}

static const struct option_spec *find_option(const struct command *command, const char *flag)
{
	for (size_t i = 0; i < command->n_options; i++) {
		if (strcmp(command->options[i].name, flag + strlen("--")) == 0)
			return &command->options[i];
	}
	return NULL;
}

static enum option_type type_of(const struct api_member *member)
{
	if (member->shape->type == JSON_BOOL)
		return OPTION_FLAG;
	if (member->shape->type == JSON_NUMBER)
		return OPTION_U64;
	return member->shape->type == JSON_ARRAY ? OPTION_LIST : OPTION_STRING;
}

static void check_option(const struct api_operation *operation, const struct command *command,
    const struct api_member *member, const char *prefix)
{
	const struct option_spec *option;
	char flag[AWS_FLAG_MAX];

	aws_name_option(prefix, member, flag);
	option = find_option(command, flag);
	if (!option)
		report(operation->name, "there is no option", flag);
	else if (option->type != type_of(member))
		report(operation->name, "the model has another type for", flag);
	else if (member->is_required !=
		 ((option->flags & OPTION_REQUIRED) != 0 || option->one_of != 0))
		report(operation->name, "the model disagrees on whether to require", flag);
}

static void check_operation(const struct api_operation *operation)
{
	const struct command *command = find_command(operation->name);

	if (!command) {
		report(operation->name, "there is no command for", "it");
		return;
	}
	if (command->reply != operation->answer)
		report(operation->name, "the command declares another", "answer");
	for (size_t i = 0; i < operation->input.n_members; i++) {
		const struct api_member *member = &operation->input.members[i];

		check_option(operation, command, member, "");
		if (member->shape->type == JSON_BOOL)
			check_option(operation, command, member, "no-");
	}
}

int main(void)
{
	for (size_t i = 0; i < api_cloudhsmv2.n_groups; i++) {
		const struct api_group *group = api_cloudhsmv2.groups[i];

		for (size_t j = 0; j < group->count; j++)
			check_operation(&group->operations[j]);
	}
	printf("%u fault(s)\n", faults);
	return faults == 0 ? 0 : 1;
}
