/*
 * Keeps misplaced passwords out of error messages. The parser doesn't recognize a password as a
 * secret if its option is misspelled, or was pasted with the wrong kind of dash, space, or
 * separator.
 */
#ifndef LOCALHSM_CLI_MISPLACED_H
#define LOCALHSM_CLI_MISPLACED_H

#include <stddef.h>

struct error;
struct parsed;
struct program;
struct words;

/*
 * Returns the suffix of the rejected argument at 'index' that may be a secret. Returns an empty
 * string if no part of the argument looks like a secret.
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
