/* Parses INI files with the same rules as Python's configparser. */
#ifndef LOCALHSM_COMMANDS_COMMON_INI_H
#define LOCALHSM_COMMANDS_COMMON_INI_H

#include <stddef.h>

enum ini_line { INI_END, INI_BAD, INI_SECTION, INI_OPTION, INI_CONTINUATION };

struct ini {
	/*
	 * The name of the current section or option, and the option's value. Both point into the
	 * text being parsed. For a continuation line, 'name' still refers to the option that is
	 * being continued.
	 */
	char *name, *value;
	char *rest;
	size_t line, indent;
	bool is_text, in_section, has_option;
};

/*
 * Starts parsing 'text', which is modified in place. 'text' must be NUL-terminated, or may be NULL
 * if 'len' is 0.
 */
void ini_begin(struct ini *ini, char *text, size_t len);
/* Parses the next line that isn't blank or a comment, and returns its type. */
enum ini_line ini_next(struct ini *ini);

#endif
