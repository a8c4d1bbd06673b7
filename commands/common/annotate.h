/* Declares the 'annotate' hook that the programs share. It shows cluster names next to cluster IDs.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_ANNOTATE_H
#define LOCALHSM_COMMANDS_COMMON_ANNOTATE_H

struct bytes;
struct cluster_names;
struct estate;

/*
 * Reads the names of the clusters for display. Names are only a convenience, so the list is left
 * empty or incomplete if 'estate' is NULL or can't be read. The caller must free 'names'.
 */
void annotate_read_names(struct estate *estate, struct cluster_names *names);

/*
 * 'app' must start with a struct host (see ASSERT_HOST_FIRST). Names are added only if the command
 * has opened the estate, because opening it can have side effects.
 */
void annotate_clusters(void *app, const char *text, struct bytes *out);

#endif
