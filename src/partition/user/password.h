/* Passwords of users, looked at by the lab. Nobody logs in, and no failure is counted. */
#ifndef LOCALHSM_PARTITION_USER_PASSWORD_H
#define LOCALHSM_PARTITION_USER_PASSWORD_H

#include "partition/partition.h"

/* Whether two records are the same. Those of two commands never are, whatever the passwords. */
bool partition_same_password(const struct user_row *a, const struct user_row *b);
/* Whether the HSM would accept the password of its user. It takes as long as a login. */
MUST_CHECK int partition_inspect_password(const struct partition *partition,
    const struct user_row *user, const struct secret *password, bool *is_right, struct error *err);

#endif
