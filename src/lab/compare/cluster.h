/* A cluster with all its HSMs open, as comparisons and plans look into it. */
#ifndef LOCALHSM_COMPARE_CLUSTER_H
#define LOCALHSM_COMPARE_CLUSTER_H

#include "base/attributes.h"
#include "partition/partition.h"
#include "topology/topology.h"

#include <stdbool.h>
#include <stddef.h>

struct compared_cluster {
	struct topology_cluster cluster;
	struct partition *hsms;  /* as many as the cluster has */
	struct key_counts *keys; /* that each of them holds */
	bool takes_one_hsm;      /* clients use keys that are on one HSM only */
	/* What the commands that have been found bring. */
	struct key_counts new_keys;
	size_t new_users;
};

/*
 * In a transaction. ERR_LAB unless the cluster is ACTIVE and has an HSM: it "cannot be <purpose>".
 * side begins as zeros, and the caller closes it, also on failure.
 */
MUST_CHECK int compare_open_cluster(struct store *store, const char *id, const char *purpose,
    bool in_snapshot, struct compared_cluster *side, struct error *err);
void compare_close_cluster(struct compared_cluster *side);

/* Whether the HSM takes what it is told, and keeps it. */
bool compare_is_sound(const struct topology_hsm *hsm);

#endif
