/* Copies several strings with one check for failure. */
#ifndef LOCALHSM_BASE_COPY_H
#define LOCALHSM_BASE_COPY_H

#include <stdbool.h>

/* Like strdup, but NULL gives NULL. Sets *failed if memory runs out, and never clears it. */
char *copy_optional_text(const char *text, bool *failed);

#endif
