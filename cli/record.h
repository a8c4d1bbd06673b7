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

void record_begin(struct shell *shell);
/* Appends a chunk of the command's output to the record. Only the first 64 KiB are kept. */
void record_answer(struct shell *shell, const struct bytes *answer);
/* Saves the message of a usage error in the record. */
void record_refusal(struct shell *shell, const char *message);
/*
 * Passes the redacted command line and its result to the program's 'record' hook. Also sets
 * 'shell->was_understood'.
 */
void record_end(struct shell *shell, const struct words *words, const struct parsed *parsed,
    int status, const struct error *err);
/*
 * Handles the "quit" or "exit" line that ends a session. The line is recorded only if it relied on
 * behavior that may differ on AWS.
 */
void record_last_line(struct shell *shell, const char *line);

#endif
