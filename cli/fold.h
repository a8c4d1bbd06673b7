/* Fits messages to the terminal, and keeps the commands in them fit for copying. */
#ifndef LOCALHSM_CLI_FOLD_H
#define LOCALHSM_CLI_FOLD_H

#include <stddef.h>

struct bytes;

/*
 * Appends text, and breaks its long lines between words. Text in single quotes stays on one line if
 * a line can hold it. A longer command goes on after a backslash.
 */
void fold_append(struct bytes *out, const char *text, size_t columns);
/* Folds message if standard error is a terminal whose width is known. */
void fold_message(struct bytes *message);

#endif
