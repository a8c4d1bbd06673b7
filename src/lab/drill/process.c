/* One run of the command: under localhsm run, within a time limit, and with nothing left running.
 */
#include "lab/drill/private.h"

#include "base/files.h"
#include "base/guess.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define POLL_MS 5
#define OUTPUT_MAX ((off_t)64 << 20) /* a command that prints more is taken to be in a loop */
#define TAIL_SHORT 2000
#define TAIL_LONG 1000000
#define SYNCHRONIZATION_MINUTES 6 /* keys are copied within 5, and quorum tokens last 10 */
#define STATUS_TIMED_OUT 124
#define STATUS_NOT_STARTED 125

int64_t milliseconds_now(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static bool set_environment(const struct setup *setup, size_t number, const char *target)
{
	static const char *const paths[][2] = {{"LOCALHSM_HOME", TRIAL_ESTATE},
	    {"LOCALHSM_CLIENT", TRIAL_ESTATE "/client"}, {"TMPDIR", "tmp"}, {"PWD", "work"},
	    {TRIAL_DIRECTORY, ""}};
	char text[PATH_MAX];
	/* The command must meet each fault itself, and not the retries of an SDK. */
	bool is_set = setenv("AWS_MAX_ATTEMPTS", "1", 1) == 0 && unsetenv("OLDPWD") == 0 &&
		      unsetenv(GUESS_VARIABLE) == 0;

	for (size_t i = 0; is_set && i < ARRAY_LENGTH(paths); i++)
		is_set = setenv(paths[i][0], trial_path(setup, number, paths[i][1], text), 1) == 0;
	if (!target)
		return is_set && unsetenv(TRIAL_TARGET) == 0;
	(void)snprintf(text, sizeof(text), "%ld %s", (long)getpid(), target);
	return is_set && setenv(TRIAL_TARGET, text, 1) == 0;
}

/*
 * A path into the current directory, also as an option's value, must lead into the trial's copy,
 * and one out of it to where it led. The process is about to be replaced, so nothing is freed.
 */
static const char *fit_word(const struct setup *setup, const char *work, const char *word)
{
	const char *equals = strchr(word, '='), *path = equals ? equals + 1 : word;
	const bool goes_up = strncmp(path, "../", 3) == 0;
	const char *real = goes_up || path[0] == '/' ? realpath(path, NULL) : NULL;
	const char *inside = path_within(setup->logical_directory, path);
	char *fitted = NULL;

	if (!inside)
		inside = path_within(setup->directory, real ? real : path);
	if (!inside && !(goes_up && real))
		return word;
	if (asprintf(&fitted, "%.*s%s%s", (int)(path - word), word, inside ? work : "",
		inside ? inside : real) < 0)
		_exit(STATUS_NOT_STARTED);
	return fitted;
}

static _Noreturn void execute(
    const struct setup *setup, size_t number, const char *target, const char *guess, int output)
{
	const size_t n_words = setup->request->n_words;
	const char **argv = calloc(n_words + 6, sizeof(*argv));
	const int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
	char work[PATH_MAX];
	sigset_t none;
	size_t n = 0;

	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	for (int i = 1; i < NSIG; i++)
		(void)sigaction(i, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
	if (!argv || setsid() < 0 || dup2(input, STDIN_FILENO) < 0 ||
	    dup2(output, STDOUT_FILENO) < 0 || dup2(output, STDERR_FILENO) < 0 ||
	    !set_environment(setup, number, target))
		_exit(STATUS_NOT_STARTED);
	argv[n++] = setup->request->program;
	argv[n++] = "run";
	if (guess) {
		argv[n++] = "--guess";
		argv[n++] = guess;
	}
	argv[n++] = "--";
	(void)trial_path(setup, number, "work", work);
	for (size_t i = 0; i < n_words; i++)
		argv[n++] = fit_word(setup, work, setup->request->words[i]);
	if (chdir(work) == 0)
		execv(argv[0], (char *const *)(void *)argv);
	_exit(STATUS_NOT_STARTED);
}

static bool is_our_child(const char *pid)
{
	char path[sizeof("/proc//stat") + NAME_MAX], text[512] = "";
	const char *name_end;
	int file;

	(void)snprintf(path, sizeof(path), "/proc/%s/stat", pid);
	file = open(path, O_RDONLY | O_CLOEXEC);
	if (file < 0)
		return false;
	(void)!read(file, text, sizeof(text) - 1);
	(void)close(file);
	/* The name is followed by the state and by the parent. */
	name_end = strrchr(text, ')');
	return name_end && strlen(name_end) > 4 && strtol(name_end + 4, NULL, 10) == getpid();
}

/* The worker is a subreaper, so what has left the group becomes its child, one level at a time. */
static void end_descendants(void)
{
	for (bool has_killed = true; has_killed;) {
		DIR *processes;
		pid_t ended;

		while ((ended = waitpid(-1, NULL, WNOHANG)) > 0)
			continue;
		processes = ended == 0 ? opendir("/proc") : NULL;
		has_killed = false;
		for (const struct dirent *entry; processes && (entry = readdir(processes));) {
			const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

			if (pid > 0 && is_our_child(entry->d_name) && kill(pid, SIGKILL) == 0) {
				(void)waitpid(pid, NULL, 0);
				has_killed = true;
			}
		}
		if (processes)
			(void)closedir(processes);
	}
}

/* The child stays a zombie, so that its group cannot become another's. */
static bool has_ended(pid_t child)
{
	siginfo_t info = {.si_pid = 0};

	return waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid;
}

static off_t size_of(const struct setup *setup, size_t number, const char *name)
{
	char path[PATH_MAX];
	struct stat status;

	return stat(trial_path(setup, number, name, path), &status) == 0 ? status.st_size : 0;
}

static int watch(
    const struct setup *setup, size_t number, pid_t child, struct drill_run *run, struct error *err)
{
	const int64_t began = milliseconds_now();
	struct pollfd stop = {.fd = setup->stop, .events = POLLIN};
	struct error ignored = ERROR_INIT;
	int64_t changed = began;
	off_t changes = 0;

	while (!run->timed_out && !has_ended(child)) {
		const int64_t now = milliseconds_now();
		const off_t size = size_of(setup, number, TRIAL_CHANGES);

		changed = size == changes ? changed : now;
		changes = size;
		run->timed_out =
		    now - began > setup->limit_ms || size_of(setup, number, "output") > OUTPUT_MAX;
		if (poll(&stop, 1, POLL_MS) > 0)
			return error_raise(err, ERR_INTERRUPTED);
		/* This fails if the command is replacing the estate, and is tried again. */
		if (!run->has_waited && setup->waiting_ms > 0 && now - changed > setup->waiting_ms)
			run->has_waited =
			    trial_catch_up(setup, number, SYNCHRONIZATION_MINUTES, &ignored) == 0;
	}
	return 0;
}

/* From the start of a line, if it is cut. */
static int read_tail(
    struct pool *pool, int output, off_t most, struct drill_run *run, struct error *err)
{
	const off_t size = lseek(output, 0, SEEK_END), from = size > most ? size - most : 0;
	char *text = calloc((size_t)most + 1, 1);
	const ssize_t len = text ? pread(output, text, (size_t)most, from) : 0;
	const char *line;

	if (!text)
		return error_raise(err, ERR_MEMORY);
	for (ssize_t i = 0; i < len; i++) {
		if (text[i] == '\0')
			text[i] = ' ';
	}
	line = from > 0 ? strchr(text, '\n') : NULL;
	run->output = pool_text(pool, line && line[1] != '\0' ? line + 1 : text);
	free(text);
	return pool_check(pool, err);
}

int process_run(const struct setup *setup, size_t number, const char *target, const char *guess,
    struct drill_run *run, struct error *err)
{
	char path[PATH_MAX];
	const int output = open(trial_path(setup, number, "output", path),
	    O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
	const pid_t child = output < 0 ? -1 : fork();
	int status = 0, rc;

	if (child == 0)
		execute(setup, number, target, guess, output);
	if (child < 0) {
		rc = error_raisef(err, ERR_RUN, "Cannot start a trial: %s", strerror(errno));
	} else {
		rc = watch(setup, number, child, run, err);
		(void)kill(-child, SIGKILL);
		(void)kill(child, SIGKILL);
		(void)waitpid(child, &status, 0);
		end_descendants();
	}
	run->status = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
	if (run->timed_out)
		run->status = STATUS_TIMED_OUT;
	if (rc == 0)
		rc = read_tail(
		    setup->pool, output, setup->request->only ? TAIL_LONG : TAIL_SHORT, run, err);
	if (output >= 0)
		(void)close(output);
	return rc;
}
