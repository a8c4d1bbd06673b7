/* This header declares the functions that log in with credentials from environment variables. */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_LOGIN_H
#define LOCALHSM_LIBRARIES_OPENSSL_LOGIN_H

#include "base/attributes.h"

struct connection;
struct error;

/* Sets up the shared login state. Call this function once, before the process forks its workers. */
MUST_CHECK int login_start(struct error *err);
/*
 * Logs in with the credentials in the CLOUDHSM_PIN environment variable. Fails if the variable is
 * missing or malformed (ERR_LAB), or if client_login() fails.
 */
MUST_CHECK int login_from_environment(struct connection *connection, struct error *err);

#endif
