/*
 * Writes and parses the diagnostics that libraries report to 'localhsm run'. Each is one line of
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

/*
 * The first field of a line. A warning uses the name of its risk instead. A note is called
 * "warning" here, because the JAR files of earlier releases write that word.
 */
static const char *const kinds[] = {[DIAGNOSTIC_ERROR] = "error",
    [DIAGNOSTIC_SECONDARY_ERROR] = "secondary",
    [DIAGNOSTIC_NOTE] = "warning",
    [DIAGNOSTIC_WITHDRAWAL] = "withdrawal",
    [DIAGNOSTIC_SUPPRESSION] = "suppression",
    [DIAGNOSTIC_MISMATCH] = "mismatch"};

const char *risk_name(enum risk risk)
{
#define RISK_NAME(constant, name, description) [constant] = (name),
	static const char *const names[] = {EACH_RISK(RISK_NAME)};

	return names[risk];
}

static void format_line(const struct diagnostic *diagnostic, struct bytes *line)
{
	const char *const fields[] = {
	    diagnostic->library, diagnostic->failure, diagnostic->cause, diagnostic->fix};

	bytes_append_text(line, diagnostic->kind == DIAGNOSTIC_WARNING ? risk_name(diagnostic->risk)
								       : kinds[diagnostic->kind]);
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

	diagnostic->risk = RISK_COUNT;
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
		if (kinds[i] && strcmp(kind, kinds[i]) == 0) {
			diagnostic->kind = (enum diagnostic_kind)i;
			return true;
		}
	}
	diagnostic->kind = DIAGNOSTIC_WARNING;
	for (diagnostic->risk = 0; diagnostic->risk < RISK_COUNT; diagnostic->risk++) {
		if (strcmp(kind, risk_name(diagnostic->risk)) == 0)
			return true;
	}
	return false;
}
