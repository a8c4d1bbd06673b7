/*
 * Handles Ctrl-C and termination signals. The simulator library has no signal handlers of its own,
 * so this file gives it callbacks that report whether a signal has arrived.
 */
#include "cli/interrupt.h"

#include "base/ports.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

#define MILLISECONDS_PER_SECOND 1000
#define NANOSECONDS_PER_MILLISECOND 1000000
#define NANOSECONDS_PER_SECOND 1000000000L

/*
 * Set when a signal interrupts a sleep. The flag is thread-local, so that the signal doesn't also
 * wake the server's sleeping worker threads.
 */
static thread_local volatile sig_atomic_t is_sleep_interrupted;
static atomic_int caught_signal; /* The number of the signal that was caught, or 0. */
static volatile sig_atomic_t is_deferred;
/* The action for SIGINT that interrupt_hold() replaced. It handles a second Ctrl-C. */
static struct sigaction replaced_action;

static void on_signal_during_sleep(int number UNUSED)
{
	is_sleep_interrupted = 1;
}

static void on_termination_signal(int number, siginfo_t *info, void *context UNUSED)
{
	caught_signal = number;
	/*
	 * Only Ctrl-C, which the kernel sends, lets the next one end the process. A program may
	 * repeat its signal: timeout(1) signals both its child and its process group.
	 */
	if (number == SIGINT && info->si_code == SI_KERNEL) {
		sigaction(SIGINT, &replaced_action, NULL);
		is_deferred = 1;
	}
}

static bool is_interrupted(void *context UNUSED)
{
	return caught_signal != 0;
}

static void sleep_until(const struct timespec *end)
{
	while (!is_sleep_interrupted && !caught_signal &&
	       clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, end, NULL) == EINTR)
		continue;
}

static bool sleep_interruptibly(void *context UNUSED, unsigned milliseconds)
{
	struct sigaction action = {.sa_handler = on_signal_during_sleep}, saved;
	struct timespec end = {0, 0};
	sigset_t blocked;
	bool needs_handler;

	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_nsec += (long)(milliseconds % MILLISECONDS_PER_SECOND) * NANOSECONDS_PER_MILLISECOND;
	end.tv_sec += milliseconds / MILLISECONDS_PER_SECOND + end.tv_nsec / NANOSECONDS_PER_SECOND;
	end.tv_nsec %= NANOSECONDS_PER_SECOND;
	is_sleep_interrupted = 0;
	sigaction(SIGINT, NULL, &saved);
	pthread_sigmask(SIG_BLOCK, NULL, &blocked);
	needs_handler = saved.sa_handler == SIG_IGN && !sigismember(&blocked, SIGINT);
	if (needs_handler)
		sigaction(SIGINT, &action, NULL);
	sleep_until(&end);
	if (needs_handler)
		sigaction(SIGINT, &saved, NULL);
	return !is_sleep_interrupted && !caught_signal;
}

void interrupt_end_sleep(struct ports *ports)
{
	ports->sleep = sleep_interruptibly;
}

void interrupt_hold(struct ports *ports)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
	struct sigaction action = {
	    .sa_sigaction = on_termination_signal, .sa_flags = SA_SIGINFO | SA_RESTART};
	struct sigaction saved;

	/* On a terminal, this replaces the progress line's handlers, which end the process. */
	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
		if (sigaction(signals[i], NULL, &saved) == 0 && saved.sa_handler != SIG_IGN &&
		    saved.sa_sigaction != on_termination_signal)
			sigaction(
			    signals[i], &action, signals[i] == SIGINT ? &replaced_action : NULL);
	}
	ports->is_interrupted = is_interrupted;
	ports->sleep = sleep_interruptibly;
}

int interrupt_signal(void)
{
	return caught_signal;
}

void interrupt_defer(void)
{
	is_deferred = 1;
}

bool interrupt_is_deferred(void)
{
	return is_deferred != 0;
}

static void raise_sigint(void)
{
	const struct sigaction action = {.sa_handler = SIG_DFL};

	sigaction(SIGINT, &action, NULL);
	(void)raise(SIGINT);
}

void interrupt_pass_on(int status)
{
	/*
	 * If Ctrl-C interrupted the command, raise SIGINT again. Wait until exit to do so, because
	 * the program must first log out and close its files.
	 */
	if ((is_deferred || (caught_signal == SIGINT && status != 0)) && atexit(raise_sigint) != 0)
		raise_sigint();
}
