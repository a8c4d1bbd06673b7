/* Lets other commands, such as 'localhsm serve', run 'localhsm apply' as their first step. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_APPLY_H
#define LOCALHSM_COMMANDS_LOCALHSM_APPLY_H

#include "base/attributes.h"

struct command_context;
struct error;
struct lab_plan;
struct lab_report;
struct reply;

/*
 * Creates the resources that a 'localhsm apply' file declares. The estate is created first if it
 * doesn't exist. The estate and the client configuration are left open. If 'reply' is NULL, no
 * results or hints are printed.
 */
MUST_CHECK int apply_file(
    struct command_context *context, const char *path, struct reply *reply, struct error *err);

/* Warns about each field of the estate file that is valid but is probably a mistake. */
void apply_print_warnings(struct command_context *context, const struct lab_plan *plan);
/* Warns about each problem that remains after a successful lab_apply(). */
void apply_print_problems(struct command_context *context, const struct lab_report *report);

#endif
