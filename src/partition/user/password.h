/*
 * This header lets localhsm's own tools check passwords without logging in. Wrong passwords don't
 * count toward a lockout.
 */
#ifndef LOCALHSM_PARTITION_USER_PASSWORD_H
#define LOCALHSM_PARTITION_USER_PASSWORD_H

#include "partition/partition.h"

/*
 * Returns true if two users have identical password hashes. Passwords that were set separately have
 * different salts, so they compare unequal even if the text is the same.
 */
bool partition_same_password(const struct user_row *a, const struct user_row *b);
/*
 * Sets *is_right if the HSM would accept the password for this user. This is as slow as a login,
 * because it computes the password hash.
 */
MUST_CHECK int partition_inspect_password(const struct partition *partition,
    const struct user_row *user, const struct secret *password, bool *is_right, struct error *err);

#endif
