/* Formats the output of 'localhsm status' as text. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_STATUS_SCREEN_H
#define LOCALHSM_COMMANDS_LOCALHSM_STATUS_SCREEN_H

struct output;
struct share_view;
struct status_view;

/*
 * Writes the status text to 'output', without a final newline. Call output_name_clusters() first.
 * The view's lists of users and keys must be complete.
 */
void status_screen(struct output *output, const struct status_view *view,
    const struct share_view *share, bool shows_all);

#endif
