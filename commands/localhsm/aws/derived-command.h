/* The command of an operation of AWS, derived from the model. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_COMMAND_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_DERIVED_COMMAND_H

#include "cli/command.h"
#include "localhsm/api-model.h"

/* A service whose commands are derived, and the texts that its model lacks. */
struct derived_service {
	const struct api_service *service;
	const struct command_group *group;
	const char *description; /* of each command */
	const char *region_help;
};

/* One allocation, for free. NULL when memory runs out. */
struct command *derived_command_new(
    const struct derived_service *from, const struct api_operation *operation);

#endif
