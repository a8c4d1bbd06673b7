/* The login with the credentials of the environment. */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_LOGIN_H
#define LOCALHSM_LIBRARIES_OPENSSL_LOGIN_H

#include "base/attributes.h"

struct connection;
struct error;

/* Once, before the process forks its workers. */
MUST_CHECK int login_start(struct error *err);
/* Errors as client_login; ERR_LAB without credentials. */
MUST_CHECK int login_from_environment(struct connection *connection, struct error *err);

#endif
