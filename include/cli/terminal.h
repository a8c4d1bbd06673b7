/* The size of the user's terminal. */
#ifndef LOCALHSM_CLI_TERMINAL_H
#define LOCALHSM_CLI_TERMINAL_H

#include <stddef.h>

/* COLUMNS, or else the terminal's own width. 0 if fd is no terminal, or the width is unknown. */
size_t terminal_columns(int fd);

#endif
