/* Declares the handling of 'localhsm up --hsm-type luna'. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_UP_LUNA_H
#define LOCALHSM_COMMANDS_LOCALHSM_UP_LUNA_H

#include "cli/command.h"

#define UP_LUNA_DOMAIN "localhsm"

/* Returns true if --hsm-type selects a Luna appliance instead of a cluster. */
bool up_is_luna(const struct args *args);
/*
 * Rejects options that don't apply to the selected HSM type. Some options are only for clusters,
 * and others are only for Luna (CloudHSM Classic) appliances.
 */
int up_luna_check(const struct args *args, struct error *err);
/* Creates the Luna appliances that 'args' specifies, and describes them in 'reply'. */
MUST_CHECK int up_luna(struct command_context *context, const struct args *args,
    const struct secret *password, const char *region, struct reply *reply, struct error *err);

#endif
