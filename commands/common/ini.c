/* Splits an INI file into sections, options, and continuation lines. */
#include "commands/common/ini.h"

#include "base/utf8.h"

#include <ctype.h>
#include <string.h>

static char *trim(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
	return text + strspn(text, " \t\r\f\v");
}

void ini_begin(struct ini *ini, char *text, size_t len)
{
	*ini = (struct ini){.is_text = len == 0 || (strlen(text) == len && utf8_is_text(text))};
	ini->rest = text;
}

static enum ini_line parse_line(struct ini *ini, char *text, size_t indent)
{
	char *end = strrchr(text, ']'), *sign = text + strcspn(text, "=:");

	ini->value = text;
	if (ini->has_option && indent > ini->indent)
		return INI_CONTINUATION;
	ini->indent = indent;
	ini->has_option = *text != '[' || !end || end == text + 1;
	if (!ini->has_option) {
		*end = '\0';
		ini->name = text + 1;
		ini->in_section = true;
		return INI_SECTION;
	}
	if (!ini->in_section || *sign == '\0' || sign == text)
		return INI_BAD;
	*sign = '\0';
	ini->name = trim(text);
	ini->value = trim(sign + 1);
	return INI_OPTION;
}

enum ini_line ini_next(struct ini *ini)
{
	while (ini->is_text && ini->rest) {
		char *line = strsep(&ini->rest, "\n"), *text = trim(line);

		ini->line++;
		if (*text != '\0' && *text != '#' && *text != ';')
			return parse_line(ini, text, (size_t)(text - line));
	}
	return ini->is_text ? INI_END : INI_BAD;
}
