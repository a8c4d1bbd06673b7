/* Parses the --crypto-user option of 'localhsm up'. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_UP_USERS_H
#define LOCALHSM_COMMANDS_LOCALHSM_UP_USERS_H

#include "base/attributes.h"

#include <stddef.h>

struct args;
struct command_context;
struct error;
struct lab_user;
struct secret;

struct up_users {
	struct lab_user *at;
	size_t count;
	/*
	 * The value of --admins. It determines which usernames are reserved for admins, and so
	 * can't be used for crypto users.
	 */
	unsigned admins;
};

/*
 * Parses and validates the values of --crypto-user. Error messages refer to a value by its position
 * instead of quoting it, because any part of the value may be a password.
 *
 * The caller must set users->admins and zero the other fields. Call up_users_done() afterward, even
 * after a failure.
 */
MUST_CHECK int up_users_read(
    const struct args *args, unsigned option, struct up_users *users, struct error *err);
/* Points out stray characters in the passwords of the admin and the crypto users. */
void up_users_advise(struct command_context *context, const struct secret *admin_password,
    const struct up_users *users);
void up_users_done(struct up_users *users);

#endif
