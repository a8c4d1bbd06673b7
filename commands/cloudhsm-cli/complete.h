/* Completion functions for the options of cloudhsm-cli. They offer only values that are accepted.
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_COMPLETE_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_COMPLETE_H

#include "cli/command.h"

/* The IDs of the configured clusters. */
option_complete_fn complete_cluster_id;
/* The users of the session's cluster. */
option_complete_fn complete_username;
/* Filter conditions and their values, including the labels and references of visible keys. */
option_complete_fn complete_filter;
/* "name=value" for each attribute that the new key can be created with. */
option_complete_fn complete_attribute;
/* The --name and --value options of key set-attribute. */
option_complete_fn complete_attribute_name, complete_attribute_value;

#endif
