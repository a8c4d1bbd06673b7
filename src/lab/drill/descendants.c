/* The processes of a run, as /proc shows them: whether one of them sleeps, and how all are ended.
 */
#include "lab/drill/isolation.h"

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

/* "" if the process has gone. */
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

/* The worker is a subreaper, so what has left the group becomes its child, one level at a time. */
void descendants_end(void)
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

/* Of sleep(1) the length is known, and one that is too long is not waited for. */
static bool is_pausing(const struct process *process)
{
	char text[TEXT_MAX], *unit;
	double seconds;

	if (strcmp(process->status.name, "sleep") != 0)
		return strstr(read_file(process->pid, "wchan", text), "nanosleep") != NULL;
	(void)read_file(process->pid, "cmdline", text);
	seconds = strtod(text + strlen(text) + 1, &unit);
	if (*unit == 'm')
		seconds *= 60;
	return *unit != 'h' && *unit != 'd' && seconds * 1000 <= PAUSE_MAX_MS;
}

uint64_t descendants_find_pause(pid_t session)
{
	DIR *processes = opendir("/proc");
	uint64_t pause = 0;

	for (struct process process; pause == 0 && next_process(processes, &process);) {
		char text[TEXT_MAX];
		const char *switches;

		if (process.status.session != session || !is_pausing(&process))
			continue;
		switches = strstr(read_file(process.pid, "status", text), SWITCHES);
		pause = (uint64_t)process.pid << 32;
		if (switches)
			pause += strtoul(switches + strlen(SWITCHES), NULL, 10);
	}
	if (processes)
		(void)closedir(processes);
	return pause;
}
