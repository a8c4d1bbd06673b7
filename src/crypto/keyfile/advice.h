/* Explains why a key or certificate file can't be used, and suggests a command to convert it. */
#ifndef LOCALHSM_CRYPTO_KEYFILE_ADVICE_H
#define LOCALHSM_CRYPTO_KEYFILE_ADVICE_H

#include "crypto/keyfile/piece.h"

enum wanted { WANTED_PUBLIC, WANTED_CERTIFICATE, WANTED_PRIVATE };

/* The encoding in which a key or certificate was found. */
enum wrapping { WRAPPING_PEM, WRAPPING_DER, WRAPPING_BASE64 };

/* How a text file was saved. */
enum text_form {
	TEXT_UNIX,
	TEXT_WINDOWS, /* UTF-8 with a byte order mark or carriage returns */
	TEXT_WIDE,    /* UTF-16 */
	TEXT_PASTED,  /* A PEM block that is indented, quoted, or on one line */
};

#define ADVICE_MAX 900

/*
 * Writes a message that says what the file contains and, if possible, which shell command converts
 * it to the wanted format. 'count' is the number of items of the type 'piece' in the file.
 */
void key_file_advice(enum wanted wanted, enum piece piece, enum wrapping wrapping,
    enum text_form form, size_t count, const char *path, char advice[ADVICE_MAX]);

#endif
