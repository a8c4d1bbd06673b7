/* Generates the command for an AWS API operation from the operation's model. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_COMMAND_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_COMMAND_H

#include "cli/command.h"
#include "localhsm/api-model.h"

struct member_completion {
	const char *member; /* A parameter name such as "ClusterId", or NULL to end the table. */
	option_complete_fn *complete;
};

/* Describes an AWS service, with the command-line details that its API model doesn't contain. */
struct derived_service {
	const struct api_service *service;
	const struct command_group *group;
	/* The default help text, for API operations that have no description of their own. */
	const char *description;
	const char *region_help;
	/* Tab completion callbacks for parameters. May be NULL. */
	const struct member_completion *completions;
	/*
	 * Only the API operation named here, such as "CreateCluster", may create the estate when
	 * none exists yet. NULL removes this restriction.
	 */
	const char *creates_estate;
	/*
	 * True if the service's API responses have JSON schemas. The --generate-cli-skeleton option
	 * needs a schema to print a sample response.
	 */
	bool declares_answers;
	bool hides_binary_format;
	/*
	 * True if the help lists --max-results and --next-token after the other pagination options.
	 */
	bool groups_paging;
};

/*
 * Creates the command for an API operation. The caller can release it with a single call to free().
 * Returns NULL if memory runs out.
 */
struct command *derived_command_new(
    const struct derived_service *from, const struct api_operation *operation);

#endif
