/*
 * Declares the functions that imitate clap, the Rust argument parser that AWS's cloudhsm-cli uses.
 * The clap_ functions are callbacks. See struct cli_style for their documentation.
 *
 * style.c registers the callbacks and parses the arguments. The framework then calls help.c to
 * print help, usage.c to report a usage error, or format.c to print the command's output.
 */
#ifndef LOCALHSM_CLI_STYLE_CLAP_CLAP_H
#define LOCALHSM_CLI_STYLE_CLAP_CLAP_H

#include "cli/style/style.h"

void clap_help(
    const struct program *program, const char *path, enum help_mode mode, struct bytes *out);
int clap_usage(const struct program *program, const struct words *words,
    const struct parsed *parsed, bool interactive, struct bytes *out);
void clap_man_synopsis(const struct program *program, struct bytes *out);
void clap_man_commands(const struct program *program, struct bytes *out);

/*
 * Appends a usage line, such as "Usage: cloudhsm-cli user create [OPTIONS] --username <USERNAME>",
 * and a newline.
 */
void help_usage_line(
    const struct program *program, const char *path, bool interactive, struct bytes *out);
/*
 * Appends a group of mutually exclusive options, such as "<--data <DATA>|--data-path <DATA_PATH>>".
 */
void help_append_one_of(const struct command *command, unsigned one_of, struct bytes *out);

#endif
