/*
 * Keeps the terminal usable while a prompt has changed its mode, for example to turn off echo.
 *
 * Between terminal_mode_begin() and terminal_mode_end(), the terminal gets its original mode back
 * before a signal stops or ends the process, and gets the prompt's mode again when the process
 * continues. These signals, and a resize of the terminal, make poll() fail with EINTR. Only one
 * prompt can be active at a time.
 */
#ifndef LOCALHSM_CLI_TERMINAL_MODE_H
#define LOCALHSM_CLI_TERMINAL_MODE_H

struct termios;

/*
 * Reads the terminal's mode. A background job is first stopped until it is in the foreground,
 * because it would otherwise read the mode of the shell's line editor.
 */
bool terminal_mode_read(int fd, struct termios *mode);

/*
 * Saves the mode of the terminal 'fd', and calls 'change' to set the prompt's mode. Returns false,
 * and changes nothing, if the terminal is unusable.
 */
bool terminal_mode_begin(int fd, void (*change)(void *context), void *context);
/* Restores the terminal's original mode and the signal handlers. */
void terminal_mode_end(void);

/*
 * Handles Ctrl-Z by stopping the whole job, including the rest of a pipeline and any calling
 * script. Returns when the job continues, or immediately if there is no job control.
 *
 * Prompts read Ctrl-Z as a key. If the terminal sent the signal instead, a calling script could
 * stop, and the shell could take over the terminal, before we had restored its mode.
 */
void terminal_mode_suspend(void);
/* Returns true once after each suspension. The caller must then print its prompt again. */
bool terminal_mode_take_resumed(void);
/*
 * Returns true if a termination signal arrived, and the program's own handler let the process go
 * on. The terminal has its original mode again, so the caller must stop reading.
 */
bool terminal_mode_is_interrupted(void);

#endif
