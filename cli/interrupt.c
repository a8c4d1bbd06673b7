/*
 * Handles Ctrl-C and termination signals. The simulator's engine installs no signal handlers, so it
 * learns of signals only through the callbacks that this file installs.
 */
#include "cli/interrupt.h"

#include "base/ports.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

#define MILLISECONDS 1000
#define NANOSECONDS_A_MILLISECOND 1000000
#define NANOSECONDS 1000000000L

/*
 * This flag is thread-local because the server's worker threads also sleep, and a signal must not
 * wake them.
 */
static _Thread_local volatile sig_atomic_t ends_sleep;
static atomic_int ends_command; /* The number of the signal that was caught, or 0. */
static volatile sig_atomic_t is_deferred;

static void end_sleep(int number UNUSED)
{
	ends_sleep = 1;
}

static void end_command(int number, siginfo_t *info, void *context UNUSED)
{
	ends_command = number;
	if (number == SIGINT && info->si_code == SI_KERNEL)
		is_deferred = 1;
}

static bool is_interrupted(void *context UNUSED)
{
	return ends_command != 0;
}

static void sleep_until(const struct timespec *end)
{
	while (!ends_sleep && !ends_command &&
	       clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, end, NULL) == EINTR)
		continue;
}

static bool sleep_or_end(void *context UNUSED, unsigned milliseconds)
{
	struct sigaction action = {.sa_handler = end_sleep}, before;
	struct timespec end = {0, 0};
	sigset_t blocked;
	bool catches;

	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_nsec += (long)(milliseconds % MILLISECONDS) * NANOSECONDS_A_MILLISECOND;
	end.tv_sec += milliseconds / MILLISECONDS + end.tv_nsec / NANOSECONDS;
	end.tv_nsec %= NANOSECONDS;
	ends_sleep = 0;
	sigaction(SIGINT, NULL, &before);
	pthread_sigmask(SIG_BLOCK, NULL, &blocked);
	catches = before.sa_handler == SIG_IGN && !sigismember(&blocked, SIGINT);
	if (catches)
		sigaction(SIGINT, &action, NULL);
	sleep_until(&end);
	if (catches)
		sigaction(SIGINT, &before, NULL);
	return !ends_sleep && !ends_command;
}

void interrupt_end_sleep(struct ports *ports)
{
	ports->sleep = sleep_or_end;
}

void interrupt_hold(struct ports *ports)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
	struct sigaction action = {
	    .sa_sigaction = end_command, .sa_flags = (int)(SA_SIGINFO | SA_RESTART | SA_RESETHAND)};
	struct sigaction before;

	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
		if (sigaction(signals[i], NULL, &before) == 0 && before.sa_handler == SIG_DFL)
			sigaction(signals[i], &action, NULL);
	}
	ports->is_interrupted = is_interrupted;
	ports->sleep = sleep_or_end;
}

int interrupt_signal(void)
{
	return ends_command;
}

void interrupt_defer(void)
{
	is_deferred = 1;
}

bool interrupt_is_deferred(void)
{
	return is_deferred != 0;
}

static void die_of_interrupt(void)
{
	const struct sigaction action = {.sa_handler = SIG_DFL};

	sigaction(SIGINT, &action, NULL);
	(void)raise(SIGINT);
}

void interrupt_pass_on(int status)
{
	/*
	 * Defer raising SIGINT until exit, because the program must first log out and close its
	 * files.
	 */
	if ((is_deferred || (ends_command == SIGINT && status != 0)) &&
	    atexit(die_of_interrupt) != 0)
		die_of_interrupt();
}
