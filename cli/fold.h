/* Wraps messages to the terminal's width. */
#ifndef LOCALHSM_CLI_FOLD_H
#define LOCALHSM_CLI_FOLD_H

struct bytes;

/* Wraps 'message' in place if standard error is a terminal whose width is known. */
void fold_message(struct bytes *message);

#endif
