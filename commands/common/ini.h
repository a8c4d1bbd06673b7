/* INI files, as Python's configparser reads them. */
#ifndef LOCALHSM_COMMANDS_COMMON_INI_H
#define LOCALHSM_COMMANDS_COMMON_INI_H

#include <stdbool.h>
#include <stddef.h>

enum ini_line { INI_END, INI_BAD, INI_SECTION, INI_OPTION, INI_CONTINUATION };

struct ini {
	/* Parts of the text. A continuation keeps the name of its option. */
	char *name, *value;
	char *rest;
	size_t line, indent;
	bool is_text, in_section, has_option;
};

/* text has a NUL after len, or is NULL. Reading cuts it into pieces. */
void ini_begin(struct ini *ini, char *text, size_t len);
enum ini_line ini_next(struct ini *ini);

#endif
