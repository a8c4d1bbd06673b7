/* Whole files: read with a limit, written all or not at all. */
#ifndef LOCALHSM_BASE_FILES_H
#define LOCALHSM_BASE_FILES_H

#include "base/attributes.h"

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct bytes;
struct error;
struct secret;
struct source;

/*
 * Who owns what is created: under sudo, the user who called it. NULL leaves the process's own.
 * With for_all everybody may read it, whatever the umask: files have the mode 0644, directories
 * 0755.
 */
struct file_owner {
	uid_t user;
	gid_t group;
	bool for_all;
};

/*
 * Appends the contents of a file, pipe or device to out, at most max bytes: for what a user names
 * and is read once. Waits for who writes to a pipe or types, but not for a FIFO that nobody opens
 * within 5 s. ERR_FILE_READ (with the path and the reason; "File is too large" above max, or
 * where memory ends before; a directory is refused).
 */
MUST_CHECK int file_read(const char *path, size_t max, struct bytes *out, struct error *err);
MUST_CHECK int file_read_secret_any(
    const char *path, size_t max, struct secret *out, struct error *err);
/* The same of the rest of standard input. After an error, out may hold a part. */
#define STANDARD_INPUT "standard input"
MUST_CHECK int file_read_secret_stdin(size_t max, struct secret *out, struct error *err);
/*
 * The same of a regular file, and of nothing else. For files that are named in a configuration or
 * that are ours: they are read again and again. ERR_FILE_READ ("It is not a regular file: …").
 */
MUST_CHECK int file_read_regular(
    const char *path, size_t max, struct bytes *out, struct error *err);
MUST_CHECK int file_read_secret(
    const char *path, size_t max, struct secret *out, struct error *err);

/*
 * As file_read, but holds nothing: take gets each piece. It raises its errors, except ERR_MEMORY,
 * which it only returns. With max SIZE_MAX, a device such as /dev/zero still ends at 1 GiB.
 */
typedef int file_chunk_fn(void *context, const void *chunk, size_t len, struct error *err);
MUST_CHECK int file_read_pieces(
    const char *path, size_t max, file_chunk_fn *consume, void *context, struct error *err);

/*
 * Opens what a user names, as file_read does, for reading in pieces. Once there are len bytes, or
 * all of a shorter file, check says whether to read on; its error is the caller's. A pipe is then
 * read to its end, and held. path is borrowed until file_source_close.
 */
struct file_beginning {
	size_t len;
	int (*check)(const char *path, const struct secret *prefix, struct error *err);
};
MUST_CHECK int file_source_open(const char *path, size_t max,
    const struct file_beginning *beginning, struct source *source, struct error *err);
void file_source_close(struct source *source); /* takes one that is closed, or all zeros */

/*
 * Replaces the file: written beside it, synced, renamed, so that nobody sees half of it and a
 * failure leaves what was there. A symbolic link is followed. A path that exists and is not a
 * regular file (/dev/stdout, a FIFO) is written to as it is. mode is subject to the umask.
 * What a killed process has left beside it is removed. ERR_FILE_WRITE.
 */
MUST_CHECK int file_write(const char *path, const void *data, size_t len, mode_t mode,
    const struct file_owner *owner, struct error *err);

/*
 * The same in two steps, for who may do something else only once the file is sure to be written.
 * What is made is on the disk, and can be found by nobody; what was at path is still there. data is
 * borrowed until it is placed, because what cannot be replaced is written to only then.
 */
struct file_draft;
MUST_CHECK int file_draft_make(const char *path, const void *data, size_t len, mode_t mode,
    const struct file_owner *owner, struct file_draft **draft, struct error *err);
/* Puts it at its path, and frees it, also when that fails. */
MUST_CHECK int file_draft_place(struct file_draft *draft, struct error *err);
void file_draft_drop(struct file_draft *draft); /* takes NULL */

/*
 * The same in pieces, for what is long. What cannot be replaced is written to as they come.
 * file_draft_end puts the file at its path, and frees the draft, also when that fails; without
 * replacing, whatever is there stays as it is ("File exists").
 */
MUST_CHECK int file_draft_begin(const char *path, mode_t mode, const struct file_owner *owner,
    struct file_draft **draft, struct error *err);
MUST_CHECK int file_draft_append(
    struct file_draft *draft, const void *data, size_t len, struct error *err);
MUST_CHECK int file_draft_end(struct file_draft *draft, bool replacing, struct error *err);

/*
 * A directory whose group may write, and whose files get its group (S_ISGID), is shared with that
 * group. What is made there by these functions is, too; what others make there is for file_share.
 */
bool directory_is_shared(const char *path);
/* Lets the group do with an open file what its owner may, if the directory that path is in is
 * shared. */
void file_share(int fd, const char *path);

/* Makes the directory and its parents, mode 0700 each unless for_all, owned by owner.
 * ERR_HOME_UNUSABLE. */
MUST_CHECK int directory_make(const char *path, const struct file_owner *owner, struct error *err);

/* Raises ERR_HOME_UNUSABLE, or ERR_MEMORY, for a directory that cannot be used, and returns it.
 * number is errno: where it is EACCES, the text names the directory that is closed, its owner, and
 * this user. */
int directory_refuse(struct error *err, const char *path, int number);

/* Makes the name of a new file last through a crash, where the file system can do that. */
void file_sync_directory(const char *target);

bool file_exists(const char *path);
bool file_exists_in(const char *dir, const char *name);
/* Whether it is a regular file that this user may run. */
bool file_is_program(const char *path);

/* The identity of a file, whatever its name. */
struct file_id {
	unsigned major, minor; /* of its device */
	uint64_t inode;
};

/* dir and path are those of openat(2). With the path "", dir is the descriptor of the file. */
bool file_id_read(int dir, const char *path, struct file_id *id);
bool file_id_matches(const struct file_id *id, int dir, const char *path);

/* Length of the directory part with its slash: 0 when there is none. */
size_t file_directory_length(const char *path);

/* "dir/name" in fresh memory for the caller to free; NULL when memory runs out. */
char *path_join(const char *dir, const char *name);
/* What follows dir in path: "" or "/name". NULL if path is not in it. dir may end in a slash. */
const char *path_within(const char *dir, const char *path);
/* Such as /dev/stdin and /proc/self/fd/3, which mean another file, or none, to the next command. */
bool path_is_transient(const char *path);

/*
 * path as it stands, or behind the working directory if it is relative, in fresh memory. Links are
 * not followed, and there need be no such file. NULL with errno set.
 */
char *path_absolute(const char *path);

/* Finds a program as a shell does. list is the value of PATH, or NULL. found may be relative. */
#define DEFAULT_PATH "/usr/local/bin:/usr/bin:/bin"
bool path_search(const char *list, const char *name, char found[PATH_MAX]);

#endif
