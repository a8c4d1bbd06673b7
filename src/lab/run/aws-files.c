/* Finds the files with which a command that has network access could use the user's AWS account. */
#include "lab/network-guard.h"

#include "base/files.h"
#include "lab/run.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool run_has_real_sdk(void)
{
	char client[PATH_MAX], *sibling;
	bool is_real;

	if (!realpath(SDK_CLIENT, client))
		return false;
	*strrchr(client, '/') = '\0';
	sibling = path_join(client, "localhsm");
	is_real = !sibling || !file_exists(sibling);
	free(sibling);
	return is_real;
}

static bool find_in_home(const char *home, char path[PATH_MAX])
{
	static const char *const names[] = {"credentials", "config"};

	for (size_t i = 0; home && home[0] != '\0' && i < ARRAY_LENGTH(names); i++) {
		if (snprintf(path, PATH_MAX, "%s/.aws/%s", home, names[i]) < PATH_MAX &&
		    file_exists(path))
			return true;
	}
	return false;
}

bool network_find_aws_file(char path[PATH_MAX])
{
	const struct passwd *account;

	(void)snprintf(path, PATH_MAX, "%s", SDK_CLIENT);
	if (run_has_real_sdk() || find_in_home(getenv("HOME"), path))
		return true;
	/* AWS clients use the account's home directory if HOME is unset, as after 'env -i'. */
	account = getpwuid(geteuid());
	return account && find_in_home(account->pw_dir, path);
}
