/*
 * Updates a host's client configuration files when new clusters replace clusters that no longer
 * exist. Call renewal_begin() before you create the clusters, and renewal_finish() afterward.
 *
 * A configuration is called stale if none of its clusters exist anymore and localhsm generated
 * their CA files. A configuration that refers to a user-supplied CA file is never stale, and
 * neither is that file.
 */
#ifndef LOCALHSM_LAB_RENEWAL_H
#define LOCALHSM_LAB_RENEWAL_H

#include "base/attributes.h"

#include <stdbool.h>

struct error;
struct lab;

struct renewal {
	/*
	 * True if the host's client configuration is used with only this simulated account. A
	 * configured cluster that isn't in the account can then be assumed to no longer exist.
	 */
	bool is_own_host;
	/*
	 * True if a snapshot of the account was just loaded. A cluster ID in the client
	 * configuration might then refer to a different cluster than before.
	 */
	bool is_loaded;
	/*
	 * A bit mask of the client libraries and older tools that are configured only for clusters
	 * that no longer exist. Set by renewal_begin().
	 */
	unsigned stale;
};

/*
 * Prepares to replace stale client configurations, which list only clusters that no longer exist.
 *
 * If lab->config is stale, its clusters are removed in memory. If lab->config is then empty, the
 * function finds the host's other stale configurations, and renames customerCA.crt if that file is
 * stale too. lab->estate may be NULL. Fails with ERR_CONFIG_WRITE if the file can't be renamed.
 */
MUST_CHECK int renewal_begin(const struct lab *lab, struct renewal *renewal, struct error *err);

/*
 * Updates the outdated client configurations that renewal_begin() found, so that they list the same
 * clusters as the saved cloudhsm-cli configuration. Call this while lab->config still holds the
 * configuration lock. If an update fails, the remaining configurations are still updated, and the
 * last error is returned.
 */
MUST_CHECK int renewal_finish(
    const struct lab *lab, const struct renewal *renewal, struct error *err);

#endif
