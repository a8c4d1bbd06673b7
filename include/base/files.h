/* Reads files with a size limit, writes files atomically, and manipulates paths. */
#ifndef LOCALHSM_BASE_FILES_H
#define LOCALHSM_BASE_FILES_H

#include "base/attributes.h"

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct bytes;
struct error;
struct secret;
struct source;

/*
 * The owner of newly created files, such as the user who ran sudo. Functions that take this struct
 * accept NULL to keep the default owner. If 'for_all' is set, files get mode 0644 and directories
 * get mode 0755, regardless of the umask.
 */
struct file_owner {
	uid_t user;
	gid_t group;
	bool for_all;
};

/*
 * These functions append the contents of a file, pipe, or device to 'out'. Use them for
 * user-specified paths that are read only once. They wait for input from a pipe or terminal, but
 * fail if a FIFO still has no writer after 5 seconds.
 *
 * They return ERR_FILE_READ if the path is unreadable or is a directory. They also return it if the
 * contents exceed 'max' bytes or don't fit in memory.
 */
MUST_CHECK int file_read(const char *path, size_t max, struct bytes *out, struct error *err);
MUST_CHECK int file_read_secret_any(
    const char *path, size_t max, struct secret *out, struct error *err);
/* The name that error messages use for stdin. */
#define STANDARD_INPUT "standard input"
/* Reads the rest of stdin into 'out'. After an error, 'out' may contain partial data. */
MUST_CHECK int file_read_secret_stdin(size_t max, struct secret *out, struct error *err);
/*
 * Like file_read(), but these functions accept only regular files. Use them for files that are read
 * repeatedly, such as those named in a configuration, because a pipe can be read only once.
 */
MUST_CHECK int file_read_regular(
    const char *path, size_t max, struct bytes *out, struct error *err);
MUST_CHECK int file_read_secret(
    const char *path, size_t max, struct secret *out, struct error *err);

/*
 * A callback that receives each chunk of a file. The callback must fill 'err' when it fails, except
 * that it may return ERR_MEMORY without doing so.
 */
typedef int file_chunk_fn(void *context, const void *chunk, size_t len, struct error *err);
/*
 * Like file_read(), but passes each chunk to 'consume' instead of storing it. If 'max' is SIZE_MAX,
 * a character device such as /dev/zero is still limited to 1 GiB.
 */
MUST_CHECK int file_read_pieces(
    const char *path, size_t max, file_chunk_fn *consume, void *context, struct error *err);

/*
 * Validates the start of a file before the rest is read. 'check' is called after 'len' bytes, or at
 * the end of a shorter file. If it returns an error, reading stops with that error.
 */
struct file_beginning {
	size_t len;
	int (*check)(const char *path, const struct secret *prefix, struct error *err);
};
/*
 * Opens a user-specified file for random access. A pipe isn't seekable, so it is read into memory.
 * 'beginning' must not be NULL, and 'path' must remain valid until file_source_close() is called.
 */
MUST_CHECK int file_source_open(const char *path, size_t max,
    const struct file_beginning *beginning, struct source *source, struct error *err);
/* Closes a source. Does nothing if the source is already closed or is zero-initialized. */
void file_source_close(struct source *source);

/*
 * Replaces a file atomically, by writing a temporary file in the same directory, syncing it, and
 * renaming it. A failure leaves the old contents intact and returns ERR_FILE_WRITE.
 *
 * Symbolic links are followed. A special file, such as /dev/stdout or a FIFO, is written directly.
 * The umask applies to 'mode'. If 'mode' gives the group access, the file keeps its group where
 * possible. Temporary files that killed processes left in the directory are removed.
 */
MUST_CHECK int file_write(const char *path, const void *data, size_t len, mode_t mode,
    const struct file_owner *owner, struct error *err);
/*
 * Add this flag to 'mode' when you edit a file. An existing file then keeps its mode and, as far as
 * this user may set them, its owner and group.
 */
#define FILE_KEEP_ACCESS ((mode_t)1 << 16)
/*
 * Add this flag to 'mode' for the output of a tool that imitates AWS's. Two kinds of existing file
 * are then written in place, and not atomically: a file that this user owns, which the calling
 * program might have open, and a bind-mounted file. Such a file gets the mode of a new file where
 * possible. The process must be single-threaded, because its umask changes briefly.
 *
 * This user's file is still replaced if it isn't empty, and either it has another hard link or the
 * caller passes an owner, FILE_KEEP_ACCESS, or FILE_NEVER_REUSE.
 */
#define FILE_ALLOW_IN_PLACE ((mode_t)1 << 17)
/* Add this flag to 'mode' to keep a new file from the group, even in a shared directory. */
#define FILE_NEVER_SHARE ((mode_t)1 << 18)
/* Add this flag to limit FILE_ALLOW_IN_PLACE to empty files and bind-mounted files. */
#define FILE_NEVER_REUSE ((mode_t)1 << 19)
/*
 * Deletes the file that file_write() would replace, or else tries to empty it. Leaves a special
 * file alone, even /dev/stdout if it is redirected to a regular file. Also leaves read-only files
 * and an estate's own files alone.
 */
void file_discard(const char *path);

/*
 * A draft is a file that has been written to disk but isn't yet visible at its path. It lets a
 * caller make sure that the write succeeds before doing something irreversible.
 */
struct file_draft;
/*
 * Writes the data to a temporary file (a draft), and leaves any existing file at 'path' untouched.
 * A special file such as a FIFO isn't written until file_draft_place() is called, so 'data' must
 * remain valid until then.
 */
MUST_CHECK int file_draft_make(const char *path, const void *data, size_t len, mode_t mode,
    const struct file_owner *owner, struct file_draft **draft, struct error *err);
/* Moves the temporary file to its final path. Frees 'draft', even on failure. */
MUST_CHECK int file_draft_place(struct file_draft *draft, struct error *err);
/* Deletes the temporary file and frees 'draft', which may be NULL. */
void file_draft_drop(struct file_draft *draft);

/*
 * Starts writing a large file, which appears at 'path' only when it is complete. Add the data with
 * file_draft_append(). A special file such as a FIFO receives the data immediately.
 */
MUST_CHECK int file_draft_begin(const char *path, mode_t mode, const struct file_owner *owner,
    struct file_draft **draft, struct error *err);
MUST_CHECK int file_draft_append(
    struct file_draft *draft, const void *data, size_t len, struct error *err);
/*
 * Moves the temporary file to its final path. Frees 'draft', even on failure. If a file already
 * exists at that path, the call fails unless 'replacing' is true.
 */
MUST_CHECK int file_draft_end(struct file_draft *draft, bool replacing, struct error *err);

/*
 * Returns true if the directory is shared with its group, which means that it is group-writable and
 * has the setgid bit. Files that this module creates there are shared automatically. For other
 * files, call file_share().
 */
bool directory_is_shared(const char *path);
/*
 * Gives the group the same permissions on an open file as its owner has, if the directory that
 * contains 'path' is shared with the group.
 */
void file_share(int fd, const char *path);

/*
 * Creates a directory and any missing parents. The mode is 0700, or 0755 if 'owner->for_all' is
 * set. Returns ERR_HOME_UNUSABLE on failure.
 */
MUST_CHECK int directory_make(const char *path, const struct file_owner *owner, struct error *err);

/*
 * Sets 'err' to ERR_HOME_UNUSABLE (or ERR_MEMORY) for a directory that can't be used, and returns
 * the error code. 'number' is the errno value. For EACCES, the message also names the inaccessible
 * directory, its owner, and the current user.
 */
int directory_refuse(struct error *err, const char *path, int number);

/* Syncs the directory that contains 'target', so that a new file's name survives a crash. */
void file_sync_directory(const char *target);

bool file_exists(const char *path);
bool file_exists_in(const char *dir, const char *name);
/* Returns true if the directory has the files of a local or shared estate. */
bool directory_is_estate(const char *dir);
/* Returns true if the path is a regular file that the current user can execute. */
bool file_is_program(const char *path);

/* Identifies a file by its device and inode, independent of its name. */
struct file_id {
	unsigned major, minor; /* device numbers */
	uint64_t inode;
};

/*
 * These functions interpret 'dir' and 'path' as openat(2) does. If 'path' is empty, 'dir' is a
 * descriptor for the file itself.
 */
bool file_id_read(int dir, const char *path, struct file_id *id);
bool file_id_matches(const struct file_id *id, int dir, const char *path);

/* Returns the length of the path up to and including its last slash, or 0 if it has no slash. */
size_t file_directory_length(const char *path);

/* Returns "dir/name" in a string that the caller must free, or NULL if memory runs out. */
char *path_join(const char *dir, const char *name);
/*
 * Returns the part of 'path' that follows 'dir', such as "/name" or "". Returns NULL if 'path' is
 * outside 'dir'. 'dir' may end in a slash.
 */
const char *path_within(const char *dir, const char *path);
/* Returns true if a write to 'path' would end up below 'dir', after following symbolic links. */
bool path_resolves_within(const char *dir, const char *path);
/* Returns true if a write to 'path' would create or replace one of any estate's own files. */
bool path_belongs_to_estate(const char *path);
/*
 * Returns true for paths such as /dev/stdin and /proc/self/fd/3, which won't refer to the same file
 * in a later command.
 */
bool path_is_transient(const char *path);

/*
 * Makes a path absolute by prepending the working directory. Symbolic links aren't resolved, and
 * the file doesn't have to exist. The caller must free the result. On failure, returns NULL and
 * sets errno.
 */
char *path_absolute(const char *path);

/* The search path to use if PATH is not set. */
#define DEFAULT_PATH "/usr/local/bin:/usr/bin:/bin"
/*
 * Searches for a program as a shell does. 'list' is the value of PATH, or NULL for the default. The
 * path stored in 'found' may be relative.
 */
bool path_search(const char *list, const char *name, char found[PATH_MAX]);

#endif
