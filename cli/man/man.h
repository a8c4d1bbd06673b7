/*
 * Generates man pages in mdoc format from a program's command tables.
 *
 * The build first runs a program with the hidden argument __pages, which calls man_list_pages(). It
 * then runs the program with __man for each page, which calls man_print(). The pages come from the
 * same tables as the parser and the help, so they always list the current options.
 */
#ifndef LOCALHSM_CLI_MAN_MAN_H
#define LOCALHSM_CLI_MAN_MAN_H

#include "base/attributes.h"
#include "cli/command.h"

struct bytes;

/* The date of every man page, in the format of mdoc's .Dd macro. */
#define MAN_DATE "November 28, 2026"

/* Ends a page's prologue, and turns off hyphenation as man/whole-words.roff does. */
#define MAN_PROLOGUE_END ".Os\n.hlm 0\n.cflags 0 -\n"

/*
 * Appends the man page of the command or group that 'path' names, or of the whole program if 'path'
 * is NULL. Returns 0, ERR_MEMORY, or ERR_USAGE if there is no such command.
 */
MUST_CHECK int man_print(const struct program *program, const char *path, struct bytes *out);

/* Returns true if the command has its own man page. */
bool man_has_page(const struct program *program, const struct command *command);
/* Appends the name of each group and command that has a man page, one per line. */
void man_list_pages(const struct program *program, struct bytes *out);

/*
 * Appends the name of a man page, such as "cloudhsm-cli-key-wrap-rsa-aes", without the section
 * number.
 */
void man_page_name(const struct program *program, const char *path, struct bytes *out);

#endif
