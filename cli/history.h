/*
 * Command history. The session's history is kept in memory, and includes mistyped lines so that
 * they can be corrected. The history file has one command per line and is readable only by its
 * owner. It never gets a line that was not understood, because that could contain a password.
 */
#ifndef LOCALHSM_CLI_HISTORY_H
#define LOCALHSM_CLI_HISTORY_H

#include "cli/command.h"

#include <stdbool.h>

struct bytes;
struct parsed;
struct words;

#define HISTORY_LINES 1000

/*
 * Appends the session's history entry for a line to out, and returns true if the entry may also be
 * saved in the history file. Passwords are left out, so a recalled command prompts for them.
 * Unprintable characters are quoted. A line that starts with a space is never saved.
 */
bool history_entry(const struct program *program, const char *line, const struct words *words,
    const struct parsed *parsed, struct bytes *out);
/* The same for a line that isn't run as a command, such as one with an unclosed quote. */
void history_entry_of_text(const struct program *program, const char *line, struct bytes *out);

/* Calls add for each of the last HISTORY_LINES lines of the file, oldest first. Ignores errors. */
void history_load(const char *path, void (*add)(void *to, const char *line), void *to);
/* Appends a line to the file. Ignores errors. */
void history_save(const char *path, const char *line);

#endif
