/*
 * Tracks long-lived file descriptors, and installs fork handlers that close them in child
 * processes.
 */
#include "base/descriptor.h"

#include "base/files.h"
#include "base/files/private.h"
#include "base/locks.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

struct descriptor {
	_Atomic int fd;
	int flags;
	pid_t process;
	struct file_id file;
	/*
	 * True if the caller has released the descriptor, but closing the file had to be postponed.
	 */
	bool is_unused;
	struct descriptor *next;
};

static struct descriptor *list;
static pthread_mutex_t list_mutex = PTHREAD_MUTEX_INITIALIZER;
static int atfork_error;

static void lock_list(void)
{
	pthread_mutex_lock(&list_mutex);
}

static void unlock_list(void)
{
	pthread_mutex_unlock(&list_mutex);
}

static bool refers_to_same_file(const struct descriptor *descriptor)
{
	return descriptor->fd >= 0 && file_id_matches(&descriptor->file, descriptor->fd, "");
}

/*
 * Closes the descriptor without unlocking it, because unlocking in a forked child would release the
 * parent's locks.
 */
static void invalidate(struct descriptor *descriptor)
{
	if (refers_to_same_file(descriptor))
		close(descriptor->fd);
	descriptor->fd = -1;
}

static void invalidate_all_in_child(void)
{
	for (struct descriptor *descriptor = list; descriptor; descriptor = descriptor->next)
		invalidate(descriptor);
	unlock_list();
}

/*
 * Registers the fork handlers at load time, before localhsm's libraries register theirs. fork()
 * runs prepare handlers in reverse order, so it locks the descriptor list after the libraries'
 * mutexes. All other code takes the locks in the same order, which prevents a deadlock.
 */
__attribute__((constructor)) static void watch_forks(void)
{
	atfork_error = pthread_atfork(lock_list, unlock_list, invalidate_all_in_child);
}

/*
 * Returns true if this process opened the descriptor and it still refers to the same file. The
 * process ID check catches children of _Fork() and clone(), which don't run fork handlers.
 */
static bool is_valid(const struct descriptor *descriptor)
{
	return descriptor->process == getpid() && refers_to_same_file(descriptor);
}

struct descriptor_fillers descriptor_fill_standard(void)
{
	struct descriptor_fillers fillers = {{0}};

	for (int i = 0; i <= STDERR_FILENO; i++)
		fillers.fds[i] = fcntl(i, F_GETFD) < 0 ? open("/", O_PATH | O_CLOEXEC) : -1;
	return fillers;
}

void descriptor_free_standard(const struct descriptor_fillers *fillers)
{
	for (int i = 0; i <= STDERR_FILENO; i++)
		file_close_quietly(fillers->fds[i]);
}

static struct descriptor *add(int fd, int flags)
{
	struct descriptor *opened = calloc(1, sizeof(*opened));

	if (!opened || !file_id_read(fd, "", &opened->file)) {
		free(opened);
		return NULL;
	}
	/*
	 * If a tracked descriptor has the same number as the new one, the application must have
	 * closed the old descriptor. Mark the old entry as invalid.
	 */
	for (struct descriptor *other = list; other; other = other->next) {
		if (other->fd == fd)
			other->fd = -1;
	}
	opened->fd = fd;
	opened->flags = flags;
	opened->process = getpid();
	opened->next = list;
	list = opened;
	return opened;
}

static struct descriptor *open_new(const char *path, int flags, mode_t mode)
{
	const struct descriptor_fillers fillers = descriptor_fill_standard();
	int fd = (int)TEMP_FAILURE_RETRY(open(path, flags | O_CLOEXEC, mode));
	struct descriptor *opened = fd >= 0 ? add(fd, flags) : NULL;

	descriptor_free_standard(&fillers);
	if (!opened)
		file_close_quietly(fd);
	return opened;
}

static struct descriptor *reuse(const char *path, int flags)
{
	for (struct descriptor *descriptor = list; descriptor; descriptor = descriptor->next) {
		if (descriptor->is_unused && descriptor->flags == flags && is_valid(descriptor) &&
		    descriptor_is_at(descriptor, path)) {
			descriptor->is_unused = false;
			return descriptor;
		}
	}
	return NULL;
}

struct descriptor *descriptor_open(const char *path, int flags, mode_t mode)
{
	struct descriptor *descriptor;

	if (atfork_error != 0) {
		errno = atfork_error;
		return NULL;
	}
	lock_list();
	descriptor = reuse(path, flags);
	if (!descriptor)
		descriptor = open_new(path, flags, mode);
	unlock_list();
	return descriptor;
}

/*
 * Closes the descriptors that are no longer in use. A descriptor stays open if the process holds a
 * POSIX lock on the same file, because close(2) would release that lock. For example, the
 * application's own copy of SQLite may hold one.
 */
static void close_unused(void)
{
	struct descriptor **link = &list;

	while (*link) {
		struct descriptor *descriptor = *link;

		if (!descriptor->is_unused ||
		    (is_valid(descriptor) && lock_has_posix(descriptor->fd))) {
			link = &descriptor->next;
			continue;
		}
		*link = descriptor->next;
		invalidate(descriptor);
		free(descriptor);
	}
}

void descriptor_close(struct descriptor *descriptor)
{
	int saved = errno;

	if (!descriptor)
		return;
	lock_list();
	if (is_valid(descriptor)) {
		(void)lock_range(descriptor->fd, F_UNLCK, 0, 0);
		(void)flock(descriptor->fd, LOCK_UN);
	}
	descriptor->is_unused = true;
	close_unused();
	unlock_list();
	errno = saved;
}

struct descriptor *descriptor_adopt(int fd)
{
	struct descriptor *descriptor;

	lock_list();
	descriptor = atfork_error == 0 ? add(fd, 0) : NULL;
	unlock_list();
	return descriptor;
}

void descriptor_disown(struct descriptor *descriptor)
{
	if (!descriptor)
		return;
	descriptor->fd = -1;
	descriptor_close(descriptor);
}

bool descriptor_verify(struct descriptor *descriptor)
{
	if (!descriptor)
		return false;
	if (is_valid(descriptor))
		return true;
	lock_list();
	invalidate(descriptor);
	unlock_list();
	return false;
}

int descriptor_fd(const struct descriptor *descriptor)
{
	return descriptor ? descriptor->fd : -1;
}

bool descriptor_is_at(const struct descriptor *descriptor, const char *path)
{
	return file_id_matches(&descriptor->file, AT_FDCWD, path);
}
