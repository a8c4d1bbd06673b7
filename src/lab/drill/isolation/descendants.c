/*
 * Scans /proc for the tested command's processes, to measure how long they sleep and to kill them.
 */
#include "lab/drill/isolation/private.h"

#include "base/process.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define TEXT_MAX 4096
#define SWITCHES "\nvoluntary_ctxt_switches:"

struct process {
	pid_t pid;
	struct process_status status;
};

/* Reads /proc/PID/NAME into 'text'. Returns an empty string if the process has exited. */
static const char *read_file(pid_t pid, const char *name, char text[TEXT_MAX])
{
	char path[64];
	ssize_t len = 0;
	int file;

	(void)snprintf(path, sizeof(path), "/proc/%ld/%s", (long)pid, name);
	file = open(path, O_RDONLY | O_CLOEXEC);
	if (file >= 0) {
		len = read(file, text, TEXT_MAX - 2);
		(void)close(file);
	}
	memset(text + (len > 0 ? len : 0), 0, 2);
	return text;
}

static bool next_process(DIR *processes, struct process *process)
{
	for (const struct dirent *entry; processes && (entry = readdir(processes)) != NULL;) {
		process->pid = (pid_t)strtol(entry->d_name, NULL, 10);
		if (process->pid > 0 && process_read_status(process->pid, &process->status))
			return true;
	}
	return false;
}

static bool is_descendant(const struct process *process)
{
	struct process_status status = process->status;

	while (status.parent != getpid()) {
		if (status.parent <= 1 || !process_read_status(status.parent, &status))
			return false;
	}
	return true;
}

void descendants_signal(int number)
{
	DIR *processes = opendir("/proc");

	for (struct process process; next_process(processes, &process);) {
		if (is_descendant(&process))
			(void)kill(process.pid, number);
	}
	if (processes)
		(void)closedir(processes);
}

/*
 * This process is a subreaper, so it inherits the children of each process that it kills. The loop
 * repeats until no descendants remain.
 */
void descendants_kill(void)
{
	for (bool has_killed = true; has_killed;) {
		DIR *processes;
		pid_t ended;

		while ((ended = waitpid(-1, NULL, WNOHANG)) > 0)
			continue;
		processes = ended == 0 ? opendir("/proc") : NULL;
		has_killed = false;
		for (struct process process; next_process(processes, &process);) {
			if (process.status.parent == getpid() && kill(process.pid, SIGKILL) == 0) {
				(void)waitpid(process.pid, NULL, 0);
				has_killed = true;
			}
		}
		if (processes)
			(void)closedir(processes);
	}
}

/*
 * Returns true if the argument of a sleep(1) process is at most PAUSE_MAX_MS. A longer sleep is
 * treated as a hang.
 */
static bool is_short_sleep_command(pid_t pid)
{
	char text[TEXT_MAX], *unit;
	double seconds;

	(void)read_file(pid, "cmdline", text);
	seconds = strtod(text + strlen(text) + 1, &unit);
	if (*unit == 'm')
		seconds *= 60;
	return *unit != 'h' && *unit != 'd' && seconds * 1000 <= PAUSE_MAX_MS;
}

/*
 * Returns true if the thread appears to be sleeping. Language runtimes sleep in nanosleep, select,
 * epoll, or a futex, so any blocked thread counts unless it is clearly waiting for another process.
 * A false positive only delays the detection of a hang.
 */
static bool is_sleeping(pid_t thread)
{
	static const char *const other_waits[] = {
	    "do_wait", "pipe_", "sigsuspend", "sigtimedwait", "wait_for_partner", "fifo_open"};
	struct process_status status;
	char channel[TEXT_MAX];

	if (!process_read_status(thread, &status) || status.state != 'S')
		return false;
	if (strcmp(status.name, "sleep") == 0)
		return is_short_sleep_command(thread);
	(void)read_file(thread, "wchan", channel);
	for (size_t i = 0; i < ARRAY_LENGTH(other_waits); i++) {
		if (strstr(channel, other_waits[i]) && !strstr(channel, "futex"))
			return false;
	}
	return true;
}

static void add_sleeper(const struct pauses *before, pid_t thread, struct pauses *after)
{
	struct sleeper sleeper = {.thread = thread, .since = before->seen};
	char text[TEXT_MAX];
	const char *switches = strstr(read_file(thread, "status", text), SWITCHES);

	if (switches)
		sleeper.switches = strtoul(switches + strlen(SWITCHES), NULL, 10);
	for (size_t i = 0; i < before->count; i++) {
		if (before->sleepers[i].thread == thread &&
		    before->sleepers[i].switches == sleeper.switches)
			sleeper.since = before->sleepers[i].since;
	}
	after->sleepers[after->count++] = sleeper;
	if (after->seen - sleeper.since > after->longest)
		after->longest = after->seen - sleeper.since;
}

static void add_sleepers(const struct pauses *before, pid_t pid, struct pauses *after)
{
	char path[64];
	DIR *threads;

	(void)snprintf(path, sizeof(path), "/proc/%ld/task", (long)pid);
	threads = opendir(path);
	if (!threads)
		return;
	for (const struct dirent *entry; (entry = readdir(threads)) != NULL;) {
		const pid_t thread = (pid_t)strtol(entry->d_name, NULL, 10);

		if (thread > 0 && after->count < SLEEPERS_MAX && is_sleeping(thread))
			add_sleeper(before, thread, after);
	}
	(void)closedir(threads);
}

/* The tested command's processes that the current scan of /proc has found so far. */
struct family {
	pid_t members[SLEEPERS_MAX];
	size_t count;
};

/*
 * If the process belongs to the tested command, adds it to 'family' and returns true. We check its
 * parent as well as its session, because programs such as sudo start new sessions. One pass is
 * enough, because /proc normally lists parents before their children.
 */
static bool add_if_descendant(struct family *family, pid_t session, const struct process *process)
{
	bool belongs = process->status.session == session || process->status.parent == getpid();

	for (size_t i = 0; !belongs && i < family->count; i++)
		belongs = family->members[i] == process->status.parent;
	if (belongs && family->count < ARRAY_LENGTH(family->members))
		family->members[family->count++] = process->pid;
	return belongs;
}

void descendants_track_pauses(pid_t session, int64_t now, struct pauses *pauses)
{
	struct pauses after = {.seen = now, .longest = pauses->longest};
	struct family family = {.count = 0};
	DIR *processes = opendir("/proc");

	for (struct process process; next_process(processes, &process);) {
		/*
		 * Skip the session leader, which is 'localhsm run'. Its idle server threads would
		 * be mistaken for sleeping threads of the tested command.
		 */
		if (add_if_descendant(&family, session, &process) && process.pid != session)
			add_sleepers(pauses, process.pid, &after);
	}
	if (processes)
		(void)closedir(processes);
	if (after.longest > PAUSE_MAX_MS)
		after.longest = PAUSE_MAX_MS;
	*pauses = after;
}
