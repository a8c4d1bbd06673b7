/*
 * Keeps a password out of error messages even if the parser doesn't recognize the argument as a
 * password. This can happen if the option name is misspelled, or if a pasted command contains the
 * wrong kind of dash, space, or separator.
 */
#ifndef LOCALHSM_CLI_MISPLACED_H
#define LOCALHSM_CLI_MISPLACED_H

#include <stddef.h>

struct error;
struct parsed;
struct program;
struct words;

/*
 * Looks for a secret, such as a password, in the rejected argument at 'index'. Returns a pointer to
 * where the secret starts, or an empty string if there is none.
 */
const char *misplaced_secret(const struct program *program, const struct words *words,
    const struct parsed *parsed, size_t index);

/*
 * Searches the arguments for secrets that the parser didn't recognize, such as a password after a
 * misspelled option. Redacts these secrets from the message in 'err', and marks their arguments so
 * that they aren't logged.
 */
void misplaced_hide(const struct program *program, const struct words *words,
    const struct parsed *parsed, struct error *err);

#endif
