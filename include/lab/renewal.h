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

#include <stdbool.h>

struct error;
struct lab;

struct renewal {
	/*
	 * True if this host's client configuration is used only for the current simulated account.
	 * In that case, a configured cluster that isn't in the account is assumed to have been
	 * deleted.
	 */
	bool is_own_host;
	/*
	 * True if the simulated account was just restored from a snapshot. A cluster ID in the
	 * client configuration might then refer to a different cluster than before.
	 */
	bool is_loaded;
	/*
	 * Bit mask of the client libraries and Client SDK 3 tools whose configuration files list
	 * only clusters that no longer exist. Set by renewal_begin().
	 */
	unsigned stale;
};

/*
 * Prepares to replace client configurations that list only clusters that no longer exist.
 *
 * If lab->config is such a configuration, this function may empty it, without saving the file. If
 * lab->config then lists no clusters, the function finds the host's other outdated configurations,
 * and records them in 'renewal'. It also renames customerCA.crt if localhsm generated that file and
 * no cluster uses it.
 *
 * lab->estate may be NULL. Fails with ERR_CONFIG_WRITE if customerCA.crt can't be renamed.
 */
MUST_CHECK int renewal_begin(const struct lab *lab, struct renewal *renewal, struct error *err);

/*
 * Updates the outdated client configurations that renewal_begin() found, so that each one refers to
 * a cluster in the saved cloudhsm-cli configuration. Call this while lab->config still holds the
 * configuration lock. If an update fails, the remaining configurations are still updated, and the
 * last error is returned.
 */
MUST_CHECK int renewal_finish(
    const struct lab *lab, const struct renewal *renewal, struct error *err);

#endif
