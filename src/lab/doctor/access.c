/*
 * Finds the file or directory whose permissions deny access to the current user, and suggests a
 * repair.
 */
#include "lab/doctor/checks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Truncates 'path' to its parent directory. Returns false if it has no parent. */
static bool truncate_to_parent(char *path)
{
	char *slash = strrchr(path, '/');

	if (!slash || path[1] == '\0')
		return false;
	slash[slash == path] = '\0';
	return true;
}

bool doctor_find_obstacle(const char *path, int mode, struct obstacle *obstacle)
{
	bool is_above = false;
	struct stat status;

	(void)snprintf(obstacle->path, sizeof(obstacle->path), "%s", path);
	obstacle->needs_write = (mode & W_OK) != 0;
	for (; stat(obstacle->path, &status) != 0; is_above = true) {
		if (!truncate_to_parent(obstacle->path))
			return false;
	}
	if (is_above && !S_ISDIR(status.st_mode)) {
		obstacle->number = ENOTDIR;
		return true;
	}
	if (faccessat(
		AT_FDCWD, obstacle->path, is_above ? X_OK | (mode & W_OK) : mode, AT_EACCESS) == 0)
		return false;
	obstacle->number = errno;
	return true;
}

static bool is_mine(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && status.st_uid == geteuid();
}

/*
 * Returns true if the current user owns the parent directory of 'path'. If someone else owns a file
 * in such a directory, a command that ran under sudo probably created it.
 */
static bool is_in_my_directory(const char *path)
{
	char parent[PATH_MAX];

	(void)snprintf(parent, sizeof(parent), "%s", path);
	return truncate_to_parent(parent) && is_mine(parent);
}

static bool can_repair(const struct obstacle *obstacle)
{
	return obstacle->number == EACCES &&
	       (is_mine(obstacle->path) || is_in_my_directory(obstacle->path));
}

bool doctor_report_obstacle(struct doctor *doctor, const char *check, enum doctor_result result,
    const struct obstacle *obstacle)
{
	const bool is_foreign = obstacle->number == EACCES && !is_mine(obstacle->path);
	char user[24];

	doctor_report(doctor, check, result, "Cannot %s %s: %s%s",
	    obstacle->needs_write ? "write" : "read", obstacle->path, strerror(obstacle->number),
	    is_foreign ? ". This file or directory is owned by another user" : "");
	if (!can_repair(obstacle))
		return false;
	(void)snprintf(user, sizeof(user), "%u", (unsigned)geteuid());
	if (is_foreign)
		doctor_step(doctor, "sudo", "chown", "-h");
	else
		doctor_step(doctor, "chmod");
	/*
	 * Change permissions recursively only in localhsm's own directory. A parent directory, such
	 * as the user's home, also contains unrelated files.
	 */
	if (strcmp(obstacle->path, doctor->host->home.estate) == 0)
		doctor_words(doctor, "-R");
	doctor_words(doctor, is_foreign ? user : "u+rwX", obstacle->path);
	return true;
}

bool doctor_report_no_access(struct doctor *doctor, const char *check, const char *path)
{
	struct obstacle obstacle = {.number = 0};

	return path[0] == '/' && doctor_find_obstacle(path, R_OK, &obstacle) &&
	       can_repair(&obstacle) &&
	       doctor_report_obstacle(doctor, check, DOCTOR_BROKEN, &obstacle);
}
