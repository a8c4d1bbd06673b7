/* Man pages in mdoc, from the tables. */
#ifndef LOCALHSM_CLI_MAN_MAN_H
#define LOCALHSM_CLI_MAN_MAN_H

#include "base/attributes.h"
#include "cli/command.h"

#include <stddef.h>

struct bytes;

/* The date that every page bears, as .Dd wants it. */
#define MAN_DATE "November 28, 2026"

/*
 * Appends the page of a command ("key wrap rsa-aes") or of a group with a description, or with
 * path NULL that of the program. 0; ERR_USAGE if there is no such command; ERR_MEMORY.
 */
MUST_CHECK int man_print(const struct program *program, const char *path, struct bytes *out);

/* Whether the command has a page of its own. */
bool man_has_page(const struct program *program, const struct command *command);
/* Appends the path of each group and command that has a page, one a line. */
void man_list_pages(const struct program *program, struct bytes *out);

/* The page's name, "cloudhsm-cli-key-wrap-rsa-aes", appended to out. Its section is 1. */
void man_page_name(const struct program *program, const char *path, struct bytes *out);

#endif
