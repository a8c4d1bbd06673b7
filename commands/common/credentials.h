/* Reads the HSM user credentials that a noninteractive command takes from environment variables. */
#ifndef LOCALHSM_COMMANDS_COMMON_CREDENTIALS_H
#define LOCALHSM_COMMANDS_COMMON_CREDENTIALS_H

#include "base/attributes.h"
#include "base/secret.h"
#include "localhsm/user.h"

struct error;

struct credentials {
	enum user_role role; /* ROLE_NONE if the environment contains no credentials. */
	char *username;
	struct secret password;
};

#define CREDENTIALS_INIT {ROLE_NONE, NULL, SECRET_INIT}

/*
 * Reads a role from the environment variable 'role_variable', and "<username>:<password>" from
 * 'pin_variable'. The password starts after the first colon, and is wiped from the environment. An
 * empty variable counts as unset.
 *
 * Returns ERR_CREDENTIALS_HALF if only one variable is set, ERR_CREDENTIALS_ROLE for an unknown
 * role, or ERR_CREDENTIALS_FORM for a malformed PIN.
 */
MUST_CHECK int credentials_take(const char *role_variable, const char *pin_variable,
    struct credentials *credentials, struct error *err);
void credentials_done(struct credentials *credentials);

#endif
