/*
 * Reports which clusters and HSMs exist, and which HSMs a client can reach. Both the client and the
 * control plane use this module.
 *
 * The module keeps no state of its own. Functions that have a 'store' parameter must be called
 * inside a transaction, except for topology_record_use(). Results are copies, and aren't updated
 * when the cluster changes.
 */
#ifndef LOCALHSM_TOPOLOGY_TOPOLOGY_H
#define LOCALHSM_TOPOLOGY_TOPOLOGY_H

#include "base/attributes.h"
#include "localhsm/estate.h"
#include "localhsm/fault.h"

struct error;
struct hsm_row;
struct store;

struct hsm_faults {
	bool has[FAULT_KINDS];
	/*
	 * A parameter for each type of injected failure:
	 * - For FAULT_SLOW, the delay in milliseconds. Zero means one second.
	 * - For a failure that affects a number of requests, the number that remain. Zero means no
	 *   limit.
	 */
	uint32_t amount[FAULT_KINDS];
};

struct topology_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1];
	char ip[16];
	int64_t partition;
	bool reachable; /* False if a simulated failure blocks connections */
	bool loses_writes;
	struct hsm_faults faults;
	/* Number of times that the HSM has become reachable again after an 'unreachable' fault. */
	uint64_t n_returns;
};

struct topology_cluster {
	char cluster_id[RESOURCE_ID_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	enum cluster_state state;
	bool is_dual_stack;
	unsigned char lineage[16];
	/* Cluster certificate in PEM format, or NULL if the cluster is not initialized. */
	char *certificate;
	struct topology_hsm *hsms; /* HSMs in the ACTIVE state, in creation order */
	size_t n_hsms;
	/*
	 * New HSMs that have received the cluster's users and keys, but aren't serving requests
	 * yet.
	 */
	struct topology_hsm *joining;
	size_t n_joining;
	/* Number of outages that ended when an unreachable HSM became reachable again. */
	uint64_t n_outages;
};
void topology_cluster_done(struct topology_cluster *cluster);

/*
 * Finds a cluster by ID, or by the address of one of its HSMs if 'cluster_id' is empty. Sets *found
 * to false if there is no match. Call this inside a transaction, and free the result with
 * topology_cluster_done().
 */
MUST_CHECK int topology_find(struct store *store, const char *cluster_id,
    const char *const *addresses, size_t n_addresses, struct topology_cluster *cluster, bool *found,
    struct error *err);

/*
 * Derives an HSM's IPv6 address from its IPv4 address. The result is empty if 'ip' is not a valid
 * IPv4 address.
 */
void topology_address_v6(const char *ip, char ip_v6[40]);
/*
 * Returns true if 'address', in any IPv4 or IPv6 notation, refers to the HSM whose IPv4 address is
 * 'ip'.
 */
bool topology_is_address(const char *ip, bool is_dual_stack, const char *address);
/* Finds the HSM that has an IPv4 or IPv6 address. Call this inside a transaction. */
MUST_CHECK int topology_hsm_at(
    struct store *store, const char *address, struct hsm_row *hsm, bool *found, struct error *err);

/* Returns true if clients can still reach an HSM despite its simulated failures. */
bool faults_allow_requests(const struct hsm_faults *faults);
/* Returns true if an HSM is reachable and stores writes despite its simulated failures. */
bool faults_allow_changes(const struct hsm_faults *faults);
/* Gets the simulated failures that are in effect on an HSM. Call this inside a transaction. */
MUST_CHECK int topology_faults(
    struct store *store, const char *hsm_id, struct hsm_faults *faults, struct error *err);
/*
 * An injected failure can be limited to a number of requests. This function decrements that number
 * for the failure 'kind' on each of the cluster's HSMs, and removes the failure when the number
 * reaches zero. Sets '*is_triggered' to true if any HSM had the failure. Requires a write
 * transaction.
 */
MUST_CHECK int topology_count_request(struct store *store, const char *cluster_id,
    enum fault_kind kind, bool *is_triggered, struct error *err);

/*
 * The following functions track periods in which a cluster had no reachable HSM. The control plane
 * records each outage, so that a client that was idle at the time can detect it later. Call them
 * inside a transaction.
 */

/*
 * Call this when a new HSM becomes ACTIVE in a cluster that was already in use. If none of the
 * other HSMs is reachable, the new HSM has ended a cluster outage, and this function records that
 * outage.
 */
MUST_CHECK int topology_record_arrival(
    struct store *store, const char *cluster_id, int64_t partition, struct error *err);
/*
 * Sets *had_outage to true if the cluster has had an outage since the HSM with this partition ID
 * was created.
 */
MUST_CHECK int topology_had_outage(struct store *store, const char *cluster_id, int64_t partition,
    bool *had_outage, struct error *err);
/*
 * Call this just before an HSM's 'unreachable' fault is removed. It increments the HSM's
 * 'n_returns', and the cluster's 'n_outages' if no other HSM is reachable.
 */
MUST_CHECK int topology_record_return(
    struct store *store, const char *cluster_id, const char *hsm_id, struct error *err);
/* Announces a call to topology_read_returns(), which saves a round trip. */
void topology_expect_returns(struct store *store, const char *cluster_id);
/* Fills in 'n_outages' and each HSM's 'n_returns'. topology_find() calls this function. */
MUST_CHECK int topology_read_returns(
    struct store *store, struct topology_cluster *cluster, struct error *err);
/* Removes the cluster's outage records. Call this when the cluster is deleted. */
MUST_CHECK int topology_forget_outages(
    struct store *store, const char *cluster_id, struct error *err);

/*
 * Selects which last-connection time to read or update: the time for any client, or the time for
 * Client SDK 3 clients only. The control plane checks these times before it changes a cluster's HSM
 * type.
 */

enum client_sdk { CLIENT_ANY_SDK, CLIENT_SDK3 };

/*
 * Sets *at to the time when a client last used the cluster, or to 0 if no client has used
 * it. The time is from store_monotonic_now(). Call this inside a transaction.
 */
MUST_CHECK int topology_last_use(struct store *store, const char *cluster_id, enum client_sdk sdk,
    int64_t *at, struct error *err);
/* Records that a client is using the cluster now. Requires a write transaction. */
MUST_CHECK int topology_put_use(
    struct store *store, const char *cluster_id, enum client_sdk sdk, struct error *err);
/*
 * Records that a client is using the cluster now, but updates the database at most once per minute.
 * Call this outside a transaction.
 */
MUST_CHECK int topology_record_use(
    struct store *store, const char *cluster_id, enum client_sdk sdk, struct error *err);

#endif
