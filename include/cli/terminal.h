/* Determines the width of the user's terminal. */
#ifndef LOCALHSM_CLI_TERMINAL_H
#define LOCALHSM_CLI_TERMINAL_H

#include <stddef.h>

/*
 * Returns the terminal's width, which the COLUMNS environment variable can override. Returns 0 if
 * 'fd' is not a terminal or the width is unknown.
 */
size_t terminal_columns(int fd);

#endif
