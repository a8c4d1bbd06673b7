/* Describes JSON syntax errors for users. This header is private to src/json. */
#ifndef LOCALHSM_JSON_MISTAKE_H
#define LOCALHSM_JSON_MISTAKE_H

#include <stddef.h>

/* The token that the parser expected at the position of an error. */
enum json_wanted {
	WANTED_VALUE,
	WANTED_NAME,
	WANTED_COLON,
	WANTED_COMMA, /* The parser expected a comma or a closing bracket. */
	WANTED_END,
};

/* The position and context of a JSON syntax error. */
struct json_mistake {
	const char *text;
	size_t len, at;
	enum json_wanted wanted;
	/*
	 * A specific error message, or NULL to derive the message from the text at the error
	 * position.
	 */
	const char *what;
	/*
	 * The character that would close the innermost open object or array, or NUL if none is
	 * open.
	 */
	char closer;
	size_t opened; /* Offset of the bracket that starts the innermost open object or array. */
};

/*
 * Writes an error message that starts with the position, such as "line 3, column 14: ", and
 * explains the cause.
 */
void json_mistake_format(const struct json_mistake *mistake, char *reason, size_t reason_size);

/* Counts the line breaks (LF, CR LF, or CR) between two offsets. */
size_t json_lines_between(const char *text, size_t from, size_t to);

#endif
