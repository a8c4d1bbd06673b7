/*
 * Runs a child process and forwards signals to it. The child stays in our process group, so it can
 * use the terminal and receives terminal signals directly. We forward only the signals that the
 * child hasn't already received.
 */
#include "lab/child.h"

#include "base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define STATUS_SIGNALED 128

/* We handle SIGCHLD ourselves, and forward the other signals to the child. */
static const int blocked_signals[] = {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2,
    SIGALRM, SIGWINCH, SIGTSTP, SIGTTIN, SIGTTOU, SIGCONT};

static sigset_t blocked_signal_set(void)
{
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_LENGTH(blocked_signals); i++)
		sigaddset(&set, blocked_signals[i]);
	return set;
}

static void set_action(int number, void (*handler)(int))
{
	const struct sigaction action = {.sa_handler = handler};

	(void)sigaction(number, &action, NULL);
}

void inheritance_read(struct inheritance *inheritance)
{
	struct sigaction action;

	sigemptyset(&inheritance->ignored);
	for (int number = 1; number <= SIGSYS; number++) {
		if (sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
			sigaddset(&inheritance->ignored, number);
	}
	sigprocmask(SIG_BLOCK, NULL, &inheritance->blocked);
	(void)getrlimit(RLIMIT_CORE, &inheritance->core);
}

static void restore(const struct inheritance *inheritance)
{
	for (int number = 1; number <= SIGSYS; number++)
		set_action(number, sigismember(&inheritance->ignored, number) ? SIG_IGN : SIG_DFL);
	(void)setrlimit(RLIMIT_CORE, &inheritance->core);
	sigprocmask(SIG_SETMASK, &inheritance->blocked, NULL);
}

void child_block_signals(void)
{
	const sigset_t set = blocked_signal_set();

	/*
	 * Reset SIGCHLD, because the kernel discards the child's exit status if that signal is
	 * ignored.
	 */
	set_action(SIGCHLD, SIG_DFL);
	sigprocmask(SIG_BLOCK, &set, NULL);
}

/*
 * Executes the command in the forked child. This must not allocate memory, because the parent has
 * threads. If exec fails, errno is written to the 'report' pipe.
 */
[[noreturn]] static void execute(
    char *const *argv, const struct inheritance *inheritance, pid_t parent, int report)
{
	int failure;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent)
		_exit(STATUS_RUN_FAILED);
	restore(inheritance);
	execvp(argv[0], argv);
	failure = errno;
	(void)!write(report, &failure, sizeof(failure));
	_exit(STATUS_RUN_FAILED);
}

static int raise_start_error(struct error *err)
{
	return error_raisef(err, ERR_RUN, "Cannot start a process: %s", strerror(errno));
}

static int check_execution(struct child *child, const char *name, int report, struct error *err)
{
	int failure;

	if (read(report, &failure, sizeof(failure)) != sizeof(failure))
		return 0;
	(void)waitpid(child->pid, NULL, 0);
	child->status = failure == ENOENT ? STATUS_NOT_FOUND : STATUS_NOT_EXECUTABLE;
	error_raisef(err, ERR_RUN, "Cannot run '%s': %s", name, strerror(failure));
	if (failure == ENOENT && strpbrk(name, " ="))
		error_advise(err, "The command is not run in a shell. To use shell syntax, run: "
				  "localhsm run -- sh -c '...'");
	return ERR_RUN;
}

static int spawn(struct child *child, char *const *argv, const struct inheritance *inheritance,
    struct error *err)
{
	const pid_t parent = getpid();
	int report[2], rc = 0;

	if (pipe2(report, O_CLOEXEC) != 0)
		return raise_start_error(err);
	child->pid = fork();
	if (child->pid == 0)
		execute(argv, inheritance, parent, report[1]);
	if (child->pid < 0)
		rc = raise_start_error(err);
	sigpending(&child->early_signals);
	close(report[1]);
	if (rc == 0)
		rc = check_execution(child, argv[0], report[0], err);
	close(report[0]);
	return rc;
}

int child_start(struct child *child, const char *const *words, size_t count,
    const struct inheritance *inheritance, struct error *err)
{
	char **argv = calloc(count + 1, sizeof(*argv));
	int rc;

	if (!argv)
		return error_raise(err, ERR_MEMORY);
	memcpy(argv, words, count * sizeof(*argv));
	rc = spawn(child, argv, inheritance, err);
	free(argv);
	return rc;
}

static bool has_reached_child(const struct child *child, const siginfo_t *info)
{
	if (sigismember(&child->early_signals, info->si_signo))
		return false;
	/*
	 * If the child process sent this signal, assume that the child also received it. The child
	 * probably signaled its whole process group, as 'kill 0' does.
	 */
	if (info->si_code != SI_KERNEL)
		return info->si_pid == child->pid;
	/* When a terminal hangs up, the kernel sends SIGHUP only to the session leader. */
	if (info->si_signo == SIGHUP && getsid(0) == getpid())
		return false;
	return getpgid(child->pid) == getpgrp();
}

/* Raises a signal in this process with the signal's default action. */
static void raise_with_default_action(int number)
{
	sigset_t set, before;

	sigemptyset(&set);
	sigaddset(&set, number);
	set_action(number, SIG_DFL);
	(void)raise(number);
	pthread_sigmask(SIG_UNBLOCK, &set, &before);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static bool has_terminal(void)
{
	int fd = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

/*
 * Suspends this process when the child is suspended, because the shell's job control sees only this
 * process. The child is resumed when we are.
 */
static void suspend_with_child(const struct child *child, int number)
{
	/*
	 * If there is no terminal, the child was suspended by something other than a shell's job
	 * control. Don't suspend this process, because nothing might ever resume it.
	 */
	if (number == SIGSTOP ? tcgetpgrp(STDIN_FILENO) < 0 : !has_terminal())
		return;
	raise_with_default_action(number);
	(void)kill(child->pid, SIGCONT);
}

/*
 * Returns true if the child has exited or stopped. Other processes are reaped too, because we
 * inherit orphans when we run as PID 1 in a container.
 */
static bool reap(const struct child *child, int *status)
{
	pid_t pid;

	do
		pid = waitpid(-1, status, WNOHANG | WUNTRACED);
	while (pid > 0 && pid != child->pid);
	return pid > 0;
}

static bool has_ended(struct child *child)
{
	int status;

	if (!reap(child, &status))
		return false;
	if (WIFSTOPPED(status)) {
		suspend_with_child(child, WSTOPSIG(status));
		return false;
	}
	if (WIFSIGNALED(status))
		child_set_signal(child, WTERMSIG(status));
	else
		child->status = WEXITSTATUS(status);
	return true;
}

bool child_wait(struct child *child, unsigned milliseconds)
{
	const struct timespec limit = {milliseconds / 1000, (long)(milliseconds % 1000) * 1000000};
	const sigset_t set = blocked_signal_set();
	siginfo_t info;
	int number = sigtimedwait(&set, &info, &limit);

	if (number == SIGINT || number == SIGTERM || number == SIGHUP)
		child->exit_request = number;
	if (number > 0 && number != SIGCHLD) {
		if (!has_reached_child(child, &info))
			(void)kill(child->pid, number);
		sigdelset(&child->early_signals, number);
	}
	return has_ended(child);
}

void child_set_signal(struct child *child, int number)
{
	child->signal = number;
	child->status = STATUS_SIGNALED + number;
}

void child_raise_signal(const struct child *child)
{
	if (child->signal == 0)
		return;
	/*
	 * We are about to terminate with the same signal as the child process. Disable core dumps
	 * first, so that this isn't reported as a crash in localhsm. Setting RLIMIT_CORE isn't
	 * enough, because crash reporters ignore it.
	 */
	(void)prctl(PR_SET_DUMPABLE, 0);
	raise_with_default_action(child->signal);
}
