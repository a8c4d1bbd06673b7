/*
 * Updates a host's client configuration files when new clusters replace clusters that no longer
 * exist. Call renewal_begin() before you create the clusters, and renewal_finish() afterward.
 *
 * Only stale configurations are updated. A configuration is stale if none of its clusters exist
 * anymore, and if localhsm generated all of its CA certificate files. CA files that the user
 * supplied are never replaced.
 */
#ifndef LOCALHSM_LAB_RENEWAL_H
#define LOCALHSM_LAB_RENEWAL_H

#include "base/attributes.h"

struct error;
struct lab;

struct renewal {
	/*
	 * True if this host's client configuration belongs to a single estate. If the configuration
	 * lists a cluster that the estate doesn't have, localhsm then assumes that the cluster was
	 * deleted.
	 */
	bool is_own_host;
	/*
	 * True if the estate was just restored from a snapshot. A cluster ID in the client
	 * configuration might then refer to a different cluster than before.
	 */
	bool is_loaded;
	/*
	 * Bit mask of the client libraries and Client SDK 3 tools whose configuration files list
	 * only clusters that no longer exist. Set by renewal_begin().
	 */
	unsigned stale;
};

/*
 * Prepares to replace stale client configurations. A configuration is stale if none of its clusters
 * exist anymore.
 *
 * If lab->config is stale, this function may clear it in memory. If lab->config is then empty, the
 * function does two more things:
 * - It records the host's other stale configurations in 'renewal'.
 * - It renames customerCA.crt, if localhsm generated that file and no cluster uses it.
 *
 * lab->estate may be NULL. Returns ERR_CONFIG_WRITE if customerCA.crt can't be renamed.
 */
MUST_CHECK int renewal_begin(const struct lab *lab, struct renewal *renewal, struct error *err);

/*
 * Records that 'cluster_id' now identifies another cluster, so that renewal_finish() also updates
 * the other client configurations that list it.
 */
void renewal_add_cluster(const struct lab *lab, struct renewal *renewal, const char *cluster_id);

/*
 * Records the client configurations that list no cluster yet, so that renewal_finish() fills them
 * in. Returns true if there are any.
 */
bool renewal_add_unconfigured(const struct lab *lab, struct renewal *renewal);

/*
 * Updates the client configurations in which renewal_begin() found only deleted clusters. The
 * replacement clusters are copied from cloudhsm-cli's configuration file. Call this while
 * lab->config still holds the configuration lock. If an update fails, the function continues with
 * the other configurations, and returns the last error.
 */
MUST_CHECK int renewal_finish(
    const struct lab *lab, const struct renewal *renewal, struct error *err);

#endif
