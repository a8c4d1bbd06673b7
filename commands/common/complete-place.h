/* Declares tab completion callbacks for Regions, Availability Zones, subnets, and IP addresses. */
#ifndef LOCALHSM_COMMANDS_COMMON_COMPLETE_PLACE_H
#define LOCALHSM_COMMANDS_COMMON_COMPLETE_PLACE_H

#include "cli/command.h"

option_complete_fn complete_regions;
/*
 * These callbacks complete the zones and subnets of the AWS CLI's default Region. They ignore any
 * --region on the command line.
 */
option_complete_fn complete_zones, complete_subnets;
/* Completes the IP addresses of the HSMs in the default Region. */
option_complete_fn complete_addresses;

#endif
