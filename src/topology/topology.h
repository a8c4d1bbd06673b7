/*
 * Topology: which clusters and HSMs there are and how they can be reached. The client and the
 * estate look at it, the estate changes it through the store.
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
	uint32_t amount[FAULT_KINDS]; /* see fault.h */
};

struct topology_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1];
	char ip[16];
	int64_t partition;
	bool reachable; /* no fault stands between a client and it */
	bool loses_writes;
	struct hsm_faults faults;
};

struct topology_cluster {
	char cluster_id[RESOURCE_ID_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	enum cluster_state state;
	bool is_dual_stack;
	unsigned char lineage[16];
	char *certificate;         /* the cluster certificate, PEM; NULL before it is initialised */
	struct topology_hsm *hsms; /* those that are ACTIVE, in order of creation */
	size_t n_hsms;
	struct topology_hsm
	    *joining; /* those that have got what they will hold, but do not serve */
	size_t n_joining;
};
void topology_cluster_done(struct topology_cluster *cluster);

/*
 * Finds a cluster by id (when not "") or by the address of one of its HSMs. *found false when there
 * is none. Runs inside a transaction of the store.
 */
MUST_CHECK int topology_find(struct store *store, const char *cluster_id,
    const char *const *addresses, size_t n_addresses, struct topology_cluster *cluster, bool *found,
    struct error *err);

/* address.c */

/* The IPv6 address that goes with an HSM's IPv4 one; "" for what is none. */
void topology_address_v6(const char *ip, char ip_v6[40]);
/* Whether address, in any spelling, leads to the HSM whose IPv4 address is ip. */
bool topology_is_address(const char *ip, bool is_dual_stack, const char *address);
/* Inside a transaction. */
MUST_CHECK int topology_hsm_at(
    struct store *store, const char *address, struct hsm_row *hsm, bool *found, struct error *err);

/* fault.c */

/* Whether a client gets through to such an HSM; whether the HSM also keeps what it is told. */
bool faults_allow_requests(const struct hsm_faults *faults);
bool faults_allow_changes(const struct hsm_faults *faults);
/* Inside a transaction. */
MUST_CHECK int topology_faults(
    struct store *store, const char *hsm_id, struct hsm_faults *faults, struct error *err);
/*
 * Counts a request on each HSM of the cluster that has this fault, and ends those that run out.
 * *is_met: whether there was one. Inside a write transaction.
 */
MUST_CHECK int topology_count_request(struct store *store, const char *cluster_id,
    enum fault_kind kind, bool *is_met, struct error *err);

/*
 * outage.c: whether a cluster was without HSMs for a while. The control plane records it for
 * clients that made no request meanwhile. These run inside a transaction.
 */

/* After the HSM with this partition has become ACTIVE in a cluster that was in use before. */
MUST_CHECK int topology_record_arrival(
    struct store *store, const char *cluster_id, int64_t partition, struct error *err);
/* Whether an HSM that is newer than this partition arrived while no other one could be reached. */
MUST_CHECK int topology_had_outage(struct store *store, const char *cluster_id, int64_t partition,
    bool *had_outage, struct error *err);
/* When the cluster is deleted. */
MUST_CHECK int topology_forget_outages(
    struct store *store, const char *cluster_id, struct error *err);

/*
 * client-use.c: when a client last connected to a cluster. The client records it, and a migration
 * in place reads it.
 */

enum client_sdk { CLIENT_ANY_SDK, CLIENT_SDK3 };

/* Inside a transaction. *at: a time of store_monotonic_now; 0 if none was recorded. */
MUST_CHECK int topology_last_use(struct store *store, const char *cluster_id, enum client_sdk sdk,
    int64_t *at, struct error *err);
/* Inside a transaction: records a use at this moment. */
MUST_CHECK int topology_put_use(
    struct store *store, const char *cluster_id, enum client_sdk sdk, struct error *err);
/* Outside of transactions. It writes once a minute at most. */
MUST_CHECK int topology_record_use(
    struct store *store, const char *cluster_id, enum client_sdk sdk, struct error *err);

#endif
