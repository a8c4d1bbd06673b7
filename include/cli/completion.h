/*
 * These functions let an option's completion callback inspect the rest of the command line, so that
 * it can offer only values that the command accepts. Each takes the callback's 'to' argument.
 */
#ifndef LOCALHSM_CLI_COMPLETION_H
#define LOCALHSM_CLI_COMPLETION_H

#include <stddef.h>

/* Returns the full name of the command, such as "key list". */
const char *completion_path(const void *to);
/* Returns the name of the option whose value is being completed, without its hyphens. */
const char *completion_option_name(const void *to);
/*
 * Returns a value that the user has already typed for the option 'name'. 'index' selects which
 * value, starting at 0. Returns NULL if 'index' is out of range.
 */
const char *completion_value(const void *to, const char *name, size_t index);

/*
 * Attaches a note, such as a cluster's name, to a candidate. A list of completions shows the note
 * next to the candidate, but the note is never inserted into the command line.
 */
void completion_add_note(void *to, const char *candidate, const char *note);

/* A completion callback that offers file names. An OPTION_PATH doesn't need it, but a list does. */
void complete_paths(
    void *app, const char *word, void (*add)(void *to, const char *candidate), void *to);

#endif
