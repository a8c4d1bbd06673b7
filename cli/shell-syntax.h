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
/* Returns a tip for a line that could not be split into words, or NULL if there is no tip. */
const char *shell_syntax_tip_for_text(const char *line);

/*
 * If 'err' reports a file that can't be opened and has no specific hint, adds a hint about the
 * file's path.
 */
void shell_syntax_advise_path(struct error *err);

/*
 * If 'path' starts with "~/", "$HOME/", or "${HOME}/", returns the rest of the path, including the
 * slash. Otherwise returns NULL.
 */
const char *shell_syntax_after_home(const char *path);

#endif
