/*
 * Displays a progress line for a slow command. The line appears after one second, and only if
 * standard error is a terminal and the program is in the foreground.
 *
 * Call progress_begin() before the command, and progress_end() after it. Surround any other
 * terminal I/O with progress_pause() and progress_resume().
 */
#ifndef LOCALHSM_CLI_PROGRESS_H
#define LOCALHSM_CLI_PROGRESS_H

#include <stddef.h>

/*
 * Starts the progress line with a message such as "Comparing the clusters", which must be a static
 * ASCII string. Does nothing if 'what' is NULL.
 */
void progress_begin(const char *what);
/* Erases the progress line and stops its timer. It is safe to call this more than once. */
void progress_end(void);
/*
 * Reports that 'done' of 'total' items are complete. Pass 0 for 'total' if there is nothing to
 * count. If 'what' is NULL, the message is unchanged.
 */
void progress_set(const char *what, size_t done, size_t total);

/*
 * Erases the progress line so that the caller can use the terminal. The line reappears one second
 * after the matching call to progress_resume(). Calls may be nested.
 */
void progress_pause(void);
void progress_resume(void);

#endif
