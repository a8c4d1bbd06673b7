/*
 * One line that tells a person who waits what is being done, and how far it is. It comes after a
 * second, only where standard error is a terminal and this program is in its foreground, and it is
 * wiped before anything else is written there.
 */
#ifndef LOCALHSM_CLI_PROGRESS_H
#define LOCALHSM_CLI_PROGRESS_H

#include <stddef.h>

/* what: static text in ASCII, "Comparing the clusters"; NULL: there is no line. */
void progress_begin(const char *what);
void progress_end(void);
/* done of total, which is 0 where nothing is counted; what NULL: as before. */
void progress_set(const char *what, size_t done, size_t total);

/*
 * Around everything else that is written to the terminal, or read from it. The line comes back when
 * another second has passed.
 */
void progress_pause(void);
void progress_resume(void);

#endif
