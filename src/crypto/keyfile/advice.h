/* What is said of a file that does not hold what is wanted: what it holds, and what turns it into
 * that. */
#ifndef LOCALHSM_CRYPTO_KEYFILE_ADVICE_H
#define LOCALHSM_CRYPTO_KEYFILE_ADVICE_H

#include "crypto/keyfile/piece.h"

enum wanted { WANTED_PUBLIC, WANTED_CERTIFICATE, WANTED_PRIVATE };

/* What a piece lay in. */
enum wrapping { WRAPPING_PEM, WRAPPING_DER, WRAPPING_BASE64 };

#define ADVICE_MAX 900

/*
 * Writes a sentence about "it", the file, and a command for a shell that names the file as a shell
 * wants it. count: of such pieces in the file.
 */
void key_file_advice(enum wanted wanted, enum piece piece, enum wrapping wrapping, size_t count,
    const char *path, char advice[ADVICE_MAX]);

#endif
