/* What the configuration of a client host says about a cluster of the estate. */
#ifndef LOCALHSM_CLIENT_ENTRY_H
#define LOCALHSM_CLIENT_ENTRY_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

struct config;
struct error;
struct store;

/* All members are false if the configuration does not have the cluster. */
struct client_entry {
	bool is_known;
	bool is_by_address;   /* the entry has no id, so commands cannot name the cluster */
	bool takes_one_hsm;   /* it turns the key availability check off */
	bool has_certificate; /* for mutual TLS */
	size_t index;         /* among the clusters of the configuration */
};

/*
 * Finds the entry that has the cluster's id, or that has no id and an address of one of its HSMs.
 * config may be NULL. Inside a transaction.
 */
MUST_CHECK int client_entry_find(struct store *store, const struct config *config,
    const char *cluster_id, struct client_entry *entry, struct error *err);
/* The same, in a transaction of its own. */
MUST_CHECK int client_entry_read(struct store *store, const struct config *config,
    const char *cluster_id, struct client_entry *entry, struct error *err);

#endif
