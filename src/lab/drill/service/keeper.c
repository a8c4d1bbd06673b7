/*
 * Starts and stops the service. A keeper process adopts all of the service's descendants, and exits
 * when they are gone. A daemon therefore looks the same as a service that stays in the foreground.
 */
#include "lab/drill/service/private.h"

#include "lab/child.h"
#include "lab/drill/isolation.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* After SIGTERM, the service has this long to remove files such as its PID file and sockets. */
#define GRACE_MS 3000

void keeper_await_child(int64_t milliseconds)
{
	const struct timespec limit = {milliseconds / 1000, milliseconds % 1000 * 1000000};
	sigset_t set;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGCHLD);
	(void)sigtimedwait(&set, NULL, &limit);
}

[[noreturn]] static void execute(const struct drill_request *request)
{
	char **argv = calloc(request->argc + 1, sizeof(*argv));
	int failure;

	if (argv && process_detach(open("/dev/null", O_RDONLY | O_CLOEXEC), STDOUT_FILENO)) {
		memcpy((void *)argv, (const void *)request->argv, request->argc * sizeof(*argv));
		execvp(request->argv[0], argv);
	}
	failure = errno;
	(void)dprintf(STDERR_FILENO, "Cannot run '%s': %s\n", request->argv[0], strerror(failure));
	_exit(failure == ENOENT ? STATUS_NOT_FOUND : STATUS_NOT_EXECUTABLE);
}

/*
 * Waits until the service fails, all of its processes have ended, or the supervisor sends SIGTERM.
 * If the first process exits with status 0 and leaves others behind, it has become a daemon.
 * The result is then the status of the process that ends last.
 */
static int await_end(pid_t service)
{
	sigset_t set;
	int status = 0;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGCHLD);
	(void)sigaddset(&set, SIGTERM);
	for (;;) {
		const pid_t ended = waitpid(-1, &status, WNOHANG);

		if (ended < 0 || (ended == service && status != 0))
			return process_shell_status(status);
		if (ended == 0 && sigwaitinfo(&set, NULL) == SIGTERM)
			return 0;
	}
}

static void end_descendants(void)
{
	const int64_t deadline = drill_monotonic_ms() + GRACE_MS;

	descendants_signal(SIGTERM);
	for (pid_t ended; (ended = waitpid(-1, NULL, WNOHANG)) >= 0;) {
		const int64_t left = deadline - drill_monotonic_ms();

		if (left <= 0)
			break;
		if (ended == 0)
			keeper_await_child(left);
	}
	descendants_kill();
}

[[noreturn]] static void keep(const struct drill_request *request)
{
	const pid_t service = prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 ? fork() : -1;
	int status = STATUS_RUN_FAILED;

	if (service == 0)
		execute(request);
	if (service > 0)
		status = await_end(service);
	end_descendants();
	_exit(status);
}

void keeper_start(struct supervisor *supervisor)
{
	const pid_t keeper = fork();

	if (keeper == 0)
		keep(supervisor->request);
	if (keeper < 0)
		error_raisef(
		    &supervisor->failure, ERR_RUN, "Cannot start the service: %s", strerror(errno));
	supervisor->keeper = keeper > 0 ? keeper : 0;
	supervisor->started = drill_monotonic_ms();
}

bool keeper_has_exited(struct supervisor *supervisor)
{
	struct scenario_facts *facts = &supervisor->trial.scenario.facts;
	int status = 0;

	if (supervisor->keeper != 0 && waitpid(supervisor->keeper, &status, WNOHANG) != 0) {
		supervisor->keeper = 0;
		facts->exit_status = process_shell_status(status);
		facts->n_exits++;
	}
	return supervisor->keeper == 0;
}

void keeper_stop(struct supervisor *supervisor)
{
	if (keeper_has_exited(supervisor))
		return;
	(void)kill(supervisor->keeper, SIGTERM);
	(void)waitpid(supervisor->keeper, NULL, 0);
	supervisor->keeper = 0;
}
