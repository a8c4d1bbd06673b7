/* Blocks network access for this process and its children. */
#ifndef LOCALHSM_LAB_NETWORK_GUARD_H
#define LOCALHSM_LAB_NETWORK_GUARD_H

#include "base/attributes.h"

#include <limits.h>

struct error;

#define NETWORK_REMEDY                                                                             \
	"On Ubuntu 24.04 or later, you can allow the namespaces with 'sudo sysctl -w "             \
	"kernel.apparmor_restrict_unprivileged_userns=0'"

enum network_policy {
	NETWORK_KEPT, /* The user specified --network, so the network stays available. */
	/*
	 * Block network access, or refuse to start if that is impossible and the command could use
	 * the user's AWS account. Error messages suggest --network.
	 */
	NETWORK_OPTIONAL,
	/*
	 * Block network access, and never warn or refuse. Use this if only localhsm's own programs
	 * will run, or if the user has already been warned.
	 */
	NETWORK_QUIET,
};

typedef void network_warn_fn(void *context, const char *text);

/*
 * Enters a new user namespace in which the process keeps its IDs, together with the namespaces that
 * the CLONE_ flags in 'others' select. Returns 0 or an errno value. The process must be
 * single-threaded, and a failure can't be undone.
 */
int user_namespace_enter(int others);
/* Returns 0 if network_guard() could block the network, or else an errno value. */
int network_probe(void);
/*
 * Looks for a file with which a command that has network access could use the user's AWS account:
 * AWS's own cloudhsm-cli, or the user's AWS credentials or configuration. If there is one, stores
 * its path and returns true.
 */
bool network_find_aws_file(char path[PATH_MAX]);
/*
 * Blocks network access by moving the process into a network namespace that has only a loopback
 * interface. The process must be single-threaded.
 *
 * If 'policy' is NETWORK_KEPT or the system doesn't allow namespaces, the network stays available,
 * and the function may call 'warn' to explain the risk. Fails with ERR_RUN if the namespace was
 * only partly set up, or if NETWORK_OPTIONAL can't block the network and network_find_aws_file()
 * finds a file.
 */
MUST_CHECK int network_guard(
    enum network_policy policy, network_warn_fn *warn, void *context, struct error *err);
/* Returns true if network_guard() has moved this process into a namespace. */
bool network_is_blocked(void);
/* Fails with ERR_RUN if the estate in 'home' uses a database that requires network access. */
MUST_CHECK int network_check_estate(const char *home, struct error *err);

#endif
