/*
 * Records which errors the tests raise, by creating one entry per error name in RECORD_DIRECTORY.
 * With -Drecord-errors=true, the linker wraps the functions in base/error.c with these functions.
 */
#include "base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ARGUMENTS_MAX 8

int real_raise(struct error *err, enum error_code code, ...) __asm__("__real_error_raise_list");
int record_raise(struct error *err, enum error_code code, ...) __asm__("__wrap_error_raise_list");
int record_raisef(struct error *err, enum error_code code, const char *format, ...) __asm__(
    "__wrap_error_raisef") PRINTF_LIKE(3, 4);

/*
 * Records an error with a raw system call, because some tests count C library calls and make them
 * fail.
 */
static void record(enum error_code code)
{
	char path[sizeof(RECORD_DIRECTORY) + 64];
	int saved = errno;

	/*
	 * Ignore the unit test of the error module, which raises errors only to check their
	 * messages.
	 */
	if (strcmp(program_invocation_short_name, "test-base-error") == 0)
		return;
	/* A drill sets both variables, and would take the record for a write by its command. */
	if (getenv("LOCALHSM_TRIAL") && getenv("AWS_MAX_ATTEMPTS"))
		return;
	(void)snprintf(path, sizeof(path), "%s/%s", RECORD_DIRECTORY, error_name(code));
	(void)syscall(SYS_symlinkat, program_invocation_short_name, AT_FDCWD, path);
	errno = saved;
}

int record_raise(struct error *err, enum error_code code, ...)
{
	const char *words[ARGUMENTS_MAX] = {NULL};
	va_list list;

	va_start(list, code);
	for (size_t i = 0; i < ARGUMENTS_MAX && (i == 0 || words[i - 1]); i++)
		words[i] = va_arg(list, const char *);
	va_end(list);
	record(code);
	return real_raise(err, code, words[0], words[1], words[2], words[3], words[4], words[5],
	    words[6], words[7], (const char *)NULL);
}

int record_raisef(struct error *err, enum error_code code, const char *format, ...)
{
	va_list list;

	record(code);
	va_start(list, format);
	error_vraisef(err, code, format, list);
	va_end(list);
	return (int)code;
}
