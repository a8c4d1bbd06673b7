/*
 * Converts text for databases that use the UTF8 encoding. Key labels can contain arbitrary bytes,
 * so each byte is stored as the corresponding Latin-1 character.
 *
 * We don't let the server do this, because it would also try to convert its localized error
 * messages to Latin-1. If that failed, we would get a conversion error instead of the real error.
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
