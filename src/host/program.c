/* Finds the installation prefix of the running program or library from its path. */
#include "localhsm/host.h"

#include <dlfcn.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

/*
 * Removes the last component of a path. If 'name' isn't NULL, the component is removed only if it
 * equals 'name'. Returns false if nothing was removed.
 */
static bool strip_component(char *path, const char *name)
{
	char *slash = strrchr(path, '/');

	if (!slash || (name && strcmp(slash + 1, name) != 0))
		return false;
	*slash = '\0';
	return true;
}

bool host_program_directory(char directory[PATH_MAX])
{
	ssize_t len = readlink("/proc/self/exe", directory, PATH_MAX - 1);
	const char *executed;

	if (len > 0) {
		directory[len] = '\0';
		return strip_component(directory, NULL);
	}
	/* If /proc isn't mounted, use the executable path from the kernel's auxiliary vector. */
	executed = (const char *)getauxval(AT_EXECFN); /* NOLINT(performance-no-int-to-ptr) */
	return executed && realpath(executed, directory) && strip_component(directory, NULL);
}

/*
 * Returns true if <prefix>/bin/cloudhsm-cli belongs to localhsm instead of AWS's client. The test
 * is whether that path resolves to a file in 'directory', which contains the running program.
 */
static bool has_our_programs(const char *prefix, const char *directory)
{
	char program[PATH_MAX], *path = path_join(prefix, "bin/cloudhsm-cli");
	bool ours = path && realpath(path, program) && strip_component(program, NULL) &&
		    strcmp(program, directory) == 0;

	free(path);
	return ours;
}

char *host_program_prefix(void)
{
	char directory[PATH_MAX];

	if (!host_program_directory(directory))
		return NULL;
	if (CLIENT_PREFIX[0] != '\0')
		return has_our_programs(CLIENT_PREFIX, directory) ? strdup(CLIENT_PREFIX) : NULL;
	if (!strip_component(directory, "bin"))
		return NULL;
	return strdup(directory[0] != '\0' ? directory : "/");
}

/*
 * Truncates a library's path to the directory that contains "lib". If there is no such directory,
 * frees 'path' and returns NULL.
 */
static char *prefix_above_lib(char *path)
{
	while (strip_component(path, NULL)) {
		const char *slash = strrchr(path, '/');

		if (slash && slash != path && strcmp(slash, "/lib") == 0) {
			strip_component(path, NULL);
			return path;
		}
	}
	free(path);
	return NULL;
}

char *host_library_prefix(const void *within)
{
	char linked[PATH_MAX], *path, *lib, *link;
	bool is_linked;
	Dl_info info;

	if (dladdr(within, &info) == 0 || !info.dli_fname)
		return NULL;
	path = realpath(info.dli_fname, NULL);
	if (!path || CLIENT_PREFIX[0] == '\0')
		return path ? prefix_above_lib(path) : NULL;
	lib = path_join(CLIENT_PREFIX, "lib");
	link = lib ? path_join(lib, strrchr(path, '/') + 1) : NULL;
	is_linked = link && realpath(link, linked) && strcmp(linked, path) == 0;
	free(lib);
	free(link);
	free(path);
	return is_linked ? strdup(CLIENT_PREFIX) : NULL;
}
