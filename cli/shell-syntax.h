/*
 * Explains shell syntax that users type or paste into an interactive session, which doesn't support
 * it: prompts, comments, pipes, redirections, and the expansion of paths. These functions only
 * describe a command that has already failed. They never change what is accepted.
 */
#ifndef LOCALHSM_CLI_SHELL_SYNTAX_H
#define LOCALHSM_CLI_SHELL_SYNTAX_H

struct error;
struct parsed;
struct program;
struct words;

/* Returns a tip for a usage error in a session, or NULL if the line contains no shell syntax. */
const char *shell_syntax_tip(
    const struct program *program, const struct words *words, const struct parsed *parsed);
/* The same for a line that could not be split into words. */
const char *shell_syntax_tip_for_text(const char *line);

/* If err reports a file that can't be opened, replaces its hint with one about that path. */
void shell_syntax_advise_path(struct error *err);

/* If path starts with "~/", "$HOME/" or "${HOME}/", returns the part from the slash. Else NULL. */
const char *shell_syntax_after_home(const char *path);

#endif
