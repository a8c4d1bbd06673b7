/* Declares functions that look up a cluster's entry in a client configuration file. */
#ifndef LOCALHSM_CLIENT_ENTRY_H
#define LOCALHSM_CLIENT_ENTRY_H

#include "base/attributes.h"

#include <stddef.h>

struct config;
struct error;
struct store;

/*
 * Describes a cluster's entry in a client configuration file. If the file has no entry for the
 * cluster, all flags are false.
 */
struct client_entry {
	bool is_known;
	/*
	 * True if the configuration file identifies the cluster only by IP address. The
	 * --cluster-id option can't select such a cluster.
	 */
	bool is_by_address;
	/*
	 * True if the key availability check is disabled for the cluster, so that a key can be used
	 * even if only one HSM has it.
	 */
	bool takes_one_hsm;
	bool has_certificate; /* True if a client certificate for mutual TLS is configured. */
	size_t index;         /* Position in the configuration's list of clusters. */
};

/*
 * Finds a cluster's entry in the client configuration. An entry matches if it has the cluster's ID.
 * An entry without an ID matches if it has the IP address of one of the cluster's HSMs. 'config'
 * can be NULL. Must be called inside a transaction.
 */
MUST_CHECK int client_entry_find(struct store *store, const struct config *config,
    const char *cluster_id, struct client_entry *entry, struct error *err);
/* Works like client_entry_find(), but opens its own transaction. */
MUST_CHECK int client_entry_read(struct store *store, const struct config *config,
    const char *cluster_id, struct client_entry *entry, struct error *err);

#endif
