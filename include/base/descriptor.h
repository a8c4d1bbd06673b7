/*
 * Files that stay open between calls. A library shares its descriptor table with an application
 * that may fork, close descriptors that it did not open, or open the same files. So:
 *
 * - A forked child does not inherit these descriptors, nor the locks that belong to them.
 * - A number that now belongs to another file is neither used nor closed.
 * - Closing keeps the POSIX locks that other code in the process holds on the same file.
 */
#ifndef LOCALHSM_BASE_DESCRIPTOR_H
#define LOCALHSM_BASE_DESCRIPTOR_H

#include "base/attributes.h"

#include <stdbool.h>
#include <sys/types.h>

struct descriptor;

/* As open(2), close-on-exec and never with a number below 3. NULL with errno set. */
MUST_CHECK struct descriptor *descriptor_open(const char *path, int flags, mode_t mode);
/*
 * For a descriptor that a library opens and closes: a child does not inherit it, and
 * descriptor_verify works. descriptor_disown forgets it without closing it, and takes NULL.
 */
MUST_CHECK struct descriptor *descriptor_adopt(int fd);
void descriptor_disown(struct descriptor *descriptor);
/* Between these two calls nothing gets a number below 3, which the application may print to. */
struct descriptor_fillers {
	int fds[3];
};
struct descriptor_fillers descriptor_fill_standard(void);
void descriptor_free_standard(const struct descriptor_fillers *fillers); /* keeps errno */

/* Releases its locks. Takes NULL, and keeps errno. */
void descriptor_close(struct descriptor *descriptor);

/*
 * Whether this process has opened it and still has it. False for NULL. Ask each time that the
 * application has had control.
 */
bool descriptor_verify(struct descriptor *descriptor);
/* The number. -1 for NULL, in a child, and after descriptor_verify has failed. */
int descriptor_fd(const struct descriptor *descriptor);
/* Whether path still names the file that was opened. */
bool descriptor_is_at(const struct descriptor *descriptor, const char *path);

#endif
