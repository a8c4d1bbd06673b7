/*
 * Captures the output and errors of each command, removes secrets, and passes the result to the
 * program's 'record' hook. Call record_begin() before each command, and record_end() after it.
 */
#ifndef LOCALHSM_CLI_RECORD_H
#define LOCALHSM_CLI_RECORD_H

struct bytes;
struct error;
struct parsed;
struct shell;
struct words;

/* Discards the saved output and error of the previous command. Call this before each command. */
void record_begin(struct shell *shell);
/* Saves a chunk of the command's output for the journal. Only the first 64 KiB are kept. */
void record_answer(struct shell *shell, const struct bytes *answer);
/* Saves the message of a usage error for the journal. */
void record_refusal(struct shell *shell, const char *message);
/*
 * Passes the redacted command line and its result to the program's 'record' hook, which logs them.
 * Sets 'shell->was_understood' if the line is safe to save in the history file.
 */
void record_end(struct shell *shell, const struct words *words, const struct parsed *parsed,
    int status, const struct error *err);
/*
 * Call this for the "quit" or "exit" command that ends a session. That command is normally left out
 * of the journal. The exception is when localhsm's handling of it relied on a guess, because the
 * user should be able to review the guess.
 */
void record_last_line(struct shell *shell, const char *line);

#endif
