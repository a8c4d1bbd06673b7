/*
 * Moves the process into a new network namespace. Without CAP_SYS_ADMIN, this also requires a new
 * user namespace.
 */
#include "lab/network-guard.h"

#include "base/bytes.h"
#include "base/error.h"
#include "lab/run.h"
#include "localhsm/share.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static bool is_blocked;

/* The static functions in this file return 0 on success, or an errno value on failure. */

static int write_setting(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC), failure;

	if (fd < 0)
		return errno;
	failure = write(fd, text, strlen(text)) < 0 ? errno : 0;
	close(fd);
	return failure;
}

static int map_to_itself(const char *path, unsigned id)
{
	char line[32];

	(void)snprintf(line, sizeof(line), "%u %u 1", id, id);
	return write_setting(path, line);
}

/*
 * Enters the namespaces as an unprivileged user. Supplementary groups can't be mapped, but the
 * kernel still applies their permissions.
 */
static int enter_as_user(int others)
{
	const uid_t user = geteuid();
	const gid_t group = getegid();
	int failure;

	if (unshare(CLONE_NEWUSER | others) != 0)
		return errno;
	failure = map_to_itself("/proc/self/uid_map", user);
	if (failure == 0)
		failure = write_setting("/proc/self/setgroups", "deny");
	return failure == 0 ? map_to_itself("/proc/self/gid_map", group) : failure;
}

/*
 * Writes an identity mapping for all of our user or group IDs to another process's uid_map or
 * gid_map.
 */
static int map_all(pid_t process, const char *name)
{
	struct bytes map = BYTES_INIT;
	char path[64], line[64], first[16], count[16];
	FILE *own;
	int failure;

	(void)snprintf(path, sizeof(path), "/proc/self/%s", name);
	own = fopen(path, "re");
	if (!own)
		return errno;
	while (fgets(line, sizeof(line), own) && sscanf(line, "%15s %*s %15s", first, count) == 2)
		bytes_append_format(&map, "%s %s %s\n", first, first, count);
	(void)fclose(own);
	(void)snprintf(path, sizeof(path), "/proc/%ld/%s", (long)process, name);
	failure = bytes_failed(&map) ? ENOMEM : write_setting(path, bytes_text(&map));
	bytes_done(&map);
	return failure;
}

/*
 * Runs in a helper process. Waits until the parent closes the pipe, and then writes the parent's ID
 * mappings.
 */
static int map_parent(const int gate[2])
{
	char nothing;
	int failure;

	close(gate[1]);
	(void)!read(gate[0], &nothing, 1);
	failure = map_all(getppid(), "uid_map");
	return failure == 0 ? map_all(getppid(), "gid_map") : failure;
}

/*
 * Waits for a child process, and returns its exit status as an errno value. 'pid' is the return
 * value of fork(), and may be -1.
 */
static int failure_of_child(pid_t pid)
{
	int status;

	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		return errno;
	return WIFEXITED(status) ? WEXITSTATUS(status) : EPERM;
}

/*
 * Enters the namespaces as root without CAP_SYS_ADMIN, as in a container. Root keeps its access to
 * other users' files only if all IDs are mapped. Only a process outside the namespace can write
 * such a mapping, so we fork a helper.
 */
static int enter_as_root(int others)
{
	int gate[2], failure, mapping;
	pid_t helper;

	if (pipe2(gate, O_CLOEXEC) != 0)
		return errno;
	helper = fork();
	if (helper == 0)
		_exit(map_parent(gate));
	failure = helper < 0 || unshare(CLONE_NEWUSER | others) != 0 ? errno : 0;
	close(gate[0]);
	close(gate[1]);
	mapping = failure_of_child(helper);
	return failure != 0 ? failure : mapping;
}

int user_namespace_enter(int others)
{
	return geteuid() == 0 ? enter_as_root(others) : enter_as_user(others);
}

static int enable_loopback(void)
{
	struct ifreq request = {.ifr_name = "lo", .ifr_flags = IFF_UP};
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), failure;

	if (fd < 0)
		return errno;
	failure = ioctl(fd, SIOCSIFFLAGS, &request) != 0 ? errno : 0;
	close(fd);
	return failure;
}

static int enter(void)
{
	int failure = unshare(CLONE_NEWNET) != 0 ? errno : 0;

	if (failure != 0)
		failure = user_namespace_enter(CLONE_NEWNET);
	return failure == 0 ? enable_loopback() : failure;
}

/*
 * Tests the setup in a child process first. Entering a namespace can't be undone, and AppArmor may
 * allow unshare() but deny the later steps.
 */
int network_probe(void)
{
	const pid_t pid = fork();

	if (pid == 0)
		_exit(enter());
	return failure_of_child(pid);
}

int network_guard(
    enum network_policy policy, network_warn_fn *warn, void *context, struct error *err)
{
	const int denial = policy == NETWORK_KEPT ? 0 : network_probe();
	char warning[ERROR_TEXT_MAX], path[PATH_MAX];

	if (policy != NETWORK_KEPT && denial == 0) {
		const int failure = enter();

		is_blocked = failure == 0;
		if (is_blocked)
			return 0;
		return error_raisef(err, ERR_RUN,
		    "Cannot create a network namespace: %s. Try again%s", strerror(failure),
		    policy == NETWORK_OPTIONAL
			? ". To run the command without network isolation, use --network"
			: "");
	}
	if (policy == NETWORK_QUIET)
		return 0;
	if (denial != 0 && network_find_aws_file(path))
		return error_raisef(err, ERR_RUN,
		    "The command wasn't started, because this system doesn't allow network "
		    "namespaces (%s), so the command could reach your AWS account by using %s. "
		    "Allow network namespaces, or add --network to accept the "
		    "risk. " NETWORK_REMEDY,
		    strerror(denial), path);
	if (denial != 0) {
		(void)snprintf(warning, sizeof(warning),
		    "The command can reach the network, because this system doesn't allow network "
		    "namespaces (%s). The command doesn't receive your AWS "
		    "credentials. " NETWORK_REMEDY ". To suppress this warning, use --network",
		    strerror(denial));
		warn(context, warning);
	}
	if (run_has_real_sdk())
		warn(context, "AWS's own CloudHSM client is installed in /opt/cloudhsm. If the "
			      "command uses the programs or libraries in that directory, it could "
			      "change your real clusters");
	return 0;
}

bool network_is_blocked(void)
{
	return is_blocked;
}

int network_check_estate(const char *home, struct error *err)
{
	struct share_view view;
	int rc = share_describe(home, &view, err);

	if (rc != 0 || !view.uses_tcp)
		return rc;
	return error_raisef(err, ERR_RUN,
	    "The command can't connect to the database server %s, because 'localhsm run' blocks "
	    "network access. Your estate is stored on that server. To allow network access, add "
	    "--network. To use a temporary copy of the estate instead, add --strict or --lag",
	    view.server);
}
