/*
 * Declares the tab completion callbacks for cloudhsm-cli's options. They offer only values that the
 * command accepts.
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_COMPLETE_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_COMPLETE_H

#include "cli/command.h"

/* Completes the IDs of the configured clusters. */
option_complete_fn complete_cluster_id;
/* Completes the names of the users in the session's cluster. */
option_complete_fn complete_username;
/*
 * Completes key filter conditions, including the labels and references of the keys that the user
 * can see.
 */
option_complete_fn complete_filter;
/* Completes "name=value" for the attributes that can be set when a key is created. */
option_complete_fn complete_attribute;
/* These callbacks complete the --name and --value options of 'key set-attribute'. */
option_complete_fn complete_attribute_name, complete_attribute_value;

#endif
