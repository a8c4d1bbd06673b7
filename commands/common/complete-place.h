/* Completions that say where something is: regions, and what the chosen one has. */
#ifndef LOCALHSM_COMMANDS_COMMON_COMPLETE_PLACE_H
#define LOCALHSM_COMMANDS_COMMON_COMPLETE_PLACE_H

#include "cli/command.h"

option_complete_fn complete_regions;
/* Of the region that AWS CLI would choose: completion does not see the line's own --region. */
option_complete_fn complete_zones, complete_subnets;
/* Addresses of its HSMs. */
option_complete_fn complete_addresses;

#endif
