/* Switches between the terminal's original mode and a prompt's mode when signals arrive. */
#include "cli/terminal-mode.h"

#include "base/attributes.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <termios.h>
#include <unistd.h>

/* All of these signals except the first three end the process by default. */
static const int signals[] = {SIGTSTP, SIGCONT, SIGWINCH, SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGALRM,
    SIGUSR1, SIGUSR2, SIGVTALRM, SIGPROF, SIGXCPU, SIGIO, SIGPWR, SIGSTKFLT};

/* The signal handlers read these variables, which change only while the signals are blocked. */
static int terminal;
static struct termios original_mode, prompt_mode;
static struct sigaction saved_actions[NSIG];

static volatile sig_atomic_t is_stopping, is_resumed, is_interrupted;

/* Blocks or unblocks one signal, and returns the previous mask. */
static sigset_t mask_signal(int how, int number)
{
	sigset_t set, before;

	sigemptyset(&set);
	sigaddset(&set, number);
	sigprocmask(how, &set, &before);
	return before;
}

static sigset_t handled_signals(void)
{
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_LENGTH(signals); i++)
		sigaddset(&set, signals[i]);
	return set;
}

/* Leaves the terminal alone if another job is in the foreground, as after 'kill %1'. */
static void restore_original_mode(void)
{
	const sigset_t before = mask_signal(SIG_BLOCK, SIGTTOU);
	const pid_t foreground = tcgetpgrp(terminal);

	if (foreground < 0 || foreground == getpgrp())
		(void)tcsetattr(terminal, TCSANOW, &original_mode);
	sigprocmask(SIG_SETMASK, &before, NULL);
}

/* After 'bg', tcsetattr() stops the job again with SIGTTOU, and completes after 'fg'. */
static void restore_prompt_mode(void)
{
	if (!is_interrupted)
		(void)tcsetattr(terminal, TCSANOW, &prompt_mode);
}

/* Sends SIGTSTP to 'target', which has the same meaning as in kill() and includes this process. */
static void stop(pid_t target)
{
	struct sigaction own;
	sigset_t before;

	restore_original_mode();
	is_stopping = 1;
	sigaction(SIGTSTP, &saved_actions[SIGTSTP], &own);
	before = mask_signal(SIG_UNBLOCK, SIGTSTP);
	(void)kill(target, SIGTSTP);
	sigprocmask(SIG_SETMASK, &before, NULL);
	sigaction(SIGTSTP, &own, NULL);
	is_stopping = 0;
	restore_prompt_mode();
}

/* Detects that a shell has reset the terminal, as after SIGSTOP, which can't be caught. */
static bool has_lost_prompt_mode(void)
{
	struct termios mode;

	return tcgetattr(terminal, &mode) == 0 && mode.c_lflag != prompt_mode.c_lflag;
}

/* SIGWINCH needs no action here, because it only has to interrupt the wait for input. */
static void on_nonfatal_signal(int number)
{
	const int saved_errno = errno;

	if (number == SIGTSTP) {
		stop(getpid());
	} else if (number == SIGCONT && (is_stopping || has_lost_prompt_mode())) {
		restore_prompt_mode();
		is_resumed = 1;
	}
	errno = saved_errno;
}

static void on_fatal_signal(int number)
{
	const int saved_errno = errno;

	is_interrupted = 1;
	restore_original_mode();
	sigaction(number, &saved_actions[number], NULL);
	(void)raise(number);
	errno = saved_errno;
}

static void install_handler(int number)
{
	const struct sigaction nonfatal = {
	    .sa_handler = on_nonfatal_signal, .sa_flags = SA_RESTART};
	/* 'kill %1' also sends SIGCONT, whose handler would stop the job again if it ran first. */
	const struct sigaction fatal = {
	    .sa_handler = on_fatal_signal, .sa_mask = handled_signals()};
	const bool is_fatal = number != SIGTSTP && number != SIGCONT && number != SIGWINCH;

	sigaction(number, NULL, &saved_actions[number]);
	if (saved_actions[number].sa_handler != SIG_IGN)
		sigaction(number, is_fatal ? &fatal : &nonfatal, NULL);
}

bool terminal_mode_read(int fd, struct termios *mode)
{
	/* Unlike tcgetattr(), tcdrain() raises SIGTTOU in the background. */
	(void)tcdrain(fd);
	return tcgetattr(fd, mode) == 0;
}

bool terminal_mode_begin(int fd, void (*change)(void *context), void *context)
{
	const sigset_t handled = handled_signals();
	struct termios mode;
	sigset_t before;

	if (!terminal_mode_read(fd, &mode))
		return false;
	sigprocmask(SIG_BLOCK, &handled, &before);
	terminal = fd;
	original_mode = prompt_mode = mode;
	is_resumed = is_interrupted = 0;
	change(context);
	(void)tcgetattr(fd, &prompt_mode);
	for (size_t i = 0; i < ARRAY_LENGTH(signals); i++)
		install_handler(signals[i]);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return true;
}

void terminal_mode_end(void)
{
	const sigset_t handled = handled_signals();
	sigset_t before;

	sigprocmask(SIG_BLOCK, &handled, &before);
	restore_original_mode();
	for (size_t i = 0; i < ARRAY_LENGTH(signals); i++)
		sigaction(signals[i], &saved_actions[signals[i]], NULL);
	sigprocmask(SIG_SETMASK, &before, NULL);
}

void terminal_mode_suspend(void)
{
	/* A test can pass us a terminal that doesn't control our process group. */
	if (tcgetpgrp(terminal) == getpgrp() && saved_actions[SIGTSTP].sa_handler != SIG_IGN)
		stop(0);
}

bool terminal_mode_take_resumed(void)
{
	if (!is_resumed)
		return false;
	is_resumed = 0;
	return true;
}

bool terminal_mode_is_interrupted(void)
{
	return is_interrupted != 0;
}
