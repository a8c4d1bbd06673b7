/* The command that fixes a difference between two clusters, as it is typed. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_COMPARE_FIX_H
#define LOCALHSM_COMMANDS_LOCALHSM_COMPARE_FIX_H

#include "localhsm/compare.h"

struct bytes;

/*
 * Appends the line for cloudhsm-cli, without the program's name; nothing where no one command fixes
 * it. Passwords are left out, and asked for.
 */
void compare_fix_line(const struct difference *difference, const char *source_id,
    const char *destination_id, struct bytes *line);

#endif
