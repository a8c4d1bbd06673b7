/* Adds a command for each operation of KMS to the tables of the program. */
#include "kms-group.h"

#include "api-model.h"
#include "command.h"
#include "kms-command.h"

#include <stdlib.h>
#include <string.h>

static const struct command_group group = {
    .path = "kms",
    .summary = "Run operations of AWS KMS, as AWS CLI does",
    .description =
	"Runs an operation of AWS KMS on the keys of the estate, with the options, answers and "
	"exit statuses of AWS CLI v2. It needs no server, and shares its keys with localhsm serve. "
	"The section AWS CLI of localhsm(1) describes shorthand, --query and --output. Give --help "
	"after an operation to see the values of its options.\n\n"
	"A BLOB is base64, or file:// and the path of a file of base64, or fileb:// and the path "
	"of a file of bytes. With --cli-binary-format raw-in-base64-out, the first two are the "
	"bytes themselves. Answers always have base64.\n\n"
	"A TIME is ISO 8601, RFC 822, or seconds since 1970. A time without a zone is in UTC, as "
	"are the times of answers.\n\n"
	"All pages of a list are fetched, unless --no-paginate, --limit or --marker asks for "
	"one.\n\n"
	"The journal keeps no plaintexts, messages or passwords, and no answers of cryptographic "
	"operations.",
};

static bool begins_command(const struct program *program, const char *word)
{
	for (size_t i = 0; i < program->n_commands; i++) {
		const char *path = program->commands[i]->path;
		size_t len = strcspn(path, " ");

		if (strncmp(path, word, len) == 0 && word[len] == '\0')
			return true;
	}
	return false;
}

/* A line that names no command ends in help, completion or a suggestion, which list the group. */
static bool is_needed(const struct program *program, int argc, char *const *argv)
{
	bool names_other = false;

	for (int i = 1; i < argc; i++) {
		if (strcmp(argv[i], group.path) == 0)
			return true;
		names_other = names_other || begins_command(program, argv[i]);
	}
	return !names_other;
}

static size_t count_operations(void)
{
	size_t count = 0;

	for (size_t i = 0; i < api_kms.n_groups; i++)
		count += api_kms.groups[i]->count;
	return count;
}

static int compare_paths(const void *a, const void *b)
{
	return strcmp((*(struct command *const *)a)->path, (*(struct command *const *)b)->path);
}

static bool derive_commands(struct command **commands)
{
	size_t count = 0;

	for (size_t i = 0; i < api_kms.n_groups; i++) {
		for (size_t j = 0; j < api_kms.groups[i]->count; j++) {
			commands[count] = kms_command_new(&api_kms.groups[i]->operations[j]);
			if (!commands[count++])
				return false;
		}
	}
	qsort(commands, count, sizeof(struct command *), compare_paths);
	return true;
}

static int run_with_group(const struct program *program, void *app, int argc, char **argv)
{
	size_t count = program->n_commands + count_operations();
	struct command **commands = calloc(count + 1, sizeof(struct command *));
	struct command_group *groups = calloc(program->n_groups + 1, sizeof(*groups));
	int status = error_exit_status(ERR_MEMORY);

	if (commands && groups && derive_commands(commands + program->n_commands)) {
		struct program whole = *program;

		memcpy(commands, program->commands, program->n_commands * sizeof(struct command *));
		memcpy(groups, program->groups, program->n_groups * sizeof(*groups));
		groups[whole.n_groups++] = group;
		whole.groups = groups;
		whole.commands = (const struct command *const *)commands;
		whole.n_commands = count;
		status = program_main(&whole, app, argc, argv);
	}
	for (size_t i = program->n_commands; commands && i < count; i++)
		free(commands[i]);
	free(commands);
	free(groups);
	return status;
}

int program_main_with_kms(const struct program *program, void *app, int argc, char **argv)
{
	if (is_needed(program, argc, argv))
		return run_with_group(program, app, argc, argv);
	return program_main(program, app, argc, argv);
}
