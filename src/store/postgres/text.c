/*
 * Converts text for PostgreSQL databases that use the UTF8 encoding. Key labels can contain
 * arbitrary bytes, which might not be valid UTF-8. We therefore treat all text as Latin-1, and
 * convert it to and from UTF-8.
 *
 * The server could do this conversion, but it would then convert its error messages to Latin-1 too.
 * That can fail for a translated message, which would hide the real error.
 */
#include "store/postgres/private.h"

#include "base/utf8.h"

void pg_text_widen(const char **text, int *len, struct bytes *wide)
{
	int ascii = 0;

	while (ascii < *len && (unsigned char)(*text)[ascii] < 0x80)
		ascii++;
	if (ascii == *len)
		return;
	for (int i = 0; i < *len; i++) {
		char character[UTF8_LENGTH_MAX];

		bytes_append(wide, character, utf8_write((unsigned char)(*text)[i], character));
	}
	*text = bytes_text(wide);
	*len = (int)wide->len;
}

static void narrow(char *text)
{
	char *to = text;

	for (; *text != '\0'; text++, to++) {
		*to = *text;
		if (((unsigned char)*text & 0xfe) == 0xc2 && text[1] != '\0')
			*to = (char)utf8_code(text++, 2);
	}
	*to = '\0';
}

void pg_text_narrow(PGresult *result)
{
	for (int column = 0; column < pq.nfields(result); column++) {
		const int rows = pq.ftype(result, column) == OID_TEXT ? pq.ntuples(result) : 0;

		for (int row = 0; row < rows; row++)
			narrow(pq.getvalue(result, row, column));
	}
}
