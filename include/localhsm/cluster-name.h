/* The name of a cluster is its tag Name. localhsm's own commands take it in place of the id. */
#ifndef LOCALHSM_CLUSTER_NAME_H
#define LOCALHSM_CLUSTER_NAME_H

#include "localhsm/estate.h"

/* The names that up and apply give. A tag from elsewhere may be any text. */
#define CLUSTER_NAME_MAX 64
bool cluster_name_is_plain(const char *name);

/* "" if there is none. */
const char *cluster_name_in(const struct tag *tags, size_t count);

/* Looks for the cluster that a word means: set word, offer each cluster, and end. */
struct cluster_search {
	const char *word;
	bool is_id;
	size_t count; /* of clusters with that name */
	struct bytes ids;
};
void cluster_search_offer(struct cluster_search *search, const char *id, const char *name);
estate_id_fn cluster_search_add; /* counts and lists a cluster, whatever its name */

struct cluster_choice {
	char id[RESOURCE_ID_MAX + 1];
};

/*
 * If the word is no cluster's id but one cluster's name, points *cluster_id to that cluster's id,
 * which choice then holds. ERR_USAGE, with their ids, if several have the name.
 */
MUST_CHECK int cluster_search_end(struct cluster_search *search, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);

/* Such a search for *cluster_id, unless that is NULL, among the clusters of all regions.
 * A deleted one has no name. ERR_LAB if no cluster has ever had that id. */
MUST_CHECK int estate_resolve_name(struct estate *estate, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);
/* The same, but an unknown word stays as it is, for a caller whose estate is not the user's. */
MUST_CHECK int estate_try_name(struct estate *estate, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);

/* ERR_LAB if a cluster has this name or id. */
MUST_CHECK int estate_check_name_is_free(
    struct estate *estate, const char *name, struct error *err);

/* ERR_LAB, in the words of all of localhsm's own commands. */
int cluster_refuse_unknown(const char *cluster_id, struct error *err);

#endif
