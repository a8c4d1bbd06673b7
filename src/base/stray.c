/* Finds line breaks and byte order marks at the ends of credentials, and words the hints. */
#include "base/stray.h"

#include "base/encoding.h"
#include "base/secret.h"

#include <string.h>

enum field { FIELD_USERNAME, FIELD_PASSWORD, FIELD_COUNT };
enum side { SIDE_START, SIDE_END, SIDE_COUNT };

#define SENTENCES(field, name)                                                                     \
	{"The " field " starts with " name ". ", "The " field " ends with " name ". "}
#define STRAY(bytes, name)                                                                         \
	{                                                                                          \
		bytes,                                                                             \
		{                                                                                  \
			SENTENCES("username", name), SENTENCES("password", name)                   \
		}                                                                                  \
	}

/* The first row that matches is used. */
static const struct {
	const char *bytes, *sentences[FIELD_COUNT][SIDE_COUNT];
} strays[] = {
    STRAY("\r\n", "a carriage return and a line feed (CR LF)"),
    STRAY("\r", "a carriage return (U+000D)"),
    STRAY("\n", "a line feed (U+000A)"),
    STRAY(UTF8_BOM, "a byte order mark (U+FEFF)"),
    /* A shell drops the NUL bytes of a UTF-16 file, but keeps its byte order mark. */
    STRAY("\xff\xfe", "a UTF-16 byte order mark"),
    STRAY("\xfe\xff", "a UTF-16 byte order mark"),
};

/* Adds a sentence to the hint for each end of the value that has a stray character. */
static void describe(enum field field, const char *value, size_t len, struct error *err)
{
	for (enum side side = 0; side < SIDE_COUNT; side++) {
		for (size_t i = 0; i < ARRAY_LENGTH(strays); i++) {
			const size_t n = strlen(strays[i].bytes);

			if (len >= n && memcmp(side == SIDE_END ? value + len - n : value,
					    strays[i].bytes, n) == 0) {
				error_add_hint(err, strays[i].sentences[field][side]);
				break;
			}
		}
	}
}

bool stray_is_in_password(const struct secret *password)
{
	return stray_advise_new_password(password).text[0] != '\0';
}

int stray_advise_login(const char *username, const struct secret *password, struct error *err)
{
	struct error advised = *err;

	error_set_hint(&advised, "");
	describe(FIELD_USERNAME, username, strlen(username), &advised);
	describe(FIELD_PASSWORD, secret_text(password), password->len, &advised);
	if (advised.hint[0] == '\0')
		return (int)err->code;
	error_add_hint(&advised, "Such characters usually come from a file, and count as part of "
				 "the credentials. Remove them before you try again.");
	if (err->hint[0] != '\0') {
		error_add_hint(&advised, " ");
		error_add_hint_of(&advised, err);
	}
	*err = advised;
	return (int)err->code;
}

struct error_words stray_advise_new_password(const struct secret *password)
{
	struct error advised = ERROR_INIT;

	describe(FIELD_PASSWORD, secret_text(password), password->len, &advised);
	if (advised.hint[0] == '\0')
		return (struct error_words){""};
	error_add_hint(&advised,
	    "Such characters usually come from a file, and every login must "
	    "include them. If you didn't intend that, set the password again without them");
	return error_advice(&advised);
}
