/*
 * The client's log: lines appended to a file that is named by the time, or written to standard
 * error. A log that cannot be written costs its lines and nothing else.
 */
#include "localhsm/config.h"

#include "base/bytes.h"
#include "base/descriptor.h"
#include "base/files.h"
#include "base/time.h"
#include "base/visible.h"
#include "config/private.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MODE 0600
/* A log file of this size is renamed with FULL_SUFFIX, and replaces the previous full file. */
#define FILE_SIZE_MAX (16L * 1024 * 1024)
#define FULL_SUFFIX ".1"

static const char cannot_write[] =
    "Error writing to log file. Logging is disabled. Check the log_file setting in the "
    "configuration, and the permissions of the log file";

struct client_log {
	struct ports clock; /* a copy: the caller puts the log itself into its own */
	struct file_owner owner;
	bool has_owner;
	bool is_library; /* whose lines name the thread */
	enum config_log_type type;
	enum log_level level;
	enum config_log_rotation rotation;
	char *path;              /* without the suffix; NULL when memory ran out */
	char *other_path;        /* where it goes when it cannot be written there; NULL: nowhere */
	char suffix[TIME_TEXT_SIZE]; /* of the file that is open, or could not be opened */
	struct descriptor *file;
	struct bytes file_path; /* Path of 'file', including the suffix. */
};

/* What the name of the file ends in at that time. A week is named by the Sunday it begins with. */
static void suffix_at(enum config_log_rotation rotation, int64_t now, char suffix[TIME_TEXT_SIZE])
{
	if (rotation == CONFIG_ROTATE_WEEKLY)
		now -= time_weekday(now) * USEC_PER_DAY;
	if (rotation == CONFIG_ROTATE_NEVER)
		suffix[0] = '\0';
	else
		time_format(now, rotation == CONFIG_ROTATE_HOURLY ? ".%F-%H" : ".%F", suffix);
}

/* Never blocks on a FIFO that nobody reads; NULL with errno set. */
static struct descriptor *open_file(
    const char *path, const struct file_owner *owner, int more_flags)
{
	int flags = O_WRONLY | O_APPEND | O_NOCTTY | O_NONBLOCK | more_flags;
	struct descriptor *file = descriptor_open(path, flags | O_CREAT | O_EXCL, FILE_MODE);

	if (!file)
		return errno == EEXIST ? descriptor_open(path, flags, 0) : NULL;
	file_share(descriptor_fd(file), path);
	/* A file that cannot be given away can be written all the same. */
	if (owner)
		(void)!fchown(descriptor_fd(file), owner->user, owner->group);
	return file;
}

/* The same, making the directories above the file if they are not there. */
static struct descriptor *open_below(
    const char *path, const struct file_owner *owner, int more_flags)
{
	const char *slash = strrchr(path, '/');
	struct descriptor *file = open_file(path, owner, more_flags);
	char *dir;

	if (file || errno != ENOENT || !slash || slash == path)
		return file;
	dir = strndup(path, (size_t)(slash - path));
	if (dir && directory_make(dir, owner, NULL) == 0)
		file = open_file(path, owner, more_flags);
	free(dir);
	return file;
}

static void close_file(struct client_log *log)
{
	descriptor_close(log->file);
	log->file = NULL;
	bytes_done(&log->file_path);
}

/* Opens the file of log->suffix behind a path. */
static void open_log(struct client_log *log, const char *path_without_suffix, int more_flags)
{
	struct bytes path = BYTES_INIT;

	bytes_append_text(&path, path_without_suffix);
	bytes_append_text(&path, log->suffix);
	if (!bytes_failed(&path))
		log->file =
		    open_below(bytes_text(&path), log->has_owner ? &log->owner : NULL, more_flags);
	if (log->file)
		log->file_path = path;
	else
		bytes_done(&path);
}

/* Has the file of that time open, if it can be opened: it is tried once for each name. */
static void rotate(struct client_log *log, int64_t now, bool reopens)
{
	char suffix[TIME_TEXT_SIZE];

	suffix_at(log->rotation, now, suffix);
	if (!reopens && strcmp(suffix, log->suffix) == 0)
		return;
	memcpy(log->suffix, suffix, sizeof(suffix));
	close_file(log);
	if (!log->path)
		return;
	/* Where several users log, a link may be another one's, who would have root write
	 * elsewhere.
	 */
	open_log(log, log->path, log->other_path ? O_NOFOLLOW : 0);
	if (!log->file && log->other_path)
		open_log(log, log->other_path, 0);
}

/*
 * Returns true if the open file is full, so the caller must open the log again. Also renames the
 * full file, unless another process has already done so. A symbolic link is never renamed, because
 * its target can be a file such as /dev/stdout.
 */
static bool retire_full_file(const struct client_log *log)
{
	const char *path = bytes_text(&log->file_path);
	struct bytes new_path = BYTES_INIT;
	struct stat opened, named;

	if (fstat(descriptor_fd(log->file), &opened) != 0 || !S_ISREG(opened.st_mode) ||
	    opened.st_size < FILE_SIZE_MAX)
		return false;
	if (lstat(path, &named) != 0 || named.st_dev != opened.st_dev || named.st_ino != opened.st_ino)
		return true;
	bytes_append_format(&new_path, "%s" FULL_SUFFIX, path);
	if (!bytes_failed(&new_path))
		(void)rename(path, bytes_text(&new_path));
	bytes_done(&new_path);
	return true;
}

char *config_log_path(const struct config *config)
{
	const char *file = config_log_file(config);

	if (file[0] == '\0')
		return config_place(config_client_dir(config), CONFIG_LOG, config->program);
	return file[0] == '/' ? strdup(file) : path_join(config_client_dir(config), file);
}

char *client_log_file(const struct config *config, int64_t now, bool is_fallback)
{
	char *own = config_log_path(config), suffix[TIME_TEXT_SIZE];
	const char *path = is_fallback ? config_other_log(config) : own;
	struct bytes file = BYTES_INIT;

	suffix_at(config_log_rotation(config), now, suffix);
	if (path && config_log_type(config) == CONFIG_LOG_FILE)
		bytes_append_format(&file, "%s%s", path, suffix);
	free(own);
	return file.data ? bytes_detach(&file, NULL) : NULL;
}

struct client_log *client_log_open(const struct config *config, const struct ports *clock,
    const struct file_owner *owner, const char **warning)
{
	struct client_log *log = calloc(1, sizeof(*log));

	*warning = NULL;
	if (!log) {
		*warning = cannot_write;
		return NULL;
	}
	log->clock = *clock;
	log->has_owner = owner != NULL;
	if (owner)
		log->owner = *owner;
	log->is_library = strcmp(config->program, CONFIG_CLI) != 0;
	log->type = config_log_type(config);
	log->level = config_log_level(config);
	log->rotation = config_log_rotation(config);
	if (log->type == CONFIG_LOG_TERM)
		return log;
	log->path = config_log_path(config);
	if (config_other_log(config))
		log->other_path = strdup(config_other_log(config));
	rotate(log, clock->now(clock->context), true);
	if (!log->file)
		*warning = cannot_write;
	return log;
}

void client_log_close(struct client_log *log)
{
	if (!log)
		return;
	close_file(log);
	free(log->path);
	free(log->other_path);
	free(log);
}

/* The threads of a process, in the order in which they first write. */
static unsigned thread_number(void)
{
	static _Atomic unsigned last;
	static _Thread_local unsigned number;

	if (number == 0)
		number = ++last;
	return number;
}

/* One message stays one line, and a terminal that shows the log obeys nothing in it. */
static void append_line(const struct client_log *log, struct bytes *line, int64_t now,
    enum log_level level, const char *module, const char *message)
{
	static const char *const names[] = {[LOG_LEVEL_ERROR] = "ERROR",
	    [LOG_LEVEL_WARN] = "WARN",
	    [LOG_LEVEL_INFO] = "INFO",
	    [LOG_LEVEL_DEBUG] = "DEBUG",
	    [LOG_LEVEL_TRACE] = "TRACE"};
	int64_t fraction = time_fraction(now);
	char time[TIME_TEXT_SIZE];

	time_format(now, "%FT%T", time);
	if (log->is_library)
		bytes_append_format(line, "%s.%03dZ %5s [%ld] ThreadId(%u) [%s] ", time,
		    (int)(fraction / 1000), names[level], (long)getpid(), thread_number(), module);
	else
		bytes_append_format(line, "%s.%06dZ %5s [%ld] %s: ", time, (int)fraction,
		    names[level], (long)getpid(), module);
	visible_append(line, VISIBLE_RECORD, message, strlen(message));
	bytes_append_char(line, '\n');
}

/* In one write, so that the lines of several processes do not mix. */
static void write_line(int fd, const struct bytes *line)
{
	ssize_t written;

	do
		written = write(fd, line->data, line->len);
	while (written < 0 && errno == EINTR);
}

void client_log_write(
    void *client_log, enum log_level level, const char *module, const char *message)
{
	struct client_log *log = client_log;
	struct bytes line = BYTES_INIT;
	int saved = errno;
	int64_t now;
	int fd;

	if (!log || level > log->level)
		return;
	now = log->clock.now(log->clock.context);
	/* A child opens the file again, and so does an application that has closed it. */
	if (log->type == CONFIG_LOG_FILE)
		rotate(log, now, log->file && (!descriptor_verify(log->file) || retire_full_file(log)));
	fd = log->type == CONFIG_LOG_TERM ? STDERR_FILENO : descriptor_fd(log->file);
	if (fd >= 0) {
		append_line(log, &line, now, level, module, message);
		if (!bytes_failed(&line))
			write_line(fd, &line);
		bytes_done(&line);
	}
	errno = saved;
}
