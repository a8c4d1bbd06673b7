/*
 * Wraps messages to the terminal's width. Shell commands within a message are wrapped in such a way
 * that the user can still copy and run them.
 */
#ifndef LOCALHSM_CLI_FOLD_H
#define LOCALHSM_CLI_FOLD_H

#include <stddef.h>

struct bytes;

/*
 * Appends 'text' to 'out', wrapping long lines between words. Text in single quotes is kept on one
 * line if it fits. A quoted command that doesn't fit is continued with a backslash.
 */
void fold_append(struct bytes *out, const char *text, size_t columns);
/* Wraps 'message' in place if standard error is a terminal whose width is known. */
void fold_message(struct bytes *message);

#endif
