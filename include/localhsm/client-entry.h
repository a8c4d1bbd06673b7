/* This header looks up a cluster's entry in a client configuration file. */
#ifndef LOCALHSM_CLIENT_ENTRY_H
#define LOCALHSM_CLIENT_ENTRY_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

struct config;
struct error;
struct store;

/* A cluster's entry in a configuration. All flags are false if there is no entry. */
struct client_entry {
	bool is_known;
	bool is_by_address;   /* The entry has no cluster ID, so --cluster-id can't select it. */
	bool takes_one_hsm;   /* The entry disables the key availability check. */
	bool has_certificate; /* The entry has a client certificate for mutual TLS. */
	size_t index;         /* Position in the configuration's list of clusters. */
};

/*
 * Finds a cluster's entry by its cluster ID. An entry without an ID matches if it has the address
 * of one of the cluster's HSMs. 'config' can be NULL. Must be called inside a transaction.
 */
MUST_CHECK int client_entry_find(struct store *store, const struct config *config,
    const char *cluster_id, struct client_entry *entry, struct error *err);
/* Works like client_entry_find(), but opens its own transaction. */
MUST_CHECK int client_entry_read(struct store *store, const struct config *config,
    const char *cluster_id, struct client_entry *entry, struct error *err);

#endif
