/*
 * Interactive sessions don't support shell syntax, such as comments, pipes, redirections, and path
 * expansion. These functions detect such syntax, or a pasted prompt, in a command that has already
 * failed, and suggest a fix. They don't affect which commands are accepted.
 */
#ifndef LOCALHSM_CLI_SHELL_SYNTAX_H
#define LOCALHSM_CLI_SHELL_SYNTAX_H

struct error;
struct parsed;
struct program;
struct words;

/*
 * Checks whether shell syntax, such as a pipe, caused a usage error in an interactive session.
 * Returns a tip for the user if so, and NULL otherwise.
 */
const char *shell_syntax_tip(
    const struct program *program, const struct words *words, const struct parsed *parsed);
/*
 * Checks whether a shell comment, such as "# don't", caused a quoting error in 'line'. Returns a
 * tip for the user if so, and NULL otherwise.
 */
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
