/* Interrupts by the user (Ctrl-C, or a request to end), passed to the engine through its ports. */
#ifndef LOCALHSM_CLI_INTERRUPT_H
#define LOCALHSM_CLI_INTERRUPT_H

#include <stdbool.h>

struct ports;

/*
 * Replaces the port `sleep` by one that Ctrl-C ends early. That includes sessions, which ignore
 * Ctrl-C while a command runs.
 */
void interrupt_end_sleep(struct ports *ports);

/*
 * From now on the first Ctrl-C, or request to end, does not end the process: the ports
 * `is_interrupted` and `sleep` report it. Only a second Ctrl-C ends the process. Signals that are
 * ignored stay ignored.
 */
void interrupt_hold(struct ports *ports);
/* The signal that interrupt_hold has caught, or 0. */
int interrupt_signal(void);

/* Notes a Ctrl-C that was caught only to clean up first. */
void interrupt_defer(void);
bool interrupt_is_deferred(void);
/*
 * After a Ctrl-C that was held or deferred, makes the process die of SIGINT when it exits: only then
 * does a shell end the calling script. status is that of the command. One that succeeded keeps its
 * status if the signal came from another process, which then has no script to end.
 */
void interrupt_pass_on(int status);

#endif
