/*
 * Writes files atomically. The data goes to an unnamed or temporary file, which is then linked or
 * renamed to the final path.
 */
#include "base/files.h"

#include "base/error.h"
#include "base/files/private.h"
#include "base/secret.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROC_PATH_SIZE 32
#define ATTEMPTS_MAX 1000
#define FILE_MODE_FOR_ALL 0644

struct file_draft {
	char *path, *target; /* the path before and after resolving symbolic links */
	int fd;
	char *name; /* the temporary file's path, or NULL if the file is unnamed */
	/*
	 * True for a special file, such as a FIFO, which is written directly instead of being
	 * replaced.
	 */
	bool is_direct;
	/*
	 * The data to write to a special file, such as a FIFO. That write is postponed until
	 * commit().
	 */
	const void *data;
	size_t len;
	/* True if 'fd' is the target itself. The data then waits in 'pending' until commit(). */
	bool is_in_place;
	bool is_reused; /* With 'is_in_place', true unless the target is empty or bind-mounted. */
	struct secret pending;
	mode_t mode;
};

int file_write_all(int fd, const void *data, size_t len)
{
	const unsigned char *from = data;

	while (len > 0) {
		ssize_t n = write(fd, from, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -1;
		from += n;
		len -= (size_t)n;
	}
	return 0;
}

/* Applies the requested owner and permissions to an open file. Returns 0, or -1 with errno set. */
static int set_owner(int fd, const struct file_owner *owner)
{
	if (owner && fchown(fd, owner->user, owner->group) != 0)
		return -1;
	return owner && owner->for_all ? fchmod(fd, FILE_MODE_FOR_ALL) : 0;
}

/* Lets the users of the file 'old' use its replacement. Only root can keep another owner. */
static void keep_access(int fd, const struct stat *old, mode_t mode, const struct file_owner *owner)
{
	if (mode & (FILE_KEEP_ACCESS | S_IRWXG))
		(void)!fchown(fd, (uid_t)-1, old->st_gid);
	if (!(mode & FILE_KEEP_ACCESS) || (owner && owner->for_all))
		return;
	(void)fchmod(fd, old->st_mode & ACCESSPERMS);
	if (!owner)
		(void)!fchown(fd, old->st_uid, (gid_t)-1);
}

/* Formats the /proc path that refers to an open file descriptor. */
static void proc_path_of(int fd, char proc_path[PROC_PATH_SIZE])
{
	(void)snprintf(proc_path, PROC_PATH_SIZE, "/proc/self/fd/%d", fd);
}

/*
 * Creates an unnamed file in the same directory as 'target'. Returns -1 if the file system doesn't
 * support O_TMPFILE. Also returns -1 if /proc isn't mounted, because linking the file later
 * requires it.
 */
static int open_unnamed(const char *target, mode_t mode)
{
	char *dir = file_directory(target);
	int fd = dir ? open(dir, O_RDWR | O_TMPFILE | O_CLOEXEC, mode) : -1;
	char proc_path[PROC_PATH_SIZE];

	free(dir);
	proc_path_of(fd, proc_path);
	if (fd >= 0 && !file_exists(proc_path)) {
		close(fd);
		return -1;
	}
	/*
	 * Lock the file now, before it gets a temporary name. Other processes treat unlocked
	 * temporary files as abandoned, and delete them.
	 */
	if (fd >= 0)
		(void)flock(fd, LOCK_EX | LOCK_NB);
	return fd;
}

/*
 * Returns true if this user may replace the file with rename(). In a sticky directory such as /tmp,
 * only root, the file's owner, and the directory's owner may do so.
 */
static bool can_be_replaced(const char *target, const struct stat *file)
{
	char *path = file_directory(target);
	struct stat dir;
	bool is_sticky = path && stat(path, &dir) == 0 && (dir.st_mode & S_ISVTX) != 0;

	free(path);
	if (!is_sticky || geteuid() == 0 || geteuid() == file->st_uid || geteuid() == dir.st_uid)
		return true;
	errno = EPERM;
	return false;
}

/*
 * Opens a special file, such as a FIFO or /dev/stdout, for direct writing. Returns 0, or -1 with
 * errno set.
 */
static int open_direct(struct file_draft *draft)
{
	int descriptor = file_descriptor_named(draft->target);

	draft->is_direct = true;
	draft->fd = descriptor >= 0 ? fcntl(descriptor, F_DUPFD_CLOEXEC, 0)
				    : open(draft->target, O_WRONLY | O_CLOEXEC | O_NOCTTY);
	return draft->fd < 0 ? -1 : 0;
}

/* 'old' describes the existing target, if there is one. Returns 0, or -1 with errno set. */
static int open_temporary(
    struct file_draft *draft, const struct stat *old, const struct file_owner *owner)
{
	const mode_t mode = draft->mode;

	file_temporary_sweep(draft->target);
	draft->fd = open_unnamed(draft->target, mode & ALLPERMS);
	if (draft->fd < 0)
		draft->fd = file_temporary_open(draft->target, mode & ALLPERMS, &draft->name);
	if (draft->fd < 0 || set_owner(draft->fd, owner) != 0)
		return -1;
	if (old)
		keep_access(draft->fd, old, mode, owner);
	if (!(mode & FILE_NEVER_SHARE))
		file_share(draft->fd, draft->target);
	return 0;
}

/*
 * Opens the file that will receive the data, which is normally a temporary file. Returns 0, or -1
 * with errno set.
 */
static int open_draft(struct file_draft *draft, mode_t mode, const struct file_owner *owner)
{
	struct stat status;
	bool exists;

	if (file_descriptor_named(draft->target) >= 0)
		return open_direct(draft);
	exists = stat(draft->target, &status) == 0;
	if (!exists && (errno != ENOENT || !*draft->target))
		return -1;
	if (exists && !S_ISREG(status.st_mode))
		return open_direct(draft);
	draft->mode = mode;
	if (exists && (mode & FILE_ALLOW_IN_PLACE)) {
		draft->fd = file_in_place_open(draft->target, false);
		draft->is_reused =
		    draft->fd < 0 && !owner && !(mode & (FILE_KEEP_ACCESS | FILE_NEVER_REUSE));
		if (draft->is_reused)
			draft->fd = file_in_place_open(draft->target, true);
	}
	draft->is_in_place = draft->fd >= 0;
	if (draft->is_in_place)
		return 0;
	/*
	 * Check write permission explicitly, because rename() would replace a read-only file. For a
	 * new file, the call tells a drill which path the unnamed temporary file is meant for.
	 */
	if ((access(draft->target, W_OK) != 0 && exists) ||
	    (exists && !can_be_replaced(draft->target, &status)))
		return -1;
	return open_temporary(draft, exists ? &status : NULL, owner);
}

void file_draft_drop(struct file_draft *draft)
{
	if (!draft)
		return;
	if (draft->name)
		unlink(draft->name);
	if (draft->fd >= 0)
		close(draft->fd);
	secret_done(&draft->pending);
	free(draft->name);
	free(draft->target);
	free(draft->path);
	free(draft);
}

static int fail(const struct file_draft *draft, struct error *err)
{
	return file_raise_errno(err, ERR_FILE_WRITE, draft->path, errno);
}

int file_draft_begin(const char *path, mode_t mode, const struct file_owner *owner,
    struct file_draft **draft, struct error *err)
{
	struct file_draft *new_draft = calloc(1, sizeof(*new_draft));
	int rc = 0;

	if (!new_draft)
		return error_raise(err, ERR_MEMORY);
	new_draft->fd = -1;
	new_draft->path = strdup(path);
	new_draft->target = file_resolve(path);
	if (!new_draft->path)
		rc = error_raise(err, ERR_MEMORY);
	else if (!new_draft->target || open_draft(new_draft, mode, owner) != 0)
		rc = fail(new_draft, err);
	if (rc == 0)
		*draft = new_draft;
	else
		file_draft_drop(new_draft);
	return rc;
}

int file_draft_append(struct file_draft *draft, const void *data, size_t len, struct error *err)
{
	if (!draft->is_in_place)
		return file_write_all(draft->fd, data, len) == 0 ? 0 : fail(draft, err);
	if (secret_append(&draft->pending, data, len) != 0)
		return error_raise(err, ERR_MEMORY);
	return file_in_place_reserve(draft->fd, draft->pending.len) == 0 ? 0 : fail(draft, err);
}

/* Syncs the temporary file to disk. Special files, such as FIFOs, aren't synced. */
static int flush(struct file_draft *draft, struct error *err)
{
	return draft->is_direct || fsync(draft->fd) == 0 ? 0 : fail(draft, err);
}

int file_draft_make(const char *path, const void *data, size_t len, mode_t mode,
    const struct file_owner *owner, struct file_draft **draft, struct error *err)
{
	struct file_draft *new_draft = NULL;
	int rc = file_draft_begin(path, mode, owner, &new_draft, err);

	if (rc != 0)
		return rc;
	if (new_draft->is_direct) {
		new_draft->data = data;
		new_draft->len = len;
	} else {
		rc = file_draft_append(new_draft, data, len, err);
		if (rc == 0)
			rc = flush(new_draft, err);
	}
	if (rc == 0)
		*draft = new_draft;
	else
		file_draft_drop(new_draft);
	return rc;
}

void file_sync_directory(const char *target)
{
	char *dir = file_directory(target);
	int fd = dir ? open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

	if (fd >= 0) {
		fsync(fd);
		close(fd);
	}
	free(dir);
}

/* Links an unnamed file to 'name', which must not exist yet. Returns 0, or -1 with errno set. */
static int link_as(int fd, const char *name)
{
	char proc_path[PROC_PATH_SIZE];

	proc_path_of(fd, proc_path);
	return linkat(AT_FDCWD, proc_path, AT_FDCWD, name, AT_SYMLINK_FOLLOW);
}

/*
 * Links an unnamed file to a temporary name in the target's directory. Returns 0, or -1 with errno
 * set.
 */
static int link_as_temporary(struct file_draft *draft)
{
	int rc = -1;

	for (unsigned i = 0; i < ATTEMPTS_MAX && rc != 0; i++) {
		draft->name = file_temporary_name(draft->target);
		rc = draft->name ? link_as(draft->fd, draft->name) : -1;
		if (rc == 0)
			break;
		free(draft->name);
		draft->name = NULL;
		if (errno != EEXIST)
			break;
	}
	return rc;
}

/* Renames the new file over the target. Returns 0, or -1 with errno set. */
static int replace(struct file_draft *draft)
{
	int rc = draft->name ? 0 : link_as_temporary(draft);

	if (rc == 0)
		rc = rename(draft->name, draft->target);
	if (rc == 0) {
		free(draft->name);
		draft->name = NULL;
	}
	return rc;
}

/* Returns true if this errno value of link() means that the file system has no hard links. */
static bool means_no_links(int number)
{
	return number == EPERM || number == EOPNOTSUPP || number == ENOSYS;
}

/* Copies an unnamed file to a named temporary file. Returns 0, or -1 with errno set. */
static int copy_to_temporary(struct file_draft *draft)
{
	const int unnamed = draft->fd;
	struct stat status;
	ssize_t copied;
	off_t offset = 0;
	int named;

	if (fstat(unnamed, &status) != 0)
		return -1;
	named = file_temporary_open(draft->target, S_IRUSR | S_IWUSR, &draft->name);
	if (named < 0)
		return -1;
	keep_access(named, &status, FILE_KEEP_ACCESS, NULL);
	do
		copied = sendfile(named, unnamed, &offset, (size_t)status.st_size);
	while (copied > 0);
	file_close_quietly(unnamed);
	draft->fd = named;
	return copied == 0 ? fsync(named) : -1;
}

/*
 * Gives a named temporary file the target's name, which must not exist yet. Returns 0, or -1 with
 * errno set.
 */
static int create_target(struct file_draft *draft)
{
	if (link(draft->name, draft->target) == 0)
		return 0;
	if (!means_no_links(errno))
		return -1;
	if (renameat2(AT_FDCWD, draft->name, AT_FDCWD, draft->target, RENAME_NOREPLACE) == 0) {
		free(draft->name);
		draft->name = NULL;
		return 0;
	}
	/* Some FUSE file systems support neither call, so the check can't be atomic there. */
	if (!file_exists(draft->target))
		return replace(draft);
	errno = EEXIST;
	return -1;
}

/* Moves the temporary file to the target path. Returns 0, or -1 with errno set. */
static int move_to_target(struct file_draft *draft, bool replacing)
{
	if (!draft->name) {
		/* An unnamed file can be linked directly, unless the target already exists. */
		if (link_as(draft->fd, draft->target) == 0 || (replacing && replace(draft) == 0))
			return 0;
		if (draft->name || !means_no_links(errno) || copy_to_temporary(draft) != 0)
			return -1;
	}
	return replacing ? replace(draft) : create_target(draft);
}

/*
 * Gives a reused file the mode and group that a replacement would have. Both depend on the
 * directory, so they are read from a temporary file. Returns false if none can be created.
 */
static bool reset_access(const struct file_draft *draft)
{
	struct file_draft model = {.target = draft->target, .fd = -1, .mode = draft->mode};
	struct stat old, wanted;
	const bool has_model = fstat(draft->fd, &old) == 0 &&
			       open_temporary(&model, &old, NULL) == 0 &&
			       fstat(model.fd, &wanted) == 0;

	if (model.name)
		unlink(model.name);
	free(model.name);
	file_close_quietly(model.fd);
	if (!has_model)
		return false;
	/* The old group must not get the access that is meant for the new one. */
	if (fchown(draft->fd, (uid_t)-1, wanted.st_gid) != 0)
		wanted.st_mode &= ~(mode_t)S_IRWXG;
	return fchmod(draft->fd, wanted.st_mode & ALLPERMS) == 0;
}

/* Makes the new contents visible at the target path. Returns 0, or -1 with errno set. */
static int commit(struct file_draft *draft, bool replacing)
{
	int rc;

	if (draft->is_direct) {
		rc = file_write_all(draft->fd, draft->data, draft->len);
		if (rc == 0) {
			rc = close(draft->fd);
			draft->fd = -1;
		}
		return rc;
	}
	if (draft->is_in_place) {
		assert(replacing);
		file_in_place_lock(draft->fd);
		if (!(draft->mode & FILE_KEEP_ACCESS) && !(draft->is_reused && reset_access(draft)))
			file_in_place_set_mode(draft->fd, draft->target, draft->mode);
		return file_in_place_write(draft->fd, draft->pending.data, draft->pending.len);
	}
	rc = move_to_target(draft, replacing);
	if (rc == 0)
		file_sync_directory(draft->target);
	return rc;
}

int file_draft_place(struct file_draft *draft, struct error *err)
{
	int rc = commit(draft, true) == 0 ? 0 : fail(draft, err);

	file_draft_drop(draft);
	return rc;
}

int file_draft_end(struct file_draft *draft, bool replacing, struct error *err)
{
	int rc = flush(draft, err);

	if (rc == 0 && commit(draft, replacing) != 0)
		rc = fail(draft, err);
	file_draft_drop(draft);
	return rc;
}

void file_discard(const char *path)
{
	char *target = file_resolve(path);
	struct stat status;

	if (target && file_descriptor_named(target) < 0 && stat(target, &status) == 0 &&
	    S_ISREG(status.st_mode) && access(target, W_OK) == 0 && !path_belongs_to_estate(path) &&
	    unlink(target) != 0)
		(void)!truncate(target, 0);
	free(target);
}

int file_write(const char *path, const void *data, size_t len, mode_t mode,
    const struct file_owner *owner, struct error *err)
{
	struct file_draft *draft = NULL;
	int rc = file_draft_make(path, data, len, mode, owner, &draft, err);

	return rc == 0 ? file_draft_place(draft, err) : rc;
}
