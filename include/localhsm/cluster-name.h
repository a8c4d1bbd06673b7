/*
 * This header resolves cluster names. A cluster's name is the value of its Name tag, and localhsm's
 * own commands accept it in place of the cluster ID.
 */
#ifndef LOCALHSM_CLUSTER_NAME_H
#define LOCALHSM_CLUSTER_NAME_H

#include "localhsm/estate.h"

/*
 * Maximum length of a name that 'localhsm up' or 'localhsm apply' assigns. A Name tag that was set
 * through the API can be longer.
 */
#define CLUSTER_NAME_MAX 64
/* Returns true if the name has 1 to CLUSTER_NAME_MAX letters, digits, '_', or '-'. */
bool cluster_name_is_plain(const char *name);

/* Returns the value of the Name tag, or "" if there is none. */
const char *cluster_name_in(const struct tag *tags, size_t count);

/*
 * State of a search for a cluster by ID or name. Set 'word' to the user's argument, call
 * cluster_search_offer() for each cluster, and then call cluster_search_end().
 */
struct cluster_search {
	const char *word;
	bool is_id;
	size_t count; /* Number of clusters whose name matches. */
	struct bytes ids;
};
void cluster_search_offer(struct cluster_search *search, const char *id, const char *name);
/* Adds a cluster ID to the matches without checking the cluster's name. */
estate_id_fn cluster_search_add;

struct cluster_choice {
	char id[RESOURCE_ID_MAX + 1];
};

/*
 * Finishes a search. If exactly one cluster matched by name and none by ID, copies its ID to
 * 'choice' and points *cluster_id to the copy. If several clusters have the name, returns ERR_USAGE
 * with a message that lists their IDs.
 */
MUST_CHECK int cluster_search_end(struct cluster_search *search, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);

/*
 * If *cluster_id is a cluster name, replaces it with that cluster's ID, which is stored in
 * 'choice'. Searches all Regions, and does nothing if *cluster_id is NULL. Deleted clusters match
 * only by ID. Returns ERR_LAB if no cluster matches.
 */
MUST_CHECK int estate_resolve_name(struct estate *estate, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);
/* Works like estate_resolve_name(), but leaves *cluster_id unchanged if no cluster matches. */
MUST_CHECK int estate_try_name(struct estate *estate, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);

/* Returns ERR_LAB if a cluster already has 'name' as its name or ID. */
MUST_CHECK int estate_check_name_is_free(
    struct estate *estate, const char *name, struct error *err);

/*
 * Raises the standard ERR_LAB error for an unknown cluster, so that all localhsm commands use the
 * same message.
 */
int cluster_refuse_unknown(const char *cluster_id, struct error *err);

#endif
