/*
 * Manages file descriptors that stay open between calls. Our libraries run inside applications that
 * may fork, close descriptors that they didn't open, or open the same files. This module therefore
 * guarantees the following:
 *
 * - A forked child doesn't inherit these descriptors or their locks.
 * - A descriptor number that was reused for another file is neither used nor closed.
 * - Closing a descriptor doesn't release POSIX locks that other code in the process holds on the
 *   same file.
 */
#ifndef LOCALHSM_BASE_DESCRIPTOR_H
#define LOCALHSM_BASE_DESCRIPTOR_H

#include "base/attributes.h"

#include <sys/types.h>

struct descriptor;

/*
 * Like open(2), but the descriptor is close-on-exec and is never 0, 1, or 2. On failure, returns
 * NULL and sets errno.
 */
MUST_CHECK struct descriptor *descriptor_open(const char *path, int flags, mode_t mode);
/*
 * Starts tracking a descriptor that a third-party library opens and closes. Forked children then
 * don't inherit the descriptor, and descriptor_verify() can check it.
 */
MUST_CHECK struct descriptor *descriptor_adopt(int fd);
/* Stops tracking a descriptor without closing it. Accepts NULL. */
void descriptor_disown(struct descriptor *descriptor);
/*
 * Dummy descriptors that occupy the numbers of any closed standard streams. Otherwise, a newly
 * opened file could become descriptor 1 or 2, and the application's output would corrupt the file.
 */
struct descriptor_fillers {
	int fds[3];
};
struct descriptor_fillers descriptor_fill_standard(void);
/* Closes the dummy descriptors that descriptor_fill_standard() opened. Preserves errno. */
void descriptor_free_standard(const struct descriptor_fillers *fillers);

/* Releases the descriptor's locks and closes it. Accepts NULL, and preserves errno. */
void descriptor_close(struct descriptor *descriptor);

/*
 * Returns true if this process opened the descriptor and it still refers to the same file. Returns
 * false for NULL. Call this function whenever application code has run, because the application may
 * have closed the descriptor.
 */
bool descriptor_verify(struct descriptor *descriptor);
/*
 * Returns the file descriptor number. Returns -1 if 'descriptor' is NULL, was inherited through
 * fork(), or has failed descriptor_verify().
 */
int descriptor_fd(const struct descriptor *descriptor);
/* Returns true if 'path' still refers to the file that was opened. */
bool descriptor_is_at(const struct descriptor *descriptor, const char *path);

#endif
