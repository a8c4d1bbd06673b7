/*
 * Changes this process's environment, which child processes inherit. Each function can fail with
 * ERR_MEMORY.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_ENVIRONMENT_H
#define LOCALHSM_COMMANDS_LOCALHSM_ENVIRONMENT_H

#include "base/attributes.h"
#include "lab/run.h"

#include <limits.h>
#include <stddef.h>

struct aws_settings;
struct command_context;
struct error;
struct scratch;

MUST_CHECK int environment_set(const char *name, const char *value, struct error *err);
/* Removes the variables whose names match one of the shell patterns. */
MUST_CHECK int environment_remove(const char *const *patterns, size_t count, struct error *err);
/*
 * Reads the Region and output format from the user's AWS CLI settings, and unsets an empty Region
 * variable. Invalid settings cause only a warning, because the user's commands may not need them.
 */
MUST_CHECK int environment_read_aws_settings(
    struct command_context *context, struct aws_settings *settings, struct error *err);
/* Finds the directory of the running executable. Fails with ERR_RUN. */
MUST_CHECK int environment_find_programs(char directory[PATH_MAX], struct error *err);
/*
 * Calls run_put_programs_first() with the directory of the running executable, so that localhsm's
 * programs come first on PATH.
 */
MUST_CHECK int environment_put_programs_first(const struct scratch *scratch, struct error *err);

extern const struct run_variables environment_variables;

#endif
