/*
 * Declares functions that find a cluster by name. A cluster's name is the value of its Name tag.
 * localhsm's own commands accept the name in place of the cluster ID.
 */
#ifndef LOCALHSM_CLUSTER_NAME_H
#define LOCALHSM_CLUSTER_NAME_H

#include "localhsm/estate.h"

/*
 * Maximum length of a cluster name that is set with 'localhsm up' or 'localhsm apply'. A Name tag
 * that is set through the AWS API can be longer.
 */
#define CLUSTER_NAME_MAX 64
/* Returns true if the name has 1 to CLUSTER_NAME_MAX letters, digits, '_', or '-'. */
bool cluster_name_is_plain(const char *name);

/* Returns the value of the Name tag, or "" if there is none. */
const char *cluster_name_in(const struct tag *tags, size_t count);

/* A list of clusters with their names. Initialize it to zero, and free it with
 * cluster_names_done(). */
struct cluster_names {
	struct named_cluster {
		char id[RESOURCE_ID_MAX + 1];
		char *name; /* Empty if the cluster has no name. Escape it in any output. */
		bool is_deleted;
	} *at;
	size_t count;
};
void cluster_names_done(struct cluster_names *names);
/* Adds the clusters of all Regions, including deleted clusters. Opens its own transaction. */
MUST_CHECK int cluster_names_read(
    struct store *store, struct cluster_names *names, struct error *err);
/* Adds one cluster, such as a cluster from an inventory. Returns false if memory runs out. */
bool cluster_names_add(struct cluster_names *names, const char *id, const char *name);
/* Returns the cluster's name, or "" if the cluster has no name or isn't in the list. */
const char *cluster_names_find(const struct cluster_names *names, const char *id);

/*
 * Appends 'text' to 'out', and adds the name after the first mention of each named cluster, as in
 * "cluster-dc7zj7w6ttu (blue)". An ID is left alone if it already has its name, or if it is part of
 * a command, a path, an ARN, or a key's label. 'names' may be NULL.
 */
void cluster_names_annotate(const struct cluster_names *names, const char *text, struct bytes *out);
/*
 * Like cluster_names_annotate(), but passes the result to 'put' piece by piece, so that the caller
 * can escape the names. A piece isn't NUL-terminated.
 */
typedef void cluster_piece_fn(void *to, const char *piece, size_t len, bool is_name);
void cluster_names_split(
    const struct cluster_names *names, const char *text, cluster_piece_fn *put, void *to);
/* Returns true if annotating could change 'text'. If it can't, there is no need to read the names.
 */
bool cluster_id_is_mentioned(const char *text);

/*
 * If 'word' is the name of a cluster, sets the hint of 'err' to that cluster's ID and returns true.
 * This function is for programs that imitate AWS's, and therefore accept only IDs.
 */
bool cluster_advise_id(struct store *store, const char *word, struct error *err);
/* Like cluster_advise_id(), but also replaces a message which claims that there is no such cluster.
 */
void cluster_explain_name(struct store *store, const char *word, struct error *err);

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
/* Adds a cluster ID to the matches of a struct cluster_search, regardless of the cluster's name. */
estate_id_fn cluster_search_add;

struct cluster_choice {
	char id[RESOURCE_ID_MAX + 1];
};

/*
 * Finishes a search for a cluster. If the search term is the name of exactly one cluster, stores
 * that cluster's ID in 'choice' and points *cluster_id to it. If several clusters have the name,
 * returns ERR_USAGE with a message that lists their IDs. Names are ignored if the search term is
 * also a cluster ID.
 */
MUST_CHECK int cluster_search_end(struct cluster_search *search, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);

/*
 * If *cluster_id is a cluster name, replaces it with that cluster's ID. 'choice' provides the
 * storage for the ID. All Regions are searched, but deleted clusters can't be found by name. Does
 * nothing if *cluster_id is NULL. Returns ERR_LAB if no cluster has the given name or ID.
 */
MUST_CHECK int estate_resolve_name(struct estate *estate, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);
/* Works like estate_resolve_name(), but tries the deleted clusters if no other has the name. */
MUST_CHECK int estate_resolve_past_name(struct estate *estate, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);
/* Works like estate_resolve_name(), but leaves *cluster_id unchanged if no cluster matches. */
MUST_CHECK int estate_try_name(struct estate *estate, struct cluster_choice *choice,
    const char **cluster_id, struct error *err);

/*
 * Checks that 'name' is available for a new cluster. Returns ERR_LAB if it is the name or ID of an
 * existing cluster.
 */
MUST_CHECK int estate_check_name_is_free(
    struct estate *estate, const char *name, struct error *err);

/*
 * Sets 'err' to ERR_LAB with a message that the cluster doesn't exist, and returns the error code.
 * All localhsm commands call this function so that they use the same message.
 */
int cluster_refuse_unknown(const char *cluster_id, struct error *err);

#endif
