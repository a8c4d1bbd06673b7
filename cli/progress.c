/*
 * Draws the progress line from a timer signal, so that it is updated even during one long library
 * call. The signal handler calls only async-signal-safe functions and ioctl(), which is a plain
 * system call on Linux.
 */
#include "cli/progress.h"

#include "base/attributes.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

/* This buffer size is enough for any progress line, because all messages are short constants. */
#define LINE_SIZE 128
#define BAR_WIDTH 20
#define COLUMNS_DEFAULT 80
#define TICK 200000000L /* The interval between redraws, in nanoseconds. */

/* These signals terminate the program by default, so the progress line must be erased first. */
static const int fatal_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

struct line {
	char text[LINE_SIZE];
	size_t len;
};

/*
 * The signal handler reads these variables. They can't change while the handler is running, because
 * the program has only one thread.
 */
static _Atomic(const char *) current_message;
static atomic_size_t count_done, count_total;
static volatile sig_atomic_t is_hidden = 1;
static struct timespec start_time;
/* The line that is currently on the screen. It is empty if no line is shown. */
static struct line drawn;

/* The remaining variables are used only outside the signal handler. */
static timer_t timer;
static bool is_running;
static unsigned n_pauses;

static void append_char(struct line *line, char c)
{
	if (line->len < sizeof(line->text))
		line->text[line->len++] = c;
}

static void append(struct line *line, const char *text)
{
	while (*text != '\0')
		append_char(line, *text++);
}

static void append_number(struct line *line, size_t number)
{
	char digits[24];
	size_t at = sizeof(digits) - 1;

	digits[at] = '\0';
	do {
		digits[--at] = (char)('0' + number % 10);
		number /= 10;
	} while (number > 0);
	append(line, digits + at);
}

/* Formats a progress line, such as "Creating keys: 120 of 300 (4 s) [########............]". */
static void compose(struct line *line)
{
	size_t total = atomic_load(&count_total);
	struct timespec now = start_time;

	clock_gettime(CLOCK_MONOTONIC, &now);
	append(line, atomic_load(&current_message));
	if (total > 0) {
		append(line, ": ");
		append_number(line, atomic_load(&count_done));
		append(line, " of ");
		append_number(line, total);
	}
	append(line, " (");
	append_number(line, (size_t)(now.tv_sec - start_time.tv_sec));
	append(line, " s)");
	if (total == 0)
		return;
	append(line, " [");
	for (size_t i = 1; i <= BAR_WIDTH; i++)
		append_char(line, i * total <= atomic_load(&count_done) * BAR_WIDTH ? '#' : '.');
	append(line, "]");
}

/*
 * Returns the terminal's width minus one. A line that reached the last column would wrap, and then
 * couldn't be erased.
 */
static size_t usable_columns(void)
{
	struct winsize size = {.ws_col = 0};

	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
		return COLUMNS_DEFAULT - 1;
	return size.ws_col - 1U;
}

/*
 * Replaces the progress line on the screen with 'line'. It uses only carriage returns and spaces,
 * which even a dumb terminal supports. The cursor returns to the first column, so that other output
 * starts there.
 */
static void draw_line(const struct line *line)
{
	size_t columns = usable_columns(), len = line->len < columns ? line->len : columns;
	size_t width = drawn.len < columns ? drawn.len : columns;
	struct line out = {.len = 0};
	ssize_t n;

	append_char(&out, '\r');
	for (size_t i = 0; i < len || i < width; i++)
		append_char(&out, (char)(i < len ? line->text[i] : ' '));
	append_char(&out, '\r');
	n = write(STDERR_FILENO, out.text, out.len);
	(void)n;
	drawn = *line;
	drawn.len = len;
}

static bool is_drawn(const struct line *line)
{
	size_t columns = usable_columns(), len = line->len < columns ? line->len : columns;

	return drawn.len == len && memcmp(drawn.text, line->text, len) == 0;
}

/*
 * Returns true if the program is in the foreground and the terminal isn't paused by Ctrl-S. Drawing
 * the progress line must never block the program.
 */
static bool can_draw(void)
{
	struct pollfd pollfd = {.fd = STDERR_FILENO, .events = POLLOUT};

	return tcgetpgrp(STDERR_FILENO) == getpgrp() && poll(&pollfd, 1, 0) == 1 &&
	       (pollfd.revents & POLLOUT) != 0;
}

static void tick(int number UNUSED)
{
	struct line line = {.len = 0};
	int saved = errno;

	if (!is_hidden && can_draw()) {
		compose(&line);
		if (!is_drawn(&line))
			draw_line(&line);
	}
	errno = saved;
}

static void erase_line(void)
{
	const struct line nothing = {.len = 0};

	if (drawn.len > 0)
		draw_line(&nothing);
}

/*
 * Erases the progress line and raises the signal again. SA_RESETHAND has restored the default
 * action, so the signal now terminates the program.
 */
static void on_fatal_signal(int number)
{
	is_hidden = 1;
	erase_line();
	(void)raise(number);
}

static void set_timer(time_t seconds, long interval)
{
	const struct itimerspec when = {.it_value = {seconds, 0}, .it_interval = {0, interval}};

	timer_settime(timer, 0, &when, NULL);
}

static void show(void)
{
	clock_gettime(CLOCK_MONOTONIC, &start_time);
	is_hidden = 0;
	set_timer(1, TICK);
}

static void hide(void)
{
	is_hidden = 1;
	set_timer(0, 0);
	erase_line();
}

/* Leaves alone any signal that has a different handler, such as that of interrupt_hold(). */
static void replace_handlers(void (*from)(int), void (*to)(int))
{
	const struct sigaction action = {.sa_handler = to, .sa_flags = (int)SA_RESETHAND};
	struct sigaction current;

	for (size_t i = 0; i < ARRAY_LENGTH(fatal_signals); i++) {
		if (sigaction(fatal_signals[i], NULL, &current) == 0 && current.sa_handler == from)
			sigaction(fatal_signals[i], &action, NULL);
	}
}

/*
 * Creates the redraw timer. It uses SIGRTMIN, because the caller may be using SIGALRM to limit the
 * program's run time.
 */
static bool create_timer(void)
{
	struct sigaction action = {.sa_handler = tick, .sa_flags = SA_RESTART};
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN};

	/*
	 * Block fatal signals while the line is being drawn, so that a partly drawn line isn't left
	 * on the screen.
	 */
	for (size_t i = 0; i < ARRAY_LENGTH(fatal_signals); i++)
		sigaddset(&action.sa_mask, fatal_signals[i]);
	return sigaction(SIGRTMIN, &action, NULL) == 0 &&
	       timer_create(CLOCK_MONOTONIC, &event, &timer) == 0;
}

void progress_begin(const char *what)
{
	if (!what || !isatty(STDERR_FILENO) || !create_timer())
		return;
	is_running = true;
	n_pauses = 0;
	progress_set(what, 0, 0);
	replace_handlers(SIG_DFL, on_fatal_signal);
	show();
}

void progress_end(void)
{
	if (!is_running)
		return;
	hide();
	timer_delete(timer);
	replace_handlers(on_fatal_signal, SIG_DFL);
	is_running = false;
}

void progress_set(const char *what, size_t done, size_t total)
{
	/*
	 * When the message changes, clear the total first. Otherwise, the signal handler could draw
	 * the new message with the old counts.
	 */
	if (what && what != atomic_load(&current_message)) {
		atomic_store(&count_total, 0);
		atomic_store(&current_message, what);
	}
	atomic_store(&count_done, done);
	atomic_store(&count_total, total);
}

void progress_pause(void)
{
	if (is_running && n_pauses++ == 0)
		hide();
}

void progress_resume(void)
{
	assert(!is_running || n_pauses > 0);
	if (is_running && --n_pauses == 0)
		show();
}
