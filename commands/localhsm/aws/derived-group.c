/* Adds a command for each AWS API operation to the program's command table. */
#include "commands/localhsm/aws/derived-group.h"

#include "cli/command.h"
#include "commands/common/complete-place.h"
#include "commands/common/complete.h"
#include "commands/localhsm/aws/derived-command.h"
#include "localhsm/api-model.h"

#include <stdlib.h>
#include <string.h>

static const struct command_group cloudhsmv2 = {
    .path = "cloudhsmv2",
    .summary = "Call the AWS CloudHSM API, using AWS CLI syntax",
};

static const struct member_completion cloudhsmv2_completions[] = {
    {"AvailabilityZone", complete_zones},
    {"BackupId", complete_backups},
    {"ClusterId", complete_clusters},
    {"DestinationRegion", complete_regions},
    {"HsmId", complete_hsms},
    {"ResourceId", complete_resources},
    {"SourceBackupId", complete_backups},
    {"SubnetIds", complete_subnets},
    {NULL, NULL},
};

static const struct command_group kms = {
    .path = "kms",
    .summary = "Call the AWS KMS API, using AWS CLI syntax",
    .description =
	"Runs an AWS KMS operation on the keys in the estate, with the same options, output, and "
	"exit statuses as AWS CLI version 2. The command doesn't need a server, but it uses the "
	"same keys as 'localhsm serve'. For the shorthand syntax, --query, and --output, see the "
	"AWS CLI section of localhsm(1). To see the values that an operation's options accept, add "
	"--help after the operation name.\n\n"
	"Specify a BLOB value as base64 text. To read base64 text from a file, use file://PATH. To "
	"read a binary file, use fileb://PATH. With --cli-binary-format raw-in-base64-out, inline "
	"values and file:// values are treated as raw bytes instead of base64. Binary values in "
	"the output "
	"are always base64-encoded.\n\n"
	"Specify a TIME value in ISO 8601 or RFC 822 format, or as seconds since the Unix epoch. A "
	"time without a time zone is interpreted as UTC. Times in the output are also in UTC.\n\n"
	"List operations return all pages of results, unless you request a single page with "
	"--no-paginate, --limit, or --marker.\n\n"
	"The journal doesn't record plaintexts, messages, passwords, or the results of "
	"cryptographic operations.",
};

static const struct command_group cloudhsm = {
    .path = "cloudhsm",
    .summary = "Call the AWS CloudHSM Classic API, using AWS CLI syntax",
    .description =
	"Runs an AWS CloudHSM Classic operation on the Luna appliances in the estate, "
	"with the same options, output, and exit statuses as AWS CLI version 2. To "
	"manage clusters, use 'localhsm cloudhsmv2' instead. For the shorthand syntax, "
	"--query, and --output, see the AWS CLI section of localhsm(1).\n\n"
	"After you run 'localhsm set lag realistic', the PENDING and UPDATING states "
	"last 15 minutes, and the TERMINATING state lasts 2 minutes. While an appliance "
	"isn't responding, its HSM and its high-availability partition groups are in "
	"the DEGRADED state. The modify-hsm and delete-hsm operations require an HSM in "
	"the RUNNING state, and delete-hsm also requires that the HSM be zeroized.\n\n"
	"You can use any subnet ID that has eight digits. The last digit determines the "
	"Availability Zone, so subnet-0000001b is in zone b. IAM roles, SSH keys, and "
	"syslog servers are checked for valid syntax, but aren't used. There is no "
	"quota on the number of HSMs.\n\n"
	"For localhsm's guesses about this service, see the CAVEATS section of localhsm(1).",
};

/*
 * The number of AWS services, at the start of the 'services' array, that have a man page for each
 * command. Currently, only cloudhsmv2 does. The commands of the other services are generated only
 * when they are needed.
 */
#define SERVICES_WITH_PAGES 1
static const struct derived_service services[] = {
    {&api_cloudhsmv2, &cloudhsmv2,
	.region_help =
	    "The Region to use. Each Region has its own clusters, backups, VPC, and quotas",
	.completions = cloudhsmv2_completions, .creates_estate = "CreateCluster",
	.declares_answers = true, .hides_binary_format = true, .groups_paging = true},
    {&api_kms, &kms,
	"The options correspond to this operation's parameters in the AWS KMS API Reference. See "
	"also localhsm-kms(1).",
	"The Region to use. Each Region has its own keys"},
    {&api_cloudhsm, &cloudhsm,
	"The options correspond to this operation's parameters in the AWS CloudHSM Classic API "
	"Reference. See also localhsm-cloudhsm(1).",
	"The Region to use. The command applies only to resources in this Region"},
};

static bool begins_command(const struct program *program, const char *word)
{
	for (size_t i = 0; i < program->n_commands; i++) {
		const char *path = program->commands[i]->path;
		size_t len = strcspn(path, " ");

		if (strncmp(path, word, len) == 0 && word[len] == '\0')
			return true;
	}
	return strcmp(word, cloudhsmv2.path) == 0;
}

/*
 * Returns true if localhsm must generate the API commands of every AWS service, not just those of
 * cloudhsmv2. All commands are needed if 'argv' names the kms or cloudhsm service. They are also
 * needed if 'argv' names no command, because help, tab completion, and spelling suggestions list
 * every service.
 */
static bool needs_all_services(const struct program *program, int argc, char *const *argv)
{
	bool names_other = false;

	for (int i = 1; i < argc; i++) {
		for (size_t j = SERVICES_WITH_PAGES; j < ARRAY_LENGTH(services); j++) {
			if (strcmp(argv[i], services[j].group->path) == 0)
				return true;
		}
		names_other = names_other || begins_command(program, argv[i]);
	}
	return !names_other;
}

static size_t count_operations(void)
{
	size_t count = 0;

	for (size_t i = 0; i < ARRAY_LENGTH(services); i++) {
		for (size_t j = 0; j < services[i].service->n_groups; j++)
			count += services[i].service->groups[j]->count;
	}
	return count;
}

static int compare_paths(const void *a, const void *b)
{
	return strcmp((*(struct command *const *)a)->path, (*(struct command *const *)b)->path);
}

/*
 * Generates a service's commands into the array 'commands', sorted by name. Returns a pointer past
 * the last new command, or NULL if memory runs out.
 */
static struct command **derive_service(
    const struct derived_service *from, struct command **commands)
{
	const struct api_service *service = from->service;
	size_t count = 0;

	for (size_t i = 0; i < service->n_groups; i++) {
		for (size_t j = 0; j < service->groups[i]->count; j++) {
			commands[count] =
			    derived_command_new(from, &service->groups[i]->operations[j]);
			if (!commands[count++])
				return NULL;
		}
	}
	qsort(commands, count, sizeof(struct command *), compare_paths);
	return commands + count;
}

/*
 * A copy of the program's definition that also contains the generated AWS API commands. Its tables
 * are never freed, because they are needed until the process exits.
 */
static struct program extended;

static const struct program *derive(const struct program *program, size_t n_services)
{
	struct command **commands =
	    calloc(program->n_commands + count_operations() + 1, sizeof(struct command *));
	struct command_group *groups = calloc(program->n_groups + n_services, sizeof(*groups));

	extended = *program;
	extended.commands = (const struct command *const *)commands;
	extended.groups = groups;
	if (!commands || !groups)
		return NULL;
	memcpy(commands, program->commands, program->n_commands * sizeof(struct command *));
	memcpy(groups, program->groups, program->n_groups * sizeof(*groups));
	for (size_t i = 0; i < n_services; i++) {
		struct command *const *end =
		    derive_service(&services[i], commands + extended.n_commands);

		if (!end)
			return NULL;
		extended.n_commands = (size_t)(end - commands);
		groups[extended.n_groups++] = *services[i].group;
	}
	return &extended;
}

const struct program *derive_with_pages(const struct program *program)
{
	return derive(program, SERVICES_WITH_PAGES);
}

const struct program *derive_all(const struct program *program)
{
	return derive(program, ARRAY_LENGTH(services));
}

int program_main_with_derived(const struct program *program, void *app, int argc, char **argv)
{
	const struct program *derived = needs_all_services(program, argc, argv)
					    ? derive_all(program)
					    : derive_with_pages(program);

	return derived ? program_main(derived, app, argc, argv) : error_exit_status(ERR_MEMORY);
}
