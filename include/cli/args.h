/*
 * The parsed words of one command. Options are indexed by an enum of the command's file, in the order
 * of its option table.
 */
#ifndef LOCALHSM_CLI_ARGS_H
#define LOCALHSM_CLI_ARGS_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct args;
struct error;
struct secret;

bool args_has(const struct args *args, unsigned option);
/* Whether the option is given, and stands after the last word of the command's path. */
bool args_follows_path(const struct args *args, unsigned option);
/* NULL when not given. Borrowed, as all below. */
const char *args_text(const struct args *args, unsigned option);
/*
 * Returns the default of an option that the command has, as the help shows it, or NULL. For
 * --output, the format that args_take_output_variable() found takes precedence.
 */
const char *args_default(const struct args *args, unsigned option);
/*
 * Reads the default of --output from LOCALHSM_OUTPUT. Also removes the variable from the
 * environment, because the scripts that this process starts expect the usual formats. Call this
 * before program_main(). Commands that imitate the AWS CLI ignore the variable.
 */
void args_take_output_variable(void);
/* Returns ERR_USAGE if the command would use LOCALHSM_OUTPUT, and its value is invalid. */
MUST_CHECK int args_check_output_variable(const struct args *args, struct error *err);
/* otherwise when not given. */
uint64_t args_number(const struct args *args, unsigned option, uint64_t otherwise);
/* The index into choices, or -1 when not given. */
int args_choice(const struct args *args, unsigned option);
/* The words of a list; NULL and *count 0 when not given. */
const char *const *args_list(const struct args *args, unsigned option, size_t *count);
/* NULL when not given. */
const struct secret *args_secret(const struct args *args, unsigned option);
/* Each value of an OPTION_REPEATS, in the order given; NULL after the last. */
const struct secret *args_secret_at(const struct args *args, unsigned option, size_t index);
/* The option of that name ("cluster-id"); one that is never given if the command has none. */
unsigned args_option(const struct args *args, const char *name);
/* The option's value by its name, for hooks that serve many commands: "cluster-id". NULL if none. */
const char *args_text_by_name(const struct args *args, const char *name);
/* Whether an option is given, by its name; one of the shell's own too: "no-paginate". */
bool args_has_by_name(const struct args *args, const char *name);
/* The path of the command: "key list". */
const char *args_path(const struct args *args);
/* The data member of the command's own entry. */
const void *args_data(const struct args *args);

#endif
