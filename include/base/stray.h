/*
 * Explains stray characters in credentials. A stray character is a carriage return, a line feed, or
 * a byte order mark at either end of a username or password. It usually comes from the file in
 * which the value was saved.
 *
 * The explanations are fixed texts that depend only on the input, so they are safe to log. Stray
 * characters are never removed, because no source says that AWS removes them.
 */
#ifndef LOCALHSM_BASE_STRAY_H
#define LOCALHSM_BASE_STRAY_H

#include "base/error.h"

struct secret;

bool stray_is_in_password(const struct secret *password);
/*
 * If the credentials of a failed login have stray characters, names them at the start of the
 * error's hint. Returns the error's code. 'err' must not be NULL.
 */
int stray_advise_login(const char *username, const struct secret *password, struct error *err);
/* Returns the hint for a new password, without a final period. It is empty if none is needed. */
struct error_words stray_advise_new_password(const struct secret *password);

#endif
