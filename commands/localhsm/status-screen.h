/* The status of an estate as one screen. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_STATUS_SCREEN_H
#define LOCALHSM_COMMANDS_LOCALHSM_STATUS_SCREEN_H

#include <stdbool.h>

struct bytes;
struct share_view;
struct status_view;

/* How many entries of a list the screen shows, unless it shows all. */
#define SCREEN_LIST_MAX 3

/* Appends it for output_end, without a last line break. Without memory, out is marked as failed. */
void status_screen(struct bytes *out, const struct status_view *view,
    const struct share_view *share, bool shows_all);

#endif
