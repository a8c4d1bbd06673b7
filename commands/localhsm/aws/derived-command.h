/* The command of an operation of AWS, derived from the model. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_COMMAND_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_COMMAND_H

#include "cli/command.h"
#include "localhsm/api-model.h"

struct member_completion {
	const char *member; /* "ClusterId"; NULL ends a table */
	option_complete_fn *complete;
};

/* A service, and what its commands need that the model lacks. */
struct derived_service {
	const struct api_service *service;
	const struct command_group *group;
	const char *description; /* of each operation without help */
	const char *region_help;
	const struct member_completion *completions; /* may be NULL */
	const char *creates_estate; /* the only operation that may; NULL: all may */
	bool declares_answers;      /* --generate-cli-skeleton can print a sample */
	bool hides_binary_format;
	bool groups_paging; /* --max-results and --next-token follow the other paging options */
};

/* One allocation, for free. NULL when memory runs out. */
struct command *derived_command_new(
    const struct derived_service *from, const struct api_operation *operation);

#endif
