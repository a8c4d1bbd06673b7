/*
 * Writes and parses the errors that libraries report to 'localhsm run'. Each error is one line of
 * tab-separated, escaped fields.
 */
#include "base/diagnostic.h"

#include "base/bytes.h"
#include "base/descriptor.h"
#include "base/visible.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *const kinds[] = {[DIAGNOSTIC_ERROR] = "error",
    [DIAGNOSTIC_SECONDARY_ERROR] = "secondary",
    [DIAGNOSTIC_WARNING] = "warning"};

static void format_line(const struct diagnostic *diagnostic, struct bytes *line)
{
	const char *const fields[] = {
	    diagnostic->library, diagnostic->failure, diagnostic->cause, diagnostic->fix};

	bytes_append_text(line, kinds[diagnostic->kind]);
	for (size_t i = 0; i < ARRAY_LENGTH(fields); i++) {
		bytes_append_char(line, '\t');
		visible_append_line(line, fields[i]);
	}
	bytes_append_char(line, '\n');
}

void diagnostic_append(const char *path, const struct diagnostic *diagnostic)
{
	const int saved = errno;
	struct descriptor *file = descriptor_open(path, O_WRONLY | O_APPEND | O_NONBLOCK, 0);
	struct bytes line = BYTES_INIT;
	struct stat status;

	format_line(diagnostic, &line);
	/* A single write keeps the lines of concurrent processes from being interleaved. */
	if (file && !bytes_failed(&line) && fstat(descriptor_fd(file), &status) == 0 &&
	    status.st_size < DIAGNOSTICS_SIZE_MAX)
		(void)!write(descriptor_fd(file), line.data, line.len);
	descriptor_close(file);
	bytes_done(&line);
	errno = saved;
}

bool diagnostic_parse(char *line, struct diagnostic *diagnostic)
{
	const char *kind = strsep(&line, "\t");

	diagnostic->library = strsep(&line, "\t");
	diagnostic->failure = strsep(&line, "\t");
	diagnostic->cause = strsep(&line, "\t");
	diagnostic->fix = strsep(&line, "\n");
	/*
	 * Reject a line that was truncated, for example by a full disk. Such a line either has no
	 * newline, or has extra tabs because the next line was appended to it.
	 */
	if (!line || strchr(diagnostic->fix, '\t'))
		return false;
	for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++) {
		if (strcmp(kind, kinds[i]) == 0) {
			diagnostic->kind = (enum diagnostic_kind)i;
			return true;
		}
	}
	return false;
}
