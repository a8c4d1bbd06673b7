/*
 * Updates a host's client configuration files when new clusters replace clusters that no longer
 * exist. Call renewal_begin() before you create the clusters, and renewal_finish() afterward.
 *
 * A configuration is stale if all of its clusters are gone and localhsm generated their CA files. A
 * CA file that the user supplied is never stale, and neither is a configuration that refers to it.
 */
#ifndef LOCALHSM_LAB_RENEWAL_H
#define LOCALHSM_LAB_RENEWAL_H

#include "base/attributes.h"

#include <stdbool.h>

struct error;
struct lab;

struct renewal {
	/*
	 * True if only this simulated account uses the host's configuration, so that any unknown
	 * cluster in the configuration must be gone.
	 */
	bool is_own_host;
	/*
	 * True if a snapshot was just loaded, so that a configured ID might now identify a
	 * different cluster.
	 */
	bool is_loaded;
	/*
	 * A bit mask of the libraries and older tools whose configuration is stale, set by
	 * renewal_begin().
	 */
	unsigned stale;
};

/*
 * Removes all clusters from lab->config, in memory only, if that configuration is stale. If
 * lab->config then has no clusters, finds the other stale configurations and renames a stale
 * customerCA.crt. lab->estate may be NULL. Fails with ERR_CONFIG_WRITE if the file can't be
 * renamed.
 */
MUST_CHECK int renewal_begin(const struct lab *lab, struct renewal *renewal, struct error *err);

/*
 * Points each stale configuration at the clusters that are now saved in the cloudhsm-cli
 * configuration. Call this while lab->config still holds the configuration lock. If an update
 * fails, continues with the next configuration and returns the last error.
 */
MUST_CHECK int renewal_finish(
    const struct lab *lab, const struct renewal *renewal, struct error *err);

#endif
