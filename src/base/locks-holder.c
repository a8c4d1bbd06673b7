/* Searches /proc for the process that holds a file lock. */
#include "base/locks.h"

#include "base/bytes.h"
#include "base/files.h"
#include "base/process.h"
#include "base/sentence.h"
#include "base/visible.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINE_SIZE 256

struct search {
	struct file_id file;
	/*
	 * If true, search for a POSIX lock on any part of the file. If false, search for a lock of
	 * any type that covers the offset 'byte'.
	 */
	bool is_for_posix;
	off_t byte;
	/*
	 * The result of the search: the process that acquired the lock, which may have exited
	 * since.
	 */
	long pid;
};

enum outcome { NOT_FOUND, FOUND, UNREADABLE };

/*
 * Returns true if a line describes the lock that is being searched for. The format is that of
 * proc_locks(5), such as "1: POSIX  ADVISORY  WRITE 812 fe:00:1155 120 120".
 */
static bool matches(struct search *search, const char *line, const char *wanted_file)
{
	char kind[16], pid[16], file[64], first[24], last[24];

	if (sscanf(line, "%*s %15s ADVISORY %*s %15s %63s %23s %23s", kind, pid, file, first,
		last) != 5 ||
	    (wanted_file && strcmp(file, wanted_file) != 0))
		return false;
	search->pid = strtol(pid, NULL, 10);
	if (search->is_for_posix)
		return strcmp(kind, "POSIX") == 0;
	return strtoll(first, NULL, 10) <= search->byte &&
	       (strcmp(last, "EOF") == 0 || strtoll(last, NULL, 10) >= search->byte);
}

/*
 * Searches a /proc file for a matching lock, and skips lines that don't start with 'prefix'. 'file'
 * identifies the locked file as "major:minor:inode", or is NULL to match any file.
 */
static enum outcome search_lines(
    struct search *search, const char *path, const char *prefix, const char *file)
{
	FILE *stream = fopen(path, "re");
	size_t skip = strlen(prefix);
	char line[LINE_SIZE];
	bool found = false;

	if (!stream)
		return errno == ENOENT ? NOT_FOUND : UNREADABLE;
	while (!found && fgets(line, sizeof(line), stream))
		found = strncmp(line, prefix, skip) == 0 && matches(search, line + skip, file);
	(void)fclose(stream);
	return found ? FOUND : NOT_FOUND;
}

/* Searches a process's open descriptors, except 'skipped_fd', for a matching lock. */
static enum outcome search_process(struct search *search, const char *process, int skipped_fd)
{
	enum outcome outcome = NOT_FOUND;
	const struct dirent *entry;
	char path[PATH_MAX];
	DIR *dir;

	(void)snprintf(path, sizeof(path), "/proc/%s/fd", process);
	dir = opendir(path);
	if (!dir)
		return UNREADABLE;
	while (outcome == NOT_FOUND && (entry = readdir(dir)) != NULL) {
		if (strtol(entry->d_name, NULL, 10) == skipped_fd ||
		    !file_id_matches(&search->file, dirfd(dir), entry->d_name))
			continue;
		(void)snprintf(path, sizeof(path), "/proc/%s/fdinfo/%s", process, entry->d_name);
		outcome = search_lines(search, path, "lock:", NULL);
	}
	closedir(dir);
	return outcome;
}

bool lock_has_posix(int fd)
{
	struct search search = {.is_for_posix = true};

	if (lock_range_test(fd, 0, 0) == F_UNLCK)
		return false;
	return !file_id_read(fd, "", &search.file) ||
	       search_process(&search, "thread-self", fd) != NOT_FOUND;
}

/*
 * Searches the descriptors of all processes that this user can inspect. Unlike /proc/locks, this
 * identifies the holders of OFD locks and inherited locks.
 */
static long find_by_descriptors(struct search *search, int own_fd)
{
	DIR *dir = opendir("/proc");
	const struct dirent *entry;
	long holder = 0;

	if (!dir)
		return 0;
	while (holder == 0 && (entry = readdir(dir)) != NULL) {
		long pid = strtol(entry->d_name, NULL, 10);

		if (pid > 0 &&
		    search_process(search, entry->d_name, pid == getpid() ? own_fd : -1) == FOUND)
			holder = pid;
	}
	closedir(dir);
	return holder;
}

static long find_in_kernel_list(struct search *search)
{
	char file[64];

	(void)snprintf(file, sizeof(file), "%02x:%02x:%llu", search->file.major, search->file.minor,
	    (unsigned long long)search->file.inode);
	return search_lines(search, "/proc/locks", "", file) == FOUND ? search->pid : 0;
}

/* Fills 'holder' with the process's ID, name, and state. Does nothing if the process has exited. */
static void describe(long pid, struct lock_holder *holder)
{
	struct bytes name = BYTES_INIT;
	struct process_status status;

	if (pid <= 0 || !process_read_status((pid_t)pid, &status))
		return;
	holder->process = (int)pid;
	holder->is_stopped = status.state == 'T' || status.state == 't';
	visible_append(&name, VISIBLE_LINE, status.name, strlen(status.name));
	sentence_print(holder->name, sizeof(holder->name), "process %ld (%s%s)", pid,
	    bytes_text(&name), holder->is_stopped ? ", stopped" : "");
	bytes_done(&name);
}

struct lock_holder lock_holder(int fd, off_t byte)
{
	struct lock_holder holder = {.name = "another process"};
	struct search search = {.byte = byte};

	if (file_id_read(fd, "", &search.file)) {
		long pid = find_by_descriptors(&search, fd);

		describe(pid > 0 ? pid : find_in_kernel_list(&search), &holder);
	}
	return holder;
}
