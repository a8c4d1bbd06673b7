/* Parses /proc/PID/stat. */
#include "base/process.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool process_read_status(pid_t pid, struct process_status *status)
{
	char path[64] = "/proc/self/stat", text[256] = "", *rest;
	const char *name, *end;
	int file;

	if (pid != 0)
		(void)snprintf(path, sizeof(path), "/proc/%ld/stat", (long)pid);
	file = open(path, O_RDONLY | O_CLOEXEC);
	if (file < 0)
		return false;
	(void)!read(file, text, sizeof(text) - 1);
	(void)close(file);
	/*
	 * The format is "PID (name) state parent group session ...". The name may contain
	 * parentheses.
	 */
	name = strchr(text, '(');
	end = name ? strrchr(name, ')') : NULL;
	if (!end || strlen(end) <= 4)
		return false;
	(void)snprintf(status->name, sizeof(status->name), "%.*s", (int)(end - name - 1), name + 1);
	status->state = end[2];
	status->parent = (pid_t)strtol(end + 4, &rest, 10);
	(void)strtol(rest, &rest, 10);
	status->session = (pid_t)strtol(rest, NULL, 10);
	return true;
}
