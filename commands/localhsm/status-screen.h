/* Formats the output of 'localhsm status' as text. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_STATUS_SCREEN_H
#define LOCALHSM_COMMANDS_LOCALHSM_STATUS_SCREEN_H

#include <stdbool.h>

struct bytes;
struct share_view;
struct status_view;

/* The number of entries shown for each list, unless --all is specified. */
#define SCREEN_LIST_MAX 3

/*
 * Appends the status text to 'out', without a final newline. If memory runs out, marks 'out' as
 * failed.
 */
void status_screen(struct bytes *out, const struct status_view *view,
    const struct share_view *share, bool shows_all);

#endif
