/*
 * Simulates two things that AWS's cloudhsm-cli might do when its input is a pipe: buffer its
 * output, and mix prompts and log lines into its output.
 */
#include "cli/piped.h"

#include "base/guess.h"
#include "cli/output.h"
#include "cli/shell.h"
#include "cli/style/style.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define LINE_MAX_BYTES 512

/* AWS's client prints this text at startup if it can't write to its log file. */
static const char log_failure[] =
    "thread 'CloudHSM Worker' panicked at 'failed to create appender: Os { code: 13, kind: "
    "PermissionDenied, message: \"Permission denied\" }', src/rolling.rs:499:53\n"
    "note: run with `RUST_BACKTRACE=1` environment variable to display a backtrace\n"
    "Error writing to log file. Falling back to standard error.\n";

/*
 * Writes to standard output. Errors are ignored, because the same error will be reported when the
 * next command writes its output.
 */
static void write_noise(const char *text)
{
	const int failed = output_visible(STDOUT_FILENO, text, strlen(text));

	(void)failed;
}

/*
 * Simulates output buffering by redirecting standard output to an in-memory file until the session
 * ends. Each command still runs as soon as it is read.
 */
static int buffer_output(struct piped *piped)
{
	const int buffer_fd = memfd_create("answers", MFD_CLOEXEC);
	int failed = 0;

	if (buffer_fd < 0)
		return errno;
	piped->output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
	if (piped->output < 0 || dup2(buffer_fd, STDOUT_FILENO) < 0)
		failed = errno;
	close(buffer_fd);
	return failed;
}

int piped_begin(struct piped *piped, const struct shell *shell)
{
	piped->output = -1;
	piped->is_piped =
	    !style_of_program(shell->program)->prompts_in_pipes && !isatty(STDIN_FILENO);
	if (piped->is_piped && guess_is_other(GUESS_SESSION_PROMPTS))
		write_noise(log_failure);
	return piped->is_piped && guess_is_other(GUESS_SESSION_ANSWERS) ? buffer_output(piped) : 0;
}

static int copy_buffered_output(int to)
{
	char chunk[16384];
	ssize_t len;
	int failed = 0;

	for (off_t at = 0; failed == 0; at += len) {
		len = pread(STDOUT_FILENO, chunk, sizeof(chunk), at);
		if (len <= 0)
			return len < 0 ? errno : 0;
		failed = output_write(to, chunk, (size_t)len);
	}
	return failed;
}

int piped_end(struct piped *piped)
{
	int failed;

	if (piped->output < 0)
		return 0;
	failed = copy_buffered_output(piped->output);
	(void)dup2(piped->output, STDOUT_FILENO);
	close(piped->output);
	piped->output = -1;
	return failed;
}

/*
 * No newline follows the prompt, because piped input isn't echoed. The command's output therefore
 * starts on the same line as the prompt.
 */
void piped_prompt(const struct piped *piped, const char *prompt)
{
	char stamp[32] = "", text[LINE_MAX_BYTES];
	struct tm parts;
	time_t now;

	if (!piped->is_piped || !guess_is_other(GUESS_SESSION_PROMPTS))
		return;
	now = time(NULL);
	if (gmtime_r(&now, &parts))
		(void)strftime(stamp, sizeof(stamp), "%Y-%m-%dT%H:%M:%S.000Z", &parts);
	(void)snprintf(text, sizeof(text),
	    "%s INFO  [%d] ThreadId(1) [cloudhsm_provider::hsm1::connection::connection_pool] "
	    "Adding HSM connection to connection pool: HsmConnection { hsm_info: HSM { IP: "
	    "\"192.0.2.1\", Port: 2223 } }\n%s",
	    stamp, (int)getpid(), prompt);
	write_noise(text);
}

void piped_record(const struct piped *piped)
{
	if (!piped->is_piped)
		return;
	guess_record(GUESS_SESSION_PROMPTS);
	guess_record(GUESS_SESSION_ANSWERS);
}
