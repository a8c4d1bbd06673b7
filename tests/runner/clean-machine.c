/*
 * Builds a 'localhsm' for the tests that overlooks AWS's client and the user's AWS configuration.
 * supervise.py uses it on a machine that has those files, where 'run' and the drill would otherwise
 * refuse to start without a network namespace. The tests don't use those files, because they have
 * their own home directory, dummy credentials, and their own PATH.
 */
#include "lab/network-guard.h"
#include "lab/run.h"

typeof(run_has_real_sdk) has_no_sdk __asm__("__wrap_run_has_real_sdk");
typeof(network_find_aws_file) find_no_file __asm__("__wrap_network_find_aws_file");

bool has_no_sdk(void)
{
	return false;
}

bool find_no_file(char path[PATH_MAX])
{
	path[0] = '\0';
	return false;
}
