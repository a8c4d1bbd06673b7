/*
 * Temporary directories that end with the process. Their owner holds a lock on them. The kernel
 * drops it when the process is killed, and the next process removes what has no lock.
 */
#include "libraries/java/native/call.h"

#include "base/descriptor.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_START "localhsm-jce-throw-away-"
#define NAME NAME_START "XXXXXX"
#define ATTEMPTS 10

static struct scratch {
	char *path;
	struct descriptor *lock;
	struct scratch *next;
} * scratches;

static int remove_one(
    const char *path, const struct stat *status UNUSED, int kind UNUSED, struct FTW *place UNUSED)
{
	(void)remove(path);
	return 0;
}

static void remove_tree(const char *path)
{
	(void)nftw(path, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

/* The descriptor that holds the lock; NULL for what is locked, gone, a link, or another user's. */
static struct descriptor *lock(const char *path)
{
	struct descriptor *directory =
	    descriptor_open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW, 0);
	struct stat status;

	if (directory && flock(descriptor_fd(directory), LOCK_EX | LOCK_NB) == 0 &&
	    lstat(path, &status) == 0 && status.st_uid == geteuid())
		return directory;
	descriptor_close(directory);
	return NULL;
}

static void remove_if_left(const char *parent, const char *name)
{
	char *path = path_join(parent, name);
	struct descriptor *locked = path ? lock(path) : NULL;

	if (locked)
		remove_tree(path);
	descriptor_close(locked);
	free(path);
}

static void sweep(const char *parent)
{
	DIR *directory = opendir(parent);
	const struct dirent *entry;

	if (!directory)
		return;
	while ((entry = readdir(directory)) != NULL) {
		if (strlen(entry->d_name) == strlen(NAME) &&
		    strncmp(entry->d_name, NAME_START, strlen(NAME_START)) == 0)
			remove_if_left(parent, entry->d_name);
	}
	closedir(directory);
}

/* Another process can sweep a new directory away before it is locked. */
static int make(const char *parent, struct scratch *scratch, struct error *err)
{
	int rc;

	for (int i = 0; i < ATTEMPTS; i++) {
		free(scratch->path);
		scratch->path = path_join(parent, NAME);
		if (!scratch->path || !mkdtemp(scratch->path))
			break;
		scratch->lock = lock(scratch->path);
		if (scratch->lock)
			return 0;
		(void)rmdir(scratch->path);
	}
	rc = error_raise(err, ERR_HOME_UNUSABLE, parent, strerror(errno));
	error_advise(err, "Set the property java.io.tmpdir to a directory on a local disk.");
	return rc;
}

/* Takes the directory for temporary files. Gives a new one in it. */
int run_make_scratch(struct call *call)
{
	const char *parent = take_text(call);
	struct scratch *scratch;
	int rc = call_check(call);

	if (rc != 0)
		return rc;
	scratch = calloc(1, sizeof(*scratch));
	if (!scratch)
		return error_raise(&call->err, ERR_MEMORY);
	sweep(parent);
	rc = make(parent, scratch, &call->err);
	if (rc != 0) {
		free(scratch->path);
		free(scratch);
		return rc;
	}
	scratch->next = scratches;
	scratches = scratch;
	give_text(call, scratch->path);
	return 0;
}

static void remove_at(struct scratch **place)
{
	struct scratch *scratch = *place;

	*place = scratch->next;
	remove_tree(scratch->path);
	descriptor_close(scratch->lock);
	free(scratch->path);
	free(scratch);
}

/* Takes what run_make_scratch gave. */
int run_remove_scratch(struct call *call)
{
	const char *path = take_text(call);
	struct scratch **place = &scratches;

	while (*place && strcmp((*place)->path, path) != 0)
		place = &(*place)->next;
	if (*place)
		remove_at(place);
	return 0;
}

void scratch_remove_all(void)
{
	while (scratches)
		remove_at(&scratches);
}
