/*
 * Writes to standard output and standard error without stdio buffering, so that messages aren't
 * split and write errors are detected.
 */
#ifndef LOCALHSM_CLI_OUTPUT_H
#define LOCALHSM_CLI_OUTPUT_H

#include "base/attributes.h"

#include <stddef.h>

/* Writes all of 'data', retrying after partial writes. Returns 0 or an errno value. */
MUST_CHECK int output_write(int fd, const void *data, size_t len);

/*
 * Writes text with its control characters escaped, so that untrusted strings such as key labels
 * can't manipulate the terminal. Newlines are preserved, so the caller must escape any value that
 * has to stay on one line. Returns 0 or an errno value.
 */
MUST_CHECK int output_visible(int fd, const char *text, size_t len);
/*
 * Writes escaped text to standard error. Write errors are ignored, because there is nowhere to
 * report them.
 */
void output_message(const char *text, size_t len);

/* Returns false if standard output is a pipe or socket whose other end has been closed. */
bool output_has_reader(void);

/*
 * Call this once at startup. It ignores SIGPIPE and SIGXFSZ, so that a failed write returns an
 * error instead of killing the process. It also opens /dev/null on any closed standard descriptor,
 * so that a file opened later can't receive that descriptor.
 */
void output_prepare(void);

#endif
