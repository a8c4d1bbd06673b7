/* Declares the file helpers that are private to src/base. */
#ifndef LOCALHSM_BASE_FILES_PRIVATE_H
#define LOCALHSM_BASE_FILES_PRIVATE_H

#include "base/error.h"

#include <sys/types.h>

struct file_owner;

/*
 * Sets 'err' to the error 'code', with a message that contains the path and strerror(number). If
 * 'number' is ENOMEM, the error is ERR_MEMORY instead. Returns the error code.
 */
int file_raise_errno(struct error *err, enum error_code code, const char *path, int number);

/* Closes a descriptor and preserves errno. Does nothing if 'fd' is -1. */
void file_close_quietly(int fd);

/* Writes the whole buffer, retrying after partial writes. Returns 0, or -1 with errno set. */
int file_write_all(int fd, const void *data, size_t len);

/* Returns N if the path is /dev/fd/N or /proc/self/fd/N, and otherwise -1. */
int file_descriptor_named(const char *path);

/*
 * Follows symbolic links, and returns the final path, which the caller must free. On failure,
 * returns NULL and sets errno.
 *
 * Unlike realpath(3), this function doesn't require the file to exist. It also doesn't follow
 * /proc/self/fd/N. Otherwise, a write to /dev/stdout could replace the file that stdout is
 * redirected to.
 */
char *file_resolve(const char *path);

/*
 * Returns the directory part of a path, such as "dir/" or ".". The caller must free the result.
 * Returns NULL if memory runs out.
 */
char *file_directory(const char *path);

/*
 * Sets a new directory's owner. If the parent directory is shared with a group, also gives that
 * group access to the new directory. Returns 0, or -1 with errno set.
 */
int directory_hand_over(const char *path, const struct file_owner *owner);

/*
 * Returns a new temporary file name in the same directory as 'target'. The caller must free the
 * result. On failure, returns NULL and sets errno.
 */
char *file_temporary_name(const char *target);
/*
 * Creates and locks a temporary file in the same directory as 'target'. Returns its descriptor, or
 * -1 with errno set. The caller must free '*name'.
 */
int file_temporary_open(const char *target, mode_t mode, char **name);
/* Removes temporary files that killed processes left in the same directory as 'target'. */
void file_temporary_sweep(const char *target);

/*
 * Opens 'target' for writing if it is bind-mounted, or is this user's empty file. With 'may_reuse',
 * this user's file can have contents, unless it has another hard link. Otherwise returns -1.
 */
int file_in_place_open(const char *target, bool may_reuse);
/* Reserves disk space without changing the contents. Returns 0, or -1 with errno set. */
int file_in_place_reserve(int fd, size_t len);
/*
 * Waits for other writers, and then makes them wait until 'fd' is closed. Call this before you
 * change the mode or the contents, so that the file ends with both from the same writer.
 */
void file_in_place_lock(int fd);
/* Gives the file the mode that a new file would get, if this user may change the mode. */
void file_in_place_set_mode(int fd, const char *target, mode_t mode);
/* Overwrites the contents. A failure sets errno, returns -1, and leaves an empty file empty. */
int file_in_place_write(int fd, const void *data, size_t len);

#endif
