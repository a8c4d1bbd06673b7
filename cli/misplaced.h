/*
 * Keeps passwords out of error messages when the parser fails to recognize them. That happens if
 * the option name is misspelled, or if the command was pasted with the wrong kind of dash, space,
 * or separator.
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
 * Redacts misplaced secrets from the message in 'err', and marks the arguments that contain them so
 * that they aren't logged.
 */
void misplaced_hide(const struct program *program, const struct words *words,
    const struct parsed *parsed, struct error *err);

#endif
