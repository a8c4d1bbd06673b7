/* Declares the handling of 'localhsm up --hsm-type luna'. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_UP_LUNA_H
#define LOCALHSM_COMMANDS_LOCALHSM_UP_LUNA_H

#include "cli/command.h"

#define UP_LUNA_DOMAIN "localhsm"

bool up_is_luna(const struct args *args);
/* Rejects cluster options if the HSM type is "luna", and rejects Luna options otherwise. */
int up_luna_check(const struct args *args, struct error *err);
/* Creates the Luna appliances that 'args' specifies, and describes them in 'reply'. */
MUST_CHECK int up_luna(struct command_context *context, const struct args *args,
    const struct secret *password, const char *region, struct reply *reply, struct error *err);

#endif
