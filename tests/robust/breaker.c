/*
 * Preloaded into a program under test: lets the calls that change files through until the one whose
 * number is in BREAK_AT. What happens then, BREAK_WITH says:
 *
 * kill      the process is killed
 * full      from then on the disk is full: what frees space still works, and what takes none
 * dead      from then on nothing can be changed, as on a disk that has failed
 * flush     from then on what is written does not get to the disk, and the program is told
 * interrupt the process gets a SIGINT, and goes on
 * memory    it is what asks for memory that is counted, and one call gets none
 * rollback  it is the steps of SQLite's statements that are counted, and SQLite gives the
 *           transaction up at the one in BREAK_AT, as it does when a disk is full
 *
 * The number of calls that were made is written to the file BREAK_COUNT, and a letter for each of
 * them (enum kind) to BREAK_TRACE.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <unistd.h>

/* With 64-bit offsets the C library has pwrite under the name pwrite64, for our definitions too. */
#define LARGE(name) name "64"

#define TRACE_MAX 65536

static unsigned long calls;
static char trace[TRACE_MAX];

/* Answers go to pipes, which have no room to run out of. */
static bool is_file(int fd)
{
	struct stat status;

	return fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
}

static bool is_within(int fd, off_t end)
{
	struct stat status;

	return fstat(fd, &status) == 0 && end <= status.st_size;
}

static bool breaks_with(const char *way)
{
	const char *with = getenv("BREAK_WITH");

	return with && strcmp(with, way) == 0;
}

static bool steps_are_counted(void)
{
	return breaks_with("rollback");
}

static unsigned long limit_of_calls(void)
{
	const char *at = getenv("BREAK_AT");

	return at ? strtoul(at, NULL, 10) : 0;
}

enum kind {
	KIND_DATA = 'd',
	KIND_PLACE = 'p', /* data in the place of other data */
	KIND_NAME = 'n',  /* makes or changes one */
	KIND_FLUSH = 's',
	KIND_MODE = 'm',
	KIND_FREE = 'f', /* gives space back */
};

/* Whether a call of that kind fails once the limit is reached; errno says why. */
static bool fails(const char *with, enum kind kind)
{
	if (strcmp(with, "kill") == 0)
		(void)kill(getpid(), SIGKILL);
	if (strcmp(with, "interrupt") == 0) {
		if (calls == limit_of_calls())
			(void)raise(SIGINT);
		return false;
	}
	errno = strcmp(with, "full") == 0 ? ENOSPC : EIO;
	return strcmp(with, "dead") == 0 ||
	       (strcmp(with, "full") == 0 && kind != KIND_FREE && kind != KIND_PLACE) ||
	       (strcmp(with, "flush") == 0 && kind == KIND_FLUSH);
}

/* Counts one call that changes a file; true when it has to fail. */
static bool breaks(enum kind kind)
{
	const char *with = getenv("BREAK_WITH");
	unsigned long limit = limit_of_calls();

	if (steps_are_counted() || breaks_with("memory"))
		return false;
	if (calls < TRACE_MAX)
		trace[calls] = (char)kind;
	calls++;
	if (limit == 0 || calls < limit || !with)
		return false;
	return fails(with, kind);
}

__attribute__((destructor)) static void report(void)
{
	const char *count = getenv("BREAK_COUNT"), *letters = getenv("BREAK_TRACE");
	FILE *file = count ? fopen(count, "w") : NULL;

	if (file) {
		fprintf(file, "%lu\n", calls);
		fclose(file);
	}
	file = letters ? fopen(letters, "w") : NULL;
	if (file) {
		fwrite(trace, 1, calls < TRACE_MAX ? calls : TRACE_MAX, file);
		fclose(file);
	}
}

/* The function of the same name behind this one; *to is a pointer to a function of its type. */
static void find(const char *name, void *to)
{
	void *found = dlsym(RTLD_NEXT, name);

	memcpy(to, &found, sizeof(found));
}

ssize_t write(int fd, const void *data, size_t len)
{
	static ssize_t (*next)(int, const void *, size_t);

	if (!next)
		find("write", &next);
	return is_file(fd) && breaks(KIND_DATA) ? -1 : next(fd, data, len);
}

ssize_t pwrite(int fd, const void *data, size_t len, off_t offset)
{
	static ssize_t (*next)(int, const void *, size_t, off_t);

	if (!next)
		find(LARGE("pwrite"), &next);
	if (breaks(is_within(fd, offset + (off_t)len) ? KIND_PLACE : KIND_DATA))
		return -1;
	return next(fd, data, len, offset);
}

int fdatasync(int fd)
{
	static int (*next)(int);

	if (!next)
		find("fdatasync", &next);
	return breaks(KIND_FLUSH) ? -1 : next(fd);
}

int fsync(int fd)
{
	static int (*next)(int);

	if (!next)
		find("fsync", &next);
	return breaks(KIND_FLUSH) ? -1 : next(fd);
}

int ftruncate(int fd, off_t length)
{
	static int (*next)(int, off_t);

	if (!next)
		find(LARGE("ftruncate"), &next);
	return breaks(length == 0 ? KIND_FREE : KIND_DATA) ? -1 : next(fd, length);
}

int fchmodat(int dir, const char *path, mode_t mode, int flags)
{
	static int (*next)(int, const char *, mode_t, int);

	if (!next)
		find("fchmodat", &next);
	return breaks(KIND_MODE) ? -1 : next(dir, path, mode, flags);
}

int rename(const char *from, const char *to)
{
	static int (*next)(const char *, const char *);

	if (!next)
		find("rename", &next);
	return breaks(KIND_NAME) ? -1 : next(from, to);
}

int linkat(int from_directory, const char *from, int to_directory, const char *to, int flags)
{
	static int (*next)(int, const char *, int, const char *, int);

	if (!next)
		find("linkat", &next);
	return breaks(KIND_NAME) ? -1 : next(from_directory, from, to_directory, to, flags);
}

int mkdir(const char *path, mode_t mode)
{
	static int (*next)(const char *, mode_t);
	struct stat status;

	if (!next)
		find("mkdir", &next);
	/* Of what is there already nothing is changed. */
	return stat(path, &status) != 0 && breaks(KIND_NAME) ? -1 : next(path, mode);
}

int unlink(const char *path)
{
	static int (*next)(const char *);

	if (!next)
		find("unlink", &next);
	return breaks(KIND_FREE) ? -1 : next(path);
}

int rmdir(const char *path)
{
	static int (*next)(const char *);

	if (!next)
		find("rmdir", &next);
	return breaks(KIND_FREE) ? -1 : next(path);
}

/* The C library's own, under names that it keeps for this. */
void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *old, size_t size);

static bool lacks_memory(void)
{
	unsigned long limit;

	/* The environment is there before the first call, and getenv asks for no memory. */
	if (!breaks_with("memory"))
		return false;
	calls++;
	limit = limit_of_calls();
	if (limit == 0 || calls != limit)
		return false;
	errno = ENOMEM;
	return true;
}

void *malloc(size_t size)
{
	return lacks_memory() ? NULL : __libc_malloc(size);
}

void *calloc(size_t count, size_t size)
{
	return lacks_memory() ? NULL : __libc_calloc(count, size);
}

void *realloc(void *old, size_t size)
{
	return lacks_memory() ? NULL : __libc_realloc(old, size);
}

struct sqlite3;
struct sqlite3_stmt;
int sqlite3_step(struct sqlite3_stmt *statement);

#define STEP_FULL 13 /* SQLITE_FULL */

/* SQLite steps statements of its own, such as those that read the schema: they are left alone. */
static bool is_inside_sqlite(const void *caller)
{
	Dl_info info;

	return dladdr(caller, &info) != 0 && strstr(info.dli_fname, "libsqlite3") != NULL;
}

/* One step fails, in the way in which SQLite takes a whole transaction with it. */
int sqlite3_step(struct sqlite3_stmt *statement)
{
	static int (*next)(struct sqlite3_stmt *);
	static struct sqlite3 *(*database_of)(struct sqlite3_stmt *);
	static int (*execute)(struct sqlite3 *, const char *, void *, void *, void *);

	if (!next) {
		find("sqlite3_step", &next);
		find("sqlite3_db_handle", &database_of);
		find("sqlite3_exec", &execute);
	}
	if (!steps_are_counted() || is_inside_sqlite(__builtin_return_address(0)) ||
	    ++calls != limit_of_calls())
		return next(statement);
	(void)execute(database_of(statement), "ROLLBACK", NULL, NULL, NULL);
	return STEP_FULL;
}
